"""Writes the reference's tables of metrics from their help texts, and those of routes, parameters and headers from openapi.yaml.

    scripts/check --fix    regenerates them, and without --fix they are only compared

The sources have no links to the manual. A link that you add to a table stays as long as its words do.
"""
import re
import sys

import yaml

from tests.lint.common import cpp, text
from tests.support import ROOT
from tests.support.report import Report

DESCRIPTION = yaml.safe_load(text("docs/reference/openapi.yaml"))
HELP_TEXT = re.compile(r'"(rustqueue_\w+)",\s*(?:"(?:gauge|counter)",\s*)?((?:"[^"]*"\s*)+)')


def with_links(new_row, old_rows):
    """Copies the links from the old row that has the same first cell."""
    first_cell, rest = new_row.split(" | ", 1)
    for old_row in old_rows:
        if old_row.startswith(first_cell + " | "):
            for words, target in re.findall(r"\[([^]]+)\]\(([^)]+)\)", old_row):
                rest = rest.replace(words, f"[{words}]({target})", 1)
    return f"{first_cell} | {rest}"


def metrics_page(page):
    """The page decides which table a metric is in. tests/lint/reference.py checks that it has them all."""
    helps = {name: "".join(re.findall(r'"([^"]*)"', literals))
             for source in cpp("core") for name, literals in HELP_TEXT.findall(text(source))
             if literals.rstrip().endswith('."')}  # A sample has its labels in the same place.
    return re.sub(r"^(\| `(rustqueue_\w+)` \| \w+ \|).*$",
                  lambda row: with_links(f"{row[1]} {helps.get(row[2], '')} |", [row[0]]), page, flags=re.M)


def resolved(value):
    if "$ref" not in value:
        return value
    _, _, section, name = value["$ref"].split("/")
    return DESCRIPTION["components"][section][name]


def operation_of(path):
    [operation] = DESCRIPTION["paths"][path].values()
    return operation


def routes():
    yield "Route", "Token", "Purpose"
    for path, operations in DESCRIPTION["paths"].items():
        for method, operation in operations.items():
            yield f"`{method.upper()} {path}`", " or ".join(operation.get("x-tokens", ["none"])), operation["summary"]


def parameters(*paths):
    taken_by = {}
    for path in paths:
        for parameter in map(resolved, operation_of(path)["parameters"]):
            meaning = parameter["description"] + (" Required." if parameter.get("required") else "")
            taken_by.setdefault((parameter["name"], meaning), []).append(f"`{path}`")
    several = len(paths) > 1
    yield ("Parameter", "Routes", "Meaning") if several else ("Parameter", "Meaning")
    for (name, meaning), takers in taken_by.items():
        which = "all" if len(takers) == len(paths) else ", ".join(takers)
        yield (f"`{name}`", which, meaning) if several else (f"`{name}`", meaning)


def headers(path):
    yield f"Header of the response to `{path}`", "Meaning"
    for response in operation_of(path)["responses"].values():
        for name, header in response.get("headers", {}).items():
            yield f"`{name}`", header["description"]


def http_page(page):
    def table(match):
        marker, kind, paths, old = match.groups()
        heading, *rows = {"routes": routes, "parameters": parameters, "headers": headers}[kind](*(paths or "").split())
        lines = ["| " + " | ".join(row) + " |" for row in (heading, ["---"] * len(heading), *rows)]
        return marker + "".join(with_links(line, old.splitlines()) + "\n" for line in lines)
    return re.sub(r"(<!-- generated: (\w+)(?: of (.*))? -->\n\n)((?:\|.*\n)*)", table, page)


report = Report()
for name, generate in (("metrics.md", metrics_page), ("http-api.md", http_page)):
    file = ROOT / "docs/reference" / name
    wanted = generate(file.read_text())
    if "--fix" in sys.argv[1:]:
        file.write_text(wanted)
    report.check(f"the tables of {name} match their sources", [] if file.read_text() == wanted else ["run scripts/check --fix"])
report.end()
