"""Keeps the user's manual and the README short.

The manual is every Markdown page under docs/, release notes included, except the pages for contributors in docs/contributing/.
All its bytes count, except the part of a page that a script writes. References that are only checked against the code count too.
"""
from tests.lint.common import tracked
from tests.support import ROOT
from tests.support.report import Report

MANUAL_BYTES, README_BYTES = 190_000, 8_000
# A page, and the line below which a script writes it. tests/lint/reference.py fails on any other text there.
GENERATED = dict.fromkeys(("docs/reference/configuration.md", "docs/reference/nsqd-flags.md"), b"<!-- The rest is generated")


def written_bytes(page):
    content = (ROOT / page).read_bytes()
    return len(content.partition(GENERATED[page])[0] if page in GENERATED else content)


def excess(pages, limit):
    """Nothing while the pages stay under the limit. Otherwise the total, and then the pages, largest first."""
    sizes = sorted(((written_bytes(page), page) for page in pages), reverse=True)
    total = sum(size for size, _ in sizes)
    print("note: %d of %d bytes in %s" % (total, limit, pages[0] if len(pages) == 1 else "%d pages" % len(pages)))
    return ["remove at least %d bytes" % (total - limit + 1), *("%6d %s" % row for row in sizes)] if total >= limit else []


manual = [n for n in tracked() if n.startswith("docs/") and n.endswith(".md") and not n.startswith("docs/contributing/")]
report = Report()
report.check("the manual is under %d bytes, without docs/contributing/ and the generated tables" % MANUAL_BYTES,
             excess(manual, MANUAL_BYTES))
report.check("the README is under %d bytes" % README_BYTES, excess(["README.md"], README_BYTES))
report.end()
