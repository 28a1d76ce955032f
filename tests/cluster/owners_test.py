"""Brokers join and leave a cluster, and no Channel misses a job or gets one twice."""
import http.server, json, threading, time

import pytest

from tests.support.cluster import Cluster
from tests.support.consumer import consume
from tests.support.waiting import until
from tests.support.web import get

pytestmark = pytest.mark.side_by_side(4)

COLLECTS = {"storage": {"maintenance_startup_delay_seconds": 0}}
PORT_HEADER = "Sec-RustQueue-Discovery-Port"


def follows(broker):
    return get(broker.address, "/info").get("learns_channels", False)


def bodies(broker, topic, channel):
    return [message.body.decode() for message in consume(broker.tcp, topic, channel, broker.channel(topic, channel)["depth"])]


def await_collection(broker):
    """Until the Broker has deleted a message that was finished after all the others."""
    broker.create("canary", "c")
    broker.publish("canary", ["x"])
    broker.post("/channel/empty?topic=canary&channel=c")
    until("the bootstrap window passes", lambda: broker.topic("canary")["message_count"] == 0)


@pytest.mark.parametrize("credential", [None, "registry", "admin"])
def test_a_new_Broker_keeps_the_jobs_of_a_Channel_whose_workers_are_away(workspace, credential):
    token, secured = workspace.file("registry.token", "the registry"), credential == "registry"
    config = COLLECTS | ({"security": {"registry_token_file": token}} if secured else {})
    cluster = Cluster(workspace, config, brokers=2, admin_token="the admin" if credential == "admin" else "")
    old, new = cluster.brokers
    old.create("orders", "billing", "shipping")
    cluster.add_discovery(*(["--registry-token-file", token] if secured else [])).wait_healthy()
    cluster.add_proxy().wait_for_brokers(2)
    orders = [f"order {number}" for number in range(40)]
    for order in orders:
        cluster.proxy.post("/pub?topic=orders", order.encode())
    new.create("orders", "shipping")
    assert bodies(new, "orders", "shipping")
    await_collection(new)
    new.create("orders", "billing")
    assert sorted(bodies(old, "orders", "billing") + bodies(new, "orders", "billing")) == sorted(orders)


def test_a_Broker_that_restarts_without_discovery_still_keeps_them(workspace):
    cluster = Cluster(workspace, COLLECTS, brokers=2)
    old, new = cluster.brokers
    old.create("orders", "billing")
    discovery = cluster.add_discovery()
    until("the Broker remembers", (new.data / "follows-discovery").exists)
    discovery.kill()
    new.restart().create("orders", "shipping")
    assert follows(new)
    new.publish("orders", ["order"])
    assert bodies(new, "orders", "shipping") == ["order"]
    time.sleep(6)  # Its bootstrap window is one second, and it collects garbage every five (CollectionTicks::kPeriodNs).
    discovery.start()
    until("it learns of the Channel", lambda: "billing" in new.topic("orders")["channels"])
    assert bodies(new, "orders", "billing") == ["order"]


@pytest.fixture
def listener():
    """A server of the test's own, which records what it is asked."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            server.paths.append(self.path)
            self.send_error(404)

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.paths = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def poll(server, listener, **headers):
    return server.request("GET", "/v1/registry/head", headers={PORT_HEADER: str(listener.server_port), **headers})[0]


def test_a_Broker_with_a_registry_token_follows_only_that(workspace, listener):
    secured = {"security": {"registry_token_file": workspace.file("registry.token", "the registry")}}
    [broker] = Cluster(workspace, secured, brokers=1).brokers
    assert poll(broker, listener) == 401
    assert not follows(broker) and not listener.paths
    assert poll(broker, listener, Authorization="Bearer the registry") == 200
    assert until("it asks", lambda: listener.paths)[0] == "/v1/owners?revision=0"


def test_a_request_through_the_proxy_is_no_poll(workspace, listener):
    cluster = Cluster(workspace, brokers=1).complete()
    [broker] = cluster.brokers
    assert poll(cluster.proxy, listener) == 200
    cluster.add_discovery()
    until("a later poll is followed", lambda: broker.output().count("following_discovery") >= 2)
    assert f":{listener.server_port}" not in broker.output() and not listener.paths


def test_a_Broker_leaves_with_its_replay_window_and_returns_without_repeating_it(workspace):
    topics = workspace.file("topics.toml", '[[topics]]\nname = "orders"\nkeep_finished_seconds = "24h"\nchannels = ["billing"]\n')
    cluster = Cluster(workspace, COLLECTS | {"queue": {"topics_file": topics}}, brokers=2)
    leaving = cluster.brokers[1]
    leaving.restart({"node": {"discovery_urls": [cluster.add_discovery().address]}})
    cluster.create("orders", "billing", "shipping")
    orders = [f"order {number}" for number in range(20)]
    leaving.publish("orders", orders)
    assert bodies(leaving, "orders", "billing") == bodies(leaving, "orders", "shipping") == orders

    def rewindable():
        return json.loads(leaving.post("/v1/channels/rewind?topic=orders&channel=billing&since_ms=0&dry_run=true")[1])["messages"]

    def drain():
        said = "can be removed. Rewinds will then miss 20 finished messages"
        until("it is drained", lambda: said in cluster.ctl("drain", leaving.address, "enable").stderr.decode())

    drain()
    cluster.ctl("drain", leaving.address, "disable")
    assert rewindable() == 20

    drain()
    registry = get(leaving.address, "/v1/registry")  # The rest is the operator's hand-over.
    assert registry["stored_messages"] == 0
    for channel in ("billing", "shipping"):
        leaving.post(f"/channel/delete?topic=orders&channel={channel}&if_tail={registry['tail']}")
    cluster.discoveries[0].kill()  # Without its answer, a later Channel reaches back an hour.
    leaving.restart().publish("orders", ["new"])
    leaving.create("orders", "shipping")
    assert bodies(leaving, "orders", "billing") == bodies(leaving, "orders", "shipping") == ["new"]
    assert rewindable() == 21
