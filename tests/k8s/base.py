"""One Broker, from `helm install` to `helm uninstall`."""
import json, shlex

from tests.docs.sandbox import listing
from tests.k8s import manual
from tests.k8s.brokers import HIGHEST_LEVEL, need_level
from tests.k8s.cluster_under_test import HELM_4
from tests.k8s.images import NEWER, PYTHON, RENAMED
from tests.k8s.kube import Failed, at, need, until
from tests.k8s.manager import HEADER, NAME, PEERS, Manager, forgetful, kill, reached, record, topics_of
from tests.k8s.pods import pod
from tests.k8s.rows import row
from tests.support import PREVIOUS_RELEASE, ROOT

# Unlike the gate, this acceptance must run without the git history. After a release, replace the file:
# git archive --prefix=rustqueue/ --output COMMIT.tgz COMMIT:helm/rustqueue, saved in tests/k8s/released
RELEASED_CHART = ROOT / "tests/k8s/released" / f"{PREVIOUS_RELEASE}.tgz"

BROKER = "http://rustqueue-0.rustqueue-brokers:4151"
SMALL = {"storageSize": "1Gi", "minFreeBytes": 0, "diskHighWatermarkPercent": 99, "diskLowWatermarkPercent": 98, "maintenanceStartupDelaySeconds": 0}


@row("A1", "the chart is installed with only the images set, and its RustQueue gets ready at the highest level")
def install(test):
    test.kube.run("apply", "--server-side", "-f", str(test.chart / "crds"))
    test.kube.wait_for_crds(test.chart / "crds")
    test.label(test.nodes[0], "rustqueue.io/eligible=true")
    disks = {} if test.machine else SMALL   # Those of another cluster may be small or almost full.
    test.queue.helm("install", {"queue": {**disks, "image": NEWER}, "operator": {"image": {"tag": "newer"}}}, "--skip-crds",
                    *["--wait"] * HELM_4)
    need(not HELM_4 or test.queue.condition("Ready").get("status") == "True", "Helm 4 did not wait for the Broker")
    need(test.queue.settled(1)["activeStorageFeatureLevel"] == HIGHEST_LEVEL, str(test.queue.status()))
    if test.machine:
        need_level(test, HIGHEST_LEVEL, 1)
    need(not (replaced := test.kube.run("get", "events", "--field-selector=reason=BrokerReplaced")), replaced)


@row("A1b", "the first message goes through the proxy, and comes by discovery")
def first_message(test):
    def published():
        status, answer = test.clients.ask("http://rustqueue-proxy:4151/pub?topic=greetings", "POST", body="hello")
        need(status == 200, "%d %s" % (status, answer))
        return True
    until("the proxy takes a message", published, 60)
    got = test.clients.run("go-client", "lookup", "--lookup", "rustqueue-discovery:4161", "--topic", "greetings", "--count", "1", seconds=60)
    need("hello" in got, got[-300:])
    test.note("%.0f s after helm install" % test.since("A1"))


@row("A1c", "the README's worker runs in the queue's namespace")
def readme_worker(test):
    program = listing("README.md", "python", "queue.worker").replace("127.0.0.1", "rustqueue-proxy")
    worker = pod("worker", ["/usr/local/bin/python3", "-u", "-c", program])
    worker["spec"]["containers"][0]["image"] = PYTHON
    test.kube.apply(worker)
    until("it prints its job", lambda: "hello again" in test.kube.run("logs", "worker").splitlines(), 60, 1)
    test.kube.run("delete", "pod", "worker", "--wait=false")


@row("A2", "discovery, proxy and Broker run, with a claim for the Broker")
def everything_runs(test):
    test.rolled_out()
    need(test.queue.broker_ready("rustqueue-0"), "rustqueue-0 is not ready")
    if test.machine and test.machine.ipv6:
        addresses = [each["ip"] for one in test.kube.list("pods") for each in at(one, "status", "podIPs", default=[])]
        need(addresses and all(":" in address for address in addresses), "Pods have the addresses %s" % addresses)
        test.note("%d Pods, with IPv6 only" % len(addresses))
    claims = test.kube.list("pvc", "app.kubernetes.io/component=broker")
    need([at(c, "status", "phase") for c in claims] == ["Bound"], "claims: %s" % [c["metadata"]["name"] for c in claims])


@row("A3", "discovery and proxy say that they are well")
def healthy(test):
    for service in ("rustqueue-discovery:4161", "rustqueue-proxy:4151"):
        until(service, lambda at=service: test.clients.ask("http://%s/v1/health" % at)[0] == 200, 60)


@row("A4", "the Console shows one Broker and no message")
def console(test):
    test.kube.run("rollout", "status", "deployment/rustqueue-console", "--timeout=120s")

    def shown():
        status, answer = test.clients.ask("http://rustqueue-console:4180/api/v1/snapshot")
        need(status == 200, "%d %s" % (status, answer))
        need(answer["complete"] and len(answer["brokers"]) == 1, "%d Brokers, complete: %s" % (len(answer["brokers"]), answer["complete"]))
        return answer
    need('"body"' not in json.dumps(until("a complete snapshot", shown, 60)), "it has bodies of messages")
    status, page = test.clients.ask("http://rustqueue-console:4180/")
    need(status == 200 and "<script" in page, "no page: %d" % status)


@row("A5", "the official Go client works with the Broker, and through proxy and discovery")
def official_client(test):
    broker = "rustqueue-0.rustqueue-brokers"
    token = "RUSTQUEUE_ADMIN_TOKEN=" + test.queue.token("admin-token")
    told = test.clients.run("env", token, "go-client", "cases", "--tcp", broker + ":4150", "--http", broker + ":4151", check=False, seconds=600)
    lines = told.splitlines()
    need(len(lines) > 20 and all(line.startswith("ok ") for line in lines), "\n".join(line for line in lines if not line.startswith("ok "))[-500:] or told[-300:])
    test.clients.run("go-client", "produce", "--tcp", "rustqueue-proxy:4150", "--topic", "by-proxy", "--ledger", "/tmp/by-proxy", "--count", "500")
    got = test.clients.run("go-client", "lookup", "--lookup", "rustqueue-discovery:4161", "--topic", "by-proxy", "--count", "500")
    sent = test.clients.run("cat", "/tmp/by-proxy").split()
    need(set(sent) <= set(got.split()), "%d of %d came" % (len(set(sent) & set(got.split())), len(sent)))
    test.note("%d cases" % len(lines))


@row("A6", "the token of the Console reads and does not command")
def console_token(test):
    token = test.queue.token("console-token")
    need(test.clients.ask(BROKER + "/v1/observe", token=token)[0] == 200, "it may not observe")
    need(test.clients.ask(BROKER + "/v1/drain", "POST", token, "{}")[0] == 401, "it may drain")


@row("A6b", "the runbook's commands verify and salvage the Broker's volume")
def repaired(test):
    begin, end = (manual.block("docs/operations/repair.md", words) for words in ("on_volume verify", "k delete pod $POD"))
    context = 'kubectl() { command %s "$@"; }\n' % shlex.join(["kubectl", *test.kube.flags()])
    shown = manual.paste(test, context + begin.replace("NAMESPACE=prod", "NAMESPACE=" + test.kube.namespace) + "on_volume salvage\n" + end)
    need("topic greetings" in shown and "ok: 0 repairs" in shown, shown[-800:])
    until("the Broker is back", lambda: test.queue.broker_ready("rustqueue-0"), 120)
    test.queue.settled(1)


def refused(answer, status, code):
    need(answer[0] == status and at(answer[1], "code") == code, "%d %s instead of %d %s" % (*answer, status, code))


def managed_route(test):
    return test.clients.ask(BROKER + "/v1/manage/topics/create", "POST", test.queue.token("console-token"), "{}")[0]


@row("A7", "a Console without management says so, and its Broker has no routes for it")
def observes_only(test):
    manager = Manager(test)
    status, answer = manager.ask()
    need(status == 200 and answer["enabled"] is False, "%d %s" % (status, answer))
    refused(manager.unlock(), 404, "E_MANAGEMENT_DISABLED")
    need(managed_route(test) == 404, "the Broker has them")


@row("A7b", "helm upgrade switches management on; the lone Broker is replaced, as its owner allows")
def managed(test):
    test.queue.helm("upgrade", {"console": {"management": {"enabled": True, "userHeader": HEADER, "users": [NAME]}, "allowedFrom": PEERS},
                                "queue": {"rollout": {"allowLoneBrokerRestart": True}}})
    test.queue.settled(1)
    test.kube.run("rollout", "status", "deployment/rustqueue-console", "--timeout=120s")
    need(managed_route(test) != 404, "the Broker has no routes for it")
    for name, may in ((NAME, True), ("somebody else", False)):
        status, answer = Manager(test, name).ask()
        need(status == 200 and answer["enabled"] and answer["user"] == name and answer["may_unlock"] is may, "%s: %d %s" % (name, status, answer))
    need(400 <= Manager(test, "somebody else").unlock()[0] < 500, "somebody else may unlock it")


@row("A7c", "requests of other pages, without the page's own token, or made twice are refused")
def gates(test):
    manager = Manager(test)
    refused(manager.unlock(origin="http://elsewhere.example"), 400, "E_ORIGIN")
    change = manager.unlocked().change("create", "managed")
    refused(manager.apply(change), 409, "E_ACTION_TOKEN_EXPIRED")
    refused(Manager(test).apply(change), 401, "E_MANAGEMENT_LOCKED")
    reached(test, "ACTIVE", "managed")


@row("A7d", "a deleted Topic takes no messages until it is made again")
def fenced(test):
    manager = Manager(test).unlocked()
    def publish():
        return test.clients.ask(BROKER + "/pub?topic=managed", "POST", body="hello")
    need(publish()[0] == 200, "it took none before")
    manager.change("delete", "managed")
    reached(test, "TOMBSTONED", "managed")
    status, answer = publish()
    need(status == 409 and "E_TOPIC_TOMBSTONED" in str(answer), "%d %s" % (status, answer))
    manager.change("create", "managed")
    reached(test, "ACTIVE", "managed")
    need(publish()[0] == 200, "it takes none afterwards")


@row("A7e", "what a killed Console had begun is brought to its end")
def resumed(test):
    manager = Manager(test).unlocked()
    with forgetful(test):
        manager.change("create", "resumed")
        until("the Broker has the Topic", lambda: "resumed" in topics_of(test, "rustqueue-0"))
        kill(test)
        need(record(test, "resumed")["spec"]["phase"] == "PREPARING", "it was over before")
    reached(test, "ACTIVE", "resumed")


@row("A7f", "a change that a Broker refuses has failed, says why, and can be tried again")
def retried(test):
    manager, admin = Manager(test).unlocked(), test.queue.token("admin-token")
    need(test.clients.ask(BROKER + "/topic/delete?topic=resumed", "POST", admin)[0] == 200, "the Topic is still there")
    manager.change("pause", "resumed")
    test.note(reached(test, "FAILED", "resumed")["lastError"])
    need(test.clients.ask(BROKER + "/topic/create?topic=resumed", "POST", admin)[0] == 200, "the Topic is not there again")
    manager.change("retry", "resumed")
    need(reached(test, "ACTIVE", "resumed")["paused"] and topics_of(test, "rustqueue-0")["resumed"]["paused"], "it is not paused")


@row("A7g", "nothing is changed that was touched after the preview")
def touched(test):
    manager = Manager(test).unlocked()
    change = manager.preview("unpause", "resumed")
    test.kube.run("annotate", "rustqueuetopic", record(test, "resumed")["metadata"]["name"], "touched=yes")
    refused(manager.apply(change), 409, "E_RESOURCE_CHANGED")
    need(topics_of(test, "rustqueue-0")["resumed"]["paused"], "it was changed")


@row("A7h", "Events tell what was changed, and how it went")
def audited(test):
    wanted = {("ConsoleManagementAccepted", "topic.create"), ("ConsoleManagementSucceeded", "topic.delete"), ("ConsoleManagementFailed", "topic.pause")}

    def told():
        missing = wanted - {(event["reason"], event.get("action")) for event in test.kube.list("events")}
        need(not missing, "missing: %s" % missing)
        return True
    until("all are told", told, 30)


@row("A7i", "without these values the next upgrade takes management back")
def observes_again(test):
    test.queue.values.pop("console", None)
    test.queue.helm("upgrade")
    test.queue.settled(1)
    need(managed_route(test) == 404, "the Broker has its routes still")
    test.queue.helm("upgrade", {"queue": {"rollout": {"allowLoneBrokerRestart": False}}})
    test.queue.settled(1)


def backlog(test, topic, count=50):
    """Bodies that are published and not consumed."""
    bodies = ["%s-%d" % (topic, number) for number in range(count)]

    def taken():
        status, answer = test.clients.ask("http://rustqueue-proxy:4151/mpub?topic=" + topic, "POST", body="\n".join(bodies))
        need(status == 200, "%d %s" % (status, answer))
        return True
    until("the proxy takes messages", taken, 60)
    return bodies


def consume(test, topic, bodies):
    got = test.clients.run("go-client", "lookup", "--lookup", "rustqueue-discovery:4161", "--topic", topic, "--count", str(len(bodies)), seconds=90)
    missing = set(bodies) - set(got.split())
    need(not missing, "%d messages are missing" % len(missing))


@row("A8", "a backlog survives the deletion of the Broker's Pod")
def pod_deleted(test):
    bodies = backlog(test, "kept")
    before, claim = test.queue.uids(), test.kube.get("pvc", "data-rustqueue-0")["metadata"]["uid"]
    test.kube.run("delete", "pod", "rustqueue-0")
    test.queue.settled(1)
    need(test.queue.uids() != before, "it is the same Pod")
    need(test.kube.get("pvc", "data-rustqueue-0")["metadata"]["uid"] == claim, "it is another claim")
    consume(test, "kept", bodies)


@row("A9", "a lone Broker is not restarted for another image")
def lone_broker(test):
    test.lone = test.queue.uids()
    if HELM_4:      # It reads the condition Stalled.
        test.note(test.queue.refusal("upgrade", {"queue": {"image": RENAMED}}, "--wait", "--timeout=60s"))
    else:
        test.queue.helm("upgrade", {"queue": {"image": RENAMED}})
    status = test.queue.wait("RolloutBlocked")
    need("rolling replacement needs at least two brokers" in status["message"], status["message"])


@row("A10", "the former image makes it ready again, and it is still the same Pod")
def back(test):
    test.queue.helm("upgrade", {"queue": {"image": NEWER}}, *(test.queue.confirmation() if HELM_4 else ()))
    test.queue.settled(1)
    test.rolled_out()
    healthy(test)
    need(test.queue.uids() == test.lone, "it was replaced")


@row("A11", "a lone Broker gets another image when its owner allows it, and helm rollback takes it back")
def allowed(test):
    bodies = backlog(test, "rolled")
    test.queue.helm("upgrade", {"queue": {"rollout": {"allowLoneBrokerRestart": True}}})
    test.queue.helm("upgrade", {"queue": {"image": RENAMED}})
    test.queue.settled(1)
    need(test.queue.images_in_use() == {RENAMED}, str(test.queue.images_in_use()))
    consume(test, "rolled", bodies)
    test.queue.roll_back({"queue": {"image": NEWER}})
    test.queue.settled(1)
    need(test.queue.images_in_use() == {NEWER}, str(test.queue.images_in_use()))


@row("A11b", "upgrade and rollback work after rustqueuectl has changed the object")
def changed_by_hand(test):
    def retry_nonce():
        return at(test.queue.object(), "spec", "rollout", "retryNonce")
    forced = ["--force-conflicts"] * HELM_4
    test.queue.helm("upgrade", {"queue": {"rollout": {"retryNonce": "first"}}})
    for number, change in enumerate((("rollout", "retry"), ("storage", "102400Mi" if test.machine else "1024Mi"))):
        test.queue.ctl(*change)
        values = {"queue": {"rollout": {"retryNonce": "upgrade-%d" % number}}}
        if HELM_4:
            need('conflict with "rustqueuectl"' in test.queue.refusal("upgrade", values), "it failed for another reason")
        test.queue.helm("upgrade", values, *forced)
        need(retry_nonce() == "upgrade-%d" % number, "retryNonce is %s" % retry_nonce())
    test.queue.helm("upgrade", {"queue": {"rollout": {"retryNonce": "last"}}})
    test.queue.ctl("rollout", "retry")
    test.queue.roll_back({"queue": {"rollout": {"retryNonce": "upgrade-1"}}}, *forced)
    need(retry_nonce() == "upgrade-1", "retryNonce is %s" % retry_nonce())
    test.queue.settled(1)


@row("A12", "kubectl drain moves a lone Broker's Pod off its node, and it returns with its messages", machine=True)
def node_drained(test):
    node = test.queue.brokers()[0]["spec"]["nodeName"]
    bodies = backlog(test, "drained")
    test.kube.run("drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--force", "--pod-selector=app.kubernetes.io/component=broker", "--timeout=120s")
    test.kube.run("uncordon", node)
    test.queue.settled(1)
    consume(test, "drained", bodies)


@row("A13", "an uninstalled chart leaves the volume, and another installation finds its messages")
def reinstalled(test):
    bodies = backlog(test, "reinstalled")
    test.queue.run_helm("uninstall", "rustqueue", "--wait")
    until("nothing runs", lambda: not test.kube.list("pods", "app.kubernetes.io/instance=rustqueue"), 120)
    need(test.kube.get("pvc", "data-rustqueue-0"), "the claim is gone")
    test.queue.run_helm("install", "rustqueue", str(RELEASED_CHART), "-f", test.queue.values_file(), *["--skip-crds"] * HELM_4)
    test.queue.settled(1)
    healthy(test)
    consume(test, "reinstalled", bodies)


@row("A14", "what the previous release's chart installed is upgraded to this one, and its Broker goes on")
def upgraded(test):
    before = test.queue.uids()
    test.kube.run("apply", "--server-side", "--force-conflicts", "-f", str(test.chart / "crds"))
    test.queue.helm("upgrade", {})
    test.queue.settled(1)
    test.rolled_out()
    need(test.queue.uids() == before, "the Broker was replaced")


@row("A15", "a namespace can be deleted, with everything in it")
def namespace_deleted(test):
    test.kube.run("delete", "namespace", test.kube.namespace, "--timeout=120s")
    if test.kube.run("get", "namespace", test.kube.namespace, "--ignore-not-found"):
        raise Failed("it is still there")
