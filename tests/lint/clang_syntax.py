"""clang accepts the syntax of all that the fuzzers and scripts/hashes compile with it. Only the gate builds those.

    python3 -m tests.lint.clang_syntax BUILD_DIR     after a build of rq_base there
"""
import collections, concurrent.futures, os, sys

from tests.lint.common import cpp, findings
from tests.lint.units import Passed, flags_of, unit_of, write_unit
from tests.support import ROOT
from tests.support.report import Report

COMPILER = "clang++-22"


def sources():
    """Neither the simulator nor a fuzzer links io/real or a program's main()."""
    return [name for name in cpp("core", "io", "ledger", "sim", "services", "fuzz")
            if name.endswith(".cc") and not name.startswith("io/real/") and not name.endswith("/main.cc")]


def main():
    build, report, units = ROOT / sys.argv[1], Report(), collections.defaultdict(list)
    for name in sources():
        units[unit_of(name)].append(name)
    flags, folder = flags_of(build), build / "clang-syntax"
    passed = Passed(build, "clang-syntax", flags)

    def look(unit):
        name, members = unit
        return passed.findings(members, lambda: findings([COMPILER, "-fsyntax-only", "-w", "-fno-caret-diagnostics", *flags, "-xc++",
                                                          str(write_unit(folder, name, members))]))
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count() or 2))) as pool:
        found = pool.map(look, sorted(units.items(), key=lambda unit: -len(unit[1])))
        report.check(f"clang: {sum(map(len, units.values()))} sources, in {len(units)} units", (line for each in found for line in each))
    report.end()


if __name__ == "__main__":
    main()
