"""Runs the seeds of seeds.py for scripts/sim. The number of cores decides only how long that takes."""
import argparse
import concurrent.futures
import os
import re
import subprocess
import sys

import reach
import seeds

PIECES = 8  # of each simulation's seeds, so that many cores can share them
TIMING = re.compile(r"^seed \d+: TIMING: ([^\n]*).*?^replay: ([^\n]*)", re.M | re.S)


def simulate(program: str, arguments: list[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run([program, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          errors="replace")


def runs_of(args: argparse.Namespace) -> dict[str, list[list[str]]]:
    """The command lines of each simulation."""
    rows = [line.split() for line in simulate(args.program, ["--list"]).stdout.splitlines()[1:]]
    if [seeds.Seeds(row[0], 1, int(row[2])) for row in rows] != seeds.sample():
        sys.exit("Error: seeds.py does not read from sim/table/simulations.cc what rustqueue-sim --list prints")
    first, runs = seeds.first_fresh(args.commit_seed), {}
    for (name, share, _, *flags), own in zip(rows, seeds.fresh(args.commit_seed) if args.fresh else seeds.sample()):
        if args.seconds:
            seconds = max(1, args.seconds * int(share) // sum(int(row[1]) for row in rows))
            runs[name] = [[*flags, "--seed", str(first + job * 1_000_000), "--seconds", str(seconds)] for job in range(args.jobs)]
        else:
            runs[name] = [[*flags, "--probes", "--seeds", piece.span] for piece in own.pieces(PIECES)]
    walk = ["--operator", "--seeds", f"{first}..{first}", "--set", f"walk={os.environ.get('SIM_WALK') or 10000} nodes=3"]
    return {"walk": [walk], **runs} if args.fresh or args.seconds else runs


def judge_simulation(name: str, results: list[subprocess.CompletedProcess[str]]) -> bool:
    failed = [each for each in results if each.returncode != 0]
    sums = re.findall(r"^(\d+) seeds \(.*?\) in ([\d.]+) s", "".join(each.stdout for each in results), re.M)
    print("FAIL" if failed else "ok  ", f"{name}: {sum(int(count) for count, _ in sums)} seeds,",
          f"{sum(float(seconds) for _, seconds in sums):.0f} s of CPU", flush=True)
    for each in failed:
        lines = [line for line in each.stdout.splitlines() if not reach.LINE.match(line)]
        print(f"    exit status {each.returncode} of {' '.join(each.args)}", *lines[:10], *lines[10:][-50:], sep="\n    ")
    for failure, replay in TIMING.findall("".join(each.stdout for each in results)):
        print(f"TIMING {failure[:200]} (replay: {replay})")
    return not failed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--jobs", type=int, required=True)
    parser.add_argument("--commit-seed", type=int, required=True)
    parser.add_argument("--fresh", action="store_true")
    parser.add_argument("--report-timing", action="store_true")
    parser.add_argument("--seconds", type=int, default=os.environ.get("SIM_SECONDS") or 0)
    args = parser.parse_args()
    pool = concurrent.futures.ThreadPoolExecutor(args.jobs)
    common = ["--report-timing"] if args.report_timing else []
    try:
        started = {name: [pool.submit(simulate, args.program, run + common) for run in runs] for name, runs in runs_of(args).items()}
        verdicts = [judge_simulation(name, [run.result() for run in runs]) for name, runs in started.items()]
    finally:
        pool.shutdown(cancel_futures=True)
    if all(verdicts) and not (args.fresh or args.seconds):
        verdicts.append(reach.judge({name: "".join(run.result().stdout for run in runs) for name, runs in started.items()}))
    print(f"{verdicts.count(True)} passed, {verdicts.count(False)} failed")
    return int(not all(verdicts))


if __name__ == "__main__":
    sys.exit(main())
