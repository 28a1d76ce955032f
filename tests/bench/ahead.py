"""Measures what receiving ahead gains and costs, in each client library with its default concurrency, beside the last release's.

  wait   Three workers get jobs of 1 ms, and every hundredth of 10 s. This is the longest time from a job's arrival in a worker
         until it starts or is given back, whether or not another worker is idle.
  slots  The share of the time that one worker's slots are busy with jobs of 2 ms. A relay adds 2 ms to every request.
  cost   The requests and CPU time for each job of 1 KiB, with a handler that only decodes it. The requests are all that
         reach the Broker, so they include about 30 a second with which this program watches it.

One Broker runs behind one proxy, on the local disk. The exit status is 3 if a goal is missed.
"""
import argparse, collections, contextlib, json, statistics, sys, time
from collections.abc import Sequence
from pathlib import Path

from tests.bench import host, run
from tests.bench.libraries import LOADS, PEERS, RELEASED, unpack_released
from tests.bench.rig import MISSED, Figures, Goal, Site, show
from tests.clients.relay import Relay
from tests.compat import build
from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.program import Program
from tests.support.waiting import need, until

CONCURRENCY = 8
Run = tuple[str, float, float]  # a job's ID, and when its handler began and ended


class Trial:
    """New servers, and workers that use one library."""

    def __init__(self, stack: contextlib.ExitStack, programs: Path, language: str, library: str) -> None:
        self.workspace = stack.enter_context(Site()).workspace
        self.workspace.programs = programs
        cluster = Cluster(self.workspace, None, 1, base={}).complete()
        cluster.create("jobs", "workers")
        self.broker, self.proxy = cluster.brokers[0], cluster.proxy
        self.relay = stack.enter_context(contextlib.closing(Relay(self.proxy.address)))
        folder = RELEASED if library == "released" else ROOT / "clients"
        self.env = {"PYTHONPATH": f"{folder}/python", "LIBRARIES": str(folder)}
        self.command = {"python": [sys.executable, "-B", str(LOADS / "sleeper.py")], "node": ["node", str(LOADS / "sleeper.cjs")],
                        "go": [str(run.OUT / f"go-sleeper-{library}")]}[language]

    def publish(self, milliseconds: Sequence[int], padding: int = 0) -> None:
        bodies = [json.dumps({"ms": each, "text": "x" * padding}) for each in milliseconds]
        for start in range(0, len(bodies), 1000):
            self.broker.publish("jobs", bodies[start:start + 1000])

    def worker(self, url: str, number: int = 0) -> Program:
        argv = [*build.MEMORY_LIMIT, *self.command, url, "jobs"]
        return self.workspace.enter_context(Program(self.workspace.folder, f"worker-{number}", argv, env=self.env))

    def wait_for_depth(self, most: int) -> int:
        """Returns the depth that it saw."""
        def reached() -> list[int]:
            depth = self.broker.channel("jobs", "workers")["depth"]
            return [depth] * (depth <= most)
        return until(f"at most {most} jobs are left", reached, 600)[0]

    def runs_of(self, workers: Sequence[Program], jobs: int) -> list[Run]:
        self.wait_for_depth(0)
        runs = []
        for worker in workers:
            worker.stop()
            runs += json.loads(worker.output().splitlines()[-1])
        need(len(runs) == len({id for id, _, _ in runs}) == jobs, f"{jobs} jobs ran {len(runs)} times")
        return runs


def wait(trial: Trial, scale: float) -> Figures:
    jobs = max(200, round(3000 * scale))
    workers = [trial.worker(trial.relay.url, number) for number in range(3)]
    until("all workers ask", lambda: len({each.headers["User-Agent"] for each in trial.relay.log}) == len(workers))
    trial.publish([10_000 if number % 100 == 99 else 1 for number in range(jobs)])
    offset = time.time() - time.monotonic()  # from the relay's clock to the workers'
    began = {id: at - offset for id, at, _ in trial.runs_of(workers, jobs)}
    returned = {receipt: each.began for each in trial.relay.requests("requeue") for receipt in each.receipts}
    waits = [returned.get(job["receipt"], began[job["id"]]) - each.ended
             for each in trial.relay.requests("receive") if each.status == 200 for job in json.loads(each.response)["messages"]]
    return {"longest wait in ms": 1000 * max(waits), "% given back": 100 * len(returned) / jobs}


def slots(trial: Trial, scale: float) -> Figures:
    jobs = max(1000, round(20_000 * scale))
    trial.publish([2] * jobs)
    trial.relay.fault = lambda request: time.sleep(0.002)
    runs = trial.runs_of([trial.worker(trial.relay.url)], jobs)
    starts = sorted(began for _, began, _ in runs)
    first, last = starts[jobs // 10], starts[-jobs // 10]  # It warms up, and at the end the backlog runs out.
    busy = sum(max(0, min(ended, last) - max(began, first)) for _, began, ended in runs)
    return {"slot use": busy / (CONCURRENCY * (last - first)), "ms per handler": 1000 * statistics.mean(ended - began for _, began, ended in runs)}


def cost(trial: Trial, scale: float) -> Figures:
    jobs = max(10_000, round(100_000 * scale))
    trial.publish([0] * jobs, padding=1000)
    programs = {"worker": trial.worker("http://" + trial.proxy.address), "proxy": trial.proxy, "Broker": trial.broker}

    def reading(depth: int) -> Figures:
        return {"jobs": -trial.wait_for_depth(depth), "seconds": time.monotonic(), **{name: each.cpu_seconds() for name, each in programs.items()},
                **{name: trial.broker.metric(f"rustqueue_http_{name}_total") for name in ("requests", "receives")}}
    before, after = reading(jobs * 9 // 10), reading(0)
    used = {name: after[name] - before[name] for name in after}
    need(used["jobs"] > 0, "the jobs were over too soon; raise --scale")
    return {"jobs/s": used["jobs"] / used["seconds"], **{f"{name} per 100 jobs": 100 * used[name] / used["jobs"] for name in ("requests", "receives")},
            **{f"{name} µs per job": 1e6 * used[name] / used["jobs"] for name in programs}}


CASES = {"wait": wait, "slots": slots, "cost": cost}
GOALS = {"wait": ("longest wait in ms", 200, False), "slots": ("slot use", 0.9, True)}


def measure(case: str, language: str, options: argparse.Namespace) -> list[Goal]:
    rounds = collections.defaultdict(list)
    for _ in range(options.rounds):
        for library in ("ours",) if case == "wait" else ("ours", "released"):
            with contextlib.ExitStack() as stack:
                rounds[library].append(CASES[case](Trial(stack, options.programs, language, library), options.scale))
    summarise = max if case == "wait" else statistics.median
    figures = {library: {name: summarise(each[name] for each in results) for name in results[0]} for library, results in rounds.items()}
    for library in figures:
        show(f"{language} {case}, {library}", figures[library])
    if case not in GOALS:
        return []
    name, limit, at_least = GOALS[case]
    return [Goal(f"{language}: {name}", figures["ours"][name], limit, at_least)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", choices=CASES, metavar="CASE", help=", ".join(CASES))
    parser.add_argument("--language", choices=PEERS, action="append")
    parser.add_argument("--programs", type=lambda path: Path(path).absolute(), default=ROOT / "build/release/bin")
    parser.add_argument("--scale", type=float, default=1, help="of the counts of jobs")
    parser.add_argument("--rounds", type=int, default=3)
    options, met = parser.parse_intermixed_args(), True
    if not 0.01 <= options.scale <= 10 or options.rounds < 1:
        parser.error("--scale is from 0.01 to 10, and --rounds at least 1")
    host.end_on_signals()
    unpack_released()
    run.go("loads/go", "build", "-o", str(run.OUT / "go-sleeper-ours"), "./sleeper")
    run.go("loads/go", "build", "-o", str(run.OUT / "go-sleeper-released"), f"-modfile={RELEASED}/go.mod", "./sleeper")
    for language in options.language or PEERS:
        for case in options.cases or CASES:
            for goal in measure(case, language, options):
                print(goal, flush=True)
                met &= goal.met
    return 0 if met else MISSED


if __name__ == "__main__":
    sys.exit(main())
