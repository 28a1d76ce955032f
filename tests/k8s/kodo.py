"""The Kodo profile from a standard installation with a backlog to its decommission, with the Helm commands of docs/operations/kodo.md.

The first three Nodes get the Brokers and the last three the Gateways: a Node of two CPUs cannot hold the requests of both.
It takes about half an hour, because the grace period of 630 s passes twice. Each row needs those before it.
"""
import datetime, json, os, time

from tests.k8s import policies
from tests.k8s.base import SMALL
from tests.k8s.images import NEWER
from tests.k8s.kube import at, need, ready, until
from tests.k8s.pods import Ledger
from tests.k8s.policies import CONTROL_PLANE, KODO, LOGIN, NEAR_AND_HOST, PORTS, STANDARD, Callers
from tests.k8s.rows import row

GRACE_SECONDS, BACKLOG = 630, 3000
GATEWAY_OBJECTS = "app.kubernetes.io/component=kodo-gateway"
# Kodo's own deadline is 3 s. Programs that are built without optimisation may need more for 100 MiB.
WRITE_TIMEOUT = os.environ.get("KODO_WRITE_TIMEOUT", "3s")


class Kodo:
    """The stand-in's processes in the Pod that has Kodo's label. Each appends its output to a file of its name."""

    def __init__(self, kube):
        self.kube = kube

    def shell(self, script):
        return self.kube.run("exec", "kodo", "--", "sh", "-c", script)

    def run(self, *arguments):
        return self.kube.run("exec", "kodo", "--", "kodo-standin", *arguments)

    def start(self, name, arguments):
        self.shell("kodo-standin %s >>%s 2>>%s.log </dev/null & echo $! >%s.pid" % (arguments, name, name, name))

    def stop(self, *names):
        self.shell("kill %s" % " ".join("$(cat %s.pid)" % name for name in names))

    def lines(self, *names):
        return self.shell("cat " + " ".join(names)).splitlines()

    def receives(self, name, bodies):
        def arrived():
            missing = set(bodies) - set(self.lines(name))
            need(not missing, "%d of %d are missing, such as %s" % (len(missing), len(bodies), min(missing, default="")))
            return True
        until("every acknowledged message arrives", arrived, 240, 2)


def upgrade(test, *settings):
    test.queue.run_helm("upgrade", "rustqueue", test.queue.chart, "--reset-then-reuse-values", *settings)


def profile(test, **values):
    upgrade(test, *(word for name, value in values.items()
                    for word in ("--set-string" if isinstance(value, str) else "--set-json",
                                 "queue.kodoCompatibility.%s=%s" % (name, value if isinstance(value, str) else json.dumps(value)))))


def holds(test, condition, seconds=300):
    return until(condition, lambda: (found := test.queue.condition(condition)).get("status") == "True" and found, seconds, 1)


def since(condition):
    return datetime.datetime.strptime(condition["lastTransitionTime"], "%Y-%m-%dT%H:%M:%S%z").timestamp()


def advertised(test):
    """The addresses that /nodes gives to publishers."""
    status, answer = test.clients.ask("http://rustqueue-discovery:4161/nodes")
    need(status == 200, "/nodes: %d %s" % (status, answer))
    return sorted("%s:%d" % (node["broadcast_address"], node["tcp_port"]) for node in answer["producers"])


def gateway_addresses(test):
    return ["rustqueue-kodo-publish.%s.svc:%d" % (test.kube.namespace, port) for port in (4150, 4152, 4153)]


def gateways(test):
    return list(filter(ready, test.kube.list("pods", GATEWAY_OBJECTS)))


def untouched(test):
    need(test.queue.uids() == test.brokers_before, "a Broker was replaced")
    need(all(map(ready, test.queue.brokers())), "a Broker is out of service")


def bodies(lines):
    return [line.split()[0] for line in lines]


@row("KD1", "a standard installation with three Brokers at level 1")
def install(test):
    test.kube.run("apply", "--server-side", "-f", str(test.chart / "crds"))
    for node in test.nodes[:3]:
        test.label(node, "rustqueue.io/eligible=true")
    for node in test.nodes[-3:]:
        test.label(node, "pool=gateways")
    test.queue.helm("install", {"queue": {**SMALL, "image": NEWER, "imagePullPolicy": "Never", "minBrokers": 3, "storageFeatureLevel": 1, "proxyNodeSelector": {"pool": "gateways"}},
                                "operator": {"image": {"tag": "newer"}}}, "--skip-crds")
    test.callers, test.kodo = Callers(test.kube), Kodo(test.kube)
    test.callers.start()
    test.queue.settled(3)
    test.rolled_out()


@row("KD2", "the standard policies admit only the Pods of the queue's namespace, and select no Pod of another application", machine=True)
def standard_policies(test):
    test.note(test.callers.expect(STANDARD))


@row("KD3", "extraFrom admits the API server's host, and console.allowedFrom closes the Console to all others", machine=True)
def own_peers(test):
    upgrade(test, "--set-json", "queue.networkPolicy.extraFrom=" + json.dumps([CONTROL_PLANE]),
            "--set-json", "console.allowedFrom=" + json.dumps([{"podSelector": {"matchLabels": LOGIN}}]))
    test.note(test.callers.expect({**STANDARD, **dict.fromkeys(PORTS, NEAR_AND_HOST), "console:4180": {"clients"}}))


@row("KD4", "Kodo publishes to the Brokers and leaves a backlog; the ledger starts")
def kodo_runs(test):
    for broker in range(3):
        for topic in ("events", "backlog"):
            for path in ("/topic/create?topic=%s", "/channel/create?topic=%s&channel=workers"):
                url = "http://rustqueue-%d.rustqueue-brokers:4151%s" % (broker, path % topic)
                need(test.clients.ask(url, "POST", test.queue.token("admin-token"))[0] == 200, url)
    until("/nodes lists three Brokers", lambda: len(advertised(test)) == 3)
    test.backlog = bodies(test.kodo.run("publish", "--topic", "backlog", "--count", str(BACKLOG), "--pause", "0").splitlines())
    need(len(test.backlog) == BACKLOG, "%d of %d were acknowledged" % (len(test.backlog), BACKLOG))
    for name, command in (("before", "publish"), ("received", "consume"), ("counters", "watch")):
        test.kodo.start(name, command)
    test.ledger = Ledger(test.kube, rate=50)
    test.ledger.start()
    test.kube.run("label", "pod", "ledger", *("%s=%s" % label for label in KODO.items()))
    test.brokers_before = test.queue.uids()


@row("KD5", "enabling starts three Gateways and advertises them; a nonce that is set too early does not count")
def enable(test):
    profile(test, enabled=True, producerRestartNonce="too-early")
    test.advertised_at = since(holds(test, "KodoGatewaysAdvertised"))
    need(len({pod["spec"]["nodeName"] for pod in gateways(test)}) == 3, "the Gateways are not Ready on three Nodes")
    until("/nodes lists the Gateways", lambda: advertised(test) == gateway_addresses(test), 30)
    fence = test.queue.condition("KodoProducerRestartConfirmed")
    need(fence["reason"] == "WaitingForRestart" and '"too-early"' in fence["message"], str(fence))
    untouched(test)
    test.note("after %.0f s" % test.since("KD5"))


@row("KD6", "rustqueuectl and the Console show what the cutover waits for")
def stage_is_shown(test):
    test.queue.wait("WaitingForKodoCutover")
    shown = test.queue.ctl("status")
    need("WaitingForKodoCutover" in shown and "restart every Kodo publisher" in shown, shown)
    until("the Console shows it", lambda: "restart every Kodo publisher" in json.dumps(test.clients.ask("http://rustqueue-console:4180/api/v1/snapshot")), 60)


@row("KD7", "only Kodo reaches an NSQ port, whatever extraFrom says, and HTTP publishes nothing through a Gateway", machine=True)
def profile_policies(test):
    test.note(test.callers.expect(policies.under_the_profile({"kodo"}, NEAR_AND_HOST)))
    for port in (4151, 4154, 4155):
        status = test.kodo.shell("curl -s -o /dev/null -w '%%{http_code}' -d x 'http://rustqueue-kodo-publish:%d/pub?topic=events'" % port)
        need(status == "404", "/pub on port %d answers %s" % (port, status))
    # With a namespace selector, a caller needs the labels of both its Pod and its namespace.
    test.kube.run("label", "namespace", test.kube.namespace, "team=kodo")
    profile(test, allowedNamespaceSelector={"team": "kodo"})
    test.note(test.callers.expect(policies.under_the_profile({"kodo", "far-kodo"}, NEAR_AND_HOST)))


@row("KD8", "restarted publishers use the Gateways and survive the loss of one; a maintenance has to wait")
def confirm(test):
    test.kodo.stop("before")
    test.kodo.start("after", "publish")
    until("the new publisher is acknowledged", lambda: test.kodo.lines("after"), 60)
    profile(test, producerRestartNonce=str(int(time.time())))
    holds(test, "KodoProducerRestartConfirmed", 60)
    test.kube.run("delete", "pod", "rustqueue-kodo-gateway-1", "--timeout=120s")
    holds(test, "KodoGatewaysReady")
    need(test.queue.condition("KodoProducerRestartConfirmed")["status"] == "True", "the loss of a Gateway reset the fence")
    test.queue.set(maintenance={"broker": "rustqueue-0"})
    need("to discover the Gateways" in test.queue.wait("WaitingForKodoCutover")["message"], "the status does not name the grace period")
    untouched(test)
    test.queue.set(maintenance=None)


@row("KD9", "no Broker is touched during the grace period; then all three are replaced and the queue is Ready")
def rollout(test):
    while time.time() < test.advertised_at + GRACE_SECONDS - 15:
        untouched(test)
        time.sleep(10)
    waited = since(holds(test, "KodoCutoverReady", 120)) - test.advertised_at
    need(waited >= GRACE_SECONDS, "the grace period ended after %d s" % waited)
    need(test.queue.settled(3, 600)["activeStorageFeatureLevel"] == 2, "the storage feature level is not 2")
    need(not set(test.queue.uids().values()) & set(test.brokers_before.values()), "a Broker was not replaced")
    for host in ("rustqueue-0.rustqueue-brokers", "rustqueue-proxy"):
        need(test.clients.ask("http://%s:4151/pub?topic=events" % host, "POST", body="x")[0] == 401, "%s publishes without the admin token" % host)
    test.note("grace period %d s" % waited)


@row("KD10", "a PUB and a DPUB of 104,857,500 bytes each fail over from a full Gateway and arrive unchanged")
def large(test):
    pods = [pod["status"]["podIP"] + ":4150" for pod in gateways(test)]
    for more, order in (([], pods), (["--delay", "10ms"], pods[1:] + pods[:1])):
        sent = json.loads(test.kodo.run("large", "--write-timeout", WRITE_TIMEOUT, "--fill-first", *more, *order))
        need((sent["bytes"], sent["failovers"], sent["node"]) == (104857500, 1, order[1]), str(sent))
        test.kodo.receives("received", [sent["body"]])
        test.note("%.1f s" % sent["seconds"])
    # This one goes to an advertised address, and stays stored until the profile is gone.
    test.backlog.append(json.loads(test.kodo.run("large", "--write-timeout", WRITE_TIMEOUT, "--topic", "backlog"))["body"])


@row("KD10b", "rustqueuectl publishes, peeks, empties and deletes under the profile, with the admin token")
def native_flow(test):
    def ctl(*arguments):
        return test.queue.ctl(*arguments, "--proxied")
    ctl("topic", "create", "by-hand")
    ctl("channel", "create", "by-hand", "stuck")
    ctl("pub", "by-hand", "hello")
    need([message["body"] for message in json.loads(ctl("peek", "by-hand", "stuck", "-o", "json"))["messages"]] == ["hello"], "peek misses the message")
    ctl("channel", "empty", "by-hand", "stuck", "--yes")
    need(json.loads(ctl("peek", "by-hand", "stuck", "-o", "json"))["messages"] == [], "the Channel is not empty")
    ctl("channel", "delete", "by-hand", "stuck", "--yes")
    ctl("topic", "delete", "by-hand", "--yes")
    need("by-hand" not in ctl("topics"), "the Topic is still there")


@row("KD11", "Kodo's cleanup stops at discovery, and disabling the profile without a confirmation changes nothing")
def too_early(test):
    said = test.kodo.run("cleanup")
    need(said.startswith("deleted 0 ") and "404" in said and "CHANNEL_NOT_FOUND" not in said, said)

    def generations():
        return {(o["kind"], o["metadata"]["name"]): o["metadata"]["generation"]
                for o in test.kube.list("statefulsets,deployments,networkpolicies", "app.kubernetes.io/managed-by=rustqueue-operator")}
    before, test.brokers_before = generations(), test.queue.uids()
    profile(test, enabled=False)
    need("decommissionConfirmed" in test.queue.wait("KodoDecommissionBlocked")["message"], "the status does not say what to do")
    if test.machine:
        test.callers.expect(policies.under_the_profile({"kodo", "far-kodo"}, NEAR_AND_HOST))
    need(generations() == before and advertised(test) == gateway_addresses(test), "something was changed")
    untouched(test)


@row("KD12", "Kodo stops: it has received every acknowledged message, and no Channel counter ever decreased")
def kodo_stops(test):
    test.kodo.stop("after")
    through = {line.split()[1] for line in test.kodo.lines("after")}
    need(through == set(gateway_addresses(test)), "the restarted publisher used %s" % through)
    acknowledged = bodies(test.kodo.lines("before", "after"))
    test.kodo.receives("received", acknowledged)
    until("the counters include every message", lambda: int(test.kodo.lines("counters")[-1].split()[0]) >= len(acknowledged), 30)
    test.kodo.stop("received", "counters")
    polls, received = test.kodo.lines("counters"), test.kodo.lines("received")
    need(not any("DECREASED" in poll for poll in polls), next((poll for poll in polls if "DECREASED" in poll), ""))
    need(int(polls[-1].split()[1]) > 0, "no requeue was counted")
    test.note("%d acknowledged, missing 0, %d duplicates, %d publish errors, %d polls of the counters"
              % (len(acknowledged), len(received) - len(set(received)), len(test.kodo.lines("before.log", "after.log")), len(polls)))


@row("KD13", "the confirmed decommission replaces the Brokers behind the Gateways, then switches discovery to direct mode")
def decommission(test):
    profile(test, enabled=False, decommissionConfirmed=True)

    def switched():
        direct = advertised(test) != gateway_addresses(test)
        old = set(test.queue.uids().values()) & set(test.brokers_before.values())
        test.switched_early |= direct and bool(old)
        return direct
    test.switched_early = False
    until("/nodes lists Brokers", switched, 600, 2)
    need(not test.switched_early, "discovery switched before every Broker was replaced")
    test.queue.wait("DisablingKodo")
    need(at(test.kube.get("statefulset", "rustqueue-kodo-gateway"), "spec", "replicas") == 3, "the Gateways are gone already")


@row("KD14", "the backlog from before the profile and a 100 MiB message are consumed afterwards; the ledger misses nothing")
def nothing_missing(test):
    test.kodo.start("backlog", "consume --topic backlog")
    test.kodo.receives("backlog", test.backlog)
    test.kodo.stop("backlog")
    report = test.ledger.finish()
    test.note("backlog %d; ledger: %d acknowledged, missing %d" % (len(test.backlog), report["acknowledged"], report["missing"]))


@row("KD15", "the Gateways' objects are deleted last, the level stays 2, and the standard policies are back")
def removed(test):
    need(test.queue.settled(3, GRACE_SECONDS + 180)["activeStorageFeatureLevel"] == 2, "the storage feature level went down")
    need(not test.kube.list("statefulsets,services,poddisruptionbudgets,networkpolicies", GATEWAY_OBJECTS), "an object of the Gateways is left")
    if test.machine:
        test.note(test.callers.expect({**STANDARD, **dict.fromkeys(PORTS, NEAR_AND_HOST), "console:4180": {"clients"}}))
