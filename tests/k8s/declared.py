"""queue.topics: a limit that changes under running Brokers, a Broker that joins and leaves, and a rollback to the previous release.

Then two applications declare Topics in ConfigMaps of their own.
"""
import time
from typing import Any

from tests.k8s.base import SMALL, backlog, consume
from tests.k8s.images import NEWER, RELEASED
from tests.k8s.kube import at, need, until
from tests.k8s.multi import BROKERS, ELIGIBLE, node_of, url
from tests.k8s.rows import row
from tests.support import ROOT

MIB = 1 << 20
PROXY = "http://rustqueue-proxy:4151"


def topics(limit: object) -> dict[str, Any]:
    """go-client consumes the Channel `go`."""
    return {"topics": [{"name": "orders", "keepFinishedSeconds": "24h", "channels": ["go", {"name": "audit", "maxDeliveries": 5}]},
                       {"name": "logs.*", "maxBacklogBytes": limit, "channels": ["nobody"]}]}


def applied(test: Any, reason: str = "InForce") -> str:
    """The message of TopicsApplied, once it has this reason for the latest object."""
    def message() -> str:
        condition = test.queue.condition("TopicsApplied")
        need(condition.get("reason") == reason and condition["observedGeneration"] == test.queue.object()["metadata"]["generation"], str(condition))
        return str(condition["message"])
    return str(until("TopicsApplied is " + reason, message, 180, 1))


def figures(test: Any, broker: str, topic: str) -> Any:
    status, answer = test.clients.ask(url(broker, "/v1/stats?topic=" + topic))
    need(status == 200 and answer["topics"], "%s has no %s: %d %s" % (broker, topic, status, answer))
    return answer["topics"][0]


def depths(test: Any, broker: str) -> dict[str, int]:
    return {channel["name"]: channel["depth"] for channel in figures(test, broker, "orders")["channels"]}


def lives(test: Any) -> list[tuple[str, int]]:
    return [(pod["metadata"]["uid"], at(pod, "status", "containerStatuses", 0, "restartCount")) for pod in test.queue.brokers()]


def fill(test: Any) -> int:
    """How many messages of 1 MiB the proxy takes for logs.web before it says that the Topic is full."""
    test.clients.run("dd", "if=/dev/zero", "of=/tmp/filler", "bs=1024", "count=1024")
    for taken in range(64):
        status, answer = test.clients.ask(PROXY + "/pub?topic=logs.web", "POST", body="@/tmp/filler")
        if status != 200:
            need((status, at(answer, "detail")) == (429, "topic is full"), "%d %s" % (status, answer))
            return taken
    return 64


def administer(test: Any, address: str) -> Any:
    status, answer = test.clients.ask(address, "POST", test.queue.token("admin-token"))
    need(status == 200, "%s: %d %s" % (address, status, answer))
    return answer


@row("T1", "the chart declares Topics, and a flood ends at the limit of both Brokers")
def install(test: Any) -> None:
    test.kube.run("apply", "--server-side", "-f", str(test.chart / "crds"))
    test.kube.wait_for_crds(test.chart / "crds")
    for node in test.nodes[:2]:
        test.label(node, ELIGIBLE + "=true")
    # T6 rolls back to a release that can't open level 4.
    queue = {**SMALL, "image": NEWER, "maxBrokers": 3, "storageFeatureLevel": 3, **topics("8MiB")}
    test.queue.helm("install", {"queue": queue, "console": {"enabled": False},
                                "operator": {"replicas": 1, "image": {"tag": "newer"}}}, "--skip-crds")
    test.queue.settled(2)
    applied(test)
    test.rolled_out()
    until("every proxy knows both Brokers", lambda: all(test.kube.metric("pods/%s:4151" % pod["metadata"]["name"], "rustqueue_proxy_publish_backends") == 2
                                                        for pod in test.kube.list("pods", "app.kubernetes.io/component=proxy")))
    need((taken := fill(test)) == 16, "%d MiB were taken" % taken)


@row("T2", "helm upgrade raises the limit on all Brokers without a restart")
def raised(test: Any) -> None:
    before, began = lives(test), time.monotonic()
    test.queue.helm("upgrade", {"queue": topics(10 * MIB)})
    test.kube.run("wait", "rustqueue/rustqueue", "--for=condition=TopicsApplied", "--timeout=180s")
    test.note("in force after %.0f s" % (time.monotonic() - began))
    limits = [figures(test, broker, "logs.web")["declared"]["max_backlog_bytes"] for broker in BROKERS[:2]]
    need(limits == [10 * MIB] * 2, "the Brokers have %s" % limits)
    need((taken := fill(test)) == 4, "%d MiB more were taken" % taken)
    need(lives(test) == before, "a Broker has restarted")


@row("T3", "a mistyped size is named, and the last valid limit stays")
def mistyped(test: Any) -> None:
    before = lives(test)
    test.queue.helm("upgrade", {"queue": topics("10 gigs")})
    need((message := applied(test, "Invalid")).startswith('spec.topics[1] "logs.*": maxBacklogBytes: '), message)
    need(fill(test) == 0, "the limit is gone")
    test.queue.helm("upgrade", {"queue": topics("10Gi")})
    applied(test)
    need(figures(test, BROKERS[0], "logs.web")["declared"]["max_backlog_bytes"] == 10 << 30 and lives(test) == before, "the correction did not arrive as it should")


@row("T4", "a Broker that joins has the declared Channels before its first publish")
def joins(test: Any) -> None:
    test.label(test.nodes[2], ELIGIBLE + "=true")
    address = until("the Pod has an address", lambda: at(test.kube.get("pod", BROKERS[2]), "status", "podIP"))
    host = "[%s]" % address if ":" in address else address
    test.clients.run("sh", "-c", "until curl -sf --max-time 20 -d first 'http://%s:4151/pub?topic=orders'; do sleep 0.05; done" % host, seconds=120)
    test.queue.settled(3)
    need((found := depths(test, BROKERS[2])) == {"audit": 1, "go": 1}, str(found))
    applied(test)


@row("T5", "a scale-down ends although the Broker has declared Channels and a day of history")
def shrinks(test: Any) -> None:
    consume(test, "orders", ["first"])
    administer(test, url(BROKERS[2], "/channel/empty?topic=orders&channel=audit"))
    need(at(figures(test, BROKERS[2], "orders"), "declared", "rewindable_since_ms"), "it has no history")
    test.label(node_of(test, BROKERS[2]), ELIGIBLE + "-")
    until("the status warns of it", lambda: "rewinds will miss" in at(test.queue.status(), "message", default=""))
    test.queue.settled(2, 600)
    applied(test)


@row("T6", "a rollback to the previous release loses nothing unfinished, also not what a rewind has brought back")
def rollback(test: Any) -> None:
    finished = backlog(test, "orders", 200)
    consume(test, "orders", finished)
    rewound = sum(administer(test, url(broker, "/v1/channels/rewind?topic=orders&channel=go&since_ms=0"))["messages"] for broker in BROKERS[:2])
    need(rewound == len(finished), "%d messages were rewound" % rewound)
    for broker in BROKERS[:2]:
        need(test.clients.ask(url(broker, "/pub?topic=orders"), "POST", body=broker)[0] == 200, broker + " takes no message")
    test.queue.helm("upgrade", {"queue": {"image": RELEASED}})
    test.queue.settled(2)
    need(test.queue.images_in_use() == {RELEASED}, str(test.queue.images_in_use()))
    applied(test)
    test.rolled_out()
    need(sum(depths(test, broker)["audit"] for broker in BROKERS[:2]) == len(finished) + 2, "the Channel audit has lost or gained messages")
    need(sum(figures(test, broker, "logs.web")["channels"][0]["depth"] for broker in BROKERS[:2]) == 20, "logs.web has lost messages")
    consume(test, "orders", finished + list(BROKERS[:2]))


@row("T7", "the declarations are in force after the next upgrade")
def forward(test: Any) -> None:
    test.queue.helm("upgrade", {"queue": {"image": NEWER, **topics("8MiB")}})
    test.queue.settled(2)
    applied(test)
    test.rolled_out()
    need(fill(test) == 0, "the limit is not in force")


def declare_billing(test: Any, lines: str) -> None:
    test.kube.apply({"apiVersion": "v1", "kind": "ConfigMap", "data": {"topics.toml": '[[topics]]\nname = "emails"\n' + lines},
                     "metadata": {"name": "billing-topics", "labels": {"rustqueue.io/topics": "rustqueue"}}})


def emails_has(test: Any, *channels: str) -> None:
    until("emails has the Channels %s" % (channels,),
          lambda: sorted(channel["name"] for channel in figures(test, BROKERS[0], "emails")["channels"]) == sorted(channels), 180, 1)


@row("T8", "the shop deploys its topics file, and another application adds a Channel, without Helm or a restart")
def applications(test: Any) -> None:
    before = lives(test)
    test.kube.run("apply", "-k", str(ROOT / "examples/shop"))
    emails_has(test, "sender")
    declare_billing(test, 'channels = [{ name = "archive", max_running = 2 }]')
    emails_has(test, "archive", "sender")
    applied(test)
    need(lives(test) == before and fill(test) == 0, "a Broker has restarted, or the limit of queue.topics is gone")


@row("T9", "an invalid edit, a conflict and a restart of the operator change nothing, and describe says what is wrong")
def mistakes(test: Any) -> None:
    def file() -> str:
        return str(test.kube.get("configmap", "rustqueue-config")["data"]["topics.toml"])

    def described(cause: str) -> None:
        until("describe says " + cause, lambda: cause in test.kube.run("describe", "configmap", "billing-topics"), 120, 1)
    before = file()
    declare_billing(test, 'chanels = ["archive"]')
    described("did you mean channels?")
    need("ConfigMap billing-topics is refused" in applied(test, "SourceRefused"), "the condition doesn't name the source")
    test.kube.run("delete", "pod", "--selector", "app.kubernetes.io/component=operator")
    declare_billing(test, "home = 2")
    described("disagree about home")
    need(file() == before, "the Brokers' file has changed")
    test.kube.run("delete", "configmap", "billing-topics")
    applied(test)
    need("archive" not in file() and "sender" in file(), file())
