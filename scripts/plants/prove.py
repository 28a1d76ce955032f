"""Shows that the simulations catch the planted bugs: a seed fails in the expected way, and the same seed passes without the bug."""
import argparse
import concurrent.futures
import functools
import os
import re
import subprocess
import sys

import catalogue
import sample

SEED_CPU_SECONDS = 600


@functools.cache
def arguments_of(program: str, simulation: str) -> list[str]:
    for name, _, _, *arguments in map(str.split, subprocess.check_output([program, "--list"], text=True).splitlines()[1:]):
        if name == simulation:
            return arguments
    raise ValueError("rustqueue-sim --list has no such simulation")


@functools.cache  # Many bugs share the seed and the plan of their run without the bug.
def failure_of(program: str, simulation: str, seed: int, *options: str) -> str:
    """What the seed has found, or nothing if it passes."""
    command = ["prlimit", f"--cpu={SEED_CPU_SECONDS}", "--core=0", program, *arguments_of(program, simulation),
               "--seeds", f"{seed}..{seed}", *options]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")
    if done.returncode == 0:
        return ""
    if done.returncode == 2:
        raise ValueError(done.stdout.strip())
    found = re.search(r"^seed \d+: (?:FAILED: )?(.+)", done.stdout, re.M)
    if found and "FAILED: " in found[0] and not re.search(r"^rule: .*^virtual time: ", done.stdout, re.M | re.S):
        raise ValueError(f"seed {seed} fails without naming its rule and its time: {found[1]}")
    return found[1] if found else f"exit status {done.returncode}"


def prove(program: str, bug: catalogue.Bug, catch: catalogue.Catch) -> tuple[bool, str]:
    instead = ""
    for attempt in range(catch.seeds_max):
        # The search wraps around, so an outdated seed costs only time.
        seed = (catch.seed - 1 + attempt) % catch.seeds_max + 1
        try:
            failure = failure_of(program, catch.simulation, seed, "--plant", bug.name)
        except ValueError as error:
            return False, str(error)
        if failure and re.search(catch.failure, failure):
            if healthy := failure_of(program, catch.simulation, seed, "--set", catch.plan):
                return False, f"seed {seed} also fails without the bug: {healthy}"
            return True, f"seed {seed}: {failure}"
        if failure and not instead:
            instead = f", but seed {seed} fails with: {failure}"
    return False, f"none of {catch.seeds_max} seeds fails with /{catch.failure}/{instead}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bugs", nargs="*", metavar="BUG", help="names from sim/plants (all)")
    parser.add_argument("--program", default=str(catalogue.ROOT / "build/dev/bin/rustqueue-sim"))
    parser.add_argument("--sample", type=int, metavar="SEED", help="only those that recent changes affect, and a tenth of the rest")
    args = parser.parse_args()
    bugs = catalogue.read() if args.sample is None else sample.for_this_commit(catalogue.read(), args.sample)
    trials = [(bug, catch) for bug in bugs for catch in bug.catches if not args.bugs or bug.name in args.bugs]
    if unknown := set(args.bugs) - {bug.name for bug, _ in trials}:
        parser.error("the catalogue names no simulation for " + ", ".join(sorted(unknown)))
    if not os.access(args.program, os.X_OK):
        parser.error(f"{args.program} is not built")
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", 2))) as pool:
        for (bug, catch), (caught, detail) in zip(trials, pool.map(lambda trial: prove(args.program, *trial), trials)):
            failed += not caught
            print("ok  " if caught else "FAIL", f"{bug.name} ({catch.simulation}): {detail}", flush=True)
    print(f"{len(trials) - failed} passed, {failed} failed")
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
