"""The rate of `rustqueuectl consume --post` beside that of nsq_to_http, with the same number of requests at once.

Both empty a backlog on three Brokers with mutual TLS and AUTH, in turn. The endpoint answers 200 after a delay. A rate is
counted from its first request to its last. With a slow endpoint, nsq_to_http gains from prefetching, whereas `consume` never takes
a job that it can't start.
"""
import argparse, asyncio, statistics, threading, time

from tests.compat.build import MEMORY_LIMIT, nsq_programs
from tests.oncall.functions import SECRET, secured_cluster
from tests.support import ROOT
from tests.support.program import Program
from tests.support.waiting import until
from tests.support.workspace import Workspace

BODY = "x" * 199 + "$"


class Endpoint:
    """It counts the last byte of the bodies instead of parsing requests, so that it costs less than its clients."""

    def __init__(self):
        self.times, self.delay, loop, endpoint = [], 0.0, asyncio.new_event_loop(), self

        class Connection(asyncio.Protocol):
            def connection_made(self, transport):
                self.transport = transport

            def data_received(self, data):
                if data.endswith(b"$"):
                    endpoint.times.append(time.monotonic())
                    loop.call_later(endpoint.delay, self.transport.write, b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
        server = loop.run_until_complete(loop.create_server(Connection, "127.0.0.1", 0, backlog=1024))
        self.url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/"
        threading.Thread(target=loop.run_forever, daemon=True).start()


def command_lines(cluster, topic, url, concurrency):
    options = ["tls_v1,true", "tls_root_ca_file," + cluster.ca, "tls_cert," + cluster.certificate, "tls_key," + cluster.key,
               "auth_secret," + SECRET, "max_attempts,0"]
    theirs = [*MEMORY_LIMIT, nsq_programs()["nsq_to_http"], "-topic", topic, "-channel", "c", "-post", url, "-n", concurrency,
              *(f"-nsqd-tcp-address={broker.tcp_address}" for broker in cluster.brokers), *("-consumer-opt=" + each for each in options)]
    return {"consume": cluster.command_line(*cluster.credentials, "consume", topic, "c", "--parallel", concurrency, "--post", url),
            "nsq_to_http": [*theirs, "-max-in-flight", concurrency],
            "nsq_to_http with 200 in flight": theirs}


def rate(cluster, endpoint, argv, messages):
    cluster.create("jobs", "c")
    for broker in cluster.brokers:
        broker.publish("jobs", [BODY] * (messages // 3))
    endpoint.times.clear()
    with Program(cluster.folder, "worker", argv) as worker:
        worker.wait_until("has posted everything", lambda: len(endpoint.times) >= messages // 3 * 3)
        until("everything is finished", lambda: not any(cluster.depths("jobs", "c")))
    return len(endpoint.times) / (endpoint.times[-1] - endpoint.times[0])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", default=ROOT / "build/release/bin")
    parser.add_argument("--messages", type=int, default=10_000)
    parser.add_argument("--concurrency", default="16")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--delays-ms", default="0,5")
    options = parser.parse_args()
    with Workspace(options.programs) as workspace:
        cluster, endpoint = secured_cluster(workspace, level=3), Endpoint()
        lines = command_lines(cluster, "jobs", endpoint.url, options.concurrency)
        for delay in options.delays_ms.split(","):
            endpoint.delay = float(delay) / 1000
            rounds = [{name: rate(cluster, endpoint, argv, options.messages) for name, argv in lines.items()} for _ in range(options.rounds)]
            for name in lines:
                ratios = sorted(each["consume"] / each[name] for each in rounds)
                print(f"endpoint of {delay} ms, {name}: {statistics.median(each[name] for each in rounds):,.0f} messages/s; "
                      f"consume has {statistics.median(ratios):.2f} of that ({ratios[0]:.2f} to {ratios[-1]:.2f})", flush=True)


if __name__ == "__main__":
    main()
