"""One job on three real Brokers: it is cancelled, or it fails, tells why, and is redriven or purged."""
import json, subprocess, threading

import pytest

from tests.docs import sandbox
from tests.oncall import incidents
from tests.oncall.functions import Function
from tests.oncall.output import on_terminal, rows, table
from tests.pull import calls
from tests.support.cluster import Cluster
from tests.support.waiting import until


@pytest.fixture(scope="module")
def cluster(shared):
    return incidents.start_cluster(shared)


def screen_of(cluster, *arguments, status=0):
    ended, screen, _ = on_terminal(cluster, arguments, b"", b"")
    assert ended == status, screen
    return screen.decode().replace("\r\n", "\n")


def test_reminders_are_cancelled_through_the_proxy_and_by_the_command(cluster):
    cluster.create("reminders", "mail")
    ids = [json.loads(cluster.proxy.post("/pub?topic=reminders&defer=600000&ids=true", b"m")[1])["first_id"] for _ in range(30)]
    assert len({each[:4] for each in ids}) == 3
    answer = cluster.proxy.post("/topic/cancel?topic=reminders&id=" + ",".join(ids[:10]), headers={"X-RustQueue-Token": incidents.TOKEN})
    assert [(each["id"], each["result"]) for each in json.loads(answer[1])["results"]] == [(each, "cancelled") for each in ids[:10]]
    for bad in ("\n".join([*ids, "null"]).encode(), b"x" * 10_000_000):
        assert b"nothing was changed" in cluster.ctl("cancel", "reminders", "--id", "-", stdin=bad, status=1).stderr
    done = cluster.ctl("cancel", "reminders", "--id", ids[10], "--id", "-", stdin="\r\n".join(ids[11:29]).encode("utf-8-sig"))
    assert [row["STATE BEFORE"] for row in table(done)] == ["deferred"] * 19
    assert [each["id"] for each in rows(cluster, "peek", "reminders", "mail")] == ids[29:]
    assert sum(broker.metric("rustqueue_cancelled_messages_total") for broker in cluster.brokers) == 29


def test_letters_tell_their_errors_and_the_runbook_redrives_those_with_one_status(cluster):
    cluster.declare("orders", 'channels = [{ name = "billing", max_deliveries = 1 }]')
    for broker in cluster.brokers:
        broker.publish("orders", ["500", "504", "422"])
    with Function(lambda _, body: int(body)) as function, cluster.workspace.run(
            "rustqueuectl", "--brokers", cluster.broker_list, "consume", "orders", "billing", "--post", function.url, "--reject", "422"):
        until("all are letters", lambda: len(rows(cluster, "dead-letters", "list", "orders", "billing")) == 9)
    listing = ("dead-letters", "list", "orders", "billing")
    assert all(row["BODY"] in row["ERROR"] and list(row)[-1] == "ERROR" for row in table(cluster.ctl(*listing)))
    assert screen_of(cluster, *listing).split()[:5] == ["ID", "AGE", "CAUSE", "ERROR", "BODY"]

    block = sandbox.block("docs/operations/runbook.md", "--id -")
    variables = {"PATH": f"{cluster.workspace.programs}:{cluster.environment['PATH']}", "RUSTQUEUE_BROKERS": cluster.broker_list}
    for _ in range(2):
        sandbox.screen(block, cluster.folder, **cluster.environment | variables)
        assert cluster.depths("orders", "billing") == [1, 1, 1]
    first_ids = " ".join(each["first_id"] for each in rows(cluster, *listing) if each["cause"] == "rejected").encode()
    cluster.ctl("dead-letters", "purge", "orders", "billing", "--yes", "--id", "-", stdin=first_ids)
    cluster.brokers[0].restart()
    assert [row["BODY"] for row in table(cluster.ctl(*listing))] == ["500"] * 3
    block = sandbox.block("docs/operations/runbook.md", "$NEW")
    sandbox.screen(block, cluster.folder, ID=rows(cluster, *listing)[0]["id"], **cluster.environment | variables)
    assert len(rows(cluster, *listing)) == 2 and b"visa" in cluster.ctl("peek", "orders", "billing").stdout
    one = rows(cluster, *listing)[0]["id"]
    assert "it has 1 dead letter now" in screen_of(cluster, "dead-letters", "redrive", "orders", "billing", "--yes", "--id", one)
    screen = screen_of(cluster, "dead-letters", "redrive", "orders", "billing", "--yes")
    assert "--up-to" not in screen and sum(cluster.depths("orders", "billing")) == 6
    assert any("(all)" in line and "6" in line.split() for line in screen_of(cluster, "topics", "orders").splitlines())


def test_raw_prints_at_a_terminal_and_fails_only_if_it_escapes(cluster):
    cluster.ctl("pub", "text", "a\tb\nü")
    assert screen_of(cluster, "peek", "text", "--raw") == "a\tb\nü\n"
    cluster.ctl("pub", "escape", "\x1b[2J")
    screen = screen_of(cluster, "peek", "escape", "--raw", status=1)
    assert "\x1b[2J" not in screen and "shown as escapes" in screen
    assert cluster.ctl("peek", "escape", "--raw").stdout == b"\x1b[2J\n"


def test_saving_letters_without_their_bodies_fails(workspace):
    cluster = Cluster(workspace, brokers=1)
    cluster.publish("t.c.DLQ", 2)
    save = ("dead-letters", "list", "t", "c", "--all", "-o", "json")
    assert b"open_bodies" in cluster.ctl(*save, status=1).stderr
    cluster.ctl(*save, "--body-bytes", "0")
    cluster.brokers[0].restart({"security": {"open_bodies": True}})
    assert len([each["body_base64"] for each in json.loads(cluster.ctl(*save).stdout)["messages"]]) == 2


def test_the_help_as_people_ask_for_it(cluster):
    def said(*arguments, status=0):
        done = cluster.ctl(*arguments, status=status)
        return (done.stdout + done.stderr).decode()
    assert said("help", "dead-letters", "list") == said("dead-letters", "list", "--help")
    assert "--tls-key" not in said("--help") and "--tls-key" in said("--help-all")
    assert said("version") == said("--version")
    assert said("topic", "list").splitlines()[0] == said("topics").splitlines()[0]
    assert "did you mean --limit?" in said("peek", "t", "--limt", "3", status=2)


def test_an_error_has_the_reason_phrase_and_the_timeout_and_the_list_counts_what_is_missing(cluster):
    cluster.declare("hooks", 'channels = [{ name = "send", max_deliveries = 1 }]')
    cluster.brokers[0].publish("hooks", ["declined", "plain", "slow"])
    ended = threading.Event()
    answers = {b"declined": lambda: (500, "card declined"), b"plain": lambda: 500, b"slow": lambda: ended.wait(60) and 200}
    with Function(lambda _, body: answers[body]()) as function:
        log = cluster.ctl("consume", "hooks", "send", "--post", function.url, "--timeout", "2s", "--count", "3", status=1).stderr
        ended.set()
    assert b"(--timeout)" in log
    listing = ("dead-letters", "list", "hooks", "send")
    until("all are letters", lambda: len(rows(cluster, *listing)) == 3)
    assert {row["body"]: row["error"] for row in rows(cluster, *listing)} == {
        "declined": "HTTP 500 card declined", "plain": "HTTP 500", "slow": "no response within 2s (--timeout)"}
    assert cluster.ctl(*listing).stderr == b""
    cluster.brokers[0].publish("hooks.send.DLQ", ["by hand"])
    remarks = cluster.ctl(*listing).stderr
    assert b"No error is known for 1 of" in remarks and b"No original ID is known for 1 of" in remarks


def test_the_log_has_successes_at_debug_and_startup_errors_in_its_format(cluster):
    cluster.create("logged", "c")
    cluster.brokers[0].publish("logged", ["m"])

    def events(command):
        line = cluster.command_line("consume", "logged", "c", "--count", "1", "--log-format", "json", "--", command)
        done = subprocess.run(line, env=cluster.environment | {"RUST_LOG": "debug"}, capture_output=True, timeout=60, check=False)
        return [json.loads(text)["fields"]["message"] for text in done.stderr.splitlines()]
    assert "attempt_succeeded" in events("true")
    assert events("./missing.sh") == ["exit"]


def test_a_job_that_is_cancelled_in_its_run_is_not_said_to_come_again(cluster):
    cluster.create("late", "c")
    cluster.brokers[0].publish("late", ["m"])

    def cancel(headers, _):
        cluster.ctl("cancel", "late", "--id", headers["X-RustQueue-Message-Id"])
        return 200
    with Function(cancel) as function:
        log = cluster.ctl("consume", "late", "c", "--post", function.url, "--count", "1", status=None).stderr
    assert b"come again" not in log and cluster.depths("late", "c") == [0, 0, 0]
    for words in ("rewind", "late", "c", "--to", "1h"), ("create", "late", "new", "--from", "oldest"):
        assert b"This delivers 0 messages" in cluster.ctl("channel", *words, status=None).stderr


def test_a_drain_counts_no_dead_letter_that_was_redriven(workspace):
    cluster = Cluster(workspace, {"queue": {"http_consumers": True, "bootstrap_retention_seconds": 600}}, brokers=1, admin_token="secret")
    [broker] = cluster.brokers
    broker.create("orders", "billing")
    broker.publish("orders", ["bad"])
    assert calls.report_one(broker, "reject", calls.receive(broker)[0]) == 200
    until("it is a dead letter", lambda: broker.channel("orders", "billing")["depth"] == 0)

    def drain():
        done = cluster.ctl("drain", broker.address, "enable")
        cluster.ctl("drain", broker.address, "disable")
        return (done.stdout + done.stderr).decode()
    assert "orders.billing.DLQ: 1 (dead letters)" in drain()
    cluster.ctl("dead-letters", "redrive", "orders", "billing", "--yes")
    assert "dead letters" not in drain().lower()
