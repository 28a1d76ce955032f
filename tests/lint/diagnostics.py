"""Writes the tables of findings, alerts and log events in the reference, and checks their texts against the code.

    scripts/check --fix    regenerates the tables, and without --fix they are only compared

The texts are in core/findings.toml and core/log_events.toml. The names are read from the sources, without a build.
"""
import collections
import re
import sys
import tomllib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from tests.lint.common import cpp, text
from tests.support import ROOT
from tests.support.report import Report

type Files = Mapping[str, str]  # the text of each file, by its path
type Entry = Mapping[str, Any]  # one row of a table

FINDINGS, ALERTS_PAGE = "core/findings.toml", "docs/reference/alerts.md"
EVENTS, LOGS_PAGE = "core/log_events.toml", "docs/reference/logs.md"
RULES, KODO_PAGE = "helm/rustqueue/templates/_alerts.tpl", "docs/operations/kodo.md"

# An entry of each table must have these keys, and no others but NAME_KEYS.
NAME_KEYS = {"codes", "alerts", "events", "program"}
TEXT_KEYS = {"findings": ("meaning", "action"), "attention": ("action",), "normal": ("meaning",)}
HEADINGS = {"program": "Program", "meaning": "Meaning", "action": "What to do"}
TABLE = re.compile(r"(<!-- generated from \S+: ([\w.]+) -->\n\n)(?:\|.*\n)*")

DIAGNOSIS = ("core/diagnosis/", "core/ctl/inspect/doctor")
NOT_FINDINGS = {"last_resort", "timed_out", "msg_timeout"}  # a field of a finding, a proxy's reason to avoid a Broker, a setting
# The sources of the other programs. All the rest may log in the Broker, and in these programs too.
OTHERS = {"discovery_and_proxy": ("core/discovery/", "core/proxy/", "core/gateway/", "services/rustqueue-discovery/",
                                  "services/rustqueue-proxy/"),
          "operator": ("core/operator/", "core/kube/election", "services/rustqueue-operator/"),
          "console": ("core/console/", "core/manage/", "services/rustqueue-console/"),
          "worker": ("core/ctl/", "services/rustqueuectl/")}
NOT_PROGRAMS = ("io/sim/", "services/rustqueue-bench/", "services/rustqueue-sim/")


def read_files() -> dict[str, str]:
    sources = {name: re.sub(r'(?m)//[^\n"]*$', "", text(name))
               for name in cpp("core", "io", "services") if not name.startswith(NOT_PROGRAMS)}
    return sources | {name: text(name) for name in (FINDINGS, EVENTS, RULES, ALERTS_PAGE, LOGS_PAGE, KODO_PAGE)}


def sources_of(files: Files) -> Iterator[tuple[str, str]]:
    return ((name, source) for name, source in files.items() if name.endswith((".h", ".cc")))


def reported_codes(files: Files) -> dict[str, str]:
    """Maps each finding's code to a file that reports it."""
    found: dict[str, str] = {}
    for name, source in sources_of(files):
        codes = re.findall(r'\bk(?:Warning|Critical),\s*(?:\.code = )?"(\w+)"', source)
        if name.startswith(DIAGNOSIS):
            # These two lists only rank the codes, so one that is left in them alone is no longer reported.
            source = re.sub(r"\bk(?:CriticalCodes|WarningsByHarm)\[\] = \{.*?\}", "", source, flags=re.S)
            codes += re.findall(r'\b(?:tell|report)\(\s*"(\w+)"', source) + re.findall(r'"([a-z]+(?:_[a-z0-9]+)+)"', source)
        found |= {code: name for code in codes if code not in NOT_FINDINGS}
    return found


def arguments_at(source: str, start: int) -> list[str]:
    """The arguments of the call whose opening parenthesis is just before `start`."""
    arguments, depth = [""], 0
    for match in re.compile(r'"(?:\\.|[^"\\])*"|\'(?:\\.|[^\'\\])\'|.', re.S).finditer(source, start):
        token = match[0]
        depth += (token in ("(", "[", "{")) - (token in (")", "]", "}"))
        if depth < 0:
            break
        if token == "," and depth == 0:
            arguments.append("")
        else:
            arguments[-1] += token
    return arguments


def logged_events(files: Files) -> Iterator[tuple[str, str]]:
    """Yields (event, file). In a call of the log, the event follows the level, and may be a choice between several literals."""
    for name, source in sources_of(files):
        for call in re.finditer(r"\b(?:log|append|format_line)\(", source):
            arguments = arguments_at(source, call.end())
            for at, (level, event) in enumerate(zip(arguments, arguments[1:])):
                if "Level::" in level or (call[0] == "log(" and at == 0 and len(arguments) >= 3):
                    for literal in re.findall(r'"(\w+)"', event.replace("kChangeEvent", '"admin_change"')):
                        yield literal, name


def tables_of(files: Files, name: str) -> dict[str, list[Entry]]:
    """Maps a table's name, such as `findings` or `broker.normal`, to its entries."""
    tables: dict[str, list[Entry]] = {}
    for key, value in tomllib.loads(files[name]).items():
        tables |= {f"{key}.{kind}": entries for kind, entries in value.items()} if isinstance(value, dict) else {key: value}
    return tables


def names_in(entries: Iterable[Entry], *keys: str) -> list[str]:
    return [name for entry in entries for key in keys for name in entry.get(key, ())]


def text_keys_of(table: str) -> tuple[str, ...]:
    return TEXT_KEYS[table.rpartition(".")[2]]


def malformed(files: Files, name: str) -> Iterator[str]:
    for table, entries in tables_of(files, name).items():
        for number, entry in enumerate(entries, 1):
            names = names_in([entry], "codes", "alerts", "events")
            place = f"{name}: {names[0] if names else f'entry {number} of {table}'}"
            if not names:
                yield f"{place} has no name"
            yield from (f"{place} has no {key}" for key in text_keys_of(table) if not entry.get(key, "").strip())
            yield from (f"{place} has the unknown key {key}" for key in sorted(entry.keys() - NAME_KEYS - {*text_keys_of(table)}))


def repeated(place: str, names: Iterable[str]) -> Iterator[str]:
    return (f"{place} has {name} more than once" for name, count in collections.Counter(names).items() if count > 1)


def differences(place: str, documented: Iterable[str], actual: Mapping[str, str], optional: Iterable[str] = ()) -> Iterator[str]:
    """`actual` maps each name in the code to its file."""
    known = set(documented)
    yield from (f"{place} lacks {name}, which is in {actual[name]}" for name in sorted(actual.keys() - known))
    yield from (f"{place} has {name}, which the code does not" for name in sorted(known - actual.keys() - set(optional)))


def finding_errors(files: Files) -> Iterator[str]:
    entries = tables_of(files, FINDINGS)["findings"]
    yield from malformed(files, FINDINGS)
    yield from repeated(FINDINGS, names_in(entries, "codes"))  # A code is an anchor. An alert may cover several findings.
    yield from differences(FINDINGS, names_in(entries, "codes"), reported_codes(files))
    alerts = dict.fromkeys(re.findall(r"(?m)^- alert: (\w+)", files[RULES]), RULES)
    kodo = re.findall(r"(?m)^\| `(RustQueue\w+)` \|", files[KODO_PAGE])  # That profile's page describes its own alerts.
    yield from differences(FINDINGS, names_in(entries, "alerts"), {name: RULES for name in alerts if name not in kodo})
    yield from differences(KODO_PAGE, kodo, {}, optional=alerts)


def event_errors(files: Files) -> Iterator[str]:
    tables, logged = tables_of(files, EVENTS), list(logged_events(files))
    elsewhere = tuple(folder for folders in OTHERS.values() for folder in folders)
    shared = {event: name for event, name in logged if not name.startswith(elsewhere)}
    own = {program: {event: name for event, name in logged if name.startswith(folders)} for program, folders in OTHERS.items()}
    yield from malformed(files, EVENTS)
    for program, actual in {"broker": shared, **own}.items():
        documented = names_in(tables[f"{program}.attention"] + tables[f"{program}.normal"], "events")
        yield from repeated(f"{EVENTS} ({program})", documented)
        yield from differences(f"{EVENTS} ({program})", documented, actual, optional=shared)


def markdown(table: str, entries: Sequence[Entry]) -> str:
    keys = [*(["program"] if any("program" in entry for entry in entries) else []), *text_keys_of(table)]
    rows = [["Code or alert" if table == "findings" else "Event", *(HEADINGS[key] for key in keys)], ["---"] * (1 + len(keys))]
    for entry in entries:
        names = [f'<a id="{code}"></a>`{code}`' for code in entry.get("codes", ())]
        names += [f"`{name}`" for name in names_in([entry], "alerts", "events")]
        rows.append([", ".join(names), *(" ".join(entry.get(key, "").split()).replace("|", r"\|") for key in keys)])
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def generated(files: Files, page: str, source: str) -> str:
    """A comment in the page marks the place of each table. The rest of the page stays as it is."""
    tables = tables_of(files, source)
    return TABLE.sub(lambda old: old[1] + markdown(old[2], tables[old[2]]) if old[2] in tables else old[0], files[page])


def page_errors(files: Files, page: str, source: str) -> Iterator[str]:
    marked, tables = sorted(name for _, name in TABLE.findall(files[page])), sorted(tables_of(files, source))
    if marked != tables:
        yield f"{page} marks places for the tables {marked}, but {source} has {tables}"
    if files[page] != generated(files, page, source):
        yield f"{page} is out of date: make your change in {source}, and run scripts/check --fix"


def main() -> None:
    files, report = read_files(), Report()
    report.check("the findings and alerts in the code are those that have a text", finding_errors(files))
    report.check("the log events in the code are those that have a text", event_errors(files))
    for page, source in ((ALERTS_PAGE, FINDINGS), (LOGS_PAGE, EVENTS)):
        if "--fix" in sys.argv[1:]:
            files[page] = generated(files, page, source)
            (ROOT / page).write_text(files[page])
        report.check(f"the tables of {page} match {source}", page_errors(files, page, source))
    report.end()


if __name__ == "__main__":
    main()
