"""Times publishes with unique IDs through each client library, beside plain ones, BullMQ's `deduplication` and River's unique jobs.

Every job has a new ID, and every system has fsync on. The servers and the loads are those of libraries.py, but the Topics have a
home, so plain publishes pay for their request IDs. `released` is the last release's library, which sends none. Python has no such
peer. The systems take turns, and a ratio is the median of the rounds' ratios. The exit status is 3 if a goal is missed.
"""
import argparse, contextlib, statistics, sys
from pathlib import Path

from tests.bench import host
from tests.bench.libraries import Case, Servers, build_loads
from tests.bench.rig import MISSED, Goal, show
from tests.support import ROOT

TOPICS = '[[topics]]\nname = "jobs-*"\nhome = 1\nunique_seconds = "1h"\n'
PEERS = {"python": [], "node": ["bullmq"], "go": ["river"]}
JOBS = 15_000


def compare(servers: Servers, command: list[str], language: str, callers: int, options: argparse.Namespace) -> list[Goal]:
    plain = Case("publish", callers, JOBS)
    unique = plain._replace(unique=True)
    loads = {"unique": (unique, "ours"), "plain": (plain, "ours"), "released": (plain, "released"),
             **{peer: (unique, peer) for peer in PEERS[language]}}
    rounds = [{name: servers.rate(command, *loads[name], options.scale) for name in list(loads)[::-1 if number % 2 else 1]}
              for number in range(options.rounds)]
    case = f"{language}, {callers} callers"
    show(case, {name: statistics.median(each[name] for each in rounds) for name in loads})

    def goal(name: str, other: str, least: float) -> Goal:
        return Goal(f"{case}: {name}, of {other}", statistics.median(each[name] / each[other] for each in rounds), least, True)
    return [goal("unique", "plain", 0.8), goal("plain", "released", 0.97), *(goal("unique", peer, 2) for peer in PEERS[language])]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--language", choices=PEERS, action="append")
    parser.add_argument("--callers", type=int, action="append", help="how many publish at once (64 and 256)")
    parser.add_argument("--programs", type=lambda path: Path(path).absolute(), default=ROOT / "build/release/bin")
    parser.add_argument("--scale", type=float, default=1, help="of the counts of jobs")
    parser.add_argument("--rounds", type=int, default=5)
    options, met = parser.parse_args(), True
    if not 0.01 <= options.scale <= 10 or options.rounds < 1 or not all(1 <= each <= 1000 for each in options.callers or ()):
        parser.error("--scale is from 0.01 to 10, --callers from 1 to 1000, and --rounds at least 1")
    host.end_on_signals()
    commands = build_loads()
    for language in options.language or PEERS:
        with contextlib.ExitStack() as stack:
            servers = Servers(stack, options.programs, TOPICS)
            for callers in options.callers or (64, 256):
                for goal in compare(servers, commands[language], language, callers, options):
                    print(goal, flush=True)
                    met &= goal.met
    return 0 if met else MISSED


if __name__ == "__main__":
    sys.exit(main())
