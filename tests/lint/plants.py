"""The planted bugs stay out of core/, and their catalogue fits the sources. This needs no build."""
import collections, re

from scripts.plants import catalogue
from tests.lint.common import cpp, text, tracked
from tests.support.report import Report


def misfits(bugs):
    sources = {name for name in cpp("core") if name.endswith(".cc")}
    for name in catalogue.files_of(bugs):
        yield from catalogue.patched(name, text(name), bugs)[1] if name in sources else ["%s is no .cc file of core/" % name]


def defects_of(bug, files_of_test):
    for change in bug.changes:
        if "PLANTED" not in change.replacement:
            yield "a change does not depend on PLANTED, so it would always be on"
        if "//" in change.replacement:
            yield "a replacement becomes one line, so it cannot have a comment"
    if not bug.catches and not bug.tests:
        yield "it names no simulation and no test"
    for catch in bug.catches:
        try:
            if re.search(catch.failure, "anything"):
                yield "its expected failure matches anything"
        except re.error as error:
            yield "its expected failure is no regular expression: %s" % error
    for test in bug.tests:
        if not any('"%s"' % bug.name in text(name) for name in files_of_test[test]):
            yield "there is no test %s that plants it" % test


bugs = catalogue.read()
files_of_test = collections.defaultdict(list)
for name in cpp("tests"):
    for test in re.findall(r"^TEST\w*\((\w+),\s+(\w+)\)", text(name), re.M):
        files_of_test[".".join(test)].append(name)
report = Report()
report.check("core/ mentions no planted bug",
             ("%s:%d: planted bugs belong in sim/plants" % (name, number) for name in tracked() if name.startswith("core/")
              for number, line in enumerate(text(name).lower().splitlines(), 1) if re.search(r"(?<![a-z])plant(s|ed)?(?![a-z])", line)))
report.check("the text of each of %d planted bugs occurs exactly once" % len(bugs), misfits(bugs))
report.check("planted bugs have different names", (name for name, count in collections.Counter(bug.name for bug in bugs).items() if count > 1))
report.check("each planted bug has a switch, and says what catches it",
             ("%s: %s" % (bug.name, defect) for bug in bugs for defect in defects_of(bug, files_of_test)))
report.end()
