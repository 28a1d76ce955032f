"""The usual linters on every file that is not in released_files.txt, the files of the first release, which stay as they are.

    python3 -m tests.lint.new_files             what takes a second or two: shellcheck, ruff, and mypy for tests/support and for Python outside tests/
    python3 -m tests.lint.new_files BUILD_DIR   the rest: clang-tidy with that build's compile_commands.json, and go vet

A released file that was only moved to another folder is still one.
"""
import collections, concurrent.futures, hashlib, json, os, pathlib, re, shlex, shutil, subprocess, sys, time

from tests.lint.common import cpp, text, tracked
from tests.support import ROOT, modules
from tests.support.report import Report

HERE = pathlib.Path(__file__).resolve().parent
INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+)"', re.M)
# The folders of each group use different namespaces, so clang-tidy can read them as one translation unit.
GROUPS = {
    "sim": ("bystanders", "cluster", "console", "drills", "gaps", "operator", "originals", "worker"),
    "tests": ("admin", "console", "ctl", "discovery", "flags", "gateway", "ledger", "load", "migration", "nsq", "operator", "proxy",
              "queue", "storage", "wire"),
}


def new_files():
    now, released = tracked(), set(text("tests/lint/released_files.txt").split())
    moved = {pathlib.PurePath(n).name for n in released.difference(now)}
    return [n for n in now if n not in released and pathlib.PurePath(n).name not in moved and not n.startswith(("tests/fixtures/v7/", "fuzz/corpus/"))]


def findings(command, folder=ROOT):
    """What a linter prints when it is not content."""
    if shutil.which(command[0]) is None:
        return ["no %s: `scripts/setup all` installs it" % command[0]]
    done = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return [] if done.returncode == 0 else done.stdout.strip().splitlines() or ["exit status %d" % done.returncode]


def is_shell(name):
    return name.endswith(".sh") or not pathlib.PurePath(name).suffix and re.match(r"#!.*\b(ba)?sh\b", text(name)) is not None


def unit_of(name):
    """The translation unit in which clang-tidy reads a file. The names in anonymous namespaces must be unique within it."""
    top, folder = name.split("/")[0], os.path.dirname(name)
    if top == "fuzz" or folder == "tests/bench":     # Each of these files has an entry point of its own.
        return name
    if top == "core":     # Each of its folders has a namespace of its own.
        return top
    return top if name.split("/")[1] in GROUPS.get(top, ()) else folder


class Tidy:
    """clang-tidy, .clang-tidy being its list of checks. What it found nothing in is remembered by content, headers included, beside the compiler's
    cache: another clone finds it there."""

    def __init__(self, build, new):
        self.new, self.clean = new, pathlib.Path(os.environ.get("CCACHE_DIR") or build / "ccache").parent / "rustqueue-clang-tidy"
        self.clean.mkdir(parents=True, exist_ok=True)
        for stamp in self.clean.iterdir():
            if stamp.stat().st_mtime < time.time() - 30 * 86400:
                stamp.unlink(missing_ok=True)
        self.folder = build / "tidy"
        self.folder.mkdir(exist_ok=True)
        # Every folder, definition and standard of the build. The other flags are g++'s own, above all its precompiled headers.
        words = (word for entry in json.loads((build / "compile_commands.json").read_text()) for word in shlex.split(entry["command"]))
        self.flags = sorted({word for word in words if word.startswith(("-I", "-D", "-std="))})
        self.filter = json.dumps([{"name": str(ROOT / n)} for n in new])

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

    def key(self, names):
        seen, open_ = set(), list(names)
        while open_:
            at = open_.pop()
            if at not in seen and (ROOT / at).is_file():
                seen.add(at)
                open_ += INCLUDE.findall(text(at))
        content = [" ".join(self.flags), *(n + "\n" + text(n) for n in [".clang-tidy", *sorted(seen)])]
        return hashlib.sha256("\0".join(content).replace(str(ROOT), "").encode()).hexdigest()[:32]

    def look(self, unit):
        name, members = unit
        stamp = self.clean / self.key(members)
        if stamp.exists():
            stamp.touch()
            return []
        source = self.folder / (name.replace("/", "-") + ".cxx")
        source.write_text("".join('#include "%s"\n' % member for member in members))
        found = findings(["clang-tidy-22", "--quiet", "--config-file=.clang-tidy", "--header-filter=.*", "--line-filter=" + self.filter, str(source), "--",
                          "-xc++", *self.flags, "-w"])
        if not found:
            stamp.touch()
        return [f.replace(str(ROOT) + "/", "") for f in found if re.search(r": (warning|error): |^no ", f)] or ["%s: %s" % (name, f) for f in found]


def vet(new):
    """go vet on each package with a new file, in its module. Those of k8s/cluster start programs of Kubernetes: to look at them takes as long as to build all of it.
    Those of tests/kodo/replay compile only inside a copy of Kodo's module."""
    for folder in sorted({(ROOT / n).parent for n in new if n.endswith(".go") and not n.startswith(("k8s/cluster/", "tests/kodo/replay/"))}):
        go = str(ROOT / "k8s/cluster/go") if folder == ROOT / "tests/bench/river" else "go"     # Debian's Go is too old for River.
        yield from ("%s: %s" % (folder.relative_to(ROOT), f) for f in findings([go, "vet", "."], folder))


new = new_files()
report = Report()
if len(sys.argv) == 1:
    shell, python = [n for n in new if is_shell(n)], [n for n in new if n.endswith(".py")]
    typed = [n for n in python if not n.startswith("tests/")]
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
        if typed:
            report.check("mypy: %d new Python files" % len(typed), [f for run in runs.values() for f in findings([*mypy, *run])])
        report.check("mypy: the harness", findings([*mypy,
                                                    "--package", "tests.support",
                                                    "--module", "tests.compat.applications.generator",
                                                    "--module", "tests.compat.applications.comparison"]))
else:
    build = ROOT / sys.argv[1]
    if (build / "compile_commands.json").exists():
        tidy = Tidy(build, [n for n in cpp() if n in set(new)])
        sources = tidy.units()
        # Each check walks a syntax tree of hundreds of megabytes, which is faster in huge pages.
        os.environ.setdefault("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=%d" % (64 << 20))
        with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count() or 2))) as pool:
            report.check("clang-tidy: %d new sources and headers, in %d units" % (len(tidy.new), len(sources)), (f for found in pool.map(tidy.look, sources) for f in found))
    report.check("go vet: new Go files", vet(new))
report.end()
