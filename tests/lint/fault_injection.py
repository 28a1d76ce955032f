"""No program that ships contains a planted bug, a forced rare path or a crash point.

    python3 -m tests.lint.fault_injection build/release/bin --control build/dev/bin

The names are read from sim/plants and the sources, and searched for in the binaries. The control has them all, which shows that the search finds them.
"""
import argparse, pathlib, re

from scripts.plants import catalogue
from tests.lint.common import cpp, text
from tests.support.report import Report

MARK, CRASH_POINT, WORKER, SIMULATOR = "built with RQ_FAULT_INJECTION", "RQ_CRASH_AT", "rustqueued-crash", "rustqueue-sim"
SHIPPED = ("rustqueued", "rustqueue-discovery", "rustqueue-proxy", "rustqueue-console", "rustqueue-operator", "rustqueuectl", "rustqueue-bench",
           "rustqueue-ledger")


def injected(*tops):
    """The string literals in the calls of buggify()."""
    calls = (call for name in cpp(*tops) for call in re.findall(r"\bbuggify\(((?:[^()]|\([^()]*\))*)\)", text(name)))
    return {name for call in calls for name in re.findall(r'"([^"]+)"', call)}


def found_in(program, names):
    content = program.read_bytes()
    return sorted(name for name in names if name.encode() + b"\0" in content)


parser = argparse.ArgumentParser(usage=__doc__)
parser.add_argument("programs", type=pathlib.Path)
parser.add_argument("--control", type=pathlib.Path, required=True)
args = parser.parse_args()
report = Report()

simulated = injected("core") | {bug.name for bug in catalogue.read()} | {MARK}
present = (found_in(args.control / program, simulated) for program in (SIMULATOR, "rustqueuectl"))  # The simulator does not link core/ctl.
report.check("the programs of the tests have all %d names of core/" % len(simulated),
             sorted(simulated.difference(*present)) if len(simulated) > 1 else ["no name was read"])
report.check("the worker of tests/kill has crash points", [] if found_in(args.control / WORKER, [CRASH_POINT]) else [WORKER])
report.check("no other program of the tests has crash points",
             (str(p) for p in sorted(args.control.iterdir()) if p.name != WORKER and found_in(p, [CRASH_POINT])))
forbidden = simulated | injected("io", "bench", "ledger", "services") | {CRASH_POINT}
for name in SHIPPED:
    report.check("%s has no fault injection" % (args.programs / name), found_in(args.programs / name, forbidden))
report.end()
