"""The manual's installation in `prod` loses Nodes, is scaled, and is secured. The manual's blocks run as they are printed."""
import base64, json, subprocess, time
from typing import Any

from tests.docs.sandbox import blocks
from tests.k8s import manual
from tests.k8s.base import consume
from tests.k8s.images import ARCHIVE, run
from tests.k8s.incidents import backlog_on
from tests.k8s.kube import at, need, until
from tests.k8s.manual import block, clone
from tests.k8s.multi import BROKERS, ELIGIBLE
from tests.k8s.pods import Ledger
from tests.k8s.rows import row
from tests.k8s.secure import ctl
from tests.support import ROOT

NODES = "worker-1 worker-2 worker-3 worker-4"
GUIDE, SECURITY = "docs/operations/kubernetes.md", "docs/operations/security.md"


def paste(test: Any, script: str, folder: str = ".") -> str:
    shown = manual.paste(test, script, folder)
    need("WARNING" not in shown, shown[-1500:])
    return shown


def broker_on(test: Any, node: str) -> str:
    return str(next(pod["metadata"]["name"] for pod in test.queue.brokers() if at(pod, "spec", "nodeName") == node))


def is_reported_down(test: Any, broker: str) -> bool:
    pods = test.kube.list("pods", "app.kubernetes.io/component=operator")
    sample = 'rustqueue_operator_broker_down{queue="rustqueue",broker="%s"} 1' % broker
    return any(sample in test.kube.http("pods/%s:8080" % pod["metadata"]["name"], "/metrics", check=False)
               for pod in pods if at(pod, "spec", "nodeName") not in test.dead)


def need_one_loss(test: Any, broker: str, operation: object) -> None:
    status, degraded = test.queue.status(), test.queue.condition("Degraded")
    need(degraded["status"] == "True" and broker in degraded["message"], str(degraded))
    need(status["currentOperation"] == operation, "an operation was opened: %s" % status["currentOperation"])
    need((status["readyBrokers"], status["desiredBrokers"]) == (2, 3), "%(readyBrokers)d of %(desiredBrokers)d: %(message)s" % status)
    need(is_reported_down(test, broker), "the operator's metric does not name it")


def install_as_printed(test: Any, more_flags: str = "") -> str:
    """With a fixed count, as the checklist advises, so that the fourth Node can be a spare. Returns the chart's notes."""
    version = (ROOT / "version.txt").read_text().strip()
    for name in ("rustqueue", "rustqueue-operator"):
        pushed = test.images.folder / ("pushed-%s.tar" % name)
        run(ARCHIVE, pushed, "registry.example/%s:%s" % (name, version), "--base", test.images.folder / (name + ".tar"))
        for node in test.nodes:
            test.machine.load(node, pushed)
    test.clients.start("worker-3")
    # The Nodes have the images already, because there is no registry.
    script = block(GUIDE, "skopeo").replace("--create-namespace", "--create-namespace --set queue.replicas=3 " + more_flags)
    notes = paste(test, "skopeo() { :; }; k8s/images/build() { :; }\n" + script).partition("NOTES:\n")[2]
    test.queue.settled(3)
    return notes


@row("L1", "the manual installs three Brokers, and its notes fit on a screen", machine=True)
def install(test: Any) -> None:
    notes = install_as_printed(test)
    need(0 < len(notes.splitlines()) <= 24, notes)
    test.dead = set()
    need(test.kube.run("get", "rustqueue").split()[4:6] == ["AGE", "MESSAGE"], test.kube.run("get", "rustqueue"))


@row("L2", "a dead Node is named and opens no rollout, and the recipe moves its Broker with its messages", machine=True)
def dead_node(test: Any) -> None:
    broker, operation = broker_on(test, "worker-2"), test.queue.status()["currentOperation"]
    bodies = backlog_on(test, broker, "waiting")
    test.label("worker-4", ELIGIBLE + "=true")
    test.machine.node("stop", "worker-2")
    test.dead.add("worker-2")
    until("Degraded names the Node", lambda: "worker-2" in test.queue.condition("Degraded")["message"], 120, 1)
    until("its Pod is not ready", lambda: test.queue.status()["readyBrokers"] == 2, 60, 1)
    need_one_loss(test, broker, operation)
    need("on Node worker-2" in (said := ctl(test, "doctor", "--proxied")[1]), said)
    began = time.monotonic()
    paste(test, block(GUIDE, "out-of-service"))
    test.note("Ready after %.0f s" % (time.monotonic() - began))
    need(test.queue.condition("Degraded")["status"] == "False", str(test.queue.condition("Degraded")))
    consume(test, "waiting", bodies)


@row("L3", "the deletion of a dead Node costs no second Broker", machine=True)
def deleted_node(test: Any) -> None:
    test.kube.run("delete", "node", "worker-2")
    broker, operation = broker_on(test, "worker-1"), test.queue.status()["currentOperation"]
    test.machine.node("stop", "worker-1")
    test.dead.add("worker-1")
    test.kube.run("delete", "node", "worker-1")
    until("its new Pod has no Node", lambda: "Unschedulable" in test.queue.status()["message"], 180, 1)
    time.sleep(20)
    need_one_loss(test, broker, operation)
    for node in sorted(test.dead):
        test.machine.node("start", node)
        until("%s is back" % node, lambda node=node: test.kube.get("node", node), 120, 1)
        test.label(node, ELIGIBLE + "=true")
    test.dead.clear()
    test.queue.settled(3)
    need(not any("drain enabled=true" in test.kube.run("logs", name) for name in BROKERS), "a Broker was drained")


@row("L4", "one value adds a Broker, and removes it", machine=True)
def scaled(test: Any) -> None:
    for brokers in (4, 3):
        paste(test, block(GUIDE, "queue.replicas=4").replace("=4", "=%d" % brokers))
        test.queue.settled(brokers)


@row("L5", "the security recipe runs, with a new user for helm test", machine=True)
def secured(test: Any) -> None:
    users, certificates, secure, new_user, helm_test = blocks(SECURITY)[:5]
    said = paste(test, users + certificates + secure)
    need("is not responding" not in said and "to start again" in said, said)
    test.rolled_out()
    before = test.queue.uids()
    paste(test, new_user, "credentials")
    version = at(test.kube.get("secret", "rustqueue-users"), "metadata", "resourceVersion")
    need("version %s " % version in (applied := test.queue.condition("UsersApplied"))["message"], str(applied))
    paste(test, helm_test, "credentials")
    need(test.queue.uids() == before, "a Broker was replaced")


def issue(test: Any, spec: dict[str, Any], ca: str) -> None:
    """Writes the Secret of a Certificate as cert-manager does for an issuer that gives no ca.crt."""
    folder = clone(test)
    names = ["-CA", ca + ".pem", "-CAkey", ca + ".key", "-addext", "basicConstraints=CA:FALSE", "-addext",
             "subjectAltName=" + ",".join("DNS:" + name for name in spec.get("dnsNames", []))]
    name = ca if spec.get("isCA") else spec["secretName"]
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=" + name,
                    "-keyout", name + ".key", "-out", name + ".pem", *([] if spec.get("isCA") else names)], cwd=folder, check=True, capture_output=True)
    data = {key: base64.b64encode((folder / (name + suffix)).read_bytes()).decode() for key, suffix in (("tls.crt", ".pem"), ("tls.key", ".key"))}
    if test.kube.get("secret", spec["secretName"]):
        test.kube.patch("secret", spec["secretName"], {"data": {**data, "ca.crt": None}})
    else:
        test.kube.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": spec["secretName"]}, "data": data})


@row("L6", "the example for cert-manager survives a change of the CA, with the proxy's certificate first", machine=True)
def another_ca(test: Any) -> None:
    specs = test.kube.run("label", "--local", "-f", str(ROOT / "k8s" / "cert-manager.yaml"), "read=true", "-o", 'jsonpath={.spec}{"\\n"}')
    ca, of_brokers, of_proxy = (spec for spec in map(json.loads, specs.splitlines()) if "secretName" in spec)
    for certificate in (ca, of_brokers, of_proxy):
        issue(test, certificate, "first")
    # The first two commands need cert-manager itself.
    paste(test, block("docs/operations/tls.md", "cert-manager.yaml").split("\n", 2)[2] + "rustqueuectl rollout status -n prod")
    issue(test, ca, "second")
    paste(test, "cat second.pem >>trust.pem\n"
                "kubectl create configmap rustqueue-trust -n prod --from-file=trust.pem --dry-run=client -o yaml | kubectl replace -f -\n"
                "kubectl create secret generic both -n prod --from-file=ca.crt=trust.pem,auth=credentials/soak.secret")
    test.rolled_out()
    time.sleep(120)
    ledger = Ledger(test.kube, rate=20)
    ledger.start("worker-3", "both", ["--tls-ca=/secret/ca.crt", "--auth-secret-file=/secret/auth"])
    test.clients.write("second.pem", (clone(test) / "second.pem").read_text())
    publish = ("timeout 3 go-client steady --tcp rustqueue-proxy:4150 --topic orders --tls-ca second.pem --auth-secret %s 2>&1 || true"
               % (clone(test) / "credentials" / "shop.secret").read_text().strip())
    issue(test, of_proxy, "second")
    until("a new producer gets from the new CA to the old one", lambda: test.clients.shell(publish).startswith("orders."), 180, 3)
    issue(test, of_brokers, "second")
    paste(test, "rustqueuectl rollout status -n prod")
    until("every proxy has the new CA", lambda: test.clients.shell(publish).startswith("orders."), 60, 3)
    report = ledger.finish()
    test.note("%(acknowledged)d acknowledged, %(missing)d missing, %(first_attempt_errors)d first-attempt errors" % report)
    need(report["first_attempt_errors"] == 0, test.notes())
