"""The Kodo Gateway's acceptance, with go-nsq against real processes: the largest publish, one failover, the statistics shards and
a drain. Then it measures the largest publish against Kodo's write deadline, and the Gateway's memory while its budget is full.

A Gateway's HTTP ports are fixed, so each one gets a loopback address of its own.
"""
import contextlib, hashlib, json, os, struct, subprocess, time

import pytest

from tests.compat import build
from tests.support.client import Nsq
from tests.support.cluster import Cluster
from tests.support.program import Program
from tests.support.server import metric_at
from tests.support.waiting import until
from tests.support.web import Site, answers, get, request

pytestmark = [pytest.mark.gate, pytest.mark.steps]

MIB = 1 << 20
LARGEST = 104857500
STATS_PORTS, METRICS_PORT = (4151, 4154, 4155), 4160
PROFILE = {"storage": {"max_segment_bytes": 256 * MIB}, "queue": {"bootstrap_retention_seconds": 180, "max_message_bytes": 100 * MIB},
           "limits": {"max_body_bytes": 128 * MIB, "node_publish_inflight_bytes": 1024 * MIB, "connection_publish_inflight_bytes": 160 * MIB,
                      "node_delivery_inflight_bytes": 512 * MIB, "connection_delivery_inflight_bytes": 128 * MIB}}


def host_of(ordinal):
    return "127.%d.%d.%d" % (1 + os.getpid() // 250 % 250, 1 + os.getpid() % 250, 1 + ordinal)


class Gateway(Program):
    def __init__(self, programs, directory, ordinal, discovery, budget):
        self.host = host_of(ordinal)
        self.tcp = self.host + ":4150"
        super().__init__(directory, "gateway-%d" % ordinal, [
            os.path.join(programs, "rustqueue-proxy"), "--kodo-compatibility-enabled", "--kodo-gateway-ordinal", str(ordinal), "--discovery-urls",
            "http://" + discovery, "--tcp-address", self.tcp, "--http-address", self.host + ":4151", "--max-message-bytes", str(100 * MIB),
            "--max-body-bytes", str(128 * MIB), "--max-inflight-bytes", str(budget), "--tcp-max-connection-age-seconds", "0"])

    def wait_for_brokers(self):
        until("the Gateway answers", lambda: self.process.poll() is not None or answers("%s:%d" % (self.host, METRICS_PORT)))
        assert self.process.poll() is None, self.output()[-300:]
        until("the Gateway knows all Brokers", lambda: self.metric("broker_backends") == 3)

    def metric(self, name):
        return metric_at("%s:%d" % (self.host, METRICS_PORT), "rustqueue_proxy_" + name)

    def hold(self, size, sent):
        """A connection that announces a body of `size` bytes and stops after `sent` of them."""
        before = self.metric("gateway_budget_bytes")
        connection = Nsq(4150, host=self.host)
        connection.send(b"PUB held\n" + struct.pack(">I", size) + bytes(sent))
        until("%d bytes are charged" % size, lambda: self.metric("gateway_budget_bytes") == before + size)
        return connection

    def peak_mib(self):
        return self.peak_bytes() / MIB


def discovery_without_publishers(lookup):
    """Passes on what `lookup` says, but lists no Broker that accepts publishes."""
    def answer(method, path, query, body):
        document = dict(get(lookup, path), revision=1)
        return 200, json.dumps(dict(document, producers=[]) if path == "/v1/publishers" else document).encode()
    return Site(answer)


class Kodo:
    """The stand-in, with one go-nsq producer for each Gateway. Its connections last from one publish to the next."""

    def __init__(self, workspace, gateways, write_timeout):
        self.process = workspace.piped(*build.kodo_standin(), "session", "--write-timeout", "%ss" % write_timeout,
                                       *(gateway.tcp for gateway in gateways), stdin=subprocess.PIPE)

    def publish(self, first, size, delay_ms=0):
        print(first, size, delay_ms, file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())


class World:
    """Three Brokers under the Kodo profile. Of the Gateways, one has a small budget, one a large one, and one no publishers."""

    def __init__(self, workspace, write_timeout):
        cluster = Cluster(workspace, PROFILE, level=2)
        cluster.add_discovery("--kodo-compatibility-enabled", "--kodo-gateway-address", host_of(0)).wait_healthy()
        blind = workspace.enter_context(contextlib.closing(discovery_without_publishers(cluster.lookup)))
        self.small, self.large, self.empty = self.gateways = [
            workspace.enter_context(Gateway(workspace.programs, workspace.folder, ordinal, lookup, budget * MIB))
            for ordinal, lookup, budget in ((1, cluster.lookup, 136), (0, cluster.lookup, 512), (2, blind.address, 512))]
        for gateway in self.gateways:
            gateway.wait_for_brokers()
        self.brokers = cluster.brokers
        self.kodo, self.alone = Kodo(workspace, self.gateways, write_timeout), Kodo(workspace, [self.empty], write_timeout)

    def counts(self):
        return [(broker.nsq_stats("events") or {"message_count": 0})["message_count"] for broker in self.brokers]

    def shard_counts(self):
        shards = ["%s:%d" % (gateway.host, port) for gateway, port in zip((self.large, self.empty, self.empty), STATS_PORTS)]
        return [sum(topic["message_count"] for topic in get(shard, "/stats?format=json&topic=events")["topics"]) for shard in shards]

    def owner(self):
        return self.brokers[self.counts().index(1)]


@pytest.fixture(scope="module")
def w(shared, options):
    return World(shared, options.write_timeout)


@pytest.fixture(scope="module")
def largest(w):
    with w.small.hold(40 * MIB, 1):
        return w.kodo.publish(0, LARGEST)


def test_http_publishes_get_404(w):
    for gateway, port in zip(w.gateways, STATS_PORTS):
        assert request("%s:%d" % (gateway.host, port), "POST", "/pub?topic=events", b"m")[0] == 404


def test_the_largest_publish_fails_over_once(w, largest):
    assert (largest["error"], largest["failovers"], largest["node"]) == ("", 1, w.large.tcp)


def test_one_broker_owns_it_and_the_shards_say_so(w):
    assert sum(w.counts()) == 1 and w.shard_counts() == w.counts()


def test_it_is_delivered_unchanged(w, largest):
    with w.owner().connect() as client:
        client.subscribe("events", "workers", 1)
        digest = hashlib.sha256(client.message().body).hexdigest()
    assert digest == largest["sha256"]


def test_a_gateway_without_publishers_gives_a_connection_error_and_still_serves_its_shard(w):
    counts = w.counts()
    assert w.alone.publish(0, 10)["connection_error"]
    assert w.empty.metric("publish_backends") == 0 and w.shard_counts() == counts


def test_the_same_connection_follows_a_drain(w):
    w.owner().drain()
    result = w.kodo.publish(1, 10)
    assert (result["error"], result["failovers"], sorted(w.counts())) == ("", 0, [0, 1, 1])
    # It is a rotation if discovery was faster than the publish.
    assert w.large.metric("producer_retries_total") + w.large.metric("tcp_connection_rotations_total") > 0


def test_it_takes_a_deferred_publish(w):
    assert w.kodo.publish(1, 10, 10)["error"] == ""
    assert sum(w.counts()) == sum(w.shard_counts()) == 3


def test_the_largest_publish_meets_the_write_deadline(w):
    for _ in range(3):
        result = w.kodo.publish(1, LARGEST)
        print("acknowledged after %.2f s" % result["seconds"])
        assert (result["error"], result["failovers"]) == ("", 0)


def test_the_gateway_holds_one_copy_of_its_body(w):
    print("peak RSS %.0f MiB" % w.large.peak_mib())
    assert w.large.peak_mib() < 150


def test_the_budget_bounds_its_memory(w):
    gateway = w.large
    held = []
    while (room := 512 * MIB - int(gateway.metric("gateway_budget_bytes"))) > 0:
        size = min(room, 100 * MIB)
        held.append(gateway.hold(size, size - 1))
    time.sleep(1)       # for the bytes that are still in the sockets
    print("peak RSS with the budget of 512 MiB full: %.0f MiB" % gateway.peak_mib())
    assert 500 < gateway.peak_mib() < 640
    for connection in held:
        connection.close()
    until("the budget is free again", lambda: gateway.metric("gateway_budget_bytes") < MIB)
