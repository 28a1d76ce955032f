"""Installs the chart on a real Kubernetes as a user would, and tries what happens to clusters.

    python3 -m tests.k8s.run base|multi [--only A1,A2] [--programs build/release/bin] [--keep]     on a cluster that it starts on this machine (k8s/cluster)
    python3 -m tests.k8s.run base|multi --context NAME                                             on one that is there, which has the images and a default storage class
    python3 -m tests.k8s.run base|multi --images FOLDER                                            only writes those images

base has one Broker and multi three; kodo, which runs like them, takes the Kodo profile through its life on six Nodes that enforce NetworkPolicies.
secure tries queue.requireCredentials on three such Nodes, declared tries queue.topics, and upgrade comes from the previous release.
external tries queue.externalAccess, and trial pastes the manual's page of that name.
levels upgrades the previous release with its defaults and secured, on Nodes that enforce NetworkPolicies. leaving has a scale-down that cannot end.
users pastes the recipe of the security page.
https pastes that recipe too, captures the traffic between the Nodes, renews both certificates and drains a Node.
lost installs by the manual on four Nodes, loses some, and pastes the recipes for a dead Node, security and cert-manager.
pull installs by the manual on small volumes, and runs HTTP workers through rollouts, a scale-down, full disks, a Node drain and a lost Node.
homes installs likewise, and takes a Topic that has a home through a rollout, a Node drain, a maintenance and a scale-down.
degraded installs likewise on four Nodes that enforce NetworkPolicies, fills every disk, lets a rollout fail, and sets allowedFrom.
IPV6=1 starts a cluster without IPv4, and HELM=helm4 uses Helm 4.
The rows N1 to N8 of multi (incidents.py) can each run alone. `--part incidents` runs only those, and `--part main` only the others.
One line a row; logs and objects of what failed are kept; a last line `N passed, N failed`.
"""
import argparse, contextlib, os, pathlib, shutil, subprocess, sys, time

from tests.compat import build
from tests.k8s import base, declared, degraded, external, homes, https, incidents, kodo, leaving, levels, lost, manual, multi, pull, secure, trial, upgrade, users  # noqa: F401  They hold the rows.
from tests.k8s.cluster_under_test import Queue
from tests.k8s.images import Images
from tests.k8s.kube import Kube, until
from tests.k8s.machine import IMAGES, TOOLS, Machine, tool, use_clients
from tests.k8s.pods import Clients, Ledger
from tests.k8s.rows import Runner
from tests.support import ROOT
from tests.support.report import Report

WITH_POLICIES = ("kodo", "secure", "https", "external", "degraded", "levels")
AS_PRINTED = ("degraded", "homes", "https", "lost", "pull", "secure", "upgrade", "levels")  # They paste blocks that name the manual's namespace.


class Test:
    """What a row works with."""

    def __init__(self, kube, machine, folder, programs):
        self.folder = folder
        self.kube, self.machine, self.chart = kube, machine, ROOT / "helm" / "rustqueue"
        self.nodes = [node["metadata"]["name"] for node in kube.list("nodes")]
        self.queue, self.clients = Queue(kube, str(self.chart), str(folder), str(programs / "rustqueuectl")), Clients(kube)
        self.began, self.said, self.ledger = {}, [], Ledger(kube)

    def begin(self, name):
        self.began[name], self.said = time.monotonic(), []
        return self.began[name]

    def since(self, name):
        return time.monotonic() - self.began[name]

    def note(self, text):
        self.said.append(text)

    def notes(self):
        return "; ".join(self.said)

    def label(self, node, *labels):
        self.kube.run("label", "node", node, "--overwrite", *labels)

    def rolled_out(self):
        for name in ("deployment/rustqueue-discovery", "daemonset/rustqueue-proxy"):
            self.kube.run("rollout", "status", name, "--timeout=180s")


def refused():
    """Why this machine cannot have nodes, or nothing."""
    if os.geteuid() != 0:
        return "nodes need root"
    tried = subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "mount", "-t", "tmpfs", "tmpfs", "/mnt"], capture_output=True, text=True)
    groups = subprocess.run([TOOLS / "cgroups", "check"], capture_output=True, text=True)
    return tried.stderr.strip() or groups.stderr.strip().removeprefix("Error: ")


def make_images(line, folder):
    """The images, and their archives."""
    clients = build.go_client() + build.go_worker() + (build.kodo_standin() if line.which in WITH_POLICIES else [])
    images = Images(folder, line.programs, clients)
    archives = images.make()
    if line.which == "multi" and line.part != "incidents":
        archives.append(images.for_level_2())
    if line.which in ("base", "homes"):
        archives.append(images.with_python())
    if line.which == "declared":
        archives.append(images.released()[0])
    return images, archives


def write_images(line):
    unpack_busybox = ["bash", "-c", ". scripts/lib.sh && unpack_packages busybox-static"]
    subprocess.run(unpack_busybox, cwd=ROOT, check=True)
    tool("images")
    line.images.mkdir(parents=True, exist_ok=True)
    for number, archive in enumerate(make_images(line, IMAGES / "test")[1]):
        shutil.copy(archive, line.images / ("%d-%s" % (number, archive.name)))


def check_context(kube, nodes):
    """The rows change the labels of Nodes and the CRDs, which would disturb a real installation."""
    use_clients()
    found = len(kube.list("nodes"))
    if found < nodes:
        sys.exit("Error: this acceptance needs %d Nodes, and the context %s has %d. kind can start several Nodes on one machine." % (nodes, kube.context, found))
    if kube.get("crd", "rustqueues.rustqueue.io") and (queues := kube.run("get", "rustqueues", "--all-namespaces", "--no-headers")):
        sys.exit("Error: the acceptance needs a cluster without a RustQueue, and the context %s has:\n%s" % (kube.context, queues))


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("which", choices=("base", "multi", "kodo", "secure", "declared", "upgrade", "levels", "leaving", "trial", "external", "users", "https", "lost", "pull", "degraded", "homes"))
    parser.add_argument("--only", default="")
    parser.add_argument("--part", choices=("main", "incidents"))
    parser.add_argument("--context")
    parser.add_argument("--images", type=pathlib.Path)
    parser.add_argument("--programs", default=ROOT / "build" / "release" / "bin", type=pathlib.Path)
    parser.add_argument("--nodes", default="")
    parser.add_argument("--keep", action="store_true", help="leave the cluster running, for a look or the next run")
    line = parser.parse_args()
    if line.images:
        return write_images(line)
    nodes = (line.nodes or {"base": "n1 n2", "trial": "n1", "users": "n1 n2", "lost": lost.NODES, "pull": pull.NODES, "homes": pull.NODES, "degraded": lost.NODES, "kodo": "n1 n2 n3 n4 n5 n6"}.get(line.which, "n1 n2 n3")).split()
    folder = ROOT / "build" / "k8s" / ("incidents" if line.part == "incidents" else line.which)
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    if not line.context and refused():
        print("skipped: %s\n%s" % (refused(), Report(skipped=1)))
        return
    machine = None if line.context else Machine(nodes, policies=line.which in WITH_POLICIES)
    name = manual.NAMESPACE if line.which in AS_PRINTED and machine else "acceptance-%d" % (time.time() % 1e6)
    kube = Kube(line.context, name)
    if line.context:
        check_context(kube, 1 if line.which in ("base", "multi") else len(nodes))
    cleanup = contextlib.ExitStack()
    try:
        if machine:
            machine.up(line.keep)
            images, archives = make_images(line, IMAGES / "test")
            for node in nodes:
                machine.load(node, *archives)
            megabytes = {"multi": multi.DISK_MEGABYTES, "trial": trial.DISK_MEGABYTES, "pull": pull.DISK_MEGABYTES, "homes": pull.DISK_MEGABYTES,
                         "degraded": degraded.DISK_MEGABYTES}.get(line.which)
            machine.disks(name, {"trial": "8Gi", "base": "100Gi"}.get(line.which, "1Gi"), megabytes, in_memory=line.which == "base")
            if line.which == "multi" and len(nodes) < len(multi.BROKERS):
                machine.network_disks(name, len(multi.BROKERS) - len(nodes))
            if line.which == "lost":    # The manual's claims are too large for the Nodes' own disks.
                machine.network_disks(name, len(nodes), "100Gi")
        kube.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        until("the namespace can have Pods", lambda: kube.get("serviceaccount", "default"), 30)
        test = Test(kube, machine, folder, line.programs)
        test.cleanup = cleanup
        test.images = images if machine else None
        for node in test.nodes:
            kube.run("label", "node", node, "rustqueue.io/eligible-", check=False)
        test.clients.start()
        runner = Runner(test, folder)
        only = set(filter(None, line.only.split(",")))
        if line.part != "incidents":
            runner.run(line.which, only)
        if line.which == "multi" and line.part != "main":
            runner.run("incidents", only, independent=True)
        good = runner.end()
    finally:
        cleanup.close()
        if machine and not line.keep:
            machine.down()
        elif machine:
            machine.drop_disks(name)
            kube.run("delete", "namespace", name, "--ignore-not-found", "--wait=false", check=False)
        elif not line.keep:
            kube.run("delete", "namespace", name, "--ignore-not-found", check=False)
    sys.exit(0 if good else 1)


if __name__ == "__main__":
    main()
