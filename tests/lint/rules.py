"""The repository explains itself: docs/contributing/rules.md has a row for each rule that the code names, and nobody refers to what is not here.

A comment states the rule or its reason, or names a file of this repository. An RFC's section is fine, and so are the labels of cases
(`CTL-08`) and the invariants (`I1`) of a file.
"""
import pathlib, re

from tests.lint.common import CPP, cpp, text, tracked
from tests.support import ROOT
from tests.support.report import Report

PAGE = "docs/contributing/rules.md"
DATA = ("tests/fixtures/v7/", "fuzz/corpus/")
TEXT = CPP | {".py", ".go", ".js", ".java", ".sh", ".hpp", ".html", ".md", ".toml", ".txt", ".yaml", ".yml", ".json", ".cmake", ".plan", ".service", ""}
PAGES = re.compile(r"(?<!\w)(?:[Pp]ages?|[Cc]hapters?) \d+\b|(?<!\w)(?:[Ss]ections?|§) ?\d+(?:\.\d+)*")
OF_AN_RFC = re.compile(r"RFC \d+,? (?:[Ss]ections?) [\d.]+(?:(?:,| and| to) [\d.]+)*")
# Ids with a list of their own elsewhere. The labels of test cases have other letters.
IDS = re.compile(r"(?<![\w-])[DIOV]-\d{1,3}[a-z]?(?![\w-])")

FILES = re.compile(r"(?<![\w./<$}-])(?:core|io|sim|services|ledger|bench|fuzz|tests|docs|scripts)/[\w./@-]*\w")
MADE = re.compile(r"docs/(\.\./docs/)?evidence\b|fuzz/corpus/NAME")     # written by a program, or a name to be filled in


def rules(source):
    """Numbers of the rules that a text names; `R18 to R20` names three."""
    found = {int(n) for n in re.findall(r"\bR(\d\d)\b", source)}
    for first, last in re.findall(r"\bR(\d\d) to R(\d\d)\b", source):
        found |= set(range(int(first), int(last) + 1))
    return found


def foreign(name):
    for number, line in enumerate(text(name).splitlines(), 1):
        for m in [*PAGES.finditer(OF_AN_RFC.sub("", line)), *IDS.finditer(line)]:
            yield "%s:%d: `%s`" % (name, number, m[0])


def missing_files(sources):
    """Places that name a file or folder of this repository, or link to one, where there is none. `core/io/ports` stands for its header."""
    there = set(tracked())
    there |= {str(folder) for n in there for folder in pathlib.PurePath(n).parents} | {n.rsplit(".", 1)[0] for n in there}
    for n in sources:
        in_code = False  # A generic function of Go looks like a link.
        for number, line in enumerate(text(n).splitlines(), 1):
            in_code ^= line.lstrip().startswith("```")
            for m in FILES.finditer(line):
                if m[0] not in there and str(pathlib.PurePath(n).parent / m[0]) not in there and not MADE.match(m[0]):
                    yield "%s:%d: %s" % (n, number, m[0])
            for m in re.finditer(r'\]\(([^)#:"]+)\)', line) if n.endswith(".md") and not in_code else ():
                if not (ROOT / n).parent.joinpath(m[1]).exists():
                    yield "%s:%d: a link to %s" % (n, number, m[1])


def invariants(sources):
    """Comments that name an invariant which neither their file has, nor a header that it includes or that one of those includes."""
    defined = {n: set(re.findall(r"(?m)^//  I(\d+) +\S", text(n))) for n in sources}
    includes = {n: {i for i in re.findall(r'(?m)^#include "([^"]+)"', text(n)) if i in defined} for n in sources}
    for n in sources:
        near = {n} | includes[n]
        near = near.union(*(includes[i] for i in near))
        for number, line in enumerate(text(n).splitlines(), 1):
            for m in re.finditer(r"(?<!\w)I(\d{1,2})(?!\w)", line.partition("//")[2]):
                if not any(m[1] in defined[i] for i in near):
                    yield "%s:%d: I%s" % (n, number, m[1])


files = [n for n in tracked() if pathlib.Path(n).suffix in TEXT and not n.startswith(DATA) and not n.endswith("/package-lock.json")
         and n not in (PAGE, "tests/lint/rules.py", "tests/lint/released_files.txt")]
named = {}
for n in files:
    for rule in rules(text(n)) if not n.endswith(".md") else ():
        named.setdefault(rule, n)
listed = [int(n) for n in re.findall(r"(?m)^\| R(\d\d) \| \S", text(PAGE))]

report = Report()
report.check("every rule that is named stands in %s" % PAGE, ("%s: R%02d" % (named[r], r) for r in sorted(named.keys() - set(listed))))
report.check("every rule of %s is named somewhere, and stands there once, in order" % PAGE,
             ["R%02d" % r for r in listed if r not in named] + ["R%02d follows R%02d" % (b, a) for a, b in zip(listed, listed[1:]) if a >= b])
report.check("nothing refers to a page, section or id that is not in the tree", (f for n in files for f in foreign(n)))
report.check("every file that is named is there", missing_files(files))
report.check("every invariant that a comment names is one of its file, or of a header that it includes", invariants(cpp()))
report.end()
