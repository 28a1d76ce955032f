"""Who can connect to which port, on a cluster that enforces NetworkPolicies. A matrix names every caller that a port admits."""
import subprocess

from tests.compat import build
from tests.k8s.kube import Kube, at, need, ready, until
from tests.k8s.machine import Machine
from tests.k8s.pods import pod

KODO = {"app.kubernetes.io/name": "kodo"}
# A Pod of another application whose Helm release has the queue's name.
NAMESAKE = {"app.kubernetes.io/name": "orders", "app.kubernetes.io/instance": "rustqueue"}
LOGIN = {"app": "clients"}
CONTROL_PLANE = {"ipBlock": {"cidr": "10.89.0.1/32"}}

# `clients` is an ordinary Pod beside the queue, `far` means another namespace, and `host` is the API server's host, which is no Pod.
NEAR = frozenset({"clients", "kodo", "namesake"})
PODS = NEAR | {"far", "far-kodo"}
EVERYBODY, NEAR_AND_HOST = PODS | {"host"}, NEAR | {"host"}
FAR_NAMESPACE = {"namespaceSelector": {"matchLabels": {"team": "kodo"}}}
PORTS = ("broker:4150", "broker:4151", "proxy:4150", "proxy:4151", "discovery:4161", "console:4180", "operator:8080")
STANDARD = {**dict.fromkeys(PORTS, NEAR), "namesake:8080": EVERYBODY}


def under_the_profile(kodo, others):
    """`kodo` are the callers that match the Kodo peer, and `others` those that the queue's other ports admit beside them."""
    others = others | kodo
    return {"broker:4150": kodo, "broker:4151": others, "proxy:4150": kodo, "proxy:4151": others, "discovery:4161": others,
            "kodo-gateway:4160": others, "kodo-publish:4160": others,
            **{"kodo-gateway:%d" % port: kodo for port in (4150, 4151, 4154, 4155)},
            **{"kodo-publish:%d" % port: kodo for port in (4150, 4152, 4153, 4151, 4154, 4155)}}


def labelled(name, labels, command=("sleep", "86400")):
    made = pod(name, list(command))
    made["metadata"]["labels"].update(labels)
    return made


class Callers:
    def __init__(self, kube):
        self.kube, self.far = kube, Kube(kube.context, kube.namespace + "-far")
        self.program = build.kodo_standin()

    def start(self):
        self.far.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.far.namespace, "labels": {"team": "kodo"}}})
        until("the other namespace can have Pods", lambda: self.far.get("serviceaccount", "default"), 30)
        self.kube.apply(labelled("kodo", KODO), labelled("namesake", NAMESAKE, ("busybox", "httpd", "-f", "-p", "8080")))
        self.far.apply(labelled("far", {}), labelled("far-kodo", KODO))
        for kube, names in ((self.kube, ("pod/kodo", "pod/namesake")), (self.far, ("pod/far", "pod/far-kodo"))):
            kube.run("wait", "--for=condition=Ready", *names, "--timeout=120s")

    def addresses(self, targets):
        """Address -> target, for every Ready Pod of a component. Callers and Pods are on the same Node in some pairs only."""
        hosts = {"kodo-publish": [at(self.kube.get("service", "rustqueue-kodo-publish"), "spec", "clusterIP")]}
        for one in filter(ready, self.kube.list("pods", "app.kubernetes.io/instance=rustqueue")):
            hosts.setdefault(one["metadata"]["labels"].get("app.kubernetes.io/component", one["metadata"]["name"]), []).append(one["status"]["podIP"])
        out = {}
        for target in targets:
            name, port = target.split(":")
            need(all(hosts.get(name, [None])), "there is no Ready %s" % name)
            out.update({"%s:%s" % (host, port): target for host in hosts[name]})
        return out

    def reach(self, caller, addresses):
        if caller == "host":
            command = Machine.in_control_plane(*self.program, "reach", *addresses)
            said = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        else:
            said = (self.far if caller.startswith("far") else self.kube).run("exec", caller, "--", "kodo-standin", "reach", *addresses)
        return {address: state == "open" for address, state in map(str.split, said.splitlines())}

    def expect(self, matrix):
        """Waits until every connection is allowed or denied as the matrix says, and returns a summary."""
        def holds():
            addresses, wrong, tried = self.addresses(matrix), set(), []
            for caller in sorted(EVERYBODY):
                # The host has no route to Services.
                reached = self.reach(caller, [a for a, target in addresses.items() if caller != "host" or "kodo-publish" not in target])
                need(reached, "%s tried nothing" % caller)
                tried += reached.values()
                wrong |= {"%s %s %s" % (caller, "reaches" if is_open else "cannot reach", addresses[address])
                          for address, is_open in reached.items() if is_open != (caller in matrix[addresses[address]])}
            need(not wrong, "; ".join(sorted(wrong)))
            return "%d connections allowed, %d denied" % (tried.count(True), tried.count(False))
        return until("the policies hold", holds, 90, 2)
