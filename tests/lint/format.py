"""Every C++ source is formatted as .clang-format says.  format.py [--fix]

older_layout.txt has the checksums of the files that an earlier clang-format laid out differently. A new version of the tool doesn't
rewrite them: each stays as it is until somebody edits it. --fix then takes it off the list.
"""
import concurrent.futures, hashlib, os, re, subprocess, sys

from tests.lint.common import cpp
from tests.support import ROOT
from tests.support.report import Report

OLDER = ROOT / "tests/lint/older_layout.txt"
tool, report = "clang-format-22", Report()
if not report.has(tool):
    report.end()
listed = set(OLDER.read_text().splitlines())
lines = {name: f"{hashlib.sha256((ROOT / name).read_bytes()).hexdigest()[:16]} {name}" for name in cpp()}
names = [name for name, line in lines.items() if line not in listed]
chunks = [names[i:i + 16] for i in range(0, len(names), 16)]
mode = ["-i"] if "--fix" in sys.argv else ["--dry-run", "-Werror"]
if "--fix" in sys.argv:
    OLDER.write_text("".join(line + "\n" for line in lines.values() if line in listed))


def look(chunk):
    return subprocess.run([tool, *mode, *chunk], cwd=ROOT, capture_output=True, text=True).stderr


with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count() or 2))) as pool:
    found = "".join(pool.map(look, chunks))
places = {}
for m in re.finditer(r"^([^\s:]+):(\d+):\d+: error", found, re.M):
    places.setdefault(m[1], m[2])
report.check("%d sources are formatted" % len(names), (f"{name}:{line}: {tool} -i {name}" for name, line in places.items()))
report.end()
