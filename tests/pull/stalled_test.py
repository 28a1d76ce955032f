"""Workers that ask for batches and then stop reading."""
import contextlib, select, socket
from pathlib import Path

import pytest

from tests.pull.calls import receive, report
from tests.pull.jobs import NAMES, Shop
from tests.support.namespaces import loopback_up
from tests.support.waiting import until

pytestmark = pytest.mark.namespaces("--net")

WORKERS, BUDGET = 64, 64 << 20
CONFIG = {"queue": {"message_timeout_ms": 600_000},
          "limits": {"node_delivery_inflight_bytes": BUDGET, "connection_delivery_inflight_bytes": 20 << 20}}


def resident_bytes(*programs):
    return sum(1024 * int(program.proc("status").split("VmRSS:")[1].split()[0]) for program in programs)


def stalled_worker(server):
    connection = socket.socket()
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.connect((server.host, server.http))
    connection.sendall(f"POST /v1/receive{NAMES}&max=100 HTTP/1.1\r\nHost: queue\r\nContent-Length: 0\r\n\r\n".encode())
    return connection


@pytest.mark.parametrize("through", ["broker", "proxy"])
def test_64_stalled_batches_stay_within_the_budget_and_delay_no_other_channel(workspace, through):
    loopback_up()
    # With the usual socket buffers the kernel would take each whole batch, and the servers would hold nothing.
    Path("/proc/sys/net/ipv4/tcp_wmem").write_text("4096 16384 16384")
    shop = Shop(workspace, config=CONFIG, brokers=1)
    broker = shop.brokers[0]
    server = shop.proxy if through == "proxy" else broker
    shop.create("orders", "audit")
    for _ in range(10):
        broker.publish("orders", ["x" * 1024] * 1000)
    before = resident_bytes(broker, shop.proxy)
    with contextlib.ExitStack() as stack:
        workers = [stack.enter_context(stalled_worker(server)) for _ in range(WORKERS)]
        until("each response has begun", lambda: len(select.select(workers, [], [], 0)[0]) == WORKERS)
        assert all(worker.recv(12, socket.MSG_PEEK) == b"HTTP/1.1 200" for worker in workers)
        assert shop.total("in_flight_count") > WORKERS * 50
        for _ in range(20):
            jobs = receive(server, channel="audit", max=100, wait=1000)
            assert set(report(server, "finish", jobs, channel="audit")) == {200}
        assert resident_bytes(broker, shop.proxy) - before < BUDGET
