"""The cluster that k8s/cluster starts on this machine: its nodes, their disks and their images."""
import os, pathlib, shutil, subprocess, time

from tests.k8s.cluster_under_test import HELM, HELM_4
from tests.k8s.kube import Kube, need, until
from tests.support import ROOT

TOOLS = ROOT / "k8s" / "cluster"
STORAGE = "disks"
CLUSTER = os.environ.get("K8S_CLUSTER", "")     # as in k8s/cluster/common.sh
FOLDER = pathlib.Path(os.environ.get("K8S_DIR") or pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "k8s")
IMAGES = FOLDER / ("images" + CLUSTER)


def tool(name, *arguments, check=True):
    done = subprocess.run([str(TOOLS / name), *map(str, arguments)], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    need(not check or done.returncode == 0, "%s %s: %s" % (name, " ".join(map(str, arguments)), done.stderr.strip()[-600:]))
    return done.stdout


def use_clients():
    """For a cluster that runs elsewhere: installs or builds kubectl and Helm, unless they are on PATH."""
    os.environ["PATH"] += ":%s" % (FOLDER / "bin")
    for program, part in (("kubectl", "kubectl"), (HELM, "helm4" if HELM_4 else "tools")):
        if not shutil.which(program):
            tool("build", part)


class Machine:
    def __init__(self, nodes, policies=False):
        """policies: the nodes enforce NetworkPolicies."""
        self.nodes, self.policies, self.ipv6 = nodes, policies, os.environ.get("IPV6") == "1"
        os.environ.update(POLICIES=str(int(policies)), IPV6=str(int(self.ipv6)))
        self.state, self.images = FOLDER / ("run" + CLUSTER), IMAGES
        os.environ.update(NODES=" ".join(nodes), KUBECONFIG=str(self.state / "admin.kubeconfig"), PATH="%s:%s" % (FOLDER / "bin", os.environ["PATH"]))

    def up(self, again):
        """again: what runs already is taken if it has these nodes."""
        running = self.state / "nodes.txt"
        if not again or running.exists() and running.read_text().split() != self.nodes or self.ran_with_ipv6() != self.ipv6:
            tool("down")
        tool("build")
        if self.policies:
            tool("build", "policies")
        if HELM_4 and not shutil.which(HELM):
            tool("build", "helm4")
        tool("images")
        tool("up")

    def ran_with_ipv6(self):
        told = self.state / "ipv6.txt"
        return told.exists() and told.read_text().strip() == "1"

    def down(self):
        tool("down")

    def node(self, what, name, *arguments):
        return tool("node", what, name, *arguments)

    def load(self, node, *archives):
        self.node("load", node, *archives)

    def disks(self, name, size="1Gi", megabytes=None, in_memory=False):
        """A fresh volume on every node, of the default storage class. With megabytes it is a file system of its own, which can be full.

        One in memory is empty and has its size, so that the default disk limits hold however full this machine is.
        """
        kube = Kube()
        kube.apply({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner", "allowVolumeExpansion": True,
                    "metadata": {"name": STORAGE, "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}, "volumeBindingMode": "WaitForFirstConsumer"})
        for node in self.nodes:
            path = "/var/disks/" + name
            self.node("enter", node, "mkdir", "-p", path)
            if in_memory:
                self.node("enter", node, "mount", "-t", "tmpfs", "-o", "size=%s,mode=755" % size.removesuffix("i"), "tmpfs", path)
            if megabytes:
                self.node("enter", node, "sh", "-c", "truncate -s %dM %s.img && mkfs.ext4 -q -m 0 %s.img && mount -o loop %s.img %s" % (megabytes, path, path, path, path))
            kube.apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "%s-%s" % (name, node), "labels": {"disk": name}},
                        "spec": {"capacity": {"storage": size}, "accessModes": ["ReadWriteOnce"], "persistentVolumeReclaimPolicy": "Retain", "storageClassName": STORAGE,
                                 "local": {"path": path}, "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
                                     {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}]}}}})

    def network_disks(self, name, count, size="1Gi"):
        """Volumes that every node can mount, as those of a cloud: directories of this machine, which all nodes see."""
        for number in range(count):
            path = self.state / "disks" / ("%s-%d" % (name, number))
            path.mkdir(parents=True)
            Kube().apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": path.name, "labels": {"disk": name}},
                          "spec": {"capacity": {"storage": size}, "accessModes": ["ReadWriteOnce"], "persistentVolumeReclaimPolicy": "Retain", "storageClassName": STORAGE,
                                   "local": {"path": str(path)}, "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
                                       {"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}}})

    @staticmethod
    def in_control_plane(*command):
        """The command line that runs a command in the network of the API server."""
        return ["nsenter", "--net=/run/netns/k8s%s-control" % CLUSTER, *map(str, command)]

    def drop_disks(self, name):
        Kube().run("delete", "pv", "-l", "disk=" + name, "--wait=false")

    def kill_api_server(self, seconds=0):
        """Starts it again after `seconds`.

        The controller manager ends with it, as it does where it loses a leader election's Lease. Otherwise its watches could reconnect
        later than NODE_GRACE allows, and it would evict the Pods of healthy Nodes.
        """
        for name in ("kube-controller-manager", "kube-apiserver"):
            process = int((self.state / "pid" / name).read_text())
            os.kill(process, 9)
            until("%s is gone" % name, lambda process=process: "Z" in state_of(process), 30)
        time.sleep(seconds)
        tool("up")


def state_of(process):
    try:
        return pathlib.Path("/proc/%d/stat" % process).read_text().rsplit(")", 1)[1].split()[0]
    except OSError:
        return "Z"
