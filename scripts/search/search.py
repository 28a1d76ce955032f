"""Runs fresh seeds of every simulation, continues where the last search stopped, and records each seed that fails.

The exit status is 0 if no seed of this run failed, 1 if one did, 2 if the search could not go on, and 130 after an interruption.
"""
import argparse
import dataclasses
import math
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys
import time

from state import SearchError, State, locked
from trial import Trial

ROOT = pathlib.Path(__file__).resolve().parents[2]
STOP_SIGNALS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}
WRONG_USE = 2  # the simulator's exit status
FAILURES_MAX = 100  # A commit that breaks every seed must not fill the disk.


@dataclasses.dataclass(frozen=True)
class Simulation:
    options: tuple[str, ...]
    share: int  # of the time


def simulations_of(program: pathlib.Path) -> dict[str, Simulation]:
    listed = subprocess.run([program, "--list"], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    rows = [line.split() for line in listed.stdout.splitlines()[1:]]
    if listed.returncode != 0 or not rows:
        raise SearchError("the simulator does not answer --list with its simulations")
    return {name: Simulation(tuple(options), int(share)) for name, share, _, *options in rows}


def commit() -> str:
    def git(*words: str) -> str:
        return subprocess.run(["git", "-C", str(ROOT), *words], capture_output=True, text=True).stdout.strip()

    head = git("rev-parse", "HEAD") if shutil.which("git") else ""
    if not head:
        return "unknown"
    return head + (" with uncommitted changes" if git("status", "--porcelain") else "")


class Search:
    def __init__(self, args: argparse.Namespace, program: pathlib.Path) -> None:
        self.args, self.program, self.commit = args, program, commit()
        self.simulations = simulations_of(program)
        if unknown := [name for name in args.only or () if name not in self.simulations]:
            raise SearchError(f'no simulation "{unknown[0]}"; there are: {", ".join(self.simulations)}')
        self.state = State(args.state, args.first_seed)
        self.seconds = dict.fromkeys(args.only or self.simulations, 0.0)
        self.seeds = dict.fromkeys(self.seconds, 0)
        self.running: list[Trial] = []
        self.failed = 0
        self.interrupted = False

    def run(self) -> None:
        """Seeds that are running when the time is up may finish. Otherwise a hang would never be recorded."""
        end = time.monotonic() + 60 * self.args.minutes
        try:
            while not self.interrupted:
                while len(self.running) < self.args.jobs and time.monotonic() < end and self.wants_another():
                    self.start()
                if not self.running:
                    return
                seconds = max(0.0, min(trial.deadline for trial in self.running) - time.monotonic())
                arrived = signal.sigtimedwait({signal.SIGCHLD, *STOP_SIGNALS}, seconds)
                self.interrupted = arrived is not None and arrived.si_signo in STOP_SIGNALS
                for trial in [trial for trial in self.running if trial.ended()]:
                    self.running.remove(trial)
                    self.judge(trial)
        finally:
            for trial in self.running:
                trial.kill()

    def wants_another(self) -> bool:
        return self.failed < FAILURES_MAX and sum(self.seeds.values()) + len(self.running) < (self.args.count or math.inf)

    def start(self) -> None:
        now = time.monotonic()

        def served(name: str) -> float:
            running = sum(now - trial.began for trial in self.running if trial.simulation == name)
            return (self.seconds[name] + running) / self.simulations[name].share

        name = min(self.seconds, key=served)
        options = [*self.simulations[name].options, *(("--plant", self.args.plant) if self.args.plant else ())]
        self.running.append(Trial(self.program, name, options, self.state.begin(name), self.args.hang_seconds))

    def judge(self, trial: Trial) -> None:
        output = trial.take_output()
        if -trial.process.returncode in STOP_SIGNALS:  # A terminal sends its signal to the simulators too.
            self.interrupted = True
            return
        if trial.process.returncode == WRONG_USE:
            raise SearchError(f"the {trial.simulation} simulation does not start: {output.strip().removeprefix('Error: ')}")
        if failure := trial.failure(output):
            replay = shlex.join(["scripts/sim", *trial.options, "--seed", str(trial.seed)])
            report = f"simulation: {trial.simulation}\nseed: {trial.seed}\ncommit: {self.commit}\nfailure: {failure}\nreplay: {replay}\n"
            path = self.state.record_failure(trial.simulation, trial.seed, f"{report}\n{output}")
            print(f"FAIL {trial.simulation} {trial.seed}: {failure}\n     replay: {replay}\n     report: {path}", flush=True)
            self.failed += 1
        self.state.finish(trial.simulation, trial.seed)
        self.seconds[trial.simulation] += time.monotonic() - trial.began
        self.seeds[trial.simulation] += 1

    def summarise(self) -> None:
        for name, seeds in self.seeds.items():
            ever = self.state.progress[name].tried if name in self.state.progress else 0
            print(f"{name:<13}{seeds:>7} seeds in {self.seconds[name]:>6.0f} s, {ever} in all searches")
        if recorded := len(list(self.state.failures.glob("*.txt"))):
            print(f"reports in {self.state.failures}: {recorded}")
        if self.failed >= FAILURES_MAX:
            print(f"stopped after {self.failed} failures")
        print(f"{sum(self.seeds.values()) - self.failed} passed, {self.failed} failed")


def above_zero(text: str) -> int:
    if not text.isdecimal() or not 0 < int(text) < 1 << 63:
        raise argparse.ArgumentTypeError(f'"{text}" is not a whole number from 1 to 2^63 - 1')
    return int(text)


def minutes(text: str) -> float:
    if not 0 < float(text) < math.inf:
        raise argparse.ArgumentTypeError(f'"{text}" is not a time above 0')
    return float(text)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/sim --search", description=__doc__)
    parser.add_argument("minutes", metavar="MINUTES", type=minutes, help="no seed starts after this time")
    parser.add_argument("--state", metavar="DIR", type=pathlib.Path, default=ROOT / "build/search",
                        help="the folder of the progress and the failures (build/search)")
    parser.add_argument("--only", metavar="NAME", nargs="+", help="some of the simulations of scripts/sim --list")
    parser.add_argument("--count", metavar="N", type=above_zero, help="stop after so many seeds")
    parser.add_argument("--jobs", metavar="N", type=above_zero, default=os.environ.get("JOBS") or len(os.sched_getaffinity(0)),
                        help="seeds at a time (one per core)")
    parser.add_argument("--hang-seconds", metavar="N", type=above_zero, default=300,
                        help="the CPU time after which a seed counts as a hang (300)")
    parser.add_argument("--first-seed", metavar="N", type=above_zero, help="where a new search begins (a random place)")
    parser.add_argument("--plant", metavar="BUG", help="enable a planted bug of the simulation that --only names")
    parser.add_argument("--program", metavar="PATH", type=pathlib.Path, default=ROOT / "build/dev/bin/rustqueue-sim",
                        help="the simulator (that of the dev build)")
    return parser.parse_args()


def main() -> int:
    args = arguments()
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGCHLD, *STOP_SIGNALS})
    if signal.getsignal(signal.SIGHUP) == signal.SIG_IGN:  # under nohup
        STOP_SIGNALS.remove(signal.SIGHUP)
    try:
        with locked(args.state):
            # A build during the search must not change the program that the recorded commit stands for.
            program = args.state.resolve() / "rustqueue-sim"
            program.unlink(missing_ok=True)
            shutil.copy(args.program, program)
            try:
                search = Search(args, program)
                search.run()
            finally:
                program.unlink()
    except (SearchError, OSError) as error:
        print(f"Error: {error}", file=sys.stderr)
        return 2
    search.summarise()
    return 1 if search.failed else 130 if search.interrupted else 0


if __name__ == "__main__":
    sys.exit(main())
