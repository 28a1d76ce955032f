"""The example shop, and the guides' commands beside the Broker that the first guide starts."""
import json, re

import pytest

from tests.docs import sandbox
from tests.support.waiting import until

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)

BROKER = {"RUSTQUEUE_BROKERS": "127.0.0.1:4151"}


@pytest.fixture(scope="module")
def tree(shared):
    return sandbox.enter(shared)


@pytest.fixture
def queue(tree):
    with sandbox.terminal("env " + sandbox.block("docs/guides/publishing.md", "--dev"), tree, "serving", TMPDIR=str(tree)):
        yield


def messages(tree, command):
    return json.loads(sandbox.paste(f"rustqueuectl {command} -o json", tree, **BROKER))["messages"]


def test_the_shop_runs_as_its_page_says(tree):
    *walk, tests = sandbox.blocks("examples/shop/README.md")
    folder = tree / "examples/shop"
    assert "redrove 1 dead letter" in sandbox.screen("".join(walk) + "wait", folder, TMPDIR=str(tree))
    assert [path.name for path in (folder / "sent").iterdir()] == ["confirmation-1"]
    assert re.search(r"Ran [1-9]\d* tests .*\n\nOK\n", sandbox.screen(tests, folder, 300, TMPDIR=str(tree), NO_COLOR="1"))


def test_a_job_is_published_received_and_finished(tree, queue):
    sandbox.screen(sandbox.block("docs/guides/publishing.md", "/pub?") + sandbox.block("docs/guides/other-languages.md", "/v1/finish"), tree)
    sandbox.screen(sandbox.block("docs/guides/publishing.md", "/mpub"), tree)
    assert [each["body"] for each in messages(tree, "peek emails sender")] == ['{"order": 8}', '{"order": 9}']
    assert sandbox.screen(sandbox.block("docs/guides/other-languages.md", "while "), tree) == '{"order": 8}{"order": 9}'
    assert messages(tree, "peek emails sender") == []


def test_the_plain_loop_logs_a_lease_that_has_ended(tree, queue):
    """Its job is cancelled while it runs. Like a reader, the test has no .curlrc that would make curl hide the response."""
    cancel = "rustqueuectl cancel emails --id $(rustqueuectl peek emails sender -o json | jq -r '.messages[0].id')"
    loop = sandbox.block("docs/guides/other-languages.md", "while ").replace("cat job.txt", cancel)
    shown = sandbox.screen(sandbox.block("docs/guides/publishing.md", "/pub?") + loop, tree, CURL_HOME=str(tree / "state"), **BROKER)
    assert re.search(r"could not report the job: 410 .*removed", shown), shown


def test_the_plain_loop_requeues_a_job_that_fails(tree, queue):
    loop = sandbox.block("docs/guides/other-languages.md", "while ").replace("cat job.txt", "false").replace("defer=5000", "defer=600000")
    sandbox.screen(sandbox.block("docs/guides/publishing.md", "/pub?") + loop, tree)
    assert [each["state"] for each in messages(tree, "peek emails sender")] == ["deferred"]


def test_a_job_is_found_by_its_id(tree, queue):
    publish = "ID=$(curl -s -d job 'http://127.0.0.1:4151/pub?topic=emails&ids=true' | jq -r .first_id)\n"
    shown = sandbox.screen(publish + sandbox.block("docs/guides/publishing.md", "/v1/find"), tree)
    found, promised = json.loads(shown.splitlines()[-1]), json.loads(sandbox.listing("docs/guides/publishing.md", "json", "status"))
    assert found.keys() == promised.keys() and (found["status"], found["channels"]) == (promised["status"], promised["channels"])


def test_a_delayed_job_is_cancelled_or_run_early(tree, queue):
    def comparable(text):
        return re.sub(r'"id":"\w+"|\d{13}', "", text)

    publish = sandbox.block("docs/guides/delayed-jobs.md", "defer=")
    shown = sandbox.screen(publish + sandbox.block("docs/guides/delayed-jobs.md", "/topic/cancel"), tree)
    assert comparable(shown) == comparable(sandbox.listing("docs/guides/delayed-jobs.md", "json", "results"))
    assert messages(tree, "peek emails sender") == []
    sandbox.screen(publish + sandbox.block("docs/guides/delayed-jobs.md", "dead-letters move"), tree)
    assert [each["state"] for each in messages(tree, "peek emails sender")] == ["waiting"]


def test_a_rejected_job_is_listed_and_redriven(tree, queue):
    def comparable(text):
        return re.sub(r"\b[0-9a-f]{16}\b|\b\d+s\b", "", text).split()

    reject = sandbox.block("docs/guides/other-languages.md", "/v1/finish").replace('"http://127.0.0.1:4151/v1/finish', "-d 'invalid address: nobody' \"http://127.0.0.1:4151/v1/reject")
    sandbox.screen(sandbox.block("docs/guides/publishing.md", "/pub?") + reject, tree)
    until("it is a dead letter", lambda: messages(tree, "dead-letters list emails sender"))
    shown = sandbox.screen(sandbox.block("docs/guides/retries.md", "dead-letters list"), tree)
    assert comparable(shown) == comparable(sandbox.listing("docs/guides/retries.md", "text", "FIRST ID"))
    assert "redrove 1 dead letter" in sandbox.screen(sandbox.block("docs/guides/retries.md", "redrive"), tree, **BROKER)


def test_the_log_line_of_the_testing_guide(tree):
    promised = json.loads(sandbox.listing("docs/guides/testing.md", "json", "serving"))
    with sandbox.terminal("rustqueued --dev", tree, '"serving"', TMPDIR=str(tree), RUSTQUEUE_LOG_FORMAT="json") as broker:
        logged = json.loads(until("the line is complete", lambda: re.search(r'.*"serving".*\n', broker.shown()))[0])
    assert logged.keys() == promised.keys() and logged["fields"] == promised["fields"] | {"tcp": "4150", "http": "4151"}


def test_a_unique_id_drops_a_repeat_and_moves_a_reminder(tree, queue):
    sandbox.screen(sandbox.block("docs/guides/unique-ids.md", "evt_1"), tree)
    assert len(messages(tree, "peek payments ledger")) == 1
    shown = sandbox.screen(sandbox.block("docs/guides/unique-ids.md", "--replace"), tree)
    assert "deferred" in shown and "cancelled 1 of 1" in shown and messages(tree, "peek jobs.reminders worker") == [], shown


def test_keys_take_turns(tree, queue):
    shown = sandbox.screen(sandbox.block("docs/guides/limits-and-keys.md", "--key"), tree)
    promised = sandbox.listing("docs/guides/limits-and-keys.md", "text", "acme").splitlines()
    assert [line for line in shown.splitlines() if line in promised] == promised, shown
