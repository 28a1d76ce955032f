"""Real clients while Brokers are killed, drained and added, and while discovery and the proxy restart.

The producers (go-nsq) know only the proxy, and the consumers (all four libraries) only discovery. At the end, every acknowledged
message must have reached every Channel. Each producer sends --messages (12000).
"""
import subprocess, threading, time

import pytest

from tests.compat import build
from tests.support.waiting import until

pytestmark = pytest.mark.steps

TOPICS = ("orders0", "orders1", "orders2")


class Reader:
    """A consumer that prints what it gets."""

    def __init__(self, workspace, library, lookup, topic):
        self.bodies, self.other = set(), []
        self.process = workspace.piped(*build.client(library, "lookup"), "--lookup", lookup, "--topic", topic, "--count", "0",
                                       stderr=subprocess.DEVNULL)
        threading.Thread(target=self.read, args=(topic + ".",), daemon=True).start()

    def read(self, prefix):
        for line in self.process.stdout:
            (self.bodies.add if line.startswith(prefix) else self.other.append)(line.strip())


class Traffic:
    def __init__(self, cluster, messages):
        self.folder, self.messages, self.producers, self.readers = cluster.folder, messages, {}, {}
        for library in build.LIBRARIES:
            build.client(library, "lookup")  # A first build would outlast the producers.
        for i, topic in enumerate(TOPICS):
            self.producers[topic] = cluster.workspace.piped(*build.client("go-nsq", "produce"), "--tcp", cluster.proxy.tcp_address,
                                                            "--topic", topic, "--ledger", self.folder / topic, "--count", str(messages))
            for j, library in enumerate(build.LIBRARIES):
                self.readers[topic, library] = Reader(cluster.workspace, library, cluster.discoveries[(i + j) % 2].address, topic)

    def acknowledged(self, topic):
        return set((self.folder / topic).read_text().split())


@pytest.fixture(scope="module")
def cluster(start_cluster):
    return start_cluster(4, absent=1)


@pytest.fixture(scope="module")
def traffic(cluster, options):
    return Traffic(cluster, options.messages or 12000)


def kill_a_broker(cluster):
    cluster.brokers[0].kill()
    time.sleep(1)
    cluster.brokers[0].restart()


def add_a_broker(cluster):
    cluster.brokers[3].start().wait_ready()


def drain_a_broker(cluster):
    broker = cluster.brokers[1]
    broker.drain()
    until("the drained Broker is no publisher", lambda: broker.tcp not in cluster.discoveries[0].listed("/v1/publishers"))
    broker.stop()
    time.sleep(1)
    broker.restart()


def restart_a_discovery(cluster):
    cluster.discoveries[0].stop()
    cluster.discoveries[0].start().wait_healthy()


def kill_the_other_discovery(cluster):
    cluster.discoveries[1].kill()
    cluster.discoveries[1].start().wait_healthy()


def restart_the_proxy(cluster):
    cluster.proxy.stop()
    cluster.proxy.start().wait_healthy()


@pytest.mark.parametrize("disturb", [kill_a_broker, add_a_broker, restart_a_discovery, drain_a_broker, restart_the_proxy,
                                     kill_the_other_discovery, kill_a_broker])
def test_under_traffic(cluster, traffic, disturb):
    assert all(producer.poll() is None for producer in traffic.producers.values()), "the producers have ended too early"
    disturb(cluster)


@pytest.mark.parametrize("topic", TOPICS)
def test_everything_is_published(traffic, topic):
    print(traffic.producers[topic].communicate(timeout=600)[0].strip())
    assert traffic.producers[topic].returncode == 0
    assert len(traffic.acknowledged(topic)) == traffic.messages


@pytest.mark.parametrize("library", build.LIBRARIES)
@pytest.mark.parametrize("topic", TOPICS)
def test_everything_reaches_the_consumer(traffic, topic, library):
    reader, acknowledged = traffic.readers[topic, library], traffic.acknowledged(topic)
    end = time.monotonic() + 120
    while missing := sorted(acknowledged - reader.bodies):
        assert time.monotonic() < end, f"{len(missing)} are missing, first {missing[:3]}; it said {reader.other[-3:]}"
        time.sleep(0.1)


@pytest.mark.parametrize("topic", TOPICS)
def test_the_topic_is_on_several_brokers(cluster, topic):
    assert len(cluster.discoveries[0].listed("/lookup?topic=" + topic)) > 1
