"""Cuts the power of a real file system at each step of a large checkpoint, and while a redrive revives refused messages.

With --older, the previous release recovers from each cut and serves for a while, before this one takes over again.
"""
import collections, concurrent.futures, contextlib, os, select, subprocess, time

import pytest

from tests.support import ROOT, workers
from tests.support.broker import merge
from tests.support.client import MESSAGE
from tests.support.waiting import START_SECONDS
from tests.volume import device
from tests.volume.power_loss_test import CONFIG

pytestmark = [pytest.mark.gate, pytest.mark.parametrize("level", [1, 3]),
              pytest.mark.skip(device.obstacle()) if device.obstacle() else pytest.mark.namespaces("--mount")]

LATENCY_US = 4_000  # Each step lasts long enough to be seen.
RDY, DELAY_MS = 250, 3_000_000
STEPS = ("draft created", "draft written", "checkpoint renamed", "tail written", "WAL renamed", "WAL continued")


class Machine:
    def __init__(self, disk, server, options):
        self.disk, self.server, self.program = disk, server, server.argv[0]
        self.recovering = options.older / "rustqueued" if options.older else self.program

    def start(self, program):
        self.server.argv[0] = program
        self.server.restart().wait_healthy()

    def kill(self):
        self.server.process.kill()
        self.disk.tell("free")
        self.server.kill()

    def recover(self):
        self.kill()
        self.disk.power_on()
        self.start(self.recovering)

    def count(self, name):
        return self.server.channel("t", "c").get(name, 0)

    def wait_count(self, name, count):
        self.server.wait_until(f"has {name} {count}", lambda: self.count(name) == count)


@contextlib.contextmanager
def machine_with(workspace, options, level, messages, queue):
    workers.require("--mount")
    with device.Device(device.build(ROOT / "build" / "bench"), workspace.folder, 4 << 30, (1e5, 1e9, LATENCY_US), True) as disk:
        (disk.root / "data").mkdir()
        (workspace.folder / "data").symlink_to(disk.root / "data")
        server = workspace.broker(merge(CONFIG, {"queue": queue, "storage": {"max_segment_bytes": 1 << 26}}), level=level)
        machine = Machine(disk, server, options)
        try:
            server.wait_ready().wait_healthy().create("t", "c")
            for first in range(0, messages, 1_000):
                server.publish("t", map(str, range(first, first + 1_000)))
            yield machine
            server.stop()
        finally:
            machine.kill()
        subprocess.run([machine.program, "--verify", server.data], check=True, stdout=subprocess.DEVNULL)


class Worker:
    """Finishes the even messages and delays the odd ones. Each message proves the answer durable that was sent RDY earlier."""

    def __init__(self, server):
        self.server, self.answered, self.durable = server, set(), set()

    def work_until(self, done):
        unproven, end = collections.deque(), time.monotonic() + 2 * START_SECONDS
        with self.server.connect() as nsq:
            nsq.subscribe("t", "c", RDY)
            while not done():
                assert time.monotonic() < end, f"nothing more happens after {len(self.answered)} messages"
                if select.select([nsq.socket], [], [], 0.0005)[0]:
                    nsq.receive()
                    nsq.send(b"".join(self.answer(frame, unproven) for frame in iter(nsq.buffered_frame, None)))

    def answer(self, frame, unproven):
        kind, data = frame
        assert kind == MESSAGE, frame
        number = int(data[26:])
        assert number not in self.durable, f"message {number} returns after its answer was durable"
        if len(unproven) == RDY:
            self.durable.add(unproven.popleft())
        unproven.append(number)
        self.answered.add(number)
        return b"REQ %s %d\n" % (data[10:26], DELAY_MS) if number % 2 else b"FIN %s\n" % data[10:26]

    def take_new(self, count):
        goal = len(self.answered) + count
        self.work_until(lambda: len(self.answered) >= goal)


class NextCheckpoint:
    """Tells from a Channel's files how far its next checkpoint has come."""

    def __init__(self, data):
        self.folder = next(data.glob("topics/*/channels"))
        self.before, self.tail_bytes, self.reached = self.files(), None, -1

    def files(self):
        while True:
            with contextlib.suppress(FileNotFoundError):
                return {name.rpartition(".")[2]: os.stat(self.folder / name) for name in os.listdir(self.folder)}

    def step(self):
        now = self.files()
        if now["wal"].st_ino != self.before["wal"].st_ino:
            self.tail_bytes = self.tail_bytes or now["wal"].st_size
            return 4 + (now["wal"].st_size > self.tail_bytes + 100 * RDY)
        if now["checkpoint"].st_ino != self.before["checkpoint"].st_ino:
            return 2 + ("tmp" in now)
        return int(now["tmp"].st_size > 0) if "tmp" in now else -1

    def cut_at(self, step, disk, worker):
        def cut():
            self.reached = self.step()
            if self.reached >= step:
                disk.tell("cut")
            return self.reached >= step
        disk.tell("limit")
        worker.work_until(cut)


def test_cuts_in_a_large_checkpoint(workspace, options, level):
    rounds = options.rounds or len(STEPS)
    messages = 40_000 + 20_000 * rounds
    with machine_with(workspace, options, level, messages, {}) as machine:
        worker, met = Worker(machine.server), []
        worker.take_new(35_000)
        for number in range(rounds):
            checkpoint = NextCheckpoint(machine.server.data)
            checkpoint.cut_at(number % len(STEPS), machine.disk, worker)
            met.append(STEPS[checkpoint.reached])
            machine.recover()
            worker.take_new(3_000)  # Whatever the recovery has forgotten comes before these.
            machine.start(machine.program)
            worker.take_new(3_000)
        worker.take_new(messages - len(worker.answered))
        machine.wait_count("deferred_count", messages // 2)
        machine.wait_count("depth", messages // 2)
    print(f"cuts at {met}; {len(worker.durable)} durable answers")


def fail_all(machine):
    """Requeues messages until all of them are refused letters, and returns their IDs by body."""
    ids, end = {}, time.monotonic() + START_SECONDS
    with machine.server.connect() as nsq:
        nsq.subscribe("t", "c", RDY)
        while machine.count("deferred_count") < machine.count("depth") or not machine.count("dead_letters_refused"):
            assert time.monotonic() < end, machine.server.channel("t", "c")
            while message := nsq.message(0.2):
                ids[message.body] = message.id
                nsq.req(message.id, 0)
    return ids


def test_cuts_in_a_revival(workspace, options, level):
    messages, redrive = 6_000, "/v1/dead-letters/redrive?topic=t&channel=c"
    with (machine_with(workspace, options, level, messages, {"max_topics": 1, "max_delivery_attempts": 2}) as machine,
          concurrent.futures.ThreadPoolExecutor(1) as pool):
        server, ids, kept = machine.server, fail_all(machine), []
        assert len(ids) == messages
        for begun in (1, 2_000, 3_000, 5_000, messages + 1):  # The last cut follows the answer.
            machine.disk.tell("limit")
            answer = pool.submit(server.post, redrive)
            while not answer.done() and server.metric("rustqueue_revived_messages_total") < begun:
                time.sleep(0.001)
            machine.disk.tell("cut")
            machine.recover()
            assert machine.count("depth") == messages
            revived = fail_all(machine)
            assert revived.items() <= ids.items()
            assert revived == ids or (answer.exception() and begun <= messages), "an answered revival was taken back"
            kept.append(len(revived))
            machine.start(machine.program)
            fail_all(machine)
        server.post(redrive)
        with server.connect() as nsq:
            nsq.subscribe("t", "c", RDY)
            assert set(nsq.take(messages)) == set(ids)
    print(f"the cuts kept {kept} of {messages} revivals")
