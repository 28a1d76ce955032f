"""What libraries.py and features.py share: their options, the rounds in which loads take turns, and the ratios of those rounds."""
import argparse, statistics
from collections.abc import Callable, Collection, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from tests.bench import report, run
from tests.bench.libraries_pages import LANGUAGES, Result
from tests.bench.rig import Goal
from tests.support import ROOT


class Rounds(NamedTuple):
    rates: Sequence[Mapping[str, float]]  # of each round, by the load's name

    def medians(self) -> dict[str, float]:
        return {name: statistics.median(each[name] for each in self.rates) for name in self.rates[0]}

    def fastest(self, names: Collection[str]) -> str:
        return max(names, key=self.medians().__getitem__)

    def ours_to(self, other: str) -> Result:
        ratios = [each["ours"] / each[other] for each in self.rates]
        return Result(self.medians()["ours"], statistics.median(ratios), min(ratios), max(ratios))


def take_turns(names: Sequence[str], rate: Callable[[str], float], rounds: int) -> Rounds:
    """The order is A B C, C B A, so that a drift of the machine favours nobody."""
    return Rounds([{name: rate(name) for name in names[::-1 if number % 2 else 1]} for number in range(rounds)])


def judge(what: str, result: Result, least: float | None) -> bool:
    """Prints a ratio with its spread, and returns whether it meets its goal, if it has one."""
    goal = None if least is None else Goal(what, result.ratio, least, True)
    print(goal or f"     {what}: {result.ratio:.3g}", f"[rounds: {result.lowest:.3g} to {result.highest:.3g}]", flush=True)
    return goal is None or goal.met


def parse_options(description: str | None, cases: Collection[str], rounds: int) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(cases))
    parser.add_argument("--language", choices=LANGUAGES, action="append")
    parser.add_argument("--programs", type=lambda path: Path(path).absolute(), default=ROOT / "build/release/bin")
    parser.add_argument("--scale", type=float, default=1, help="of the counts of jobs")
    parser.add_argument("--rounds", type=int, default=rounds)
    parser.add_argument("--write", action="store_true", help="update the published figures")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)  # for rig.enter()
    options = parser.parse_intermixed_args()
    if options.write and (options.cases or options.language):
        parser.error("--write needs every case in every language")
    if unknown := set(options.cases) - set(cases):
        parser.error(f"there is no case {min(unknown)}; the cases are {', '.join(cases)}")
    if not 0.01 <= options.scale <= 10 or options.rounds < 1:
        parser.error("--scale is from 0.01 to 10, and --rounds at least 1")
    return options


def method(options: argparse.Namespace) -> str:
    size = "" if options.scale == 1 else f", with {options.scale:g} times the usual number of jobs"
    return (f"The commit is {report.checked_out()}, and the machine has {run.machine(run.OUT)}. "
            f"Each figure is the median of {options.rounds} rounds{size}.")
