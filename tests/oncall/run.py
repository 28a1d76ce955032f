#!/usr/bin/env python3
"""The tasks of an engineer on call, each as one rustqueuectl command on three real Brokers, and `doctor` on each incident.

    run.py [--programs build/dev/bin] [--only NAME...]        one line a case, and a last line `N passed, N failed`
"""
import argparse, json, os, pty, select, shlex, signal, subprocess, sys, time

import stage as incidents
from stage import ROOT, Stage, check, finish, hang, need, request, until


def rows(stage, *arguments):
    return json.loads(stage.ctl(*arguments, "-o", "json").stdout)["messages"]


def findings(stage, grace="2s"):
    done = stage.ctl("doctor", "--grace", grace, "--interval", "1s", "--console-token-file", str(stage.directory / "console.token"), "-o", "json", status=None)
    report = json.loads(done.stdout)
    need(done.returncode == (1 if report["findings"] else 0) and report["healthy"] == (not report["findings"]), done)
    return {(each["code"], each["subject"]): each for each in report["findings"]}


def finding(stage, key, grace="2s"):
    """Waits until `doctor` reports it."""
    found = {}
    until("doctor reports %s of %s" % key, lambda: found.update(findings(stage, grace)) or key in found)
    return found[key]


def apply_fix(stage, finding, which="fix"):
    return stage.ctl(*shlex.split(finding[which])[1:])


def table(done):
    """Plain output as one dictionary for each row."""
    heading, *lines = (line.split("\t") for line in done.stdout.decode().splitlines())
    return [dict(zip(heading, line)) for line in lines]


def on_terminal(stage, arguments, typed, stdin):
    """Runs a command with a controlling terminal and a pipe as standard input. Returns its status, the screen, and what is left in the pipe."""
    reading, writing = os.pipe()
    os.write(writing, stdin)
    os.close(writing)
    main, secondary = pty.openpty()
    with subprocess.Popen(stage.command_line(*arguments), stdin=reading, stdout=secondary, stderr=secondary, env=stage.environment,
                          start_new_session=True, preexec_fn=lambda: os.close(os.open(os.ttyname(secondary), os.O_RDWR))) as process:
        screen = b""
        while True:
            ended = process.poll() is not None
            while select.select([main], [], [], 0.02)[0]:
                screen += os.read(main, 65536)
            if typed and screen.endswith(b"[y/N] "):
                typed = typed[os.write(main, typed):]
            if ended:
                break
    left = os.read(reading, 65536)
    for descriptor in (reading, main, secondary):
        os.close(descriptor)
    return process.returncode, screen, left


def publish_and_tail(stage):
    stage.create("events", "billing")
    line = stage.command_line("tail", "events", "--lookup", stage.lookup, "--count", "33")
    with subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=stage.environment) as tail:
        try:
            need(tail.stderr.readline() == b"following Topic events on 3 of 3 Brokers\n", "tail did not start")
            bodies = stage.publish("events", 30)
            stage.ctl("pub", "events", stdin=b"one\ntwo\n")
            stage.ctl("pub", "events", "\x1b[2Jthree")
            need(sorted(tail.communicate(timeout=120)[0].decode().splitlines()) == sorted(bodies + ["one", "two", r"\x1b[2Jthree"]), "tail")
        finally:
            tail.kill()
    need(sum(stage.depths("events", "billing")) == 33 and list(stage.brokers[0].topic("events")["channels"]) == ["billing"], "tail left a trace")


def binary_messages_survive_a_pipe(stage):
    body = bytes(range(256)) * 4096
    stage.ctl("pub", "binary", "--whole", stdin=body)
    need(stage.ctl("peek", "binary", "--raw").stdout == body + b"\n", "the body changed")
    status, screen, _ = on_terminal(stage, ["peek", "binary"], b"", b"")
    need(status == 0 and b"\\x1b" in screen and all(byte >= 32 or byte in b"\r\n" for byte in screen), screen)


def pause_empty_and_delete_everywhere(stage):
    stage.create("orders", "billing", "shipping")
    stage.publish("orders", 30)
    for verb, paused in (("pause", True), ("unpause", False)):
        stage.ctl("channel", verb, "orders", "billing")
        stage.ctl("topic", verb, "orders", "--lookup", stage.lookup)
        need([(broker.topic("orders")["paused"], broker.topic("orders")["channels"]["billing"]["paused"]) for broker in stage.brokers]
             == [(paused, paused)] * 3, verb)
    stage.ctl("channel", "empty", "orders", "billing", "--yes")
    need((stage.depths("orders", "billing"), stage.depths("orders", "shipping")) == ([0] * 3, [10] * 3), "channel empty")
    stage.ctl("channel", "delete", "orders", "billing", "--yes")
    stage.ctl("topic", "empty", "orders", "--yes")
    need([{name: row["depth"] for name, row in broker.topic("orders")["channels"].items()} for broker in stage.brokers] == [{"shipping": 0}] * 3, "topic empty")
    stage.ctl("topic", "delete", "orders", "--yes")
    need(not any(broker.topic("orders") for broker in stage.brokers), "topic delete")


def a_question_goes_to_the_terminal_and_leaves_standard_input_alone(stage):
    stage.create("asked", "billing")
    stage.publish("asked", 30)
    need(b"--yes" in stage.ctl("topic", "delete", "asked", status=1, stdin=b"y\n").stderr, "standard input confirmed it")
    status, screen, left = on_terminal(stage, ["topic", "delete", "asked"], b"n\n", b"y\n")
    need((status, left) == (1, b"y\n") and b"30 unfinished messages" in screen and stage.brokers[0].topic("asked"), screen)
    status, screen, left = on_terminal(stage, ["topic", "delete", "asked"], b"y\n", b"next-topic\n")
    need((status, left) == (0, b"next-topic\n") and not stage.brokers[0].topic("asked"), screen)


def an_interrupted_empty_resumes_without_taking_newer_messages(stage):
    stage.create("resumed", "billing")
    stage.publish("resumed", 30)
    stuck = stage.brokers[2].program.process
    main, secondary = pty.openpty()
    with subprocess.Popen(stage.command_line("channel", "empty", "resumed", "billing"), stdout=secondary, stderr=secondary, env=stage.environment,
                          start_new_session=True, preexec_fn=lambda: os.close(os.open(os.ttyname(secondary), os.O_RDWR))) as process:
        def read_until(text):
            screen = b""
            while text not in screen:
                need(select.select([main], [], [], 120)[0], screen)
                screen += os.read(main, 65536)
            return screen
        try:
            read_until(b"[y/N] ")
            stuck.send_signal(signal.SIGSTOP)
            os.write(main, b"y\n")
            read_until(b"waiting for " + stage.brokers[2].name.encode())
            process.terminate()
            resume = read_until(b"Resume with: ").split(b"Resume with: ")[1].decode()
            need(process.wait(120) == -signal.SIGTERM, "it must die of the signal, so that a shell loop stops")
        finally:
            stuck.send_signal(signal.SIGCONT)
            process.kill()
    stage.publish("resumed", 6)
    stage.ctl(*shlex.split(resume)[1:], "--yes")
    need(stage.depths("resumed", "billing") == [2] * 3, stage.depths("resumed", "billing"))


def see_and_release_the_blocking_message(stage):
    incidents.blocked_channel(stage, "released")
    oldest = rows(stage, "peek", "released", "billing")[0]
    need((oldest["body"], oldest["state"], oldest["attempts"]) == ("poison", "deferred", 1) and oldest["due_at_ms"] > oldest["timestamp_ns"] / 1e6 + 3e6, oldest)
    stage.ctl("dead-letters", "move", "released", "billing", oldest["id"])
    until("the Channel moves again", lambda: sum(stage.depths("released", "billing")) == 0)
    need([row["body"] for row in rows(stage, "dead-letters", "list", "released", "billing")] == ["poison"], "the dead letter")
    stage.ctl("dead-letters", "purge", "released", "billing", "--yes")
    need(rows(stage, "dead-letters", "list", "released", "billing") == [], "purge")


def see_who_holds_a_message(stage):
    stage.create("held", "billing")
    stage.publish("held", 30)
    consumers = stage.consume("held", "billing", hang, ready=2)
    until("deliveries", lambda: sum(len(consumer.bodies) for consumer in consumers) == 6)
    held = rows(stage, "peek", "held", "billing", "--state", "in-flight")
    need(len(held) == 6 and {row["holder"]["hostname"] for row in held} == {"worker-host"}, held)
    need({row["attempts"] for row in rows(stage, "peek", "held", "billing", "--state", "waiting", "--all")} == {0}, "peek counted an attempt")


def put_dead_letters_back(stage):
    """While the consumer still fails, the redrive ends by itself. The healthy Channel never gets a duplicate."""
    incidents.dead_letters(stage, "redriven")
    shipping, failing = stage.consume("redriven", "shipping", finish), stage.consume("redriven", "billing", incidents.requeue)
    need(json.loads(stage.ctl("dead-letters", "redrive", "redriven", "billing", "-o", "json").stdout)["messages"] == 30, "the first redrive")
    until("they fail again", lambda: len(rows(stage, "dead-letters", "list", "redriven", "billing", "--all")) == 30 and sum(stage.depths("redriven", "billing")) == 0)
    for consumer in failing:
        consumer.stop()
    letters = table(stage.ctl("dead-letters", "list", "redriven", "billing", "--all"))
    need({(row["CAUSE"], row["ATTEMPTS"]) for row in letters} == {("attempts", str(incidents.ATTEMPTS - 1))}, letters)
    stage.ctl("dead-letters", "redrive", "redriven", "billing", "--id", letters[-1]["ID"])
    need([row["body"] for row in rows(stage, "peek", "redriven", "billing")] == [letters[-1]["BODY"]], "the one letter")
    need([(row["CHANNEL"], row["LETTERS"]) for row in table(stage.ctl("dead-letters", "list", "redriven"))] == [("billing", "29")], "the others")
    fixed = stage.consume("redriven", "billing", finish)
    stage.ctl("dead-letters", "redrive", "redriven", "billing", "--lookup", stage.lookup)
    until("the fixed consumers finish them", lambda: sum(stage.depths("redriven", "billing")) == 0)
    need(sorted(body for consumer in fixed for body in consumer.bodies) == sorted(b"redriven-%d" % i for i in range(30)), "the letters")
    need(not any(consumer.bodies for consumer in shipping), "the healthy Channel got duplicates")


def a_ttl_is_set_on_an_existing_topic(stage):
    stage.publish("prices", 30)
    stage.ctl("topic", "configure", "prices", "--ttl", "1s", "--yes")
    until("all expire", lambda: rows(stage, "peek", "prices") == [])


def a_healthy_busy_cluster_gets_no_diagnosis(stage):
    incidents.healthy_traffic(stage)
    for _ in range(3):
        found = findings(stage, grace="60s")
        need(not found, found)


def each_incident_gets_its_diagnosis(stage):
    stage.create("delayed", "shipping")
    stage.consume("delayed", "shipping", finish)
    stage.ctl("pub", "delayed", "later", "--defer", "1h")
    expected = {incident(stage) for incident in incidents.CHANNEL_INCIDENTS}
    found = {}

    def all_found():
        found.update(findings(stage))
        return expected <= set(found)
    try:
        until("every diagnosis", all_found)
    except check.Mismatch:
        need(False, "missing %s among %s" % (expected - set(found), sorted(found)))
    need(not [key for key in found if key[1] in ("failing/shipping", "delayed/shipping")], "a healthy Channel was diagnosed: %s" % sorted(found))
    observed = [topic for broker in stage.brokers for topic in request(broker.name, "GET", "/v1/observe")[1]["queue"]["topics"]]
    need(sum(topic["channels"][0]["deferred_count"] for topic in observed if topic["name"] == "delayed") == 1, "/v1/observe counts no deferred messages")
    need(b"worker-host" in apply_fix(stage, found["consumers_hung", "hung-backlog/billing"]).stdout, "the fix does not name the consumer")
    need(b"poison" in apply_fix(stage, found["channel_blocked", "blocked/billing"]).stdout.splitlines()[1], "the fix does not show the message")
    for subject, held in (("silent/billing", "10"), ("silent-backlog/billing", "2")):
        clients = table(apply_fix(stage, found["consumers_hung", subject]))
        need([(row["CLIENT"], row["IN FLIGHT"], row["LAST FINISH"]) for row in clients] == [("worker-host", held, "never")] * 3, clients)
    need([row["PAUSED"] for row in table(stage.ctl("topics", "paused"))] == ["topic"] * 3, "the paused Topic does not show")
    for key, body in ((("no_consumer", "abandoned/billing"), b"\t0\n"), (("no_channel", "ordres"), b"\tordres-0\n")):
        need(body in apply_fix(stage, found[key]).stdout and " delete " in found[key]["last_resort"], found[key])
    fixable = [("dead_letters", "failing/billing"), ("owners_differ", "half-paused/billing"), ("owners_differ", "half-ttl"), ("paused", "paused/billing")]
    for key in fixable:
        apply_fix(stage, found[key], "last_resort" if found[key]["last_resort"] else "fix")
    need(not set(fixable) & set(findings(stage)), "a fix did not help")


def a_filling_disk_is_reported_with_the_channel_that_holds_it(stage):
    need("Topic blobs takes 34 MiB" in finding(stage, incidents.filling_disk(stage), grace="1h")["detail"], "the warning does not name the Topic")
    key = incidents.full_disk(stage)
    full = finding(stage, key)
    need("its Channel resize keeps" in full["detail"] and table(apply_fix(stage, full))[0]["TOPIC"] == "blobs", full)
    free = {row["BROKER"]: int(row["FREE"]) for row in table(stage.ctl("brokers"))}
    need(0 < free[key[1]] < 10 << 20, free)
    need(b"bootstrap window" in stage.ctl("channel", "empty", "blobs", "resize", "--yes").stderr, "the empty does not say when space returns")
    need("all of its messages are finished" in finding(stage, key)["detail"], "the remaining pressure is not explained")


def each_broker_incident_gets_its_diagnosis(stage):
    expected = [incident(stage) for incident in incidents.BROKER_INCIDENTS]
    found = findings(stage)
    need(set(expected) <= set(found), sorted(found))
    apply_fix(stage, found[expected[0]])
    need(request(expected[0][1], "GET", "/v1/health")[0] == 200, "the frozen Broker is not back")
    until("discovery drops the dead Broker", lambda: len(request(stage.lookup, "GET", "/v1/brokers")[1].get("producers", [0] * 3)) < 3)
    for command in ("topic pause stranded", "topics", "brokers", "clients", "doctor --interval 1s"):
        done = stage.ctl(*command.split(), "--lookup", stage.lookup, status=1)
        need(expected[1][1].encode() in done.stdout + done.stderr and b"unlisted" not in done.stdout + done.stderr, done)


def a_rewind_by_time_delivers_exactly_its_range_to_one_channel(stage):
    stage.declare("ledger", 'keep_finished_seconds = "1h"\nchannels = [{ name = "billing" }, { name = "shipping" }]')

    def received(channel):
        consumers = stage.consume("ledger", channel, finish)
        until(channel + " is consumed", lambda: not any(stage.depths("ledger", channel)))
        for consumer in consumers:
            consumer.stop()
        return sorted(body.decode() for consumer in consumers for body in consumer.bodies)

    older = stage.publish("ledger", 300)
    since_ms = time.time_ns() // 10**6 + 1
    until("the next millisecond", lambda: time.time_ns() // 10**6 > since_ms)
    newer = ["newer-%03d" % i for i in range(90)]
    for i, broker in enumerate(stage.brokers):
        broker.publish("ledger", newer[i::3])
    need(received("billing") == received("shipping") == sorted(older + newer), "the first delivery")
    status, screen, _ = on_terminal(stage, ["channel", "rewind", "ledger", "billing", "--to", str(since_ms)], b"y\n", b"")
    need(status == 0 and b"This delivers 90 messages since" in screen, screen)
    need((received("billing"), received("shipping")) == (newer, []), "after the rewind")
    stage.ctl("channel", "create", "ledger", "audit", "--from", "oldest", "--yes")
    need(received("audit") == sorted(older + newer), "create --from")


# Each list shares one cluster.
SESSIONS = [[publish_and_tail, binary_messages_survive_a_pipe, pause_empty_and_delete_everywhere,
             a_question_goes_to_the_terminal_and_leaves_standard_input_alone, an_interrupted_empty_resumes_without_taking_newer_messages,
             see_and_release_the_blocking_message, see_who_holds_a_message, put_dead_letters_back, a_ttl_is_set_on_an_existing_topic,
             a_rewind_by_time_delivers_exactly_its_range_to_one_channel],
            [a_healthy_busy_cluster_gets_no_diagnosis, each_incident_gets_its_diagnosis,
             a_filling_disk_is_reported_with_the_channel_that_holds_it, each_broker_incident_gets_its_diagnosis]]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", default=str(ROOT / "build" / "dev" / "bin"))
    parser.add_argument("--only", nargs="+")
    args = parser.parse_args()
    passed = failed = skipped = 0
    for cases in filter(None, ([case for case in session if not args.only or case.__name__ in args.only] for session in SESSIONS)):
        with Stage(args.programs) as stage:
            for case in cases:
                name = case.__name__.replace("_", " ")
                try:
                    case(stage)
                except incidents.Skipped as why:
                    print("skipped: %s: %s" % (name, why), flush=True)
                    skipped += 1
                    continue
                except (check.Mismatch, OSError, ValueError, LookupError, subprocess.SubprocessError) as error:
                    print("FAIL %s: %s" % (name, " ".join(repr(error).split())[:1200]), flush=True)
                    failed, stage.keep_logs = failed + 1, True
                    continue
                print("ok   " + name, flush=True)
                passed += 1
    print("%d passed, %d failed%s" % (passed, failed, ", %d skipped" % skipped if skipped else ""))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
