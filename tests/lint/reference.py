"""Checks the reference pages against the tables in the code: settings, routes, error codes and metrics.

    scripts/check --fix    first regenerates the tables of docs/reference/configuration.md from rustqueued.example.toml and
                           core/declared/settings.cc, and that of docs/reference/nsqd.md from core/flags/table.cc

Names are compared here, without a build. tests/broker/config_table_test.cc checks the example's defaults, and
tests/docs/manual_test.py checks the tokens of routes and the types of metrics against running programs.
"""
import re, sys

from tests.lint.common import cpp, text, tracked
from tests.support import ROOT
from tests.support.report import Report

EXAMPLE, CONFIGURATION = "rustqueued.example.toml", "docs/reference/configuration.md"
HTTP_API, METRICS = "docs/reference/http-api.md", "docs/reference/metrics.md"
CHART_KEYS = "helm/rustqueue/broker-keys.txt"
INTERNAL_API = "docs/contributing/internal-api.md"
GENERATED = "<!-- The rest is generated from rustqueued.example.toml by `scripts/check --fix`. -->\n"
FLAGS = "docs/reference/nsqd.md"
FLAGS_GENERATED = "<!-- The rest is generated from core/flags/table.cc by `scripts/check --fix`. -->\n"
NOT_METRICS = {"rustqueue_console_session"}  # a cookie
LIVE_FEED_CODES = {"E_AUTH_FAILED", "E_WS_CAPACITY"}  # described with the live feed

def differences(page, documented, actual):
    yield from ("%s lacks %s" % (page, name) for name in sorted(set(actual) - set(documented)))
    yield from ("%s has %s, which the code does not" % (page, name) for name in sorted(set(documented) - set(actual)))

def example_settings():
    """Yields (section, key, value, description, variable). The description is the comment above the key."""
    section = ""
    for paragraph in text(EXAMPLE).strip().split("\n\n"):
        comment, variable = [], ""
        for line in paragraph.splitlines():
            line = line.removeprefix("# ")
            if header := re.fullmatch(r"\[([a-z.]+)\]", line):
                section, comment = header[1], []
            elif setting := re.fullmatch(r"([a-z_]+) = (.*)", line):
                yield section, setting[1], setting[2], " ".join(comment), variable
                comment, variable = [], ""
            elif line.startswith("Environment: "):
                variable = line.removeprefix("Environment: ")
            else:
                comment.append(line)

def configuration_page():
    # The example shows a value to copy for keys that are unset by default, and the image's volume as the data directory.
    defaults = dict(re.findall(r'^ +\{"([a-z_.]+)", "(.*)", "\w*"\},', text("tests/broker/config_table_test.cc"), re.M))
    page, current = text(CONFIGURATION).split(GENERATED)[0] + GENERATED, None
    for section, key, value, description, variable in example_settings():
        if section != current:
            current = section
            page += "\n## %s\n\n| Key | Default | Description |\n| --- | --- | --- |\n" % ("[%s]" % section if section else "Top level")
        default = defaults.get((section + "." + key).lstrip("."), value.strip('"'))
        shown = "unset" if not default else '`"%s"`' % default if value.startswith('"') else "`%s`" % default
        page += "| `%s` | %s | %s%s |\n" % (key, shown, description, " Environment: `%s`." % variable if variable else "")
    return page + topics_file_tables()

def topics_file_tables():
    page = "\n## Topics file\n\nThe keys of an entry of the [topics file](../operations/topics.md), and then those of a Channel in it.\n"
    for table in re.findall(r"k\w+Settings\[\] = \{(.*?)^\};", text("core/declared/settings.cc"), re.S | re.M):
        page += "\n| Key | On Kubernetes | Description |\n| --- | --- | --- |\n"
        rows = re.findall(r'"(\w+)",\s+"(\w+)",\s+Kind::\w+,((?:\s*"[^"]*")+)', table)
        assert len(rows) == table.count("Kind::"), "a row of core/declared/settings.cc is not understood"
        for key, field, about in rows:
            page += "| `%s` | `%s` | %s |\n" % (key, field, "".join(re.findall(r'"([^"]*)"', about)).replace("*", "`*`"))
    return page

def chart_keys():
    """The chart refuses every other key of queue.brokerConfig."""
    keys = "".join((section + "." + key).lstrip(".") + "\n" for section, key, *_ in example_settings())
    return "# The keys of the Broker. `scripts/check --fix` writes this file.\n" + keys

def settings():
    def named(key, variable):
        return "%s (%s)" % (key, variable or "no variable")
    table = re.findall(r'^ +RQ_(?:INT|VAL|ADDR)\(([\w.]+),(?: \w+,)? "(\w*)"\)', text("core/config/config_keys.cc"), re.M)
    shown = list(example_settings())
    yield from differences(EXAMPLE, [named((s + "." + key).lstrip("."), v) for s, key, _, _, v in shown], [named(*row) for row in table])
    yield from ("%s: %s needs a sentence above it" % (EXAMPLE, key) for _, key, _, description, _ in shown if not description.endswith("."))
    for name, wanted in ((CONFIGURATION, configuration_page()), (CHART_KEYS, chart_keys())):
        if text(name) != wanted:
            yield "%s is out of date: run scripts/check --fix" % name

def http_pages():
    """The routes for users, and those that the programs call on each other."""
    return text(HTTP_API) + text(INTERNAL_API)

def flag_rows():
    """(name, default, effect, key, meaning) of each flag of nsqd."""
    return re.findall(r'\{"([a-z0-9-]+)", Type::\w+, "([^"]*)", Effect::(\w+), "([\w.]*)",\s+"([^"]*)"\}', text("core/flags/table.cc"))

def flags_page():
    odd = dict(re.findall(r'^ +\{"([a-z0-9-]+)", "(\w+)"\},', text("core/flags/table.cc"), re.M))
    page = text(FLAGS).split(FLAGS_GENERATED)[0] + FLAGS_GENERATED
    page += "\n| Flag | Default | Key of `rustqueued` | Description |\n| --- | --- | --- | --- |\n"
    for name, default, effect, key, meaning in flag_rows():
        ours = "`%s`" % key if key else "No effect" if effect == "none" else ""
        in_file = " The file calls it `%s`." % odd[name] if name in odd else ""
        page += "| `-%s` | %s | %s | %s%s |\n" % (name, "`%s`" % default if default else "", ours, meaning, in_file)
    return page

def flags():
    if len(flag_rows()) != len(re.findall(r'", Type::', text("core/flags/table.cc"))):
        yield "core/flags/table.cc has a row that this script cannot read"
    if text(FLAGS) != flags_page():
        yield "%s is out of date: run scripts/check --fix" % FLAGS

def routes():
    """A route with an argument in its path is compared by its prefix, since the code has no table of its methods."""
    source = text("core/broker/http/http_routes.cc")
    actual = ["%s %s" % (method, path) for path, method in re.findall(r'\{"(/[^"]*)", "([A-Z]+)", Route::', source)]
    actual += re.findall(r'k\w+Prefix = "(/[^"]*)"', source)
    rows = re.findall(r"^\| `([A-Z]+) (/[^`]*)` \|", http_pages(), re.M)
    return differences(HTTP_API, [path.split("{")[0] if "{" in path else "%s %s" % (method, path) for method, path in rows], actual)

def error_codes():
    sources = "".join(text(name) for name in cpp("core") if re.match(r"core/broker/http/(http_|json_body|native_json)", name))
    for constant, code in re.findall(r'(k\w+) = ("E_[A-Z_]+")', "".join(text(name) for name in cpp("core") if name.startswith("core/wire/"))):
        sources = sources.replace("wire::" + constant, code)
    actual = set(re.findall(r'(?:error_response|_refused)\([^"()]*(?:\(\)[^"()]*)?"([A-Z_]+)"(?: : "([A-Z_]+)")?', sources))
    actual = {code for pair in actual for code in pair if code}
    documented = set(re.findall(r"`([A-Z][A-Z_]+)`", http_pages()))
    yield from ("%s lacks %s" % (HTTP_API, code) for code in sorted(actual - documented) if code not in LIVE_FEED_CODES)
    in_tables = re.findall(r"^\| \d{3}[\d, ]* \| (.*?) \|", http_pages(), re.M)
    yield from ("%s has %s, which the code does not" % (HTTP_API, code) for code in re.findall(r"`(\w+)`", " ".join(in_tables)) if code not in actual)

def exported_metrics():
    return {name for source in cpp("core") for name in re.findall(r'"(rustqueue_[a-z0-9_]+)"', text(source))} - NOT_METRICS

def metrics_in_pages(exported):
    for page in (name for name in tracked() if name.startswith("docs/") and name.endswith(".md")):
        for name in sorted(set(re.findall(r"\brustqueue_[a-z0-9]+_[a-z0-9_]*[a-z0-9]\b", text(page)))):
            if name not in exported | NOT_METRICS and re.sub(r"_(bucket|sum|count)$", "", name) not in exported:
                yield "%s names %s, which no program exports" % (page, name)

if "--fix" in sys.argv[1:]:
    (ROOT / CONFIGURATION).write_text(configuration_page())
    (ROOT / CHART_KEYS).write_text(chart_keys())
    (ROOT / FLAGS).write_text(flags_page())
report, exported = Report(), exported_metrics()
report.check("the configuration reference describes every key", settings())
report.check("the reference of nsqd's flags describes every flag", flags())
report.check("the HTTP reference lists every route", routes())
report.check("the HTTP reference lists every error code", error_codes())
report.check("the metrics reference lists every metric", differences(METRICS, re.findall(r"^\| `(rustqueue_\w+)` \|", text(METRICS), re.M), exported))
report.check("every metric that a page names exists", metrics_in_pages(exported))
report.end()
