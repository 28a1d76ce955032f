"""The manual's trial, pasted as it is written, on one Node whose volume has 8 GiB."""
import re, subprocess
from typing import Any

from tests.docs.sandbox import blocks
from tests.k8s import manual
from tests.k8s.kube import Kube, need
from tests.k8s.rows import row
from tests.support import ROOT

DISK_MEGABYTES = 8192


def paste(test: Any, start: str) -> str:
    """Runs the block of the page that begins like this."""
    return manual.paste(test, next(block for block in blocks("docs/operations/kubernetes.md") if block.startswith(start)))


@row("T1", "the chart is installed, and helm test reads its messages back", machine=True)
def install(test: Any) -> None:
    folder = test.images.folder / "trial"
    subprocess.run([ROOT / "k8s/images/build", "--programs", test.images.programs, "--into", folder], check=True, stdout=subprocess.DEVNULL)
    test.machine.load(test.nodes[0], *folder.glob("*.tar"))
    said = paste(test, "helm install")
    need('"missing":0' in said and re.search(r'"consumed_unique":[1-9]', said), said[-800:])


@row("T2", "a message of one's own is published and shown, and an HTTP worker receives it", machine=True)
def own_message(test: Any) -> None:
    paste(test, "ctl()")
    body = Kube(namespace="trial").http("services/rustqueue-proxy:4151", "/v1/receive?topic=greetings&channel=readers&wait=20000", "POST")
    need(body.strip() == "hello", body)


@row("T3", "a changed setting restarts the lone Broker, and a mistyped one is refused", machine=True)
def changed(test: Any) -> None:
    queue = type(test.queue)(Kube(namespace="trial"), test.queue.chart, test.queue.folder, test.queue.program)
    before = queue.uids()
    need("Did you mean queue.max_defer_ms?" in queue.refusal("upgrade", {}, "--reset-then-reuse-values", "--set", "queue.brokerConfig.queue.max_defer=7d"), "no hint")
    for value, keys in (("7d", 2), ("null", 1)):
        queue.helm("upgrade", {}, "--reset-then-reuse-values", "--set", "queue.brokerConfig.queue.max_defer_ms=" + value)
        need(len(queue.object()["spec"]["brokerConfig"]) == keys, "with %s: %s" % (value, queue.object()["spec"]["brokerConfig"]))
        queue.settled(1)
    need(queue.uids() != before, "the Broker was not replaced")


@row("T4", "the trial is removed", machine=True)
def removed(test: Any) -> None:
    paste(test, "helm uninstall")
    need(test.kube.get("namespace", "trial") is None, "its namespace is still there")
