"""Runs each producer and worker of examples/ as it stands, on three Brokers. The failures come from the URL that a worker calls."""
import json, re, socket, subprocess, threading

import pytest

from tests.compat import build
from tests.compat.certificates import certificates
from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.program import Program
from tests.support.waiting import until
from tests.support.web import Site

EXAMPLES = ROOT / "examples"
DELIVERIES = 3


@pytest.fixture(scope="module", params=["go-nsq", "pynsq", "nsqjs"])
def commands(request, shared):
    folder, roles = EXAMPLES / request.param, ("producer", "worker")
    if request.param == "go-nsq":
        build.go_build(folder, shared.folder, "./...")
        return {role: [shared.folder / role] for role in roles}
    interpreter, suffix = (build.python_client(), ".py") if request.param == "pynsq" else (build.node(), ".js")
    return {role: [*interpreter, folder / (role + suffix)] for role in roles}


class Application:
    def __init__(self, workspace, commands):
        workspace.file("topics.toml", '[[topics]]\nname = "orders"\nchannels = [{ name = "billing", max_deliveries = %d }]\n' % DELIVERIES)
        self.cluster = Cluster(workspace, {"queue": {"topics_file": "topics.toml", "max_message_bytes": 1000}},
                               admin_token="the admin").complete()
        until("the Channel exists", lambda: all((broker.topic("orders") or {}).get("channels") for broker in self.cluster.brokers))
        self.commands, self.calls, self.handled = commands, [], set()
        self.lock, self.released = threading.Lock(), threading.Event()
        self.site = Site(self.answer)
        self.site.server.socket.listen(128)  # A worker opens 32 connections at once.
        workspace.callback(self.site.close)
        workspace.callback(self.released.set)

    def answer(self, _method, _path, _query, body):
        text = body.decode()
        with self.lock:
            self.calls.append(text)
            fails = len(self.calls) % 10 == 0 or text == "poison"
        if text.startswith("slow"):
            self.released.wait()
        if not fails:
            self.handled.add(text)
        return 500 if fails else 200, b"", "text/plain"

    def start(self, role, *arguments, stdin=None):
        argv = [*build.MEMORY_LIMIT, *self.commands[role], "orders", *arguments]
        return self.cluster.workspace.enter_context(Program(self.cluster.folder, role, argv, stdin, {"no_proxy": "*"}))

    def worker(self):
        return self.start("worker", "billing", "http://%s/" % self.site.address, self.cluster.lookup)

    def producer(self):
        return self.start("producer", self.cluster.proxy.tcp_address, stdin=subprocess.PIPE)

    def channels(self):
        return [broker.channel("orders", "billing") for broker in self.cluster.brokers]


def feed(producer, lines):
    producer.process.stdin.write("".join(line + "\n" for line in lines).encode())
    producer.process.stdin.flush()
    return lines


def place(cluster, prefix, count):
    """Puts jobs on every Broker, because the proxy gives one producer's jobs to one of them."""
    texts = ["%s-%d" % (prefix, number) for number in range(3 * count)]
    for index, broker in enumerate(cluster.brokers):
        broker.publish("orders", [json.dumps({"key": text, "text": text}) for text in texts[index::3]])
    return texts


def test_every_job_is_handled_or_a_dead_letter(workspace, commands):
    """One call in ten fails. The producer's Broker is killed with messages in flight, and later the proxy is."""
    app = Application(workspace, commands)
    cluster, worker, producer = app.cluster, app.worker(), app.producer()
    jobs = ["job-%d" % number for number in range(300)]
    sent = feed(producer, ["poison", *jobs[:100]]) + place(cluster, "slow", 1)
    worker.wait_until("has had them", lambda: set(sent) <= set(app.calls))
    victim = max(cluster.brokers, key=lambda broker: broker.topic("orders")["published_count"])
    sent += feed(producer, jobs[100:200])
    victim.kill()
    app.released.set()
    victim.start().wait_ready()
    sent += place(cluster, "later", 10)
    victim.publish("orders", ["no job"])
    cluster.proxy.kill()
    retries = producer.output().count("publishing again")
    sent += feed(producer, jobs[200:])
    producer.wait_until("retries", lambda: producer.output().count("publishing again") > retries)
    cluster.proxy.start()
    producer.process.stdin.close()
    assert producer.wait() == 0, producer.tail()
    worker.wait_until("has emptied the Channel", lambda: not any(cluster.depths("orders", "billing")))
    worker.stop()
    bodies = cluster.ctl("dead-letters", "list", "orders", "billing", "--all", "--raw").stdout.decode().splitlines()
    letters = {body if body == "no job" else json.loads(body)["text"] for body in bodies}
    assert app.handled | letters == {*sent, "no job"}
    assert {"poison", "no job"} <= letters and len(letters) < 10, letters


def test_sigterm_lets_the_handlers_finish(workspace, commands):
    app = Application(workspace, commands)
    worker, slow = app.worker(), place(app.cluster, "slow", 2)
    worker.wait_until("holds jobs of every Broker", lambda: set(slow) <= set(app.calls))
    worker.process.terminate()
    worker.wait_until("takes no more", lambda: all("unready_seconds" in channel for channel in app.channels()))
    place(app.cluster, "left", 1)
    app.released.set()
    assert worker.wait() == 0, worker.tail()
    until("the Brokers have seen it go", lambda: not any(channel["client_count"] for channel in app.channels()))
    assert sorted(app.calls) == slow and app.cluster.depths("orders", "billing") == [1, 1, 1]


def test_a_permanent_error_ends_the_producer(workspace, commands):
    producer = Application(workspace, commands).producer()
    feed(producer, ["x" * 2000])
    producer.process.stdin.close()
    assert producer.wait() == 1 and "E_BAD_MESSAGE" in producer.output().splitlines()[-1], producer.tail()


class Secured:
    """A Broker that requires mutual TLS and AUTH."""

    def __init__(self, workspace):
        file = certificates(str(workspace.folder / "certificates"))
        grant = {"ttl": 3600, "identity": "app", "authorizations": [{"topic": ".*", "channels": [".*"], "permissions": ["publish", "subscribe"]}]}
        auth = Site(lambda _method, _path, query, _body: (200, json.dumps(grant).encode()) if query["secret"] == "the secret" else (403, b""))
        workspace.callback(auth.close)
        self.broker = workspace.broker({"security": {"auth_http_addresses": [auth.address]}, "security.tls": {
            "certificate_file": file("node-1.pem"), "private_key_file": file("node-1.key"), "client_ca_file": file("ca.pem"),
            "client_auth": "require-verify", "required": True}}).wait_ready()
        self.flags = {"--tls-ca": file("ca.pem"), "--tls-cert": file("node-1.pem"), "--tls-key": file("node-1.key"),
                      "--auth-secret-file": workspace.file("secret", "\ufeffthe secret\r\n")}
        self.other_ca = {"--tls-ca": certificates(str(workspace.folder / "others"))("ca.pem")}
        self.wrong_secret = {"--auth-secret-file": workspace.file("wrong", "wrong")}

    def words(self, changes=None):
        return [word for pair in (self.flags | (changes or {})).items() for word in pair]


def test_the_examples_work_on_a_secured_Broker(workspace, commands):
    secured, handled = Secured(workspace), []
    site = Site(lambda _method, _path, _query, body: handled.append(body) or (200, b""))
    workspace.callback(site.close)

    def start(name, role, changes, *arguments):
        argv = [*build.MEMORY_LIMIT, *commands[role], *secured.words(changes), "orders", *arguments]
        return workspace.enter_context(Program(workspace.folder, name, argv, subprocess.PIPE, {"no_proxy": "*"}))
    doubting = start("doubting", "producer", secured.other_ca, secured.broker.tcp_address)
    feed(doubting, ["never"])
    doubting.wait_until("distrusts the Broker", lambda: "certificate" in doubting.output()).kill()
    producer = start("producer", "producer", None, secured.broker.tcp_address)
    feed(producer, ["one", "two"])
    producer.process.stdin.close()
    assert producer.wait() == 0, producer.tail()
    worker = start("worker", "worker", None, "billing", "http://%s/" % site.address, secured.broker.address)
    worker.wait_until("has handled the jobs", lambda: sorted(handled) == [b"one", b"two"]).stop()


@pytest.mark.parametrize("drains", [True, False])
def test_the_examples_work_while_a_running_cluster_is_secured(workspace, commands, drains):
    """It begins after step 3 of the manual. One producer and one worker have their secret, and run through all of step 4."""
    file, handled, sent = certificates(str(workspace.folder / "certificates")), set(), []
    site = Site(lambda _method, _path, _query, body: handled.add(body.decode()) or (200, b""))
    workspace.callback(site.close)
    users = new_user(workspace, "app", "--publish", "orders", "--subscribe", "orders/billing")
    cluster = Cluster(workspace, {"security.tls": {"certificate_file": file("node-1.pem"), "private_key_file": file("node-1.key")}}, 2,
                      admin_token="the admin")
    cluster.create("orders", "billing")
    cluster.add_discovery().wait_healthy()
    proxy = cluster.add_proxy("--tls-cert-file", file("node-1.pem"), "--tls-key-file", file("node-1.key"), "--broker-ca-file", file("ca.pem"))
    proxy.wait_for_brokers(2)

    def start(role, *arguments):
        argv = [*build.MEMORY_LIMIT, *commands[role], "--tls-ca", file("ca.pem"), "--auth-secret-file", "app.secret", "orders", *arguments]
        return workspace.enter_context(Program(workspace.folder, role, argv, subprocess.PIPE, {"no_proxy": "*"}))
    producer, worker = start("producer", proxy.tcp_address), start("worker", "billing", "http://%s/" % site.address, cluster.lookup)
    token = {"Authorization": "Bearer " + (workspace.folder / "app.token").read_text().strip()}

    def jobs_flow(phase):
        sent.extend(feed(producer, [phase]))
        for broker in cluster.brokers:
            sent.append(phase + broker.name)
            broker.post("/pub?topic=orders", json.dumps({"key": sent[-1], "text": sent[-1]}).encode(), token)
        producer.wait_until("and the worker handle the jobs " + phase, lambda: handled == set(sent))
    jobs_flow("before")
    for broker in cluster.brokers:
        if drains:
            broker.drain()
            proxy.wait_for_brokers(1)
        broker.stop()
        sent.extend(feed(producer, ["without " + broker.name]))
        broker.restart({"security": {"users_file": users}, "security.tls": {"required": True}})
        proxy.wait_for_brokers(2)
        jobs_flow("after " + broker.name)
    assert "E_AUTH_DISABLED" not in producer.output() + worker.output()
    producer.process.stdin.close()
    assert producer.wait() == 0, producer.tail()
    worker.stop()


def new_user(workspace, *words):
    """Returns a users file with this one user."""
    entry = subprocess.check_output([workspace.programs / "rustqueuectl", "new-user", *words], cwd=workspace.folder, text=True)
    return workspace.file("users.toml", entry)


def test_nsq_tail_works_with_the_grant_and_the_option_of_the_manual(workspace):
    manual = "".join((ROOT / "docs/operations" / page).read_text() for page in ("security.md", "tls.md"))
    grant, option = re.search(r"`nsq_tail`\s+needs\s+`(.*?)`", manual)[1], re.search(r"`(-consumer-opt skip_.*?)`", manual)[1]
    users = new_user(workspace, "reader", "--publish", "orders", "--subscribe", grant)
    cluster = Cluster(workspace, {"security": {"users_file": users}}, 1, admin_token="the admin")
    [broker], discovery = cluster.brokers, cluster.add_discovery().wait_healthy()
    secret, token = ((workspace.folder / name).read_text().strip() for name in ("reader.secret", "reader.token"))
    broker.create("orders")
    until("discovery lists the Topic", lambda: discovery.get("/lookup?topic=orders")[0] == 200)
    for options, leaks in ((option.split(), False), ([], True)):
        tail = workspace.enter_context(Program(workspace.folder, "tail", [
            *build.MEMORY_LIMIT, build.nsq_programs()["nsq_tail"], "-topic", "orders", "-lookupd-http-address", cluster.lookup,
            "-consumer-opt", "auth_secret," + secret, *options]))
        tail.wait_until("prints a message", lambda tail=tail: "hello\n" in tail.output() or
                        not broker.post("/pub?topic=orders", b"hello", {"Authorization": "Bearer " + token})).kill()
        assert ("secret_in_lookup" in discovery.output()) == leaks


def test_the_benchmark_and_the_ledger_work_on_a_secured_Broker(workspace):
    secured, plain = Secured(workspace), workspace.broker(data="plain", name="plain").wait_ready()

    def run(program, *words):
        return subprocess.run([workspace.programs / program, *words], capture_output=True, text=True, timeout=120)

    def bench(broker, changes=None):
        return run("rustqueue-bench", "--address", broker.tcp_address, "--messages", "500", "--producers", "3", "--consumers", "2", *secured.words(changes))
    assert (done := bench(secured.broker)).returncode == 0, done
    assert sum(topic["published_count"] for topic in secured.broker.stats().values()) == 500
    for done, cause in ((bench(secured.broker, secured.wrong_secret), "E_UNAUTHORIZED"), (bench(plain), "does not offer TLS"),
                        (bench(secured.broker, secured.other_ca), "check the certificates")):
        assert done.returncode == 1 and cause in done.stderr, done
    done = run("rustqueue-ledger", "--lookup", secured.broker.address, "--tcp", secured.broker.tcp_address, "--duration", "1s", *secured.words())
    assert done.returncode == 0, done


def test_the_nsqjs_worker_leaves_a_connection_that_has_gone_silent(workspace):
    """As after a power cut, the Broker's port accepts and says nothing. The worker's long socket timeouts run 100 times as fast."""
    silent = workspace.enter_context(socket.create_server(("127.0.0.1", 0)))
    silent.settimeout(60)
    broker = workspace.broker().wait_ready()
    broker.create("orders")
    lookup = json.loads(broker.get("/lookup?topic=orders")[1])
    lookup["producers"][0]["tcp_port"] = silent.getsockname()[1]
    site = Site(lambda *_: (200, json.dumps(lookup).encode(), "application/json"))
    workspace.callback(site.close)
    hurry = workspace.file("hurry.js", """const { prototype } = require('node:net').Socket, { setTimeout: set } = prototype;
        prototype.setTimeout = function (ms, then) { return set.call(this, ms > 60000 ? ms / 100 : 0, then); };""")
    workspace.enter_context(Program(workspace.folder, "worker", [
        *build.MEMORY_LIMIT, *build.node(), "--require", hurry, EXAMPLES / "nsqjs/worker.js", "orders", "billing", "unused", site.address]))
    with silent.accept()[0] as first, first.makefile("rb") as heard:
        assert heard.readline().endswith(b"IDENTIFY\n")
        first.sendall(b"\0\0\0\6\0\0\0\0OK")
        while b"SUB orders billing" not in heard.readline():
            pass
        first.sendall(b"\0\0\0\6\0\0\0\0OK")
        silent.accept()[0].close()


def test_doctor_finds_go_nsq_at_its_default(workspace):
    cluster = Cluster(workspace).complete()
    cluster.create("orders", "billing")
    until("discovery lists the owners", lambda: len(cluster.discoveries[0].listed("/lookup?topic=orders")) == 3)
    workspace.enter_context(Program(workspace.folder, "tail", [
        *build.MEMORY_LIMIT, build.nsq_programs()["nsq_tail"], "--topic=orders", "--channel=billing", "--max-in-flight=1",
        "--lookupd-http-address=" + cluster.lookup]))
    cluster.keep_publishing("orders", per_second=6)
    until("doctor has the cure", lambda: b"max_in_flight to 3 or more" in cluster.ctl("doctor", "--interval", "1s", status=None).stdout)


def test_the_examples_pin_the_tested_versions():
    tested = ROOT / "tests" / "compat"
    assert (tested / "python/requirements.txt").read_text().startswith((EXAMPLES / "pynsq/requirements.txt").read_text())
    ours, theirs = (json.loads((folder / "package.json").read_text())["dependencies"] for folder in (EXAMPLES / "nsqjs", tested / "js"))
    assert ours.items() <= theirs.items()
