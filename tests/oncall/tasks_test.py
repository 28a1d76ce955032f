"""The tasks of an engineer on call, each as one rustqueuectl command on three real Brokers."""
import json, os, pty, select, shlex, signal, subprocess, time

import pytest

from tests.oncall import incidents
from tests.oncall.output import on_terminal, rows, table
from tests.support.consumer import finish, hang, requeue
from tests.support.waiting import until


@pytest.fixture(scope="module")
def cluster(shared):
    return incidents.start_cluster(shared)


def test_publish_and_tail(cluster):
    cluster.create("events", "billing")
    line = cluster.command_line("tail", "events", "--lookup", cluster.lookup, "--count", "33")
    with subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=cluster.environment) as tail:
        try:
            assert tail.stderr.readline() == b"following Topic events on 3 of 3 Brokers\n", "tail did not start"
            bodies = cluster.publish("events", 30)
            cluster.ctl("pub", "events", stdin=b"one\ntwo\n")
            cluster.ctl("pub", "events", "\x1b[2Jthree")
            assert sorted(tail.communicate(timeout=120)[0].decode().splitlines()) == sorted(bodies + ["one", "two", r"\x1b[2Jthree"]), \
                "tail"
        finally:
            tail.kill()
    assert sum(cluster.depths("events", "billing")) == 33 and list(cluster.brokers[0].topic("events")["channels"]) == ["billing"], \
        "tail left a trace"


def test_binary_messages_survive_a_pipe(cluster):
    body = bytes(range(256)) * 4096
    cluster.ctl("pub", "binary", "--whole", stdin=body)
    assert cluster.ctl("peek", "binary", "--raw").stdout == body + b"\n", "the body changed"
    status, screen, _ = on_terminal(cluster, ["peek", "binary"], b"", b"")
    assert status == 0 and b"\\x1b" in screen and all(byte >= 32 or byte in b"\r\n" for byte in screen), screen


def test_pause_empty_and_delete_everywhere(cluster):
    cluster.create("orders", "billing", "shipping")
    cluster.publish("orders", 30)
    for verb, paused in (("pause", True), ("unpause", False)):
        cluster.ctl("channel", verb, "orders", "billing")
        cluster.ctl("topic", verb, "orders", "--lookup", cluster.lookup)
        assert ([(broker.topic("orders")["paused"], broker.topic("orders")["channels"]["billing"]["paused"]) for broker in cluster.brokers]
             == [(paused, paused)] * 3), verb
    cluster.ctl("channel", "empty", "orders", "billing", "--yes")
    assert (cluster.depths("orders", "billing"), cluster.depths("orders", "shipping")) == ([0] * 3, [10] * 3), "channel empty"
    cluster.ctl("channel", "delete", "orders", "billing", "--yes")
    cluster.ctl("topic", "empty", "orders", "--yes")
    assert [{name: row["depth"] for name, row in broker.topic("orders")["channels"].items()} for broker in cluster.brokers] == [{"shipping": 0}] * 3, \
        "topic empty"
    cluster.ctl("topic", "delete", "orders", "--yes")
    assert not any(broker.topic("orders") for broker in cluster.brokers), "topic delete"


def test_a_question_goes_to_the_terminal_and_leaves_standard_input_alone(cluster):
    cluster.create("asked", "billing")
    cluster.publish("asked", 30)
    assert b"--yes" in cluster.ctl("topic", "delete", "asked", status=1, stdin=b"y\n").stderr, "standard input confirmed it"
    status, screen, left = on_terminal(cluster, ["topic", "delete", "asked"], b"n\n", b"y\n")
    assert (status, left) == (1, b"y\n") and b"30 unfinished messages" in screen and cluster.brokers[0].topic("asked"), screen
    status, screen, left = on_terminal(cluster, ["topic", "delete", "asked"], b"y\n", b"next-topic\n")
    assert (status, left) == (0, b"next-topic\n") and not cluster.brokers[0].topic("asked"), screen


def test_an_interrupted_empty_resumes_without_taking_newer_messages(cluster):
    cluster.create("resumed", "billing")
    cluster.publish("resumed", 30)
    stuck = cluster.brokers[2].process
    main, secondary = pty.openpty()
    with subprocess.Popen(cluster.command_line("channel", "empty", "resumed", "billing"), stdout=secondary, stderr=secondary, env=cluster.environment,
                          start_new_session=True, preexec_fn=lambda: os.close(os.open(os.ttyname(secondary), os.O_RDWR))) as process:
        def read_until(text):
            screen = b""
            while text not in screen:
                assert select.select([main], [], [], 120)[0], screen
                screen += os.read(main, 65536)
            return screen
        try:
            read_until(b"[y/N] ")
            stuck.send_signal(signal.SIGSTOP)
            os.write(main, b"y\n")
            read_until(b"waiting for " + cluster.brokers[2].address.encode())
            process.terminate()
            resume = read_until(b"Resume with: ").split(b"Resume with: ")[1].decode()
            assert process.wait(120) == -signal.SIGTERM, "it must die of the signal, so that a shell loop stops"
        finally:
            stuck.send_signal(signal.SIGCONT)
            process.kill()
    cluster.publish("resumed", 6)
    cluster.ctl(*shlex.split(resume)[1:], "--yes")
    assert cluster.depths("resumed", "billing") == [2] * 3, cluster.depths("resumed", "billing")


def test_see_and_release_the_blocking_message(cluster):
    incidents.blocked_channel(cluster, "released")
    oldest = rows(cluster, "peek", "released", "billing")[0]
    assert (oldest["body"], oldest["state"], oldest["attempts"]) == ("poison", "deferred", 1) and oldest["due_at_ms"] > oldest["timestamp_ns"] / 1e6 + 3e6, \
        oldest
    cluster.ctl("dead-letters", "move", "released", "billing", oldest["id"])
    until("the Channel moves again", lambda: sum(cluster.depths("released", "billing")) == 0)
    assert [row["body"] for row in rows(cluster, "dead-letters", "list", "released", "billing")] == ["poison"], "the dead letter"
    cluster.ctl("dead-letters", "purge", "released", "billing", "--yes")
    assert rows(cluster, "dead-letters", "list", "released", "billing") == [], "purge"


def test_see_who_holds_a_message(cluster):
    cluster.create("held", "billing")
    cluster.publish("held", 30)
    consumers = cluster.consume("held", "billing", hang, ready=2)
    until("deliveries", lambda: sum(len(consumer.bodies) for consumer in consumers) == 6)
    held = rows(cluster, "peek", "held", "billing", "--state", "in-flight")
    assert len(held) == 6 and {row["holder"]["hostname"] for row in held} == {"worker-host"}, held
    assert {row["attempts"] for row in rows(cluster, "peek", "held", "billing", "--state", "waiting", "--all")} == {0}, \
        "peek counted an attempt"


def test_put_dead_letters_back(cluster):
    """While the consumer still fails, the redrive ends by itself. The healthy Channel never gets a duplicate."""
    incidents.dead_letters(cluster, "redriven")
    shipping, failing = cluster.consume("redriven", "shipping", finish), cluster.consume("redriven", "billing", requeue)
    assert json.loads(cluster.ctl("dead-letters", "redrive", "redriven", "billing", "-o", "json").stdout)["messages"] == 30, \
        "the first redrive"
    until("they fail again", lambda: len(rows(cluster, "dead-letters", "list", "redriven", "billing", "--all")) == 30 and sum(cluster.depths("redriven", "billing")) == 0)
    for consumer in failing:
        consumer.stop()
    letters = table(cluster.ctl("dead-letters", "list", "redriven", "billing", "--all"))
    assert {(row["CAUSE"], row["ATTEMPTS"]) for row in letters} == {("attempts", str(incidents.ATTEMPTS - 1))}, letters
    cluster.ctl("dead-letters", "redrive", "redriven", "billing", "--id", letters[-1]["ID"])
    assert [row["body"] for row in rows(cluster, "peek", "redriven", "billing")] == [letters[-1]["BODY"]], "the one letter"
    assert [(row["CHANNEL"], row["LETTERS"]) for row in table(cluster.ctl("dead-letters", "list", "redriven"))] == [("billing", "29")], \
        "the others"
    fixed = cluster.consume("redriven", "billing", finish)
    cluster.ctl("dead-letters", "redrive", "redriven", "billing", "--lookup", cluster.lookup)
    until("the fixed consumers finish them", lambda: sum(cluster.depths("redriven", "billing")) == 0)
    assert sorted(body for consumer in fixed for body in consumer.bodies) == sorted(b"redriven-%d" % i for i in range(30)), \
        "the letters"
    assert not any(consumer.bodies for consumer in shipping), "the healthy Channel got duplicates"


def test_a_ttl_is_set_on_an_existing_topic(cluster):
    cluster.publish("prices", 30)
    cluster.ctl("topic", "configure", "prices", "--ttl", "1s", "--yes")
    until("all expire", lambda: rows(cluster, "peek", "prices") == [])


def test_a_rewind_by_time_delivers_exactly_its_range_to_one_channel(cluster):
    cluster.declare("ledger", 'keep_finished_seconds = "1h"\nchannels = [{ name = "billing" }, { name = "shipping" }]')

    def received(channel):
        consumers = cluster.consume("ledger", channel, finish)
        until(channel + " is consumed", lambda: not any(cluster.depths("ledger", channel)))
        for consumer in consumers:
            consumer.stop()
        return sorted(body.decode() for consumer in consumers for body in consumer.bodies)

    older = cluster.publish("ledger", 300)
    since_ms = time.time_ns() // 10**6 + 1
    until("the next millisecond", lambda: time.time_ns() // 10**6 > since_ms)
    newer = ["newer-%03d" % i for i in range(90)]
    for i, broker in enumerate(cluster.brokers):
        broker.publish("ledger", newer[i::3])
    assert received("billing") == received("shipping") == sorted(older + newer), "the first delivery"
    status, screen, _ = on_terminal(cluster, ["channel", "rewind", "ledger", "billing", "--to", str(since_ms)], b"y\n", b"")
    assert status == 0 and b"This delivers 90 messages since" in screen, screen
    assert (received("billing"), received("shipping")) == (newer, []), "after the rewind"
    cluster.ctl("channel", "create", "ledger", "audit", "--from", "oldest", "--yes")
    assert received("audit") == sorted(older + newer), "create --from"


def test_read_a_finished_message(cluster):
    order = json.dumps({"before": "订单" * 30, "name": "张三", "after": "订单" * 30})  # As Python writes it, with escapes.
    cluster.create("named", "billing")
    cluster.consume("named", "billing", finish)
    message_id = json.loads(cluster.ctl("pub", "named", order, "-o", "json").stdout)["first_id"]
    until("it is finished", lambda: sum(cluster.depths("named", "billing")) == 0)
    advice = cluster.ctl("peek", "named", "billing", "--id", message_id, status=1).stderr.decode().split("`")[1]
    assert order in cluster.ctl(*advice.split()).stdout.decode()
    assert cluster.ctl("find", "named", "--id", message_id, "--raw").stdout.decode() == order + "\n"
    [found] = json.loads(cluster.ctl("find", "named", "--contains", "张三", "-o", "json").stdout)["messages"]
    assert found["id"] == message_id and '单", "name": "张三", "after": "订' in found["match"] and "\\" not in found["match"]
