"""Publishing, connections, credentials, and what a user is told about a mistake."""
import base64, contextlib, json, os, signal, socket, subprocess, threading, time

import pytest

from tests.clients.relay import CUT, HANG, LOSE_RESPONSE
from tests.clients.rig import NAMES
from tests.support import ROOT
from tests.support.ports import free_port
from tests.support.waiting import until
from tests.support.web import Site, get

pytestmark = pytest.mark.side_by_side(6)

TOKEN, WRONG_TOKEN = "the-right-token-0123456789", "a-wrong-token-9876543210"


def waiting(rig):
    return get(rig.broker.address, "/v1/peek" + NAMES)["messages"]


def test_rule_10_jobs_are_published_delayed_and_cancelled(start):
    rig = start()
    producer = rig.producer()
    now = producer.value("publish_json", value={"to": "é", "n": [1]})
    assert producer.value("cancel", id=producer.value("publish", bodies=[b"overdue"], delay=-1)) == "cancelled"
    later = producer.value("publish", bodies=[b"later"], delay=1800.5)
    found = {each["id"]: each for each in waiting(rig)}
    assert json.loads(base64.b64decode(found[now]["body_base64"])) == {"to": "é", "n": [1]} and found[later]["state"] == "deferred"
    assert [each.query.get("defer") for each in rig.relay.requests("pub")] == [None, None, "1800500"]
    assert producer.value("cancel", id=later, channel="workers") == "cancelled"
    assert producer.value("cancel", id=later) == "finished"
    assert producer.value("cancel", id=f"{int(later, 16) + 1000:016x}") == "unknown"
    assert producer.call("cancel", id=now, channel="nobody")["code"] == "CHANNEL_NOT_FOUND"
    assert [each["id"] for each in waiting(rig)] == [now]


def test_a_discarded_job_has_not_run_and_an_unknown_name_is_an_error(start):
    rig = start(brokers=2)
    producer = rig.producer()
    id = producer.value("publish", bodies=[b"never"])
    assert producer.call("status", "job", id=id)["code"] == "TOPIC_NOT_FOUND"
    assert producer.call("status", id=id, channel="worker")["code"] == "CHANNEL_NOT_FOUND"
    for broker in rig.brokers:
        broker.post("/channel/empty" + NAMES)
    assert producer.value("status", id=id) == {"workers": "discarded"}
    assert producer.value("cancel", id=id) == "discarded"


def test_rule_10_a_cancellation_waits_briefly_for_the_first_channel(start):
    rig = start(proxy=False)
    producer = rig.producer()
    id = producer.value("publish", "new", [b"later"], delay=600)
    assert producer.call("cancel", "new", id=id)["code"] == "E_UNROUTED"

    refused = len(rig.relay.requests("cancel"))
    rig.relay.fault = lambda request: rig.create("new", "workers") if len(rig.relay.requests("cancel")) == refused + 2 else None
    assert producer.value("cancel", "new", id=id) == "cancelled" and producer.warnings() == ""
    assert [each.status for each in rig.relay.requests("cancel")[refused:]] == [409, 200]


def test_rule_10_a_publish_retries_only_what_may_pass(start):
    rig = start()
    producer = rig.producer()
    rig.relay.mistreat("pub", CUT, 429, 503, 502, LOSE_RESPONSE)
    id = producer.value("publish", bodies=[b"twice"])
    assert len(rig.relay.requests("pub")) == 6 and [each["id"] for each in waiting(rig)][1:] == [id]
    refused = producer.call("publish", bodies=[b"too late"], delay=10 ** 7)
    assert (refused["status"], refused["code"], len(rig.relay.requests("pub"))) == (400, "INVALID_DEFER", 7)
    assert "max_defer_seconds" in refused["error"]

    rig.relay.fault = lambda request: 503
    assert rig.producer(patience=2).call("publish", bodies=[b"never"])["error"]
    assert len(rig.relay.requests("pub")) > 8


def test_rule_10_a_publish_that_runs_out_of_time_names_the_last_refusal(start):
    rig = start()
    rig.relay.mistreat("pub", 503, HANG)
    assert rig.producer(patience=5).call("publish", bodies=[b"never"])["status"] == 503


def test_rule_10_a_publish_waits_for_its_topics_home(start, workspace):
    rig = start(brokers=3, topics=(), topics_file=workspace.file("topics.toml", '[[topics]]\nname = "jobs"\nhome = 2\n'))
    producer, home, bodies = rig.producer(), rig.brokers[1], [b"%d" % number for number in range(200)]
    for body in bodies:
        producer.send("publish", bodies=[body])
    producer.wait_for("result")
    home.stop()
    bodies.append(b"while it is away")
    producer.send("publish", bodies=bodies[-1:])
    until("the proxy has given up once", lambda: any(each.status == 503 for each in rig.relay.requests("pub")))
    home.restart()
    assert [each for each in producer.wait_for("result", len(bodies)) if "error" in each] == []
    assert [(broker.topic("jobs") or {}).get("message_count") for broker in rig.brokers] == [None, len(bodies), None]


def test_a_timeout_while_the_proxy_waits_for_the_home_does_not_blame_the_url(start, workspace):
    rig = start(brokers=2, topics=(), topics_file=workspace.file("topics.toml", '[[topics]]\nname = "jobs"\nhome = 2\n'))
    rig.producer().value("publish", bodies=[b"first"])
    rig.brokers[1].stop()
    error = rig.producer(patience=2).call("publish", bodies=[b"held"])["error"]
    assert "may be waiting for a Broker" in error and "may still have succeeded" in error and "Check that the URL" not in error


@pytest.mark.parametrize("proxy", [True, False], ids=["proxy", "broker"])
def test_rule_10_a_body_that_is_too_large_is_refused_at_once(start, proxy):
    rig = start(proxy=proxy, max_message_bytes=1000)
    producer = rig.producer(url="http://" + (rig.proxy if proxy else rig.broker).address)
    assert producer.call("publish", bodies=[b"x" * (20 << 20)])["status"] == 413


def test_rule_10_publish_many_splits_its_input_and_reports_what_was_stored(start):
    rig = start()
    producer = rig.producer()
    assert producer.value("publish_many", bodies=[]) == []
    ids = producer.value("publish_many", bodies=[b"x"] * 70_000)
    assert len(set(ids)) == rig.total("depth") == 70_000
    assert {each.query["binary"] for each in rig.relay.requests("mpub")} == {"attributes"}

    rig.relay.mistreat("mpub", None, 503, None, 403)
    partial = producer.call("publish_many", bodies=[b"x" * 100_000] * 50)
    assert partial["status"] == 403 and 0 < len(partial["value"]) == rig.total("depth") - 70_000 < 50
    assert producer.value("cancel", id=partial["value"][-1]) == "cancelled"


def test_rule_11_connections_are_reused_and_a_stale_one_is_replaced_silently(start):
    rig = start()
    producer = rig.producer()
    for _ in range(3):
        producer.value("publish", bodies=[b"one connection"])
    rig.relay.close_connections()
    producer.value("publish", bodies=[b"a second"])
    rig.relay.mistreat("pub", CUT)  # The server closes it just as the request arrives.
    producer.value("publish", bodies=[b"a third"])
    assert [each.connection for each in rig.relay.log] == [0, 0, 0, 1, 1, 2] and producer.warnings() == ""


@pytest.mark.parametrize("language", ["python"])  # The others can't fork.
def test_rule_11_a_forked_child_opens_its_own_connection(start):
    rig = start()
    producer = rig.producer()
    producer.value("publish", bodies=[b"parent"])
    assert producer.value("publish_in_child", bodies=[b"child"]) == 0
    producer.value("publish", bodies=[b"parent"])
    assert [each.connection for each in rig.relay.log] == [0, 1, 0]


def test_rule_11_a_publish_replaces_a_connection_whose_other_end_has_vanished(start):
    rig = start(proxy=False)
    producer = rig.producer(patience=30)
    producer.value("publish", bodies=[b"before"])
    rig.relay.drop_packets()
    producer.value("publish", bodies=[b"after"])
    assert [each.connection for each in rig.relay.log] == [0, 1]


@pytest.mark.parametrize("language", ["python", "golang"])  # Node gives every request on a reused connection 15 s.
def test_rule_11_a_server_that_vanishes_after_it_got_the_request_is_noticed(start):
    rig = start(proxy=False)
    rig.relay.mistreat("pub", HANG)
    producer = rig.producer(patience=60)
    producer.send("publish", bodies=[b"job"])
    until("the request has arrived", lambda: rig.relay.log)
    time.sleep(0.5)  # The kernel may delay its acknowledgement.
    rig.relay.drop_packets()
    assert "error" not in producer.wait_for("result")[0]
    assert rig.relay.log[1].began - rig.relay.log[0].began < 20


@pytest.mark.parametrize("language", ["typescript"])  # Go has contexts, and Python cancels tasks.
def test_rule_23_every_call_takes_a_signal(start):
    rig = start()
    producer = rig.producer()
    id = producer.value("publish", bodies=[b"job"])
    assert producer.value("abort_all", id=id, value=0) == [0, 0] and len(rig.relay.log) == 1, "an aborted signal sends nothing"
    assert producer.value("abort_all", id=id, value=600) == [8, 0], "calls that end leave no listener"
    rig.relay.fault = lambda request: HANG
    assert producer.value("abort_all", id=id, value=0.3) == [0, 0]
    until("their requests are aborted", lambda: all(each.ended for each in rig.relay.log))
    producer.process.stdin.close()
    assert producer.wait(4) == 0


def test_rule_11_clients_release_their_connections(start):
    rig = start(proxy=False)
    producer = rig.producer()
    producer.value("publish_with_new_clients", bodies=[b"x"] * 100)
    until("those that were never closed hold almost none", lambda: len(rig.relay.sockets) <= 2)
    producer.value("publish", bodies=[b"x"])
    producer.value("close")
    until("none is open", lambda: not rig.relay.sockets)
    producer.value("publish", bodies=[b"it still works"])


@pytest.mark.parametrize("language", ["typescript"])
def test_a_misspelled_option_is_refused(start):
    rig = start(proxy=False)
    assert 'no option "delay", only delayMs' in rig.producer().value("publish_misspelled", bodies=[b"x"], delay=5)
    assert 'no option "delay"' in rig.producer().value("publish_many_misspelled", bodies=[b"x"], delay=5)
    assert 'no option "abort", only signal' in rig.producer().value("run_misspelled", channel="workers")
    assert not rig.relay.log


def test_a_wrong_argument_is_refused_before_any_request(start, language):
    rig = start(proxy=False)
    mistakes = {"python": [("publish_dict", 0, "list of bodies"), ("publish_timedelta", 5, "total_seconds()"),
                           ("publish", float("nan"), "not nan")],
                "typescript": [("publish_quoted", 5, "not '5'")], "golang": []}
    for op, delay, advice in mistakes[language]:
        producer = rig.producer()
        producer.send(op, bodies=[b"x"], delay=delay, value={"a": 1})
        assert advice in producer.fatal()
    if language == "golang":
        assert all("time.Second" in rig.worker(**{setting: 30e-9}).fatal() for setting in ("timeout", "grace"))
    assert not rig.relay.log


def test_rule_11_connecting_times_out(start, workspace):
    rig = start(proxy=False)
    deaf = workspace.enter_context(socket.create_server(("127.0.0.1", 0), backlog=0))
    with contextlib.suppress(TimeoutError):  # Once its backlog is full, the kernel ignores further connections.
        for _ in range(10):
            workspace.enter_context(socket.create_connection(deaf.getsockname(), 0.3))
    producer = rig.producer(url="http://127.0.0.1:%d" % deaf.getsockname()[1], patience=9)
    assert "no response" in producer.call("publish", bodies=[b"lost"])["error"]
    assert "retrying" in producer.warnings(), "the first try used up all the time"


def test_rule_12_tls_verifies_the_certificate_and_the_host_name(start, workspace):
    for name in ("ours", "theirs"):
        subprocess.run([ROOT / "scripts/dev-certs", workspace.folder / name], check=True, capture_output=True)
    ours, port = workspace.folder / "ours", free_port()

    def secured(address):
        return {"network": {"https_address": f"{address}:{port}"},
                "security.tls": {"certificate_file": str(ours / "node-1.pem"), "private_key_file": str(ours / "node-1.key")}}
    rig = start(proxy=False, config=secured("127.0.0.1"))
    # The certificate names 127.0.0.1, so this Broker has the wrong one for its address.
    workspace.broker(secured("127.0.0.2"), data="misnamed", name="misnamed").wait_ready()
    url, ca_file = f"https://127.0.0.1:{port}", str(ours / "ca.pem")

    rig.producer(url=url, ca_file=ca_file).value("publish", bodies=[b"secret"])
    rig.worker(url=None, env={"RUSTQUEUE_URL": url, "RUSTQUEUE_CA_FILE": ca_file}).wait_for("done")
    rig.wait_until_empty()
    for wrong in ({"url": url}, {"url": url, "ca_file": str(workspace.folder / "theirs/ca.pem")},
                  {"url": f"https://127.0.0.2:{port}", "ca_file": ca_file}):
        careless = {"NODE_TLS_REJECT_UNAUTHORIZED": "0", "PYTHONHTTPSVERIFY": "0"}
        for error in (rig.worker(careless, **wrong).fatal(), rig.producer(careless, **wrong).call("publish", bodies=[b"x"])["error"]):
            assert "cannot verify the certificate" in error and "RUSTQUEUE_CA_FILE" in error
    for file in ("missing.pem", str(ours / "node-1.key")):
        assert f"cannot read PEM certificates from the CA file {file}" in rig.worker(url=url, ca_file=file).fatal()
    plain = f"http://127.0.0.2:{port}"
    for careless in (rig.worker(url=plain, ca_file=ca_file), rig.worker(url=plain, env={"RUSTQUEUE_CA_FILE": ca_file})):
        assert f"a CA file is set, but {plain} is clear text" in careless.fatal()
    rig.producer(ca_file=ca_file).value("publish", bodies=[b"stays on this machine"])


def test_rule_12_an_intermediate_ca_is_enough_and_a_new_one_needs_no_restart(start, workspace):
    port = free_port()

    def signed_by(ca):
        """Puts that CA into the clients' file, and returns the Broker's settings."""
        for name, issuer, extension in (("root", None, "basicConstraints=critical,CA:true"), (ca, "root", "basicConstraints=critical,CA:true"),
                                        ("server", ca, "subjectAltName=IP:127.0.0.1")):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=" + name,
                            "-config", os.devnull, "-addext", extension, "-keyout", name + ".key", "-out", name + ".pem",
                            *(["-CA", issuer + ".pem", "-CAkey", issuer + ".key"] if issuer else [])],
                           cwd=workspace.folder, check=True, capture_output=True)
        workspace.file("trusted.pem", (workspace.folder / f"{ca}.pem").read_text())
        return {"network": {"https_address": f"127.0.0.1:{port}"},
                "security.tls": {"certificate_file": str(workspace.folder / "server.pem"), "private_key_file": str(workspace.folder / "server.key")}}
    rig = start(proxy=False, config=signed_by("old"))
    worker = rig.worker(url=f"https://127.0.0.1:{port}", ca_file="trusted.pem")
    rig.put("before")
    worker.wait_for("done")
    rig.wait_until_empty()
    rig.broker.restart(signed_by("new")).wait_ready()
    rig.put("after")
    worker.wait_for("done", name="after")


def test_rule_13_a_wrong_token_fails_a_worker_only_at_startup_and_is_never_logged(start, workspace):
    rig = start(admin_token=TOKEN, config={"security": {"publish_token_file": workspace.file("publish.token", TOKEN)}})
    for token in (None, WRONG_TOKEN):
        assert "RUSTQUEUE_TOKEN" in rig.worker(token=token).fatal()
    refused = rig.producer(token=WRONG_TOKEN).call("publish", bodies=[b"x"])
    assert refused["status"] == 401 and "RUSTQUEUE_TOKEN" in refused["error"]
    assert "one line" in rig.worker(token=WRONG_TOKEN + "\nmore").fatal()
    assert "credentials" in rig.worker(url=rig.relay.url.replace("//", f"//user:{WRONG_TOKEN}@")).fatal()

    worker, producer = rig.worker(env={"RUSTQUEUE_TOKEN": TOKEN + "\n"}), rig.producer(token=TOKEN)
    producer.value("publish", bodies=[b"before"])
    worker.wait_for("done")
    rig.relay.mistreat("receive", 401, 403)
    worker.wait_for_warning("HTTP 403")
    producer.value("publish", bodies=[b"after"])
    worker.wait_for("done", 2)
    assert "HTTP 401" in worker.warnings()
    assert not [driver.name for driver in rig.drivers if TOKEN in driver.output() or WRONG_TOKEN in driver.output()]


def start_without_the_home(start, workspace):
    """No Broker may create the Topic jbos."""
    return start(topics_file=workspace.file("topics.toml", '[[topics]]\nname = "jbos"\nhome = 2\n'))


def test_rule_13_a_missing_topic_is_named_once(start, workspace):
    rig = start_without_the_home(start, workspace)
    worker = rig.worker(topics=["jbos"])
    worker.wait_for_warning('the Topic "jbos" does not exist')
    asked = len(rig.relay.requests("receive"))
    until("it asks twice more", lambda: len(rig.relay.requests("receive")) > asked + 2)
    assert worker.unexplained_warnings().count("jbos") == 1
    workspace.file("topics.toml", "topics = []\n")
    until("the Broker takes the Topic", lambda: rig.broker.post("/v1/receive?topic=jbos&channel=workers&wait=0", want=204) and rig.broker.topic("jbos"))
    rig.put("found", topic="jbos")
    worker.wait_for("done")


def test_a_bad_name_or_setting_says_what_to_fix(start):
    rig = start()
    for error in (rig.worker(topics=["my jobs"]).fatal(), rig.producer().call("publish", "my jobs", [b"x"])["error"]):
        assert '"my jobs"' in error and "letters, digits" in error
    assert "empty" in rig.producer().call("publish_many", bodies=[b"x", b""])["error"]
    assert "INVALID_ARG_CHANNEL" in rig.worker(channel="a/b").fatal()
    assert "Topic" in rig.worker(topics=[]).fatal()
    assert "concurrency" in rig.worker(concurrency=-1).fatal().lower()
    assert "100" in rig.worker(size=101).fatal()
    rig.broker.restart({"queue": {"http_consumers": False}})
    assert "http_consumers" in rig.worker(url="http://" + rig.broker.address).fatal()


def test_a_wrong_url_says_what_to_fix(start, workspace):
    rig = start()
    stranger = Site(lambda *_: (200, b"<html>Welcome</html>", "text/html"))
    workspace.callback(stranger.close)
    for url in (rig.proxy.address, "ftp://" + rig.proxy.address, "http://127.0.0.1:port"):
        assert "the URL must look like" in rig.worker(url=url).fatal()
    for url in ("http://" + rig.lookup, "http://" + stranger.address, f"http://{rig.broker.address}/v1"):
        assert "Check that the URL" in rig.worker(url=url).fatal()
        assert "Check that the URL" in rig.producer(url=url).call("publish", bodies=[b"x"])["error"]
    # These look like an outage, so the worker keeps trying.
    for url in (f"http://127.0.0.1:{free_port()}", "http://" + rig.broker.tcp_address, "https://" + rig.proxy.address):
        worker = rig.worker(url=url)
        worker.wait_for_warning("Check that the URL")
        assert url in worker.warnings()
        worker.stop()


@pytest.mark.gate
@pytest.mark.parametrize("later", [503, HANG])
def test_rule_10_a_publish_gives_up_after_70_seconds(start, later):
    rig = start()
    rig.relay.fault = lambda request: 503 if len(rig.relay.requests("pub")) == 1 else later
    began = time.monotonic()
    assert rig.producer().call("publish", bodies=[b"never"])["status"] == 503
    assert 64 <= time.monotonic() - began < 90


@pytest.mark.gate
def test_rule_13_a_warning_returns_after_a_minute(start, workspace):
    rig = start_without_the_home(start, workspace)
    worker = rig.worker(topics=["jbos"])
    until("it warns twice", lambda: worker.warnings().count("does not exist") == 2)
    assert time.monotonic() - rig.relay.log[0].began >= 60


def start_with_https(start, workspace, **options):
    """The rig, and the settings that lead a client to its proxy's HTTPS port."""
    subprocess.run([ROOT / "scripts/dev-certs", workspace.folder], check=True, capture_output=True)
    certificate, key, ca_file = (str(workspace.folder / name) for name in ("node-1.pem", "node-1.key", "ca.pem"))
    rig = start(brokers=2, config={"security.tls": {"certificate_file": certificate, "private_key_file": key}}, **options)
    return rig, {"url": "https://" + rig.add_https_proxy(certificate, key, ca_file).address, "ca_file": ca_file}


def test_a_producer_and_a_worker_use_the_proxys_https_port(start, workspace):
    # With few deliveries, nothing is received ahead. Such a job can go back, and would then count twice.
    rig, https = start_with_https(start, workspace, deliveries=4)
    rig.producer(**https).value("publish_many", bodies=[b"secret-%d" % number for number in range(50)])
    rig.worker(**https).wait_for("done")
    rig.wait_until_empty()
    assert rig.proxy.metric("rustqueue_proxy_received_messages_total") == 50


def test_rule_11_a_slow_handshake_is_awaited_and_a_silent_one_times_out(start, workspace):
    """The kernel accepts connections for a paused proxy, so only their handshakes wait."""
    rig, https = start_with_https(start, workspace)
    producer, proxy = rig.producer(**https), rig.proxy.process
    workspace.callback(proxy.send_signal, signal.SIGCONT)
    proxy.send_signal(signal.SIGSTOP)
    threading.Timer(5, proxy.send_signal, [signal.SIGCONT]).start()
    producer.value("publish", bodies=[b"patient"])
    assert producer.warnings() == ""

    proxy.send_signal(signal.SIGSTOP)
    worker = rig.worker(**https)
    worker.wait_for_warning("timed out")
    proxy.send_signal(signal.SIGCONT)
    worker.wait_for("done")
