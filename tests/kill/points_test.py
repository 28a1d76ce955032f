"""SIGKILL at the boundaries of the write path, where rustqueued-crash kills itself. ledger.py has the rules.

    append      records appended, nothing synced           synced      segment synced, nobody answered
    checkpoint  checkpoint's temporary synced, not renamed collect     manifest durable, a finished segment not removed yet
    collected   the segment removed, its sidecar not

Each point has --rounds (2), and each round dies at a drawn occurrence. That may be while opening: repairs append and sync too.
"""
import random, signal, sys, time

import pytest

from tests.kill.clients import drain, join, traffic
from tests.kill.ledger import CHANNELS, TOPICS
from tests.kill.life import Life

pytestmark = pytest.mark.steps

POINTS = {"append": 40, "synced": 40, "checkpoint": 2, "collect": 2, "collected": 2}        # occurrences to draw from
COLLECTING = {"queue": {"bootstrap_retention_seconds": 1}, "storage": {"maintenance_startup_delay_seconds": 0}}


def pytest_generate_tests(metafunc):
    if "point" in metafunc.fixturenames:
        order = list(POINTS) * (metafunc.config.option.rounds or 2)
        random.Random(metafunc.config.option.seed).shuffle(order)
        metafunc.parametrize("number, point", list(enumerate(order, 1)))


@pytest.fixture(scope="module")
def life(shared, options):
    return Life(shared, random.Random(options.seed), 150)


def wait_ready_or_dead(server):
    """Whether it came to serve; a death at the point is the other end, any other raises."""
    try:
        server.wait_ready()
    except AssertionError:
        if server.process.poll() != -signal.SIGKILL:
            raise
        return False
    return True


def wait_for_fins(life, server, more):
    count = lambda: min(len(life.ledger.finished[t, CHANNELS[0]]) for t in TOPICS)
    target, end = count() + more, time.monotonic() + 300
    while count() < target and server.process.poll() is None:
        if time.monotonic() > end:
            raise AssertionError("less than %d messages were finished on each Topic within 300 s" % more)
        time.sleep(0.02)


def finish_everything(life, number):
    """Several sealed segments that nobody needs any more."""
    with life.start() as server:
        server.wait_ready()
        stop, threads = traffic(server.tcp, life.ledger, 1000 + number, life.draw, life.messages)
        time.sleep(1.5)
        stop.set()
        join(threads)
        for topic in TOPICS:       # enough for three segments, whatever the traffic came to
            for i in range(30):
                body = ("%s.fill.%d.%d " % (topic, number, i)).encode() + b"x" * 15000
                life.ledger.attempt(topic, [body])
                server.post("/pub?topic=%s" % topic, body)
                life.ledger.acknowledge(topic, [body])
        drain(server, life.ledger)
        time.sleep(1.1)                 # older than the bootstrap window
        server.stop()


def test_create(life):
    life.create()


def test_crash(life, number, point):
    place, collecting = f"{point}:{life.draw.randrange(POINTS[point])}", point.startswith("collect")
    if collecting:
        finish_everything(life, number)
    config = COLLECTING if collecting else {"storage": {"barrier": "fdatasync"}}
    with life.start(config, "rustqueued-crash", {"RQ_CRASH_AT": place}) as server:
        opened = not collecting and wait_ready_or_dead(server)
        if opened:
            # How many messages share a batch depends on the machine, so producers go on until the point has come.
            limit = life.messages if point == "checkpoint" else sys.maxsize
            stop, threads = traffic(server.tcp, life.ledger, number, life.draw, limit)
            if point == "checkpoint":  # A clean stop writes one for each Channel that has changed.
                wait_for_fins(life, server, 8)
                life.ledger.stopping = True
                server.process.terminate()
        assert server.wait(300) == -signal.SIGKILL, f"it did not die at {place}: {server.tail()}"
    if opened:
        stop.set()
        join(threads)
        life.ledger.stopping = False
    life.inspect()


def test_audit(life):
    life.audit()
