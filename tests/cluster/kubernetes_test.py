"""Discovery and proxy on a real Kubernetes API: a kube-apiserver holds the EndpointSlices that name real Brokers, and they change
as a rollout changes them. What the account of discovery may do is what docs/reference/cluster.md says that it needs."""
import json, os, re

import pytest

from tests.cluster.api_server import CORE, RIGHTS, SLICES, Api, address, enter_own_network, start_broker
from tests.support.client import Nsq
from tests.support.waiting import until
from tests.support.web import answers, get, request

pytestmark = [pytest.mark.namespaces("--net"), pytest.mark.steps]

SPACE, SERVICE, ACCOUNT = "queue", "rustqueue-brokers", "rustqueue-discovery"
DISCOVERY, PROXY, PROXY_TCP = "127.0.0.1:4161", "127.0.0.1:14151", 14150      # no other program is in this network
BROKERS = 3


READY, NOT_READY = {"ready": True, "serving": True, "terminating": False}, {"ready": False, "serving": False, "terminating": False}
ENDING = {"ready": False, "serving": True, "terminating": True}


class World:
    def __init__(self, workspace):
        enter_own_network()
        self.api, self.directory, self.published = Api(workspace), workspace.folder, 0
        self.api.create(CORE, SPACE)
        self.api.create("%s/%s/serviceaccounts" % (CORE, SPACE), ACCOUNT)
        self.token = self.api.ask("POST", "%s/%s/serviceaccounts/%s/token" % (CORE, SPACE, ACCOUNT), {"spec": {"expirationSeconds": 3600}})["status"]["token"]
        self.set_token(self.token)
        user = {"name": "discovery", "user": {"tokenFile": "token"}}
        cluster = {"name": "real", "cluster": {"server": "https://" + self.api.address, "certificate-authority": "api/ca.crt"}}
        context = {"name": "real", "context": {"cluster": "real", "user": "discovery", "namespace": SPACE}}
        with open(os.path.join(self.directory, "kubeconfig"), "w") as f:
            json.dump({"clusters": [cluster], "users": [user], "contexts": [context], "current-context": "real"}, f)
        for number in range(1, BROKERS + 1):
            start_broker(workspace, number)
        self.discovery = workspace.run("rustqueue-discovery", "--kubeconfig", "kubeconfig", "--address", DISCOVERY)
        self.proxy = workspace.run("rustqueue-proxy", "--discovery-urls", "http://" + DISCOVERY, "--tcp-address", "127.0.0.1:%d" % PROXY_TCP,
                                "--http-address", PROXY)
        for one in [DISCOVERY, PROXY, *(address(n) + ":4151" for n in range(1, BROKERS + 1))]:
            until(one + " answers", lambda one=one: answers(one))

    def set_slice(self, name, endpoints, new=False):
        """`endpoints`: number of a Broker -> what is said of its state."""
        members = {"endpoints": [{"addresses": [address(n)], "conditions": state} for n, state in endpoints.items()]}
        if not new:
            return self.api.ask("PATCH", "%s/%s/endpointslices/%s" % (SLICES, SPACE, name), members, "application/merge-patch+json")
        return self.api.create("%s/%s/endpointslices" % (SLICES, SPACE), name, addressType="IPv4", metadata={"labels": {"kubernetes.io/service-name": SERVICE}},
                           ports=[{"name": "tcp", "port": 4150}, {"name": "http", "port": 4151}], **members)

    def set_token(self, text):
        path = os.path.join(self.directory, "token")
        with open(path + ".new", "w") as f:
            f.write(text)
        os.replace(path + ".new", path)

    def publish(self, count):
        """Over the proxy, each on a connection of its own, by NSQ and by HTTP in turn."""
        for i in range(count):
            if i % 2:
                assert request(PROXY, "POST", "/pub?topic=orders", b"x")[:2] == (200, b"OK"), "POST /pub at the proxy"
            else:
                with Nsq(PROXY_TCP) as producer:
                    producer.pub("orders", b"x")
            self.published += 1

    def stored(self):
        """Broker -> messages of the Topic that it took."""
        topics = {n: get(address(n) + ":4151", "/stats?format=json&topic=orders")["topics"] for n in range(1, BROKERS + 1)}
        return {n: sum(t["message_count"] for t in found) for n, found in topics.items()}


def listed(path):
    """Numbers of the Brokers that discovery lists there, or None while it says that it does not know."""
    status, body, _ = request(DISCOVERY, "GET", path)
    assert status in (200, 503), "%s: %d %s" % (path, status, body)
    return sorted(p["node_id"] for p in body["producers"]) if status == 200 else None


def becomes(path, wanted):
    until("%s lists %s" % (path, wanted), lambda: listed(path) == wanted, 20)


def stays_until_source(wanted, stale):
    """Each answer of /lookup is the whole list, until discovery reports that its source is stale, or fresh again."""
    def look():
        reported = "\nrustqueue_discovery_source_stale %d\n" % stale in request(DISCOVERY, "GET", "/metrics")[1].decode()
        found = listed("/lookup?topic=orders")
        assert found == wanted, "/lookup lists %s instead of %s" % (found, wanted)
        return reported
    until("the source is " + ("stale" if stale else "fresh"), look, 60)


@pytest.fixture(scope="module")
def w(shared):
    return World(shared)


def test_without_a_right_it_says_so(w):
    until("the log names the cause", lambda: re.search(r"endpoints_missing.*forbidden", w.discovery.output()), 20)
    assert listed("/lookup?topic=orders") is None, "/lookup answers"
    w.api.create("%s/%s/roles" % (RIGHTS, SPACE), ACCOUNT, rules=[{"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list"]}])
    w.api.create("%s/%s/rolebindings" % (RIGHTS, SPACE), ACCOUNT, subjects=[{"kind": "ServiceAccount", "name": ACCOUNT, "namespace": SPACE}],
                 roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": ACCOUNT})
    becomes("/lookup?topic=orders", [])
    until("the log names the Service", lambda: "Service %s in namespace %s has no endpoints" % (SERVICE, SPACE) in w.discovery.output(), 20)
    assert request(PROXY, "POST", "/pub?topic=orders", b"x")[0] == 503, "the proxy knows a Broker"


def test_brokers_of_a_service_take_publishes(w):
    w.api.create("%s/%s/services" % (CORE, SPACE), SERVICE, spec={"clusterIP": "None", "publishNotReadyAddresses": True, "ports": [{"name": "http", "port": 4151}]})
    w.set_slice("first", {1: READY, 2: READY}, new=True)
    becomes("/v1/publishers", [1, 2])
    until("the proxy is ready", lambda: request(PROXY, "GET", "/v1/health")[1] == {"status": "ready", "brokers": 2}, 20)
    w.publish(20)
    becomes("/lookup?topic=orders", [1, 2])
    assert w.stored()[3] == 0 and sum(w.stored().values()) == w.published, "%s of %d" % (w.stored(), w.published)


def test_a_second_slice_adds_a_broker(w):
    w.set_slice("second", {3: READY}, new=True)
    becomes("/v1/publishers", [1, 2, 3])
    until("the proxy has it", lambda: get(PROXY, "/v1/health")["brokers"] == 3, 20)
    w.publish(20)
    becomes("/lookup?topic=orders", [1, 2, 3])
    assert all(w.stored().values()) and sum(w.stored().values()) == w.published, "%s of %d" % (w.stored(), w.published)


def test_a_broker_that_is_not_ready_is_still_found(w):
    w.set_slice("first", {1: NOT_READY, 2: ENDING})
    becomes("/lookup?topic=orders", [1, 3])


def test_brokers_that_left_the_slices_are_gone(w):
    w.set_slice("first", {})
    becomes("/lookup?topic=orders", [3])
    until("the proxy has one", lambda: get(PROXY, "/v1/health")["brokers"] == 1, 20)
    before = w.stored()
    w.publish(10)
    assert w.stored() == {**before, 3: before[3] + 10}, "%s became %s" % (before, w.stored())
    w.set_slice("first", {2: READY})
    becomes("/lookup?topic=orders", [2, 3])


def test_a_refused_token_empties_no_answer(w):
    w.set_token("nobody")
    stays_until_source([2, 3], stale=True)
    until("the log names the cause", lambda: re.search(r"endpoints_missing.*Unauthorized", w.discovery.output()), 20)
    w.set_token(w.token)
    stays_until_source([2, 3], stale=False)
    until("the proxy is ready", lambda: request(PROXY, "GET", "/v1/health")[0] == 200, 20)


def test_an_api_server_that_is_gone_ends_no_connection(w):
    with Nsq(PROXY_TCP) as producer:
        producer.pub("orders", b"x")
        w.api.stop()
        stays_until_source([2, 3], stale=True)
        producer.pub("orders", b"x")
        w.api.start()
        stays_until_source([2, 3], stale=False)
        producer.pub("orders", b"x")
        w.published += 3
    until("the proxy is ready", lambda: request(PROXY, "GET", "/v1/health")[0] == 200, 20)
    w.publish(10)
    w.set_slice("first", {1: READY, 2: READY})
    becomes("/v1/publishers", [1, 2, 3])
    assert sum(w.stored().values()) == w.published, "%s of %d" % (w.stored(), w.published)


def test_both_end_cleanly(w):
    for program in (w.proxy, w.discovery):
        assert program.terminate() == 0, "%s: %s" % (program.name, program.output()[-300:])
