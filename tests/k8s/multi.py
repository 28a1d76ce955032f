"""Three Brokers, and a ledger beside everything that happens to them."""
import base64, json, pathlib, subprocess, time

from tests.k8s import producers
from tests.k8s.base import SMALL, backlog, consume, healthy
from tests.k8s.images import LEVEL_2, NEWER
from tests.k8s.kube import Failed, at, need, ready, until
from tests.k8s.manager import PEERS, Manager, forgetful, kill, reached, record, topics_of
from tests.k8s.rows import Skipped, row

DISK_MEGABYTES = 400      # of each Broker's volume, so that it can be full
BROKERS = "rustqueue-0", "rustqueue-1", "rustqueue-2"
ELIGIBLE = "rustqueue.io/eligible"
# The operator counts no Nodes, and the anti-affinity names a label that no Node has.
SHARED_NODE = {"rbac": {"clusterRead": False}, "queue": {"maxBrokers": 1, "brokerScheduling": {"topologyKey": "example.com/absent"}}}


def node_of(test, broker):
    return test.kube.get("pod", broker)["spec"]["nodeName"]


def url(broker, path):
    return "http://%s.rustqueue-brokers:4151%s" % (broker, path)


def shares_nodes(test):
    """With fewer Nodes than Brokers, as in OrbStack, the values give the number of Brokers instead of the labels."""
    return len(test.nodes) < len(BROKERS)


def resize(test, brokers, nodes, label):
    if shares_nodes(test):
        test.queue.helm("upgrade", {"queue": {"minBrokers": brokers, "maxBrokers": brokers}})
    else:
        for node in nodes:
            test.label(node, ELIGIBLE + label)
    test.queue.settled(brokers)


@row("M1", "a cluster grows with the nodes that are labelled for it")
def grows(test):
    test.kube.run("apply", "--server-side", "-f", str(test.chart / "crds"))
    test.label(test.nodes[0], ELIGIBLE + "=true")
    test.queue.values = {"queue": {**SMALL, "image": LEVEL_2, "maxBrokers": 3}, "operator": {"image": {"tag": "newer"}}}
    test.queue.helm("install", SHARED_NODE if shares_nodes(test) else {}, "--skip-crds")
    test.queue.settled(1)
    resize(test, 3, test.nodes[1:3], "=true")
    need(len(test.kube.list("pvc", "app.kubernetes.io/component=broker")) == 3, "not three claims")
    test.rolled_out()


@row("M2", "evictions leave two Brokers and one operator")
def budgets(test):
    need(at(test.kube.get("pdb", "rustqueue-brokers"), "spec", "minAvailable") == 2, "of the Brokers")
    need(at(test.kube.get("pdb", "rustqueue-rustqueue-operator"), "spec", "minAvailable") == 1, "of the operator")


@row("M3", "larger volumes are asked for, and awaited")
def larger(test):
    storage = test.kube.get("pvc", "data-" + BROKERS[0])["spec"]["storageClassName"]
    if not at(test.kube.get("storageclass", storage), "allowVolumeExpansion"):
        raise Skipped("the class %s expands no volume" % storage)
    test.queue.ctl("storage", "2Gi")
    test.queue.wait("StorageResizing")
    need(test.queue.condition("StorageReady").get("reason") == "StorageResizing", str(test.queue.condition("StorageReady")))
    claims = test.kube.list("pvc", "app.kubernetes.io/component=broker")
    need(all(at(c, "spec", "resources", "requests", "storage") == "2Gi" for c in claims), "not every claim asks for 2Gi")
    if test.machine:        # its volumes have no driver that does this
        for claim in claims:
            test.kube.patch("pv", claim["spec"]["volumeName"], {"spec": {"capacity": {"storage": "2Gi"}}})
            test.kube.patch("pvc", claim["metadata"]["name"], {"status": {"capacity": {"storage": "2Gi"}}}, "--subresource=status")
    test.queue.settled(3)
    need(test.queue.condition("StorageReady")["status"] == "True", str(test.queue.condition("StorageReady")))
    test.queue.values["queue"]["storageSize"] = "2Gi"


@row("M4", "an operation on three Brokers survives a Console that is killed when exactly one has done it")
def one_of_three(test):
    test.queue.helm("upgrade", {"console": {"management": {"enabled": True}, "allowedFrom": PEERS}})
    test.queue.settled(3)
    for broker in BROKERS:
        need(test.clients.ask(url(broker, "/topic/create?topic=shared"), "POST", test.queue.token("admin-token"))[0] == 200, "%s makes no Topic" % broker)
    until("all three own the Topic", lambda: at(record(test, "shared"), "spec", "owners") == list(BROKERS))

    def done_by():
        return [broker for broker in BROKERS if "everywhere" in topics_of(test, broker)["shared"]["channels"]]
    manager = Manager(test).unlocked()
    with forgetful(test):
        manager.change("create", "shared", "everywhere")
        until("one has made the Channel", done_by)
        kill(test)
        need(len(done_by()) == 1 and record(test, "shared", "everywhere")["spec"]["phase"] == "PREPARING", "made by %s" % done_by())
    reached(test, "ACTIVE", "shared", "everywhere")
    need(done_by() == list(BROKERS), "made by %s" % done_by())


@row("M4b", "management is taken back from three Brokers")
def observed_only(test):
    test.queue.helm("upgrade", {"console": {"management": {"enabled": False}}})
    test.queue.settled(3)
    for broker in BROKERS:
        need(test.clients.ask(url(broker, "/v1/manage/topics/create"), "POST", test.queue.token("console-token"), "{}")[0] == 404, "%s has its routes still" % broker)


@row("M5", "the head of a Broker is short")
def head(test):
    status, answer = test.clients.ask(url(BROKERS[0], "/v1/observe/head"), token=test.queue.token("console-token"))
    need(status == 200 and "topics" not in answer, "%d %s" % (status, str(answer)[:300]))
    need(at(answer, "delivery", "inflight_bytes", default=answer.get("delivery_inflight_bytes", 0)) == 0, str(answer)[:300])


@row("M6", "who drains a Broker by hand gets it frozen, and the operator takes it back into service")
def drained_by_hand(test):
    token = test.queue.token("admin-token")
    status, answer = test.clients.ask(url(BROKERS[0], "/v1/drain"), "POST", token, '{"enabled": true, "freeze_deliveries": true}')
    need(status == 200 and answer["draining"] and answer["delivery_frozen"], "%d %s" % (status, answer))
    test.clients.ask(url(BROKERS[0], "/v1/drain"), "POST", token, '{"enabled": false}')
    until("it serves again", lambda: test.clients.ask(url(BROKERS[0], "/v1/health"))[0] == 200, 60)
    test.queue.settled(3)


@row("M7", "a token that changes without an operator is taken by running Brokers; with one they are replaced")
def token_rotated(test):
    operator, old = "deployment/rustqueue-rustqueue-operator", test.queue.token("admin-token")
    test.kube.run("scale", operator, "--replicas=0")
    new, before, revisions = "another-token-of-32-characters-01", test.queue.uids(), test.queue.revisions()
    test.kube.patch("secret", "rustqueue-auth", {"data": {"admin-token": base64.b64encode(new.encode()).decode()}})
    def status_of(broker, token):
        return test.clients.ask(url(broker, "/v1/drain"), "POST", token, '{"enabled": false}')[0]
    for broker in BROKERS:
        until("%s takes the new token alone" % broker, lambda at=broker: status_of(at, new) == 200 and status_of(at, old) == 401, 180, 2)
    need(test.queue.uids() == before, "Brokers were replaced without an operator")
    test.kube.run("scale", operator, "--replicas=2")
    until("all Brokers have one new revision", lambda: len(test.queue.revisions()) == 1 and test.queue.revisions() != revisions, 300)
    test.queue.settled(3)


@row("M0", "a ledger publishes and consumes a thousand messages a second from here on")
def ledger(test):
    spared = node_of(test, BROKERS[2])
    test.clients.start(spared)
    test.ledger.start(spared)


@row("M8", "a Broker is taken out of service for maintenance, and back")
def maintenance(test):
    test.queue.ctl("maintenance", BROKERS[2], "enable", "--wait=3m")
    status = test.queue.wait("Maintenance")
    need(at(status, "currentOperation", "target") == BROKERS[2], str(status.get("currentOperation")))
    test.queue.ctl("maintenance", BROKERS[2], "disable")
    test.queue.settled(3)


@row("M9", "producers spread again, as the proxy ends connections that are old")
def rotation(test):
    test.queue.set(proxyTcpMaxConnectionAgeSeconds=2)
    test.queue.settled(3)  # Until the operator has written the DaemonSet, its previous rollout counts as complete.
    test.rolled_out()
    pods = [pod for pod in test.kube.list("pods", "app.kubernetes.io/component=proxy") if ready(pod)]
    test.clients.run("go-client", "produce", "--tcp", "rustqueue-proxy:4150", "--topic", "rotation", "--ledger", "/tmp/rotation", "--count", "3000")
    until("connections were rotated", lambda: sum(test.kube.metric("pods/%s:4151" % pod["metadata"]["name"], "rustqueue_proxy_tcp_connection_rotations_total") or 0
                                                  for pod in pods) > 0, 60)
    sent = test.clients.run("cat", "/tmp/rotation").split()
    consume(test, "rotation", sent)
    test.queue.set(proxyTcpMaxConnectionAgeSeconds=300)


@row("M10", "a storage level that the Brokers cannot write is refused, and nobody is touched")
def level_refused(test):
    before = test.queue.uids()
    test.queue.set(storageFeatureLevel=3)
    test.note(test.queue.wait("PreflightBlocked")["message"])
    test.queue.set(storageFeatureLevel=None)
    test.queue.settled(3)
    need(test.queue.uids() == before, "Brokers were replaced")


@row("M11", "a new image reaches one Broker, and waits there for approval")
def canary(test):
    bodies = backlog(test, "canary")
    test.queue.helm("upgrade", {"queue": {"image": NEWER, "rollout": {"requireCanaryApproval": True}}})
    test.queue.wait("RolloutAwaitingApproval")
    images = sorted(pod["spec"]["containers"][0]["image"] for pod in test.queue.brokers())
    need(images == [LEVEL_2, LEVEL_2, NEWER], str(images))
    token = test.queue.token("registry-token")
    levels = [test.clients.ask(url(broker, "/v1/capabilities"), token=token)[1]["binary"]["maximum_writer_feature_level"] for broker in BROKERS]
    need(levels == [2, 2, 4], "the programs do not differ: they write up to the levels %s" % levels)
    consume(test, "canary", bodies)


def leader(test):
    return at(test.kube.get("lease", "rustqueue-operator-leader"), "spec", "holderIdentity")


@row("M12", "another operator leads when the Pod of the leading one is deleted")
def other_leader(test):
    before, began = leader(test), time.monotonic()
    test.kube.run("delete", "pod", before, "--wait=false")
    until("another one leads", lambda: leader(test) not in ("", None, before), 90)
    test.note("after %.0f s" % (time.monotonic() - began))
    need(test.queue.status()["phase"] == "RolloutAwaitingApproval", test.queue.status()["phase"])


@row("M13", "an approved rollout replaces the others")
def approved(test):
    test.queue.ctl("rollout", "approve")
    test.queue.settled(3)
    need(test.queue.images_in_use() == {NEWER}, str(test.queue.images_in_use()))
    test.queue.helm("upgrade", {"queue": {"rollout": {"requireCanaryApproval": False}}})
    test.queue.settled(3)


@row("M14", "storage level 3 is switched on")
def level(test):
    test.queue.helm("upgrade", {"queue": {"storageFeatureLevel": 3}})
    test.queue.wait("Ready", activeStorageFeatureLevel=3, readyBrokers=3)


@row("M15", "a rollback to an image that cannot read what is stored is refused")
def rollback_refused(test):
    before = test.queue.uids()
    test.queue.ctl("rollout", "rollback", LEVEL_2)
    test.note(test.queue.wait("PreflightBlocked")["message"])
    test.queue.ctl("rollout", "forward")
    test.queue.settled(3)
    need(test.queue.uids() == before, "Brokers were replaced")


@row("M16", "the status remembers operations, and metrics are there")
def history(test):
    need(test.queue.status()["operationHistory"], "no history")
    discovery, proxy = (next(pod["metadata"]["name"] for pod in test.kube.list("pods", "app.kubernetes.io/component=" + of) if ready(pod)) for of in ("discovery", "proxy"))
    for target, names in {"%s:4151" % BROKERS[0]: ("rustqueue_storage_fsync_duration_seconds_count", "rustqueue_delivery_inflight_bytes"),
                          proxy + ":4151": ("rustqueue_proxy_backend_duration_seconds_count", "rustqueue_proxy_tcp_connection_rotations_total"),
                          discovery + ":4161": ("rustqueue_discovery_registry_poll_duration_seconds_count", "rustqueue_discovery_endpoint_slice_timeouts_total")}.items():
        for name in names:
            need(test.kube.metric("pods/" + target, name) is not None, "%s has no %s" % (target, name))


@row("M17", "three Brokers are replaced under a thousand messages a second, and no producer notices")
def rollout_under_load(test):
    with producers.unnoticed(test):
        test.queue.ctl("rollout", "restart", "--wait=5m")
        test.queue.settled(3)


@row("M17b", "the registry token is rotated, and no producer notices")
def registry_token(test):
    producers.registry_token_rotation(test)


@row("M17c", "discovery and proxy Pods are replaced: TCP clients reconnect, and every forwarded publish is answered first")
def replaced_proxy(test):
    producers.replaced_proxy(test)


@row("M18", "a Broker is emptied and removed with its node's label, and comes back with its claim")
def shrinks(test):
    claim = test.kube.get("pvc", "data-" + BROKERS[2])["metadata"]["uid"]
    node = node_of(test, BROKERS[2])
    resize(test, 2, [node], "-")
    need(test.queue.status()["orphanedPvcs"] == ["data-" + BROKERS[2]], str(test.queue.status()["orphanedPvcs"]))
    resize(test, 3, [node], "=true")
    need(test.kube.get("pvc", "data-" + BROKERS[2])["metadata"]["uid"] == claim, "it is another claim")


@row("M19", "Brokers offer TLS, all use a new certificate soon after it is there, and no producer notices")
def certificate(test):
    def make(days):
        files = {name: str(test.folder / name) for name in ("tls.crt", "tls.key")}
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", str(days), "-subj", "/CN=rustqueue",
                        "-out", files["tls.crt"], "-keyout", files["tls.key"]], check=True, capture_output=True)
        return {name: base64.b64encode(pathlib.Path(file).read_bytes()).decode() for name, file in files.items()}
    test.kube.apply({"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls", "metadata": {"name": "queue-tls"}, "data": make(30)})
    test.queue.helm("upgrade", {"queue": {"clientTlsSecretName": "queue-tls"}})
    test.queue.settled(3)
    expiry = "rustqueue_tls_certificate_expiry_timestamp_seconds"
    before = {broker: test.kube.metric("pods/%s:4151" % broker, expiry) for broker in BROKERS}
    need(all(before.values()), str(before))
    with producers.unnoticed(test):
        test.kube.patch("secret", "queue-tls", {"data": make(90)})
        until("every Broker has the new certificate", lambda: all((test.kube.metric("pods/%s:4151" % broker, expiry) or 0) > before[broker] + 86400 for broker in BROKERS), 300, 2)
        test.queue.settled(3)


def lost(test, name, break_it, mend_it, seconds=120):
    """A node is lost while the ledger runs: its Broker is missed, nobody else is touched, and all are back afterwards."""
    node = node_of(test, name)
    others = {broker: uid for broker, uid in test.queue.uids().items() if broker != name}
    break_it(node)
    try:
        until("the Broker is missed", lambda: test.queue.condition("BrokersAvailable").get("status") == "False", seconds)
        test.note(test.queue.condition("BrokersAvailable")["message"][:120])
    finally:
        mend_it(node)
    test.queue.steady(3)
    need({broker: uid for broker, uid in test.queue.uids().items() if broker != name} == others, "another Broker was touched")


@row("M20", "a node loses its power", machine=True)
def power(test):
    lost(test, BROKERS[1], lambda node: test.machine.node("stop", node), lambda node: test.machine.node("start", node))


@row("M21", "a node loses its network", machine=True)
def cable(test):
    lost(test, BROKERS[0], lambda node: test.machine.node("cut", node), lambda node: test.machine.node("join", node))


@row("M22", "the API server is down for three minutes, and no producer notices", machine=True)
def api_server(test):
    before = test.queue.uids()
    producers.api_server_outage(test)
    need(test.queue.uids() == before, "Brokers were replaced")


@row("M23", "the disk of one Broker is full; publishes go to the others until there is room again", machine=True)
def disk_full(test):
    volume = test.kube.get("pv", test.kube.get("pvc", "data-" + BROKERS[0])["spec"]["volumeName"])
    path, node = volume["spec"]["local"]["path"], node_of(test, BROKERS[0])
    test.machine.node("enter", node, "sh", "-c", "dd if=/dev/zero of=%s/filler bs=1M 2>/dev/null; true" % path)
    try:
        until("it refuses publishes", lambda: test.kube.metric("pods/%s:4151" % BROKERS[0], "rustqueue_disk_pressure") == 1, 60)
        for _ in range(20):
            backlog(test, "elsewhere", 3)
    finally:
        test.machine.node("enter", node, "rm", "-f", path + "/filler")
    until("it takes publishes again", lambda: test.kube.metric("pods/%s:4151" % BROKERS[0], "rustqueue_disk_pressure") == 0, 60)
    test.queue.settled(3)


@row("M24", "helm upgrade and rollback of a configuration")
def upgrade_and_back(test):
    test.queue.helm("upgrade", {"queue": {"maxTopics": 5000}})
    test.queue.settled(3)
    test.queue.roll_back({"queue": {"maxTopics": 10000}})
    test.queue.settled(3)
    healthy(test)


@row("M25", "nothing that was acknowledged is missing")
def nothing_missing(test):
    report = test.ledger.finish()
    test.note(json.dumps({name: report[name] for name in ("acknowledged", "consumed_unique", "duplicate", "missing", "unconfirmed_consumed", "publish_errors", "first_attempt_errors", "longest_silence_ms")}))


@row("M26", "an uninstalled chart leaves its volumes, and another installation finds their messages")
def reinstalled(test):
    bodies = backlog(test, "reinstalled", 300)
    test.queue.run_helm("uninstall", "rustqueue", "--wait")
    until("nothing runs", lambda: not test.kube.list("pods", "app.kubernetes.io/instance=rustqueue"), 120)
    test.queue.helm("install")
    test.queue.settled(3)
    healthy(test)
    consume(test, "reinstalled", bodies)
    if test.kube.list("pvc", "app.kubernetes.io/component=broker") == []:
        raise Failed("the claims are gone")
