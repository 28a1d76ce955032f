"""Runs the commands `aims`, `http` and `mixed`, which releases documented, as the benchmarks that cover them."""
import argparse, shlex, subprocess, sys

from tests.bench import run
from tests.bench.rig import MISSED
from tests.support import ROOT
from tests.volume import device


def http(argv):
    parser = argparse.ArgumentParser(add_help=False)
    parser.add_argument("--count", type=int, default=run.HTTP_REQUESTS)
    args, rest = parser.parse_known_args(argv)
    return ["--only", ",".join(work.name for work in run.HTTP_WORK), "--servers", "rustqueued", "--rounds", "9",
            "--scale", str(args.count / run.HTTP_REQUESTS), *rest]


def mixed(argv):
    """It is a short `life`. A user who cannot make the volume for that gets the latency at a fixed rate."""
    if device.obstacle():
        command, unused = ["--only", "e2e-1000"], ("seconds", "rate")
    else:
        command = ["life", "--topics", "50", "--rate", "2000", "--seconds", "10", "--without-pynsq"]
        unused = ("rounds", "level", "dir")
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False, argument_default=argparse.SUPPRESS)
    for name in (*unused, "delay", "perf", "servers"):
        parser.add_argument("--" + name)
    parser.add_argument("--any-disk", action="store_true")
    args, rest = parser.parse_known_args(argv)
    plain = {"relaxed": "rustqueued", "nsqd-unbuffered": "nsqd"}
    servers = [plain.get(name, name) for name in vars(args).pop("servers", "rustqueued,nsqd").split(",")]
    if command[0] == "life" and any(word.startswith("--baseline") for word in rest):
        servers.append("baseline")
    for name in vars(args):
        print(f"== --{name.replace('_', '-')} has no effect", file=sys.stderr)
    return [*command, "--servers", ",".join(dict.fromkeys(servers)), *rest]


if __name__ == "__main__":
    line = ["scripts/bench", *{"aims": list, "http": http, "mixed": mixed}[sys.argv[1]](sys.argv[2:])]
    print(f"== `{sys.argv[1]}` runs: {shlex.join(line)}", file=sys.stderr)
    status = subprocess.run(line, cwd=ROOT).returncode
    sys.exit(0 if status == MISSED else status)  # None of the three fails for a missed goal.
