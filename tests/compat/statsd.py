"""What a statsd server receives for a fixed piece of traffic. These are cases of flags_test.py."""
import contextlib, json, re, socket

from tests.support.client import Nsq
from tests.support.waiting import need, until

PACKET_BYTES = 300


class Receiver:
    """Sums counters and keeps the last value of each gauge, as statsd does."""

    def __init__(self):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.socket.settimeout(60)
        self.figures = {}

    def receive_until(self, name, total):
        """Until that counter has reached the total, and for two more pushes, so that a whole one came after it."""
        later = 0
        while later < 3:
            packet = self.socket.recv(65536).decode()
            need(len(packet) <= PACKET_BYTES and packet.endswith("\n"), "packet %r" % packet)
            for line in packet.splitlines():
                key, value, kind = re.fullmatch(r"(.*):(\d+)\|([cg])", line).groups()
                self.figures[key, kind] = int(value) + (self.figures.get((key, kind), 0) if kind == "c" else 0)
                later += key.endswith(name) and self.figures[key, kind] >= total


def traffic(server, connections):
    def connect():
        return connections.enter_context(Nsq(server.port("TCP")))
    for path in ("topic/create?topic=a.b", "channel/create?topic=a.b&channel=idle", "topic/create?topic=alone", "topic/create?topic=empty"):
        need(server.ask("POST", "/" + path)[0] == 200, path)
    producer, worker, late = connect(), connect(), connect()
    worker.subscribe("a.b", "work")
    connect().subscribe("a.b", "brief#ephemeral")
    connect().subscribe("gone#ephemeral", "c")
    producer.mpub("a.b", [b"message %d" % i for i in range(5)])
    producer.pub("alone", b"waits")
    worker.send(b"RDY 5\n")
    ids = [worker.frame()[1][10:26] for _ in range(5)]
    worker.send(b"RDY 0\nFIN %s\nFIN %s\nREQ %s 600000\n" % tuple(ids[:3]))

    late.body("IDENTIFY", b'{"msg_timeout": 1000}')
    late.expect_ok("IDENTIFY")
    producer.pub("slow", b"x")
    late.subscribe("slow", "c", 1)
    need(late.message(), "no message")
    late.send(b"FIN %s\n" % late.frame()[1][10:26])      # It has timed out once.
    until("the timeout is counted", lambda: [(c["timeout_count"], c["in_flight_count"]) for c in
                                             json.loads(server.ask("GET", "/stats?format=json&topic=slow")[1])["topics"][0]["channels"]] == [(1, 0)])
    producer.pub("last", b"x")


def pushed(side, *words):
    receiver = Receiver()
    # Without a memory queue, nsqd keeps every durable message on disk as well. It crashes with an interval of 1 s or less.
    with receiver.socket, contextlib.ExitStack() as connections, side.start(
            "-statsd-address=localhost:%d" % receiver.socket.getsockname()[1], "-statsd-interval=1100ms", "-mem-queue-size=0",
            "-statsd-udp-packet-size=%d" % PACKET_BYTES, "-broadcast-address=queue.example", "-broadcast-http-port=4151", *words) as server:
        traffic(server, connections)
        receiver.receive_until("topic.last.message_count", 1)

    def comparable(name, value):
        # Figures of Go's runtime and of time differ by nature. Without a memory queue nsqd drops what an ephemeral Channel cannot deliver.
        if ".mem." in "." + name or "ephemeral" in name and "depth" in name:
            return "any"
        return value > 0 if "latency" in name else value
    return {"%s|%s" % key: comparable(key[0], value) for key, value in receiver.figures.items()}


def same_traffic(side):
    figures = pushed(side, "-e2e-processing-latency-percentile=1.0,0.999,0.5,0.125")
    need(figures["nsq.queue_example_4151.topic.a.b.channel.work.in_flight_count|g"] == 2, "figures %s" % figures)
    return figures


def without_ephemeral(side):
    return pushed(side, "-statsd-exclude-ephemeral", "-statsd-mem-stats=false", "-statsd-prefix=")
