"""`rustqueuectl` acts on the Brokers that it was given, all of them, or says why not."""
import json

import pytest

from tests.support.cluster import Cluster


@pytest.fixture(scope="module")
def cluster(shared):
    return Cluster(shared).complete()


def waiting(cluster, topic, lookup):
    return json.loads(cluster.ctl("topics", topic, "--lookup", lookup, "-o", "json").stdout)["topics"][0]["waiting"]


def test_the_proxy_is_no_lookup_server(cluster):
    cluster.create("orders", "c")
    cluster.publish("orders", 90)
    for command in ("topics", "topic delete orders --yes", "doctor", "pub orders job", "consume orders c --count 1 -- true"):
        assert b"this is the proxy" in cluster.ctl("--lookup", cluster.proxy.address, *command.split(), status=1).stderr
    assert waiting(cluster, "orders", f"{cluster.proxy.address},{cluster.lookup}") == 90


def test_every_Broker_in_the_lookup_counts_once(cluster):
    cluster.create("spread", "c")
    cluster.publish("spread", 90)
    assert waiting(cluster, "spread", f"{cluster.broker_list},localhost:{cluster.brokers[0].http}") == 90


def test_a_Broker_behind_mapped_ports_is_not_confused_with_the_one_at_its_advertised_ports(cluster, workspace):
    other = cluster.brokers[0]
    mapped = workspace.broker(env={"RUSTQUEUE_NETWORK_ADVERTISED_TCP_PORT": str(other.tcp),
                                   "RUSTQUEUE_NETWORK_ADVERTISED_HTTP_PORT": str(other.http)})
    mapped.wait_ready()
    for broker in (other, mapped):
        broker.create("both", "c")
        broker.publish("both", ["job"] * 5)
    for command in ("consume both c --count 5 -- true", "consume both new --count 5 -- true", "tail both"):
        said = cluster.ctl("--brokers", mapped.address, *command.split(), status=1).stderr.decode()
        assert f"NSQ port {other.tcp_address}: another Broker answers" in said and "advertised_tcp_port" in said, said
    cluster.ctl("--lookup", mapped.address, "topic", "delete", "both", "--yes")
    assert not mapped.topic("both")
    assert {name: channel["depth"] for name, channel in other.topic("both")["channels"].items()} == {"c": 5}
