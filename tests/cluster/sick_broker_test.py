"""What a lasting fault costs producers behind the proxy. With --full, it lasts five minutes, and times and rates are judged.

With --older, the first Broker and the second discovery are those of the previous release, and its proxy is tested too.
"""
import contextlib, pathlib, signal, socket, subprocess, time

import pytest

from tests.cluster.paced_producer import PER_SECOND, PacedProducer
from tests.support import ROOT
from tests.support.client import MAGIC, sized
from tests.support.cluster import Cluster
from tests.support.consumer import consume
from tests.support.namespaces import loopback_up, mount
from tests.support.waiting import ANSWER_SECONDS, until
from tests.support.web import get

pytestmark = [pytest.mark.namespaces("--net", "--mount"), pytest.mark.side_by_side(4)]


class Ward:
    """Three Brokers, of which the last is the patient, behind a proxy with ten producers."""

    def __init__(self, workspace, options, name="127.0.0.1", proxy_programs=None):
        loopback_up()
        self.folder, self.full = workspace.folder, options.full
        library = self.folder / "hung_syncs.so"
        subprocess.run(["g++", "-shared", "-fPIC", ROOT / "tests" / "support" / "hung_syncs.cpp", "-o", library], check=True)
        subprocess.run([ROOT / "scripts" / "dev-certs", self.folder], check=True)
        mount(workspace, self.folder / "memory")  # A busy machine's own disk would be a second patient.
        tls = {"certificate_file": str(self.folder / "node-1.pem"), "private_key_file": str(self.folder / "node-1.key")}
        self.cluster = Cluster(workspace.part("memory/cluster"), {"security.tls": tls, "node": {"broadcast_address": name}}, level=3)
        self.brokers = self.cluster.brokers
        if options.older:
            self.brokers[0].argv[0] = options.older / "rustqueued"
        for broker in self.brokers:
            broker.env = {"LD_PRELOAD": str(library), "HUNG_WHILE": f"{broker.data}.hung", "SLOW_WHILE": f"{broker.data}.slow"}
            broker.restart().create("t", "audit")
        self.cluster.add_discovery().wait_healthy()
        self.cluster.add_discovery(programs=None if proxy_programs else options.older).wait_healthy()
        self.proxy = self.cluster.add_proxy("--tcp-max-connection-age-seconds", "0", programs=proxy_programs)
        self.proxy.wait_for_brokers(3)
        self.producers = []
        for number, kind in enumerate(3 * ["tcp"] + 3 * ["tls"] + 3 * ["http"] + ["brief"]):
            self.producers.append(PacedProducer(kind, number, self.proxy, self.folder / "ca.pem"))
            workspace.callback(self.producers[-1].ending.set)
            until("a producer has a Broker", lambda: self.producers[-1].stored)
        self.began = self.ended = time.monotonic()

    @contextlib.contextmanager
    def disks(self, how, brokers):
        marks = [broker.data.with_suffix("." + how) for broker in brokers]
        for mark in marks:
            mark.touch()
        yield
        for mark in marks:
            mark.unlink()

    def status(self):
        return get(self.proxy.address, "/v1/proxy")

    def avoids_patient(self, reason):
        return (3, reason) in [(each["node_id"], each["reason"]) for each in self.status()["avoided"]]

    def endure(self, what, holds):
        """Until that holds, and every producer has gone on publishing afterwards."""
        until(what, holds)
        since = time.monotonic()
        until("all producers publish", lambda: all(len(each.times(since, time.monotonic())) >= 20 for each in self.producers))
        if self.full:
            time.sleep(max(0, self.began + 300 - time.monotonic()))
        self.ended = time.monotonic()

    def audit(self, errors_max):
        for producer in self.producers:
            producer.stop()
            assert len(producer.errors) <= errors_max, (producer.name, producer.errors[:5])
            blocks = producer.blocks(self.began, self.ended)
            if self.full:
                assert len(blocks) <= 1 and sum(blocks) <= 15, (producer.name, blocks)
                assert producer.kind == "tls" or producer.rate(self.began + 30, self.ended) >= 0.9 * PER_SECOND, producer.name
        found = [message.body for broker in self.brokers
                 for message in consume(broker.tcp, "t", "audit", broker.channel("t", "audit")["depth"])]
        assert len(found) == len(set(found))
        assert {body for producer in self.producers for body in producer.stored} <= set(found)


def test_a_hung_disk_fails_one_publish_of_a_producer_at_most(workspace, options):
    ward = Ward(workspace, options)
    with ward.disks("hung", ward.brokers[2:]):
        ward.endure("the proxy avoids it", lambda: ward.avoids_patient("stalled"))
    ward.audit(errors_max=1)


def test_plain_producers_leave_a_slow_disk(workspace, options):
    ward = Ward(workspace, options)
    with ward.disks("slow", ward.brokers[2:]):
        ward.endure("the proxy avoids it", lambda: ward.avoids_patient("slow"))
        until("only its tunnel is left", lambda: ward.brokers[2].metric("rustqueue_tcp_connections") == 1)
    ward.audit(errors_max=0)


def test_a_silent_broker_fails_one_publish_of_a_producer_at_most(workspace, options):
    ward = Ward(workspace, options)
    ward.brokers[2].process.send_signal(signal.SIGSTOP)
    ward.endure("the proxy misses it", lambda: ward.status()["brokers"] == 2)
    ward.brokers[2].process.send_signal(signal.SIGCONT)
    ward.audit(errors_max=1)


def test_no_publish_fails_without_discovery(workspace, options):
    ward = Ward(workspace, options)
    for discovery in ward.cluster.discoveries:
        discovery.kill()
    ward.endure("the proxy misses them", lambda: ward.proxy.metric("rustqueue_proxy_discovery_stale") == 1)
    assert get(ward.proxy.address, "/v1/health") == {"status": "ready", "brokers": 3}
    ward.audit(errors_max=0)


def test_no_publish_fails_without_dns(workspace, options):
    loopback_up()
    files = {"hosts": "127.0.0.1 broker.test\n", "resolv.conf": "nameserver 127.0.0.1\n", "nsswitch.conf": "hosts: files dns\n"}
    for name, text in files.items():
        mount(workspace, pathlib.Path("/etc", name), "--bind", workspace.file(name, text))
    workspace.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.0.1", 53))  # It never answers.
    ward = Ward(workspace, options, name="broker.test")
    workspace.file("hosts", "")
    ward.endure("the proxy says so", lambda: ward.status()["unresolved"] == ["broker.test"])
    ward.audit(errors_max=0)


def test_no_publish_fails_in_a_short_hang_of_all_disks(workspace, options):
    ward = Ward(workspace, options)
    with ward.disks("hung", ward.brokers):
        until("a Broker is stalled", lambda: ward.brokers[2].metric("rustqueue_storage_wait_seconds") >= (8 if options.full else 6))
    ward.endure("it has recovered", lambda: ward.brokers[2].metric("rustqueue_storage_stalled") == 0)
    ward.audit(errors_max=0)


@pytest.mark.gate
def test_a_released_proxy_leaves_a_hung_disk(workspace, options):
    if not options.older:
        pytest.skip("needs --older")
    ward = Ward(workspace, options, proxy_programs=options.older)
    with ward.disks("hung", ward.brokers[2:]):
        ward.endure("the proxy avoids it", lambda: ward.avoids_patient("stalled"))
    ward.audit(errors_max=1)


@pytest.mark.parametrize("flags", [(), ("--tcp-opaque",)], ids=["plain", "tunnel"])
def test_short_connections_do_not_use_up_the_ports(workspace, flags):
    loopback_up()
    cluster = Cluster(workspace, brokers=1)
    cluster.add_discovery().wait_healthy()
    cluster.add_proxy(*flags).wait_for_brokers(1)
    # In this namespace, loopback then treats closed connections as a real network does, and has 100 ports.
    for key, value in ("tcp_tw_reuse", "0"), ("ip_local_port_range", "20000 20099"):
        setting = pathlib.Path("/proc/sys/net/ipv4", key)
        before = setting.read_text()
        try:
            setting.write_text(value)
        except OSError as error:
            pytest.skip(f"this machine refuses the setting: {error}")
        workspace.callback(setting.write_text, before)
    for number in range(400):
        source = f"127.0.{1 + len(flags)}.1", 10_000 + number
        with socket.create_connection(("127.0.0.1", cluster.proxy.tcp), ANSWER_SECONDS, source) as client:
            client.sendall(MAGIC + b"PUB t#ephemeral\n" + sized(b"x"))
            assert client.recv(100)[8:] == b"OK", number
    assert "broker_avoided" not in cluster.proxy.output()
