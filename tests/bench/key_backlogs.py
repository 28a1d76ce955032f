"""The parts of keys.py in which one Broker has a million jobs: of one key, or of a million keys."""
import argparse, contextlib, http.client, json, queue, statistics, threading, time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from tests.bench.rig import Goal, show
from tests.pull.attributes import Sent, publish, publish_batch, target
from tests.support.broker import Broker
from tests.support.waiting import ANSWER_SECONDS, need, until
from tests.support.workspace import Workspace

LIMIT, MIB = "max_running_per_key = 1", 1 << 20
NODE_GAP_BYTES = 256 * MIB  # the default
BODY, OTHER = b"x" * 100, Sent(b"job", "other")
Row = dict[str, Any]


@contextlib.contextmanager
def broker_with(programs: Path, limits: str) -> Iterator[Broker]:
    with Workspace(programs) as workspace:
        channel = ", ".join(filter(None, ['name = "billing"', limits]))
        topics = workspace.file("topics.toml", f'[[topics]]\nname = "orders"\nhome = 1\nchannels = [{{ {channel} }}]\n')
        broker = workspace.broker({"queue": {"topics_file": topics}, "limits": {"node_gap_bytes": NODE_GAP_BYTES}}).wait_healthy()
        until("the Channel exists", lambda: (broker.topic("orders") or {}).get("channels"))
        yield broker


def work(broker: Broker, batch: int, report: str, goes_on: Callable[[list[Row]], bool]) -> None:
    """`report` is a route with its question mark. `goes_on` sees the jobs of each receive, even if there are none."""
    def post(route: str) -> Row:
        connection.request("POST", f"/v1/{route}topic=orders&channel=billing")
        response = connection.getresponse()
        body = response.read()
        need(response.status in (200, 204), f"{route[:20]} {response.status} {body[:200]!r}")
        return json.loads(body) if body else {"messages": []}
    with contextlib.closing(http.client.HTTPConnection(broker.address, timeout=ANSWER_SECONDS)) as connection:
        more = True
        while more:
            more = goes_on(rows := post(f"receive?wait=500&max={batch}&")["messages"])
            if rows:
                post(f"{report}receipts={','.join(row['receipt'] for row in rows)}&")


@contextlib.contextmanager
def other_starts(broker: Broker, busy: list[Row]) -> Iterator[Callable[[], float]]:
    """Two workers run within the block, and add the large key's jobs to `busy`. Gives a wait for the other key's next start."""
    starts: queue.Queue[float] = queue.Queue()
    ending = threading.Event()

    def note(rows: list[Row]) -> bool:
        for row in rows:
            starts.put(time.monotonic()) if row["key"] == OTHER.key else busy.append(row | {"at": time.monotonic()})
        return not ending.is_set()
    with ThreadPoolExecutor() as pool:
        workers = [pool.submit(work, broker, 1, "finish?", note) for _ in range(2)]
        try:
            yield lambda: starts.get(timeout=ANSWER_SECONDS)
        finally:
            ending.set()
    for worker in workers:
        worker.result()


def fill_one_key(broker: Broker, jobs: int) -> None:
    for first in range(0, jobs, 10_000):
        broker.post(target("mpub", key="large"), b"\n".join([BODY] * min(10_000, jobs - first)))


def fairness(options: argparse.Namespace) -> Iterator[Goal]:
    """A restart forgets the lines, so the Broker has to pass the whole million again. The times include the publish."""
    jobs = round(1_000_000 * options.scale)
    with broker_with(options.programs, LIMIT) as broker:
        fill_one_key(broker, jobs)
        for state in ("after the publishes", "after a restart"):
            began = time.monotonic()
            publish(broker, OTHER)
            if state == "after a restart":
                broker.stop()
                began = time.monotonic()  # with the Broker's own start
                broker.start().wait_healthy()
            with other_starts(broker, busy := []) as next_start:
                first, later = next_start() - began, []
                for _ in range(50):
                    time.sleep(0.02)
                    began = time.monotonic()
                    publish(broker, OTHER)
                    later.append(1e3 * (next_start() - began))
            show(state, {"median ms of later jobs": statistics.median(later), "jobs of the large key meanwhile": len(busy)})
            yield Goal(f"behind {jobs:,} jobs, {state}: seconds until another key's first job starts", first, 1)
            yield Goal(f"behind {jobs:,} jobs, {state}: ms for the slowest of 50 later ones", max(later), 50)
    with broker_with(options.programs, LIMIT + ', rate = "60/m"') as broker:
        fill_one_key(broker, 10_000)
        with other_starts(broker, busy := []) as next_start:
            until("the large key has had two jobs", lambda: len(busy) >= 2)
            published = time.monotonic()
            publish(broker, OTHER)
            started = next_start()
        place = 1 + sum(published < row["at"] < started for row in busy)
        yield Goal("at 60/m behind 10,000 jobs: the place of another key's job among the next deliveries", place, 3)


def peak_with_different_keys(options: argparse.Namespace, limits: str, report: str) -> tuple[int, int]:
    """Workers report on every job that they can get. Returns the peak of a Broker that starts on the backlog, and their count."""
    jobs, taken = round(1_000_000 * options.scale), []
    with broker_with(options.programs, limits) as broker:
        for first in range(0, jobs, 10_000):
            publish_batch(broker, [Sent(b"job", f"customer-{number}") for number in range(first, min(jobs, first + 10_000))])
        broker.stop()
        broker.start().wait_healthy()

        def goes_on(rows: list[Row]) -> bool:
            taken.append(len(rows))
            if rows:
                return True
            row = broker.channel("orders", "billing")
            return time.monotonic() < end and row["depth"] > row["deferred_count"] + row.get("waiting_for_key", 0) and \
                not row.get("blocked_by_ack_window")
        end = time.monotonic() + 120
        with ThreadPoolExecutor() as pool:
            for worker in [pool.submit(work, broker, 100, report, goes_on) for _ in range(4)]:
                worker.result()
        need(time.monotonic() < end, "the Channel has stalled")
        return broker.peak_bytes(), sum(taken)


def memory(options: argparse.Namespace) -> Iterator[Goal]:
    """A job that waits for its retry keeps its key's slot, so the second case holds as many keys as the Broker allows."""
    usual, jobs = peak_with_different_keys(options, "", "finish?")
    show("without a limit", {"peak MiB": usual / MIB, "jobs": jobs})
    for case, report in ("every job is finished", "finish?"), ("every job is retried in an hour", "requeue?defer=3600000&"):
        peak, taken = peak_with_different_keys(options, LIMIT, report)
        need(taken == jobs or report != "finish?", f"only {taken} of {jobs} jobs have arrived")
        show(case, {"peak MiB": peak / MIB, "jobs": taken})
        yield Goal(f"{jobs:,} keys, {case}: MiB beyond the peak without a limit", (peak - usual) / MIB, NODE_GAP_BYTES / MIB)
