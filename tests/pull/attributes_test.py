"""Keys and trace contexts on their way from a producer, through the proxy, to workers and to people."""
import http.server, json, sys, threading, urllib.parse

import pytest

from tests.pull import calls
from tests.pull.attributes import KEYS, LOOKALIKES, SAMPLES, TRACE, Sent, framed, listed, publish, publish_batch, sent_as, target
from tests.support.cluster import Cluster
from tests.support.consumer import consume
from tests.support.waiting import until
from tests.support.web import get

pytestmark = pytest.mark.side_by_side(3)

MESSAGE_BYTES_MAX = 300_000  # more than a batch of a receive may have
CONFIG = {"queue": {"max_message_bytes": MESSAGE_BYTES_MAX, "max_delivery_attempts": 4}, "security": {"open_bodies": True},
          "limits": {"max_body_bytes": 2 * MESSAGE_BYTES_MAX}}


def start(workspace, **options):
    cluster = Cluster(workspace, CONFIG, brokers=1, **options).complete()
    cluster.create("orders", "billing")
    return cluster


@pytest.fixture
def cluster(workspace):
    return start(workspace)


def test_they_come_back_in_peeks_receives_and_dead_letters(cluster):
    proxy, broker = cluster.proxy, cluster.brokers[0]
    for message in SAMPLES:
        publish(proxy, message)
    publish_batch(proxy, SAMPLES)
    proxy.post(target("mpub", key=KEYS[2], traceparent=TRACE), b"first\nsecond")
    published = [*SAMPLES, *SAMPLES, Sent(b"first", KEYS[2], TRACE), Sent(b"second", KEYS[2], TRACE)]
    assert listed(broker, "v1/peek") == published

    jobs = [job for _ in SAMPLES for job in calls.receive(proxy)] + calls.receive_many(proxy, len(SAMPLES) + 2)
    assert sent_as(jobs) == published
    assert set(calls.report(proxy, "reject", jobs)) == {200}
    until("all are dead letters", lambda: len(listed(broker, "v1/dead-letters")) == len(published))
    assert sorted(listed(broker, "v1/dead-letters")) == sorted(published)


def test_nsq_clients_get_and_give_plain_bodies(cluster):
    publish_batch(cluster.proxy, SAMPLES)
    got = consume(cluster.brokers[0].tcp, "orders", "billing", len(SAMPLES))
    assert [message.body for message in got] == [each.body for each in SAMPLES]
    with cluster.proxy.connect() as producer:
        producer.pub("orders", LOOKALIKES[-1])
        producer.mpub("orders", LOOKALIKES)
    assert sent_as(calls.receive_many(cluster.proxy, 4)) == [Sent(body) for body in (LOOKALIKES[-1], *LOOKALIKES)]


def test_a_peek_without_bodies_has_no_keys(workspace):
    closed, opened = (workspace.broker(config, data=name, name=name).wait_healthy()
                      for name, config in (("closed", None), ("opened", CONFIG)))
    for broker, query in (closed, ""), (opened, "&body_bytes=0"):
        publish(broker, Sent(b"job", "customer-42", TRACE))
        [row] = get(broker.address, "/v1/peek?topic=orders" + query)["messages"]
        assert row["size"] == 3 and not {"key", "traceparent"} & set(row)


def test_a_body_of_the_maximum_size_has_room_for_both(cluster):
    proxy, broker = cluster.proxy, cluster.brokers[0]
    largest = Sent(LOOKALIKES[-1].ljust(MESSAGE_BYTES_MAX, b"x"), KEYS[-1], TRACE)
    for send in (publish, lambda server, message, **more: publish_batch(server, [message], **more)):
        for server in (proxy, broker):
            send(server, largest._replace(body=largest.body + b"x"), want=413)
        send(proxy, largest)
        [job] = calls.receive(proxy, max=10)
        assert sent_as([job]) == [largest] and calls.report_one(proxy, "reject", job) == 200
        assert until("it is a dead letter", lambda: listed(broker, "v1/dead-letters")) == [largest]
        broker.post("/v1/dead-letters/redrive?topic=orders&channel=billing")
        [job] = calls.receive(proxy)
        assert sent_as([job]) == [largest] and calls.report_one(proxy, "finish", job) == 200


def test_a_bad_trace_context_is_dropped_and_counted(cluster):
    later = "01" + TRACE[2:]
    for query in ("traceparent=", "traceparent=" + TRACE.upper(), f"traceparent={TRACE}&traceparent={TRACE}"):
        cluster.proxy.post("/pub?topic=orders&" + query, b"x")
    cluster.proxy.post(target("mpub", binary="attributes", traceparent=TRACE), framed([Sent(b"x")]))
    publish_batch(cluster.proxy, [Sent(b"x", "a", "no trace"), Sent(b"x", "", later + "-more"), Sent(b"x", "", TRACE)])
    for flags in (["--traceparent", "z" * 70_000], ["--traceparent", TRACE] * 2):
        assert b"dropped" in cluster.ctl("pub", "orders", "x", *flags).stderr
    for value in ("", later + "-more"):
        assert b"dropped" not in cluster.ctl("pub", "orders", "x", "--traceparent", value).stderr
    stored = [*[Sent(b"x")] * 4, Sent(b"x", "a"), Sent(b"x", "", later), Sent(b"x", "", TRACE), *[Sent(b"x")] * 3, Sent(b"x", "", later)]
    assert sent_as(calls.receive_many(cluster.proxy, len(stored))) == stored
    assert b"\nrustqueue_dropped_trace_contexts_total 6\n" in cluster.brokers[0].get("/metrics")[1]


def test_bad_keys_are_refused_and_nothing_is_stored(cluster):
    queries = ["key=", "key=" + "k" * 129, "key=a%0Ab", "key=%FF", "key=a&key=b"]
    requests = [(f"/{route}?topic=orders&{query}", b"x") for route in ("pub", "mpub") for query in queries]
    requests += [(target("mpub", binary="attributes"), framed([Sent(b"good", "a"), bad]))
                 for bad in (Sent(b"x", "a\nb"), Sent(b"x", "k" * 129))]
    requests.append((target("mpub", binary="attributes", key="a"), framed([Sent(b"x", "b")])))
    for path, body in requests:
        assert b"E_BAD_ARGUMENT" in cluster.proxy.post(path, body, want=400)[1], path
    assert cluster.depths("orders", "billing") == [0]


@pytest.mark.parametrize("level", [1, 3])
def test_below_level_4_a_key_is_refused_with_the_name_of_the_setting_and_a_trace_context_is_dropped(workspace, level):
    cluster = start(workspace, level=level)
    for server in (cluster.proxy, cluster.brokers[0]):
        for message in (Sent(b"x", "42"), Sent(b"x", "42", TRACE)):
            for _, said in (publish(server, message, want=409), publish_batch(server, [Sent(b"x"), message], want=409)):
                assert b"E_FEATURE_LEVEL" in said and b"storage.feature_level" in said
    plain = [Sent(body) for body in (b"plain", *LOOKALIKES)]
    publish_batch(cluster.proxy, [Sent(each.body, "", TRACE) for each in plain])
    assert sent_as(calls.receive_many(cluster.proxy, len(plain))) == plain and cluster.depths("orders", "billing") == [len(plain)]


def test_a_worker_learns_of_the_last_attempt_and_of_two_expired_leases(cluster):
    def flags(**query):
        _, body, headers = calls.post(cluster.proxy, "receive", lease=1000, wait=20_000, **query)
        if query:
            [job] = json.loads(body)["messages"]
            return job.get("last_attempt", False), job.get("run_alone", False)
        return headers["X-RustQueue-Last-Attempt"] == "true", headers["X-RustQueue-Run-Alone"] == "true"
    cluster.create("orders", "audit")
    publish(cluster.proxy, Sent(b"hangs"))
    seen = [(flags(), flags(channel="audit", max=1)) for _ in range(3)]
    assert seen == [((False, False),) * 2] * 2 + [((True, True),) * 2]


def start_endpoint(workspace):
    """Returns its URL, and the list of what it has been sent."""
    posted = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            key, traceparent = (self.headers.get("X-RustQueue-" + name, "") for name in ("Key", "Traceparent"))
            assert self.headers.get("traceparent", "") == traceparent
            posted.append(Sent(self.rfile.read(int(self.headers["Content-Length"])), urllib.parse.unquote(key), traceparent))
            self.send_response(204)
            self.end_headers()
    server = workspace.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    workspace.callback(server.shutdown)
    return f"http://127.0.0.1:{server.server_port}/", posted


def test_rustqueuectl_publishes_shows_and_passes_them(cluster, workspace):
    cluster.create("orders", "posted")
    published = [*(Sent(b"job", key, TRACE) for key in KEYS), Sent(b"one", "lines"), Sent(b"two", "lines"), Sent(b"plain")]
    for key in KEYS:
        cluster.ctl("pub", "orders", "job", "--key", key, "--traceparent", TRACE)
    cluster.ctl("pub", "orders", "--key", "lines", stdin=b"one\ntwo\n")
    cluster.ctl("pub", "orders", "plain")
    assert b"1 to 128 bytes" in cluster.ctl("pub", "orders", "job", "--key", "a\tb", status=2).stderr

    rows = json.loads(cluster.ctl("peek", "orders", "billing", "-o", "json").stdout)["messages"]
    assert [Sent(row["body"].encode(), row.get("key", ""), row.get("traceparent", "")) for row in rows] == published
    assert KEYS[2] in cluster.ctl("peek", "orders", "billing", "-o", "table").stdout.decode()

    count, record = str(len(published)), workspace.folder / "record"
    handler = ("import json, os, sys; print(json.dumps([sys.stdin.read(), os.environ['RUSTQUEUE_KEY'], "
               "os.environ['RUSTQUEUE_TRACEPARENT']]), file=open(sys.argv[1], 'a'))")
    cluster.ctl("consume", "orders", "billing", "--count", count, "--", sys.executable, "-c", handler, str(record))
    assert [Sent(body.encode(), *rest) for body, *rest in map(json.loads, record.read_text().splitlines())] == published

    url, posted = start_endpoint(workspace)
    cluster.ctl("consume", "orders", "posted", "--count", count, "--post", url)
    assert posted == published
