"""Checks the manual: the links between pages, the README's figures, the tables of log events, and the packages that the Broker needs."""
import collections, configparser, posixpath, re, urllib.parse

from tests.image import dockerfile
from tests.lint.common import cpp, text, tracked
from tests.support import ROOT
from tests.support.report import Report

PACKAGES = "docs/install.md"
LOGS = "docs/reference/logs.md"  # It has a section for each program.
# What belongs to the other programs. Everything else may be logged by the Broker, and by them as well.
OTHERS = {"Discovery and proxy": ("core/discovery/", "core/proxy/", "core/gateway/", "services/rustqueue-discovery/", "services/rustqueue-proxy/"),
          "Operator": ("core/operator/", "core/kube/election", "services/rustqueue-operator/"),
          "Console": ("core/console/", "core/manage/", "services/rustqueue-console/"),
          "Worker": ("core/ctl/", "services/rustqueuectl/")}


def second_arguments(source):
    """Of every call `log(level, event, ...)` and `append(level, event, ...)` of the log: the text of `event`."""
    for m in re.finditer(r"\b(?:log|append|format_line)\(", source):
        arguments, depth, at, quoted = [""], 0, m.end(), False
        while at < len(source) and depth >= 0:
            c = source[at]
            if quoted and c == "\\":
                arguments[-1] += source[at:at + 2]
                at += 2
                continue
            quoted ^= c == '"'
            if not quoted:
                depth += (c in "([{") - (c in ")]}")
                if c == "," and depth == 0:
                    arguments.append("")
                    at += 1
                    continue
            arguments[-1] += c
            at += 1
        for first, second in zip(arguments, arguments[1:]):
            if "Level::" in first:
                yield second


def logged():
    """Event -> files that write it."""
    found = {}
    for name in cpp("core", "services", "io"):
        if name.startswith(("services/", "core/", "io/real/")) and not name.startswith(("services/rustqueue-bench/", "services/rustqueue-sim/")):
            source = re.sub(r"(?m)//[^\n\"]*$", "", text(name))
            for argument in second_arguments(source):
                for event in re.findall(r'"([a-z_]+)"', argument.replace("kChangeEvent", '"admin_change"')):
                    found.setdefault(event, set()).add(name)
    return found


def documented(page, program):
    section = text(page).split("\n## %s\n" % program)[1].split("\n## ")[0]
    return {event for line in section.splitlines() if line.startswith("| `") for event in re.findall(r"`([a-z_]+)`", line.split("|")[1])}


def prose(page):
    """The page with its fenced code blocks blanked out. Line numbers stay."""
    return re.sub(r"(?ms)^ *```.*?^ *```$", lambda block: "\n" * block[0].count("\n"), text(page))


def anchors(page):
    """As GitHub derives them from headings: lower case, no punctuation, hyphens for spaces, and a number for a repeated one."""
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
events = logged()
report.check("log events are found", [] if len(events) > 20 else ["only %d" % len(events)])
elsewhere = tuple(folder for folders in OTHERS.values() for folder in folders)
for program, folders in {"Broker": (), **OTHERS}.items():
    rows = documented(LOGS, program)
    own = {e for e, files in events.items() if any(f.startswith(folders) if folders else not f.startswith(elsewhere) for f in files)}
    shared = {e for e, files in events.items() if any(not f.startswith(elsewhere) for f in files)}
    report.check("%s: every log event is in %s" % (program, LOGS), sorted("%s: %s" % (min(events[e]), e) for e in own - rows))
    report.check("%s: every listed event is logged" % program, sorted(rows - own - shared))
needed = set(dockerfile.packages(dockerfile.stages()[-1][2])) - {"curl"}
report.check("%s names the packages of the image" % PACKAGES, sorted(p for p in needed if not re.search(r"[ `]%s[ `]" % re.escape(p), text(PACKAGES))))
unit = configparser.ConfigParser(strict=False)
unit.read(ROOT / "docs/operations/rustqueued.service")
wanted = {("Service", "Restart"): "always", ("Unit", "StartLimitIntervalSec"): "0"}
report.check("systemd restarts the Broker for as long as it takes", ("%s is not %s" % (key[1], value) for key, value in wanted.items() if unit.get(*key, fallback="") != value))
report.end()
