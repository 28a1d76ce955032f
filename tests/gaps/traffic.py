"""A Broker with one Topic and one Channel, and a client that is fast enough for millions of numbered messages."""
import os, struct, subprocess

from tests.support.broker import Broker
from tests.support.waiting import need

HOUR_MS = 3_600_000
BODY_BYTES = 32
MESSAGE = struct.Struct(">18x16sQ%dx" % (BODY_BYTES - 8))  # a message frame: its id, and the number in its body
BODY = struct.Struct(">Q%dx" % (BODY_BYTES - 8))
HEARTBEAT = struct.pack(">II", 15, 0) + b"_heartbeat_"


class Queue(Broker):
    """It sets max_ack_gap as every released example does. Message 0 is the deferred one, and the others count from 1."""

    def __init__(self, program, folder, level=None):
        super().__init__(program, os.path.join(folder, "data"), {"queue": {"max_ack_gap": 65536}}, level=level)
        self.published = 0

    def reopen(self, program):
        self.argv[0] = program
        return self.restart().wait_healthy()

    def offline(self, program, flag):
        done = subprocess.run([program, flag, self.data], capture_output=True, text=True)
        need(done.returncode == 0, flag + ": " + (done.stdout + done.stderr)[-400:])
        return done.stdout

    def checkpoint_bytes(self):
        return os.path.getsize(os.path.join(self.data, "topics", "74", "channels", "63.checkpoint"))

    def defer_one(self):
        with self.connect() as client:
            client.pub("t", bytes(BODY_BYTES), HOUR_MS)

    def fill(self, count):
        end = self.published + count
        with self.connect() as client:
            while self.published < end:
                numbers = range(self.published + 1, min(self.published + 10_000, end) + 1)
                client.mpub("t", list(map(BODY.pack, numbers)))
                self.published = numbers[-1]


class Consumer:
    """Requeues every `requeue_every`-th message for an hour and finishes the others. `seen[n]` counts the deliveries of number n."""

    def __init__(self, broker, total, requeue_every=0):
        self.broker, self.requeue_every = broker, requeue_every or total + 1
        self.seen, self.count, self.buffer = bytearray(total + 1), 0, b""
        client = broker.connect()
        client.subscribe("t", "c", 2500)
        self.stream = client.socket  # All frames have one size, so take() can decode them in bulk.

    def take(self, quiet_seconds):
        """Answers what one read brings. False if nothing came in time."""
        self.stream.sendall(b"NOP\n")
        self.stream.settimeout(quiet_seconds)
        try:
            more = self.stream.recv(1 << 20)
        except TimeoutError:
            return False
        need(more, "the Broker closed the connection: " + self.broker.tail())
        self.buffer = (self.buffer + more).replace(HEARTBEAT, b"")
        whole = len(self.buffer) - len(self.buffer) % MESSAGE.size
        answers, seen, every = [], self.seen, self.requeue_every
        for id_, number in MESSAGE.iter_unpack(self.buffer[:whole]):
            seen[number] += 1
            answers.append(b"FIN %s\n" % id_ if number % every else b"REQ %s %d\n" % (id_, HOUR_MS))
        self.buffer = self.buffer[whole:]
        self.count += len(answers)
        self.stream.settimeout(60)
        self.stream.sendall(b"".join(answers))
        return True

    def take_until(self, count):
        while self.count < count:
            need(self.take(30), "delivery stopped after %d of %d messages" % (self.count, count))

    def take_until_paused(self):
        """Until the Broker says that it has nothing more for this consumer."""
        while self.take(0.1) or not self.paused():
            pass

    def paused(self):
        stats = self.broker.get("/stats?format=json&topic=t")[1]
        channel = self.broker.channel("t", "c")
        waiting = channel["depth"] - channel["deferred_count"]
        return channel["in_flight_count"] == 0 and (waiting == 0 or b'"blocked_by_ack_window":true' in stats)

    def close(self):
        """Returns once every answer is durable: the Broker confirms a pause only after the commands before it."""
        while self.broker.channel("t", "c")["in_flight_count"] > 0:
            self.take(0.01)
        self.stream.close()
        self.broker.post("/channel/pause?topic=t&channel=c")
        self.broker.post("/channel/unpause?topic=t&channel=c")
