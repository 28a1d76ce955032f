"""The saved results of report.py: a folder with run.json, which describes the run, and a file for each finished part."""
import json, math, statistics
from pathlib import Path
from typing import Any


def save(path: Path, content: object) -> None:
    """An interruption leaves no half of a file, which would count as a finished part."""
    draft = path.with_suffix(".new")
    draft.write_text(json.dumps(content, indent=1) + "\n")
    draft.replace(path)


class Results:
    def __init__(self, folder: Path) -> None:
        self.parts: dict[str, Any] = {path.stem: json.loads(path.read_text()) for path in sorted(folder.glob("*.json"))}
        self.run: dict[str, Any] = self.parts.pop("run")
        self.missing = [name for name in self.run["parts"] if name not in self.parts]

    def rounds(self, part: str, key: str) -> list[float]:
        """A part's rounds are named PART.1 and so on."""
        return [saved["figures"][key] for name, saved in self.parts.items() if name.partition(".")[0] == part]

    def value(self, part: str, key: str) -> float:
        """The median of the rounds. Without any it is not a number."""
        return statistics.median(self.rounds(part, key) or [math.nan])

    def with_spread(self, part: str, key: str) -> str:
        rounds = self.rounds(part, key)
        return number(self.value(part, key)) + (f" ({number(min(rounds))} to {number(max(rounds))})" if len(rounds) > 1 else "")


def number(value: float) -> str:
    """Three significant digits. A latency is infinite if the load ended before enough answers came."""
    if not math.isfinite(value):
        return "n/a" if math.isnan(value) else "overload"
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.{0 if rounded >= 100 else 1 if rounded >= 10 else 2}f}"


def count(value: float) -> str:
    return f"{value:,.0f}" if math.isfinite(value) else "n/a"
