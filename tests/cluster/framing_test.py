"""Producers that announce a short MPUB or send no IDENTIFY, directly and through the proxy, also beside the previous release."""
import struct

import pytest

from tests.support.client import ERROR, OK, batch
from tests.support.cluster import Cluster
from tests.support.consumer import consume

BODIES = [b"first", b"second", b"the third and the last one"]
WITHOUT_COUNT, BODIES_ALONE = 4, 4 + 4 * len(BODIES)


def short_mpub(short_by):
    return b"MPUB t\n" + struct.pack(">I", len(batch(BODIES)) - short_by) + batch(BODIES)


def stored(broker, count):
    return [message.body for message in consume(broker.tcp, "t", "c", count)]


@pytest.fixture
def servers(workspace):
    cluster = Cluster(workspace, brokers=1).complete()
    return cluster.brokers[0], cluster.proxy


def send_short_batches(servers):
    for server in servers:
        with server.connect() as producer:
            producer.send(short_mpub(WITHOUT_COUNT) + short_mpub(BODIES_ALONE))
            assert [producer.frame(), producer.frame()] == [OK, OK]
    assert stored(servers[0], 12) == 4 * BODIES


def test_short_batches_are_stored(servers):
    send_short_batches(servers)


def test_closing_errors_are_logged_and_throttled(servers):
    for server in servers:
        for _ in range(200):
            with server.connect() as producer:
                producer.send(short_mpub(-1))
                kind, text = producer.frame()
                assert kind == ERROR and text.startswith(b"E_BAD_BODY MPUB trailing bytes: body size ")
    for server in servers:
        server.stop()
        assert 0 < server.output().count('code=E_BAD_BODY reason="MPUB trailing bytes: body size ') < 200


def test_the_first_command_may_come_late(servers):
    with servers[0].connect() as direct, servers[1].connect() as proxied:
        assert direct.frame(7) is None
        direct.pub("t", b"direct")
        proxied.pub("t", b"proxied")


@pytest.mark.gate
@pytest.mark.parametrize("released", ["proxy", "broker"])
def test_mixed_versions_store_short_batches(workspace, options, released):
    if not options.older:
        pytest.skip("it needs --older")
    program = (options.older if released == "broker" else options.programs) / "rustqueued"
    cluster = Cluster(workspace, brokers=1, program=program)
    cluster.add_discovery().wait_healthy()
    cluster.add_proxy(programs=options.older if released == "proxy" else None).wait_for_brokers(1)
    send_short_batches((cluster.brokers[0], cluster.proxy))
