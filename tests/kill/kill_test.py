"""SIGKILL at random moments, under traffic or while the directory is opened. ledger.py has the rules.

After every ten of the --rounds (30), everything is consumed and audited, and the next ten start with an empty directory.
"""
import functools, random, time

import pytest

from tests.kill.clients import join, traffic
from tests.kill.life import Life

pytestmark = pytest.mark.steps

ROUNDS_PER_LIFE = 10


def pytest_generate_tests(metafunc):
    rounds, steps = range(1, (metafunc.config.option.rounds or 30) + 1), {}
    for first in rounds[::ROUNDS_PER_LIFE]:
        numbers = rounds[first - 1:][:ROUNDS_PER_LIFE]
        steps[f"create-{first}"] = Life.create
        steps |= {f"kill-{number}": functools.partial(kill, number=number) for number in numbers}
        steps[f"audit-{numbers[-1]}"] = Life.audit
    metafunc.parametrize("step", list(steps.values()), ids=list(steps))


@pytest.fixture(scope="module")
def life(shared, options):
    return Life(shared, random.Random(options.seed), options.messages or 400)


def kill(life, number):
    draw = life.draw
    with life.start() as broker:
        if draw.random() < 0.15:
            time.sleep(draw.uniform(0.0, 0.06))  # The kill meets the opening.
        else:
            stop, threads = traffic(broker.wait_listening().tcp, life.ledger, number, draw, life.messages)
            time.sleep(draw.choice((draw.uniform(0.02, 0.3), draw.uniform(0.3, 1.0))))
            assert broker.process.poll() is None, "it ended by itself: " + broker.tail()
            broker.kill()
            stop.set()
            join(threads)
    life.inspect()


def test_random_moments(life, step):
    step(life)
