"""Judges what the sample of seeds has reached, from the lines of `rustqueue-sim --probes`."""
import collections
import fnmatch
import re
import tomllib
from collections.abc import Iterator, Mapping

import seeds

LINE = re.compile(r"^ +(\d+) seeds +[\d.]+ % (.+)$", re.M)
EXCEPTIONS = "sim/table/unreached.toml"
# The code that decides what is stored, kept and recovered.
GUARDS_DATA = ("core/storage/**/*", "core/queue/jobs/compaction*", "core/queue/jobs/dead_letters*", "core/queue/jobs/cancels*",
               "core/queue/channel/checkpoint_encoder*", "core/queue/topic/channel_lane*", "core/queue/topic/fetch*",
               "core/queue/topic/early_rotation*")
SHARE_MIN = 0.01

Shares = dict[str, tuple[float, str]]  # of the seeds of the simulation that reaches each name most often


def shares_of(outputs: Mapping[str, str]) -> Shares:
    best: Shares = {}
    for simulation, output in outputs.items():
        total = sum(map(int, re.findall(r"^(\d+) seeds \(", output, re.M)))
        counts = collections.Counter[str]()
        for count, name in LINE.findall(output):
            counts[name] += int(count)
        for name, count in counts.items():
            best[name] = max(best.get(name, (0, "")), (count / total, f"{count} of {total} seeds of {simulation}"))
    return best


def guarding_data() -> set[str]:
    def code(*patterns: str) -> str:
        return "".join(path.read_text() for each in patterns for path in seeds.ROOT.glob(each) if path.suffix in (".cc", ".h"))
    sites = code(*GUARDS_DATA, "core/queue/topic/publisher*", "core/queue/topic/topic.cc")
    return ({"probe " + name for name in re.findall(r'RQ_SOMETIMES\([^;]*?"([^"]+)"\);', code(*GUARDS_DATA))}
            | {"forced " + name for name in re.findall(r'buggify\([^"]*"([^"]+)"', sites)})


def objections(shares: Shares, guarding: set[str], scenarios: set[str], exceptions: list[str]) -> Iterator[str]:
    """A probe that does not guard data may have a scenario instead of a seed."""
    unused = set(exceptions)
    for name in sorted(shares.keys() | guarding):
        share, where = shares.get(name, (0, "no seed"))
        if share >= SHARE_MIN if name in guarding else share > 0 or name in scenarios:
            continue
        if excusing := {pattern for pattern in exceptions if fnmatch.fnmatchcase(name, pattern)}:
            unused -= excusing
        elif name in guarding:
            yield f"{name} guards data, and is reached by only {where}"
        else:
            yield f"no seed reaches {name}; draw it, or give the reason in {EXCEPTIONS}"
    yield from (f"{EXCEPTIONS} no longer needs {pattern}" for pattern in sorted(unused))


def judge(outputs: Mapping[str, str]) -> bool:
    shares = shares_of(outputs)
    for name, (_, where) in sorted(shares.items(), key=lambda each: each[1], reverse=True):
        if name.startswith("probe "):
            print(f"     {where}: {name}")
    rows = re.findall(r'^    \{"([^"]+)",', (seeds.ROOT / "tests/sim/probes_test.cc").read_text(), re.M)
    exceptions = [name for entry in tomllib.loads((seeds.ROOT / EXCEPTIONS).read_text())["exception"] for name in entry["names"]]
    found = list(objections(shares, guarding_data(), {"probe " + row for row in rows}, exceptions))
    reached = sum(share > 0 for share, _ in shares.values())
    print("\n".join("FAIL " + each for each in found) or f"ok   the seeds reach {reached} of {len(shares)} probes and settings")
    return not found
