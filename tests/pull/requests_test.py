"""Single requests through a real proxy, and what `rustqueuectl` makes of the workers."""
import contextlib, http.client, json, os, socket, time

import pytest

from tests.pull.jobs import NAMES, Shop
from tests.support.waiting import until
from tests.support.web import exchange

pytestmark = pytest.mark.side_by_side(3)


def begin_receive(shop, more="", buffer_bytes=0):
    connection = socket.socket()
    if buffer_bytes:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer_bytes)
    connection.connect(("127.0.0.1", shop.proxy.http))
    connection.sendall(f"POST /v1/receive{NAMES}{more} HTTP/1.1\r\nHost: proxy\r\nContent-Length: 0\r\n\r\n".encode())
    return connection


def findings(shop):
    report = json.loads(shop.ctl("doctor", "--grace", "2s", "--interval", "1s", "-o", "json", status=None).stdout)
    return {each["code"]: each["detail"] for each in report["findings"]}


def test_replacing_200_idle_workers_costs_no_attempt(workspace):
    shop = Shop(workspace)

    def waiting():
        return shop.proxy.metric("rustqueue_proxy_waiting_receives")
    with contextlib.ExitStack() as old:
        for _ in range(200):
            old.enter_context(begin_receive(shop, "&wait=20000"))
        until("all wait", lambda: waiting() == 200)
    until("the proxy has noticed", lambda: waiting() == 0)
    shop.order(map(str, range(200)))
    for _ in range(200):
        _, _, headers = shop.receive()
        assert (headers["X-RustQueue-Attempts"], shop.answer("finish", headers)) == ("1", 200)


@pytest.mark.parametrize("pause_seconds", [0, 0.04])
def test_a_message_of_20_mib_arrives_whole(workspace, pause_seconds):
    """With the pauses, even the part that the sockets between Broker and worker can hold takes more than the lease."""
    shop, body = Shop(workspace), os.urandom(20 << 20)
    shop.proxy.post("/pub?topic=orders", body)
    with begin_receive(shop, "&lease=5000", buffer_bytes=1 << 16) as connection:
        response = http.client.HTTPResponse(connection)
        response.begin()
        parts = []
        while part := response.read(1 << 16):
            parts.append(part)
            time.sleep(pause_seconds)
    assert b"".join(parts) == body
    assert shop.answer("finish", response.headers) == 200


def test_bad_receipts_and_a_huge_error_change_no_other_message(workspace):
    shop = Shop(workspace, config={"queue": {"message_timeout_ms": 60_000}})
    shop.create("orders", "audit")
    shop.order("abc")
    first, second = shop.receive()[2], shop.receive()[2]
    one, other = (headers["X-RustQueue-Receipt"].split("-") for headers in (first, second))
    for parts, status in ([[other[0], *one[1:]], 410], [[one[0], *other[1:]], 410], [["03e7" + one[0][4:], *one[1:]], 410], [one[:2], 400]):
        assert shop.answer("finish", {"X-RustQueue-Receipt": "-".join(parts)}) == status
    shop.proxy.post(f"/v1/finish?topic=orders&channel=audit&receipt={'-'.join(one)}", want=410)
    assert b"at most 900000" in shop.receive("&lease=900001")[1]
    assert (shop.total("depth"), shop.total("in_flight_count")) == (3, 2)
    assert shop.answer("requeue", first, b"x" * (80 << 20)) == 200
    assert [shop.answer("finish", each) for each in (first, second)] == [410, 200]


def test_doctor_is_silent_about_a_healthy_worker_and_names_a_channel_without_any(shop):
    worker = shop.start_worker("python")
    shop.order(map(str, range(60)), seconds=20)
    until("the worker is busy", lambda: shop.total("in_flight_count") == 8)
    assert [findings(shop) for _ in range(4)] == [{}] * 4
    rows = json.loads(shop.ctl("clients", "orders", "billing", "-o", "json").stdout)["clients"]
    assert {(row["protocol"], row["hostname"]) for row in rows if row["in_flight"]} == {("HTTP", "127.0.0.1")}
    worker.kill()
    until("doctor names the Channel", lambda: "no_consumer" in findings(shop))


def test_one_broker_with_pulling_off_closes_the_proxy_until_it_is_down_but_a_held_job_can_finish(shop):
    shop.order("ab")
    held, closed = shop.receive()[2], shop.brokers[2]
    closed.restart({"queue": {"http_consumers": False}})
    until("a new Channel is refused", lambda: shop.proxy.post("/v1/receive?topic=other&channel=c&wait=0", want=None)[0] == 403)
    status, body, _ = exchange(shop.proxy.address, "POST", "/v1/receive" + NAMES, None, {"Authorization": "Bearer another-line"})
    assert status == 403 and f"{closed.address}; set queue.http_consumers".encode() in body
    assert shop.answer("finish", held) == 200
    closed.kill()
    until("the other Brokers serve again", lambda: shop.receive("&wait=0")[0] == 200)


def test_doctor_names_a_broker_that_refuses_the_workers(shop):
    shop.start_worker("go")
    shop.wait_until_done(shop.order("xyz"))
    shop.brokers[2].restart({"queue": {"http_consumers": False}})
    shop.order("abc")
    until("doctor names it", lambda: "owner_unread" in findings(shop))
    detail = findings(shop)["owner_unread"]
    assert shop.brokers[2].address in detail and shop.brokers[0].address not in detail and "queue.http_consumers" in detail
