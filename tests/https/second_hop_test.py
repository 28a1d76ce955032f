"""HTTPS requests reach the Brokers over TLS or not at all, also through restarts and new certificates."""
import collections, contextlib, http.client, itertools, json, signal, socket, ssl, threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.https.secured import Secured
from tests.pull import calls
from tests.pull.patient import PatientWorkers
from tests.pull.proxy_test import outcome
from tests.support.waiting import until
from tests.support.web import exchange

pytestmark = pytest.mark.side_by_side(4)

LONG_LEASES = {"queue": {"message_timeout_ms": 300_000}, "shutdown": {"grace_seconds": 30}}
# What is wrong with the Broker's certificate, a part of the client's error, and the code and a part of doctor's finding.
FAULTS = {"expired": ({"days_left": -1}, "has expired", "certificate_expired", "expired"),
          "misnamed": ({"names": "DNS:elsewhere"}, "not valid for this name", "certificate_lacks_name", "127.0.0.1"),
          "untrusted": ("stranger", "--broker-ca-file", "broker_avoided", "not signed by a trusted CA"),
          "missing": (None, "has no certificate", "broker_avoided", "has no certificate")}


def begin_receive(stack, server, token, query):
    plain = socket.create_connection(("127.0.0.1", server.http), 90)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connection = stack.enter_context(server.https_context.wrap_socket(plain, server_hostname="127.0.0.1"))
    connection.sendall(f"POST /v1/receive?{query}&wait=20000 HTTP/1.1\r\nHost: queue\r\nAuthorization: Bearer {token}\r\n\r\n".encode())
    return connection


def use_every_route(cluster, server, mark):
    server.create("orders", "billing")
    assert calls.receive(server, wait=100) == []
    large = mark + b"." * 3_000_000
    for body in (large, mark):
        server.post("/pub?topic=orders", body)
    server.post("/mpub?topic=orders", b"\n".join([mark] * 2))
    jobs = calls.receive_many(server, 4)
    assert sorted(job.body for job in jobs) == [mark] * 3 + [large]
    assert calls.report_one(server, "extend", jobs[0]) == 200
    for route, job in zip(("finish", "finish", "requeue", "reject"), jobs, strict=True):
        assert calls.post(server, route, mark * (route != "finish"), receipt=job.receipt)[0] == 200
    assert calls.report_one(server, "finish", calls.receive_many(server, 1)[0]) == 200
    headers = exchange(server.address, "POST", "/pub?topic=orders&defer=60000", mark, {"Authorization": "Bearer " + cluster.token},
                       context=server.https_context)[2]
    results = json.loads(server.post("/topic/cancel?topic=orders&id=" + headers["X-RustQueue-Message-Id"])[1])["results"]
    assert len(results) == 1
    for broker in cluster.brokers:
        broker.post("/channel/empty?topic=orders&channel=billing")


def test_no_body_and_no_token_crosses_the_second_hop_in_clear_text(workspace):
    cluster = Secured(workspace, [{}, {}], tapped=True)
    use_every_route(cluster, cluster.https, b"confidential")
    seen = cluster.second_hop()
    assert len(seen) > 6_000_000 and b"confidential" not in seen and cluster.token.encode() not in seen
    use_every_route(cluster, cluster.plain, b"public")
    assert b"public" in cluster.second_hop() and cluster.token.encode() in cluster.second_hop()


@pytest.mark.parametrize("fault", FAULTS)
def test_a_bad_certificate_gets_a_clear_error_and_no_fallback(workspace, fault):
    certificate, error, code, detail = FAULTS[fault]
    cluster = Secured(workspace, [certificate], tapped=True)
    cluster.brokers[0].publish("orders", ["confidential"])
    receipt = calls.receive(cluster.brokers[0])[0].receipt
    names = "?topic=orders&channel=billing"
    for target in ("/pub?topic=orders", "/v1/receive" + names, f"/v1/finish{names}&receipt={receipt}"):
        response = cluster.https.post(target, b"confidential", want=503)[1].decode()
        assert error in response and f"127.0.0.1:{cluster.taps[0].port}" in response
    cluster.https.post("/topic/create?topic=orders2", want=503)
    assert b"confidential" not in cluster.second_hop() and cluster.token.encode() not in cluster.second_hop()
    assert detail in cluster.findings()[code] and "broker_tls_failed" in cluster.proxy.output()
    assert [each["reason"] for each in json.loads(cluster.proxy.get("/v1/proxy")[1])["avoided"]] == ["tls_failed"]
    cluster.plain.post("/pub?topic=orders", b"public")


def test_one_bad_certificate_fails_no_publish_and_plain_ones_still_use_that_broker(workspace):
    cluster = Secured(workspace, [{}, "stranger"])
    for _ in range(40):
        cluster.https.post("/pub?topic=orders", b"secret")
    assert cluster.depths("orders", "billing") == [40, 0]
    for _ in range(40):
        cluster.plain.post("/pub?topic=orders", b"public")
    assert cluster.depths("orders", "billing")[1] > 0


def test_new_certificates_and_restarts_under_load_fail_no_publish_and_repeat_no_job(workspace):
    cluster = Secured(workspace, [{}, {}], LONG_LEASES)
    workers, done = PatientWorkers(workspace, cluster.https, "billing", loops=6, lease_ms=60_000, batch=5), threading.Event()

    def publish(name):
        bodies = (f"{name}-{number} 0.01".encode() for number in itertools.takewhile(lambda _: not done.wait(0.03), range(20_000)))
        return [body for body in bodies if cluster.https.post("/pub?topic=orders", body)]
    with ThreadPoolExecutor(3) as pool, contextlib.ExitStack() as stack:
        stack.callback(done.set)
        producers = [pool.submit(publish, name) for name in "abc"]
        for name in ("proxy", "broker-1", "broker-2"):
            cluster.ca.issue(name, days_left=80)
        for program in (cluster.proxy, *cluster.brokers):
            program.wait_until("has its new certificate", lambda program=program: "certificates_reloaded" in program.output())
        for broker in cluster.brokers:
            broker.stop()
            broker.start().wait_healthy()
            until("it gets publishes again", lambda broker=broker: broker.metric("rustqueue_publish_messages_total") > 10)
    published = [body for producer in producers for body in producer.result()]
    until("every job is finished", lambda: cluster.total("depth") == 0)
    assert collections.Counter(job.body for job in workers.started) == collections.Counter(published) and workers.lost == []


@pytest.mark.gate
@pytest.mark.parametrize("at_once", [100, 1_000])
def test_a_restart_under_a_thousand_watches_costs_the_other_broker_nothing(workspace, at_once):
    """Each new worker costs the proxy three handshakes, and has 30 s for its own. On a busy machine a thousand take longer."""
    cluster = Secured(workspace, [{}, {}])
    restarted, healthy = cluster.brokers
    channels, workers = [f"tenant-{number}" for number in range(1_000)], []
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda name: cluster.create("orders2", name), channels))

    def first_outcome(channel):
        connection = http.client.HTTPSConnection(cluster.https.address, timeout=90, context=cluster.https.https_context)
        while True:
            connection.request("POST", "/v1/receive?wait=20000&topic=orders2&channel=" + channel, headers={"Authorization": "Bearer " + cluster.token})
            with connection.getresponse() as response:
                if response.status != 204:
                    return response.status, response.read()

    def all_are_watched():
        assert [each.result() for each in workers if each.done()] == []
        healthy.publish("orders", ["job"])
        assert calls.report_one(cluster.https, "finish", calls.receive(cluster.https)[0]) == 200
        return cluster.proxy.metric("rustqueue_proxy_watches") >= 2 * len(workers)
    with ThreadPoolExecutor(1_000) as pool, contextlib.ExitStack() as stack:
        stack.push(lambda failure, *_: failure and cluster.proxy.kill())  # Otherwise the workers would wait indefinitely.
        for first in range(0, len(channels), at_once):
            workers += [pool.submit(first_outcome, channel) for channel in channels[first:first + at_once]]
            until("all are watched", all_are_watched)
        restarted.stop()
        restarted.start().wait_healthy()
        until("all are watched again", all_are_watched)
        restarted.publish("orders2", ["job"])
        assert [each.result() for each in workers] == [(200, b"job")] * 1_000
        assert cluster.proxy.metric("rustqueue_proxy_receive_timeouts_total") == 0 and healthy.address not in cluster.proxy.output()


def test_a_close_notify_behind_a_receive_uses_no_attempt(workspace):
    """The worker's socket stays open, as it does while a TLS library waits for the server's close_notify."""
    cluster = Secured(workspace, config=LONG_LEASES)
    broker = cluster.brokers[0].over_tls(cluster.ca.file)
    broker.publish("orders", ["job"])
    with contextlib.ExitStack() as stack:
        connection = begin_receive(stack, broker, cluster.token, "topic=orders&channel=missing%23ephemeral&wait=0")
        outcome(connection)
        broker.process.send_signal(signal.SIGSTOP)
        stack.callback(broker.process.send_signal, signal.SIGCONT)
        until("it has stopped", lambda: broker.proc("stat").split()[2] == "T")
        connection.sendall(f"POST /v1/receive?topic=orders&channel=billing HTTP/1.1\r\nHost: queue\r\nAuthorization: Bearer {cluster.token}\r\n\r\n".encode())
        connection.setblocking(False)
        with contextlib.suppress(ssl.SSLWantReadError):
            connection.unwrap()
        broker.process.send_signal(signal.SIGCONT)
        assert [job.attempts for job in calls.receive(broker, wait=5000)] == [1]
