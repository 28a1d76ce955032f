"""The example shop, and the guides that follow it over HTTP."""
import json, re, textwrap

import pytest

from tests.docs import sandbox
from tests.support import ROOT
from tests.support.waiting import until
from tests.support.web import Site

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)

BROKER = {"RUSTQUEUE_BROKERS": "127.0.0.1:4151"}
# These pages print programs of their own, which guides_test.py, first_worker_test.py, unique_ids_test.py and a test below run.
OWN_PROGRAMS = {"consume.md", "nsq-clients.md", "schedules.md", "unique-ids.md"}


@pytest.fixture(scope="module")
def tree(shared):
    root = sandbox.enter(shared)
    (root / "node_modules").mkdir()
    (root / "node_modules/rustqueue").symlink_to(root / "clients/typescript")
    return root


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


def test_the_guides_quote_the_examples():
    source = "".join(path.read_text() for folder in ("shop", "recipes") for path in (ROOT / "examples" / folder).glob("*.py"))
    quotes = [part for page in (ROOT / "docs/guides").glob("*.md") if page.name not in OWN_PROGRAMS
              for part in re.findall(r"(?ms)^```python\n(.*?)^```$", page.read_text()) if "message_id" not in part]  # The next test runs those.
    assert quotes and [quote for quote in quotes if not any(textwrap.indent(quote, " " * depth) in source for depth in (0, 4, 8))] == []


def test_a_job_is_published_and_cancelled_by_its_message_id(tree, queue):
    calls = [sandbox.listing("docs/guides/publishing.md", "python", "message_id"),
             *(sandbox.listing("docs/guides/delayed-jobs.md", "python", words) for words in ("queue.publish", "queue.cancel"))]
    start = 'import time, rustqueue\nqueue, body, due_at = rustqueue.Client(), "reminder", time.time() + 600\n'
    (tree / "calls.py").write_text(start + "".join(calls) + "print(result)")
    assert sandbox.paste("python3 calls.py", tree, PYTHONPATH="clients/python") == "cancelled\n"
    assert [each["state"] for each in messages(tree, "peek emails sender")] == ["deferred"]


def test_the_scheduled_worker_reads_the_day_from_its_job(tree, queue):
    [worker] = re.findall(r"(?ms)^```python\n(.*?)^```$", (ROOT / "docs/guides/schedules.md").read_text())
    (tree / "nightly.py").write_text("""import os, signal, rustqueue
queue = rustqueue.Client("http://127.0.0.1:4151")
queue.publish("nightly-report", "2027-03-01T02:30:00Z")
def write_report(day):
    print(day)
    os.kill(os.getpid(), signal.SIGTERM)
""" + worker)
    assert sandbox.paste("python3 nightly.py", tree, PYTHONPATH="clients/python") == "2027-03-01\n"


def test_a_job_is_published_received_and_finished(tree, queue):
    sandbox.screen(sandbox.block("docs/guides/publishing.md", "/pub?") + sandbox.block("docs/guides/plain-http.md", "/v1/finish"), tree)
    sandbox.screen(sandbox.block("docs/guides/publishing.md", "/mpub"), tree)
    assert [each["body"] for each in messages(tree, "peek emails sender")] == ['{"order": 8}', '{"order": 9}']
    assert sandbox.screen(sandbox.block("docs/guides/plain-http.md", "while "), tree) == '{"order": 8}{"order": 9}'
    assert messages(tree, "peek emails sender") == []


def test_the_plain_loop_logs_a_lease_that_has_ended(tree, queue):
    """Its job is cancelled while it runs. Like a reader, the test has no .curlrc that would make curl hide the response."""
    cancel = "rustqueuectl cancel emails --id $(rustqueuectl peek emails sender -o json | jq -r '.messages[0].id')"
    loop = sandbox.block("docs/guides/plain-http.md", "while ").replace("cat job.txt", cancel)
    shown = sandbox.screen(sandbox.block("docs/guides/publishing.md", "/pub?") + loop, tree, CURL_HOME=str(tree / "state"), **BROKER)
    assert re.search(r"could not report the job: 410 .*removed", shown), shown


def test_the_plain_loop_requeues_a_job_that_fails(tree, queue):
    loop = sandbox.block("docs/guides/plain-http.md", "while ").replace("cat job.txt", "false").replace("defer=5000", "defer=600000")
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

    reject = sandbox.block("docs/guides/plain-http.md", "/v1/finish").replace('"http://127.0.0.1:4151/v1/finish', "-d 'invalid address: nobody' \"http://127.0.0.1:4151/v1/reject")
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
    (tree / "enqueue.mjs").write_text(sandbox.listing("docs/guides/webhooks.md", "js", "enqueueWebhook") + sends)
    assert re.fullmatch(r"([0-9a-f]{16}\n){3}", sandbox.paste("node enqueue.mjs", tree))
    (tree / "worker.mjs").write_text(sandbox.listing("docs/guides/webhooks.md", "js", "function handle"))
    with sandbox.terminal("node worker.mjs", tree, "HTTP 503"):
        until("every job has ended", lambda: not messages(tree, "peek webhooks sender"))
    assert sorted(calls) == ["flaky", "flaky", "gone", "good"]
    assert [each["error"] for each in messages(tree, "dead-letters list webhooks sender")] == [f"http://{site.address}/ is gone"]


def run_bulk_worker(tree, setup, worker):
    """Runs a worker of the guide after an import of 250 jobs, until it has had them all. Returns what its handler printed."""
    start = "await startImport(Array.from({ length: 250 }, (_, number) => `import-${number}`));\n"
    parts = [sandbox.listing("docs/guides/bulk.md", "js", "startImport"), start, setup, sandbox.listing("docs/guides/bulk.md", "js", worker)]
    (tree / "bulk.mjs").write_text("".join(parts))
    with sandbox.terminal("node bulk.mjs", tree, "import-") as shell:
        until("it has had the whole import", lambda: shell.shown().count("import-") == 250)
    return [line for line in shell.shown().splitlines() if "import-" in line or "upload" in line]


def test_an_import_is_handled_in_batches(tree, queue):
    batches = run_bulk_worker(tree, "const insertRows = (rows) => console.log(rows.map((row) => row.path).join(' '));\n", "batchWorker")
    assert max(len(batch.split()) for batch in batches) == 100 and messages(tree, "peek imports catalog") == []


def test_an_upload_overtakes_an_import(tree, queue):
    setup = "await queue.publishJson('uploads', { path: 'upload' });\nconst makeThumbnail = (job) => console.log(job.json().path);\n"
    assert run_bulk_worker(tree, setup, "makeThumbnail")[0] == "upload"
