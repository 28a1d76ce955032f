"""The usual linters on every file that is not in released_files.txt, the files of the first release, which stay as they are.

    python3 -m tests.lint.new_files             what takes a second or two: shellcheck, ruff, and mypy for tests/support and for Python outside tests/
    python3 -m tests.lint.new_files BUILD_DIR   the rest: clang-tidy with that build's compile_commands.json, and go vet

The list has each file under its present path. Whoever moves such a file changes its line, and nobody adds one.
"""
import collections, concurrent.futures, json, os, pathlib, re, sys

from tests.lint.common import cpp, findings, text, tracked
from tests.lint.units import INCLUDE, Passed, flags_of, unit_of, write_unit
from tests.support import ROOT, modules
from tests.support.report import Report

HERE = pathlib.Path(__file__).resolve().parent
RELEASED = set(text("tests/lint/released_files.txt").split())


def new_files():
    return [n for n in tracked() if n not in RELEASED and not n.startswith(("tests/fixtures/v7/", "fuzz/corpus/"))]


def is_shell(name):
    return name.endswith(".sh") or not pathlib.PurePath(name).suffix and re.match(r"#!.*\b(ba)?sh\b", text(name)) is not None


class Tidy:
    """clang-tidy, .clang-tidy being its list of checks."""

    def __init__(self, build, new):
        self.new, self.folder, self.flags = new, build / "tidy", flags_of(build)
        self.pch = self.folder / "libraries.pch"
        self.passed = Passed(build, "clang-tidy", [*self.flags, text(".clang-tidy")])
        self.filter = json.dumps([{"name": str(ROOT / n)} for n in new])

    def precompile(self):
        """Most units are small, and would spend half of their time on the libraries' headers."""
        headers = re.findall(r"^#include <.*>$", (self.folder.parent / "CMakeFiles/cases_base.dir/cmake_pch.hxx").read_text(), re.M)
        self.folder.mkdir(exist_ok=True)
        (source := self.folder / "libraries.h").write_text("\n".join([*headers, "#include <CLI/CLI.hpp>\n"]))
        return findings(["clang++-22", *self.flags, "-w", "-fpch-instantiate-templates", "-xc++-header", str(source), "-o", str(self.pch)])

    def units(self):
        """The new sources, and the new headers that none of them includes, in as few translation units as possible: most of clang-tidy's time
        goes into the headers of libraries, again for each unit."""
        included = {i for n in self.new for i in INCLUDE.findall(text(n))}
        units = collections.defaultdict(list)
        for name in self.new:
            if not name.endswith(".h") or name not in included:
                units[unit_of(name)].append(name)
        # The largest start first.
        return sorted(units.items(), key=lambda unit: -len(unit[1]))

    def look(self, unit):
        name, members = unit
        found = self.passed.findings(members, lambda: findings([
            "clang-tidy-22", "--quiet", "--config-file=.clang-tidy", "--header-filter=.*", "--line-filter=" + self.filter,
            str(write_unit(self.folder, name, members)), "--", "-xc++", *self.flags, "-w", "-include-pch", str(self.pch)]))
        return [f.replace(str(ROOT) + "/", "") for f in found if re.search(r": (warning|error): |^no ", f)] or ["%s: %s" % (name, f) for f in found]


def vet(new):
    """go vet on each package with a new file, in its module. Those of k8s/cluster start programs of Kubernetes: to look at them takes as long as to build all of it.
    Those of tests/kodo/replay compile only inside a copy of Kodo's module."""
    for folder in sorted({(ROOT / n).parent for n in new if n.endswith(".go") and not n.startswith(("k8s/cluster/", "tests/kodo/replay/"))}):
        yield from ("%s: %s" % (folder.relative_to(ROOT), f) for f in findings(["go", "vet", "."], folder))


new = new_files()
report = Report()
if len(sys.argv) == 1:
    shell, python = [n for n in new if is_shell(n)], [n for n in new if n.endswith(".py")]
    typed = [n for n in python if not n.startswith(("tests/", "clients/"))]  # libraries.py checks the latter.
    report.check("released_files.txt names only files that exist", sorted(RELEASED.difference(tracked())))
    if report.has("shellcheck"):
        report.check("shellcheck: %d new scripts" % len(shell), findings(["shellcheck", "-x", "-P", "scripts", "-f", "gcc", *shell]) if shell else [])
    if python:
        tools = modules.environment(ROOT / "build" / "lint" / "venv", HERE / "requirements.txt", ROOT / "tests" / "requirements.txt")
        report.check("ruff: %d new Python files" % len(python), findings([str(tools / "ruff"), "check", "--quiet", "--output-format", "concise", "--config", str(HERE / "ruff.toml"), *python]))
        mypy = [str(tools / "mypy"), "--strict", "--cache-dir", str(ROOT / "build" / "lint" / "mypy")]
        # Each example is a program of its own, and mypy refuses two modules with one name in a run.
        runs = {}
        for name in typed:
            runs.setdefault(name.split("/")[1] if name.startswith("examples/") else "", []).append(name)
        frameworks = modules.environment(ROOT / "build/compat/recipes-venv", ROOT / "examples/recipes/requirements.txt")
        runs["recipes"].append(f"--python-executable={frameworks}/python")
        report.check("mypy: %d new Python files" % len(typed), [f for run in runs.values() for f in findings([*mypy, *run])])
        report.check("mypy: the harness", findings([*mypy,
                                                    "--package", "tests.support",
                                                    "--module", "tests.lint.diagnostics",
                                                    "--module", "tests.compat.applications.generator",
                                                    "--module", "tests.compat.applications.comparison"]))
else:
    build = ROOT / sys.argv[1]
    if (build / "compile_commands.json").exists():
        tidy = Tidy(build, [n for n in cpp() if n in set(new)])
        sources = tidy.units()
        report.check("clang reads the libraries' headers", tidy.precompile())
        # Each check walks a syntax tree of hundreds of megabytes, which is faster in huge pages.
        os.environ.setdefault("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=%d" % (64 << 20))
        with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count() or 2))) as pool:
            report.check("clang-tidy: %d new sources and headers, in %d units" % (len(tidy.new), len(sources)), (f for found in pool.map(tidy.look, sources) for f in found))
    report.check("go vet: new Go files", vet(new))
report.end()
