"""Writes the results of libraries.py between the markers of the performance page and the README."""
import re, textwrap
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from tests.bench import run
from tests.bench.report_results import number
from tests.support import ROOT

BLOCK = re.compile(r"(?s)(?<=<!-- libraries -->\n).*?(?=<!-- end -->)")
LANGUAGES = {"python": "Python", "node": "Node", "go": "Go"}
TITLES = {"publish-64": "Publish, 64 callers", "publish-256": "Publish, 256 callers", "handle-8": "Handle, 8 at a time",
          "handle-64": "Handle, 64 at a time", "direct-1": "Publish, 1 caller, straight to the Broker", "publish-1": "Publish, 1 caller",
          "publish-100B": "Publish 100 B, 64 callers", "handle-100B": "Handle 100 B, 8 at a time", "publish-1MiB": "Publish 1 MiB, 8 callers",
          "handle-1MiB": "Handle 1 MiB, 8 at a time", "publish-https": "Publish over HTTPS, 64 callers",
          "handle-https": "Handle over HTTPS, 8 at a time", "publish-keys": "Publish with keys, 64 callers",
          "publish-asyncio": "Publish with asyncio, 64 callers", "handle-asyncio": "Handle with asyncio, 8 at a time"}
HEADLINES = ("publish-1", "publish-64", "handle-8", "handle-64")


class Result(NamedTuple):
    rate: float
    ratio: float  # to the fastest peer


Measured = Mapping[tuple[str, str], Result]  # by language and case


def table(measured: Measured, cases: Iterable[str]) -> str:
    def cell(result: Result | None) -> str:
        return f"{number(result.rate)} ({number(result.ratio)})" if result else ""
    return run.lines(["Jobs per second (ratio)", *LANGUAGES.values()],
                     [[TITLES[name], *(cell(measured.get((language, name))) for language in LANGUAGES)] for name in cases])


def filled(measured: Measured, method: str) -> dict[str, str]:
    blocks = {"README.md": table(measured, HEADLINES), "docs/performance.md": textwrap.fill(method, 130) + "\n\n" + table(measured, TITLES)}
    return {page: BLOCK.sub(f"\n{block}\n\n", (ROOT / page).read_text()) for page, block in blocks.items()}


def write(measured: Measured, method: str) -> None:
    for page, text in filled(measured, method).items():
        (ROOT / page).write_text(text)
        print(f"wrote {page}")
