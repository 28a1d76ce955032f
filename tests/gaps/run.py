#!/usr/bin/env python3
"""Delayed messages do not stop a Channel: memory, cost, checkpoint size and rollback, with real processes.

    run.py --server build/dev/bin/rustqueued                                   some seconds
    run.py --server build/release/bin/rustqueued --full --older OLD/rustqueued  ten million messages, some minutes, 3 GB of disk

--older names the rustqueued of a release that does not know finished ranges; without it the rollback is skipped. The checkpoint limit
is reached only with --full. One line per check, and a last line `N passed, N failed, N skipped`.
"""
import argparse, concurrent.futures, contextlib, os, shutil, statistics, sys, tempfile, time
from traffic import Broker, Consumer, Failed, check, need

MIB = 1 << 20
CHECKPOINT_BYTES_MAX = 64 * MIB
ROUND = 50_000  # messages that a consumer which keeps up is behind


class Skipped(Exception):
    pass


class Checks:
    def __init__(self, arguments, folder):
        self.program, self.older, self.full, self.folder = arguments.server, arguments.older, arguments.full, folder
        self.messages, self.gaps = (10_000_000, 200_000) if self.full else (100_000, 2_000)
        self.undisturbed = {}

    @contextlib.contextmanager
    def broker(self, program=None):
        broker = Broker(os.path.join(self.folder, "broker-%d" % os.getpid()))
        try:
            yield broker.start(program or self.program)
        finally:
            broker.kill()
            shutil.rmtree(os.path.dirname(broker.data))

    def traffic(self, messages, backlog, deferred=0, gaps=0):
        """Delivers every message once and kills the Broker; only the delayed ones are left. Returns peak RSS, CPU and writes.

        A consumer that keeps up fills the body cache. One that reads a backlog after a restart fills the metadata cache."""
        with self.broker() as broker:
            if deferred:
                broker.defer_one()
            if backlog:
                broker.publish(messages)
                broker.stop()
                broker.start(self.program)
            consumer = Consumer(broker, messages, messages // gaps if gaps else 0)
            while consumer.count < messages:
                broker.publish(min(ROUND, messages - broker.published))
                consumer.take_until(broker.published)
            consumer.close()
            need(consumer.seen == b"\0" + b"\1" * messages, "not every message came exactly once")
            cost = broker.peak_bytes(), broker.cpu_seconds(), broker.written_bytes()
            broker.kill()
            if deferred and not backlog:
                broker.offline(self.program, "--salvage")  # it must leave a sound directory as it is
            self.only_delayed_are_left(broker.start(self.program), deferred + gaps)
            return cost

    def only_delayed_are_left(self, broker, count):
        depth = broker.channel()["depth"]
        need(depth == count, "after SIGKILL %d messages are unfinished, not %d" % (depth, count))
        consumer = Consumer(broker, broker.published)
        need(not consumer.take(0.2), "after SIGKILL a finished or delayed message is delivered")
        consumer.close()

    def memory(self, gaps):
        notes = []
        for backlog in (False, True):
            if backlog not in self.undisturbed:
                self.undisturbed[backlog] = self.traffic(self.messages, backlog)[0]
            more = self.traffic(self.messages, backlog, 1, gaps)[0] - self.undisturbed[backlog]
            notes.append("%+.1f MiB %s" % (more / MIB, "from a backlog" if backlog else "keeping up"))
            need(more <= 32 * MIB + 400 * gaps, "peak RSS " + notes[-1])
        return "%d messages behind 1 deferred and %d requeued; peak RSS %s" % (self.messages, gaps, ", ".join(notes))

    def one_deferred(self):
        return self.memory(0)

    def many_requeued(self):
        return self.memory(self.gaps)

    def growth(self):
        """Both sizes are far above the 65,536 finished positions up to which a checkpoint lists each one.

        The CPU time of the same work changes with the load on the machine. The small size therefore runs again and again beside
        the large one, and its mean is the base of the ratio."""
        if not self.full:
            raise Skipped("it needs --full")
        with concurrent.futures.ProcessPoolExecutor(1) as pool:
            large, small = pool.submit(self.traffic, self.messages, True, 1, self.gaps), []
            while not small or not large.done():
                small.append(self.traffic(self.messages // 10, True, 1, self.gaps))
        _, cpu, written = map(statistics.fmean, zip(*small))
        _, cpu_10, written_10 = large.result()
        note = "ten times the messages at %d gaps: CPU %.1f (mean of %d runs) to %.1f s, writes %d to %d MiB" % (
            self.gaps, cpu, len(small), cpu_10, written // MIB, written_10 // MIB)
        need(cpu_10 <= 12 * cpu and written_10 <= 12 * written, note)
        return note

    def requeue_until_paused(self):
        messages, notes = 2_000_000 if self.full else 70_000, []
        for every in (1, 2) if self.full else (1,):
            with self.broker() as broker:
                broker.publish(messages)
                consumer = Consumer(broker, messages, every)
                consumer.take_until_paused()
                consumer.close()
                requeued = consumer.count // every
                need(requeued >= min(messages, 500_000), "delivery paused at %d requeued messages" % requeued)
                broker.kill()
                need(broker.checkpoint_bytes() <= CHECKPOINT_BYTES_MAX, "a checkpoint of %d bytes" % broker.checkpoint_bytes())
                for program in filter(None, (self.older, self.program)):
                    broker.offline(program, "--verify")
                channel = broker.start(self.program).channel()
                need((channel["depth"], channel["deferred_count"]) == (messages - consumer.count + requeued, requeued), str(channel))
                notes.append("%d of %d delivered, %d requeued, checkpoint %.1f MiB" % (
                    consumer.count, messages, requeued, broker.checkpoint_bytes() / MIB))
        return "; ".join(notes)

    def rollback(self):
        if not self.older:
            raise Skipped("it needs --older")
        for end in (Broker.kill, Broker.stop):
            with self.broker(self.older) as broker:
                self.round_trip(broker, end)
        return "older, this, older, this: nothing lost, after SIGKILL and after SIGTERM"

    def round_trip(self, broker, end):
        first, second, third = 30_000, 150_000, 151_000  # published so far; every 1,000th is requeued
        broker.defer_one()
        for program, published in ((self.older, first), (self.program, second)):
            consumer = Consumer(broker, second, 1_000)
            before = broker.published
            broker.publish(published - before)
            consumer.take_until(published - before)
            consumer.close()
            need(consumer.seen[:published + 1] == bytes(before + 1) + b"\1" * (published - before), program + " repeated a message")
            end(broker)
            self.only_delayed_are_left(broker.start(self.program), 1 + published // 1_000)
        end(broker)
        need("ranges" in broker.offline(self.program, "--verify"), "the checkpoint has no ranges")

        # The older Broker takes finished messages for unfinished ones. It keeps the delays and uses no position twice.
        broker.start(self.older).publish(third - second)
        need(broker.server.stats()["t"]["published_count"] == third + 1, "positions were used twice")
        repeats = Consumer(broker, third)
        repeats.take_until_paused()
        repeats.close()
        end(broker)

        consumer = Consumer(broker.start(self.program), third, 1_000)
        consumer.take_until_paused()
        consumer.close()
        need(not any(repeats.seen[::1_000]) and not any(consumer.seen[:second + 1:1_000]), "a delayed message came early")
        need(all(consumer.seen[second + 1:]), "messages that the older Broker stored are lost")
        need(all(a + b <= 1 for a, b in zip(repeats.seen, consumer.seen)), "a message that the older Broker finished came again")
        self.only_delayed_are_left(broker, 1 + third // 1_000)


def main():
    names = ("one_deferred", "many_requeued", "growth", "requeue_until_paused", "rollback")
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True, help="the rustqueued under test")
    parser.add_argument("--older", help="a released rustqueued, for the rollback")
    parser.add_argument("--full", action="store_true", help="the sizes of the release gate")
    parser.add_argument("--only", nargs="+", choices=names, default=names)
    arguments = parser.parse_args()
    counts = {"ok": 0, "FAIL": 0, "skipped:": 0}
    with tempfile.TemporaryDirectory(prefix="rq-gaps-") as folder:
        checks = Checks(arguments, folder)
        for name in arguments.only:
            began = time.monotonic()
            try:
                verdict, note = "ok", getattr(checks, name)()
            except Skipped as reason:
                verdict, note = "skipped:", reason
            except (Failed, check.Mismatch, OSError) as reason:
                verdict, note = "FAIL", reason
            counts[verdict] += 1
            print("%s %s (%.0f s): %s" % (verdict, name, time.monotonic() - began, note), flush=True)
    print("%d passed, %d failed, %d skipped" % tuple(counts.values()))
    return 1 if counts["FAIL"] else 0


if __name__ == "__main__":
    sys.exit(main())
