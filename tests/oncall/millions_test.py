"""A million messages that are delayed by up to 30 days, a million that are mostly cancelled, a million dead letters, `find`
among ten million, and the Console's search among 100,000 failed jobs. They print their figures.

    scripts/pytest tests/oncall/millions_test.py --programs build/release/bin [--messages N]
"""
import argparse, concurrent.futures, json, random, statistics, subprocess, time

import pytest

from tests.oncall.output import rows, table
from tests.support import clock
from tests.support.client import Nsq, sized
from tests.support.cluster import Cluster
from tests.support.ports import free_port
from tests.support.waiting import until
from tests.support.web import answers, exchange, request
from tests.support.workspace import Workspace

pytestmark = pytest.mark.gate
DAY, MIB, BATCH = 86_400, 1 << 20, 1_000
SEGMENT_BYTES = 100 * MIB  # The newest two are not compacted.


def finish(consumer: Nsq, count: int) -> list[bytes]:
    """Like Nsq.take(), with one write for many messages."""
    bodies: list[bytes] = []
    while len(bodies) < count:
        messages = [message for _ in range(min(BATCH, count - len(bodies))) if (message := consumer.message()) or pytest.fail("one is missing")]
        consumer.send("".join(f"FIN {message.id}\n" for message in messages).encode())
        bodies += [message.body for message in messages]
    return bodies


def test_delays_of_thirty_days_through_restarts_and_compaction(workspace: Workspace, options: argparse.Namespace) -> None:
    """Reminders of 100 bytes lie between finished traffic of five times their size. Each restart moves the Broker's clock on."""
    count, draws = options.messages or 1_000_000, random.Random(1)
    topics = workspace.file("topics.toml", '[[topics]]\nname = "t"\nmax_defer_seconds = "30d"\nchannels = ["c"]\n')
    storage = {"maintenance_startup_delay_seconds": 0}
    broker = workspace.broker({"queue": {"topics_file": topics}, "storage": storage}, level=3).wait_ready()
    # None is due in the first two hours of a day, in which the test looks.
    delays = [draws.randrange(30) * DAY + draws.randrange(7_200, DAY - 7_200) for _ in range(count)]

    def settle(label: str, left: int) -> None:
        until("the rest is deferred", lambda: broker.channel("t", "c")["depth"] == left)
        until("compaction has run", lambda: broker.topic("t")["segment_bytes"] <= 2 * 172 * left + 2 * SEGMENT_BYTES, 600)
        assert broker.channel("t", "c")["in_flight_count"] == 0, "a message came early"
        disk = subprocess.run(["du", "-sm", broker.data / "topics"], capture_output=True, text=True).stdout.split()[0]
        print(f"| {label} | {left} | {broker.peak_bytes() / MIB:.0f} | {disk} |", flush=True)
        assert broker.peak_bytes() < 512 * MIB

    print("\n| When | Deferred | Peak RSS (MiB) | The Topic's files (MiB) |\n" + "| --- " * 4 + "|")
    with broker.connect() as producer, broker.connect() as consumer:
        consumer.subscribe("t", "c", 2_500)
        for first in range(0, count, BATCH):
            numbers = range(first, min(first + BATCH, count))
            producer.send(b"".join(b"DPUB t %d\n" % (1000 * delays[number]) + sized(b"%100d" % number) for number in numbers))
            for _ in numbers:
                producer.expect_ok("DPUB")
            producer.mpub("t", [b"x" * 50_000] * 10)
            assert finish(consumer, 10) == [b"x" * 50_000] * 10
        settle("published", count)
    assert broker.metric("rustqueue_compactions_total") > 0
    for before, day in (0, 0), (0, 1), (1, 15), (15, 25), (25, 30):
        for verb in "pause", "unpause":  # The answer follows every earlier FIN to the disk.
            broker.post(f"/channel/{verb}?topic=t&channel=c")
        broker.env |= clock.ahead_by(day * DAY, workspace.folder)
        broker.restart()
        due = [number for number, delay in enumerate(delays) if before <= delay // DAY < day]
        with broker.connect() as consumer:
            consumer.subscribe("t", "c", 2_500)
            wrong = set(map(int, finish(consumer, len(due)))) ^ set(due)
            assert not len(wrong), f"day {day}"
            broker.publish("t", ["prompt"])  # It comes once the Channel has looked at all others.
            assert finish(consumer, 1) == [b"prompt"]
            settle(f"day {day}, after SIGKILL", sum(delay // DAY >= day for delay in delays))


def test_nine_in_ten_of_a_million_reminders_are_cancelled(workspace: Workspace, options: argparse.Namespace) -> None:
    """The ids go in random order. The Broker is killed halfway through them, and for each move of its clock."""
    count, draws = options.messages or 1_000_000, random.Random(2)
    topics = workspace.file("topics.toml", '[[topics]]\nname = "t"\nmax_defer_seconds = "30d"\nchannels = ["c"]\n')
    cluster = Cluster(workspace, {"queue": {"topics_file": topics}}, brokers=1, admin_token="token", level=3)
    [broker] = cluster.brokers
    delays = [draws.randrange(3) * DAY + draws.randrange(7_200, DAY - 7_200) for _ in range(count)]
    with broker.connect() as producer:
        for first in range(0, count, BATCH):
            numbers = range(first, min(first + BATCH, count))
            producer.send(b"".join(b"DPUB t %d\n" % (1000 * delays[number]) + sized(b"%100d" % number) for number in numbers))
            for _ in numbers:
                producer.expect_ok("DPUB")
    first_id = int(rows(cluster, "peek", "t", "c", "--limit", "1")[0]["id"], 16)
    cancelled = draws.sample(range(count), count * 9 // 10)
    begun = time.monotonic()
    for half in cancelled[:len(cancelled) // 2], cancelled[len(cancelled) // 2:]:
        for first in range(0, len(half), 256):
            ids = ",".join(f"{first_id + number:016x}" for number in half[first:first + 256])
            assert broker.post("/topic/cancel?topic=t&id=" + ids)[1].count(b'"result":"cancelled"') == ids.count(",") + 1
        peak = broker.peak_bytes()
        broker.restart()
    print(f"\n{len(cancelled)} cancels took {time.monotonic() - begun:.0f} s, with a peak RSS of {peak / MIB:.0f} MiB")
    left = set(range(count)) - set(cancelled)

    def is_deferred() -> bool:
        """The count of delays may be off by 1 %."""
        channel = broker.channel("t", "c")
        return bool(channel["depth"] == len(left) and channel["deferred_count"] == pytest.approx(len(left), rel=0.01))
    for day in range(3):
        until("the rest is deferred", is_deferred)
        for verb in "pause", "unpause":
            broker.post(f"/channel/{verb}?topic=t&channel=c")
        broker.env |= clock.ahead_by((day + 1) * DAY, workspace.folder)
        broker.restart()
        due = {number for number in left if delays[number] // DAY == day}
        left -= due
        with broker.connect() as consumer:
            consumer.subscribe("t", "c", 2_500)
            assert not len(set(map(int, finish(consumer, len(due)))) ^ due), f"day {day}"
            broker.publish("t", ["prompt"])
            assert finish(consumer, 1) == [b"prompt"]


def test_find_among_ten_million(workspace: Workspace, options: argparse.Namespace) -> None:
    count, cluster = options.messages or 10_000_000, Cluster(workspace, brokers=1, admin_token="token")
    broker, batch = cluster.brokers[0], (b"x" * 20 + b"\n") * 10_000
    cluster.create("deep", "billing", "shipping")
    ids = [exchange(broker.address, "POST", "/mpub?topic=deep", batch)[2]["X-RustQueue-Message-Id"] for _ in range(count // 10_000)]
    broker.restart()
    seconds = []
    for first in ids[::max(1, len(ids) // 20)]:
        begun = time.monotonic()
        found = cluster.ctl("find", "deep", "--id", f"{int(first, 16) + 4_321:016x}")
        seconds.append(time.monotonic() - begun)
        assert [row["STATE"] for row in table(found)] == ["waiting"] * 2
    print(f"\nfind --id among {count}: median {1000 * statistics.median(seconds):.0f} ms, slowest {1000 * max(seconds):.0f} ms")
    since = str(int(time.time() * 1000))
    for _ in range(20):
        broker.post("/mpub?topic=deep", batch)
    broker.publish("deep", ["needle"])
    begun = time.monotonic()
    assert b"read 200,001 stored messages" in cluster.ctl("find", "deep", "--contains", "needle", "--since", since).stderr
    print(f"find --contains in the newest 200,001: {time.monotonic() - begun:.1f} s")


def test_a_million_dead_letters_keep_their_errors_and_ids(workspace: Workspace, options: argparse.Namespace) -> None:
    """Each hundred jobs have an error of their own, and the Broker is killed nine times while it moves them."""
    count, names = options.messages or 1_000_000, "?topic=t&channel=c"
    config = {"queue": {"http_consumers": True}, "security": {"open_bodies": True}}
    broker = workspace.broker(config, level=3).wait_ready().wait_healthy()
    broker.create("t", "c")
    ids: list[int] = []
    for _ in range(count // BATCH):
        first = int(exchange(broker.address, "POST", "/mpub?topic=t", b"job\n" * BATCH)[2]["X-RustQueue-Message-Id"], 16)
        ids += range(first, first + BATCH)
    errors: dict[str, str] = {}
    begun, peak = time.monotonic(), 0
    while len(errors) < count:
        jobs = json.loads(broker.post(f"/v1/receive{names}&max=100&wait=5000")[1])["messages"]
        error = f"ConnectionError {len(errors)}: HTTPSConnectionPool(host='mail.example', port=443): Max retries exceeded with url: /v3/send"
        broker.post(f"/v1/reject{names}&receipts={','.join(job['receipt'] for job in jobs)}", error.encode())
        tenth = len(errors) * 10 // count
        errors |= {job["id"]: error for job in jobs}
        if tenth < len(errors) * 10 // count < 10:
            peak = max(peak, broker.peak_bytes())
            broker.restart().wait_healthy()
    until("all have moved", lambda: broker.channel("t", "c")["depth"] == 0, 300)
    print(f"\n{count} dead letters took {time.monotonic() - begun:.0f} s")
    peak, begun = max(peak, broker.peak_bytes()), time.monotonic()
    broker.restart()
    print(f"a start after SIGKILL took {time.monotonic() - begun:.1f} s")

    seen, page, begun, busy = set(), {"next": 1, "messages": []}, time.monotonic(), broker.cpu_seconds()
    while page["next"]:
        page = json.loads(broker.get(f"/v1/dead-letters{names}&limit=1000&from={page['next']}")[1])
        assert all(letter["error"] == errors[letter["first_id"]] for letter in page["messages"])
        seen |= {int(letter["first_id"], 16) for letter in page["messages"]}
    assert not len(seen ^ set(ids))
    print(f"listing them took {time.monotonic() - begun:.1f} s, and {broker.cpu_seconds() - busy:.1f} s of the Broker's CPU")
    for id in ids[::count // 100]:
        assert json.loads(broker.get(f"/v1/find{names}&id={id:016x}")[1])["channels"][0]["state"] == "dead_letter"
    disk = subprocess.run(["du", "-sm", broker.data / "dead-letters"], capture_output=True, text=True).stdout.split()[0]
    print(f"peak RSS: {peak / MIB:.0f} MiB while moving, {broker.peak_bytes() / MIB:.0f} MiB while listing; records: {disk} MiB")
    assert max(peak, broker.peak_bytes()) < 256 * MIB


def test_the_console_searches_100_000_failed_jobs_while_publishes_go_on(workspace: Workspace, options: argparse.Namespace) -> None:
    """One Broker has them all, and has restarted since, so it reads their errors from its files."""
    count, address = options.messages or 100_000, f"127.0.0.1:{free_port()}"
    cluster = Cluster(workspace, {"security": {"console_dead_letters": True, "console_errors": True, "open_bodies": True}}, brokers=1)
    [broker] = cluster.brokers
    cluster.create("t", "c")
    with broker.connect() as producer, broker.connect() as consumer:
        consumer.body("IDENTIFY", json.dumps({"feature_negotiation": True, "reject": True}).encode())
        assert consumer.frame()
        consumer.subscribe("t", "c", 2_500)
        for first in range(0, count, BATCH):
            producer.mpub("t", [b"%d" % number for number in range(first, min(first + BATCH, count))])
            jobs = [consumer.message() or pytest.fail("one is missing") for _ in range(min(BATCH, count - first))]
            consumer.send("".join(f"REJ {job.id} 0 HTTPError: {(500, 502, 503, 404)[int(job.body) % 4]} from the payment API for "
                                  f"the invoice inv{int(job.body):08}\n" for job in jobs).encode())
        until("all have failed", lambda: broker.channel("t", "c")["depth"] == 0)
    broker.restart()
    workspace.run("rustqueue-console", "--brokers", cluster.broker_list, "--address", address, "--dead-letters")
    until("the Console is ready", lambda: answers(address, "/readyz"))
    unlocked = exchange(address, "POST", "/api/v1/management/unlock", {"confirmation": "rustqueue"}, {"Origin": f"http://{address}"})
    cookie = {"Cookie": unlocked[2]["Set-Cookie"].split(";")[0]}

    def search(query: str) -> tuple[float, int, int]:
        began = time.monotonic()
        page = request(address, "GET", f"/api/v1/management/dead-letters?topic=t&channel=c&count=true&{query}", None, cookie)[1]
        return time.monotonic() - began, page["matching"], len(page["groups"])

    print("\n| Search | Seconds | Publishes meanwhile | Their median (ms) | The slowest (ms) |\n" + "| --- " * 5 + "|")
    with broker.connect() as producer, concurrent.futures.ThreadPoolExecutor(1) as pool:
        def publish() -> float:
            began = time.monotonic()
            producer.pub("other", b"x")
            return 1000 * (time.monotonic() - began)

        calm = [publish() for _ in range(200)][1:]
        print(f"| none | | {len(calm)} | {statistics.median(calm):.1f} | {max(calm):.1f} |")
        for query, expected in (f"error=inv{count - 1:08}", (1, 1)), ("error=%20404%20", (count // 4, 1)), ("", (count, 4)):
            answer, waits = pool.submit(search, query), [publish()]
            while not answer.done():
                waits.append(publish())
            seconds, *found = answer.result()
            assert tuple(found) == expected
            print(f"| {query or 'all groups'} | {seconds:.2f} | {len(waits)} | {statistics.median(waits):.1f} | {max(waits):.1f} |")
