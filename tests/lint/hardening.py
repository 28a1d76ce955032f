"""The programs of an optimised build have the protections of cmake/hardening.cmake, and no unoptimised object.

    python3 -m tests.lint.hardening build/release
"""
import json, os, pathlib, re, subprocess, sys
from collections.abc import Iterator

from tests.support.report import Report

# What each protection leaves in the output of readelf, also for a stripped program.
MARKS = {
    "PIE": r"\(FLAGS_1\).* PIE\b",
    "RELRO": r"GNU_RELRO",
    "immediate binding": r"\(FLAGS_1\).* NOW\b",
    "a stack that is not executable": r"GNU_STACK.* RW ",
    "the stack protector": r" __stack_chk_fail\b",
}


def readelf(program: pathlib.Path) -> str:
    return subprocess.check_output(["readelf", "--wide", "--segments", "--dynamic", "--dyn-syms", program], text=True,
                                   env=os.environ | {"LC_ALL": "C"})


def missing_flags(command: str) -> Iterator[str]:
    """One protected object is enough to leave a mark, and stack clash protection leaves none, so the commands are read too."""
    words = command.split()
    yield from (flag for flag in ("-fstack-protector-strong", "-fstack-clash-protection") if flag not in words)
    fortify = [word for word in words if "_FORTIFY_SOURCE" in word]
    if not (fortify and fortify[-1].endswith(("=2", "=3"))):
        yield "_FORTIFY_SOURCE"


def is_optimised(command: str) -> bool:
    """The linker keeps one copy of each inline function, so a single -O0 object can slow down std::string for a whole program."""
    levels = [word for word in command.split() if word.startswith("-O")]
    return bool(levels) and levels[-1] not in ("-O0", "-Og")


def main(build: pathlib.Path) -> None:
    report = Report()
    for program in sorted(build.glob("bin/rustqueue*")):
        elf = readelf(program)
        report.check(f"{program} is hardened", (f"it lacks {name}" for name, mark in MARKS.items() if not re.search(mark, elf)))
    # A small program may have no call that needs a check at run time.
    fortified = re.search(r" __\w+_chk\b", readelf(build / "bin/rustqueued"))
    report.check("the Broker calls glibc's checked functions", [] if fortified else ["it calls none"])
    units = json.loads((build / "compile_commands.json").read_text())
    report.check("every file is compiled with the protections",
                 (f"{unit['file']} lacks {flag}" for unit in units for flag in missing_flags(unit["command"])))
    report.check("every file is optimised", (f"{unit['file']} is not" for unit in units if not is_optimised(unit["command"])))
    report.end()


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
