"""What happens to operators on the clusters that people really have. Each row installs what it needs, and has a ledger of its own."""
import contextlib, io, subprocess, tarfile, time

from tests.k8s import webhook
from tests.k8s.base import SMALL, backlog, consume
from tests.k8s.images import MIRROR, NEWER, RELEASED
from tests.k8s.kube import at, need, ready, until
from tests.k8s.multi import BROKERS, ELIGIBLE, node_of, url
from tests.k8s.pods import Ledger
from tests.k8s.rows import row
from tests.support import PREVIOUS_RELEASE, ROOT, alert_rules

OWN = {"queue": {"image": NEWER}, "operator": {"image": {"tag": "newer"}}}
# A Broker is empty only when its bootstrap window has passed.
SHORT_WINDOW = {"bootstrapRetentionSeconds": 15, "maintenanceStartupDelaySeconds": 0}


def clear(test, labelled):
    """No release, no volume, and the label on these Nodes alone."""
    test.installed, test.queue.values = None, {}
    test.queue.run_helm("uninstall", "rustqueue", "--ignore-not-found")
    until("nothing runs", lambda: not test.kube.list("pods", "app.kubernetes.io/instance=rustqueue"), 120, 1)
    test.kube.run("delete", "pvc,lease", "--all")
    test.kube.run("delete", "pv", "--all")
    for node in test.nodes:
        test.label(node, ELIGIBLE + ("=true" if node in labelled else "-"))
    return "%s-%d" % (test.kube.namespace, time.time() % 1e4)


def apply_definitions(test, chart):
    test.kube.run("apply", "--server-side", "--force-conflicts", "-f", str(chart / "crds"))


def released_chart(folder):
    archive = subprocess.run(["git", "-C", ROOT, "archive", PREVIOUS_RELEASE, "helm/rustqueue"], check=True, capture_output=True).stdout
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        files.extractall(folder / "released")
    return folder / "released" / "helm" / "rustqueue"


def three_brokers(test):
    """On local volumes of 8Gi, with the chart's defaults for storage. A row that leaves the cluster healthy passes it on."""
    if getattr(test, "installed", None) != "three":
        test.machine.disks(clear(test, test.nodes[:3]), "8Gi", 8192)
        apply_definitions(test, test.chart)
        test.queue.helm("install", {**OWN, "queue": {"image": NEWER, "storageSize": "8Gi", **SHORT_WINDOW}}, "--skip-crds")
    test.queue.settled(3)
    test.installed = None


@contextlib.contextmanager
def ledger(test, name, node=None):
    test.rolled_out()
    running = Ledger(test.kube, "ledger-" + name, rate=200)
    running.start(node)
    try:
        yield
        report = running.finish()
        test.note("%d acknowledged, %d missing" % (report["acknowledged"], report["missing"]))
    finally:
        test.kube.run("delete", "pod", running.name, "--wait=false", check=False)


def backlog_on(test, broker, topic):
    bodies = ["%s-%d" % (topic, number) for number in range(100)]
    need(test.clients.ask(url(broker, "/mpub?topic=" + topic), "POST", body="\n".join(bodies))[0] == 200, "%s takes no messages" % broker)
    return bodies


def warned(test, reason):
    """The message of the Warning Event, once the RustQueue is Stalled for the same reason."""
    until("Stalled by " + reason, lambda: test.queue.condition("Stalled").get("reason") == reason, 20)
    return until("an Event " + reason, lambda: next((e["message"] for e in test.kube.list("events") if e["reason"] == reason and e["type"] == "Warning"), None), 20)


def refuses_to_replace(test, broker):
    before = test.queue.uids()
    test.queue.ctl("rollout", "restart")
    message = test.queue.wait("RolloutBlocked")["message"]
    need([name for name, uid in test.queue.uids().items() if before[name] == uid] == [broker], "not exactly %s was left alone: %s" % (broker, message))


@row("N1", "Brokers with volumes of 8Gi get ready with the chart's defaults", machine=True)
def small_volumes(test):
    three_brokers(test)
    with ledger(test, "small"):
        consume(test, "small", backlog(test, "small"))
    test.installed = "three"


@row("N2", "a RustQueue whose names are taken says so, and leaves the objects alone", machine=True)
def collision(test):
    three_brokers(test)
    foreign = [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "shop-proxy"}, "spec": {"selector": {"app": "shop"}, "ports": [{"port": 80}]}},
               {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "shop-config"}, "data": {"colour": "green"}}]

    def versions():
        return [at(test.kube.get(each["kind"], each["metadata"]["name"]), "metadata", "resourceVersion") for each in foreign]
    with ledger(test, "collision"):
        test.kube.apply(*foreign)
        before = versions()
        test.kube.apply({"apiVersion": "rustqueue.io/v1alpha1", "kind": "RustQueue", "metadata": {"name": "shop"}, "spec": {"image": NEWER, "storageClassName": ""}})
        status = until("it is refused", lambda: (now := at(test.kube.get("rustqueue", "shop"), "status", default={})).get("phase") == "ReconcileError" and now)
        need("shop-proxy" in status["message"] and "shop-config" in status["message"], status["message"])
        test.kube.run("delete", "rustqueue", "shop", "--cascade=foreground")
        need(versions() == before, "the objects were changed or deleted")
    test.installed = "three"


@row("N3", "a Broker whose Node lost the label is named at once, and is not replaced until the label is back", machine=True)
def wrong_node(test):
    three_brokers(test)
    wrong, right = node_of(test, BROKERS[0]), node_of(test, BROKERS[2])
    with ledger(test, "label"):
        bodies = backlog_on(test, BROKERS[0], "unlabelled")
        test.label(wrong, ELIGIBLE + "-")
        message = warned(test, "NodeNotEligible")
        need("label node " + wrong in message and "unlabel Node " + right in message, message)
        test.queue.settled(2)
        refuses_to_replace(test, BROKERS[0])
        test.label(wrong, ELIGIBLE + "=true")
        test.queue.steady(3)
        consume(test, "unlabelled", bodies)
    test.installed = "three"


@row("N4", "a PVC that was deleted by mistake is named at once, and its Pod is left alone until the volume is safe", machine=True)
def terminating_claim(test):
    three_brokers(test)
    with ledger(test, "claim"):
        bodies = backlog_on(test, BROKERS[1], "doomed")
        volume = test.kube.get("pvc", "data-" + BROKERS[1])["spec"]["volumeName"]
        test.kube.run("delete", "pvc", "data-" + BROKERS[1], "--wait=false")
        need(volume in warned(test, "ClaimTerminating"), "the PersistentVolume is not named")
        refuses_to_replace(test, BROKERS[1])
        # The steps of the manual.
        test.kube.patch("pv", volume, {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
        test.kube.patch("pv", volume, {"spec": {"claimRef": {"uid": None, "resourceVersion": None}}})
        test.kube.run("delete", "pod", BROKERS[1])
        test.queue.settled(3)
        need(test.kube.get("pvc", "data-" + BROKERS[1])["spec"]["volumeName"] == volume, "it has another volume")
        consume(test, "doomed", bodies)
    test.installed = "three"


def operator_series(test):
    series = {}
    for pod in test.kube.list("pods", "app.kubernetes.io/component=operator"):
        name = pod["metadata"]["name"]
        series |= alert_rules.series_in(test.kube.http("pods/%s:8080" % name, "/metrics"), "try-rustqueue-operator", name)
    return series


@row("N4b", "a reserve that exceeds the volume fails the rollout and fires its alert; the corrected value needs no deleted Pod", machine=True)
def failed_rollout(test):
    def fires(*expected):
        wrong = alert_rules.judge(before, operator_series(test), expected, "45m", "RustQueue(OperatorHasNoLeader|RolloutFailed|NotReady)")
        need(wrong is None, wrong)
        return True
    three_brokers(test)
    before, spec = operator_series(test), test.queue.object()["spec"]
    with ledger(test, "reserve"):
        fires()
        test.queue.set(minFreeBytes=1 << 40, rollout={"timeoutSeconds": 30})
        need("disk pressure" in test.queue.wait("RolloutFailed")["message"], test.queue.status()["message"])
        until("the alert fires", lambda: fires("RustQueueRolloutFailed"), 30)
        test.queue.set(minFreeBytes=spec["minFreeBytes"], rollout={"timeoutSeconds": spec["rollout"]["timeoutSeconds"]})
        test.queue.settled(3)
        until("the alert ends", fires, 30)
    test.installed = "three"


@row("N5", "a mistyped image takes down neither the Console nor a Broker that restarts", machine=True)
def mistyped_image(test):
    three_brokers(test)
    test.queue.helm("upgrade", {"console": {"management": {"enabled": True}}})
    test.queue.settled(3)
    with ledger(test, "typo"):
        test.queue.helm("upgrade", {"queue": {"image": "localhost/rustqueue:typo"}})
        test.queue.wait("PreflightBlocked")
        test.kube.run("delete", "pod", BROKERS[0])
        until("the Broker has its fences and is ready", lambda: test.queue.broker_ready(BROKERS[0]))
        need(any(map(ready, test.kube.list("pods", "app.kubernetes.io/component=console"))), "no Console is ready")


@row("N6", "a cluster is installed and rolled under a webhook that mirrors images and adds a sidecar", machine=True)
def mutated(test):
    test.machine.disks(clear(test, test.nodes[:2]))
    apply_definitions(test, test.chart)
    with webhook.registered(test):
        test.queue.helm("install", {**OWN, "queue": {**SMALL, "image": NEWER}}, "--skip-crds")
        test.queue.settled(2)
        with ledger(test, "webhook"):
            test.queue.ctl("rollout", "restart", "--wait=5m")
            test.queue.settled(2)
        pods = [*test.queue.brokers(), *test.kube.list("pods", "app.kubernetes.io/component=capability-preflight")]
        shapes = [[(each["name"] == "agent") or each["image"] for each in pod["spec"]["containers"]] for pod in pods]
        need(shapes == 3 * [[True, MIRROR + NEWER]], str(shapes))
        log = test.kube.run("logs", "-l", "app.kubernetes.io/component=operator", "--tail=-1")
        need(log.count("creating pods/") == 1, "%d probe Pods were created" % log.count("creating pods/"))


@row("N7", "a Node is replaced as in a surge upgrade, and its Broker moves to the new one unattended", machine=True)
def surge(test):
    spare = test.nodes[2]
    test.machine.network_disks(clear(test, test.nodes[:2]), 3)
    apply_definitions(test, test.chart)
    test.queue.helm("install", {**OWN, "queue": {**SMALL, **SHORT_WINDOW, "image": NEWER, "minBrokers": 2}}, "--skip-crds")
    test.queue.settled(2)
    old, claim = node_of(test, BROKERS[0]), test.kube.get("pvc", "data-" + BROKERS[0])["metadata"]["uid"]
    test.clients.start(spare)
    with ledger(test, "surge", spare):
        bodies = backlog_on(test, BROKERS[0], "moved")
        test.label(spare, ELIGIBLE + "=true")
        test.queue.settled(3)       # the worst case: a further Broker has taken the spare Node
        try:
            test.kube.run("drain", old, "--ignore-daemonsets", "--delete-emptydir-data", "--force", "--timeout=180s")
            test.machine.node("stop", old)
            test.kube.run("delete", "node", old)
            test.queue.settled(2, 480)      # The extra Broker waits five minutes for the evicted one's Channels before it is empty.
            need(node_of(test, BROKERS[0]) == spare, "it runs on " + node_of(test, BROKERS[0]))
            need(test.kube.get("pvc", "data-" + BROKERS[0])["metadata"]["uid"] == claim, "it is another claim")
            consume(test, "moved", bodies)
        finally:
            test.machine.node("start", old)
            until("the Node is back", lambda: test.kube.get("node", old))
            test.kube.run("uncordon", old)
            test.kube.run("wait", "--for=condition=Ready", "node/" + old, "--timeout=120s")


@row("N8", "helm upgrade from the chart and images of the previous release keeps a backlog", machine=True)
def from_release(test):
    chart = released_chart(test.folder)
    for node in test.nodes:
        test.machine.load(node, *test.images.released())
    test.machine.disks(clear(test, test.nodes[:3]))
    apply_definitions(test, chart)
    test.queue.values = {"queue": {**SMALL, "image": RELEASED}, "operator": {"image": {"tag": "released"}}}
    test.queue.run_helm("install", "rustqueue", str(chart), "-f", test.queue.values_file(), "--skip-crds")
    test.queue.settled(3)
    claims = sorted(claim["metadata"]["uid"] for claim in test.kube.list("pvc"))
    with ledger(test, "upgrade"):
        bodies = [body for broker in BROKERS for body in backlog_on(test, broker, "kept-by-" + broker)]
        apply_definitions(test, test.chart)
        test.queue.helm("upgrade", OWN)
        test.kube.run("rollout", "status", "deployment/rustqueue-rustqueue-operator", "--timeout=180s")
        test.queue.settled(3, 420)
        test.rolled_out()
        test.kube.run("rollout", "status", "deployment/rustqueue-console", "--timeout=180s")
        need(test.queue.images_in_use() == {NEWER}, str(test.queue.images_in_use()))
        need(sorted(claim["metadata"]["uid"] for claim in test.kube.list("pvc")) == claims, "the claims are others")
        for broker in BROKERS:
            consume(test, "kept-by-" + broker, [body for body in bodies if broker in body])
