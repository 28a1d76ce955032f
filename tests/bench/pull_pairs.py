"""Compares two sets of programs, for `pull.py --baseline`."""
import statistics
from collections.abc import Callable, Iterator
from pathlib import Path

from tests.bench import backlog
from tests.bench.rig import Figures, Goal, show

RATES = ("publishes", "jobs", backlog.RATE)  # Every other figure is a cost.
WORSE_AT_MOST = 1.05


def times_worse(key: str, ours: float, theirs: float) -> float:
    """A small run can measure no growth of memory at all."""
    ratio = max(ours, 1e-3) / max(theirs, 1e-3)
    return 1 / ratio if key in RATES else ratio


def judge(pairs: list[tuple[Figures, Figures]]) -> Iterator[Goal]:
    """Each pair has the candidate's figures, and then the baseline's. The median of the pairs' ratios cancels the machine's drift."""
    for key in pairs[0][0]:
        ratios = sorted(times_worse(key, ours[key], theirs[key]) for ours, theirs in pairs)
        show(key, {"candidate": statistics.median(ours[key] for ours, _ in pairs),
                   "baseline": statistics.median(theirs[key] for _, theirs in pairs), "best pair": ratios[0], "worst pair": ratios[-1]})
        yield Goal(f"{key}, times worse than the baseline", statistics.median(ratios), WORSE_AT_MOST)


def compare(measure: Callable[[Path], Figures], candidate: Path, baseline: Path, runs: int) -> Iterator[Goal]:
    """The programs take turns as B C, C B."""
    pairs = []
    for number in range(runs):
        if number % 2:
            ours, theirs = measure(candidate), measure(baseline)
        else:
            theirs, ours = measure(baseline), measure(candidate)
        pairs.append((ours, theirs))
    yield from judge(pairs)
