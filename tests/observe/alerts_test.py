"""The chart's alerts over series that real programs export. Each case scrapes a real cluster before and after an incident. The
operator's alerts are in tests/k8s/incidents.py, and tests/alerts has a simulated fault for every alert."""
import re, time

import pytest

from tests.oncall import incidents as oncall
from tests.support.alert_rules import judge, series_in
from tests.support.consumer import Consumer, finish, hang
from tests.support.waiting import until
from tests.support.web import request

pytestmark = pytest.mark.steps

WITHOUT_OPERATOR = "RustQueueOperatorHasNoLeader"      # fires throughout, since this cluster has none


def scrape(cluster):
    targets = [("brokers", broker.name, broker.address) for broker in cluster.brokers] + [("discovery", "d", cluster.lookup), ("proxy", "p", cluster.proxy.address)]
    series = {}
    for service, pod, address in targets:
        try:
            text = request(address, "GET", "/metrics")[1].decode()
        except OSError:
            text = None
        series |= series_in(text, "rustqueue-" + service, pod)
    return series


def reports(address, metric):
    until(metric + " is above 0", lambda: re.search(rb"^%s [1-9]" % metric.encode(), request(address, "GET", "/metrics")[1], re.M))


def healthy(cluster):
    cluster.create("fine", "billing")
    cluster.consume("fine", "billing", finish)
    cluster.publish("fine", 30)
    until("all is finished", lambda: sum(cluster.depths("fine", "billing")) == 0)


def dead_letters(cluster):
    oncall.dead_letters(cluster, count=3)


def owners_differ(cluster):
    oncall.ttl_on_one_broker(cluster)
    reports(cluster.lookup, "rustqueue_discovery_topics_owners_differ")


def old_backlog(cluster):
    cluster.create("unread", "billing")
    cluster.brokers[2].publish("unread", ["waiting"])
    reports(cluster.brokers[2].address, "rustqueue_oldest_waiting_age_seconds")


def hung_consumer(cluster):
    cluster.create("hung", "billing")
    cluster.brokers[0].publish("hung", ["never finished"])
    consumer = Consumer(cluster.brokers[0], "hung", "billing", hang, timeout_ms=1000)
    reports(cluster.brokers[0].address, "rustqueue_timed_out_messages_total")
    consumer.stop()
    cluster.brokers[0].post("/topic/delete?topic=hung")


def restart(cluster):
    broker = cluster.brokers[0]
    started = request(broker.address, "GET", "/info")[1]["start_time"]
    until("the next second", lambda: time.time() >= started + 1)
    broker.restart()
    cluster.proxy.wait_for_brokers(3)
    until("discovery reaches it", lambda: cluster.discoveries[0].metric("rustqueue_discovery_unreachable_brokers") == 0)


def death(cluster):
    cluster.brokers[2].kill()
    reports(cluster.lookup, "rustqueue_discovery_unreachable_brokers")


# An incident stays while the later ones happen. The old backlog is on the Broker that dies, which ends its alert.
CASES = [(healthy, [], "45m"), (dead_letters, ["RustQueueDeadLetters"], "45m"), (hung_consumer, ["RustQueueMessagesTimeOut"], "45m"),
         (restart, ["RustQueueBrokerRestarted"], "10m"), (old_backlog, ["RustQueueBacklogAge"], "45m"),
         (owners_differ, ["RustQueueBacklogAge", "RustQueueOwnersDiffer"], "45m"),
         (death, ["RustQueueOwnersDiffer", "RustQueueBrokerDown", "RustQueueDiscoveryLookupIncomplete"], "45m")]


@pytest.fixture(scope="module")
def cluster(shared):
    return oncall.start_cluster(shared)


@pytest.mark.parametrize("incident, expected, when", CASES, ids=[case[0].__name__ for case in CASES])
def test_alerts(cluster, incident, expected, when):
    before = scrape(cluster)
    incident(cluster)
    wrong = judge(before, scrape(cluster), [WITHOUT_OPERATOR, *expected], when)
    assert not wrong, wrong
