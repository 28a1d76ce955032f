"""Reads the catalogue of planted bugs, and applies its changes to sources. sim/plants/README.md describes the format."""
import dataclasses
import pathlib
import re
import string
import sys
import tomllib
from collections.abc import Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]


@dataclasses.dataclass(frozen=True)
class Change:
    file: str
    text: str
    replacement: str


@dataclasses.dataclass(frozen=True)
class Catch:
    simulation: str
    plan: str
    failure: str
    seeds_max: int
    seed: int = 1


@dataclasses.dataclass(frozen=True)
class Bug:
    name: str
    what: str
    changes: Sequence[Change]
    catches: Sequence[Catch]
    tests: Sequence[str] = ()


def one_line(text: str) -> str:
    return " ".join(text.split())


def read(folder: pathlib.Path = ROOT / "sim" / "plants") -> list[Bug]:
    plans: dict[str, str] = {}
    bugs: list[Bug] = []

    def expanded(plan: str) -> str:
        return one_line(string.Template(plan).substitute(plans))

    for path in sorted(folder.glob("*.toml"), key=lambda each: (each.name != "plans.toml", each)):
        place = path.name
        try:
            document = tomllib.loads(path.read_text(encoding="utf-8-sig"))
            for name, plan in document.pop("plans", {}).items():
                plans[name] = expanded(plan)
            entries = document.pop("bug", [])
            if document:
                raise ValueError("unknown table " + ", ".join(document))
            for entry in entries:
                place = f"{path.name}: {entry.get('name', 'an entry')}"
                changes = [Change(replacement=one_line(each.pop("with")), **each) for each in entry.pop("change")]
                catches = [Catch(plan=expanded(each.pop("plan", "")), **each) for each in entry.pop("catch", [])]
                bugs.append(Bug(changes=changes, catches=catches, **entry))
        except KeyError as error:
            sys.exit(f"Error: {place}: {error} is not defined")
        except (AttributeError, TypeError, ValueError) as error:
            sys.exit(f"Error: {place}: {error}")
    return bugs


def files_of(bugs: Sequence[Bug]) -> list[str]:
    return sorted({change.file for bug in bugs for change in bug.changes})


def occurrences(text: str, source: str) -> list[re.Match[str]]:
    """White space does not count, so the formatter cannot outdate an entry. A part of a longer name is no occurrence."""
    tokens = (rf"\b{word}\b" if word else re.escape(sign) for word, sign in re.findall(r"(\w+)|(\S)", text))
    return list(re.finditer(r"\s*".join(tokens), source))


def patched(file: str, source: str, bugs: Sequence[Bug]) -> tuple[str, list[str]]:
    """The source with the bugs that fit it, and a complaint about each change that does not. Lines keep their numbers."""
    result = source
    complaints: list[str] = []
    for bug in bugs:
        without_it, known = result, len(complaints)
        for change in (each for each in bug.changes if each.file == file):
            subject = f"{file}: the text of the planted bug {bug.name}"
            if (count := len(occurrences(change.text, source))) != 1:
                complaints.append(f"{subject} occurs {count} times, and must occur once: {one_line(change.text)}")
            elif len(found := occurrences(change.text, result)) != 1:
                complaints.append(f"{subject} overlaps an earlier change: {one_line(change.text)}")
            else:
                replacement = change.replacement.replace("PLANTED", f'::rq::sim::Planted::is_on("{bug.name}")')
                result = result[:found[0].start()] + replacement + "\n" * found[0][0].count("\n") + result[found[0].end():]
        if len(complaints) > known:  # One change may declare what another one uses.
            result = without_it
    return result, complaints
