"""The generator of the findings' and log events' tables notices each mistake, planted in a copy of the tree in memory."""
import re

import pytest

from tests.lint import diagnostics
from tests.lint.diagnostics import ALERTS_PAGE, EVENTS, FINDINGS, LOGS_PAGE, RULES, Files

CHANNELS, PROXY = "core/diagnosis/channels.cc", "core/proxy/proxy.cc"


@pytest.fixture(scope="module")
def tree() -> Files:
    return diagnostics.read_files()


def appended(tree: Files, name: str, addition: str) -> Files:
    return {**tree, name: f"{tree.get(name, '')}\n{addition}\n"}


@pytest.mark.parametrize(("name", "addition", "code"), [
    (CHANNELS, 'report(late ? "clock_late" : "paused", topic);', "clock_late"),
    (CHANNELS, 'return tell("asleep", channel.waiting, detail);', "asleep"),
    (CHANNELS, 'return about(broker, kCritical,\n "melted", detail);', "melted"),
    ("core/console/snapshot.cc", 'add({.severity = diagnosis::kWarning,\n .code = "view_old"});', "view_old"),
    (RULES, "- alert: RustQueuePlanted", "RustQueuePlanted"),
])
def test_a_finding_or_alert_without_a_text_fails(tree: Files, name: str, addition: str, code: str) -> None:
    assert f"{FINDINGS} lacks {code}, which is in {name}" in diagnostics.finding_errors(appended(tree, name, addition))


@pytest.mark.parametrize(("name", "addition", "program", "event"), [
    ("core/queue/engine_pull.cc", 'host.log.log(io::Level::warn, "ipv6_off", "");', "broker", "ipv6_off"),
    (PROXY, 'log_.log(\n level_of(a, b), good ? "serving" : "planted", fields);', "discovery_and_proxy", "planted"),
    (PROXY, 'log_.log(io::Level::info, "leading", "");', "discovery_and_proxy", "leading"),  # Only the operator's has a text.
])
def test_an_event_without_a_text_fails(tree: Files, name: str, addition: str, program: str, event: str) -> None:
    assert f"{EVENTS} ({program}) lacks {event}, which is in {name}" in diagnostics.event_errors(appended(tree, name, addition))


@pytest.mark.parametrize(("entry", "error"), [
    ('codes = ["gone"]\nmeaning = "A."\naction = "B."', "has gone, which the code does not"),
    ('alerts = ["RustQueueGone"]\nmeaning = "A."\naction = "B."', "has RustQueueGone, which the code does not"),
    ('codes = ["paused"]\nmeaning = "A."\naction = "B."', "has paused more than once"),
    ('codes = ["gone"]\nmeaning = "A."\naction = " "', "gone has no action"),
    ('codes = ["gone"]\nmeaning = "A."\naction = "B."\nalert = ["C"]', "gone has the unknown key alert"),
    ('meaning = "A."\naction = "B."', "has no name"),
])
def test_a_wrong_entry_fails(tree: Files, entry: str, error: str) -> None:
    assert error in "\n".join(diagnostics.finding_errors(appended(tree, FINDINGS, f"[[findings]]\n{entry}")))


def test_a_code_that_is_only_ranked_counts_as_removed(tree: Files) -> None:
    files = {**tree, CHANNELS: tree[CHANNELS].replace('"paused"', "code")}
    assert f"{FINDINGS} has paused, which the code does not" in diagnostics.finding_errors(files)


def test_the_text_of_an_event_that_is_not_logged_fails(tree: Files) -> None:
    files = appended(tree, EVENTS, '[[worker.normal]]\nevents = ["gone"]\nmeaning = "A."')
    assert f"{EVENTS} (worker) has gone, which the code does not" in diagnostics.event_errors(files)


@pytest.mark.parametrize(("page", "source"), [(ALERTS_PAGE, FINDINGS), (LOGS_PAGE, EVENTS)])
def test_a_stale_page_fails_until_it_is_regenerated(tree: Files, page: str, source: str) -> None:
    files = {**tree, source: tree[source].replace("Check ", "Check | ")}
    assert "out of date" in "".join(diagnostics.page_errors(files, page, source))
    files[page] = diagnostics.generated(files, page, source)
    assert not list(diagnostics.page_errors(files, page, source))
    assert r"Check \| " in files[page]


def test_a_table_without_a_place_in_the_page_fails(tree: Files) -> None:
    files = {**tree, LOGS_PAGE: tree[LOGS_PAGE].replace("<!-- generated", "<!--", 1)}
    assert "marks places" in "".join(diagnostics.page_errors(files, LOGS_PAGE, EVENTS))


def test_each_finding_has_one_anchor(tree: Files) -> None:
    anchors = re.findall(r'<a id="(\w+)"></a>', diagnostics.generated(tree, ALERTS_PAGE, FINDINGS))
    assert "disk_pressure" in anchors and sorted(anchors) == sorted(diagnostics.reported_codes(tree))
