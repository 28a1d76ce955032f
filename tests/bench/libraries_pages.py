"""Writes the results of libraries.py and features.py between the markers of the performance page and the README."""
import re, textwrap
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from tests.bench import run
from tests.bench.report_results import number
from tests.support import ROOT

PAGE = "docs/performance.md"
LANGUAGES = {"python": "Python", "node": "Node", "go": "Go"}
TITLES = {"publish-64": "Publish, 64 callers", "publish-256": "Publish, 256 callers", "handle-8": "Handle, 8 at a time",
          "handle-64": "Handle, 64 at a time", "direct-1": "Publish, 1 caller, straight to the Broker", "publish-1": "Publish, 1 caller",
          "publish-gp3": "Publish, 1 caller, on gp3",
          "publish-100B": "Publish 100 B, 64 callers", "handle-100B": "Handle 100 B, 8 at a time", "publish-1MiB": "Publish 1 MiB, 8 callers",
          "handle-1MiB": "Handle 1 MiB, 8 at a time", "publish-https": "Publish over HTTPS, 64 callers",
          "handle-https": "Handle over HTTPS, 8 at a time", "publish-keys": "Publish with keys, 64 callers",
          "publish-asyncio": "Publish with asyncio, 64 callers", "handle-asyncio": "Handle with asyncio, 8 at a time"}
HEADLINES = ("publish-1", "publish-64", "handle-8", "handle-64")
RATIOS = {"released": "Ratio to the last release", "plain": "Ratio to plain calls", "peer": "Ratio to the fastest peer"}


class Result(NamedTuple):
    rate: float
    ratio: float  # the median of the rounds
    lowest: float
    highest: float

    @property
    def spread(self) -> str:
        return f"{number(self.lowest)} to {number(self.highest)}"


type Measured = Mapping[tuple[str, str], Result]  # by language and case
type Features = dict[str, dict[tuple[str, str | None], Result]]  # by title, and then by language and a key of RATIOS or None for the rate


def table(measured: Measured, cases: Iterable[str]) -> str:
    def cell(result: Result | None) -> str:
        return f"{number(result.rate)} (**{number(result.ratio)}**, {result.spread})" if result else ""
    return run.lines(["Jobs per second (**ratio**, lowest to highest round)", *LANGUAGES.values()],
                     [[TITLES[name], *(cell(measured.get((language, name))) for language in LANGUAGES)] for name in cases])


def features_table(measured: Features) -> str:
    rows = []
    for title, results in measured.items():
        rates = [results.get((language, None)) for language in LANGUAGES]
        rows.append([title, "Jobs per second", *(number(each.rate) if each else "" for each in rates)])
        for other, label in RATIOS.items():
            if any(ratios := [results.get((language, other)) for language in LANGUAGES]):
                rows.append(["", label, *(f"{number(each.ratio)} ({each.spread})" if each else "" for each in ratios)])
    return run.lines(["Case", "Median (lowest to highest round)", *LANGUAGES.values()], rows)


def with_block(page: str, marker: str, *paragraphs: str) -> str:
    block = "\n" + "".join(paragraph + "\n\n" for paragraph in paragraphs)
    text, found = re.subn(rf"(?s)(?<=<!-- {marker} -->\n)(?:(?!<!--).)*(?=<!-- end -->)", lambda _: block, (ROOT / page).read_text())
    if not found:
        raise SystemExit(f"Error: {page} needs <!-- {marker} --> and <!-- end --> around the table")
    return text


def filled(measured: Measured, method: str) -> dict[str, str]:
    return {"README.md": with_block("README.md", "libraries", table(measured, HEADLINES)),
            PAGE: with_block(PAGE, "libraries", textwrap.fill(method, 130), table(measured, TITLES))}


def filled_features(measured: Features, method: str) -> dict[str, str]:
    return {PAGE: with_block(PAGE, "features", textwrap.fill(method, 130), features_table(measured))}


def write(pages: Mapping[str, str]) -> None:
    for page, text in pages.items():
        (ROOT / page).write_text(text)
        print(f"wrote {page}")
