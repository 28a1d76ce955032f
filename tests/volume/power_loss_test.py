"""Cuts the power of a real file system under load, again and again, and restarts the Broker from what is left.

    scripts/pytest tests/volume/power_loss_test.py [-k ext4] [--rounds 3] [--level 4] [--seed 1] [--snapshots]

The device stops answering, so nothing is acknowledged after the cut. It then forgets or tears each write that no flush had
covered. With --snapshots it keeps all those writes, as an atomic snapshot of the volume does. The journal and the segments are
small and some messages are deferred, so cuts also meet laps, rotations and compactions. No acknowledged message may be missing,
no durably finished one may return, and every start must open. Each recovery is itself cut twice, after a drawn number of writes.
"""
import collections, pathlib, random, select, subprocess, time

import pytest

from tests.support import ROOT, workers
from tests.support.client import ERROR
from tests.support.waiting import START_SECONDS
from tests.volume import device

pytestmark = pytest.mark.skip(device.obstacle()) if device.obstacle() else pytest.mark.namespaces("--mount")

TOPICS, CHANNELS, PIPELINE, RDY = 8, 2, 8, 6
RECOVERY_WRITES = (25, 100)    # The first cut usually meets the replay, and the second any step of a recovery.
CONFIG = {"queue": {"max_message_bytes": 200_000, "max_delivery_attempts": 65535},
          "limits": {"max_body_bytes": 200_000, "connection_delivery_inflight_bytes": 100 << 20},
          "storage": {"journal_bytes": 1 << 20, "max_segment_bytes": 1 << 18, "maintenance_startup_delay_seconds": 0}}


def body_of(number):
    """One in 200 is so large that it bypasses the journal."""
    return (b"%d " % number).ljust(150_000 if number % 200 == 0 else 50 + number * 7919 % 3000, b"%c" % (97 + number % 26))


class Book:
    def __init__(self, unsynced):
        self.sent, self.unsynced = 0, unsynced
        self.acknowledged = collections.defaultdict(set)    # by Topic
        self.answered = collections.defaultdict(set)        # by Topic and Channel: a FIN was sent
        self.durable = collections.defaultdict(set)         # likewise: that FIN was durable

    def missing(self):
        return sum(len(self.acknowledged[t] - self.answered[t, c]) for t in range(TOPICS) for c in range(CHANNELS))


class Connection:
    def __init__(self, server, book, topic):
        self.nsq, self.book, self.topic = server.connect(), book, topic

    def fileno(self):
        return self.nsq.socket.fileno()

    def read(self):
        self.nsq.receive()
        while frame := self.nsq.buffered_frame():
            assert frame[0] != ERROR, frame
            self.take(frame[1])


class Producer(Connection):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.waiting = collections.deque()

    def publish(self):
        while len(self.waiting) < PIPELINE:
            self.book.sent += 1
            self.waiting.append(self.book.sent)
            self.nsq.body(f"DPUB t{self.topic} 3000" if self.book.sent % 37 == 0 else f"PUB t{self.topic}", body_of(self.book.sent))

    def take(self, _):
        self.book.acknowledged[self.topic].add(self.waiting.popleft())


class Consumer(Connection):
    """Each message proves that the FIN is durable which was sent RDY plus unsynced_finishes messages earlier."""

    def __init__(self, server, book, topic, channel, rdy):
        super().__init__(server, book, topic)
        self.key, self.rdy, self.finishing = (topic, channel), rdy, collections.deque()
        self.nsq.send(b"SUB t%d c%d\nRDY %d\n" % (topic, channel, rdy))

    def take(self, data):
        if data == b"OK":
            return
        number = int(data[26:data.index(b" ", 26)])
        assert data[26:] == body_of(number), f"message {number} has another body"
        assert number not in self.book.durable[self.key], f"message {number} returns to {self.key} after its FIN was durable"
        if len(self.finishing) == self.rdy + self.book.unsynced:
            self.book.durable[self.key].add(self.finishing.popleft())
        self.finishing.append(number)
        self.book.answered[self.key].add(number)
        self.nsq.send(b"FIN " + data[10:26] + b"\n")


def serve(connections, seconds, publish):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for each in connections:
            if publish and isinstance(each, Producer):
                each.publish()
        for each in select.select(connections, [], [], 0.01)[0]:
            each.read()


def consumers(server, book, channels=CHANNELS, rdy=RDY):
    return [Consumer(server, book, topic, channel, rdy) for topic in range(TOPICS) for channel in range(channels)]


def drain(server, book):
    connections, end = consumers(server, book, rdy=1000), time.monotonic() + 300
    while book.missing():
        # The depth is read first, so that an empty Broker has sent everything that it ever will.
        depth = server.metric("rustqueue_channel_depth_total")
        serve(connections, 0.5, False)
        assert not book.missing() or (depth != 0 and time.monotonic() <= end), \
            f"{book.missing()} acknowledged messages are missing, and the Channels hold {depth}"


def has_zeroed_sector(data):
    """No body has zeros, and no header has so many."""
    active = [max(folder.glob("*.rqlog")) for folder in data.glob("topics/*/segments")]
    return any(bytes(24) in path.read_bytes() for path in (*active, *data.glob("topics/*/channels/*.wal")))


def cut_recovery(server, disk, writes, snapshot):
    """Starts the Broker and cuts the power after so many writes of the device. Returns whether the recovery was still running."""
    def written():
        return int((disk.block / "stat").read_text().split()[4])
    meta = server.data / "broker.meta"    # Replacing it is the last step of a recovery.
    before, inode = meta.read_bytes(), meta.stat().st_ino
    disk.tell("limit")
    last, end = written() + writes, time.monotonic() + START_SECONDS
    server.start()
    while written() < last and meta.stat().st_ino == inode:
        assert server.process.poll() is None and time.monotonic() < end, f"the recovery does not end: {server.tail()}"
        time.sleep(0.0002)
    disk.tell("cut")
    server.process.kill()
    disk.tell("free")
    server.kill()
    disk.power_on(snapshot)
    return meta.read_bytes() == before


@pytest.mark.parametrize("file_system, unsynced", [*((name, 0) for name in device.MKFS), pytest.param("ext4", 64, id="unsynced")])
def test_power_loss(workspace, options, file_system, unsynced):
    workers.require("--mount")
    if file_system not in pathlib.Path("/proc/filesystems").read_text().split():
        pytest.skip("the kernel has not loaded " + file_system)
    folder, rounds, interrupted = workspace.folder, options.rounds or 3, 0
    draws, book, lost, replays, compactions, zeroed = random.Random(options.seed), Book(unsynced), 0, 0, 0, 0
    with device.Device(device.build(ROOT / "build" / "bench"), folder, 4 << 30, (1e5, 1e9, 200), True, file_system) as disk:
        (disk.root / "data").mkdir()
        (folder / "data").symlink_to(disk.root / "data")    # The configuration and the log stay outside.
        server = workspace.broker(CONFIG | {"queue": CONFIG["queue"] | {"unsynced_finishes": unsynced}}, level=options.level)
        try:
            server.wait_ready().wait_healthy()
            for topic in range(TOPICS):
                server.create(f"t{topic}", *(f"c{channel}" for channel in range(CHANNELS)))
            for _ in range(rounds):
                disk.tell("limit")
                # In half of the rounds one Channel rests, so that everything acknowledged in them has to survive the cut.
                connections = [Producer(server, book, topic) for topic in range(TOPICS)] + consumers(server, book, draws.choice((1, CHANNELS)))
                serve(connections, draws.uniform(0.1, 0.7), True)
                compactions += server.metric("rustqueue_compactions_total")
                serve(connections, draws.uniform(0.01, 0.1), True)
                disk.tell("cut")
                serve(connections, 0.05, False)
                server.process.kill()
                disk.tell("free")
                server.kill()
                for each in connections:
                    each.nsq.close()
                lost += disk.power_on(options.snapshots)
                zeroed += has_zeroed_sector(disk.root / "data")
                for most in RECOVERY_WRITES:
                    interrupted += cut_recovery(server, disk, draws.randint(1, most), options.snapshots)
                    replays += "replay" in server.output()
                server.restart().wait_healthy()
                replays += "replay" in server.output()
            drain(server, book)
            server.stop()
        except OSError as error:
            raise AssertionError(f"{error}; the Broker's log ends with: {server.tail()}") from error
        finally:
            server.process.kill()
            disk.tell("free")
            server.kill()
        subprocess.run([workspace.programs / "rustqueued", "--verify", folder / "data"], check=True, stdout=subprocess.DEVNULL)
    print(f"{rounds} cuts lost {lost} device writes, and {zeroed} left zeros in a log; {replays} replays, {compactions:.0f} compactions, "
          f"{interrupted} of {2 * rounds} further cuts interrupted a recovery, "
          f"{sum(map(len, book.acknowledged.values()))} acknowledged messages, {sum(map(len, book.durable.values()))} durable FINs")
