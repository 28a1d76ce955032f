#!/usr/bin/env python3
"""Holds this tree to its two promises to a released commit: stored data opens whole, and what was written against it keeps working.

    run.py COMMIT [--released FOLDER] [--programs build/dev/bin] [--only NAME...]

scripts/upgrade builds both versions and runs this for every release. tests/cluster/steady.py runs a cluster of mixed versions.
"""
import argparse, pathlib, sys, tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "fixtures"))
import check, interfaces, stored_data
from versions import ROOT, Versions

CHECKS = {each.__name__: each for each in (stored_data.data_directories, stored_data.directories_of_seeds, stored_data.level_3_is_refused,
                                           interfaces.flags, interfaces.configuration, interfaces.routes_and_metrics, interfaces.chart)}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("commit")
    parser.add_argument("--released", type=pathlib.Path, help="the programs of that commit (build/released/COMMIT)")
    parser.add_argument("--programs", type=pathlib.Path, default=ROOT / "build" / "dev" / "bin")
    parser.add_argument("--only", nargs="+", choices=CHECKS, default=list(CHECKS))
    args = parser.parse_args()
    programs = args.programs.resolve()
    versions = Versions(args.commit, (args.released or ROOT / "build" / "released" / args.commit).resolve(), programs, programs / "rustqueue-sim")
    names = [name for name in args.only if name != "chart" or versions.had("rustqueue-operator")]
    names = [name for name in names if name != "level_3_is_refused" or 3 not in versions.levels]
    failed = 0
    for name in names:
        with tempfile.TemporaryDirectory(prefix="rustqueue-upgrade-") as folder:
            try:
                CHECKS[name](versions, pathlib.Path(folder))
                print("ok   %s: %s" % (args.commit, name), flush=True)
            except (AssertionError, check.Mismatch) as error:
                failed += 1
                print("FAIL %s: %s: %s" % (args.commit, name, error), flush=True)
    print("%d passed, %d failed" % (len(names) - failed, failed))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
