"""Checks the manual: the links between pages, the README's figures, and the packages that the Broker needs."""
import collections, configparser, posixpath, re, urllib.parse

from tests.image import dockerfile
from tests.lint.common import text, tracked
from tests.support import ROOT
from tests.support.report import Report

PACKAGES = "docs/install.md"


def prose(page):
    """The page with its fenced code blocks blanked out. Line numbers stay."""
    return re.sub(r"(?ms)^ *```.*?^ *```$", lambda block: "\n" * block[0].count("\n"), text(page))


def anchors(page):
    """As GitHub derives them from headings: lower case, no punctuation, hyphens for spaces, and a number for a repeated one.
    A row of a table has no heading, so it names its own anchor."""
    yield from re.findall(r'<a id="([^"]+)"></a>', prose(page))
    seen = collections.Counter()
    for heading in re.findall(r"(?m)^#+ +(.*?) *$", prose(page)):
        slug = re.sub(r"[^\w\- ]", "", re.sub(r"\]\([^)]*\)", "", heading).lower()).replace(" ", "-")
        yield "%s-%d" % (slug, seen[slug]) if seen[slug] else slug
        seen[slug] += 1


def links(page):
    """Yields (line, path from the root, anchor) for each link or image that stays in the tree."""
    for number, line in enumerate(prose(page).splitlines(), 1):
        for target in re.findall(r"\]\(([^)\s]+)[^)]*\)", re.sub(r"`[^`]*`", "", line)):
            url = urllib.parse.urlsplit(target)
            if not url.scheme:
                path = posixpath.join(posixpath.dirname(page), urllib.parse.unquote(url.path)) if url.path else page
                yield number, posixpath.normpath(path), url.fragment


def broken_links(files):
    for page in (name for name in files if name.endswith(".md")):
        for number, path, anchor in links(page):
            if path not in files and not any(name.startswith(path + "/") for name in files):
                yield "%s:%d: %s does not exist" % (page, number, path)
            elif anchor and path.endswith(".md") and anchor not in anchors(path):
                yield "%s:%d: %s has no heading #%s" % (page, number, path, anchor)


def stale_figures():
    """Rows of the README's performance table that begin no row of the page that they are quoted from."""
    rows = re.findall(r"(?m)^\|.*\d.*\|$", text("README.md").partition("<!-- libraries -->")[2].partition("<!-- end -->")[0])
    return [row for row in rows if row not in text("docs/performance.md")] if rows else ["the README has no figures"]


report, files = Report(), tracked()
report.check("every link leads to a file and a heading", broken_links(files))
pages = [n for n in files if n.startswith("docs/") and n.endswith(".md") and "/releases/" not in n and n != "docs/README.md"]
listed = {path for _, path, _ in links("docs/README.md")}
report.check("docs/README.md, which is also the site's navigation, links to each page", (n for n in pages if n not in listed))
report.check("the README's figures are those of docs/performance.md", stale_figures())
needed = set(dockerfile.packages(dockerfile.stages()[-1][2])) - {"curl"}
report.check("%s names the packages of the image" % PACKAGES, sorted(p for p in needed if not re.search(r"[ `]%s[ `]" % re.escape(p), text(PACKAGES))))
unit = configparser.ConfigParser(strict=False)
unit.read(ROOT / "docs/operations/rustqueued.service")
wanted = {("Service", "Restart"): "always", ("Unit", "StartLimitIntervalSec"): "0"}
report.check("systemd restarts the Broker for as long as it takes", ("%s is not %s" % (key[1], value) for key, value in wanted.items() if unit.get(*key, fallback="") != value))
report.end()
