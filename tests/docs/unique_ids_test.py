"""The guide on unique IDs, pasted beside a Broker that has its topics file."""
import json, time

import pytest

from tests.docs import sandbox

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)

GUIDE, BROKER = "docs/guides/unique-ids.md", {"RUSTQUEUE_BROKERS": "127.0.0.1:4151"}
PRELUDE = 'import os, signal, time, rustqueue\nqueue = rustqueue.Client("http://127.0.0.1:4151")\n'


@pytest.fixture(scope="module")
def tree(shared):
    root = sandbox.enter(shared)
    (root / "topics.toml").write_text(sandbox.listing(GUIDE, "toml", "payments"))
    return root


@pytest.fixture(autouse=True)
def queue(tree):
    with sandbox.terminal("rustqueued --dev", tree, "serving", TMPDIR=str(tree), RUSTQUEUE_TOPICS_FILE="topics.toml"):
        yield


def run(tree, words, calls):
    """Runs the guide's code that has these words, and then the calls. Returns what they printed."""
    (tree / "program.py").write_text(PRELUDE + sandbox.listing(GUIDE, "python", words) + calls)
    return sandbox.paste("python3 program.py", tree, PYTHONPATH="clients/python")


def unfinished(tree, topic, channel="worker"):
    return json.loads(sandbox.paste(f"rustqueuectl peek {topic} {channel} -o json", tree, **BROKER))["messages"]


def test_a_repeated_webhook_is_stored_once(tree):
    sandbox.screen(sandbox.block("docs/guides/unique-ids.md", "evt_1"), tree)
    shown = run(tree, "on_webhook", "for name in ('evt_1', 'evt_2', 'evt_2'): on_webhook({'id': name})")
    assert shown == "already have evt_1\nalready have evt_2\n" and len(unfinished(tree, "payments", "ledger")) == 2


def test_many_edits_leave_one_job_for_each_document(tree):
    run(tree, "on_edit", "for document in (1, 2, 1, 1): on_edit(document)")
    assert [json.loads(job["body"])["document"] for job in unfinished(tree, "jobs.index")] == [2, 1]


def test_a_reminder_is_moved_and_dropped(tree):
    due_at = int(time.time()) + 86400
    run(tree, "set_reminder", f"set_reminder(1, {due_at + 3600})\nset_reminder(2, {due_at})\nset_reminder(1, {due_at})\ndrop_reminder(2)")
    [job] = unfinished(tree, "jobs.reminders")
    assert json.loads(job["body"]) == {"appointment": 1} and abs(job["due_at_ms"] / 1000 - due_at) < 60
    shown = sandbox.screen(sandbox.block("docs/guides/unique-ids.md", "--replace"), tree)
    assert "deferred" in shown and "cancelled 1 of 1" in shown and unfinished(tree, "jobs.reminders") == [job], shown


def test_a_retried_invoice_starts_no_second_chain(tree):
    first = int(time.time())
    shown = run(tree, "schedule_invoice", f"""
is_subscribed, attempts = lambda customer: True, []
def send_invoice(customer, due_at):
    attempts.append(due_at)
    if len(attempts) == 1:
        raise rustqueue.RetryAfter(0)
    os.kill(os.getpid(), signal.SIGTERM)
schedule_invoice(42, {first})
queue.worker("jobs.invoices", "worker", invoice).run()
print(attempts)""")
    assert json.loads(shown) == [first, first]
    assert [json.loads(job["body"]) for job in unfinished(tree, "jobs.invoices")] == [{"customer": 42, "due_at": first + 30 * 86400}]
