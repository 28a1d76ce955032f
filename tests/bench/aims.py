"""Every speed aim of the Broker as a ratio in one run, within five minutes on an idle machine.

    python3 -m tests.bench.aims [--baseline BIN] [--rounds 3] [--scale 1.0]

The works are those of run.py and mixed.py; those that publish message by message are shorter here. Each ratio is taken within a round, and its median is set against the aim.
With --baseline every work of run.py and `mixed` also run against that build: rates, or at a fixed rate the median latency, may be 5 % worse, which is less than
two runs of one build differ. The exit status is 1 when a run failed or missed messages; a missed aim only stands in the table.
"""
import argparse, copy, os, statistics, sys, tempfile

from tests.bench import host, mixed, run

OURS = "rustqueued"
FLOOR_WORKS = ("sub", "sub-100", "fan")
DISTURBED_WORKS = ("sub-delayed", "sub-late")
NOISE = 0.05
PACED_SECONDS, MIXED_SECONDS, PUB_DIVISOR = 1, 5, 4


def shortened(work):
    """Works that wait for each publish take several times as long as the others."""
    work = copy.copy(work)
    work.load = list(work.load)
    if "--secs" in work.load:
        work.load[work.load.index("--secs") + 1] = str(PACED_SECONDS)
    elif work.load[0] == "pub":
        work.load[work.load.index("--count") + 1] //= PUB_DIVISOR
    return work


def ratios(results, ours, theirs, key=run.RATE):
    return [a[key] / b[key] for a, b in zip(results[ours], results[theirs]) if a.get(key) and b.get(key)]


def row(what, values, at_least=None, at_most=None):
    """A ratio without values is that of a Channel that stopped."""
    middle = statistics.median(values) if values else None
    met = middle is not None and (middle >= at_least if at_most is None else middle <= at_most)
    return [what, run.spread(values, 2), "at least %g" % at_least if at_most is None else "at most %g" % at_most, "met" if met else "MISSED"]


def over_baseline(results, work):
    pair = (work.name, OURS), (work.name, "baseline")
    if "--secs" not in work.load:
        return row(work.what + ": rate over the baseline", ratios(results, *pair), at_least=1 - NOISE)
    key = run.DELIVERY[0] if work.load[0] == "e2e" else run.ACK[0]
    return row(work.what + ": p50 latency over the baseline", ratios(results, *pair, key), at_most=1 + NOISE)


def table(results, mixed_results):
    works = {work.name: work for work in run.WORK}
    rows = [row(works[name].what + ": rate over the undisturbed one", ratios(results, (name, OURS), ("sub", OURS)), at_least=0.9) for name in DISTURBED_WORKS]
    rows += [row(works[name].what + ": rate over floor-fin", ratios(results, (name, OURS), (name, "floor-fin")), at_least=0.75) for name in FLOOR_WORKS]
    rows.append(row("mixed: CPU over nsqd", mixed.ratios(mixed_results, "nsqd", mixed.CPU), at_most=1))
    rows.append(row("mixed: p99 delivery latency over nsqd", mixed.ratios(mixed_results, "nsqd", mixed.P99), at_most=0.2))
    if "baseline" in mixed_results:
        rows.append(row("mixed: CPU over the baseline", mixed.ratios(mixed_results, "baseline", mixed.CPU), at_most=1 + NOISE))
        rows += [over_baseline(results, work) for work in run.WORK if (work.name, "baseline") in results]
    return run.lines(["ratio", "median (lowest to highest)", "aim", ""], rows)


def servers_of(work, args):
    """The baseline skips the delayed message, behind which older builds stop."""
    return [OURS] + (["baseline"] if args.baseline and not work.delayed else []) + (["floor-fin"] if work.name in FLOOR_WORKS else [])


def main():
    parser = argparse.ArgumentParser(prog="scripts/bench aims", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=str(run.ROOT / "build" / "release" / "bin" / "rustqueued"))
    parser.add_argument("--baseline", help="another build of rustqueued")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--scale", type=float, default=1.0, help="of the message counts of run.py")
    parser.add_argument("--dir", default=str(run.OUT), help="where data directories are made (%(default)s)")
    args = parser.parse_args()
    mixed_args = mixed.arguments(["--server", args.server, "--rounds", str(args.rounds), "--seconds", str(MIXED_SECONDS), "--delay", "1", "--dir", args.dir,
                                  *(["--baseline", args.baseline] if args.baseline else [])])
    host.end_on_signals()
    host.refuse_memory(args.dir)
    os.makedirs(args.dir, exist_ok=True)
    run.build([])
    mixed.build(mixed_args.servers)
    works = [shortened(work) for work in run.WORK if args.baseline or work.name in FLOOR_WORKS + DISTURBED_WORKS]
    with tempfile.TemporaryDirectory(prefix="aims-", dir=args.dir) as directory:
        results = run.measure_all(works, lambda work: servers_of(work, args), args, directory)
    mixed_results = mixed.measure_all(mixed_args.servers, mixed_args)
    print("%s; %d rounds, scale %g\n\n%s\n\n%s" % (run.machine(args.dir), args.rounds, args.scale, table(results, mixed_results), mixed.tables(mixed_results)))
    if failed := run.failures(results):
        sys.exit("Error: failed or lost messages: %s" % ", ".join(failed))


if __name__ == "__main__":
    main()
