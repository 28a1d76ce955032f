"""The programs of NSQ with discovery as their lookup address, beside a whole cluster: what nsqadmin and nsq_stat show is the sum
over all Brokers, and what nsq_tail and nsq_to_file write is what all of them took.
"""
import os, re

import pytest

from tests.compat import build
from tests.support.ports import free_port, reachable
from tests.support.waiting import until
from tests.support.web import get, request


class World:
    def __init__(self, cluster):
        self.workspace, self.lookup, self.servers = cluster.workspace, cluster.lookup, cluster.brokers

    def program(self, name, *flags):
        return self.workspace.run(build.nsq_programs()[name], "-lookupd-http-address", self.lookup, *flags)

    def publish(self, topic, count, channels=()):
        """`count` messages at each Broker; their bodies. Returns when discovery names all Brokers for it."""
        bodies = {s.tcp: ["%s at %d: %d" % (topic, s.tcp, i) for i in range(count)] for s in self.servers}
        for server in self.servers:
            server.create(topic, *channels)
            if count:
                server.publish(topic, bodies[server.tcp])
        until("%s is at every Broker" % topic, lambda: len(get(self.lookup, "/lookup?topic=" + topic)["producers"]) == len(self.servers))
        return sorted(body for some in bodies.values() for body in some)

    def channels(self, topic):
        """Of each Broker: name -> statistics."""
        return [server.nsq_stats(topic)["channels"] for server in self.servers]


@pytest.fixture(scope="module")
def w(start_cluster):
    return World(start_cluster(4))


def test_nsqadmin(w):
    w.publish("shown", 50, ["c"])
    address = "127.0.0.1:%d" % free_port()
    w.program("nsqadmin", "-http-address", address)
    until("nsqadmin serves", lambda: reachable(int(address.split(":")[1])))

    def ask(path):
        return get(address, "/api" + path)

    everywhere, total = sorted(s.address for s in w.servers), 50 * len(w.servers)
    assert "shown" in ask("/topics")["topics"], "/api/topics"
    nodes = ask("/nodes")["nodes"]
    assert sorted("%s:%d" % (n["broadcast_address"], n["http_port"]) for n in nodes) == everywhere, "nodes %s" % nodes
    assert all("shown" in [t["topic"] for t in n["topics"]] for n in nodes), "topics of %s" % nodes
    topic = ask("/topics/shown")
    assert (topic["message_count"], topic["depth"], sorted(n["node"] for n in topic["nodes"])) == (total, 0, everywhere), \
        "topic %s" % topic
    channel = ask("/topics/shown/c")
    assert (channel["depth"], channel["message_count"], len(channel["nodes"])) == (total, total, len(w.servers)), \
        "channel %s" % channel
    for action in ("pause", "unpause"):
        status, answer, _ = request(address, "POST", "/api/topics/shown/c", {"action": action})
        assert status == 200 and {c["c"]["paused"] for c in w.channels("shown")} == {action == "pause"}, \
            "%s: %d %s" % (action, status, answer)
    assert request(address, "DELETE", "/api/topics/shown/c")[0] == 200 and w.channels("shown") == [{}] * len(w.servers), \
        "deleted: %s" % w.channels("shown")


def test_nsq_stat(w):
    w.publish("summed", 50, ["c"])
    program, total = w.program("nsq_stat", "-topic", "summed", "-channel", "c", "-interval", "200ms", "-count", "2"), 50 * len(w.servers)
    assert program.wait() == 0, "exit status: %s" % program.output()[-300:]
    # ingress egress | total mem disk inflt def | req t-o msgs clients
    rows = [list(map(int, re.findall(r"\d+", line))) for line in program.output().splitlines() if re.match(r"[\s\d|]*\d[\s\d|]*$", line)]
    assert rows and rows[-1] == [0, 0, total, 0, total, 0, 0, 0, 0, total, 0], program.output()[-300:]


def test_nsq_tail(w):
    w.publish("tailed", 0)
    program = w.program("nsq_tail", "-topic", "tailed", "-n", str(50 * len(w.servers)))
    until("nsq_tail is at every Broker", lambda: all(any(c["clients"] for c in channels.values()) for channels in w.channels("tailed")))
    bodies = w.publish("tailed", 50)
    assert program.wait() == 0, "exit status: %s" % program.output()[-300:]
    shown = sorted(line for line in program.output().splitlines() if line.startswith("tailed at"))
    assert shown == bodies, "%d lines: %s" % (len(shown), program.output()[-300:])


def test_nsq_to_file(w):
    bodies = w.publish("archived", 50, ["archive"])
    output = os.path.join(w.workspace.folder, "archived")
    os.makedirs(output)
    program = w.program("nsq_to_file", "-topic", "archived", "-channel", "archive", "-output-dir", output, "-sync-interval", "200ms", "-skip-empty-files")
    until("all is archived", lambda: all(c["archive"]["depth"] + c["archive"]["in_flight_count"] == 0 for c in w.channels("archived")))
    assert program.terminate() == 0, "exit status: %s" % program.output()[-300:]
    lines = sorted(line for name in os.listdir(output) for line in open(os.path.join(output, name)).read().splitlines())
    assert lines == bodies, "%d lines in %s" % (len(lines), os.listdir(output))
