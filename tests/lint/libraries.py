"""Each client library's usual formatter, linter and type checker.

    python3 -m tests.lint.libraries          checks
    python3 -m tests.lint.libraries --fix    first formats them, and regenerates the TypeScript declarations
"""
import shutil, subprocess, sys

from tests.compat import build
from tests.support import ROOT, modules
from tests.support.report import Report

PYTHON, TYPESCRIPT, GO = (ROOT / "clients" / name for name in ("python", "typescript", "go"))
GENERATED = ROOT / "build/typescript-declarations"
# The declarations of the other modules would only show users what they can't import.
PUBLIC = ("api.d.ts", "client.d.ts", "errors.d.ts", "index.d.ts", "testing.d.ts", "topic.d.ts")


def findings(folder, *command):
    """What a tool prints when it fails. gofmt lists files without failing."""
    done = subprocess.run([*build.MEMORY_LIMIT, *map(str, command)], cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True)
    lines = done.stdout.strip().splitlines()
    return lines if command[0] == "gofmt" else (lines or [f"exit status {done.returncode}"]) * bool(done.returncode)


@build.one_at_a_time
def typescript_tools():
    """Installs the library's devDependencies, and returns the folder of their programs."""
    installed, lock = TYPESCRIPT / "node_modules", TYPESCRIPT / "package-lock.json"
    if not build.fresh(installed, lock):
        build.run([*build.MEMORY_LIMIT, "npm", "ci"], TYPESCRIPT, tries=3)
        build.done(installed, lock)
    return installed / ".bin"


@build.one_at_a_time
def python_tools():
    return modules.environment(ROOT / "build/lint/venv", ROOT / "tests/lint/requirements.txt", ROOT / "tests/requirements.txt")


def stale_declarations():
    committed = {path.name: path.read_text() for path in (TYPESCRIPT / "types").glob("*")}
    wanted = {name: (GENERATED / name).read_text() for name in PUBLIC}
    return sorted(name + " is out of date" for name in committed | wanted if committed.get(name) != wanted.get(name))


def main():
    report, fix = Report(), sys.argv[1:] == ["--fix"]
    tools = python_tools()
    tsc = typescript_tools() / "tsc"
    ruff = ["--no-cache", "--quiet", "rustqueue"]
    if fix:
        findings(PYTHON, tools / "ruff", "format", *ruff)
        findings(TYPESCRIPT, "npm", "run", "format")
        findings(GO, "gofmt", "-w", ".")
    report.check("Python: ruff format", findings(PYTHON, tools / "ruff", "format", "--diff", *ruff))
    report.check("Python: ruff check", findings(PYTHON, tools / "ruff", "check", "--output-format", "concise", *ruff))
    report.check("Python: mypy", findings(PYTHON, tools / "mypy", "--strict", "--cache-dir", ROOT / "build/lint/mypy", "rustqueue"))
    report.check("TypeScript: prettier and eslint", findings(TYPESCRIPT, "npm", "run", "--silent", "lint"))
    report.check("TypeScript: tsc", findings(TYPESCRIPT, "npm", "run", "--silent", "types"))
    report.check("TypeScript: tsc on the example", findings(TYPESCRIPT, tsc, "--ignoreConfig", "--noEmit", "--strict", "--checkJs",
                                                            "--module", "nodenext", "--types", "node", ROOT / "examples/node/worker.js"))
    if fix:
        (TYPESCRIPT / "types").mkdir(exist_ok=True)
        for name in PUBLIC:
            shutil.copy(GENERATED / name, TYPESCRIPT / "types")
    report.check("TypeScript: the declarations in types/", stale_declarations())
    report.check("Go: gofmt", findings(ROOT, "gofmt", "-l", GO, "examples/go", "examples/guides", "tests/clients"))
    report.check("Go: go vet", findings(GO, "go", "vet", "./..."))
    report.end()


if __name__ == "__main__":
    main()
