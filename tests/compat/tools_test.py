"""The programs of NSQ 1.3.0 against the real Broker, found through a real nsqlookupd: every page and action of nsqadmin (and of
one that is told the Broker's address instead), nsq_stat, nsq_tail, nsq_to_file, nsq_to_nsq, nsq_to_http and to_nsq, each judged
by the messages or counters that it leaves.
"""
import json, os, re, subprocess

import pytest

from tests.compat import build
from tests.compat.libraries import CONFIG
from tests.support.client import Nsq
from tests.support.nsq_servers import Lookupd
from tests.support.ports import free_port, reachable
from tests.support.waiting import until
from tests.support.web import Site, get, request

BODIES = sorted("message %05d" % i for i in range(200))


class Admin:
    """One nsqadmin."""

    def __init__(self, world, option, source):
        self.source = source
        self.address = "127.0.0.1:%d" % free_port()
        world.program("nsqadmin", option, source, "-http-address", self.address, "-http-client-connect-timeout", "60s", "-http-client-request-timeout", "60s")
        until("nsqadmin serves", lambda: reachable(int(self.address.split(":")[1])))

    def ask(self, path, **query):
        return get(self.address, "/api" + path + "".join("?%s=%s" % pair for pair in query.items()))

    def act(self, method, path, body=None):
        status, answer, _ = request(self.address, method, "/api" + path, body)
        assert status == 200, "%s %s: %d %s" % (method, path, status, answer)


class World:
    """A Broker that is registered with a nsqlookupd, and beside them a nsqadmin that knows the nsqlookupd and one that knows the
    Broker only."""

    def __init__(self, workspace):
        self.workspace, self.programs = workspace, build.nsq_programs()
        self.lookupd = workspace.enter_context(Lookupd(self.programs["nsqlookupd"], workspace.folder)).wait_ready()
        self.server = workspace.broker({**CONFIG, "network": {"nsqlookupd_tcp_addresses": [self.lookupd.tcp_address]}}).wait_ready()
        self.tcp, self.http = self.server.tcp_address, self.server.address
        self.admin = Admin(self, "-lookupd-http-address", self.lookupd.address)
        self.direct = Admin(self, "-nsqd-http-address", self.http)

    def program(self, name, *arguments, stdin=None):
        return self.workspace.run(self.programs[name], *arguments, stdin=stdin)

    def registered(self, topic, channels):
        until("%s is registered with %s" % (topic, channels),
              lambda: self.lookupd.lookup(topic) == (sorted(channels), [self.server.tcp]))


@pytest.fixture(scope="module")
def w(shared):
    world = World(shared)
    yield world
    world.server.stop()


def drain(server, topic, channel, count):
    """Consumes a Channel that holds so many messages, and returns their bodies, sorted."""
    with server.connect() as client:
        client.subscribe(topic, channel, 100)
        bodies = client.take(count)
        until("it is empty", lambda: (row := server.nsq_stats(topic)["channels"][channel])["depth"] == row["in_flight_count"] == 0)
    return sorted(body.decode() for body in bodies)


# --- nsqadmin


def pages(w, admin, name, lookupds):
    """C-95: all pages, and what they ask for, with Topics and Channels in every state."""
    empty = name + "-empty"
    w.server.publish(name, BODIES)
    w.server.post("/channel/create?topic=%s&channel=c" % name)
    w.server.post("/topic/create?topic=" + empty)
    w.registered(name, ["c"])
    w.registered(empty, [])
    scripts = set()
    for page in ("/", "/topics/" + name, "/topics/%s/c" % name, "/nodes", "/nodes/" + w.http, "/counter", "/lookup"):
        status, body, headers = request(admin.address, "GET", page)
        assert status == 200 and headers["Content-Type"].startswith("text/html"), "%s: %d" % (page, status)
        shown = re.search(rb"var NSQLOOKUPD = (.*);", body)
        assert shown and json.loads(shown[1].replace(b",]", b"]")) == lookupds, "%s: %s" % (page, body)
        scripts.update(re.findall(rb'<script src="([^"]+)"', body))
    for script in scripts:      # each page is drawn by these
        assert request(admin.address, "GET", script.decode())[0] == 200, script.decode()
    assert len(scripts) == 2 and request(admin.address, "GET", "/nothing")[0] == 404, "scripts %s" % scripts
    assert request(admin.address, "GET", "/ping")[1] == b"OK", "/ping"
    assert {name, empty} <= set(admin.ask("/topics")["topics"]), "/api/topics: %s" % admin.ask("/topics")
    topic = admin.ask("/topics/" + name)
    assert (topic["topic_name"], topic["message_count"], topic["depth"], topic["paused"]) == (name, 200, 0, False), \
        "topic %s" % topic
    assert [c["channel_name"] for c in topic["channels"]] == ["c"] and topic["channels"][0]["depth"] == 200, \
        "channels of %s" % topic
    assert [n["node"] for n in topic["nodes"]] == [w.http], "nodes of %s" % topic
    channel = admin.ask("/topics/%s/c" % name)
    assert (channel["depth"], channel["in_flight_count"], channel["client_count"]) == (200, 0, 0), "channel %s" % channel
    topic = admin.ask("/topics/" + empty)
    assert (topic["message_count"], topic["channels"] or []) == (0, []), "topic without Channels %s" % topic


def test_admin_pages(w):
    pages(w, w.admin, "pages", [w.lookupd.address])


def test_direct_pages(w):
    pages(w, w.direct, "direct-pages", [])


def nodes(w, admin, name):
    w.server.publish(name, BODIES)
    with Nsq(w.server.tcp) as c:
        c.send(b"SUB %s c\n" % name.encode())
        assert c.frame()[1] == b"OK", "SUB"
        w.registered(name, ["c"])
        node, = admin.ask("/nodes")["nodes"]
        assert (node["broadcast_address"], node["tcp_port"], node["http_port"]) == ("127.0.0.1", w.server.tcp, w.server.http), \
            "node %s" % node
        assert node["version"].startswith("1.3.0+rustqueue.") and not node["out_of_date"], "version %s" % node
        assert name in [t["topic"] for t in node["topics"]], "topics of %s" % node
        one = admin.ask("/nodes/" + w.http)
        mine, = [t for t in one["topics"] if t["topic_name"] == name]
        assert mine["channels"][0]["clients"][0]["remote_address"].startswith("127.0.0.1:"), "clients of %s" % mine
        assert one["total_messages"] >= 200 and one["total_clients"] >= 1, \
            "totals %s %s" % (one["total_messages"], one["total_clients"])
        channel = admin.ask("/topics/%s/c" % name)
        assert (channel["client_count"], len(channel["clients"])) == (1, 1), "channel %s" % channel


def test_admin_nodes(w):
    nodes(w, w.admin, "nodes")


def test_direct_nodes(w):
    nodes(w, w.direct, "direct-nodes")


def counter(w, admin, name):
    w.server.publish(name, BODIES)
    w.server.post("/channel/create?topic=%s&channel=c" % name)
    w.registered(name, ["c"])
    stats = admin.ask("/counter")["stats"]
    mine = [s for s in stats.values() if (s["topic_name"], s["channel_name"]) == (name, "c")]
    assert len(mine) == 1 and mine[0]["message_count"] == 200, "counter %s" % stats


def test_admin_counter(w):
    counter(w, w.admin, "counted")


def test_direct_counter(w):
    counter(w, w.direct, "direct-counted")


def test_admin_creates(w):
    w.admin.act("POST", "/topics", {"topic": "made", "channel": "by-admin"})
    assert w.lookupd.lookup("made") == (["by-admin"], []), "lookup %s" % (w.lookupd.lookup("made"),)
    w.server.publish("made", BODIES)     # nobody told the Broker of the Topic before: it asks the nsqlookupd for its Channels
    w.registered("made", ["by-admin"])
    until("the Channel is made", lambda: "by-admin" in w.server.nsq_stats("made")["channels"])
    assert drain(w.server, "made", "by-admin", 200) == BODIES, "what was published before the Channel was there"


def test_admin_creates_a_topic(w):
    """C-98: one without a Channel is nobody's until a Broker has it."""
    w.admin.act("POST", "/topics", {"topic": "bare"})
    assert w.lookupd.lookup("bare") == ([], []), "lookup %s" % (w.lookupd.lookup("bare"),)
    assert w.server.nsq_stats("bare") is None, "the Broker was not asked"
    assert "bare" in w.admin.ask("/topics", inactive="true")["topics"], "inactive: %s" % w.admin.ask("/topics", inactive="true")
    w.server.publish("bare", BODIES)
    w.registered("bare", [])
    assert "bare" not in w.admin.ask("/topics", inactive="true")["topics"] and "bare" in w.admin.ask("/topics")["topics"], \
        "active once it is there"
    assert drain(w.server, "bare", "c", 200) == BODIES, "what was published"


def pauses(w, admin, name):
    w.server.publish(name, BODIES[:10])
    w.server.post("/channel/create?topic=%s&channel=c" % name)
    w.registered(name, ["c"])
    for action, wanted in (("pause", True), ("unpause", False)):
        admin.act("POST", "/topics/" + name, {"action": action})
        assert w.server.nsq_stats(name)["paused"] == wanted and admin.ask("/topics/" + name)["paused"] == wanted, \
            "topic " + action
        admin.act("POST", "/topics/%s/c" % name, {"action": action})
        assert w.server.nsq_stats(name)["channels"]["c"]["paused"] == wanted and admin.ask("/topics/%s/c" % name)["paused"] == wanted, \
            "channel " + action


def test_admin_pauses(w):
    pauses(w, w.admin, "paused")


def test_direct_pauses(w):
    pauses(w, w.direct, "direct-paused")


def test_admin_empties(w):
    w.server.publish("emptied", BODIES)
    w.registered("emptied", [])
    assert w.server.nsq_stats("emptied")["depth"] == 200, "backlog without a Channel"
    w.admin.act("POST", "/topics/emptied", {"action": "empty"})
    assert w.server.nsq_stats("emptied")["depth"] == 0, "topic emptied"
    w.server.post("/channel/create?topic=emptied&channel=c")
    w.server.publish("emptied", BODIES[:5])
    w.registered("emptied", ["c"])
    assert w.server.nsq_stats("emptied")["channels"]["c"]["depth"] == 5, "only what came later"
    w.admin.act("POST", "/topics/emptied/c", {"action": "empty"})
    assert w.server.nsq_stats("emptied")["channels"]["c"]["depth"] == 0, "channel emptied"


def test_direct_empties_and_deletes(w):
    w.server.publish("direct-gone", BODIES)
    for channel in ("a", "b"):
        w.server.post("/channel/create?topic=direct-gone&channel=" + channel)
    w.direct.act("POST", "/topics/direct-gone/a", {"action": "empty"})
    assert [w.server.nsq_stats("direct-gone")["channels"][c]["depth"] for c in "ab"] == [0, 200], "one of two Channels emptied"
    w.direct.act("DELETE", "/topics/direct-gone/a")
    assert set(w.server.nsq_stats("direct-gone")["channels"]) == {"b"}, "the Channel is gone"
    w.direct.act("DELETE", "/topics/direct-gone")
    assert w.server.nsq_stats("direct-gone") is None, "the Topic is gone"
    assert "direct-gone" not in w.direct.ask("/topics")["topics"], "/api/topics: %s" % w.direct.ask("/topics")


def test_admin_deletes(w):
    """A Topic that comes back at once is found again, although nsqadmin took it off the nsqlookupd first."""
    w.server.publish("deleted", BODIES)
    for channel in ("a", "b"):
        w.server.post("/channel/create?topic=deleted&channel=" + channel)
    w.registered("deleted", ["a", "b"])
    w.admin.act("DELETE", "/topics/deleted/a")
    w.registered("deleted", ["b"])
    assert set(w.server.nsq_stats("deleted")["channels"]) == {"b"}, "the Channel is gone"
    w.admin.act("DELETE", "/topics/deleted")
    assert w.server.nsq_stats("deleted") is None, "the Topic is gone"
    w.server.publish("deleted", BODIES[:3])
    w.registered("deleted", [])
    assert drain(w.server, "deleted", "again", 3) == BODIES[:3], "a new Topic under the old name"


def test_admin_tombstones(w):
    w.server.publish("tombstoned", BODIES)
    w.registered("tombstoned", [])
    w.admin.act("DELETE", "/nodes/" + w.http, {"topic": "tombstoned"})
    assert w.server.nsq_stats("tombstoned") is None, "the Topic is gone from the node"
    until("no producer is left", lambda: w.lookupd.lookup("tombstoned") in (([], []), None))


# --- the command line tools


def finished(w, topic, channel, count):
    c = w.server.nsq_stats(topic)["channels"].get(channel)
    return c is not None and c["message_count"] == count and c["depth"] + c["in_flight_count"] + c["deferred_count"] == 0


def test_nsq_stat(w):
    w.server.publish("stat", BODIES)
    w.server.post("/channel/create?topic=stat&channel=c")
    w.registered("stat", ["c"])
    for source in (("-nsqd-http-address", w.http), ("-lookupd-http-address", w.lookupd.address)):
        program = w.program("nsq_stat", "-topic", "stat", "-channel", "c", "-interval", "200ms", "-count", "2", *source)
        assert program.wait() == 0, "exit status: %s" % program.output()[-300:]
        # ingress egress | total mem disk inflt def | req t-o msgs clients
        rows = [list(map(int, re.findall(r"\d+", line))) for line in program.output().splitlines() if re.match(r"[\s\d|]*\d[\s\d|]*$", line)]
        assert rows and rows[-1] == [0, 0, 200, 0, 200, 0, 0, 0, 0, 200, 0], "%s shows %s" % (source[0], program.output()[-300:])


def test_nsq_tail(w):
    w.server.publish("tail", BODIES[:1])
    w.registered("tail", [])
    program = w.program("nsq_tail", "-topic", "tail", "-lookupd-http-address", w.lookupd.address, "-n", "200", "-print-topic")
    until("nsq_tail subscribed", lambda: any(c["clients"] for c in w.server.nsq_stats("tail")["channels"].values()))
    channel, = w.server.nsq_stats("tail")["channels"]
    assert channel.endswith("#ephemeral"), "channel %s" % channel
    w.server.publish("tail", BODIES)
    assert program.wait() == 0, "exit status: %s" % program.output()[-300:]
    shown = sorted(line.split("|")[1].strip() for line in program.output().splitlines() if line.startswith("tail"))
    assert shown == BODIES, "%d lines: %s" % (len(shown), program.output()[-300:])
    until("its Channel is gone", lambda: w.server.nsq_stats("tail")["channels"] == {})


def test_nsq_to_file(w):
    w.server.publish("archive", BODIES)
    w.registered("archive", [])
    output = os.path.join(w.workspace.folder, "archive")
    os.makedirs(output)
    program = w.program("nsq_to_file", "-topic", "archive", "-channel", "archive", "-lookupd-http-address", w.lookupd.address, "-output-dir",
                        output, "-sync-interval", "200ms", "-skip-empty-files")
    until("archived", lambda: finished(w, "archive", "archive", 200))
    assert program.terminate() == 0, "exit status: %s" % program.output()[-300:]
    lines = sorted(line for name in os.listdir(output) for line in open(os.path.join(output, name)).read().splitlines())
    assert lines == BODIES, "%d lines in %s" % (len(lines), os.listdir(output))
    stats = w.server.nsq_stats("archive")["channels"]["archive"]
    assert (stats["depth"], stats["in_flight_count"], stats["requeue_count"]) == (0, 0, 0), "channel %s" % stats


def test_nsq_to_nsq(w):
    w.server.publish("source", BODIES)
    w.registered("source", [])
    program = w.program("nsq_to_nsq", "-topic", "source", "-channel", "copy", "-lookupd-http-address", w.lookupd.address, "-destination-topic",
                        "target", "-destination-nsqd-tcp-address", w.tcp)
    until("copied", lambda: finished(w, "source", "copy", 200))
    assert program.terminate() == 0, "exit status: %s" % program.output()[-300:]
    assert drain(w.server, "target", "c", 200) == BODIES, "bodies of the copies"


def test_nsq_to_http(w):
    bodies = []

    def take(method, path, query, body):
        bodies.append(body.decode())
        return 200, b""

    sink = Site(take)
    try:
        w.server.publish("posted", BODIES)
        w.registered("posted", [])
        program = w.program("nsq_to_http", "-topic", "posted", "-channel", "http", "-lookupd-http-address", w.lookupd.address, "-post",
                            "http://%s/" % sink.address)
        until("posted", lambda: finished(w, "posted", "http", 200))
        assert program.terminate() == 0, "exit status: %s" % program.output()[-300:]
        assert sorted(bodies) == BODIES, "%d bodies arrived" % len(bodies)
    finally:
        sink.close()


def test_to_nsq(w):
    program = w.program("to_nsq", "-topic", "typed", "-nsqd-tcp-address", w.tcp, stdin=subprocess.PIPE)
    program.process.stdin.write(("\n".join(BODIES) + "\n").encode())
    program.process.stdin.close()
    assert program.wait() == 0, "exit status: %s" % program.output()[-300:]
    assert drain(w.server, "typed", "c", 200) == BODIES, "what was typed"
