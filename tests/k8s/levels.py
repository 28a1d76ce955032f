"""Two installations with the objects of 0.16.0 are upgraded from the previous release under load, and scaled up. One is secured.

Neither gets a higher storage feature level or pulling, and neither loses a job, a client or a protection.
The secured one is then raised to level 4, still under load.
"""
import json, subprocess
from typing import Any

from tests.docs.sandbox import blocks
from tests.k8s import manual
from tests.k8s.brokers import need_level, need_pulling
from tests.k8s.images import NEWER, RELEASED
from tests.k8s.incidents import clear
from tests.k8s.kube import need
from tests.k8s.multi import ELIGIBLE, url
from tests.k8s.pods import Ledger
from tests.k8s.policies import NEAR, PODS, PORTS, Callers
from tests.k8s.rows import row
from tests.k8s.upgrade import add_backlog, install_release, need_rolled_back, paste, policies, runs, start_load

# Short connections take the ledger's publishes to a new Broker soon.
SHORT_CONNECTIONS = {"proxyTcpMaxConnectionAgeSeconds": 5}


def need_old_defaults(test: Any, brokers: int) -> None:
    need_level(test, 1, brokers)
    need_pulling(test, False)


def need_admitted(test: Any, callers: frozenset[str]) -> None:
    test.kube.run("rollout", "status", "deployment/rustqueue-console", "--timeout=180s")
    test.callers.expect(dict.fromkeys(PORTS, callers))


def leave_a_volume(test: Any) -> None:
    """A third Broker's bound PVC of which the status has no record, as after an old scale-down. V3 gives it its first data."""
    claim = test.kube.get("pvc", "data-rustqueue-0")
    test.kube.apply({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                     "metadata": {"name": "data-rustqueue-2", "labels": claim["metadata"]["labels"]},
                     "spec": {**claim["spec"], "volumeName": "%s-%s" % (test.kube.namespace, test.nodes[2])}})
    test.queue.wait("Ready", orphanedPvcs=["data-rustqueue-2"])


@row("V1", "the previous release runs two Brokers with the defaults that it has kept", machine=True)
def install(test: Any) -> None:
    install_release(test, 2, SHORT_CONNECTIONS, is_older=True)
    test.policies_before = policies(test)
    start_load(test)
    test.callers = Callers(test.kube)
    test.callers.start()
    leave_a_volume(test)
    need_old_defaults(test, 2)


@row("V2", "it is upgraded with its old CRDs, beside a retained volume, and it is never Stalled", machine=True)
def upgraded(test: Any) -> None:
    # A watch may end, and the next one begins with the present state.
    line = r'jsonpath={.status.conditions[?(@.type=="Stalled")].reason}{"\n"}'
    follow = 'while sleep 0.1; do kubectl -n "$0" get rustqueues --watch -o "$1"; done'
    watch = subprocess.Popen(["timeout", "1500", "sh", "-c", follow, test.kube.namespace, line], stdout=subprocess.PIPE, text=True)
    try:
        paste(test, "Upgrade on Kubernetes", keeps_crds=True)
        runs(test, NEWER, 2)
    finally:
        watch.terminate()
    reasons = watch.communicate()[0].split()
    need(len(reasons) > 5 and set(reasons) == {"None"}, "Stalled had the reasons %s" % reasons)
    need("data-rustqueue-2" in test.queue.status()["message"], "the status does not name the volume")
    need(policies(test) == test.policies_before, "the policies have changed")
    need_old_defaults(test, 2)


@row("V3", "a third Broker creates its volume at level 1, and has no pulling", machine=True)
def scaled_up(test: Any) -> None:
    test.label(test.nodes[2], ELIGIBLE + "=true")
    runs(test, NEWER)
    add_backlog(test, "new-")
    need_old_defaults(test, 3)


@row("V3b", "every Pod is still admitted, as a condition says, until allowedFrom is stated", machine=True)
def stated(test: Any) -> None:
    need(test.queue.condition("OpenToAllNamespaces").get("status") == "True", str(test.queue.status()["conditions"]))
    need_admitted(test, PODS)
    test.queue.run_helm("upgrade", "rustqueue", str(test.chart), "--reuse-values", "--set-json",
                        "queue.networkPolicy.allowedFrom=" + json.dumps([{"podSelector": {}}]))
    need_admitted(test, NEAR)
    test.queue.settled(3)
    need(test.queue.condition("OpenToAllNamespaces")["status"] == "False", "the condition stays")


@row("V4", "the manual's commands roll all three back, once losing allowedFrom is confirmed, and nothing is missing", machine=True)
def back(test: Any) -> None:
    paste(test, "Roll back on Kubernetes")
    refusal = test.queue.wait("ReconcileError", 120)["message"]
    need("turns off spec.networkPolicy.allowedFrom" in refusal, refusal)
    generation = test.queue.object()["metadata"]["generation"]
    test.kube.run("annotate", "--overwrite", "rustqueue/rustqueue", f"rustqueue.io/confirm-turn-off={generation}")
    need_rolled_back(test)
    need_old_defaults(test, 3)
    need_admitted(test, PODS)


def need_protections(test: Any) -> None:
    """Checks the proxy and every Broker. The user's secret is right, but comes without TLS."""
    secret = (manual.clone(test) / "credentials" / "shop.secret").read_text().strip()
    for http in ("http://rustqueue-proxy:4151", *(url(broker, "") for broker in test.queue.uids())):
        need((status := test.clients.ask(http + "/pub?topic=orders", "POST", body="x")[0]) == 401, "%s: a stranger's publish gets %d" % (http, status))
        tcp = http.removeprefix("http://").replace(":4151", ":4150")
        said = test.clients.shell("timeout 2 go-client steady --tcp %s --topic orders --auth-secret %s 2>&1 || true" % (tcp, secret))
        need(said.startswith("error: ") and "\norders." not in said, "%s without TLS: %s" % (tcp, said[:300]))


@row("V5", "the previous release runs two Brokers with the recipe of the security page", machine=True)
def install_secured(test: Any) -> None:
    test.kube.run("delete", "pod", "namesake")
    test.machine.disks(clear(test, []))
    users, certificates, secure, new_user, helm_test = blocks("docs/operations/security.md")[:5]
    secrets = [line for line in (secure + helm_test).splitlines(keepends=True) if line.startswith("kubectl create secret")]
    manual.paste(test, "".join([users, new_user.splitlines(keepends=True)[0], certificates, *secrets]))
    install_release(test, 2, {**SHORT_CONNECTIONS, "requireCredentials": True, "usersSecretName": "rustqueue-users",
                              "clientTlsSecretName": "rustqueue-tls", "proxyTlsSecretName": "rustqueue-proxy-tls"}, is_older=True)
    test.ledger = Ledger(test.kube, "secured-ledger", rate=200)
    test.ledger.start(secret="rustqueue-test", flags=["--tls-ca=/secret/ca.crt", "--auth-secret-file=/secret/auth"])


@row("V6", "the manual's commands upgrade it, and a third Broker is like the others", machine=True)
def upgraded_secured(test: Any) -> None:
    paste(test, "Upgrade on Kubernetes")
    need("storageFeatureLevel" not in test.queue.object()["spec"], "the spec still has a level")
    test.label(test.nodes[2], ELIGIBLE + "=true")
    runs(test, NEWER)
    need_old_defaults(test, 3)
    need_protections(test)


def need_keyed_publishes(test: Any, status: int) -> None:
    token = test.queue.token("publish-token")
    for http in ("http://rustqueue-proxy:4151", *(url(broker, "") for broker in test.queue.uids())):
        found, said = test.clients.ask(http + "/pub?topic=keyed&key=42", "POST", token, "x")
        need(found == status and (status == 200 or "queue.storageFeatureLevel" in str(said)), "%s: %d %s" % (http, found, said))


@row("V7", "keys are refused until level 4 is switched on, and nothing is missing", machine=True)
def raised(test: Any) -> None:
    need_keyed_publishes(test, 409)
    test.queue.run_helm("upgrade", "rustqueue", str(test.chart), "--reuse-values", "--set", "queue.storageFeatureLevel=4")
    test.queue.wait("Ready", 420, activeStorageFeatureLevel=4, readyBrokers=3)
    need_level(test, 4, 3)
    need_keyed_publishes(test, 200)
    test.note("%(acknowledged)d acknowledged, %(missing)d missing" % test.ledger.finish())


@row("V8", "the previous release takes that level back", machine=True)
def back_at_level_4(test: Any) -> None:
    test.queue.ctl("rollout", "rollback", RELEASED)
    runs(test, RELEASED)
    need_keyed_publishes(test, 200)
    need_pulling(test, False)
