"""Three Brokers behind the proxy. One producer floods a Topic to its size limit and goes on, while others publish to another
Topic without retries.

With --rounds, it also measures the other Topic's rate beside the flood, as a share of its rate without it.
"""
import concurrent.futures, contextlib, json, os, statistics, subprocess, threading, time
from typing import Iterator

import pytest

from tests.support.client import ERROR, Nsq
from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import request

pytestmark = pytest.mark.steps

LIMIT, FILLER = 8 << 20, 64 << 10
FULL = b"E_THROTTLED PUB topic is full"
TARGET = 0.9
SLICES, SLICE_SECONDS = 10, 0.25  # of a round, both with and without the flood


class Flooder:
    def __init__(self, port: int) -> None:
        self.client = Nsq(port)
        self.refused, self.others = 0, set[bytes]()

    def publish(self, size: int) -> bytes:
        self.client.body("PUB flood", bytes(size))
        return (self.client.frame() or (ERROR, b"no answer"))[1]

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
            except (OSError, EOFError) as error:
                self.others.add(repr(error).encode())
        over, thread = threading.Event(), threading.Thread(target=flood)
        thread.start()
        try:
            yield
        finally:
            over.set()
            thread.join()


@pytest.fixture(scope="module")
def cluster(shared, start_cluster):
    topics = shared.file("topics.toml", '[[topics]]\nname = "flood"\nmax_backlog_bytes = "8MiB"\nchannels = ["nobody"]\n')
    return start_cluster(3, {"queue": {"topics_file": topics}})


@pytest.fixture(scope="module")
def flooder(cluster):
    return Flooder(cluster.proxy.tcp)


def publish_steadily(cluster: Cluster, *how_long: str) -> float:
    """Messages a second of 16 producers, which end at their first error."""
    done = subprocess.run([os.path.join(cluster.workspace.programs, "rustqueue-bench"), "--address", cluster.proxy.tcp_address, "--topic", "steady", "--reuse-topic",
                           "--consumers", "0", "--message-bytes", "256", "--json", *how_long], capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stderr + done.stdout
    return float(json.loads(done.stdout)["publish_messages_per_second"])


def post(cluster: Cluster, topic: str) -> tuple[int, object]:
    status, body, _ = request(cluster.proxy.address, "POST", "/pub?topic=" + topic, b"x")
    return status, body


def stored(cluster: Cluster, topic: str) -> list[int]:
    return [broker.stats().get(topic, {}).get("message_count", 0) for broker in cluster.brokers]


def test_a_flood_fills_every_broker(cluster, flooder):
    accepted = 0
    while (reply := flooder.publish(FILLER)) == b"OK" and accepted < 4 * LIMIT // FILLER:
        accepted += 1
    assert reply == FULL, "after %d publishes: %r" % (accepted, reply)
    assert stored(cluster, "flood") == [LIMIT // FILLER] * 3 and accepted == 3 * LIMIT // FILLER, \
        "%d accepted, and %s stored" % (accepted, stored(cluster, "flood"))
    full = {"message": "E_THROTTLED", "detail": "topic is full", "subcode": "topic_full"}
    assert (answer := post(cluster, "flood")) == (429, full), str(answer)


def test_it_leaves_others_alone(cluster, flooder, options):
    with flooder.flooding(2000):
        until("the flood runs", lambda: flooder.refused or flooder.others)
        publish_steadily(cluster, "--messages", "3000")
        statuses = {(post(cluster, "flood")[0], post(cluster, "steady")[0]) for _ in range(30)}
    assert statuses == {(429, 200)} and not flooder.others, "%s %s" % (statuses, flooder.others)
    assert all(counts := stored(cluster, "steady")) and sum(counts) == 3030, "the Brokers have %s" % counts
    assert stored(cluster, "flood") == [LIMIT // FILLER] * 3, "a refused publish was stored"
    assert "E_THROTTLED" not in cluster.proxy.output(), "the proxy has avoided a Broker: " + cluster.proxy.output()[-300:]
    if options.rounds:
        keeps_its_rate(cluster, flooder, options.rounds, options.flood_rate)


def keeps_its_rate(cluster: Cluster, flooder: Flooder, rounds: int, rate: int) -> None:
    """The flood starts and stops while the same producers go on, so that both rates see the same placement and the same
    machine."""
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
            print("%.0f messages/s alone, and %.0f beside the flood: %.2f" % (alone, beside, ratios[-1]))
        assert not steady.done(), "the producers ended before the measurement did"
        steady.result()
    refusals = (flooder.refused - refused) / (rounds * SLICES * SLICE_SECONDS)
    print("median ratio %.2f (target %.1f), with about %d refusals a second" % (statistics.median(ratios), TARGET, refusals))
    assert statistics.median(ratios) >= TARGET and not flooder.others, "%s %s" % (ratios, flooder.others)


def test_it_finds_room_again(cluster, flooder):
    cluster.brokers[1].post("/channel/empty?topic=flood&channel=nobody")
    until("a publish finds the Broker with room", lambda: flooder.publish(1) == b"OK")
    until("so does one over HTTP", lambda: post(cluster, "flood")[0] == 200)
