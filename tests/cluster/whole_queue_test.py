"""In front of several Brokers, the proxy answers for the whole queue or refuses."""
import json, signal

import pytest

from tests.cluster.credentials_test import ARGUMENTS, FOR_APPLICATIONS, routes
from tests.pull import calls
from tests.support.client import ERROR
from tests.support.cluster import Cluster
from tests.support.waiting import until


@pytest.fixture(scope="module")
def cluster(shared):
    return Cluster(shared, {"queue": {"bootstrap_retention_seconds": 1}}, brokers=2).complete()


def find(cluster, topic, message_id):
    status, body = cluster.proxy.get(f"/v1/find?topic={topic}&channel=billing&id={message_id}")
    return status, json.loads(body)


def publish(server, topic):
    return json.loads(server.post(f"/pub?topic={topic}&ids=true", b"private")[1])["first_id"]


def test_every_route_of_a_broker_covers_the_queue_or_is_refused(cluster):
    """A new route fails here until the proxy has a rule for it. /info says which Broker it describes."""
    covered = FOR_APPLICATIONS | {"/metrics", "/info"}
    for method, path in routes():
        if path not in covered and not path.startswith(("/topic/", "/channel/")):
            status, body = cluster.proxy.request(method, path + ARGUMENTS.get(path, "delete") * path.endswith("/") + "?topic=t")[:2]
            assert status == 409 and body.startswith(b"E_BROKER_REQUIRED "), (method, path)
    assert b"rustqueuectl stats" in cluster.proxy.get("/stats?format=json")[1]
    assert b"discovery" in cluster.proxy.get("/lookup?topic=t")[1]


def test_an_nsq_consumer_is_sent_to_discovery(cluster):
    with cluster.proxy.connect() as client:
        client.send(b"SUB unread c\n")
        kind, text = client.frame()
    assert kind == ERROR and b"the address of discovery" in text
    until("the proxy logs it", lambda: "consumer_via_proxy" in cluster.proxy.output())
    assert not any(broker.topic("unread") for broker in cluster.brokers)


def test_a_worker_that_came_before_its_topic_misses_no_job(cluster):
    assert calls.receive(cluster.proxy, topic="early", channel="audit", wait=0) == []
    [owner] = [broker for broker in cluster.brokers if broker.topic("early")]
    assert list(owner.topic("early")["channels"]) == ["audit"]
    cluster.publish("early", 20)
    for channel in ("billing", "audit"):
        jobs = calls.receive_many(cluster.proxy, 20, topic="early", channel=channel)
        assert {calls.report_one(cluster.proxy, "finish", job, topic="early", channel=channel) for job in jobs} == {200}


def test_an_application_follows_its_jobs_on_every_broker(cluster):
    cluster.create("orders", "billing", "audit")

    def state(message_id):
        status, answer = find(cluster, "orders", message_id)
        [fate] = answer["channels"]
        assert status == 200 and "private" not in json.dumps(answer)
        return fate["state"], fate.get("cancelled")
    for broker in cluster.brokers:
        done = publish(broker, "orders")
        assert state(done) == ("waiting", None)
        [job] = calls.receive(cluster.proxy)
        assert state(done) == ("in_flight", None)
        assert calls.report_one(cluster.proxy, "finish", job) == 200
        cancelled = publish(broker, "orders")
        cluster.proxy.post("/topic/cancel?topic=orders&channel=billing&id=" + cancelled)
        assert (state(done), state(cancelled)) == (("finished", False), ("finished", True))
    assert find(cluster, "orders", "0009000000000001")[1]["status"] == "elsewhere"
    assert find(cluster, "orders", "42")[0] == 400


def test_a_topic_that_one_broker_lacks_fails_only_for_that_brokers_ids(cluster):
    owner, other = cluster.brokers
    owner.create("rare", "billing")
    other.create("common", "billing")
    emptied, stranger = publish(owner, "rare"), publish(other, "common")
    owner.post("/channel/empty?topic=rare&channel=billing")
    assert find(cluster, "rare", emptied)[1]["channels"][0]["state"] == "discarded"
    assert b"discarded" in cluster.ctl("find", "rare", "--id", emptied).stdout
    assert b"discarded" in cluster.ctl("cancel", "rare", "--id", emptied).stdout
    status, answer = find(cluster, "rare", stranger)
    assert (status, answer["message"]) == (404, "TOPIC_NOT_FOUND")
    for topic, result in ("rare", "not_found"), ("rear", "no_topic"):
        assert json.loads(cluster.ctl("find", topic, "--id", stranger, "-o", "json", status=1).stdout)["result"] == result


def test_the_job_of_a_broker_that_is_down_is_not_called_missing(workspace):
    cluster = Cluster(workspace, brokers=2).complete()
    cluster.create("orders", "billing")
    here, away = (publish(broker, "orders") for broker in cluster.brokers)
    cluster.brokers[1].process.send_signal(signal.SIGKILL)

    def is_unlisted():
        status, answer = find(cluster, "orders", away)
        assert (status, answer["message"]) == (503, "E_UNAVAILABLE")
        return "node id 2" in answer["detail"]
    cluster.brokers[1].process.wait()
    until("discovery has dropped it", is_unlisted)
    assert find(cluster, "orders", here)[1]["status"] == "stored"
