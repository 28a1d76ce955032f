#!/usr/bin/env python3
"""rustqueuectl on a real kube-apiserver with real Brokers, by an account that may do what docs/operations/rustqueuectl.md says and no more.

    kubernetes.py --programs build/dev/bin        after `k8s/cluster/build kubernetes`; one line a check, a last line `N passed, N failed`

Definitions come by `rustqueue-operator crd apply`. The operator does not run, so nothing becomes of a change. Brokers have addresses of a network of its own, as in tests/cluster/kubernetes.py.
"""
import argparse, json, os, pathlib, shutil, subprocess, sys, tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / "cluster"), str(ROOT / "tests" / "fixtures"), str(ROOT / "tests" / "compat")]
import check
from kubernetes import CORE, RIGHTS, Api, address, answers, enter_own_network
from programs import Program, need, request, until

SPACE, NAME, BROKERS = "prod", "orders", (1, 2)
QUEUES = "/apis/rustqueue.io/v1alpha1/namespaces/%s/rustqueues" % SPACE
LABELS = {"app.kubernetes.io/name": "rustqueue", "app.kubernetes.io/component": "broker", "app.kubernetes.io/instance": NAME}
# The table "Rights" of the manual.
RIGHTS_NEEDED = [("rustqueue.io", "rustqueues", ["get", "patch"]), ("", "pods", ["list"]), ("", "secrets", ["get"]), ("", "pods/proxy", ["get", "create"])]


class World:
    def __init__(self, programs, directory):
        self.programs, self.directory, self.running = os.path.abspath(programs), directory, []
        self.api = Api(os.path.join(directory, "api"))

    def begin(self):
        self.api.begin()
        # Who waits for it finds its kinds served, and a second time changes nothing.
        for done in ("created", "unchanged"):
            said = self.define()
            need(said == ["%s.rustqueue.io %s" % (plural, done) for plural in ("rustqueues", "rustqueuetopics", "rustqueuechannels")], said)
        self.api.create(CORE, SPACE)
        until("the API server knows the kind", lambda: self.create_queue() is None)
        self.api.create("%s/%s/secrets" % (CORE, SPACE), NAME + "-auth", stringData={"admin-token": "admin\n", "registry-token": "registry", "console-token": "console"})
        with open(os.path.join(self.directory, "admin-token"), "w") as f:
            f.write("admin\n")
        for number in BROKERS:
            self.start_broker(number)
            self.create_pod(number)
        self.create_account()

    def define(self):
        line = [os.path.join(self.programs, "rustqueue-operator"), "crd", "apply", "--kubeconfig", os.path.join(self.api.folder, "kubeconfig")]
        done = subprocess.run(line, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=180)
        need(done.returncode == 0, done.stderr)
        return done.stdout.splitlines()

    def create_queue(self):
        try:
            self.api.create(QUEUES, NAME, apiVersion="rustqueue.io/v1alpha1", kind="RustQueue", spec={"image": "rustqueue:1"})
            return None
        except check.Mismatch as e:
            return str(e)

    def start_broker(self, number):
        name, at = "broker-%d" % number, address(number)
        config = {"node": {"id": number, "broadcast_address": "%s-%d.%s-brokers.%s.svc" % (NAME, number, NAME, SPACE)}, "storage": {"data_path": os.path.join(self.directory, name)}, "security": {"admin_token_file": "admin-token"},
                  "network": {"tcp_address": at + ":4150", "http_address": at + ":4151"}}
        with open(os.path.join(self.directory, name + ".toml"), "w") as f:
            f.write(check.toml(check.merge(check.BASE_CONFIG, config)))
        self.running.append(Program(self.directory, name, [os.path.join(self.programs, "rustqueued"), "--config", name + ".toml"]))
        until(name + " answers", lambda: answers(at + ":4151"))

    def create_pod(self, number):
        pods, name = "%s/%s/pods" % (CORE, SPACE), "%s-%d" % (NAME, number)
        self.api.create(pods, name, metadata={"labels": LABELS}, spec={"nodeName": "n%d" % number, "containers": [{"name": "broker", "image": "rustqueue:1"}]})
        status = {"phase": "Running", "podIP": address(number), "podIPs": [{"ip": address(number)}], "conditions": [{"type": "Ready", "status": "True"}]}
        self.api.ask("PATCH", "%s/%s/status" % (pods, name), {"status": status}, "application/merge-patch+json")

    def create_account(self):
        self.api.create("%s/%s/serviceaccounts" % (CORE, SPACE), "person")
        token = self.api.ask("POST", "%s/%s/serviceaccounts/person/token" % (CORE, SPACE), {"spec": {"expirationSeconds": 3600}})["status"]["token"]
        rules = [{"apiGroups": [group], "resources": [resource], "verbs": verbs} for group, resource, verbs in RIGHTS_NEEDED]
        self.api.create("%s/%s/roles" % (RIGHTS, SPACE), "person", rules=rules)
        self.api.create("%s/%s/rolebindings" % (RIGHTS, SPACE), "person", subjects=[{"kind": "ServiceAccount", "name": "person", "namespace": SPACE}],
                        roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "person"})
        cluster = {"name": "real", "cluster": {"server": "https://" + self.api.address, "certificate-authority": "api/ca.crt"}}
        contexts = [{"name": "desk", "context": {"cluster": "real", "user": "person", "namespace": SPACE}}]
        with open(os.path.join(self.directory, "kubeconfig"), "w") as f:
            json.dump({"clusters": [cluster], "users": [{"name": "person", "user": {"token": token}}], "contexts": contexts, "current-context": "none"}, f)

    def ctl(self, *arguments, status=0, program=None):
        """What it says on standard output, or on standard error when it is to fail."""
        line = [program or os.path.join(self.programs, "rustqueuectl"), *arguments, "--name", NAME, "--kubeconfig", "kubeconfig", "--context=desk"]
        done = subprocess.run(line, cwd=self.directory, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=120)
        need(done.returncode == status, "%s: %d %s %s" % (" ".join(arguments), done.returncode, done.stdout, done.stderr))
        return done.stderr if status else done.stdout

    def end(self):
        for program in self.running:
            program.kill()
        self.api.stop()


def the_object_is_read_in_the_namespace_of_the_context(w):
    found = json.loads(w.ctl("status"))
    need(found["metadata"]["namespace"] == SPACE and found["spec"]["image"] == "rustqueue:1", found)
    need("forbidden" in w.ctl("status", "-n", "default", status=1), "it may read other namespaces")


def brokers_answer_directly_and_through_the_api_server(w):
    for _ in range(3):
        need(request(address(1) + ":4151", "POST", "/pub?topic=events", b"x")[:2] == (200, b"OK"), "POST /pub")
    for way in ("--direct", "--proxied"):
        need([line.split("\t")[0] for line in w.ctl("stats", way).splitlines()] == ["orders-1", "orders-2"], way)
        need(w.ctl("scrub", way).count('"status":"ok"') == 2, way)
        need(json.loads(w.ctl("topics", way, "-o", "json"))["topics"][0]["waiting"] == 3, way)


def messages_and_refusals_pass_through_the_api_server(w):
    def ctl(*arguments, **options):
        return w.ctl(*arguments, "--proxied", **options)
    ctl("topic", "create", "jobs")
    ctl("channel", "create", "jobs", "work#ephemeral")
    ctl("channel", "create", "jobs", "work")
    ctl("pub", "jobs", '{"id": 7}')
    message, = json.loads(ctl("peek", "jobs", "work", "-o", "json"))["messages"]
    need(message["body"] == '{"id": 7}', message)
    ctl("dead-letters", "move", "jobs", "work", message["id"])
    need("found 1 problem" in ctl("doctor", "--interval", "1s", "--grace", "1h", status=1), "doctor")
    need("redrove 1 dead letter" in ctl("dead-letters", "redrive", "jobs", "work"), "redrive")
    ctl("topic", "configure", "jobs", "--ttl", "1h", "--yes")
    need("409 E_TTL_TOPIC" in ctl("dead-letters", "move", "jobs", "work", json.loads(ctl("peek", "jobs", "work", "-o", "json"))["messages"][0]["id"], status=1), "a refusal")
    ctl("topic", "empty", "jobs", "--yes")
    ctl("topic", "delete", "jobs", "--yes")
    need("no Broker has the Topic jobs" in ctl("peek", "jobs", status=1), "delete")


def the_definition_takes_every_change(w):
    for change in (["maintenance", "1", "enable"], ["maintenance", "1", "disable"], ["rollout", "pause"], ["rollout", "resume"], ["rollout", "retry"],
                   ["rollout", "restart"], ["rollout", "rollback", "rustqueue:0"], ["rollout", "forward"], ["storage", "200Gi"]):
        w.ctl(*change)
    spec = json.loads(w.ctl("status"))["spec"]
    need(spec["storageSize"] == "200Gi" and spec["maintenance"] == {"broker": "orders-1", "enabled": False}, spec)
    need(spec["rollout"]["retryNonce"] and spec["rollout"]["restartNonce"] and "rollbackToImage" not in spec["rollout"], spec)


def an_unreachable_broker_is_named(w):
    w.running.pop().kill()
    need(w.ctl("stats", status=1).startswith("orders-2: "), "stats")


CASES = [the_object_is_read_in_the_namespace_of_the_context, brokers_answer_directly_and_through_the_api_server,
         messages_and_refusals_pass_through_the_api_server, the_definition_takes_every_change, an_unreachable_broker_is_named]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True)
    args = parser.parse_args()
    enter_own_network()
    directory, passed = tempfile.mkdtemp(prefix="rustqueuectl-"), 0
    w = World(args.programs, directory)
    try:
        w.begin()
        for case in CASES:
            name = case.__name__.replace("_", "-")
            try:
                case(w)
            except (check.Mismatch, OSError, ValueError, KeyError, IndexError) as e:
                print("FAIL %s: %s\nlogs: %s" % (name, " ".join(str(e).split())[:600], directory), flush=True)
                continue
            passed += 1
            print("ok   " + name, flush=True)
    finally:
        w.end()
        if passed == len(CASES):
            shutil.rmtree(directory, ignore_errors=True)
    print("%d passed, %d failed" % (passed, len(CASES) - passed))
    return passed < len(CASES)


if __name__ == "__main__":
    sys.exit(main())
