#!/usr/bin/env python3
"""Discovery and proxy on a real Kubernetes API: a kube-apiserver holds the EndpointSlices that name real Brokers, and they change as a rollout changes them. What
the account of discovery may do is what docs/operations/cluster.md says that it needs.

    kubernetes.py --programs build/dev/bin        after `k8s/cluster/build kubernetes`; one line a check, a last line `N passed, N failed`

The API server takes no loopback address for an endpoint. So this starts itself again in a network of its own, where the Brokers have other ones.
"""
import argparse, http.client, json, os, pathlib, re, shutil, ssl, subprocess, sys, tempfile

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path[:0] = [str(ROOT / "tests" / "fixtures"), str(ROOT / "tests" / "compat")]
import check
from programs import Program, get, need, request, until

API_SERVER = str(ROOT / "k8s" / "cluster" / "api-server")
SPACE, SERVICE, ACCOUNT = "queue", "rustqueue-brokers", "rustqueue-discovery"
CORE, SLICES, RIGHTS = "/api/v1/namespaces", "/apis/discovery.k8s.io/v1/namespaces", "/apis/rbac.authorization.k8s.io/v1/namespaces"
DISCOVERY, PROXY, PROXY_TCP = "127.0.0.1:4161", "127.0.0.1:14151", 14150      # no other program is in this network
BROKERS = 3


def address(number):
    return "10.77.0.%d" % number


def enter_own_network():
    if "RUSTQUEUE_OWN_NETWORK" not in os.environ:
        user = [] if os.geteuid() == 0 else ["--map-root-user"]
        os.environ["RUSTQUEUE_OWN_NETWORK"] = "1"
        os.execvp("unshare", ["unshare", "--net", *user, sys.executable, *sys.argv])
    for command in ("link set lo up", *("address add %s/32 dev lo" % address(n) for n in range(1, BROKERS + 1))):
        subprocess.run(["ip", *command.split()], check=True)


class Api:
    """The API server, asked by its administrator."""

    def __init__(self, folder):
        self.folder = folder

    def begin(self):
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
        except check.Mismatch:
            return False

    def set_slice(self, name, endpoints, new=False):
        """`endpoints`: number of a Broker -> what is said of its state."""
        members = {"endpoints": [{"addresses": [address(n)], "conditions": state} for n, state in endpoints.items()]}
        if not new:
            return self.ask("PATCH", "%s/%s/endpointslices/%s" % (SLICES, SPACE, name), members, "application/merge-patch+json")
        return self.create("%s/%s/endpointslices" % (SLICES, SPACE), name, addressType="IPv4", metadata={"labels": {"kubernetes.io/service-name": SERVICE}},
                           ports=[{"name": "tcp", "port": 4150}, {"name": "http", "port": 4151}], **members)


READY, NOT_READY = {"ready": True, "serving": True, "terminating": False}, {"ready": False, "serving": False, "terminating": False}
ENDING = {"ready": False, "serving": True, "terminating": True}


class World:
    def __init__(self, programs, directory):
        self.programs, self.directory, self.running, self.published = os.path.abspath(programs), directory, [], 0
        self.api = Api(os.path.join(directory, "api"))

    def begin(self):
        self.api.begin()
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
            self.start_broker(number)
        self.discovery = self.start("rustqueue-discovery", "rustqueue-discovery", "--kubeconfig", "kubeconfig", "--address", DISCOVERY)
        self.proxy = self.start("rustqueue-proxy", "rustqueue-proxy", "--discovery-urls", "http://" + DISCOVERY, "--tcp-address", "127.0.0.1:%d" % PROXY_TCP,
                                "--http-address", PROXY)
        for one in [DISCOVERY, PROXY, *(address(n) + ":4151" for n in range(1, BROKERS + 1))]:
            until(one + " answers", lambda one=one: answers(one))

    def start(self, name, program, *flags):
        self.running.append(Program(self.directory, name, [os.path.join(self.programs, program), *flags]))
        return self.running[-1]

    def start_broker(self, number):
        name = "broker-%d" % number
        config = {"node": {"id": number, "broadcast_address": address(number)}, "storage": {"data_path": os.path.join(self.directory, name)},
                  "network": {"tcp_address": address(number) + ":4150", "http_address": address(number) + ":4151"}}
        with open(os.path.join(self.directory, name + ".toml"), "w") as f:
            f.write(check.toml(check.merge(check.BASE_CONFIG, config)))
        self.start(name, "rustqueued", "--config", name + ".toml")

    def set_token(self, text):
        path = os.path.join(self.directory, "token")
        with open(path + ".new", "w") as f:
            f.write(text)
        os.replace(path + ".new", path)

    def publish(self, count):
        """Over the proxy, each on a connection of its own, by NSQ and by HTTP in turn."""
        for i in range(count):
            if i % 2:
                need(request(PROXY, "POST", "/pub?topic=orders", b"x")[:2] == (200, b"OK"), "POST /pub at the proxy")
            else:
                with check.Nsq(PROXY_TCP) as producer:
                    producer.pub("orders", b"x")
            self.published += 1

    def stored(self):
        """Broker -> messages of the Topic that it took."""
        topics = {n: get(address(n) + ":4151", "/stats?format=json&topic=orders")["topics"] for n in range(1, BROKERS + 1)}
        return {n: sum(t["message_count"] for t in found) for n, found in topics.items()}

    def end(self):
        for program in reversed(self.running):
            program.kill()
        self.api.stop()


def answers(where):
    try:
        return request(where, "GET", "/ping")[0] == 200
    except OSError:
        return False


def listed(path):
    """Numbers of the Brokers that discovery lists there, or None while it says that it does not know."""
    status, body, _ = request(DISCOVERY, "GET", path)
    need(status in (200, 503), "%s: %d %s" % (path, status, body))
    return sorted(p["node_id"] for p in body["producers"]) if status == 200 else None


def becomes(path, wanted):
    until("%s lists %s" % (path, wanted), lambda: listed(path) == wanted, 20)


def stays_until_source(wanted, stale):
    """Each answer of /lookup is the whole list, until discovery reports that its source is stale, or fresh again."""
    def look():
        reported = "\nrustqueue_discovery_source_stale %d\n" % stale in request(DISCOVERY, "GET", "/metrics")[1].decode()
        found = listed("/lookup?topic=orders")
        need(found == wanted, "/lookup lists %s instead of %s" % (found, wanted))
        return reported
    until("the source is " + ("stale" if stale else "fresh"), look, 60)


# --- in this order

def without_a_right_it_says_so(w):
    until("the log names the cause", lambda: re.search(r"endpoints_missing.*forbidden", w.discovery.output()), 20)
    need(listed("/lookup?topic=orders") is None, "/lookup answers")
    w.api.create("%s/%s/roles" % (RIGHTS, SPACE), ACCOUNT, rules=[{"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list"]}])
    w.api.create("%s/%s/rolebindings" % (RIGHTS, SPACE), ACCOUNT, subjects=[{"kind": "ServiceAccount", "name": ACCOUNT, "namespace": SPACE}],
                 roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": ACCOUNT})
    becomes("/lookup?topic=orders", [])
    until("the log names the Service", lambda: "Service %s in namespace %s has no endpoints" % (SERVICE, SPACE) in w.discovery.output(), 20)
    need(request(PROXY, "POST", "/pub?topic=orders", b"x")[0] == 503, "the proxy knows a Broker")


def brokers_of_a_service_take_publishes(w):
    w.api.create("%s/%s/services" % (CORE, SPACE), SERVICE, spec={"clusterIP": "None", "publishNotReadyAddresses": True, "ports": [{"name": "http", "port": 4151}]})
    w.api.set_slice("first", {1: READY, 2: READY}, new=True)
    becomes("/v1/publishers", [1, 2])
    until("the proxy is ready", lambda: request(PROXY, "GET", "/v1/health")[1] == {"status": "ready", "brokers": 2}, 20)
    w.publish(20)
    becomes("/lookup?topic=orders", [1, 2])
    need(w.stored()[3] == 0 and sum(w.stored().values()) == w.published, "%s of %d" % (w.stored(), w.published))


def a_second_slice_adds_a_broker(w):
    w.api.set_slice("second", {3: READY}, new=True)
    becomes("/v1/publishers", [1, 2, 3])
    until("the proxy has it", lambda: get(PROXY, "/v1/health")["brokers"] == 3, 20)
    w.publish(20)
    becomes("/lookup?topic=orders", [1, 2, 3])
    need(all(w.stored().values()) and sum(w.stored().values()) == w.published, "%s of %d" % (w.stored(), w.published))


def a_broker_that_is_not_ready_is_still_found(w):
    w.api.set_slice("first", {1: NOT_READY, 2: ENDING})
    becomes("/lookup?topic=orders", [1, 3])


def brokers_that_left_the_slices_are_gone(w):
    w.api.set_slice("first", {})
    becomes("/lookup?topic=orders", [3])
    until("the proxy has one", lambda: get(PROXY, "/v1/health")["brokers"] == 1, 20)
    before = w.stored()
    w.publish(10)
    need(w.stored() == {**before, 3: before[3] + 10}, "%s became %s" % (before, w.stored()))
    w.api.set_slice("first", {2: READY})
    becomes("/lookup?topic=orders", [2, 3])


def a_refused_token_empties_no_answer(w):
    w.set_token("nobody")
    stays_until_source([2, 3], stale=True)
    until("the log names the cause", lambda: re.search(r"endpoints_missing.*Unauthorized", w.discovery.output()), 20)
    w.set_token(w.token)
    stays_until_source([2, 3], stale=False)
    until("the proxy is ready", lambda: request(PROXY, "GET", "/v1/health")[0] == 200, 20)


def an_api_server_that_is_gone_ends_no_connection(w):
    with check.Nsq(PROXY_TCP) as producer:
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
    w.api.set_slice("first", {1: READY, 2: READY})
    becomes("/v1/publishers", [1, 2, 3])
    need(sum(w.stored().values()) == w.published, "%s of %d" % (w.stored(), w.published))


def both_end_cleanly(w):
    for program in (w.proxy, w.discovery):
        need(program.terminate() == 0, "%s: %s" % (program.name, program.output()[-300:]))


CASES = [without_a_right_it_says_so, brokers_of_a_service_take_publishes, a_second_slice_adds_a_broker, a_broker_that_is_not_ready_is_still_found,
         brokers_that_left_the_slices_are_gone, a_refused_token_empties_no_answer, an_api_server_that_is_gone_ends_no_connection, both_end_cleanly]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True)
    args = parser.parse_args()
    enter_own_network()
    directory, passed = tempfile.mkdtemp(prefix="rustqueue-kubernetes-"), 0
    w = World(args.programs, directory)
    try:
        w.begin()
        for case in CASES:      # each begins where the last one ended
            name = case.__name__.replace("_", "-")
            try:
                case(w)
            except (check.Mismatch, OSError, ValueError, KeyError, EOFError) as e:
                print("FAIL %s: %s\nlogs: %s" % (name, " ".join(str(e).split())[:600], directory), flush=True)
                break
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
