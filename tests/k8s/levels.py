"""A cluster of the previous release at storage feature level 1 is upgraded, scaled up and rolled back. No volume leaves that level."""
import json, subprocess
from typing import Any

from tests.k8s.images import NEWER
from tests.k8s.kube import at, need
from tests.k8s.multi import ELIGIBLE
from tests.k8s.rows import row
from tests.k8s.upgrade import add_backlog, install_release, paste, rolled_back, runs


def need_level_1(test: Any, brokers: int) -> None:
    """Reads the volumes themselves."""
    levels = []
    for pod in test.queue.brokers():
        claim = test.kube.get("pvc", "data-" + pod["metadata"]["name"])
        path = at(test.kube.get("pv", claim["spec"]["volumeName"]), "spec", "local", "path")
        stored = json.loads(test.machine.node("enter", pod["spec"]["nodeName"], "cat", path + "/COMPATIBILITY"))
        levels.append((stored["active_writer_feature_level"], stored["minimum_reader_feature_level"]))
    need(levels == [(1, 1)] * brokers, "the volumes have the levels %s" % levels)
    need(test.queue.status()["activeStorageFeatureLevel"] == 1, "the status has another level")


def leave_a_volume(test: Any) -> None:
    """A third Broker's bound PVC of which the status has no record, as after an old scale-down. V3 gives it its first data."""
    claim = test.kube.get("pvc", "data-rustqueue-0")
    test.kube.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                     "metadata": {"name": "data-rustqueue-2", "labels": claim["metadata"]["labels"]},
                     "spec": {**claim["spec"], "volumeName": "%s-%s" % (test.kube.namespace, test.nodes[2])}})
    test.queue.wait("Ready", orphanedPvcs=["data-rustqueue-2"])


@row("V1", "the previous release runs two Brokers at its default level", machine=True)
def install(test: Any) -> None:
    # Short connections take the ledger's publishes to a new Broker soon.
    install_release(test, 2, {"proxyTcpMaxConnectionAgeSeconds": 5})
    leave_a_volume(test)
    need_level_1(test, 2)


@row("V2", "the manual's commands upgrade it beside a retained volume, and it is never Stalled", machine=True)
def upgraded(test: Any) -> None:
    # A watch ends when the CRD changes, and the next one begins with the present state.
    line = r'jsonpath={.status.conditions[?(@.type=="Stalled")].reason}{"\n"}'
    follow = 'while sleep 0.1; do kubectl -n "$0" get rustqueues --watch -o "$1"; done'
    watch = subprocess.Popen(["timeout", "1500", "sh", "-c", follow, test.kube.namespace, line], stdout=subprocess.PIPE, text=True)
    try:
        paste(test, "Upgrade")
        runs(test, NEWER, 2)
    finally:
        watch.terminate()
    reasons = watch.communicate()[0].split()
    need(len(reasons) > 5 and set(reasons) == {"None"}, "Stalled had the reasons %s" % reasons)
    need("data-rustqueue-2" in test.queue.status()["message"], "the status does not name the volume")
    need_level_1(test, 2)


@row("V3", "a third Broker creates its volume at level 1", machine=True)
def scaled_up(test: Any) -> None:
    test.label(test.nodes[2], ELIGIBLE + "=true")
    runs(test, NEWER)
    add_backlog(test, "new-")
    need_level_1(test, 3)


@row("V4", "the manual's commands roll all three back, and nothing is missing", machine=True)
def back(test: Any) -> None:
    rolled_back(test)
    need_level_1(test, 3)
