"""What producers notice of planned changes and of a control plane outage. None of them retries, or each retry is counted."""
import base64, contextlib, dataclasses, time
from typing import Any, Iterator

from tests.k8s.kube import at, need, ready, until
from tests.k8s.pods import Ledger, pod

API_OUTAGE_SECONDS = 180
HTTP = "curl -sS --max-time 20 -d x -w ' %{http_code}\\n' 'http://rustqueue-proxy:4151/pub?topic=steady%23ephemeral&n=[1-999999]'"
# Each writes one line per publish into a file of its name.
CLIENTS = {"go-nsq": "go-client steady --tcp rustqueue-proxy:4150 --topic steady#ephemeral",
           "http-keep-alive": HTTP + " --no-buffer --rate 50/s",
           "http-new-connections": HTTP + " --no-buffer --rate 10/s -H 'Connection: close'"}
SUCCESS = r"^(OK 200|steady#ephemeral\.[0-9]+)$"


@dataclasses.dataclass
class Outcome:
    report: dict[str, Any] = dataclasses.field(default_factory=dict)            # of the ledger
    errors: dict[str, list[str]] = dataclasses.field(default_factory=dict)      # by client
    interruptions: dict[str, int] = dataclasses.field(default_factory=dict)     # runs of consecutive errors, by client


@contextlib.contextmanager
def watched(test: Any) -> Iterator[Outcome]:
    """Runs a ledger at 1,000 messages a second and the CLIENTS around a block. The outcome is filled in when the block ends."""
    kube, outcome = test.kube, Outcome()
    ledger = Ledger(kube, "producers-ledger")
    try:
        kube.apply(pod("producers", ["sh", "-c", "".join("%s >%s 2>&1 & " % (line, name) for name, line in CLIENTS.items()) + "wait"]))
        ledger.start()
        kube.run("wait", "--for=condition=Ready", "pod/producers", "--timeout=120s")
        yield outcome
        published = {}
        for name in CLIENTS:    # The last line may be incomplete.
            *lines, _ = kube.run("exec", "producers", "--", "sh", "-c", "grep -Ec '%s' %s; sed '$d' %s | grep -Env '%s'; true" % (SUCCESS, name, name, SUCCESS)).split("\n")
            failed = dict(line.split(":", 1) for line in lines[1:])
            published[name], outcome.errors[name] = int(lines[0]), list(failed.values())
            outcome.interruptions[name] = sum(str(int(number) - 1) not in failed for number in failed)
        need(all(published.values()), "a client published nothing: %s %s" % (published, str(outcome.errors)[:600]))
        outcome.report = ledger.finish()
        test.note("%d acknowledged, %d first-attempt errors, %d ms without a delivery; %s" % (
            outcome.report["acknowledged"], outcome.report["first_attempt_errors"], outcome.report["longest_silence_ms"],
            ", ".join("%s %d with %d errors" % (name, published[name], len(outcome.errors[name])) for name in CLIENTS)))
    finally:
        kube.run("delete", "pod", "producers", ledger.name, "--ignore-not-found", check=False)
        # Nobody reads this Topic, so it would hold up a later scale-down.
        test.clients.ask("http://rustqueue-proxy:4151/topic/delete?topic=steady%23ephemeral", "POST", test.queue.token("admin-token"))


def front_pods(test: Any) -> set[str]:
    return {p["metadata"]["uid"] for p in test.kube.list("pods", "app.kubernetes.io/component in (proxy,discovery)") if ready(p)}


@contextlib.contextmanager
def unnoticed(test: Any) -> Iterator[None]:
    """No first attempt to publish may fail during the block, and no proxy or discovery Pod may be replaced."""
    test.rolled_out()
    before = front_pods(test)
    with watched(test) as outcome:
        yield
    need(not outcome.report["first_attempt_errors"] and not any(outcome.errors.values()), "%s: %s" % (test.notes(), str(outcome.errors)[:1500]))
    need(front_pods(test) == before, "proxy or discovery Pods were replaced")


def api_server_outage(test: Any) -> None:
    with unnoticed(test):
        test.machine.kill_api_server(API_OUTAGE_SECONDS)
        test.queue.steady(3)
    for discovery in test.kube.list("pods", "app.kubernetes.io/component=discovery"):
        name = discovery["metadata"]["name"]
        need("source_stale" in test.kube.run("logs", name), "%s did not log the outage" % name)
        until("%s has a fresh list" % name, lambda name=name: test.kube.metric("pods/%s:4161" % name, "rustqueue_discovery_source_stale") == 0)


def registry_token_rotation(test: Any) -> None:
    with unnoticed(test):
        revisions = test.queue.revisions()
        test.kube.patch("secret", "rustqueue-auth", {"data": {"registry-token": base64.b64encode(b"registry-token-%d" % time.time_ns()).decode()}})
        until("all Brokers have one new revision", lambda: len(test.queue.revisions()) == 1 and test.queue.revisions() != revisions, 400, 2)
        test.queue.settled(3)
        for discovery in test.kube.list("pods", "app.kubernetes.io/component=discovery"):
            target = "pods/%s:4161" % discovery["metadata"]["name"]
            until("discovery lists three Brokers", lambda target=target: test.kube.metric(target, "rustqueue_discovery_publishers") == 3, 180, 2)


def replace_pods(test: Any, component: str) -> int:
    """Deletes the Pods of a component one at a time, and returns how many there were."""
    selector = "app.kubernetes.io/component=" + component
    names = [at(p, "metadata", "name") for p in test.kube.list("pods", selector) if ready(p)]
    for name in names:
        test.kube.run("delete", "pod", name)
        until("%s has a ready successor" % name, lambda: sum(map(ready, test.kube.list("pods", selector))) >= len(names), 120, 1)
    return len(names)


def replaced_proxy(test: Any) -> None:
    test.rolled_out()
    with watched(test) as outcome:
        replace_pods(test, "discovery")
        replaced = replace_pods(test, "proxy")
    # The ledger repeats a publish that got no response, so one that was forwarded but not answered would arrive twice.
    report, errors = outcome.report, outcome.errors
    need(report["duplicate"] == report["unconfirmed_consumed"] == report["publish_errors"] == 0, "a forwarded publish was not answered: %s" % report)
    need(not errors["http-keep-alive"] and not errors["http-new-connections"], "HTTP publishes failed: %s" % str(errors)[:1500])
    # After a close, go-nsq refuses publishes for up to 100 ms without sending them. So one reconnect shows as a few errors in a row.
    need(outcome.interruptions["go-nsq"] <= replaced and len(errors["go-nsq"]) <= 10 * replaced,
         "go-nsq reconnected more than once for a replaced Pod: %d times, %s" % (outcome.interruptions["go-nsq"], errors["go-nsq"][:40]))
