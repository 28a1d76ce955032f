#!/usr/bin/env python3
"""Runs stages of stages.py, side by side where their load allows it, and adds up what they count. scripts/test says how it is called."""
import collections
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Sequence

import machine
import seeds
import stages
from record import Record
from stages import Load, Stage

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
COUNT = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$", re.M)
FAILURE = re.compile(r"^ *FAIL|\[  FAILED  \]|Failure$|error:|^Error:|^E  ")
TIMING = re.compile(r"^TIMING .*", re.M)  # a seed that has broken a timing rule, but no safety rule
SLOTS = {Load.ALONE: 1, Load.WAITS: 3, Load.UNBLOCKS: 1, Load.COMPUTES: 1}
NICENESS = {Load.ALONE: 0, Load.WAITS: 0, Load.UNBLOCKS: 5, Load.COMPUTES: 19}
DISK_LOOK_SECONDS = 5
URGENT_NICENESS = -5    # three times the CPU share of niceness 0


@dataclasses.dataclass(frozen=True)
class Count:
    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def __add__(self, other: "Count") -> "Count":
        return Count(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped)

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed" + (f", {self.skipped} skipped" if self.skipped else "")


def count_of(output: str, succeeded: bool) -> Count:
    """What a command counted. A command that failed has at least one failure, whatever it printed."""
    lines = COUNT.findall(output)
    count = Count(*(int(number or 0) for number in lines[-1])) if lines else Count(passed=int(succeeded))
    return count if succeeded or count.failed else count + Count(failed=1)


def may_start(stage: Stage, waiting: Sequence[Stage], running: Sequence[Stage]) -> bool:
    ahead = [*running, *waiting[:waiting.index(stage)]]
    if ahead and any(each.load is Load.ALONE for each in (stage, *ahead)):
        return False
    if any(other.name in stage.after for other in (*running, *waiting)):
        return False
    return sum(other.load is stage.load for other in running) < SLOTS[stage.load]


def excerpt(log: str) -> list[str]:
    """The lines that say what failed, or else the end of the log."""
    lines = log.splitlines()
    wanted = sorted({near for at, line in enumerate(lines) if FAILURE.search(line) for near in range(at, min(at + 13, len(lines)))})
    return [lines[at] for at in wanted[:60]] or lines[-30:]


def overrun(stage: Stage, cpu_seconds: float) -> str:
    """A note, and never a failure, because machines differ. One machine alone varies by a quarter."""
    budget = stages.CPU_SECONDS.get(stage.name)
    return f", over its budget of {budget} s" if budget is not None and cpu_seconds > 1.25 * budget + 5 else ""


def minutes(seconds: float) -> str:
    return "%d min %d s" % divmod(seconds, 60)


class Run:
    def __init__(self, logs: pathlib.Path, record: Record | None = None) -> None:
        self.logs, self.record = logs, record
        self.total = Count()
        self.broken: list[str] = []
        self.timing_reports: list[str] = []
        self.stopped = False
        self.cpu_seconds: dict[str, float] = collections.defaultdict(float)
        self.processes: set[subprocess.Popen[bytes]] = set()
        logs.mkdir(parents=True, exist_ok=True)
        self.disk_before = self.disk_peak = shutil.disk_usage(logs).used

    def interrupt(self, *_: object) -> None:
        self.stopped = True
        for process in list(self.processes):
            with contextlib.suppress(ProcessLookupError):
                os.kill(process.pid, signal.SIGINT)

    def log_of(self, stage: Stage) -> pathlib.Path:
        return self.logs / (stage.name + ".log")

    def command(self, stage: Stage, text: str) -> Count:
        if self.stopped:
            return Count(failed=1)
        niceness = URGENT_NICENESS if stage.urgent else NICENESS[stage.load]
        argv = [sys.executable, str(HERE / "supervise.py"), str(niceness), "bash", "-c", ". scripts/lib.sh; " + text]
        # A stage that runs alone may show how far its build is.
        progress = os.dup(2)
        env = {**os.environ, "PROGRESS_FD": str(progress) if stage.load is Load.ALONE else "2"}
        with self.log_of(stage).open("ab") as log:
            start = log.tell()
            process = subprocess.Popen(argv, cwd=ROOT, env=env, stdin=subprocess.DEVNULL, stdout=log, stderr=log, pass_fds=[progress],
                                       start_new_session=True)
        os.close(progress)
        self.processes.add(process)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        self.cpu_seconds[stage.name] += usage.ru_utime + usage.ru_stime
        self.processes.discard(process)
        return count_of(self.log_of(stage).read_bytes()[start:].decode(errors="replace"), process.returncode == 0)

    def stage(self, stage: Stage) -> tuple[Count, float]:
        began = time.monotonic()
        self.log_of(stage).write_bytes(b"")
        if self.record:
            self.record.forget(stage.name)
        if stage.prepare and self.command(stage, stage.prepare).failed:
            return Count(failed=1), time.monotonic() - began
        return sum((self.command(stage, text) for text in stage.commands), Count()), time.monotonic() - began

    def report(self, stage: Stage, count: Count, seconds: float) -> None:
        self.total += count
        log = self.log_of(stage).read_text(errors="replace")
        timing_reports = TIMING.findall(log)
        self.timing_reports += timing_reports
        if self.record and not (count.failed or count.skipped or timing_reports or self.stopped):
            self.record.add(stage.name, count.passed)
        reason = re.search(r"^skipped: (.*)", log, re.M)
        note = f"  {count.skipped} skipped: {reason[1] if reason else 'see the log'}" if count.skipped else ""
        took = f"{seconds:4.0f} s, {self.cpu_seconds[stage.name]:4.0f} s of CPU" + overrun(stage, self.cpu_seconds[stage.name])
        if not count.failed:
            print(f"== {stage.name:<10} {count.passed:4} passed  {took}{note}", flush=True)
            return
        self.broken.append(stage.name)
        self.stopped |= stage.essential
        print(f"== {stage.name:<10} {count.passed:4} passed, {count.failed} FAILED  {took}  ({os.path.relpath(self.log_of(stage))})")
        print("".join("    " + line + "\n" for line in excerpt(log)), end="", flush=True)

    def resume(self, chosen: Sequence[Stage]) -> list[Stage]:
        """Counts the stages that have passed, and returns the others."""
        rest = []
        for stage in chosen:
            tests = self.record.passed(stage.name) if self.record else None
            if tests is None:
                rest.append(stage)
            else:
                self.total += Count(tests)
                print(f"== {stage.name:<10} {tests:4} passed earlier on this commit", flush=True)
        return rest

    def all(self, chosen: Sequence[Stage]) -> None:
        waiting = list(chosen)
        running: dict[concurrent.futures.Future[tuple[Count, float]], Stage] = {}
        with concurrent.futures.ThreadPoolExecutor(sum(SLOTS.values())) as pool:
            while running or (waiting and not self.stopped):
                for stage in list(waiting):
                    if not self.stopped and may_start(stage, waiting, list(running.values())):
                        waiting.remove(stage)
                        running[pool.submit(self.stage, stage)] = stage
                for ended in concurrent.futures.wait(running, DISK_LOOK_SECONDS, concurrent.futures.FIRST_COMPLETED).done:
                    self.report(running.pop(ended), *ended.result())
                self.disk_peak = max(self.disk_peak, shutil.disk_usage(self.logs).used)


def phases_of(names: Sequence[str], acceptance: bool, kodo: bool = False, kodo_source: bool = False) -> list[Sequence[Stage]]:
    """What the command line asks for. A phase starts when the one before it has ended."""
    if list(names) == ["gate"]:
        profile = (stages.KODO,) * kodo + (stages.KODO_REPLAY,) * (kodo and kodo_source) + (stages.KODO_K8S,) * (kodo and acceptance)
        return [stages.SUITE, (stages.K8S_ACCEPTANCE if acceptance else ()) + profile + stages.GATE]
    optional = (stages.UNIT_QUICK, *stages.K8S_ACCEPTANCE, stages.KODO, stages.KODO_REPLAY, stages.KODO_K8S)
    known = {stage.name: stage for stage in stages.SUITE + optional + stages.GATE}
    suite = tuple(stage.name for stage in stages.SUITE)
    rest = ("build", *(name for name in suite if name not in stages.DEFAULT))
    groups = {"quick": stages.QUICK, "all": suite, "rest": rest, "setup": (), "probes": ("sim",)}
    wanted = {each for name in names or stages.DEFAULT for each in groups.get(name, (name,))}
    for name in sorted(wanted - known.keys()):
        sys.exit(f"Error: there is no stage \"{name}\". The stages are: {' '.join(known)}. `quick` stands for: {' '.join(stages.QUICK)}. "
                 "`all` is the whole suite.")
    return [tuple(known[name] for name in known if name in wanted)]


def part_of_gate(run: Run, phases: list[Sequence[Stage]], words: Sequence[str]) -> list[Sequence[Stage]]:
    """Applies the arguments of scripts/release-gate.sh."""
    known, names = [stage.name for phase in phases for stage in phase], set(words) - {"--resume"}
    for name in sorted(names.difference(known)):
        sys.exit(f"Error: this gate has no stage \"{name}\". It takes --resume and these stages: {' '.join(known)}")
    if words and not (run.record and run.record.commit):
        sys.exit("Error: the gate runs in parts only on a commit, and `git status` shows changes")
    if names:
        phases = [[stage for stage in phase if stage.name in names] for phase in phases]
    return [run.resume(phase) if "--resume" in words else phase for phase in phases]


def impossible(chosen: Sequence[Stage], may_skip: bool) -> list[Stage]:
    """Names the stages that this machine cannot run. Unless they may be skipped, that ends the run."""
    by_obstacle = collections.defaultdict(list)
    for stage in chosen:
        if obstacle := machine.obstacle(stage.needs):
            by_obstacle[obstacle].append(stage)
    lines = [f"{' '.join(stage.name for stage in group)}: {obstacle}" for obstacle, group in by_obstacle.items()]
    if lines and not may_skip:
        sys.exit("\n".join("Error: cannot run " + line for line in lines))
    print("".join(f"== skipping {line}\n" for line in lines), end="", flush=True)
    return [stage for group in by_obstacle.values() for stage in group]


def set_up(chosen: Sequence[Stage]) -> bool:
    """Installs for all stages at once. A stage has no terminal, so only here can sudo ask for its password."""
    groups = {need for stage in chosen for need in stage.needs.split()} - machine.CONDITIONS.keys()
    return subprocess.run([ROOT / "scripts" / "setup", "test", *sorted(groups)]).returncode == 0


def main() -> int:
    gate = sys.argv[1:2] == ["gate"]
    acceptance = gate and os.environ.get("K8S_ACCEPTANCE") == "1"
    kodo, kodo_source = gate and os.environ.get("KODO_ACCEPTANCE") == "1", bool(os.environ.get("KODO_SOURCE_DIR"))
    phases = phases_of(["gate"] if gate else sys.argv[1:], acceptance, kodo, kodo_source)
    # Every run records its stages, so a resumed gate does not repeat what .ci/run has passed on this commit.
    record = Record(ROOT, ROOT / "build" / "gate")
    run, began = Run(ROOT / "build" / "test", record), time.monotonic()
    whole = [stage.name for phase in phases for stage in phase]
    if gate:
        phases = part_of_gate(run, phases, sys.argv[2:])
    chosen = [stage for phase in phases for stage in phase] + list(stages.SUITE if "setup" in sys.argv[1:] else ())
    skipped = impossible(chosen, may_skip=sys.argv[1:] in (["all"], ["rest"], ["setup"]) and not os.environ.get("CI"))
    phases = [[stage for stage in phase if stage not in skipped] for phase in phases]
    run.total += Count(skipped=len(skipped))
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    if not set_up([stage for stage in chosen if stage not in skipped]):
        print(Count(failed=1))
        return 1
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, run.interrupt)
    for phase in phases:
        if phase and not run.stopped:
            print("== stages: " + " ".join(stage.name for stage in phase), flush=True)
            run.all(phase)
            print(f"== {minutes(time.monotonic() - began)} so far, {run.total.passed} tests passed, "
                  f"{(run.disk_peak - run.disk_before) / 1e9:.1f} GB of disk added at the peak", flush=True)
    if set(stages.DEFAULT) <= run.cpu_seconds.keys() and not os.environ.get("SIM_SECONDS"):
        print(seeds.digest_line())
    if not sys.argv[1:]:
        print("== Left out: the linters, the other clients, clusters, real volumes, the browser and the chart.\n"
              "   `scripts/test all` adds: "
              + " ".join(stage.name for stage in stages.SUITE if stage.name not in stages.DEFAULT))
    if acceptance and run.total.skipped:
        print("FAIL K8S_ACCEPTANCE=1 permits no skipped test")
        run.total += Count(failed=1)
    if gate and run.timing_reports:
        print("FAIL the gate permits no broken timing rule")
        run.total += Count(failed=len(run.timing_reports))
    if kodo and not kodo_source:
        print("NOT RUN the replay of Kodo's own source: KODO_SOURCE_DIR is not set")
    if run.stopped and not run.total.failed:
        print("FAIL the run was interrupted")
        run.total += Count(failed=1)
    if gate and record.commit:
        left = " ".join(name for name in whole if record.passed(name) is None)
        print(f"== {record.commit[:8]} " + (f"has yet to pass: {left}" if left else "has passed every stage of the gate"))
    print(f"== {sum(run.cpu_seconds.values()):.0f} s of CPU in these stages")
    print("\nfailed: " + " ".join(run.broken) if run.broken else "")
    print(*run.timing_reports, run.total, sep="\n")
    return 1 if run.total.failed else 0


if __name__ == "__main__":
    sys.exit(main())
