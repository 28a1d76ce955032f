"""The guides' code in Python, TypeScript and Go. The pages quote examples/guides, and each example runs against one Broker."""
import json, os, re, shutil, subprocess, sys, textwrap, time

import pytest

from tests.compat import build
from tests.support import ROOT
from tests.support.program import Program
from tests.support.waiting import until
from tests.support.web import Site, get

EXAMPLES, GUIDES = ROOT / "examples", sorted((ROOT / "docs/guides").glob("*.md"))
FENCE = re.compile(r"(?ms)^```(\w*)\n(.*?)^```$")
SUFFIXES = {"python": ".py", "typescript": ".ts", "js": ".js", "go": ".go", "toml": ".toml"}
# Complete programs, which guides_test.py runs as printed.
OWN_PROGRAMS = ("BaseHTTPRequestHandler", "new WebSocket")
DAY = 86400


@pytest.mark.parametrize("page", GUIDES, ids=lambda page: page.stem)
def test_a_guide_quotes_the_examples_in_three_languages(page):
    blocks = FENCE.findall(page.read_text())
    for language, quote in blocks:
        if language in SUFFIXES and not any(words in quote for words in OWN_PROGRAMS):
            source = "".join(path.read_text() for path in EXAMPLES.glob("*/**/*" + SUFFIXES[language]))
            assert any(textwrap.indent(quote, indent) in source for indent in ("", "  ", "    ", "\t")), quote
    if page.name != "other-languages.md":
        assert re.search("python (typescript|js) go", " ".join(language for language, _ in blocks))


@pytest.fixture(scope="module")
def folder(shared):
    copy = shutil.copytree(EXAMPLES / "guides", shared.folder / "guides")
    (copy / "node_modules").mkdir()
    (copy / "node_modules/rustqueue").symlink_to(ROOT / "clients/typescript")
    build.go_build(EXAMPLES / "guides", copy / "guides", ".")
    return copy


@pytest.fixture(scope="module")
def queue(shared, folder):
    broker = shared.broker({"queue": {"topics_file": str(folder / "topics.toml")}, "security": {"open_bodies": True}}).wait_ready()
    for names in ("uploads thumbnails", "imports thumbnails catalog", "charges billing", "webhooks sender"):
        broker.create(*names.split())
    return broker


class Examples:
    def __init__(self, language, folder, broker, ctl):
        self.language, self.folder, self.broker, self.ctl, self.began = language, folder, broker, ctl, int(time.time())
        command = {"python": [sys.executable, "-B", "guides.py"], "typescript": ["node", "guides.ts"], "go": ["./guides"]}[language]
        self.command, self.env = [*build.MEMORY_LIMIT, *command], {"RUSTQUEUE_URL": "http://" + broker.address}

    def call(self, *words):
        done = subprocess.run([*self.command, *words], cwd=self.folder, env=os.environ | self.env, capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def work(self, name, is_done):
        """Runs a worker until is_done(its output), and returns that output after a clean shutdown."""
        with Program(self.folder, name, [*self.command, name], env=self.env) as worker:
            worker.wait_until("has done its jobs", lambda: is_done(worker.output()))
            assert worker.terminate() == 0, worker.output()
        return worker.output()

    def unfinished(self, topic, channel):
        peek = [self.ctl, "--brokers", self.broker.address, "peek", topic, channel, "-o", "json"]
        return json.loads(subprocess.check_output(peek))["messages"]

    def waits(self, topic, channel):
        """For each unfinished job, the seconds from the start of the case until it's due."""
        return [job["due_at_ms"] / 1000 - self.began for job in self.unfinished(topic, channel)]


@pytest.fixture(params=["python", "typescript", "go"])
def examples(request, shared, folder, queue):
    for name, topic in queue.stats().items():
        for channel in topic["channels"]:
            queue.post(f"/channel/empty?topic={name}&channel={channel}")
    return Examples(request.param, folder, queue, shared.programs / "rustqueuectl")


def test_a_job_is_published_and_handled(examples):
    assert re.fullmatch("[0-9a-f]{16}", examples.call("publish"))
    assert examples.work("sender", bool) == "confirmed order 7\n"
    assert examples.work("typed", bool) == "confirmed order 8\n"
    assert examples.unfinished("emails", "sender") == []


def test_an_upload_overtakes_an_import_which_is_handled_in_batches(examples, queue):
    assert examples.call("import", *(f"import-{number}" for number in range(250))) == "250"
    queue.publish("uploads", ["upload"])
    thumbnails = examples.work("thumbnails", lambda shown: shown.count("\n") == 251).splitlines()
    assert thumbnails.index("thumbnail of upload") < 125  # Eight handlers print at once.
    batches = examples.work("catalog", lambda _: queue.channel("imports", "catalog")["depth"] == 0)
    assert max(map(int, re.findall(r"inserted (\d+) rows", batches))) == 100


def test_each_kind_of_failure_and_the_retry_of_a_dead_letter(examples, queue):
    queue.publish("charges", ["200", "402", "429", "500"])
    examples.work("billing", lambda shown: shown.count("called the API") >= 4)
    until("the declined charge has left", lambda: queue.channel("charges", "billing")["depth"] == 2)
    assert [job.get("attempts", 0) for job in examples.unfinished("charges", "billing")] == [0, 1]
    snoozed, failed = examples.waits("charges", "billing")
    assert snoozed >= 30 and failed >= 60
    assert re.fullmatch("[0-9a-f]{16} the card was declined\n1", examples.call("retry"))
    assert queue.channel("charges", "billing")["depth"] == 3


def test_a_reminder_is_delayed_and_cancelled(examples):
    message_id = examples.call("remind")
    assert examples.waits("emails", "sender") == [pytest.approx(3 * DAY, abs=600)]
    assert examples.call("cancel", message_id) == "cancelled" and examples.unfinished("emails", "sender") == []


def test_a_repeated_payment_is_stored_once(examples):
    assert [examples.call("payment", examples.language) for _ in range(2)] == ["", "already have " + examples.language]
    assert len(examples.unfinished("payments", "ledger")) == 1


def test_edits_are_debounced(examples):
    for words in (("edit", "a"), ("edit", "b"), ("edit", "c"), ("edit", "a"), ("delete", "c")):
        examples.call(*words)
    assert [job["body"] for job in examples.unfinished("jobs.index", "worker")] == ["b", "a"]
    assert min(examples.waits("jobs.index", "worker")) >= 30


@pytest.mark.parametrize("examples", ["python"], indirect=True)
def test_a_repeated_invoice_starts_no_second_chain(examples, queue):
    first = int(time.time())
    queue.publish("jobs.invoices", [json.dumps({"customer": name, "due_at": first}) for name in ("ada", "ada", "former")])
    shown = examples.work("invoices", lambda _: queue.channel("jobs.invoices", "worker")["depth"] == 1)
    assert shown == f"invoiced ada for {first}\n" * 2
    assert [json.loads(job["body"]) for job in examples.unfinished("jobs.invoices", "worker")] == [{"customer": "ada", "due_at": first + 30 * DAY}]


def test_the_scheduled_worker_reads_the_day_from_its_job(examples, queue):
    queue.publish("nightly-report", ["2001-03-01T02:30:00Z"])
    examples.work("reports", lambda shown: "report for 2001-03-01\n" in shown)


def test_a_throttled_tenant_holds_up_no_other(examples):
    for tenant, change in (("acme", "429 first"), ("acme", "200 second"), ("globex", "200 other")):
        examples.call("change", f"{tenant}-{examples.language}", change)
    shown = examples.work("sync", lambda shown: "first" in shown and "other" in shown)
    left = [(job["body"], job.get("attempts", 0)) for job in examples.unfinished("accounts", "sync")]
    assert "second" not in shown and left == [("429 first", 0), ("200 second", 0)]


def test_webhooks_are_sent_retried_and_rejected(examples, queue, workspace):
    statuses, calls = {"good": [200], "flaky": [503, 200], "gone": [410]}, []

    def customer(_method, _path, _query, body):
        calls.append(json.loads(body))
        return statuses[calls[-1]][calls.count(calls[-1]) - 1], b""
    site = Site(customer)
    workspace.callback(site.close)
    queue.publish("webhooks", [json.dumps({"id": name, "url": f"http://{site.address}/", "event": name}) for name in statuses])
    examples.work("webhooks", lambda _: queue.channel("webhooks", "sender")["depth"] == 0)
    assert sorted(calls) == ["flaky", "flaky", "gone", "good"]
    assert get(queue.address, "/v1/dead-letters?topic=webhooks&channel=sender")["messages"][-1]["error"] == "the endpoint is gone"


@pytest.mark.parametrize("language", ["python", "typescript", "go"])
def test_the_test_of_the_testing_guide(language, folder, workspace):
    command, where, passed = {
        "python": ([sys.executable, "-B", "-m", "pytest", "-p", "no:cacheprovider", "guides_test.py"], folder, "1 passed"),
        "typescript": (["node", "--test", "guides.test.ts"], folder, "pass 1\n"),
        "go": (["go", "test", "-buildvcs=false", "-count=1", "-vet=off", "-v"], EXAMPLES / "guides", "--- PASS"),
    }[language]
    env = os.environ | {"PATH": f"{workspace.programs}{os.pathsep}{os.environ['PATH']}", "TMPDIR": str(workspace.folder)}
    done = subprocess.run(command, cwd=where, env=env, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0 and passed in done.stdout, done.stdout + done.stderr
