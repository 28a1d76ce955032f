"""A cluster of the previous release is upgraded and rolled back under load. No publish fails, and no job is lost.

The same holds for the raise to feature level 4.
"""
import collections, contextlib, time

import pytest

from tests.cluster.steady import Producer
from tests.pull.attributes import TRACE, Sent, listed, publish
from tests.pull.jobs import CONFIG
from tests.pull.patient import PatientWorkers
from tests.support.broker import merge
from tests.support.cluster import Cluster, Proxy
from tests.support.consumer import consume
from tests.support.waiting import until
from tests.upgrade.versions import LEVELS

LEASE_MS = 20_000


class OrderProducer(Producer):
    """It never retries, and over NSQ it never reconnects. Its bodies are jobs for PatientWorkers."""

    def __init__(self, name, proxy, protocol):
        self.name, self.proxy, self.protocol = name, proxy, protocol
        super().__init__("orders")

    def run(self):
        try:
            with self.proxy.connect() if self.protocol == "nsq" else contextlib.nullcontext() as connection:
                while not self.ending and len(self.acknowledged) < 100_000:
                    body = f"{self.name}-{self.protocol}-{len(self.acknowledged)} 0".encode()
                    connection.pub("orders", body) if connection else self.proxy.post("/pub?topic=orders", body)
                    self.acknowledged.append(body)
                    time.sleep(0.005)
        except (AssertionError, EOFError, OSError) as error:
            self.errors.append(repr(error))


class Site(Cluster):
    CONFIG = merge(CONFIG, {"limits": {"connection_delivery_inflight_bytes": 100 << 20}, "shutdown": {"grace_seconds": 1}})

    def __init__(self, workspace, programs, level):
        super().__init__(workspace, self.CONFIG, program=programs / "rustqueued", level=level)
        self.create("orders", "billing", "audit")
        for _ in range(2):
            self.add_discovery(programs=programs).wait_healthy()
        self.proxy, self.producers, self.workers = None, [], []
        self.long_jobs = [b"long-%d 0" % number for number in range(3)]
        for broker, body in zip(self.brokers, self.long_jobs, strict=True):
            broker.post("/pub?topic=orders", body)
        self.proxy = self.new_proxy(programs)
        self.workers.append(PatientWorkers(workspace, self.proxy, "billing", loops=6, lease_ms=LEASE_MS))
        until("the long jobs run", lambda: len(self.workers[0].started) == 3)
        self.workers.append(PatientWorkers(workspace, self.proxy, "billing", loops=2, lease_ms=LEASE_MS, batch=100))
        self.add_producers()

    def new_proxy(self, programs):
        part = self.workspace.part(f"proxy-{len(self.producers)}")
        proxy = part.enter_context(Proxy(programs, part.folder, self.discoveries))
        proxy.wait_for_brokers(3)
        return proxy

    def add_producers(self):
        for protocol in ("nsq", "http"):
            self.producers.append(OrderProducer(len(self.producers), self.proxy, protocol))
            self.workspace.callback(self.producers[-1].end)

    def all_goes_on(self):
        """Every Broker takes publishes, and both kinds of workers finish jobs."""
        def counts():
            assert not [producer.errors for producer in self.producers if producer.errors]
            return ([broker.metric("rustqueue_publish_messages_total") for broker in self.brokers] +
                    [len(producer.acknowledged) for producer in self.producers[-2:]] + [len(each.finished) for each in self.workers])
        before = counts()
        until("all goes on", lambda: all(count > earlier + 10 for count, earlier in zip(counts(), before, strict=True)))

    def replace_brokers(self, programs):
        """As the operator does it."""
        for broker in self.brokers:
            broker.drain()
            self.proxy.wait_for_brokers(2)
            broker.stop()
            broker.argv[0] = programs / "rustqueued"
            broker.start().wait_healthy()
            self.proxy.wait_for_brokers(3)
            self.all_goes_on()

    def replace_discovery(self, programs):
        for discovery in self.discoveries:
            discovery.stop()
            discovery.argv[0] = programs / "rustqueue-discovery"
            discovery.start().wait_healthy()
            self.all_goes_on()

    def replace_proxy(self, programs):
        """As behind a load balancer: both serve for a while, and the clients have moved when the first one stops."""
        leaving, self.proxy = self.proxy, self.new_proxy(programs)
        self.add_producers()
        for workers in self.workers:
            workers.server = self.proxy
        self.all_goes_on()
        for producer in self.producers[:-2]:
            producer.end()
        leaving.stop()
        self.all_goes_on()


@pytest.mark.parametrize("level", [1, 4])
def test_an_upgrade_and_a_rollback_lose_no_job_and_fail_no_publish(versions, workspace, level):
    """The Brokers go first both ways, so the Brokers of each version serve the discovery and the proxy of the other."""
    site = Site(workspace, versions.old, level)
    for programs in (versions.new, versions.old):
        site.replace_brokers(programs)
        site.replace_discovery(programs)
        site.replace_proxy(programs)
    nothing_is_lost(site)


@pytest.mark.parametrize("level", LEVELS[:-1])
def test_a_raise_to_level_4_and_a_rollback_lose_no_job_and_no_key(versions, workspace, level):
    site, keyed = Site(workspace, versions.old, level), Sent(b"keyed", "customer 42", TRACE)
    site.create("keyed", "billing")
    site.replace_brokers(versions.new)
    publish(site.proxy, keyed, "keyed", want=409)
    for broker in site.brokers:
        broker.configure({"storage": {"feature_level": 4}})
    site.replace_brokers(versions.new)
    for broker in site.brokers:
        publish(broker, keyed, "keyed")
    site.replace_brokers(versions.old)
    assert [listed(broker, "v1/peek", topic="keyed") for broker in site.brokers] == [[keyed]] * 3
    nothing_is_lost(site)


def nothing_is_lost(site):
    for producer in site.producers:
        producer.end()
        assert not producer.errors
    site.workers[0].released.set()
    until("every job is finished", lambda: site.depths("orders", "billing") == [0] * 3)

    published = [*site.long_jobs, *(body for producer in site.producers for body in producer.acknowledged)]
    stored = [message.body for broker, depth in zip(site.brokers, site.depths("orders", "audit"), strict=True)
              for message in consume(broker.tcp, "orders", "audit", depth)]
    assert sorted(stored) == sorted(published)
    runs = collections.Counter(job.body for workers in site.workers for job in workers.started)
    assert set(runs) == set(published)
    assert [runs[body] for body in site.long_jobs] == [1] * 3, "a running job has lost its lease"
    print(f"{len(published)} jobs, of which {runs.total() - len(runs)} ran twice")
