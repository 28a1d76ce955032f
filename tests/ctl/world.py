"""A real kube-apiserver, two Brokers, and an account with exactly the rights that docs/operations/rustqueuectl.md lists.

The definitions come from `rustqueue-operator crd apply`. The operator does not run, so nothing becomes of a change. Nor does a
kubelet, so tests/k8s/degraded.py has the requests that go through the API server.
"""
import json, os, subprocess

from tests.cluster.api_server import CORE, RIGHTS, Api, address, enter_own_network, start_broker
from tests.support.waiting import need, until

SPACE, NAME, BROKERS = "prod", "orders", (1, 2)
QUEUES = "/apis/rustqueue.io/v1alpha1/namespaces/%s/rustqueues" % SPACE
LABELS = {"app.kubernetes.io/name": "rustqueue", "app.kubernetes.io/component": "broker", "app.kubernetes.io/instance": NAME}
# The table "Rights" of the manual.
RIGHTS_NEEDED = [("rustqueue.io", "rustqueues", ["get", "patch"]), ("", "pods", ["list"]), ("", "secrets", ["get"]), ("", "pods/portforward", ["get", "create"])]


class World:
    def __init__(self, workspace):
        enter_own_network()
        self.api, self.programs, self.directory, self.brokers = Api(workspace), workspace.programs, workspace.folder, []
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
            config = {"node": {"broadcast_address": "%s-%d.%s-brokers.%s.svc" % (NAME, number, NAME, SPACE)},
                      "security": {"admin_token_file": "admin-token"}}
            self.brokers.append(start_broker(workspace, number, config))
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
        except AssertionError as e:
            return str(e)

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
