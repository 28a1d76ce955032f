"""Samples mechanical changes of the given sources, builds them once behind a switch, and reports which of them the seeds catch.

  caught      an oracle or a check failed, or the run crashed or hung
  survived    a seed's trace changed, and nothing failed
  no effect   seeds reached the change, and all traces stayed the same
  unreached   no seed reached it
"""
import argparse
import collections
import concurrent.futures
import dataclasses
import os
import random
import re
import subprocess
import sys
import tempfile
from collections.abc import Container, Mapping, Sequence

import scratch
import sites

SECONDS_PER_SHARE = 18
MEMORY_BYTES = 6 << 30


@dataclasses.dataclass(frozen=True)
class Outcome:
    arguments: tuple[str, ...]
    failed: bool
    trace: list[str]
    reached: set[int]
    seconds: float


def simulate(arguments: tuple[str, ...], mutant: int | None = None, seconds_max: float = 600) -> Outcome:
    limits = ("prlimit", f"--cpu={seconds_max:.0f}", f"--as={MEMORY_BYTES}", "--core=0")
    with tempfile.TemporaryFile("w+", errors="replace") as output:
        process = subprocess.Popen([*limits, scratch.SIMULATOR, "--hashes", *arguments], stdout=output, stderr=output,
                                   env=os.environ | ({} if mutant is None else {"RQ_MUTANT": str(mutant)}))
        _, process.returncode, usage = os.wait4(process.pid, 0)
        output.seek(0)
        text = output.read()
    return Outcome(arguments, process.returncode != 0, re.findall(r"^seed \d+ hash \w+", text, re.M),
                   set(map(int, re.findall(r"^reached (\d+)", text, re.M))), usage.ru_utime + usage.ru_stime)


def baseline(arguments: tuple[str, ...], first: int, seconds: float) -> list[tuple[float, Outcome]]:
    """Seeds without a mutation, each with the share of the time at which it ended."""
    runs: list[tuple[float, Outcome]] = []
    spent = 0.0
    while spent < seconds:
        seed = first + len(runs)
        outcome = simulate((*arguments, "--seeds", f"{seed}..{seed}"))
        if outcome.failed:
            print("Warning: this fails without a mutation: rustqueue-sim", *outcome.arguments, flush=True)
        spent += outcome.seconds
        runs.append((spent / seconds, outcome))
    return [run for run in runs if not run[1].failed]


def verdict_on(number: int, runs: Sequence[Outcome], seconds: float, seconds_without_effect: float) -> str:
    verdict, spent = "unreached", 0.0
    for healthy in (run for run in runs if number in run.reached):
        outcome = simulate(healthy.arguments, number, 10 + 20 * healthy.seconds)
        if outcome.failed:
            return "caught"
        verdict = "survived" if outcome.trace != healthy.trace or verdict == "survived" else "no effect"
        spent += outcome.seconds
        if spent >= seconds or (verdict == "no effect" and spent >= seconds_without_effect):
            break
    return verdict


def plant_sample(paths: Mapping[str, Container[int]], kind: str | None, count: int, seed: int) -> list[sites.Site]:
    texts = {path: (scratch.TREE / path).read_text() for path in paths}
    candidates = [site for path, text in texts.items() for site in sites.sites_of(path, text)
                  if site.line in paths[path] and kind in (None, site.kind)]
    if not candidates:
        sys.exit("Error: these sources have no such mutation; FILE:LINE must name the line in which a condition or a call begins")
    random.Random(seed).shuffle(candidates)
    sample: list[sites.Site] = []
    for site in candidates:
        if len(sample) < count and not any(map(site.overlaps, sample)):
            sample.append(site)
    sample.sort(key=lambda site: (site.path, site.begin))
    for path in {site.path for site in sample}:
        (scratch.TREE / path).write_text(sites.with_switches(texts[path], [each for each in enumerate(sample) if each[1].path == path]))
    print(f"{len(sample)} of {len(candidates)} mutations in {len(paths)} files, with --seed {seed}", flush=True)
    return sample


def seconds_by_simulation(text: str) -> dict[str, float]:
    shares = [part.strip().partition("=") for part in text.split(",")]
    if not all(name and seconds.isdecimal() for name, _, seconds in shares):
        raise argparse.ArgumentTypeError("must be NAME=SECONDS,... with the names of scripts/sim --list")
    return {name: float(seconds) for name, _, seconds in shares}


def seconds_by_arguments(wanted: dict[str, float] | None) -> dict[tuple[str, ...], float]:
    """The time of each simulation, by the arguments that select it."""
    listed = subprocess.run([scratch.SIMULATOR, "--list"], capture_output=True, text=True)
    if listed.returncode != 0:
        sys.exit("Error: the simulator of that commit has no --list; check the commit out, and use its own scripts/mutate")
    rows = {name: (tuple(arguments), int(share)) for name, share, _, *arguments in map(str.split, listed.stdout.splitlines()[1:])}
    if wanted is None:
        return {arguments: share * SECONDS_PER_SHARE for arguments, share in rows.values()}
    if not wanted.keys() <= rows.keys():
        sys.exit("Error: --simulations takes these names: " + " ".join(rows))
    return {rows[name][0]: seconds for name, seconds in wanted.items()}


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/mutate", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sources", nargs="+", help="folders, files or patterns, such as core/proxy or 'core/storage/write/committer*'; "
                        "FILE:LINE takes only the mutations that begin in that line")
    parser.add_argument("--kind", choices=("negated condition", "dropped condition", "dropped call", "off by one"), help="take only this kind")
    parser.add_argument("--count", type=int, default=50, help="mutations to sample (%(default)s)")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 20), help="decides the sample and the seeds (a new one)")
    parser.add_argument("--simulations", type=seconds_by_simulation, metavar="NAME=SECONDS,...",
                        help="CPU seconds of each (all of scripts/sim --list, 18 for each share)")
    parser.add_argument("--give-up", type=float, default=float("inf"), metavar="SECONDS", help="CPU time for one mutation at most")
    parser.add_argument("--no-effect-after", type=float, default=float("inf"), metavar="SECONDS",
                        help="the same for a mutation that has changed no trace so far")
    parser.add_argument("--commit", default="HEAD", help="the code to measure; uncommitted changes are never part of it (%(default)s)")
    parser.add_argument("--coverage", action="store_true", help="mutate nothing, and report the lines that the seeds reach")
    args = parser.parse_args()
    scratch.check_out(args.commit)
    lines_of = scratch.sources(args.sources)
    paths = list(lines_of)
    if args.coverage:
        scratch.count_lines_of(paths)
    sample = [] if args.coverage else plant_sample(lines_of, args.kind, args.count, args.seed)
    scratch.build(paths if args.coverage else sorted({site.path for site in sample}))
    seconds = seconds_by_arguments(args.simulations)
    counts: collections.Counter[str] = collections.Counter()
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", 2))) as pool:
        baselines = pool.map(lambda arguments: baseline(arguments, (args.seed << 16) + 1, seconds[arguments]), seconds)
        # The simulations take turns, so that each has had its share whenever a mutation's time is up.
        runs = [run for _, run in sorted((each for one in baselines for each in one), key=lambda each: each[0])]
        print(f"{len(runs)} seeds pass without a mutation", flush=True)
        verdicts = pool.map(lambda number: verdict_on(number, runs, args.give_up, args.no_effect_after), range(len(sample)))
        for number, verdict in enumerate(verdicts):
            counts[verdict] += 1
            print(f"{verdict:9} {number:3} {sample[number]}", flush=True)
    for folder, lines in scratch.covered_lines(paths).items():
        print(f"{folder}: {sum(lines)} of {len(lines)} lines, {100 * sum(lines) / len(lines):.1f} %")
    if sample:
        print(", ".join(f"{counts[verdict]} {verdict}" for verdict in ("caught", "survived", "no effect", "unreached")))
        print(f"To look at one: RQ_MUTANT=NUMBER {scratch.SIMULATOR.relative_to(scratch.ROOT)} --seeds 1..100")


if __name__ == "__main__":
    main()
