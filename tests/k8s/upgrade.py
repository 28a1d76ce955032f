"""From the installation in the previous release's README to this tree and back, by the commands of the manual, with a backlog and a ledger throughout."""
import re
from typing import Any

from tests.k8s import manual
from tests.k8s.base import SMALL, consume
from tests.k8s.brokers import need_level, need_pulling
from tests.k8s.images import NEWER, RELEASED
from tests.k8s.incidents import apply_definitions, backlog_on, released_chart
from tests.k8s.kube import at, need, until
from tests.k8s.multi import BROKERS, ELIGIBLE, url
from tests.k8s.pods import Ledger
from tests.k8s.rows import row
from tests.support import ROOT


def paste(test: Any, heading: str, keeps_crds: bool = False) -> None:
    """Runs the first block under a heading of the manual, with this test's images."""
    pages = "".join((ROOT / "docs/operations" / name).read_text() for name in ("kubernetes.md", "upgrade.md"))
    page = pages.partition("# %s\n" % heading)[2]
    block = re.findall(r"^```sh\n(.*?)^```$", page, re.M | re.S)[0]
    block = re.sub(r"REGISTRY/rustqueue:\S+", NEWER + " --set operator.image.tag=newer", block).replace("REVISION", "1")
    manual.paste(test, re.sub(r"kubectl apply .*/crds\n", "", block) if keeps_crds else block)


def runs(test: Any, image: str, brokers: int = 3) -> None:
    test.kube.run("rollout", "status", "deployment/rustqueue-rustqueue-operator", "--timeout=180s")
    test.queue.settled(brokers, 420)
    test.rolled_out()
    need(test.queue.images_in_use() == {image}, str(test.queue.images_in_use()))


def add_backlog(test: Any, name: str) -> None:
    test.backlogs |= {name + broker: backlog_on(test, broker, name + broker) for broker in test.queue.uids()}


def need_long_delay(test: Any, status: int) -> None:
    found = [test.clients.ask(url(broker, "/pub?topic=later&defer=691200000"), "POST", body="x")[0] for broker in BROKERS]
    need(found == [status] * 3, "a delay of eight days gets %s" % found)


def install_release(test: Any, brokers: int, values: dict[str, Any], is_older: bool = False) -> None:
    """`is_older` gives it the unmarked StatefulSet and volumes of an installation that the previous release has only upgraded.

    Its operator creates those for a RustQueue that already has a status, so it must not start before the status is there.
    """
    chart = released_chart(test.folder)
    for node in test.nodes:
        test.machine.load(node, *test.images.released())
    for node in test.nodes[:brokers]:
        test.label(node, ELIGIBLE + "=true")
    apply_definitions(test, chart)
    test.kube.wait_for_crds(chart / "crds")
    test.queue.values = {"queue": {**SMALL, "image": RELEASED, **values}, "operator": {"image": {"tag": "released"}}}
    if is_older:
        test.kube.run("cordon", *test.nodes)
    test.queue.run_helm("install", "rustqueue", str(chart), "-f", test.queue.values_file(), "--skip-crds")
    if is_older:
        test.kube.run("patch", "rustqueue/rustqueue", "--subresource=status", "--type=merge", "-p", '{"status":{"observedGeneration":0}}')
        test.kube.run("uncordon", *test.nodes)
    runs(test, RELEASED, brokers)


def policies(test: Any) -> dict[str, Any]:
    return {each["metadata"]["name"]: each["spec"] for each in test.kube.list("networkpolicies")}


def start_load(test: Any) -> None:
    test.backlogs, test.ledger = {}, Ledger(test.kube, rate=200)
    add_backlog(test, "old-")
    test.ledger.start()


@row("U1", "the previous release runs two Brokers with the settings of its README, and a backlog", machine=True)
def install(test: Any) -> None:
    # Labels give the count instead of queue.replicas, so that the rollback need not wait for a scale-down.
    install_release(test, 2, {})
    test.policies_before = policies(test)
    start_load(test)


@row("U2", "the manual's commands upgrade it, and change no count of Brokers", machine=True)
def upgraded(test: Any) -> None:
    def counts() -> object:
        queue = test.queue.object()
        scalings = [each["id"] for each in at(queue, "status", "operationHistory", default=[]) if each["kind"].startswith("Scale")]
        return queue["spec"]["minBrokers"], queue["spec"]["maxBrokers"], scalings
    before = counts()
    paste(test, "Upgrade on Kubernetes")
    runs(test, NEWER, 2)
    need(counts() == before, "%s, and before %s" % (counts(), before))


@row("U2b", "it keeps its policies, its level and pulling, and a third Broker gets the same", machine=True)
def scaled_up(test: Any) -> None:
    need(policies(test) == test.policies_before, "the policies have changed")
    test.label(test.nodes[2], ELIGIBLE + "=true")
    runs(test, NEWER)
    add_backlog(test, "new-")
    need_level(test, 4, 3)
    need_pulling(test, True)


@row("U3", "a wrong key is refused with its name, and no Pod is touched", machine=True)
def wrong_key(test: Any) -> None:
    def state() -> object:
        return test.queue.uids(), test.kube.get("statefulset", "rustqueue")["metadata"]["generation"]
    before = state()
    test.queue.set(brokerConfig={"queue.max_defer": "7d"})     # The chart would refuse it.
    message = test.queue.wait("ReconcileError")["message"]
    test.queue.set(brokerConfig={"queue.max_defer": None})
    test.queue.settled(3)
    need('unknown key "queue.max_defer"' in message, message)
    need(state() == before, "the Brokers have changed")


@row("U4", "a key of brokerConfig takes effect on every Broker", machine=True)
def right_key(test: Any) -> None:
    need_long_delay(test, 200)
    paste(test, "Broker settings")
    runs(test, NEWER)
    need_long_delay(test, 400)


@row("U5", "the manual's commands roll it back, and nothing is missing", machine=True)
def rolled_back(test: Any) -> None:
    paste(test, "Roll back on Kubernetes")
    need_rolled_back(test)


def need_rolled_back(test: Any) -> None:
    runs(test, RELEASED)
    report = test.ledger.finish()
    test.note("%d acknowledged, %d missing" % (report["acknowledged"], report["missing"]))
    for topic, bodies in test.backlogs.items():
        consume(test, topic, bodies)


@row("U6", "the manual's commands uninstall it, and nothing else", machine=True)
def uninstalled(test: Any) -> None:
    test.queue.run_helm("uninstall", "rustqueue")
    # A chart that shares its Helm release with ours has the same instance label.
    labels = {"app.kubernetes.io/name": "other", "app.kubernetes.io/instance": "rustqueue",
              "app.kubernetes.io/component": "broker"}
    test.kube.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "other", "labels": labels},
                     "spec": {"accessModes": ["ReadWriteOnce"], "storageClassName": "none",
                              "resources": {"requests": {"storage": "1Mi"}}}})
    paste(test, "Uninstall")
    need(test.kube.get("pvc", "other"), "the PVC of another application is gone")
    test.kube.run("delete", "pvc", "other")
    until("nothing is left", lambda: not test.kube.list("pods,pvc", "app.kubernetes.io/instance=rustqueue"), 120, 1)
    need(not test.kube.get("crd", "rustqueues.rustqueue.io"), "the CRD is still there")
