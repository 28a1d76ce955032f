"""A real kube-apiserver, which `k8s/cluster/build kubernetes` builds.

It accepts no loopback address for an endpoint, so tests give their Brokers other addresses in a network namespace.
"""
import http.client, json, os, re, ssl, subprocess

from tests.support import ROOT
from tests.support.namespaces import loopback_up
from tests.support.waiting import need, until

API_SERVER = str(ROOT / "k8s" / "cluster" / "api-server")
CORE, SLICES, RIGHTS = "/api/v1/namespaces", "/apis/discovery.k8s.io/v1/namespaces", "/apis/rbac.authorization.k8s.io/v1/namespaces"


def address(number):
    return "10.77.0.%d" % number


def enter_own_network():
    loopback_up(*map(address, (1, 2, 3)))


def start_broker(workspace, number, config=None):
    """On the usual ports of its own address."""
    name = "broker-%d" % number
    return workspace.broker(config, data=name, name=name, node=number, host=address(number), ports=(4150, 4151)).wait_ready()


class Api:
    """The API server, asked by its administrator."""

    def __init__(self, workspace):
        self.folder = str(workspace.folder / "api")
        workspace.callback(self.stop)
        self.start()
        self.tls = ssl.create_default_context(cafile=os.path.join(self.folder, "ca.crt"))
        self.tls.load_cert_chain(os.path.join(self.folder, "admin.crt"), os.path.join(self.folder, "admin.key"))
        with open(os.path.join(self.folder, "kubeconfig")) as f:
            self.address = re.search(r"https://([\d.:]+)", f.read())[1]

    def start(self):
        subprocess.run([API_SERVER, "start", self.folder], check=True, stdin=subprocess.DEVNULL)

    def stop(self):
        subprocess.run([API_SERVER, "stop", self.folder], check=True, stdin=subprocess.DEVNULL)

    def ask(self, method, path, body, kind="application/json"):
        connection = http.client.HTTPSConnection(self.address, timeout=60, context=self.tls)
        try:
            connection.request(method, path, json.dumps(body), {"Content-Type": kind})
            answer = connection.getresponse()
            text = answer.read()
            need(answer.status in (200, 201), "%s %s: %d %s" % (method, path, answer.status, text[:300]))
            return json.loads(text)
        finally:
            connection.close()

    def create(self, path, name, **members):
        return self.ask("POST", path, dict(members, metadata=dict(members.get("metadata", {}), name=name)))

    def define_kinds(self):
        """Installs the CRDs, and waits until they are served."""
        for path in sorted((ROOT / "k8s" / "crds").glob("*.yaml")):
            connection = http.client.HTTPSConnection(self.address, timeout=60, context=self.tls)
            connection.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", path.read_bytes(), {"Content-Type": "application/yaml"})
            answer = connection.getresponse()
            need(answer.status == 201, "%s: %d %s" % (path.name, answer.status, answer.read()[:300]))
            connection.close()
        until("the API server knows the kinds", lambda: all(self.is_served(kind) for kind in ("rustqueues", "rustqueuetopics", "rustqueuechannels")))

    def is_served(self, kind):
        try:
            return self.ask("GET", "/apis/rustqueue.io/v1alpha1/" + kind, None)["items"] == []
        except AssertionError:
            return False
