"""Which seeds the suite runs. Those of plain scripts/test depend only on the sources, so it has one verdict on every machine."""
import dataclasses
import hashlib
import os
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROPERTIES, KILL = 1, 1  # of RapidCheck, and of tests/kill
# CI adds half as many fresh seeds as a simulation's sample has, except for the cheap drills. They catch a bug within about 300 seeds,
# so more of them would mostly add false alarms, and the gate and the nightly search have the depth.
FRESH = {"drills": int(os.environ.get("SIM_DRILLS") or 600)}


@dataclasses.dataclass(frozen=True)
class Seeds:
    simulation: str
    first: int
    count: int

    @property
    def span(self) -> str:
        return f"{self.first}..{self.first + self.count - 1}"

    def pieces(self, most: int) -> list["Seeds"]:
        size = -(-self.count // most)
        return [Seeds(self.simulation, self.first + at, min(size, self.count - at)) for at in range(0, self.count, size)]


def sample() -> list[Seeds]:
    """This reads the source of the table, so that the digest needs no build."""
    table = (ROOT / "sim/table/simulations.cc").read_text()
    return [Seeds(name, 1, int(count)) for name, count in re.findall(r'^    \{"([\w-]+)", k\w+, .*, (\d+)\},$', table, re.M)]


def first_fresh(commit_seed: int) -> int:
    return (commit_seed << 16) + 1


def fresh(commit_seed: int) -> list[Seeds]:
    return [Seeds(each.simulation, first_fresh(commit_seed), FRESH.get(each.simulation, (each.count + 1) // 2)) for each in sample()]


def listing() -> str:
    return "".join(f"{each.simulation} {each.span}\n" for each in sample()) + f"properties {PROPERTIES}\nkill {KILL}\n"


def digest_line() -> str:
    return "== digest of the seeds: " + hashlib.sha256(listing().encode()).hexdigest()[:16]


if __name__ == "__main__":
    print(listing() + digest_line())
