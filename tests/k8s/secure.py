"""Credentials on Nodes that enforce NetworkPolicies: nothing is open, and no upgrade opens it by accident. Each row needs those before it."""
import json, re, subprocess

from tests.k8s import manual
from tests.k8s.base import SMALL
from tests.k8s.cluster_under_test import HELM_4
from tests.k8s.images import NEWER
from tests.k8s.kube import at, need, ready, until
from tests.k8s.machine import Machine
from tests.k8s.multi import BROKERS, ELIGIBLE, url
from tests.k8s.pods import Ledger, pod
from tests.k8s.policies import CONTROL_PLANE
from tests.k8s.rows import row
from tests.k8s.strangers import BODY, CHANNEL, FEED, TOPIC, Stranger

SECRET, PASSWORD = "the-clients-secret", "the-auth-servers-password"
GRANT = json.dumps({"ttl": 3600, "identity": "member", "identity_url": "http://auth/member?key=" + PASSWORD,
                    "authorizations": [{"topic": ".*", "channels": [".*"], "permissions": ["subscribe", "publish"]}]})
AUTH_SERVER = """mkdir cgi-bin; cat >cgi-bin/auth <<'END'
#!/bin/sh
case $QUERY_STRING in
  *'&secret=%s&'*) printf 'Content-Type: application/json\\r\\n\\r\\n%%s' '%s' ;;
  *) printf 'Status: 403 Forbidden\\r\\n\\r\\n' ;;
esac
END
chmod +x cgi-bin/auth; exec httpd -f -p 8080""" % (SECRET, GRANT)

CERTIFIED = "--tls-ca /secret/ca.crt --tls-cert /secret/member.crt --tls-key /secret/member.key"
MEMBER = CERTIFIED + " --auth-secret " + SECRET
# A stranger has at most a part of the credentials.
WITHOUT_CERTIFICATE = {"a client with the secret and no TLS": "--auth-secret " + SECRET,
                       "a client with the secret and no certificate": "--tls-ca ca.crt --auth-secret " + SECRET,
                       "a client with a self-signed certificate": "--tls-ca ca.crt --tls-cert forged.crt --tls-key forged.key --auth-secret " + SECRET}
WITHOUT_SECRET = {"a client with a certificate and no secret": "--tls-ca ca.crt --tls-cert member.crt --tls-key member.key",
                  "a client with a certificate and a wrong secret": "--tls-ca ca.crt --tls-cert member.crt --tls-key member.key --auth-secret guess"}


def certificates(test, more_names=""):
    """File name -> content: a CA, the Brokers' certificate, a client's, and one that the CA has not signed."""
    def make(name, subject, *more):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2", "-subj", "/CN=" + subject,
                        "-out", name + ".crt", "-keyout", name + ".key", *more], cwd=test.folder, check=True, capture_output=True)
    signed = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE"]
    make("ca", "ca")
    make("forged", "ca")    # With the CA's name, a client offers it.
    make("member", "member", *signed)
    make("tls", "rustqueue", *signed, "-addext", "subjectAltName=DNS:rustqueue-proxy,DNS:*.rustqueue-brokers.%s.svc%s" % (test.kube.namespace, more_names))
    return {path.name: path.read_text() for path in test.folder.iterdir() if path.suffix in (".crt", ".key")}


def put_secret(test, name, values):
    test.kube.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": values})


def ctl(test, *arguments):
    """(exit status, both outputs) of rustqueuectl in the control plane's network, which reaches the Pods."""
    done = subprocess.run(Machine.in_control_plane(test.queue.program, "-n", test.kube.namespace, *arguments), stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return done.returncode, done.stdout


def post(test, broker, path, token, body=None):
    status, answer = test.clients.ask(url(broker, path), "POST", token, body)
    need(status == 200, "%s: %d %s" % (path, status, answer))


def state(test):
    """All that a stranger might have changed."""
    out = {}
    for broker in BROKERS:
        stats = test.clients.ask(url(broker, "/stats?format=json"))[1]
        out[broker] = [[(topic["topic_name"], topic["paused"], topic["message_count"], [(c["channel_name"], c["paused"], c["depth"], c["in_flight_count"], c["requeue_count"]) for c in topic["channels"]])
                        for topic in stats["topics"] if topic["topic_name"] != FEED],
                       *(test.clients.ask(url(broker, path))[1] for path in ("/v1/health", "/config/log_level", "/config/nsqlookupd_tcp_addresses"))]
    return out, test.queue.uids()


def nothing_is_open(test, clients, has_feed):
    publish = test.queue.token("publish-token")
    for broker in BROKERS:
        post(test, broker, "/pub?topic=" + TOPIC, publish, BODY)
    stranger = Stranger(test, [PASSWORD, SECRET, *(test.queue.token(name + "-token") for name in ("admin", "registry", "console", "publish"))])
    before = state(test)
    found = stranger.open_ways(clients)
    address = url(BROKERS[0], "").removeprefix("http://")
    for secret in (None, "guess"):
        found |= stranger.leaks("the live feed", stranger.live_feed(address, publish, secret))
    need(not found, "; ".join(sorted(found)))
    need(stranger.closed == ["console"], "it cannot connect to %s" % stranger.closed)
    need(state(test) == before, "it has changed %s into %s" % (before, state(test)))
    test.note("%d attempts" % stranger.tried)
    need((BODY in stranger.live_feed(address, publish, SECRET)) == has_feed, "the live feed %s the secret" % ("refuses" if has_feed else "takes"))


@row("S1", "three Brokers with TLS, client certificates, AUTH, a live feed and a managing Console", machine=True)
def install(test):
    test.kube.run("apply", "--server-side", "--force-conflicts", "-f", str(test.chart / "crds"))
    for node in test.nodes[:3]:
        test.label(node, ELIGIBLE + "=true")
    files = certificates(test)
    put_secret(test, "rustqueue-tls", {name: files[name] for name in ("tls.crt", "tls.key", "ca.crt")})
    put_secret(test, "member", {"secret": SECRET + "\n", **{name: files[name] for name in ("member.crt", "member.key", "ca.crt")}})
    for name in ("ca.crt", "forged.crt", "forged.key", "member.crt", "member.key"):
        test.clients.write(name, files[name])
    test.kube.apply(pod("auth", ["sh", "-c", AUTH_SERVER]),
                    {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "auth"}, "spec": {"selector": {"app": "auth"}, "ports": [{"port": 8080}]}})
    test.notes_of_helm = test.queue.helm("install", {
        "operator": {"image": {"tag": "newer"}}, "console": {"management": {"enabled": True}},
        "queue": {**SMALL, "image": NEWER, "minBrokers": 3, "clientTlsSecretName": "rustqueue-tls", "clientTls": {"clientAuth": "require-verify"},
                  "auth": {"addresses": ["http://queue:%s@auth:8080/cgi-bin/auth?key=%s" % (PASSWORD, PASSWORD)]}, "websocket": {"enabled": True},
                  "networkPolicy": {"extraFrom": [CONTROL_PLANE]}}}, "--skip-crds")
    test.queue.settled(3)
    test.rolled_out()
    admin = test.queue.token("admin-token")
    for broker in BROKERS:
        for path in ("/topic/create?topic=" + TOPIC, "/channel/create?topic=%s&channel=%s" % (TOPIC, CHANNEL), "/topic/create?topic=" + FEED):
            post(test, broker, path, admin)
    status, said = ctl(test, "topic", "configure", FEED, "--ttl", "60s", "--yes")
    need(status == 0, said)


@row("S2", "without the switch, a stranger is kept out too, and HTTP producers need the token that the notes name", machine=True)
def closed_without(test):
    need("publish-token of the Secret rustqueue-auth" in test.notes_of_helm and "WARNING" not in test.notes_of_helm, test.notes_of_helm)
    need(test.clients.ask(url(BROKERS[0], "/pub?topic=" + TOPIC), "POST", None, BODY)[0] == 401, "it takes a publish without a token")
    manual.paste(test, manual.block("docs/operations/security.md", "publish-token"))
    test.queue.settled(3)
    nothing_is_open(test, WITHOUT_CERTIFICATE, has_feed=True)


@row("S3", "the command of the security page switches it on, unless the CRD would drop the field", machine=True)
def switched_on(test):
    field = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/requireCredentials"
    test.kube.run("patch", "crd", "rustqueues.rustqueue.io", "--type", "json", "-p", json.dumps([{"op": "remove", "path": field}]))
    said = test.queue.refusal("upgrade", {"queue": {"requireCredentials": True}})
    test.kube.run("apply", "--server-side", "--force-conflicts", "-f", str(test.chart / "crds"))
    need("requires the CRDs of this chart" in said, said)
    notes = manual.paste(test, manual.block("docs/operations/tls.md", "require-verify"))
    need("WARNING" not in notes, notes)
    if HELM_4:
        test.queue.helm("upgrade", {}, "--wait")
        need(test.queue.condition("Ready").get("status") == "True", "Helm 4 did not wait for the rollout")
    test.queue.settled(3)


@row("S4", "a stranger can neither publish, consume, read a body nor change anything", machine=True)
def closed(test):
    nothing_is_open(test, {**WITHOUT_CERTIFICATE, **WITHOUT_SECRET}, has_feed=True)


@row("S5", "rustqueuectl publishes and reads, and doctor has no warning", machine=True)
def administered(test):
    need(ctl(test, "pub", TOPIC, "from-ctl")[0] == 0, "it cannot publish")
    need("from-ctl" in ctl(test, "peek", TOPIC, CHANNEL, "--limit", "1000")[1], "it cannot read")
    said = ctl(test, "doctor")[1]
    need(not re.search("requireCredentials|allowedFrom", said), said)
    need("note: these stay in clear text" in said, said)


@row("S6", "producers with credentials go through a rollout of the Brokers", machine=True)
def rollout(test):
    http = "curl -sS --max-time 20 -d x -w ' %%{http_code}\\n' --no-buffer --rate 20/s -H 'Authorization: Bearer %s' 'http://rustqueue-proxy:4151/pub?topic=steady&n=[1-999999]'"
    clients = {"go-nsq": "go-client steady --tcp rustqueue-proxy:4150 --topic steady " + MEMBER, "http": http % test.queue.token("publish-token")}
    ledger, before = Ledger(test.kube, rate=200), test.queue.uids()
    test.kube.apply(pod("producers", ["sh", "-c", "".join("%s >%s 2>&1 & " % (line, name) for name, line in clients.items()) + "wait"], secret="member"))
    ledger.start(secret="member", flags=[*CERTIFIED.split(), "--auth-secret-file", "/secret/secret"])

    def lines(name):
        return test.kube.run("exec", "producers", "--", "cat", name).splitlines()[:-1]

    def working(name):
        """How many lines it has printed, once the last 40 are successes. The Nodes' policies admit a new Pod only after some seconds."""
        said = lines(name)
        return len(said) >= 40 and all(line == "OK 200" or line.startswith("steady.") for line in said[-40:]) and len(said)
    begun = {name: until("%s publishes" % name, lambda name=name: working(name), 60) for name in clients}
    test.queue.ctl("rollout", "restart", "--wait=5m")
    need(not set(before.values()) & set(test.queue.uids().values()), "a Broker was not replaced")
    go, over_http = (lines(name)[begun[name]:] for name in clients)
    test.kube.run("delete", "pod", "producers")
    report, errors = ledger.finish(), [line for line in go if line.startswith("error: ")]
    longest = max((int(re.search(r"after (\d+) ms", line)[1]) for line in errors), default=0)
    kinds = sorted({re.sub(r"error: | \(after.*|[\d.]+:\d+", "", line) for line in errors})
    test.note("ledger: %d acknowledged, %d missing, %d first-attempt errors, %d given up" % tuple(report[name] for name in ("acknowledged", "missing", "first_attempt_errors", "publish_errors")))
    test.note("go-nsq: %d of %d failed, for at most %d ms: %s" % (len(errors), len(go), longest, kinds))
    test.note("HTTP: %d of %d failed: %s" % (len(over_http) - over_http.count("OK 200"), len(over_http), sorted(set(over_http) - {"OK 200"})))
    need(len(go) > len(errors) and longest < 10_000 and set(over_http) == {"OK 200"}, test.notes())


@row("S7", "a Broker whose Pod is deleted just after a change of the Secret comes back with one that discovery has", machine=True)
def other_secret(test):
    put_secret(test, "tokens", {**{name + "-token": "another-%s-token" % name for name in ("admin", "registry", "publish")}, "console-token": test.queue.token("console-token")})
    serving = [one["metadata"]["name"] for one in test.kube.list("pods", "app.kubernetes.io/component=discovery") if ready(one)]
    # The same rollout leaves client certificates as the only credentials, for the next row.
    test.queue.helm("upgrade", {"queue": {"registrySecretName": "tokens", "auth": {"addresses": []}, "websocket": {"enabled": False},
                                          "confirmTurnOff": at(test.queue.object(), "metadata", "generation") + 1}})
    test.queue.wait("Rolling")
    test.kube.run("delete", "pod", BROKERS[0])
    volumes = until("it has a new Pod", lambda: at(test.kube.get("pod", BROKERS[0]), "spec", "volumes"))
    need("rustqueue-auth" in [at(volume, "secret", "secretName") for volume in volumes], "it mounts %s" % volumes)
    until("it is ready", lambda: test.queue.broker_ready(BROKERS[0]))
    until("an old discovery Pod lists it", lambda: test.kube.metric("pods/%s:4161" % serving[0], "rustqueue_discovery_publishers") == 3, 20)
    test.queue.settled(3)
    test.rolled_out()


@row("S8", "client certificates alone keep a stranger out as well", machine=True)
def certificates_alone(test):
    nothing_is_open(test, WITHOUT_CERTIFICATE, has_feed=False)
    found = Stranger(test, []).as_a_client("a member", WITHOUT_SECRET["a client with a certificate and no secret"])
    need("a member publishes" in found, "a client with a certificate cannot publish")


@row("S9", "a Broker with a local volume keeps Karpenter from its Node, without a restart", machine=True)
def karpenter(test):
    before, node = test.queue.uids(), test.queue.brokers()[0]["spec"]["nodeName"]
    test.label(node, "karpenter.sh/nodepool=default")
    until("only that Broker has the annotation",
          lambda: [at(one, "metadata", "annotations", "karpenter.sh/do-not-disrupt") for one in test.queue.brokers()] == ["true", None, None], 30)
    test.label(node, "karpenter.sh/nodepool-")
    need(test.queue.uids() == before, "a Broker was replaced")


@row("S10", "the cluster is not Ready while discovery's new Pods have no Node", machine=True)
def stuck_discovery(test):
    test.queue.helm("upgrade", {"queue": {"podTemplate": {"discovery": {"nodeSelector": {"pool": "front"}}}}})
    test.note(test.queue.wait("Rolling", 60)["message"][:110])
    need(test.queue.condition("Ready")["status"] == "False", "it is Ready")
    test.label(test.nodes[0], "pool=front")
    test.queue.settled(3)


@row("S11", "neither an upgrade without the earlier values nor an edit of the RustQueue opens the queue", machine=True)
def stays_closed(test):
    values, test.queue.values = test.queue.values, {}
    said = test.queue.refusal("upgrade", {"queue": {"image": NEWER}})
    test.queue.values = values
    need("this upgrade turns off queue.requireCredentials" in said, said)
    test.queue.set(requireCredentials=False, clientTls=None)
    need("rustqueue.io/confirm-turn-off" in test.queue.wait("ReconcileError", 60)["message"], "the status does not say how to confirm it")
    test.kube.run("delete", "pod", BROKERS[0])
    until("it is ready again", lambda: test.queue.broker_ready(BROKERS[0]))
    need(test.clients.ask(url(BROKERS[0], "/pub?topic=" + TOPIC), "POST", None, BODY)[0] == 401, "it takes a publish without a token")
    test.queue.set(requireCredentials=True, clientTls={"clientAuth": "require-verify"})
    test.queue.settled(3)
