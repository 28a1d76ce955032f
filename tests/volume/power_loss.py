#!/usr/bin/env python3
"""Cuts the power of a real file system under load, again and again, and restarts the Broker from what is left.

    power_loss.py --server build/dev/bin/rustqueued [--rounds 3] [--level 3] [--seed 1] [--snapshots]

The device stops answering, so nothing is acknowledged after the cut. It then forgets or tears each write that no flush had covered.
With --snapshots it keeps all those writes, as an atomic snapshot of the volume does.
The journal and the segments are small and some messages are deferred, so cuts also meet laps, rotations and compactions.
No acknowledged message may be missing, no durably finished one may return, and every start must open.
"""
import argparse
import collections
import os
import pathlib
import random
import select
import struct
import subprocess
import sys
import tempfile
import time

import device
from mounts import ROOT, check

TOPICS, CHANNELS, PIPELINE, RDY = 8, 2, 8, 6
CONFIG = {"queue": {"max_message_bytes": 200_000, "max_delivery_attempts": 65535},
          "limits": {"max_body_bytes": 200_000, "connection_delivery_inflight_bytes": 100 << 20},
          "storage": {"journal_bytes": 1 << 20, "max_segment_bytes": 1 << 18, "maintenance_startup_delay_seconds": 0}}


def body_of(number):
    """One in 200 is so large that it bypasses the journal."""
    return (b"%d " % number).ljust(150_000 if number % 200 == 0 else 50 + number * 7919 % 3000, b"%c" % (97 + number % 26))


class Book:
    def __init__(self):
        self.sent = 0
        self.acknowledged = collections.defaultdict(set)    # by Topic
        self.answered = collections.defaultdict(set)        # by Topic and Channel: a FIN was sent
        self.durable = collections.defaultdict(set)         # likewise: that FIN was durable

    def missing(self):
        return sum(len(self.acknowledged[t] - self.answered[t, c]) for t in range(TOPICS) for c in range(CHANNELS))


class Connection:
    def __init__(self, server, book, topic):
        self.nsq, self.book, self.topic, self.buffer = check.Nsq(server.tcp), book, topic, b""

    def fileno(self):
        return self.nsq.socket.fileno()

    def read(self):
        self.buffer += os.read(self.fileno(), 1 << 20)
        while len(self.buffer) >= 4 and len(self.buffer) >= (end := 4 + struct.unpack_from(">I", self.buffer)[0]):
            (kind,), data, self.buffer = struct.unpack_from(">I", self.buffer, 4), self.buffer[8:end], self.buffer[end:]
            if kind == 1:
                raise check.Mismatch(f"the Broker answers {data!r}")
            if data == b"_heartbeat_":
                self.nsq.send(b"NOP\n")
            else:
                self.take(data)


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
    """A slot comes back only when its FIN is durable. So each message proves the FIN that was sent RDY messages earlier."""

    def __init__(self, server, book, topic, channel, rdy):
        super().__init__(server, book, topic)
        self.key, self.rdy, self.finishing = (topic, channel), rdy, collections.deque()
        self.nsq.send(b"SUB t%d c%d\nRDY %d\n" % (topic, channel, rdy))

    def take(self, data):
        if data == b"OK":
            return
        number = int(data[26:data.index(b" ", 26)])
        if data[26:] != body_of(number):
            raise check.Mismatch(f"message {number} has another body")
        if number in self.book.durable[self.key]:
            raise check.Mismatch(f"message {number} returns to {self.key} after its FIN was durable")
        if len(self.finishing) == self.rdy:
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


def start(args, folder):
    server = check.Server(f"{args.server} --config {{config}}", str(folder / "data"), 1, args.level, CONFIG).wait_ready()
    end = time.monotonic() + 120
    while server.get("/v1/health")[0] != 200:
        if server.process.poll() is not None or time.monotonic() > end:
            raise check.Mismatch("the Broker does not open: " + server.tail())
        time.sleep(0.01)
    return server


def consumers(server, book, channels=CHANNELS, rdy=RDY):
    return [Consumer(server, book, topic, channel, rdy) for topic in range(TOPICS) for channel in range(channels)]


def metric(server, name):
    return next(int(line.split()[1]) for line in server.get("/metrics")[1].decode().splitlines() if line.startswith(name + " "))


def drain(server, book):
    connections, end = consumers(server, book, rdy=1000), time.monotonic() + 300
    while book.missing():
        # The depth is read first, so that an empty Broker has sent everything that it ever will.
        depth = metric(server, "rustqueue_channel_depth_total")
        serve(connections, 0.5, False)
        if book.missing() and (depth == 0 or time.monotonic() > end):
            raise check.Mismatch(f"{book.missing()} acknowledged messages are missing, and the Channels hold {depth}")


def has_zeroed_sector(data):
    """No body has zeros, and no header has so many."""
    active = [max(folder.glob("*.rqlog")) for folder in data.glob("topics/*/segments")]
    return any(bytes(24) in path.read_bytes() for path in (*active, *data.glob("topics/*/channels/*.wal")))


def trial(args, folder, file_system):
    draws, book, lost, replays, compactions, zeroed = random.Random(args.seed), Book(), 0, 0, 0, 0
    with device.Device(device.build(ROOT / "build" / "bench"), folder, 4 << 30, (1e5, 1e9, 200), True, file_system) as disk:
        (disk.root / "data").mkdir()
        (folder / "data").symlink_to(disk.root / "data")    # The configuration and the log stay outside.
        server = start(args, folder)
        try:
            for topic in range(TOPICS):
                server.post(f"/topic/create?topic=t{topic}")
                for channel in range(CHANNELS):
                    server.post(f"/channel/create?topic=t{topic}&channel=c{channel}")
            for _ in range(args.rounds):
                disk.tell("limit")
                # In half of the rounds one Channel rests, so that everything acknowledged in them has to survive the cut.
                connections = [Producer(server, book, topic) for topic in range(TOPICS)] + consumers(server, book, draws.choice((1, CHANNELS)))
                serve(connections, draws.uniform(0.1, 0.7), True)
                compactions += metric(server, "rustqueue_compactions_total")
                serve(connections, draws.uniform(0.01, 0.1), True)
                disk.tell("cut")
                serve(connections, 0.05, False)
                server.process.kill()
                disk.tell("free")
                server.kill()
                for each in connections:
                    each.nsq.close()
                lost += disk.power_on(args.snapshots)
                zeroed += has_zeroed_sector(disk.root / "data")
                server = start(args, folder)
                replays += "replay" in server.output()
            drain(server, book)
            if server.terminate() != 0:
                raise check.Mismatch("no clean stop: " + server.tail())
        except OSError as error:
            raise check.Mismatch(f"{error}; the Broker's log ends with: {server.tail()}") from error
        finally:
            server.process.kill()
            disk.tell("free")
            server.kill()
        subprocess.run([args.server, "--verify", folder / "data"], check=True, stdout=subprocess.DEVNULL)
    return (f"{args.rounds} cuts lost {lost} device writes, and {zeroed} left zeros in a log; {replays} replays, {compactions} compactions, "
            f"{sum(map(len, book.acknowledged.values()))} acknowledged messages, {sum(map(len, book.durable.values()))} durable FINs")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True, type=os.path.abspath)
    parser.add_argument("--rounds", type=int, default=3, help="on each file system")
    parser.add_argument("--file-systems", nargs="+", choices=device.MKFS, default=device.MKFS)
    parser.add_argument("--level", type=int, default=3)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--snapshots", action="store_true")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    obstacle = device.obstacle() or subprocess.run(["unshare", "--mount", "true"], stderr=subprocess.PIPE, text=True).stderr.strip()
    if not obstacle and not args.inside:
        os.execvp("unshare", ["unshare", "--mount", sys.executable, *sys.argv, "--inside"])
    counts = collections.Counter()
    for file_system in args.file_systems:
        why = obstacle or ("" if file_system in pathlib.Path("/proc/filesystems").read_text().split() else "the kernel has not loaded it")
        try:
            with tempfile.TemporaryDirectory(prefix="rustqueue-power-") as folder:
                verdict, text = ("skip", why) if why else ("ok", trial(args, pathlib.Path(folder), file_system))
        except (check.Mismatch, OSError, subprocess.CalledProcessError) as error:
            verdict, text = "FAIL", error
        counts[verdict] += 1
        print(f"{verdict:4} {file_system}: {text}", flush=True)
    print(f"{counts['ok']} passed, {counts['FAIL']} failed, {counts['skip']} skipped")
    sys.exit(counts["FAIL"] > 0)


if __name__ == "__main__":
    main()
