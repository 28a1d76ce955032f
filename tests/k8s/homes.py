"""A Topic with a home, on the manual's installation: a rollout, a Node drain, a scale-down and a maintenance."""
import collections, contextlib, json, time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.k8s import lost
from tests.k8s.declared import applied
from tests.k8s.images import PYTHON
from tests.k8s.kube import need, until
from tests.k8s.multi import BROKERS, node_of
from tests.k8s.pods import pod
from tests.k8s.pull import DRAINED_NODE, WORKERS_NODE
from tests.k8s.rows import row

REBOOT_SECONDS = 20


def topics(home: int) -> str:
    return "queue.topics=" + json.dumps([{"name": "homed", "home": home, "channels": [{"name": "work", "rate": "20/s", "maxRunning": 8}]},
                                         {"name": "ticks", "home": home, "schedule": "* * * * *", "channels": ["work"]}])


def upgrade(test: Any, *flags: str) -> None:
    test.queue.run_helm("upgrade", "rustqueue", str(test.chart), "--reuse-values", *flags)


def says(test: Any, words: str) -> None:
    until(f"the status says {words}", lambda: words in test.queue.status().get("message", ""), 60, 1)


@contextlib.contextmanager
def application(test: Any) -> Iterator[None]:
    """Within the block, the library publishes and runs jobs. No publish may fail, and no job may start twice."""
    def printed(word: str) -> list[list[str]]:
        return [line.split()[1:] for line in test.kube.run("logs", "app").splitlines() if line.startswith(word + " ")]
    app = pod("app", ["/usr/local/bin/python3", "-c", Path(__file__).with_name("homed_app.py").read_text()], WORKERS_NODE)
    app["spec"]["containers"][0]["image"] = PYTHON
    test.kube.apply(app)
    try:
        until("jobs run", lambda: printed("done"), 60, 1)
        yield
        test.kube.run("exec", "app", "--", "/usr/local/bin/python3", "-c", "open('stop', 'w')")
        until("the publisher has stopped", lambda: printed("stopped"), 90, 1)
        need(not printed("failed"), f"publishes failed: {printed('failed')}")
        sent = printed("sent")
        until("every job is done", lambda: {number for number, _ in sent} <= {number for number, in printed("done")}, 180, 2)
        starts = collections.Counter(number for number, _ in printed("start"))
        need(set(starts.values()) == {1}, f"jobs started twice: {starts.most_common(5)}")
        test.note(f"{len(sent)} jobs, and the slowest publish took {max(float(seconds) for _, seconds in sent):.0f} s")
    finally:
        (test.folder / "app.log").write_text(test.kube.run("logs", "app", check=False))
        test.kube.run("delete", "pod", "app")


@row("H1", "the chart gives a Topic a home, limits and a schedule", machine=True)
def install(test: Any) -> None:
    lost.install_as_printed(test, f"--set queue.storageSize=1Gi --set-json '{topics(1)}'")
    applied(test)
    test.rolled_out()
    tick = until("a tick comes", lambda: test.clients.shell("curl -s -X POST 'http://rustqueue-proxy:4151/v1/receive?topic=ticks&channel=work'"), 90, 1)
    need(tick.endswith(":00Z"), tick)


@row("H2", "a rollout fails no publish to it, and repeats no job", machine=True)
def rollout(test: Any) -> None:
    before = test.queue.uids()
    with application(test):
        test.queue.ctl("rollout", "restart", "--wait=5m")
        need(not set(before.values()) & set(test.queue.uids().values()), "a Broker was not replaced")


@row("H3", "nor does a short drain of the home's Node", machine=True)
def drain(test: Any) -> None:
    upgrade(test, "--set-json", topics(1 + [node_of(test, broker) for broker in BROKERS].index(DRAINED_NODE)))
    applied(test)
    with application(test):
        try:
            test.kube.run("drain", DRAINED_NODE, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=180s")
            time.sleep(REBOOT_SECONDS)
        finally:
            test.kube.run("uncordon", DRAINED_NODE)
        test.queue.settled(3)


@row("H4", "a maintenance waits and the chart refuses a scale-down while the Broker is a home, and both say why", machine=True)
def stays(test: Any) -> None:
    upgrade(test, "--set-json", topics(3))
    test.queue.ctl("maintenance", BROKERS[2], "enable")
    says(test, f"{BROKERS[2]} is the home of homed")
    test.queue.ctl("maintenance", BROKERS[2], "disable")
    refusal = test.queue.refusal("upgrade", {}, "--reuse-values", "--set", "queue.replicas=2")
    need("home is 3, but there are at most 2 Brokers" in refusal, refusal)
    need(test.queue.broker_ready(BROKERS[2]), "the home is out of service")
    upgrade(test, "--set", "queue.replicas=2", "--set-json", topics(1))
    says(test, f"{BROKERS[2]} is draining")
