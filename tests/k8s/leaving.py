"""A scale-down waits for a message that is due in 30 days, beside upgrades and Node drains. Each row needs those before it."""
import json, subprocess
from typing import Any

from tests.k8s.base import SMALL
from tests.k8s.images import NEWER, RENAMED
from tests.k8s.incidents import OWN, SHORT_WINDOW, apply_definitions
from tests.k8s.kube import Failed, at, need, until
from tests.k8s.multi import BROKERS, ELIGIBLE, node_of, url
from tests.k8s.pods import Ledger
from tests.k8s.rows import row
from tests.k8s.secure import post

STAYING, LEAVING = BROKERS[:2], BROKERS[2]
ONLY_BROKERS = "app.kubernetes.io/component=broker"
CHANNEL = "?topic=reminders&channel=mail"


def watch_brokers(test: Any) -> None:
    """Writes a line for every change of a Broker's Pod. It is `NAME True` while that is ready and not being deleted."""
    line = r'jsonpath={.metadata.name} {.status.conditions[?(@.type=="Ready")].status}{.metadata.deletionTimestamp}{"\n"}'
    with open(test.folder / "readiness.txt", "w") as out:
        test.watch = subprocess.Popen(["kubectl", "-n", test.kube.namespace, "get", "pods", "-l", ONLY_BROKERS, "--watch", "-o", line],
                                      stdin=subprocess.DEVNULL, stdout=out)
    test.cleanup.callback(test.watch.wait)
    test.cleanup.callback(test.watch.kill)


def waits_for_the_message(test: Any) -> None:
    test.queue.wait("Draining", readyBrokers=2)
    until("the message is the reason", lambda: test.queue.condition("Stalled").get("reason") == "BacklogNotDue", 120, 1)
    until("the status names it", lambda: "reminders/mail: 1" in test.queue.status()["message"], 60, 1)


def published(test: Any) -> float:
    count = test.kube.metric("pods/%s:4151" % LEAVING, "rustqueue_publish_messages_total")
    need(count, "%s counts no publishes" % LEAVING)
    return float(count)


def upgrade(test: Any, image: str, replaces_it: bool = False) -> None:
    before = test.queue.uids()[LEAVING]
    test.queue.helm("upgrade", {"queue": {"image": image}})
    status = test.queue.wait("Draining", 420, readyBrokers=2)
    until("the scale-down is the current operation again", lambda: at(test.queue.status(), "currentOperation", "kind") == "ScaleDown", 60, 1)
    last = test.queue.status()["operationHistory"][-1]
    need((last["kind"], last["target"], last["phase"]) == ("Rollout", image, "Completed"), str(last))
    found = [at(pod, "spec", "containers", 0, "image") for pod in test.queue.brokers()[:2]]
    need(found == [image] * 2, str(found))
    need((test.queue.uids()[LEAVING] != before) == replaces_it, "the leaving Broker was %s" % ("spared" if replaces_it else "replaced"))
    need((LEAVING + " keeps its old revision" in status["message"]) != replaces_it, status["message"])
    test.rolled_out()


def budget_refuses(test: Any, broker: str) -> bool:
    eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": broker}})
    try:
        test.kube.run("create", "--raw", "/api/v1/namespaces/%s/pods/%s/eviction" % (test.kube.namespace, broker), "-f", "-", stdin=eviction)
    except Failed as refusal:
        return "disruption budget" in str(refusal)
    return False


@row("W1", "the Node of the third Broker loses its label, and the scale-down waits for one message", machine=True)
def install(test: Any) -> None:
    apply_definitions(test, test.chart)
    for node in test.nodes[:3]:
        test.label(node, ELIGIBLE + "=true")
    queue = {**SMALL, **SHORT_WINDOW, "image": NEWER, "brokerConfig": {"queue": {"max_defer_ms": "31d"}}}
    test.queue.helm("install", {**OWN, "queue": queue}, "--skip-crds")
    test.queue.settled(3)
    test.rolled_out()
    test.home, test.ledger = node_of(test, LEAVING), Ledger(test.kube, rate=200)
    test.clients.start(test.home)
    test.ledger.start(test.home)
    watch_brokers(test)
    for path in ("/topic/create", "/channel/create"):
        post(test, LEAVING, path + CHANNEL, test.queue.token("admin-token"))
    post(test, LEAVING, "/pub?topic=reminders&defer=%d" % (30 * 86_400_000), None, "later")
    test.label(test.home, ELIGIBLE + "-")
    waits_for_the_message(test)
    test.published = published(test)


@row("W2", "an image upgrade completes on the others", machine=True)
def upgraded(test: Any) -> None:
    upgrade(test, RENAMED)
    waits_for_the_message(test)


@row("W3", "another Broker's Node is drained, the last Broker cannot be evicted, and the leaving one takes no publish", machine=True)
def node_drained(test: Any) -> None:
    node = node_of(test, STAYING[0])
    try:
        test.kube.run("drain", node, "--ignore-daemonsets", "--timeout=240s")
        need(not test.queue.broker_ready(STAYING[0]), "its Broker is still there")
        need(budget_refuses(test, STAYING[1]), "the budget does not protect the last Broker")
    finally:
        test.kube.run("uncordon", node)
    until("the Broker is back", lambda: test.queue.broker_ready(STAYING[0]), 180, 1)
    waits_for_the_message(test)
    need(published(test) == test.published, "the leaving Broker has taken publishes")


@row("W4", "the leaving Broker is evicted and finds no Node, and another upgrade completes", machine=True)
def evicted(test: Any) -> None:
    test.kube.run("drain", test.home, "--pod-selector", ONLY_BROKERS, "--timeout=120s")
    test.kube.run("uncordon", test.home)
    until("the status asks for a Node", lambda: "it needs a labelled Node" in test.queue.status()["message"], 120, 1)
    upgrade(test, NEWER)


@row("W5", "it returns with its message, and gets the image of the others", machine=True)
def returned(test: Any) -> None:
    test.queue.helm("upgrade", {"queue": {"maxBrokers": 2}})
    test.label(test.home, ELIGIBLE + "=true")
    until("it has the image", lambda: test.queue.images_in_use() == {NEWER}, 180, 1)
    waits_for_the_message(test)


@row("W6", "a rollout replaces it beside producers of 30-day delays, and its last due time stays", machine=True)
def replaced(test: Any) -> None:
    def last_due() -> object:
        return test.clients.ask(url(LEAVING, "/v1/drain"), token=test.queue.token("registry-token"))[1]["last_due_at_ms"]
    before, path = until("it tells its last due time", last_due, 60, 1), "/pub?topic=reminders&defer=%d" % (30 * 86_400_000)
    publish = "curl -s -m 2 -d later '%s' 'http://rustqueue-proxy:4151%s'" % (url(LEAVING, path), path)
    test.clients.shell("(for i in $(seq 3000); do [ -e /tmp/enough ] && break; %s; sleep 0.2; done) >/tmp/delays 2>&1 &" % publish)
    upgrade(test, RENAMED, replaces_it=True)
    test.queue.ctl("rollout", "status", "--for", "rollout", "--timeout", "1m")
    after = until("it tells its last due time", last_due, 60, 1)
    answers = test.clients.shell("touch /tmp/enough; cat /tmp/delays")
    need("OK" in answers and "E_DRAINING" in answers, "the producers got %s" % answers[-200:])
    need(after == before, "its last due time has moved from %s to %s" % (before, after))
    test.note("%d taken by the others, %d refused" % (answers.count("OK"), answers.count("E_DRAINING")))


@row("W7", "it goes once the Channel is emptied, and its volume is marked", machine=True)
def gone(test: Any) -> None:
    token = test.queue.token("admin-token")
    until("the Channel is emptied", lambda: test.clients.ask(url(LEAVING, "/channel/empty" + CHANNEL), "POST", token)[0] == 200, 60, 1)
    test.queue.settled(2, 420)
    need(at(test.kube.get("pvc", "data-" + LEAVING), "metadata", "annotations", "rustqueue.io/emptied") == "true", "it has no mark")


@row("W8", "nothing is missing, and the two serving Brokers were never down at once", machine=True)
def nothing_missing(test: Any) -> None:
    report = test.ledger.finish()
    test.note("%d acknowledged, %d missing" % (report["acknowledged"], report["missing"]))
    need(test.watch.poll() is None, "the watch has ended early")
    up, outages = dict.fromkeys(STAYING, True), 0
    for line in (test.folder / "readiness.txt").read_text().splitlines():
        name, _, state = line.partition(" ")
        if name in up:
            outages += up[name] and state != "True"
            up[name] = state == "True"
            need(any(up.values()), "both were down after outage %d" % outages)
    need(outages >= 7, "the watch saw only %d outages in three upgrades and a drain" % outages)
    test.note("%d outages, one at a time" % outages)
