#!/usr/bin/env python3
"""Three Brokers behind the proxy. One producer floods a Topic to its size limit and goes on, while others publish to another Topic without retries.

    flood.py --programs build/dev/bin                    one line a check, and a last line `N passed, N failed`
    flood.py --programs build/release/bin --rounds 5     also the other Topic's rate beside the flood, as a share of its rate without it
"""
import argparse, concurrent.futures, contextlib, json, os, pathlib, shutil, socket, statistics, struct, subprocess, sys, tempfile, threading, time
from typing import Callable, Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / "fixtures"), str(ROOT / "tests" / "compat")]
import check
from programs import need, request, until
from run import Cluster

LIMIT, FILLER = 8 << 20, 64 << 10
FULL = b"E_THROTTLED PUB topic is full"
TARGET = 0.9
SLICES, SLICE_SECONDS = 10, 0.25  # of a round, both with and without the flood


class Flooder:
    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), 60)
        self.replies = self.socket.makefile("rb")
        self.socket.sendall(b"  V2")
        self.refused, self.others = 0, set[bytes]()

    def publish(self, size: int) -> bytes:
        self.socket.sendall(b"PUB flood\n" + struct.pack(">I", size) + bytes(size))
        while (reply := self.replies.read(struct.unpack(">I", self.replies.read(4))[0])[4:]) == b"_heartbeat_":
            self.socket.sendall(b"NOP\n")
        return reply

    @contextlib.contextmanager
    def flooding(self, rate: int) -> Iterator[None]:
        """Publishes 1 KiB so often a second, or with 0 as soon as the last publish is refused."""
        def flood() -> None:
            due = time.monotonic()
            try:
                while not over.wait(due - time.monotonic()):
                    due += 1 / rate if rate else 0
                    if (reply := self.publish(1024)) == FULL:
                        self.refused += 1
                    else:
                        self.others.add(reply)
            except (OSError, struct.error) as error:
                self.others.add(repr(error).encode())
        over, thread = threading.Event(), threading.Thread(target=flood)
        thread.start()
        try:
            yield
        finally:
            over.set()
            thread.join()


def publish_steadily(cluster: Cluster, *how_long: str) -> float:
    """Messages a second of 16 producers, which end at their first error."""
    done = subprocess.run([os.path.join(cluster.programs, "rustqueue-bench"), "--address", "127.0.0.1:%d" % cluster.proxy_tcp, "--topic", "steady", "--reuse-topic",
                           "--consumers", "0", "--message-bytes", "256", "--json", *how_long], capture_output=True, text=True, timeout=300)
    need(done.returncode == 0, done.stderr + done.stdout)
    return float(json.loads(done.stdout)["publish_messages_per_second"])


def post(cluster: Cluster, topic: str) -> tuple[int, object]:
    status, body, _ = request("127.0.0.1:%d" % cluster.proxy_http, "POST", "/pub?topic=" + topic, b"x")
    return status, body


def metric(cluster: Cluster, name: str) -> float:
    lines = request("127.0.0.1:%d" % cluster.proxy_http, "GET", "/metrics")[1].decode().splitlines()
    values = [float(line.split()[-1]) for line in lines if line.startswith(name)]
    need(values, "the proxy has no " + name)
    return sum(values)


def stored(cluster: Cluster, topic: str) -> list[int]:
    return [broker.stats().get(topic, {}).get("message_count", 0) for broker in cluster.brokers.values()]


def fills_every_broker(cluster: Cluster, flooder: Flooder) -> None:
    accepted = 0
    while (reply := flooder.publish(FILLER)) == b"OK" and accepted < 4 * LIMIT // FILLER:
        accepted += 1
    need(reply == FULL, "after %d publishes: %r" % (accepted, reply))
    need(stored(cluster, "flood") == [LIMIT // FILLER] * 3 and accepted == 3 * LIMIT // FILLER, "%d accepted, and %s stored" % (accepted, stored(cluster, "flood")))
    need((answer := post(cluster, "flood")) == (429, {"message": "E_THROTTLED", "detail": "topic is full"}), str(answer))


def leaves_others_alone(cluster: Cluster, flooder: Flooder) -> None:
    with flooder.flooding(2000):
        until("the flood runs", lambda: flooder.refused or flooder.others)
        publish_steadily(cluster, "--messages", "3000")
        statuses = {(post(cluster, "flood")[0], post(cluster, "steady")[0]) for _ in range(30)}
    need(statuses == {(429, 200)} and not flooder.others, "%s %s" % (statuses, flooder.others))
    need(all(counts := stored(cluster, "steady")) and sum(counts) == 3030, "the Brokers have %s" % counts)
    need(stored(cluster, "flood") == [LIMIT // FILLER] * 3, "a refused publish was stored")
    need("E_THROTTLED" not in cluster.proxy.output(), "the proxy has avoided a Broker: " + cluster.proxy.output()[-300:])


def finds_room_again(cluster: Cluster, flooder: Flooder) -> None:
    cluster.brokers[2].post("/channel/empty?topic=flood&channel=nobody")
    until("a publish finds the Broker with room", lambda: flooder.publish(1) == b"OK")
    until("so does one over HTTP", lambda: post(cluster, "flood")[0] == 200)


def keeps_its_rate(cluster: Cluster, flooder: Flooder, rounds: int, rate: int) -> None:
    """The flood starts and stops while the same producers go on, so that both rates see the same placement and the same machine."""
    def slice_rate() -> float:
        began, before = time.monotonic(), sum(stored(cluster, "steady"))
        time.sleep(SLICE_SECONDS)
        return (sum(stored(cluster, "steady")) - before) / (time.monotonic() - began)

    ratios, refused, before = [], flooder.refused, stored(cluster, "steady")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        steady = pool.submit(publish_steadily, cluster, "--duration-seconds", str(int(rounds * SLICES * 2.4 * SLICE_SECONDS) + 2))
        until("the producers run", lambda: stored(cluster, "steady") != before)
        for _ in range(rounds):
            alone = beside = 0.0
            for _ in range(SLICES):
                alone += slice_rate() / SLICES
                with flooder.flooding(rate):
                    beside += slice_rate() / SLICES
            ratios.append(beside / alone)
            print("     %.0f messages/s alone, and %.0f beside the flood: %.2f" % (alone, beside, ratios[-1]))
        need(not steady.done(), "the producers ended before the measurement did")
        steady.result()
    refusals = (flooder.refused - refused) / (rounds * SLICES * SLICE_SECONDS)
    print("     median ratio %.2f (target %.1f), with about %d refusals a second" % (statistics.median(ratios), TARGET, refusals))
    need(statistics.median(ratios) >= TARGET and not flooder.others, "%s %s" % (ratios, flooder.others))


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--programs", required=True)
    parser.add_argument("--rounds", type=int, default=0, help="measurements of five seconds each")
    parser.add_argument("--flood-rate", type=int, default=0, help="publishes a second; 0, the default, sends each as soon as the last is refused")
    args = parser.parse_args()
    directory, failed = pathlib.Path(tempfile.mkdtemp(prefix="rustqueue-flood-")), 0
    (directory / "topics.toml").write_text('[[topics]]\nname = "flood"\nmax_backlog_bytes = "8MiB"\nchannels = ["nobody"]\n')
    os.environ["RUSTQUEUE_TOPICS_FILE"] = str(directory / "topics.toml")
    checks: dict[str, Callable[[Cluster, Flooder], None]] = {"a flood fills its Topic on every Broker, and is then refused": fills_every_broker,
                                                            "producers of another Topic see no error and use every Broker": leaves_others_alone}
    if args.rounds:
        checks["they keep their rate"] = lambda cluster, flooder: keeps_its_rate(cluster, flooder, args.rounds, args.flood_rate)
    checks["the flood finds a Broker that has room again"] = finds_room_again
    cluster = Cluster(os.path.abspath(args.programs), str(directory), 3)
    try:
        for number in (1, 2, 3):
            cluster.start_broker(number)
        cluster.start_discovery(0)
        cluster.start_discovery(1)
        cluster.start_proxy()
        until("the proxy knows three Brokers", lambda: metric(cluster, "rustqueue_proxy_publish_backends") == 3)
        flooder = Flooder(cluster.proxy_tcp)
        for name, what in checks.items():
            try:
                what(cluster, flooder)
                print("ok   " + name, flush=True)
            except (check.Mismatch, OSError, struct.error) as error:
                failed += 1
                print("FAIL %s: %s" % (name, str(error)[:600]), flush=True)
    finally:
        cluster.end()
        shutil.rmtree(directory)
    print("%d passed, %d failed" % (len(checks) - failed, failed))
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
