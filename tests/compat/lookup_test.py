"""Registration of the real Broker with a real nsqlookupd 1.3.0, and consumers of every client library that find it there, and by
asking the Broker itself, which answers /lookup for its own Topics.

    C-96  consumers that ask for a Topic nobody has heard of go on asking, and get its messages once it is there
    C-97  go-nsq reads the flat answer of /lookup and finds the producer in it
"""
import json, subprocess

import pytest

from tests.compat import build
from tests.compat.libraries import CONFIG
from tests.support.client import Nsq
from tests.support.nsq_servers import Lookupd, lookup
from tests.support.waiting import until
from tests.support.web import get, request

BODIES = sorted("message %05d" % i for i in range(100))


class World:
    def __init__(self, workspace):
        program = build.nsq_programs()["nsqlookupd"]
        self.lookupds = [workspace.enter_context(Lookupd(program, workspace.folder, name)).wait_ready() for name in ("first", "second")]
        self.server = workspace.broker({**CONFIG, "network": {"nsqlookupd_tcp_addresses": [self.lookupds[0].tcp_address]}}).wait_ready()

    def shows(self, topic, channels, producers=1, lookupd=0):
        wanted = (sorted(channels), [self.server.tcp] * producers)
        until("%s: %s" % (topic, wanted), lambda: self.lookupds[lookupd].lookup(topic) == wanted)


@pytest.fixture(scope="module")
def w(shared):
    return World(shared)


def test_names_come_and_go(w):
    w.server.post("/topic/create?topic=names")
    w.shows("names", [])
    w.server.post("/channel/create?topic=names&channel=a")
    w.server.post("/channel/create?topic=names&channel=b%23ephemeral")
    w.shows("names", ["a", "b#ephemeral"])
    assert sorted(get(w.lookupds[0].address, "/channels?topic=names")["channels"]) == ["a", "b#ephemeral"], "/channels"
    node, = get(w.lookupds[0].address, "/nodes")["producers"]
    assert (node["broadcast_address"], node["tcp_port"], node["http_port"]) == ("127.0.0.1", w.server.tcp, w.server.http), \
        "node %s" % node
    assert "names" in node["topics"] and node["version"].startswith("1.3.0+rustqueue."), "node %s" % node
    w.server.post("/channel/delete?topic=names&channel=a")
    w.server.post("/channel/delete?topic=names&channel=b%23ephemeral")
    until("the ephemeral Channel is forgotten", lambda: "b#ephemeral" not in w.lookupds[0].lookup("names")[0])
    w.server.post("/topic/delete?topic=names")
    until("no producer", lambda: w.lookupds[0].lookup("names")[1] == [])


def test_ephemeral_topic(w):
    with Nsq(w.server.tcp) as c:
        c.send(b"SUB brief#ephemeral c#ephemeral\n")
        assert c.frame()[1] == b"OK", "SUB"
        until("registered", lambda: w.lookupds[0].lookup("brief%23ephemeral") == (["c#ephemeral"], [w.server.tcp]))
    until("forgotten", lambda: w.lookupds[0].lookup("brief%23ephemeral") is None)


def test_nsqlookupd_restarts(w):
    w.server.post("/topic/create?topic=restarts")
    w.shows("restarts", [])
    w.lookupds[0].kill()
    w.server.publish("meanwhile", BODIES)
    w.lookupds[0].start().wait_ready()
    w.shows("restarts", [])
    w.shows("meanwhile", [])


def test_addresses_change_live(w):
    w.server.post("/topic/create?topic=live")
    both = json.dumps([w.lookupds[0].tcp_address, "localhost:%d" % w.lookupds[1].tcp])
    status, answer, _ = request(w.server.address, "PUT", "/config/nsqlookupd_tcp_addresses", both)
    assert (status, answer) == (200, json.loads(both)), "PUT: %d %s" % (status, answer)
    w.shows("live", [], lookupd=1)
    request(w.server.address, "PUT", "/config/nsqlookupd_tcp_addresses", json.dumps([w.lookupds[0].tcp_address]))
    until("taken off", lambda: w.lookupds[1].lookup("live")[1] == [])
    w.shows("live", [])


def test_broker_restarts(w):
    w.server.publish("kept", BODIES)
    w.server.post("/channel/create?topic=kept&channel=c")
    w.shows("kept", ["c"])
    assert w.server.terminate() == 0, "exit status: %s" % w.server.tail()
    until("a stopped Broker is gone", lambda: w.lookupds[0].lookup("kept")[1] == [])
    w.server.restart()
    w.shows("kept", ["c"])


def test_broker_answers_lookup(w):
    """C-96, C-97: the Broker itself knows its Topics; one that it does not have is 404."""
    http = w.server.address
    assert lookup(http, "own") is None, "unknown before it is created"
    w.server.post("/topic/create?topic=own")
    assert lookup(http, "own") == ([], [w.server.tcp]), "a Topic without a Channel: %s" % (lookup(http, "own"),)
    w.server.post("/channel/create?topic=own&channel=b")
    w.server.post("/channel/create?topic=own&channel=a")
    assert lookup(http, "own") == (["a", "b"], [w.server.tcp]), "with Channels: %s" % (lookup(http, "own"),)
    node, = get(http, "/nodes")["producers"]
    assert (node["broadcast_address"], node["tcp_port"], node["http_port"]) == ("127.0.0.1", w.server.tcp, w.server.http), \
        "node %s" % node
    assert "own" in node["topics"] and len(node["tombstones"]) == len(node["topics"]), "node %s" % node
    assert "own" in get(http, "/topics")["topics"] and get(http, "/channels?topic=own")["channels"] == ["a", "b"], \
        "/topics, /channels"
    w.server.post("/topic/delete?topic=own")
    assert lookup(http, "own") is None, "unknown again"


@pytest.fixture(scope="module")
def consumers(shared, w, selected):
    """Each asks before its Topic exists, and all of them wait at the same time."""
    running = {}
    for each in selected:
        topic, address = "{source}-{library}".format(**each), (w.server if each["source"] == "broker" else w.lookupds[0]).address
        assert lookup(address, topic) is None
        running[topic] = shared.piped(*build.client(each["library"], "lookup"), "--lookup", address, "--topic", topic,
                                      "--count", str(len(BODIES)), stderr=subprocess.STDOUT)
    for topic, process in running.items():
        assert process.stdout.readline().strip() == "asking"
        w.server.publish(topic, BODIES)
    return running


@pytest.mark.parametrize("library", build.LIBRARIES)
@pytest.mark.parametrize("source", ["nsqlookupd", "broker"])
def test_a_consumer_finds_a_new_topic(consumers, source, library):
    assert sorted(consumers[f"{source}-{library}"].communicate(timeout=300)[0].splitlines()) == BODIES
