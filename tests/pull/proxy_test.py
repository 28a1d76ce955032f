"""What only the proxy does for workers: short waits, many Channels, batches, and receives that nobody waits for any more."""
import collections, contextlib, http.client, json, select, signal, socket, statistics, time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.pull.jobs import CONFIG, NAMES, Shop
from tests.support.broker import merge
from tests.support.client import Nsq
from tests.support.cluster import Cluster
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(3)

LONG_LEASES = {"queue": {"message_timeout_ms": 120_000}}


def begin_receive(stack, proxy, query, buffer_bytes=0):
    connection = stack.enter_context(socket.socket())
    connection.settimeout(60)
    if buffer_bytes:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer_bytes)
    connection.connect(("127.0.0.1", proxy.http))
    connection.sendall(f"POST /v1/receive{query} HTTP/1.1\r\nHost: proxy\r\nContent-Length: 0\r\n\r\n".encode())
    return connection


def outcome(connection):
    with http.client.HTTPResponse(connection) as response:
        response.begin()
        return response.status, response.read()


def take_all(shop):
    """The attempts of each job that waits."""
    attempts = []
    while (response := shop.receive("&wait=0"))[0] == 200:
        attempts.append(int(response[2]["X-RustQueue-Attempts"]))
    assert response[0] == 204
    return attempts


def test_checking_an_empty_topic_takes_a_fraction_of_a_one_second_wait(shop):
    def seconds(wait_ms):
        began = time.monotonic()
        assert shop.receive(f"&wait={wait_ms}")[0] == 204
        return time.monotonic() - began
    assert statistics.median(seconds(0) for _ in range(9)) < seconds(1000) / 3


def test_channels_beyond_the_proxys_connections_get_their_jobs(workspace):
    cluster = Cluster(workspace, CONFIG, brokers=4)
    channels = [f"tenant-{number}" for number in range(45)]
    cluster.create("orders", *channels)
    cluster.add_discovery().wait_healthy()
    proxy = cluster.add_proxy("--max-connections", "100")
    proxy.wait_for_brokers(4)
    with contextlib.ExitStack() as stack:
        receives = [begin_receive(stack, proxy, f"?topic=orders&channel={name}&wait=20000") for name in channels]
        until("the rest is polled", lambda: proxy.metric("rustqueue_proxy_missing_watches") == 4 * 45 - 100)
        cluster.brokers[3].publish("orders", ["job"])
        assert [outcome(each) for each in receives] == [(200, b"job")] * 45


def test_channels_beyond_a_brokers_connections_get_their_jobs_and_no_error(workspace):
    cluster = Cluster(workspace, merge(CONFIG, {"limits": {"max_connections": 20}}), brokers=1)
    channels = [f"tenant-{number}" for number in range(12)]
    cluster.create("orders", *channels)
    cluster.add_discovery().wait_healthy()
    proxies = [cluster.add_proxy() for _ in range(3)]
    for proxy in proxies:
        proxy.wait_for_brokers(1)
    with contextlib.ExitStack() as stack:
        def begin_all(more):
            return [begin_receive(stack, proxy, f"?topic=orders&channel={name}{more}") for proxy in proxies for name in channels]
        assert [outcome(each)[0] for each in begin_all("&wait=3000")] == [204] * 36
        receives = begin_all("&wait=20000")
        until("the rest is polled", lambda: sum(each.metric("rustqueue_proxy_missing_watches") for each in proxies) >= 36 - 10)
        cluster.brokers[0].publish("orders", ["job"] * 3)
        assert [outcome(each) for each in receives] == [(200, b"job")] * 36


def test_batches_of_every_broker_are_finished_with_one_request_each(workspace):
    shop = Shop(workspace, config=LONG_LEASES)
    texts, seen = shop.order(f"{number:01000}" for number in range(600)), []
    while (response := shop.receive("&max=100&wait=0"))[0] == 200:
        _, body, headers = response
        messages = json.loads(body)["messages"]
        assert {each["receipt"][:4] for each in messages} == {headers["X-RustQueue-Broker"]}
        assert "X-RustQueue-Receipts" not in headers
        results = shop.proxy.post(f"/v1/finish{NAMES}&receipts=" + "%2C".join(each["receipt"] for each in messages))[1]
        assert json.loads(results)["results"] == [{"status": 200}] * len(messages)
        seen += [json.loads(each["body"])["text"] for each in messages]
    assert sorted(seen) == sorted(texts) and shop.total("depth") == 0
    assert shop.proxy.metric("rustqueue_proxy_received_messages_total") == 600
    assert shop.proxy.metric("rustqueue_proxy_received_batches_total") < 60


def test_workers_that_stop_reading_their_batches_cost_the_proxy_little_memory(workspace):
    shop = Shop(workspace, config=LONG_LEASES, brokers=1)
    for _ in range(64):
        shop.brokers[0].publish("orders", ['"' * 2600] * 100)  # Escaping makes each batch half a megabyte.
    before = shop.proxy.peak_bytes()
    with contextlib.ExitStack() as stack:
        for _ in range(64):
            connection = begin_receive(stack, shop.proxy, NAMES + "&max=100", buffer_bytes=4096)
            assert connection.recv(12) == b"HTTP/1.1 200"
        assert shop.proxy.peak_bytes() - before < 24 << 20


def test_a_job_goes_to_the_live_receive_beside_those_that_a_load_balancer_keeps_open(shop):
    with contextlib.ExitStack() as stack:
        for _ in range(8):
            begin_receive(stack, shop.proxy, NAMES + "&wait=20000")
        until("they wait", lambda: shop.proxy.metric("rustqueue_proxy_waiting_receives") == 8)
        for _ in range(3):
            live = begin_receive(stack, shop.proxy, NAMES + "&lease=60000&wait=20000")
            until("it waits", lambda: shop.proxy.metric("rustqueue_proxy_waiting_receives") == 9)
            shop.proxy.post("/pub?topic=orders", b"job")
            assert outcome(live) == (200, b"job")


@pytest.mark.parametrize("workers_leave", [False, True])
def test_a_broker_that_pauses_costs_no_job_an_attempt(workspace, workers_leave):
    shop = Shop(workspace, config=LONG_LEASES, brokers=1)
    shop.order(map(str, range(40)))
    with ThreadPoolExecutor(8) as pool:  # This leaves the proxy with open connections, and with the size of the backlog.
        assert list(pool.map(lambda _: shop.receive()[0], range(8))) == [200] * 8
    shop.brokers[0].process.send_signal(signal.SIGSTOP)
    with contextlib.ExitStack() as stack:
        receives = [begin_receive(stack, shop.proxy, NAMES + "&wait=0") for _ in range(8)]
        if workers_leave:  # The proxy doesn't forward a receive whose worker has already left.
            until("the proxy has the receives",
                  lambda: shop.proxy.metric("rustqueue_proxy_waiting_receives") == 8 or select.select(receives, [], [], 0)[0])
        else:
            assert [outcome(each)[0] for each in receives] == [503] * 8
    until("the proxy has given up", lambda: shop.proxy.metric("rustqueue_proxy_waiting_receives") == 0)
    shop.brokers[0].process.send_signal(signal.SIGCONT)
    until("the proxy uses it again", lambda: shop.receive("&wait=0")[0] == 200)
    until("only the workers' jobs are leased", lambda: shop.total("in_flight_count") == 9, 30)
    assert collections.Counter(take_all(shop)) == {1: 31}


@pytest.mark.parametrize("brokers", [1, 3])
def test_a_stopping_broker_gets_its_receipts_and_fails_no_publish(workspace, brokers):
    shop = Shop(workspace, config=merge(LONG_LEASES, {"shutdown": {"grace_seconds": 60}}), brokers=brokers)
    broker = shop.brokers[0]
    broker.publish("orders", ["job"])
    headers = shop.receive()[2]
    broker.create("slow", "c")
    broker.publish("slow", ["job"])

    def is_dropped():
        if brokers == 1:  # Discovery has nothing to report then, so the proxy remembers the Broker.
            return shop.proxy.metric("rustqueue_proxy_discovery_stale") == 1
        for body in (b"job", b"x" * 300_000):
            shop.proxy.post("/pub?topic=other", body)
        return shop.proxy.metric("rustqueue_proxy_broker_backends") == brokers - 1
    with Nsq(broker.tcp) as consumer:  # Its job keeps the Broker stopping for longer than discovery takes to notice.
        consumer.subscribe("slow", "c", 1)
        consumer.message()
        broker.process.terminate()
        until("discovery drops it", is_dropped, 50)
        assert shop.answer("finish", headers) == 200
    assert broker.wait() == 0
    assert broker.start().wait_ready().channel("orders", "billing")["depth"] == 0


def test_doctor_names_a_proxy_that_has_no_room_for_receives(workspace):
    cluster = Cluster(workspace, CONFIG, brokers=1)
    cluster.create("orders", "billing")
    cluster.add_discovery().wait_healthy()
    cluster.add_proxy("--max-connections", "20").wait_for_brokers(1)

    def findings():
        done = cluster.ctl("doctor", "--interval", "1s", "-o", "json", "--proxies", cluster.proxy.address, status=None)
        return [one["detail"] for one in json.loads(done.stdout)["findings"] if one["subject"] == "proxy"]
    with contextlib.ExitStack() as stack:
        for _ in range(10):
            begin_receive(stack, cluster.proxy, NAMES + "&wait=20000")
        until("they wait", lambda: cluster.proxy.metric("rustqueue_proxy_waiting_receives") == 10)
        assert findings() == []
        for _ in range(3):
            cluster.proxy.post("/v1/receive" + NAMES, want=429)
        [detail] = findings()
    assert "refused 3 receives" in detail and "--max-connections" in detail
    assert cluster.proxy.metric("rustqueue_proxy_refused_receives_total") == 3 and cluster.proxy.output().count("receive_limit") == 1
