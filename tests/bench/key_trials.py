"""The parts of keys.py about order with real workers, the rate for each key, blocked keys, many Channels and upgrades."""
import argparse, collections, os, threading, time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.bench import run
from tests.bench.key_backlogs import LIMIT, MIB, NODE_GAP_BYTES, Row, broker_with, fill_one_key, work
from tests.bench.rig import Goal, Rig, show
from tests.clients.order_trial import OrderTrial
from tests.cluster.quota import SLACK_SECONDS
from tests.pull.attributes import Sent, publish_batch
from tests.support.broker import Broker
from tests.support.waiting import need, until
from tests.support.workspace import Workspace
from tests.volume import device


def libraries(options: argparse.Namespace) -> Iterator[Goal]:
    with Workspace(options.programs) as workspace:
        trial = OrderTrial(workspace, round(100_000 * options.scale), max(10, round(1000 * options.scale)))
        met = trial.run(rounds=2, patience=900)
        faults, pause = trial.verdict()
    show("through cancellations, crashes and restarts", {"jobs": trial.jobs, "disturbances": met, "cancelled": len(trial.cancelled),
                                                         "seconds that a key pauses after a crash": pause})
    yield from (Goal(what, count, 0) for what, count in faults.items())


def key_rate(options: argparse.Namespace) -> Iterator[Goal]:
    """A job was handed over between its worker's previous receive and this one, however late the worker ran."""
    keys, seconds, rate = round(5000 * options.scale), 20, 2
    starts: dict[str, list[tuple[float, float]]] = collections.defaultdict(list)
    asked = threading.local()

    def note(rows: list[Row]) -> bool:
        since, asked.at = getattr(asked, "at", began), time.monotonic()
        for row in rows:
            starts[row["key"]].append((since, asked.at))
        return asked.at < began + seconds
    with broker_with(options.programs, f'{LIMIT}, rate_per_key = "{rate}/s"') as broker:
        fill_one_key(broker, round(100_000 * options.scale))
        for _ in range(rate * seconds + 5):
            publish_batch(broker, [Sent(b"job", f"customer-{number}") for number in range(keys)])
        began = time.monotonic()
        with ThreadPoolExecutor(8) as pool:
            for worker in [pool.submit(work, broker, 100, "finish?", note) for _ in range(8)]:
                worker.result()
    too_fast = sum(any(last - first > rate * (each[last][1] - min(since for since, _ in each[first:last + 1]) + SLACK_SECONDS)
                       for first in range(len(each)) for last in (first + 1, len(each) - 1) if last < len(each))
                   for each in starts.values())
    in_time = sum(seen <= began + seconds for each in starts.values() for _, seen in each)
    yield Goal(f"of {keys + 1:,} keys at {rate}/s, those above their rate", too_fast, 0)
    yield Goal("% of the allowed starts", 100 * in_time / ((keys + 1) * (rate * seconds + 1)), 90, at_least=True)


def cost_of_others(broker: Broker, jobs: int, blocked_share: int) -> tuple[float, float]:
    """Publishes that many jobs, each with `blocked_share` of the blocked key. Returns the µs and written bytes to finish one."""
    for first in range(0, jobs, 5000):
        others = (Sent(b"job", f"customer-{number % 1801}") for number in range(first, first + 5000))
        publish_batch(broker, [each for other in others for each in [Sent(b"job", "blocked")] * blocked_share + [other]])
    cpu, written, done = broker.cpu_seconds(), broker.written_bytes(), []
    with ThreadPoolExecutor() as pool:
        for worker in [pool.submit(work, broker, 100, "finish?", lambda rows: done.extend(rows) is None and len(done) < jobs)
                       for _ in range(4)]:
            worker.result()
    return 1e6 * (broker.cpu_seconds() - cpu) / jobs, (broker.written_bytes() - written) / jobs


def blocked(options: argparse.Namespace) -> Iterator[Goal]:
    """Every second job belongs to the blocked key, which is the worst case for the Channel's checkpoints."""
    step = 5000 * max(1, round(20 * options.scale))
    with broker_with(options.programs, LIMIT) as broker:
        usual = cost_of_others(broker, 2 * step, 0)
        publish_batch(broker, [Sent(b"bad", "blocked")])
        work(broker, 1, "requeue?defer=3600000&", lambda rows: not rows)
        for _ in range(10):
            cost_of_others(broker, step, 1)
        behind = cost_of_others(broker, 2 * step, 1)
    show("for each job", {"usual µs": usual[0], "usual bytes": usual[1], "µs": behind[0], "bytes": behind[1]})
    for what, ratio in ("CPU", behind[0] / usual[0]), ("writes", behind[1] / usual[1]):
        yield Goal(f"behind {10 * step:,} blocked jobs: other jobs' {what}, of the usual", ratio, 2)


def channels(options: argparse.Namespace) -> Iterator[Goal]:
    topics = [f"t{number}" for number in range(round(100 * options.scale))]
    listed = ", ".join(f'{{ name = "c{number}", {LIMIT} }}' for number in range(10))
    with Workspace(options.programs) as workspace:
        file = workspace.file("topics.toml", "".join(f'[[topics]]\nname = "{topic}"\nhome = 1\nchannels = [{listed}]\n' for topic in topics))
        broker = workspace.broker({"queue": {"topics_file": file}}).wait_healthy()
        until("the Channels exist", lambda: all(len((broker.topic(topic) or {}).get("channels", ())) == 10 for topic in topics))
        empty = broker.peak_bytes()
        for topic in topics:
            publish_batch(broker, [Sent(b"job", f"customer-{number}") for number in range(3000)], topic)
        for topic in topics:
            job = broker.post(f"/v1/receive?topic={topic}&channel=c9&max=1")[1].split(b'"id":"')[1][:16].decode()
            broker.post(f"/topic/cancel?topic={topic}&id={int(job, 16) + 1500:016x}")
        broker.post("/pub?topic=other&defer=60000", b"job")
        grown = broker.peak_bytes() - empty
    yield Goal(f"{10 * len(topics):,} Channels of 3,000 keys: MiB of growth, with caches", grown / MIB, NODE_GAP_BYTES / 2 / MIB)


def upgrade(options: argparse.Namespace) -> Iterator[Goal]:
    """It needs root. The baseline writes the backlog, and later opens it again."""
    need(options.baseline, "this part needs --baseline, with the rustqueued of the previous release")
    need(not device.obstacle(), f"no loop device can be made: {device.obstacle()}")
    device.build(run.OUT)
    jobs, seconds = round(2_000_000 * options.scale), []
    with Rig() as rig:
        file = rig.workspace.file("topics.toml", f'[[topics]]\nname = "orders"\nhome = 1\nchannels = [{{ name = "billing", {LIMIT} }}]\n')
        data = rig.directory("data")

        def start(program: os.PathLike[str]) -> Broker:
            return rig.workspace.broker({"queue": {"topics_file": file}}, data=data, program=program, base={}).wait_healthy()
        broker = start(options.baseline)
        for first in range(0, jobs, 1000):
            publish_batch(broker, [Sent(b"x" * 1000, f"customer-{number % 10_000}") for number in range(first, first + 1000)])
        for program in options.programs / "rustqueued", options.baseline:
            broker.stop()
            rig.remount()
            with rig.gp3() as used:
                broker = start(program)
                publish_batch(broker, [Sent(b"job", "customer-1")])
            seconds.append(used["seconds"])
            need(broker.channel("orders", "billing")["depth"] == jobs + len(seconds), "jobs are missing")
        broker.stop()
    show(f"{jobs / 1e6:g} GB on gp3", {"seconds of the upgrade": seconds[0], "seconds of the rollback": seconds[1]})
    yield Goal("seconds until the upgraded home takes a publish", seconds[0], 70)
