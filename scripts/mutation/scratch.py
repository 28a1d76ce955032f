"""A copy of a commit in build/mutate, in which the simulator is built. The compiler's cache has whatever is not changed there."""
import collections
import json
import pathlib
import shutil
import subprocess
import sys
from collections.abc import Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
TREE = ROOT / "build" / "mutate"
SIMULATOR = TREE / "build" / "dev" / "bin" / "rustqueue-sim"


def check_out(commit: str) -> None:
    shutil.rmtree(TREE, ignore_errors=True)
    TREE.mkdir(parents=True)
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, stdout=subprocess.PIPE)
    if archive.returncode != 0:
        sys.exit(f"Error: there is no commit {commit}")
    subprocess.run(["tar", "-x"], input=archive.stdout, cwd=TREE, check=True)


def sources(patterns: Sequence[str]) -> dict[str, set[int]]:
    """The files that the patterns name, each with its chosen lines."""
    found: dict[str, set[int]] = collections.defaultdict(set)
    for pattern, colon, line in (each.partition(":") for each in patterns):
        if colon and not line.isdecimal():
            sys.exit(f"Error: {pattern}:{line} must end in the number of a line")
        paths = [] if pattern.startswith(("/", "..")) else TREE.glob(pattern.rstrip("/") + "/**/*" * (TREE / pattern).is_dir())
        matched = {str(path.relative_to(TREE)) for path in paths if path.suffix == ".cc" and path.is_relative_to(TREE / "core")}
        if not matched:
            sys.exit(f"Error: {pattern} names no .cc file of core/, as seen from the top of the tree")
        for name in matched:
            found[name].update([int(line)] if line else range(1, (TREE / name).read_text().count("\n") + 1))
    return dict(sorted(found.items()))


def build(measured: Sequence[str]) -> None:
    """The measured sources are compiled as they are, without the planted bugs, whose texts a mutation may have changed."""
    with open(TREE / "cmake" / "plants.cmake", "a") as file:
        print(f"set(RQ_UNPLANTED {' '.join(measured)})", file=file)
    command = ". scripts/lib.sh && build dev rustqueue-sim 2>&1 | sed -u '/^sim.plants: warning:/d' >&2"
    if subprocess.run(["bash", "-c", command], cwd=TREE).returncode != 0:
        sys.exit(1)


def count_lines_of(paths: Sequence[str]) -> None:
    with open(TREE / "CMakeLists.txt", "a") as file:
        print("target_link_options(rustqueue-sim PRIVATE --coverage)", file=file)
        for layer in sorted({path.split("/")[1] for path in paths}):
            print(f"target_compile_options(rq_{layer} PRIVATE --coverage -w)\n"
                  f'set_target_properties(rq_{layer} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON CXX_COMPILER_LAUNCHER "")', file=file)


def covered_lines(paths: Sequence[str]) -> dict[str, list[bool]]:
    """For each folder, whether each of its lines has run."""
    lines: dict[tuple[str, int], bool] = collections.defaultdict(bool)
    for counts in TREE.glob("build/**/*.gcda"):
        for file in json.loads(subprocess.check_output(["gcov", "--json-format", "--stdout", counts], cwd=TREE))["files"]:
            for line in file["lines"]:
                lines[file["file"].removeprefix(f"{TREE}/"), line["line_number"]] |= line["count"] > 0
    folders = collections.defaultdict(list)
    for (path, _), has_run in sorted(lines.items()):
        if path in paths:
            folders["/".join(path.split("/")[:2])].append(has_run)
    return folders
