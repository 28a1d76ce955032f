"""Producers with default settings and no retry logic (go-nsq, pynsq, nsqjs, nsq-j, HTTP) publish through the proxy while their
connections rotate and each Broker is drained and restarted. None may see an error or lose its connection, and every message must
be stored exactly once.

With --older, it runs both mixes with the previous release, as they occur in a rollout.
"""
import collections

import pytest

from tests.cluster.audit import stored
from tests.cluster.steady import HttpProducer, LibraryProducer, client_ports, metric, restart_each_broker
from tests.compat import build
from tests.support.cluster import Cluster
from tests.support.waiting import until

pytestmark = pytest.mark.gate


def pytest_generate_tests(metafunc):
    metafunc.parametrize("mix", ["older-brokers", "older-proxy"] if metafunc.config.option.older else ["current"])


def test_producers_see_no_planned_change(workspace, options, mix):
    rotations = options.rotations
    brokers_from, proxy_from = (options.older if mix == older else options.programs for older in ("older-brokers", "older-proxy"))
    libraries = {library: build.client(library, "steady") for library in build.LIBRARIES}
    cluster = Cluster(workspace, {"queue": {"bootstrap_retention_seconds": 600}}, program=brokers_from / "rustqueued")
    cluster.add_discovery(programs=proxy_from).wait_healthy()
    cluster.add_proxy("--tcp-max-connection-age-seconds", "1", programs=proxy_from).wait_for_brokers(3)
    producers = [LibraryProducer(topic, argv, cluster.proxy.tcp) for topic, argv in libraries.items()]
    producers.append(HttpProducer("http", cluster.proxy.http))
    for producer in producers:
        workspace.callback(producer.end)
    for producer in producers:
        producer.wait_for_more()
        assert not producer.errors, "%s: %s" % (producer.topic, producer.errors[:3])
    connections = client_ports(cluster.proxy.tcp)
    restart_each_broker(cluster)
    until("%d rotations a connection" % rotations, lambda: metric(cluster, "tcp_connection_rotations_total") >= rotations * len(libraries))
    for producer in producers:
        producer.wait_for_more()
    assert client_ports(cluster.proxy.tcp) == connections, "a producer has reconnected"
    for producer in producers:
        producer.end()
    until("the proxy has no connection", lambda: metric(cluster, "tcp_connections") == 0)
    for producer in producers:
        copies = collections.Counter(body for server in cluster.brokers for body in stored(server, producer.topic))
        missing, duplicates = sum(body not in copies for body in producer.acknowledged), sum(copies.values()) - len(copies)
        summary = "%s: %d acknowledged, %d errors, %d missing, %d duplicates" % (
            producer.topic, len(producer.acknowledged), len(producer.errors), missing, duplicates)
        assert missing == 0 and not producer.errors and not duplicates, "%s %s" % (summary, producer.errors[:3])
        print(summary)
