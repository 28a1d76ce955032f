"""Step 4 of "Secure a running cluster" under go-nsq and pynsq producers that never retry, and already have TLS and their secret."""
import hashlib, subprocess

import pytest

from tests.cluster.steady import LibraryProducer
from tests.compat import build
from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.waiting import until


@pytest.mark.parametrize("drains", [True, False], ids=["drains", "no-drains"])
def test_securing_a_running_cluster_interrupts_each_producer_once(workspace, drains):
    keys = workspace.folder / "keys"
    subprocess.run([ROOT / "scripts/dev-certs", keys], check=True)
    ca, certificate, key = (str(keys / name) for name in ("ca.pem", "node-1.pem", "node-1.key"))
    users = workspace.file("users.toml", '[[users]]\nname = "shop"\nsecrets = ["sha256:%s"]\npublish = ["*"]\n'
                           % hashlib.sha256(b"secret").hexdigest())
    cluster = Cluster(workspace, {"security.tls": {"certificate_file": certificate, "private_key_file": key}}, admin_token="the-admin")
    cluster.add_discovery().wait_healthy()
    proxy = cluster.add_proxy("--tls-cert-file", certificate, "--tls-key-file", key, "--broker-ca-file", ca)
    proxy.wait_for_brokers(3)

    def start(library):
        producer = LibraryProducer("jobs", [*build.client(library, "steady"), "--tls-ca", ca, "--auth-secret", "secret"], proxy.tcp)
        workspace.callback(producer.end)
        producer.wait_for_more()
        return producer

    go, python = [start("go-nsq") for _ in range(6)], [start("pynsq") for _ in range(2)]
    for broker in cluster.brokers:
        if drains:
            broker.drain()
            proxy.wait_for_brokers(2)
        broker.stop()
        broker.restart({"security": {"users_file": users}, "security.tls": {"required": True}})
        proxy.wait_for_brokers(3)
    for producer in go + python:
        count = len(producer.acknowledged)
        until("each producer publishes again", lambda producer=producer, count=count: len(producer.acknowledged) > count + 5, 60)
        producer.end()

    # Each library fails further publishes by itself until it connects again, so those of one reconnect are in a row.
    print("\nfailed publishes of go-nsq:", [len(each.errors) for each in go], "and of pynsq:", [len(each.errors) for each in python])
    for producer in go + python:
        numbers = sorted(int(body.removeprefix("jobs.")) for body in producer.acknowledged)
        assert sum(later - earlier > 1 for earlier, later in zip(numbers, numbers[1:])) <= 1, producer.errors[:10]
