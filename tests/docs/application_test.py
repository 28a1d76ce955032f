"""The example shop, and the guides that follow it over HTTP."""
import json, re, textwrap

import pytest

from tests.docs import sandbox
from tests.support import ROOT
from tests.support.waiting import until
from tests.support.web import Site

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)

BROKER = {"RUSTQUEUE_BROKERS": "127.0.0.1:4151"}
# These two pages print whole programs, which guides_test.py and first_worker_test.py run.
OWN_PROGRAMS = {"consume.md", "nsq-clients.md"}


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
    assert re.search(r"Ran [1-9]\d* tests .*\n\nOK\n", sandbox.screen(tests, folder, 300, TMPDIR=str(tree)))


def test_the_guides_quote_the_shop():
    source = "".join(path.read_text() for path in (ROOT / "examples/shop").glob("*.py"))
    quotes = [part for page in (ROOT / "docs/guides").glob("*.md") if page.name not in OWN_PROGRAMS
              for part in re.findall(r"(?ms)^```python\n(.*?)^```$", page.read_text())]
    assert quotes and [quote for quote in quotes if quote not in source and textwrap.indent(quote, "    ") not in source] == []


def test_a_job_is_published_received_and_finished(tree, queue):
    sandbox.screen(sandbox.block("docs/guides/publishing.md", "/pub?") + sandbox.block("docs/guides/workers.md", "/v1/finish"), tree)
    sandbox.screen(sandbox.block("docs/guides/publishing.md", "/mpub"), tree)
    assert [each["body"] for each in messages(tree, "peek emails sender")] == ['{"order": 8}', '{"order": 9}']
    assert sandbox.screen(sandbox.block("docs/guides/workers.md", "while "), tree) == '{"order": 8}OK\n{"order": 9}OK\n'
    assert messages(tree, "peek emails sender") == []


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

    reject = sandbox.block("docs/guides/workers.md", "/v1/finish").replace('"http://127.0.0.1:4151/v1/finish', "-d 'invalid address: nobody' \"http://127.0.0.1:4151/v1/reject")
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


def test_webhooks_are_sent_retried_and_rejected(tree, queue, workspace):
    statuses, calls = {"good": [200], "flaky": [503, 200], "gone": [410]}, []

    def customer(_method, _path, _query, body):
        calls.append(json.loads(body))
        return statuses[calls[-1]][calls.count(calls[-1]) - 1], b""
    site = Site(customer)
    workspace.callback(site.close)
    sends = "".join(f"enqueueWebhook('key-{name}', 'http://{site.address}/', '{name}').then(console.log);\n" for name in statuses)
    (tree / "node_modules").mkdir()
    (tree / "node_modules/rustqueue").symlink_to(tree / "clients/typescript")
    (tree / "enqueue.mjs").write_text(sandbox.listing("docs/guides/webhooks.md", "js", "enqueueWebhook") + sends)
    assert re.fullmatch(r"([0-9a-f]{16}\n){3}", sandbox.paste("node enqueue.mjs", tree))
    (tree / "worker.mjs").write_text(sandbox.listing("docs/guides/webhooks.md", "js", "function handle"))
    with sandbox.terminal("node worker.mjs", tree, "HTTP 503"):
        until("every job has ended", lambda: not messages(tree, "peek webhooks sender"))
    assert sorted(calls) == ["flaky", "flaky", "gone", "good"]
    assert [each["error"] for each in messages(tree, "dead-letters list webhooks sender")] == [f"http://{site.address}/ is gone"]
