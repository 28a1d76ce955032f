"""The cost of a receive doesn't grow with the leases that are open in its Channel."""
import socket, threading

from tests.pull.jobs import CONFIG
from tests.support.broker import merge

RECEIVES = 10_000
REQUEST = "POST /v1/receive?topic={}&channel=c{}&lease=600000 HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n"


def cpu_seconds_of_receives(broker, topic, channels):
    for number in range(channels):
        broker.create(topic, f"c{number}")
    broker.publish(topic, ["x"] * (RECEIVES // channels))
    requests = "".join(REQUEST.format(topic, number % channels) for number in range(RECEIVES)).encode()
    before = broker.cpu_seconds()
    with socket.create_connection(("127.0.0.1", broker.http), 60) as stream, stream.makefile("rb") as lines:
        threading.Thread(target=stream.sendall, args=(requests,), daemon=True).start()
        statuses = (line for line in lines if b"HTTP/1.1 " in line)
        assert all(b"HTTP/1.1 200" in next(statuses) for _ in range(RECEIVES))
    return broker.cpu_seconds() - before


def test_leases_cost_the_same_in_one_channel_as_in_twenty(workspace):
    broker = workspace.broker(merge(CONFIG, {"limits": {"max_rdy_count": 2 * RECEIVES}})).wait_healthy()
    spread = cpu_seconds_of_receives(broker, "spread", 20)
    assert cpu_seconds_of_receives(broker, "together", 1) < 2.5 * spread
