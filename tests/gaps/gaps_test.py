"""Delayed messages do not stop a Channel: memory, cost, checkpoint size and rollback.

--full takes ten million messages, some minutes and 3 GB of disk, and reaches the checkpoint limit. The rollback needs --older.
"""
import concurrent.futures, contextlib, dataclasses, functools, statistics, tempfile
from pathlib import Path

import pytest

from tests.gaps.traffic import Consumer, Queue
from tests.support.broker import Broker

MIB = 1 << 20
CHECKPOINT_BYTES_MAX = 64 * MIB
ROUND = 50_000  # messages that a consumer which keeps up is behind


@dataclasses.dataclass(frozen=True)
class Plan:
    program: Path
    older: Path | None
    full: bool
    messages: int
    gaps: int


@pytest.fixture
def plan(options):
    sizes = (10_000_000, 200_000) if options.full else (100_000, 2_000)
    return Plan(options.programs / "rustqueued", options.older and options.older / "rustqueued", options.full, *sizes)


@contextlib.contextmanager
def fresh(program, level=None):
    """Its directory is large, so it is removed at once."""
    with tempfile.TemporaryDirectory(prefix="rustqueue-gaps-") as folder, Queue(program, folder, level) as broker:
        broker.wait_ready().wait_healthy().create("t", "c")
        yield broker


def traffic(plan, messages, backlog, deferred=0, gaps=0):
    """Delivers every message once and kills the Broker; only the delayed ones are left. Returns peak RSS, CPU and writes.

    A consumer that keeps up fills the body cache. One that reads a backlog after a restart fills the metadata cache."""
    with fresh(plan.program) as broker:
        if deferred:
            broker.defer_one()
        if backlog:
            broker.fill(messages)
            broker.stop()
            broker.reopen(plan.program)
        consumer = Consumer(broker, messages, messages // gaps if gaps else 0)
        while consumer.count < messages:
            broker.fill(min(ROUND, messages - broker.published))
            consumer.take_until(broker.published)
        consumer.close()
        assert consumer.seen == b"\0" + b"\1" * messages, "not every message came exactly once"
        cost = broker.peak_bytes(), broker.cpu_seconds(), broker.written_bytes()
        broker.kill()
        if deferred and not backlog:
            broker.offline(plan.program, "--salvage")  # it must leave a sound directory as it is
        only_delayed_are_left(broker.reopen(plan.program), deferred + gaps)
        return cost


def only_delayed_are_left(broker, count):
    depth = broker.channel("t", "c")["depth"]
    assert depth == count, "after SIGKILL %d messages are unfinished, not %d" % (depth, count)
    consumer = Consumer(broker, broker.published)
    assert not consumer.take(0.2), "after SIGKILL a finished or delayed message is delivered"
    consumer.close()


@functools.cache
def undisturbed_peak(plan, backlog):
    return traffic(plan, plan.messages, backlog)[0]


def memory(plan, gaps):
    notes = []
    for backlog in (False, True):
        more = traffic(plan, plan.messages, backlog, 1, gaps)[0] - undisturbed_peak(plan, backlog)
        notes.append("%+.1f MiB %s" % (more / MIB, "from a backlog" if backlog else "keeping up"))
        assert more <= 32 * MIB + 400 * gaps, "peak RSS " + notes[-1]
    print("%d messages behind 1 deferred and %d requeued; peak RSS %s" % (plan.messages, gaps, ", ".join(notes)))


def test_one_deferred(plan):
    memory(plan, 0)


def test_many_requeued(plan):
    memory(plan, plan.gaps)


@pytest.mark.gate
def test_growth(plan):
    """Both sizes are far above the 65,536 finished positions up to which a checkpoint lists each one.

    The CPU time of the same work changes with the load on the machine. The small size therefore runs again and again beside
    the large one, and its mean is the base of the ratio."""
    if not plan.full:
        pytest.skip("it needs --full")
    with concurrent.futures.ProcessPoolExecutor(1) as pool:
        large, small = pool.submit(traffic, plan, plan.messages, True, 1, plan.gaps), []
        while not small or not large.done():
            small.append(traffic(plan, plan.messages // 10, True, 1, plan.gaps))
    _, cpu, written = map(statistics.fmean, zip(*small))
    _, cpu_10, written_10 = large.result()
    note = "ten times the messages at %d gaps: CPU %.1f (mean of %d runs) to %.1f s, writes %d to %d MiB" % (
        plan.gaps, cpu, len(small), cpu_10, written // MIB, written_10 // MIB)
    assert cpu_10 <= 12 * cpu and written_10 <= 12 * written, note
    print(note)


def test_requeue_until_paused(plan):
    messages, notes = 2_000_000 if plan.full else 70_000, []
    for every in (1, 2) if plan.full else (1,):
        with fresh(plan.program) as broker:
            broker.fill(messages)
            consumer = Consumer(broker, messages, every)
            consumer.take_until_paused()
            consumer.close()
            requeued = consumer.count // every
            assert requeued >= min(messages, 500_000), "delivery paused at %d requeued messages" % requeued
            broker.kill()
            assert broker.checkpoint_bytes() <= CHECKPOINT_BYTES_MAX, "a checkpoint of %d bytes" % broker.checkpoint_bytes()
            for program in filter(None, (plan.older, plan.program)):
                broker.offline(program, "--verify")
            channel = broker.reopen(plan.program).channel("t", "c")
            assert (channel["depth"], channel["deferred_count"]) == (messages - consumer.count + requeued, requeued), str(channel)
            notes.append("%d of %d delivered, %d requeued, checkpoint %.1f MiB" % (
                consumer.count, messages, requeued, broker.checkpoint_bytes() / MIB))
    print("; ".join(notes))


@pytest.mark.gate
def test_rollback(plan):
    if not plan.older:
        pytest.skip("it needs --older")
    for end in (Broker.kill, Broker.stop):
        with fresh(plan.older) as broker:
            round_trip(plan, broker, end)


def round_trip(plan, broker, end):
    first, second, third = 30_000, 150_000, 151_000  # published so far; every 1,000th is requeued
    broker.defer_one()
    for program, published in ((plan.older, first), (plan.program, second)):
        consumer = Consumer(broker, second, 1_000)
        before = broker.published
        broker.fill(published - before)
        consumer.take_until(published - before)
        consumer.close()
        assert consumer.seen[:published + 1] == bytes(before + 1) + b"\1" * (published - before), f"{program} repeated a message"
        end(broker)
        only_delayed_are_left(broker.reopen(plan.program), 1 + published // 1_000)
    end(broker)
    assert "ranges" in broker.offline(plan.program, "--verify"), "the checkpoint has no ranges"

    broker.reopen(plan.older).fill(third - second)
    assert broker.stats()["t"]["published_count"] == third + 1, "positions were used twice"
    consumer = Consumer(broker, third, 1_000)
    consumer.take_until(third - second)
    consumer.close()
    assert consumer.seen[:third + 1] == bytes(second + 1) + b"\1" * (third - second), "the rollback repeated a message"
    end(broker)
    only_delayed_are_left(broker.reopen(plan.program), 1 + third // 1_000)
