"""What the status and `doctor` say about full disks and failed changes, and whom the NetworkPolicies admit."""
import contextlib, json, subprocess, time
from typing import Any

from tests.ctl.world import RIGHTS_NEEDED
from tests.k8s import lost, pull
from tests.k8s.kube import Failed, at, need, until
from tests.k8s.multi import BROKERS, ELIGIBLE
from tests.k8s.policies import CONTROL_PLANE, EVERYBODY, FAR_NAMESPACE, LOGIN, NEAR, PORTS, Callers
from tests.k8s.rows import row

DISK_MEGABYTES = 2048  # The volumes claim to have half of that until they are expanded.
TIMEOUT_SECONDS = 20  # of a rollout, where one must not open or has to fail


def upgrade(test: Any, *flags: str) -> None:
    test.queue.run_helm("upgrade", "rustqueue", str(test.chart), "--reuse-values", *flags)


def set_timeout(test: Any, seconds: int) -> None:
    test.queue.set(rollout={"timeoutSeconds": seconds})


def doctor(test: Any) -> tuple[int, dict[str, str]]:
    """Its exit status, and the details of its findings by code."""
    context = ["--context", test.kube.context] if test.kube.context else []
    done = subprocess.run([test.queue.program, *context, "-n", test.kube.namespace, "doctor", "--proxied", "--interval", "1s", "-o", "json"],
                          capture_output=True, text=True, stdin=subprocess.DEVNULL)
    need(done.stdout, done.stderr)
    return done.returncode, {finding["code"]: finding["detail"] for finding in json.loads(done.stdout)["findings"]}


def publishes(test: Any) -> bool:
    return pull.post(test, "/pub?topic=orders", "hello")[0] == 200


def need_full(test: Any, ready: int) -> bool:
    status, degraded = test.queue.status(), test.queue.condition("Degraded")
    need((status["phase"], status["readyBrokers"]) == ("Preflight", ready), "%(phase)s with %(readyBrokers)d ready: %(message)s" % status)
    need((degraded["status"], degraded["reason"]) == ("True", "DiskPressure"), str(degraded))
    need(all(broker in degraded["message"] for broker in BROKERS), str(degraded))
    return True


def need_whole_snapshot(test: Any) -> bool:
    status, snapshot = test.clients.ask("http://rustqueue-console:4180/api/v1/snapshot")
    need(status == 200 and snapshot["complete"] and len(snapshot["brokers"]) == 4, json.dumps(snapshot)[:600])
    return True


def expand(test: Any, broker: str) -> None:
    """Stands in for a storage driver. The filler gives up the added gigabyte, since resize2fs needs a capability that containers lack."""
    def asks_for_more() -> bool:
        return bool(at(test.kube.get("pvc", "data-" + broker), "spec", "resources", "requests", "storage") == "2Gi")
    until(f"the claim of {broker} asks for 2Gi", asks_for_more, 30, 1)
    if broker in test.fillers:
        node, path = test.fillers[broker]
        test.machine.node("enter", node, "truncate", "--size=-1G", path)
    test.kube.patch("pv", test.kube.get("pvc", "data-" + broker)["spec"]["volumeName"], {"spec": {"capacity": {"storage": "2Gi"}}})
    test.kube.patch("pvc", "data-" + broker, {"status": {"capacity": {"storage": "2Gi"}}}, "--subresource=status")


@row("F1", "the manual's installation has no finding", machine=True)
def install(test: Any) -> None:
    lost.install_as_printed(test, "--set queue.storageSize=1Gi")
    test.rolled_out()
    until("doctor finds nothing", lambda: doctor(test) == (0, {}), 60, 2)
    test.full = test.cleanup.enter_context(contextlib.ExitStack())


def laptop_config(test: Any) -> str:
    """The kubeconfig of an account that has only the permissions in the manual's table."""
    rules = [{"apiGroups": [group], "resources": [resource], "verbs": verbs} for group, resource, verbs in RIGHTS_NEEDED]
    test.kube.apply({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "laptop"}, "rules": rules})
    test.kube.run("create", "serviceaccount", "laptop")
    test.kube.run("create", "rolebinding", "laptop", "--role=laptop", f"--serviceaccount={test.kube.namespace}:laptop")
    config = json.loads(test.kube.run("config", "view", "--minify", "--flatten", "-o", "json"))
    config["users"][0]["user"] = {"token": test.kube.run("create", "token", "laptop").strip()}
    path = test.folder / "laptop.json"
    path.write_text(json.dumps(config))
    return str(path)


@row("F1b", "rustqueuectl works from a laptop, although the default policy keeps the API server from the Brokers", machine=True)
def laptop(test: Any) -> None:
    def is_blocked() -> bool:
        path = f"/api/v1/namespaces/{test.kube.namespace}/pods/{BROKERS[0]}:4151/proxy/ping"
        return "OK" not in test.kube.run("get", "--request-timeout=5s", "--raw", path, check=False)
    until("pods/proxy is blocked", is_blocked, 60, 1)
    flags = ["--kubeconfig", laptop_config(test), "-n", test.kube.namespace, "--proxied"]

    def ctl(*words: str, stdin: str = "", status: int = 0) -> str:
        done = subprocess.run([test.queue.program, *words, *flags], input=stdin, capture_output=True, text=True)
        need(done.returncode == status, f"{words}: {done.returncode} {done.stderr[-600:]}")
        return done.stderr if status else done.stdout
    ctl("topic", "create", "jobs")
    ctl("channel", "create", "jobs", "work")
    bodies = ["first", "".join(map(str, range(400_000))), "last"]
    ctl("pub", "jobs", stdin="\n".join(bodies))
    need(sorted(ctl("peek", "jobs", "work", "--raw").split()) == sorted(bodies), "other bodies came back")
    need(ctl("scrub").count('"status":"ok"') == 3, "a Broker was not scrubbed")
    ctl("topic", "configure", "jobs", "--ttl", "1h", "--yes")
    message = json.loads(ctl("peek", "jobs", "work", "--body-bytes", "1", "-o", "json"))["messages"][0]
    need("409 E_TTL_TOPIC" in (said := ctl("dead-letters", "move", "jobs", "work", message["id"], status=1)), said)
    ctl("topic", "empty", "jobs", "--yes")
    ctl("topic", "delete", "jobs", "--yes")


@row("F1c", "neither a failed --wait nor --set loses values unasked, and the chart's advice works", machine=True)
def lost_values(test: Any) -> None:
    def attempt(*flags: str) -> str:
        try:
            test.queue.run_helm("upgrade", "rustqueue", str(test.chart), "--reset-then-reuse-values", *flags)
        except Failed as failure:
            return str(failure)
        return ""
    peers = "queue.networkPolicy.extraFrom"
    never_ready = ("--set", "console.image=missing:1", "--wait", "--timeout=3s")
    said = attempt("--set-json", f"{peers}={json.dumps([FAR_NAMESPACE])}", "--set", "queue.rollout.quiesceTimeoutSeconds=30", *never_ready)
    need(json.loads(test.queue.run_helm("history", "rustqueue", "-o", "json"))[-1]["status"] == "failed", said)
    said = attempt("--set", "queue.rollout.timeoutSeconds=700")
    need("takes back the last change of spec.networkPolicy.extraFrom, spec.rollout.quiesceTimeoutSeconds, and removes" in said, said)
    advice = said.partition("`helm ")[2].partition(" >current.yaml`")[0]
    (current := test.folder / "current.yaml").write_text(test.queue.run_helm(*advice.split()))
    need(not (said := attempt("-f", str(current), "--set", "console.image=")), said)
    need(at(test.queue.object(), "spec", "networkPolicy", "extraFrom") == [FAR_NAMESPACE], "the peer is gone")
    need("from " + peers in (said := attempt("--set", f"{peers}[0].ipBlock.cidr=192.0.2.1/32")), said)
    need(not (said := attempt("--set-json", f"{peers}=[]", *test.queue.confirmation())), said)
    test.queue.settled(3)


@row("F2", "a full cluster is Degraded and opens no rollout, and doctor names the cause once", machine=True)
def full_cluster(test: Any) -> None:
    set_timeout(test, TIMEOUT_SECONDS)
    operation = test.queue.settled(3)["currentOperation"]
    test.fillers = test.full.enter_context(pull.full_disks(test))
    until("the status names every disk", lambda: need_full(test, 0), 30, 1)
    time.sleep(TIMEOUT_SECONDS + 10)
    need_full(test, 0)
    need((now := test.queue.status()["currentOperation"]) == operation, f"an operation was opened: {now}")
    need(not publishes(test), "a full cluster takes a publish")
    status, findings = doctor(test)
    need(status == 1 and "disk_pressure" in findings and "cluster_not_ready" not in findings, str(findings))
    set_timeout(test, 600)


@row("F3", "a Broker is added to the full cluster, and takes publishes", machine=True)
def add_broker(test: Any) -> None:
    test.label("worker-4", ELIGIBLE + "=true")
    upgrade(test, "--set", "queue.replicas=4")
    until("the new Broker is ready", lambda: need_full(test, 1), 180, 1)
    until("the proxy takes a publish", lambda: publishes(test), 60, 1)
    need(pull.receive_and_finish(test) == "hello", "another message came")


@row("F4", "larger volumes end the disk pressure, and no Broker restarts", machine=True)
def grow_volumes(test: Any) -> None:
    with test.full:
        before = test.queue.uids()
        test.queue.set(storageSize="2Gi")
        test.queue.wait("StorageResizing", 60)
        for broker in before:
            expand(test, broker)
        test.queue.settled(4, 120)
        need(test.queue.condition("Degraded")["status"] == "False", str(test.queue.condition("Degraded")))
        need(test.queue.uids() == before, "a Broker was replaced")


@row("F5", "doctor names a failed rollout, until it is retried", machine=True)
def failed_rollout(test: Any) -> None:
    set_timeout(test, TIMEOUT_SECONDS)  # Each of four Brokers is drained for five seconds.
    test.queue.ctl("rollout", "restart")
    test.queue.wait("RolloutFailed", 180, readyBrokers=4)
    status, findings = doctor(test)
    need(status == 1 and "RolloutFailed: not done within" in findings.get("cluster_not_ready", ""), str(findings))
    set_timeout(test, 600)
    test.queue.ctl("rollout", "retry", "--wait=5m")
    need("cluster_not_ready" not in (findings := doctor(test)[1]), str(findings))


@row("F6", "doctor names a quota that stops the operator", machine=True)
def quota(test: Any) -> None:
    test.kube.run("create", "quota", "none", "--hard=services.loadbalancers=0")
    try:
        until("the quota is in force", lambda: test.kube.get("quota", "none").get("status"), 30)
        test.queue.set(proxyService={"type": "LoadBalancer", "sourceRanges": ["203.0.113.0/24"]})
        test.queue.wait("ReconcileError", 60)
        status, findings = doctor(test)
        need(status == 1 and "quota" in findings.get("cluster_not_ready", ""), str(findings))
    finally:
        test.queue.set(proxyService=None)
        test.kube.run("delete", "quota", "none")
    test.queue.settled(4)


def admit(test: Any, policy: dict[str, list[Any]]) -> None:
    upgrade(test, "--set", "queue.storageSize=2Gi", "--set", "queue.minFreeBytes=%d" % test.queue.object()["spec"]["minFreeBytes"],
            "--set-json", "queue.networkPolicy=" + json.dumps(policy), *test.queue.confirmation())
    test.queue.settled(4)


@row("F7", "the queue's namespace is admitted although it denies by default, and another reaches nothing until it is listed", machine=True)
def default_deny(test: Any) -> None:
    test.callers = Callers(test.kube)
    test.callers.start()
    test.kube.apply({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"},
                     "spec": {"podSelector": {}, "policyTypes": ["Ingress"]}})
    # The last port shows that the denial is in force. No policy keeps a Pod from its own address.
    test.note(test.callers.expect({**dict.fromkeys(PORTS, NEAR), "namesake:8080": {"namesake"}}))
    admit(test, {"extraFrom": [CONTROL_PLANE, FAR_NAMESPACE]})
    test.note(test.callers.expect(dict.fromkeys(PORTS, EVERYBODY)))


@row("F8", "with allowedFrom only the listed Pod connects, and the installation works", machine=True)
def allowed_from(test: Any) -> None:
    admit(test, {"allowedFrom": [{"podSelector": {"matchLabels": LOGIN}}], "extraFrom": []})
    test.note(test.callers.expect(dict.fromkeys(PORTS, {"clients"})))
    test.queue.ctl("topics", "--proxied")
    # New Pods have no connection from before the change.
    test.kube.run("delete", "pods", "-l", "app.kubernetes.io/component in (operator,console,discovery,proxy)")
    test.queue.ctl("rollout", "restart", "--wait=6m")
    test.rolled_out()
    test.queue.run_helm("test", "rustqueue")
    until("the proxy takes a publish", lambda: publishes(test), 60, 1)
    need(pull.receive_and_finish(test) == "hello", "another message came")
    until("the Console shows every Broker", lambda: need_whole_snapshot(test), 60, 1)
