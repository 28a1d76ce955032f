"""What `max_running_per_key` promises, at full size, and what keys cost. Each part also runs alone.

    order     HTTP workers finish 100,000 jobs of 1,000 keys through retries and rolling restarts, and again through kills
    libraries the libraries' workers and an NSQ worker do the same through cancellations, kills and restarts
    key_rate  5,000 keys at 2/s each, beside one key's import
    blocked   what other jobs cost behind a blocked key's million
    channels  the memory of 1,000 limited Channels with 3,000 keys each
    fairness  how long another key's jobs wait behind one key's million, and behind its 10,000 at a rate of 60/m
    memory    a million different keys, against limits.node_gap_bytes
    rate      batch workers on 1,000 busy keys through the proxy, beside River on Postgres
    plain     messages without attributes at feature level 4, beside level 3

These two run only if you name them, and need --baseline:

    cost      the rates of keyed and plain batch workers, beside the baseline's
    upgrade   the first start with 2 GB of the baseline's keyed backlog, on the model of gp3

The exit status is 3 if a goal is missed.
"""
import argparse, functools, statistics, sys, tempfile
from collections.abc import Iterator
from pathlib import Path

from tests.bench import backlog, host, key_backlogs, key_trials, river, run
from tests.bench.rig import MISSED, Goal, program, show
from tests.pull.key_ledger import KeyedCluster
from tests.support import ROOT
from tests.support.waiting import need
from tests.support.workspace import Workspace

KEYED_LOAD = backlog.LOADS["batch-proxy"]._replace(keys=1000)
PLAIN_WORKS = ("pub-16", "mpub-100", "sub-100")


def order(options: argparse.Namespace) -> Iterator[Goal]:
    for name, disturb, times in ("rolling restarts", KeyedCluster.roll, 5), ("kills", KeyedCluster.kill_home, 15):
        with Workspace(options.programs) as workspace:
            cluster = KeyedCluster(workspace)
            cluster.fill(round(100_000 * options.scale), keys=max(10, round(1000 * options.scale)))
            disturbed = cluster.work(functools.partial(disturb, cluster), times)
        ledger, jobs = cluster.ledger, cluster.published.total()
        show(name, {"times": disturbed, "jobs": jobs, "keys": len(cluster.published), "retries": ledger.retries,
                    "other repeats": ledger.starts - ledger.retries - jobs})
        yield Goal(f"{name}: jobs that started while their key had one running", len(ledger.overlaps), 0)
        yield Goal(f"{name}: jobs that started before their predecessor had succeeded", len(ledger.overtakers), 0)
        yield Goal(f"{name}: jobs that started again after their successor", len(ledger.late_repeats), 0)


def rate(options: argparse.Namespace) -> Iterator[Goal]:
    run.build_programs([("pull_load", ["-lssl", "-lcrypto"])])
    river.build()
    rounds = []
    with river.database() as database:
        for _ in range(options.rounds or 3):
            ours = backlog.measure(options.programs / "rustqueued", KEYED_LOAD, options.scale)
            rivers = {f"river-{workers}": river.rate(database, workers, options.scale) for workers in river.CONCURRENCIES}
            show("round", ours | rivers)
            rounds.append(ours | rivers)
    medians = {name: statistics.median(each[name] for each in rounds) for name in rounds[0]}
    show("medians", medians)
    best = max(medians[f"river-{workers}"] for workers in river.CONCURRENCIES)
    yield Goal("keyed batches through the proxy, of River's best rate", medians[backlog.RATE] / best, 3, at_least=True)


def cost(options: argparse.Namespace) -> Iterator[Goal]:
    need(options.baseline, "this part needs --baseline")
    run.build_programs([("pull_load", ["-lssl", "-lcrypto"])])
    servers = options.programs / "rustqueued", options.baseline
    for name, keys, most in ("keyed", 1000, 10), ("plain", 0, 3):
        load = backlog.LOADS["batch-broker"]._replace(keys=keys)
        rounds = [{server: backlog.measure(server, load, options.scale)[backlog.RATE] for server in servers[::1 if number % 2 else -1]}
                  for number in range(options.rounds or 5)]
        losses = [100 * (1 - rates[servers[0]] / rates[servers[1]]) for rates in rounds]
        show(name, {"per second": statistics.median(rates[servers[0]] for rates in rounds), "least % lost": min(losses),
                    "most % lost": max(losses)})
        yield Goal(f"{name} jobs: % lost against the baseline", statistics.median(losses), most)


def plain_rate(options: argparse.Namespace, work: run.Work, level: int) -> float:
    with tempfile.TemporaryDirectory(prefix="run-", dir=run.OUT) as folder:
        settings = argparse.Namespace(server=options.programs / "rustqueued", scale=options.scale)
        result = run.measure("rustqueued", work, settings, folder + "/server", {"storage": {"feature_level": level}})
    need(run.RATE in result, f"{work.name} at level {level}: {result}")
    return float(result[run.RATE])


def plain(options: argparse.Namespace) -> Iterator[Goal]:
    """The levels take turns as 3 4, 4 3. The median of the rounds' ratios cancels the machine's drift."""
    run.build_programs([("qload", [])])
    for work in (each for each in run.WORK if each.name in PLAIN_WORKS):
        rounds = [{level: plain_rate(options, work, level) for level in ((4, 3) if number % 2 else (3, 4))}
                  for number in range(options.rounds or 5)]
        losses = [100 * (1 - rates[4] / rates[3]) for rates in rounds]
        show(work.name, {**{f"level {level}": statistics.median(rates[level] for rates in rounds) for level in (3, 4)},
                         "least % lost": min(losses), "most % lost": max(losses)})
        yield Goal(f"{work.what}: % lost at level 4", statistics.median(losses), 3)


USUAL = (order, key_trials.libraries, key_trials.key_rate, key_trials.blocked, key_trials.channels, key_backlogs.fairness,
         key_backlogs.memory, rate, plain)
PARTS = {part.__name__: part for part in (*USUAL, cost, key_trials.upgrade)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", help=", ".join(PARTS))
    parser.add_argument("--programs", type=lambda path: Path(path).absolute(), default=ROOT / "build/release/bin")
    parser.add_argument("--baseline", type=program, help="another rustqueued")
    parser.add_argument("--scale", type=float, default=1, help="of the counts of jobs; the goals are meant for 1")
    parser.add_argument("--rounds", type=int, help="of rate (3), and of plain and cost (5)")
    options, met = parser.parse_intermixed_args(), True
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"there is no part {min(unknown)}; the parts are {', '.join(PARTS)}")
    if not 0.01 <= options.scale <= 10 or (options.rounds is not None and options.rounds < 1):
        parser.error("--scale is from 0.01 to 10, and --rounds at least 1")
    host.end_on_signals()
    for part in options.parts or [part.__name__ for part in USUAL]:
        print(part, flush=True)
        for goal in PARTS[part](options):
            print(goal, flush=True)
            met &= goal.met
    return 0 if met else MISSED


if __name__ == "__main__":
    sys.exit(main())
