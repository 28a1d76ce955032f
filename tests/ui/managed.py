"""A queue that people may change: a real kube-apiserver has the objects of three Pods, whose Brokers, discovery and Console run here. The API server takes loopback addresses for Pods, so
each Broker has one of its own, and all have one port."""
import json, os, pathlib, shutil, sys, tempfile

from world import PAGE, ROOT, TOKEN, Console, check

sys.path[:0] = [str(ROOT / "tests" / "cluster"), str(ROOT / "tests" / "compat")]
from kubernetes import CORE, Api, answers
from programs import Program, get, need, request, until

SPACE, QUEUE, BROKERS = "sales", "shop", (0, 1, 2)
OBJECTS = "/apis/rustqueue.io/v1alpha1/namespaces/" + SPACE
LABELS = {"app.kubernetes.io/name": "rustqueue", "app.kubernetes.io/component": "broker", "app.kubernetes.io/instance": QUEUE}
MERGE = "application/merge-patch+json"
# The proxy in front names the person; only Ann may change something.
USER, ANN, BOB = "X-Forwarded-User", "ann", "bob"


def missing():
    """Why there can be no API server; nothing when there can."""
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    programs = pathlib.Path(os.environ.get("K8S_DIR") or os.path.join(cache, "k8s")) / "bin"
    return None if all((programs / name).exists() for name in ("etcd", "kube-apiserver")) else "no kube-apiserver: k8s/cluster/build kubernetes makes it"


class World:
    def __init__(self, programs, page=PAGE):
        self.programs, self.page, self.running, self.console = os.path.abspath(programs), str(page), [], None
        self.directory = tempfile.mkdtemp(prefix="rustqueue-managed-")
        self.token = os.path.join(self.directory, "token")
        pathlib.Path(self.token).write_text(TOKEN)
        self.tcp, self.http, self.lookup, own = (check.free_port(None) for _ in range(4))
        check.release(self.lookup, own)
        self.at = "127.0.0.1:%d" % own
        self.api = Api(os.path.join(self.directory, "api"))
        try:
            self.api.begin()
            self.define()
            for number in BROKERS:
                self.start_broker(number)
            brokers = ",".join(self.broker(n) for n in BROKERS)
            self.start("rustqueue-discovery", "rustqueue-discovery", "--brokers", brokers, "--address", "127.0.0.1:%d" % self.lookup, "--registry-token-file", self.token)
            self.start_console()
            until("changes are possible", lambda: self.snapshot()["complete"] and self.snapshot()["management"]["crd_fresh"])
            self.fill()
        except BaseException:
            self.end()
            raise

    # --- Kubernetes

    def define(self):
        self.api.define_kinds()
        self.api.create(CORE, SPACE)
        self.api.create(OBJECTS + "/rustqueues", QUEUE, apiVersion="rustqueue.io/v1alpha1", kind="RustQueue", spec={"image": "rustqueue:1"})
        status = {"phase": "Ready", "desiredBrokers": len(BROKERS), "readyBrokers": len(BROKERS)}
        self.api.ask("PATCH", "%s/rustqueues/%s/status" % (OBJECTS, QUEUE), {"status": status}, MERGE)

    def create_pod(self, number):
        pods, name = "%s/%s/pods" % (CORE, SPACE), "%s-%d" % (QUEUE, number)
        self.api.create(pods, name, metadata={"labels": LABELS}, spec={"nodeName": "n%d" % number, "containers": [{"name": "broker", "image": "rustqueue:1"}]})
        address = self.address(number)
        status = {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "conditions": [{"type": "Ready", "status": "True"}]}
        self.api.ask("PATCH", "%s/%s/status" % (pods, name), {"status": status}, MERGE)

    def phase(self, topic):
        """That of its object, as Kubernetes has it."""
        return next((o["spec"]["phase"] for o in self.api.ask("GET", OBJECTS + "/rustqueuetopics", None)["items"] if o["spec"]["topic"] == topic), None)

    # --- programs

    def start(self, name, program, *flags):
        self.running.append(Program(self.directory, name, [os.path.join(self.programs, program), *flags]))
        return self.running[-1]

    @staticmethod
    def address(number):
        return "127.0.0.%d" % (number + 1)

    def broker(self, number):
        return "%s:%d" % (self.address(number), self.http)

    def start_broker(self, number):
        name, at = "broker-%d" % number, self.address(number)
        config = {"node": {"id": number + 1, "broadcast_address": at}, "storage": {"data_path": os.path.join(self.directory, name)},
                  "network": {"tcp_address": "%s:%d" % (at, self.tcp), "http_address": self.broker(number)},
                  "security": {"console_management_enabled": True, "console_token_file": self.token}}
        with open(os.path.join(self.directory, name + ".toml"), "w") as f:
            f.write(check.toml(check.merge(check.BASE_CONFIG, config)))
        self.start(name, "rustqueued", "--config", name + ".toml")
        until(name + " answers", lambda: answers(self.broker(number)))
        self.create_pod(number)

    def start_console(self):
        self.console = Console(self, "--kubeconfig", os.path.join(self.api.folder, "kubeconfig"), "--namespace", SPACE, "--name", QUEUE, "--broker-http-port", str(self.http),
                               "--management-enabled", "true", "--discovery", "127.0.0.1:%d" % self.lookup, "--user-header", USER, "--management-users", ANN,
                               "--management-hosts", "listed.localhost", address=self.at)
        self.url = self.console.url

    def kill_console(self):
        self.console.process.kill()
        self.console.end()
        self.console = None

    # --- Topics

    def snapshot(self):
        return get(self.at, "/api/v1/snapshot")

    def publish(self, number, topic, count):
        """The status of the answer."""
        return request(self.broker(number), "POST", "/mpub?topic=" + topic, b"\n".join([b"x"] * count))[0]

    def fill(self):
        for number, topic, channels, count in ((0, "orders", ["billing"], 30), (1, "orders", ["billing"], 20), (2, "orders", ["billing"], 10), (0, "mails", ["sender"], 400),
                                               (1, "reports", ["nightly", "weekly"], 250), (0, "mails.sender.DLQ", [], 3)):
            for path in ["/topic/create?topic=" + topic, *("/channel/create?topic=%s&channel=%s" % (topic, c) for c in channels)]:
                need(request(self.broker(number), "POST", path)[0] == 200, path)
            need(self.publish(number, topic, count) == 200, "publishing to " + topic)
        until("the Console has taken everything over", lambda: [one["managed_phase"] for t in self.snapshot()["topics"] for one in (t, *t["channels"])] == ["ACTIVE"] * 8)

    def end(self):
        if self.console is not None:
            self.console.end()
        for program in reversed(self.running):
            program.kill()
        self.api.stop()
        check.release(self.tcp, self.http)
        shutil.rmtree(self.directory, ignore_errors=True)


def patched_status(route, change):
    """The Console's answer about this person, with other values in it."""
    answer = route.fetch()
    route.fulfill(response=answer, body=json.dumps({**answer.json(), **change}))
