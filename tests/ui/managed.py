"""A queue that people may change: a real kube-apiserver has the objects of three Pods, whose Brokers, discovery and Console run here. The API server takes loopback addresses for Pods, so
each Broker has one of its own, and all have one port."""
import json, os, pathlib

from tests.cluster.api_server import CORE, Api
from tests.support.cluster import Discovery
from tests.support.ports import free_port
from tests.support.waiting import need, until
from tests.support.web import get, request
from tests.ui.world import PAGE, TOKEN, Console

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
    def __init__(self, workspace):
        self.workspace, self.page, self.token, self.brokers = workspace, PAGE, workspace.file("token", TOKEN), []
        self.tcp, self.http, self.at = free_port(), free_port(), "127.0.0.1:%d" % free_port()
        self.api = Api(workspace)
        self.define()
        for number in BROKERS:
            self.start_broker(number)
        self.discovery = workspace.enter_context(Discovery(workspace.programs, workspace.folder, "discovery",
                                                           ",".join(map(self.broker, BROKERS)), "--registry-token-file", self.token))
        self.start_console()
        until("changes are possible", lambda: self.snapshot()["complete"] and self.snapshot()["management"]["crd_fresh"])
        self.fill()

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

    @staticmethod
    def address(number):
        return "127.0.0.%d" % (number + 1)

    def broker(self, number):
        return "%s:%d" % (self.address(number), self.http)

    def start_broker(self, number):
        name, config = "broker-%d" % number, {"security": {"console_management_enabled": True, "console_token_file": self.token}}
        self.brokers.append(self.workspace.broker(config, data=name, name=name, node=number + 1, host=self.address(number),
                                                  ports=(self.tcp, self.http)).wait_ready())
        self.create_pod(number)

    def start_console(self):
        self.console = Console(self, "--kubeconfig", os.path.join(self.api.folder, "kubeconfig"), "--namespace", SPACE, "--name", QUEUE, "--broker-http-port", str(self.http),
                               "--management-enabled", "true", "--discovery", self.discovery.address, "--user-header", USER, "--management-users", ANN,
                               "--management-hosts", "listed.localhost", address=self.at)
        self.url = self.console.url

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


def patched_status(route, change):
    """The Console's answer about this person, with other values in it."""
    answer = route.fetch()
    route.fulfill(response=answer, body=json.dumps({**answer.json(), **change}))
