"""Batches of jobs and lists of receipts, at a real Broker and through a real proxy."""
import json, random

import pytest

from tests.pull.calls import ROUTES, post, receipts_of, receive, receive_many, report
from tests.pull.jobs import Shop

pytestmark = pytest.mark.side_by_side(3)

CONFIG = {"queue": {"message_timeout_ms": 600_000}}
TEXTS = [b"hello", b'{"quote": "\\"", "path": "C:\\\\"}', b"tab\tand\r\nlines\n", "grüße 日本語 😀 \u2028".encode(), b"\\u0041</script>"]
OTHERS = [bytes(range(256)), b"nul\0", b"escape\x1b[0m", b"\xff", b"cut \xe6\x97", b"overlong \xc0\xaf", b"surrogate \xed\xa0\x80",
          b"too high \xf4\x90\x80\x80"]


@pytest.fixture
def shop(workspace):
    return Shop(workspace, config=CONFIG, brokers=2)


@pytest.fixture(params=["broker", "proxy"])
def server(request, shop):
    return shop.proxy if request.param == "proxy" else shop.brokers[0]


def publish(broker, bodies):
    for body in bodies:
        broker.post("/pub?topic=orders", body)


def test_text_stays_text_and_all_else_comes_as_base64(shop, server):
    publish(shop.brokers[0], TEXTS + OTHERS)
    jobs = receive_many(server, len(TEXTS + OTHERS))
    assert {job.body: job.form for job in jobs} == dict.fromkeys(TEXTS, "body") | dict.fromkeys(OTHERS, "body_base64")
    assert set(report(server, "finish", jobs)) == {200}
    assert shop.total("depth") == 0


def test_a_job_of_20_mib_arrives_alone_and_raw_between_two_batches(shop, server):
    bodies = [b"a", b"b", random.Random(1).randbytes(20 << 20), b"c", b"d"]
    publish(shop.brokers[0], bodies)
    batches = []
    while sum(map(len, batches)) < len(bodies):
        batches.append(receive(server, max=100))
        assert batches[-1]
    jobs = [job for batch in batches for job in batch]
    assert sorted(job.body for job in jobs) == sorted(bodies)
    assert [[job.form for job in batch] for batch in batches if any(len(job.body) > 1 for job in batch)] == [["raw"]]
    assert report(server, "finish", jobs) == [200] * 5


def test_a_batch_ends_at_max_or_at_256_kib(shop, server):
    shop.brokers[0].publish("orders", ["x" * 10_000] * 60)
    assert len(receive(server, max=7)) == 7
    assert len(receive(server, max=100)) == (256 << 10) // 10_000


def test_a_bad_max_takes_no_job(shop, server):
    publish(shop.brokers[0], [b"a"])
    for value in "0", "101", "-1", "1.5", "ten", "", str(2**64 + 1):
        status, body, _ = post(server, "receive", max=value)
        assert (status, json.loads(body)["message"]) == (400, "E_BAD_ARGUMENT"), value
        assert b"from 1 to 100" in body
    assert [job.attempts for job in receive(server, max=1)] == [1]


def test_a_bad_list_of_receipts_changes_nothing(shop, server):
    shop.order(map(str, range(202)))
    ours, theirs = (receive_many(broker, 101) for broker in shop.brokers)
    lists = {"twice": receipts_of([ours[0], ours[1], ours[0]]), "at most 100": receipts_of(ours),
             "different Brokers": receipts_of([ours[0], theirs[0]]), "comma-separated": ours[0].receipt + ",nonsense"}
    for route in ROUTES:
        for cause, receipts in lists.items():
            status, body, _ = post(server, route, receipts=receipts)
            assert status == 400 and cause in json.loads(body)["detail"], (route, body)
    assert shop.total("in_flight_count") == 202
    assert report(server, "finish", ours) + report(shop.proxy, "finish", theirs) == [200] * 202


def test_each_receipt_of_a_list_has_its_own_result(shop, server):
    publish(shop.brokers[0], [b"a", b"b", b"c", b"d"])
    finished, requeued, *running = receive_many(server, 4)
    assert report(server, "finish", [finished]) + report(server, "requeue", [requeued]) == [200, 200]
    [again] = receive(server, max=100)
    assert (again.id, again.attempts) == (requeued.id, 2)
    results = json.loads(post(server, "finish", receipts=receipts_of([finished, running[0], requeued]))[1])["results"]
    assert results == [{"status": 410, "reason": "answered"}, {"status": 200}, {"status": 410, "reason": "answered"}]
    assert report(server, "finish", [running[1], again]) == [200, 200]
    assert shop.total("depth") == 0


def test_a_delayed_batch_and_a_shortened_requeue_get_what_their_responses_say(shop, server):
    server.post("/mpub?topic=orders&defer=600000", b"later\nlater")
    server.post("/pub?topic=orders", b"now")
    assert server.post("/pub?topic=orders&delay=600000", b"never", want=None)[0] == 400
    jobs = receive(server, max=10)
    assert [job.body for job in jobs] == [b"now"]
    status, body, headers = post(server, "requeue", receipt=jobs[0].receipt, defer=31 * 86_400_000)
    assert (status, body, headers["X-RustQueue-Defer-Shortened"]) == (200, b"OK", str(30 * 86_400_000))
    assert receive(server, wait=100) == [] and shop.total("depth") == 3
