"""Settings as people write them, given to the real programs."""
import subprocess, time

import pytest

from tests.support.cluster import Cluster
from tests.support.program import Program


def check_config(workspace, config="", topics="", **variables):
    environment = {"RUSTQUEUE_QUEUE_TOPICS_FILE": workspace.file("topics.toml", topics or "topics = []"), **variables}
    return subprocess.run([workspace.programs / "rustqueued", "--check-config", "--config", workspace.file("c.toml", config)],
                          env=environment, capture_output=True, text=True, timeout=120)


@pytest.mark.parametrize("config, topics, status, words", [
    ('queue.message_retention_seconds = "6M"', "", 1, 'c.toml: line 1: queue.message_retention_seconds: "6M" could mean months'),
    ("[queue]\n\nmax_topic = 1", "", 1, "c.toml: line 3: unknown key: queue.max_topic; did you mean queue.max_topics?"),
    ('admin_token_file = "a"', "", 1, "line 1: unknown key: admin_token_file; did you mean security.admin_token_file?"),
    ("[limit]\nmax_connections = 1", "", 1, "line 1: unknown section or type of value: limit; did you mean [limits]?"),
    ("\n[queue]\nmax_topics = 0", "", 1, "c.toml: line 3: queue.max_topics must be at least 1"),
    ("[node]\nid = 1.5", "", 1, "c.toml: line 2: node.id: a float"),
    ("security.console_errors = true", "", 1, "c.toml: line 1: security.console_errors has no effect"),
    ("", "# nothing was rendered", 1, "topics.toml: it is empty; write topics = []"),
    ('queue.max_defer_ms = "soon"', "", 1, "queue.max_defer_ms: expected whole milliseconds or a duration"),
    ("[queue]\nmax_defer_ms=7d  # it's a week", "", 1, "need quotes"),
    ("", 'topics = [{name = "a", ttl_seconds = 7d}]', 1, "need quotes"),
    ("", '[[topics]]\nname = orders', 1, "need quotes"),
    ("", '[[topics]]\nname = "a"\nmax_backlog_bytes = 10GiB', 1, "need quotes"),
    ("security.tls.required = false", "", 1, "certificate_file is not set, but [security.tls]"),
    ('[[topics]]\nname = "a"', "", 1, "queue.topics_file"),
    ("", 'topics = [{name = "a", ttl_seconds = "6M"}]', 1, 'topics.toml: line 1: topics[0] "a": ttl_seconds: "6M" could mean months'),
    ("", 'topics = [{name = "a", max_backlog_bytes = "0.4"}]', 1, "expected a size"),
    ("queue.max_topics = 1", 'topics = ["a", "b"]', 0, "it names 2 Topics"),
])
def test_a_slip_is_named(workspace, config, topics, status, words):
    done = check_config(workspace, config, topics)
    assert done.returncode == status and words in done.stderr, done


@pytest.mark.parametrize("wrong, right", [
    ("MAX_DEFER_MS", "QUEUE_MAX_DEFER_MS"), ("QUEUE_MAX_DEFER", "QUEUE_MAX_DEFER_MS"), ("LIMITS_MAX_DEFER_MS", "QUEUE_MAX_DEFER_MS"),
    ("QUEUE_MAX_DEFER_SECONDS", "QUEUE_MAX_DEFER_MS"), ("ADMIN_TOKEN_FILE", "SECURITY_ADMIN_TOKEN_FILE"), ("TLS_REQUIRED", "SECURITY_TLS_REQUIRED"),
    ("ADVERTISED_TCP_PORT", "NETWORK_ADVERTISED_TCP_PORT"), ("DATA_PAHT", "DATA_PATH"), ("max_topics", "MAX_TOPICS"),
    ("DATA_DIR", "DATA_PATH"), ("CONFIG_FILE", "CONFIG"), ("ADMIN_TOKEN", "SECURITY_ADMIN_TOKEN_FILE"), ("NODEID", "NODE_ID"),
    ("CONSOLE_TOKEN", "SECURITY_CONSOLE_TOKEN_FILE")])
def test_a_near_miss_of_a_variable_is_refused_with_the_right_name(workspace, wrong, right):
    done = check_config(workspace, **{"RUSTQUEUE_" + wrong: "7"})
    assert (done.returncode, done.stderr) == (1, f"Error: unknown variable RUSTQUEUE_{wrong}; did you mean RUSTQUEUE_{right}?\n")


@pytest.mark.parametrize("name", ["COLOUR", "VERSION", "QUEUE_NAME", ""])
def test_any_other_unknown_variable_gets_a_warning(workspace, name):
    done = check_config(workspace, **{"RUSTQUEUE_" + name: "7"})
    assert done.returncode == 0 and done.stderr.startswith(f"Warning: unknown variable RUSTQUEUE_{name} is ignored"), done


def test_rustqueue_nsqd_only_warns_of_a_slip(workspace):
    slips = {"RUSTQUEUE_ADMIN_TOKEN_FILE": "x", "RUSTQUEUE_QUEUE_MAX_DEFER_MS": "6M"}
    assert check_config(workspace, **slips).returncode == 1
    program = workspace.enter_context(Program(workspace.folder, "nsqd", [
        workspace.programs / "rustqueue-nsqd", "-tcp-address=127.0.0.1:0", "-http-address=127.0.0.1:0"], env=slips))
    program.wait_until("listens", lambda: "HTTP: listening" in program.output())
    assert "RUSTQUEUE_ADMIN_TOKEN_FILE is ignored" in program.output() and "months or minutes" in program.output()


def test_a_missing_topics_file_fails_the_check_except_in_a_Pod(workspace):
    misspelt = {"RUSTQUEUE_QUEUE_TOPICS_FILE": str(workspace.folder / "topcis.toml")}
    done = check_config(workspace, **misspelt)
    assert done.returncode == 1 and "topcis.toml: it does not exist" in done.stderr, done
    done = check_config(workspace, **misspelt, POD_NAME="rustqueue-0")
    assert done.returncode == 0 and "counts as empty" in done.stderr, done
    assert check_config(workspace, topics="# Written by the operator from spec.topics.", POD_NAME="rustqueue-0").returncode == 0
    assert check_config(workspace, topics="\n", POD_NAME="rustqueue-0").returncode == 1


def test_a_local_time_needs_the_file_of_its_zone(workspace):
    broker = workspace.broker().wait_ready()
    broker.create("t", "c")

    def rewind(to):
        return subprocess.run([workspace.programs / "rustqueuectl", "channel", "rewind", "t", "c", "--to", to, "--yes", "--brokers", broker.address],
                              env={"TZ": "America/New_York", "TZDIR": str(workspace.folder)}, capture_output=True, text=True, timeout=120)
    refused = rewind("2026-03-01 14:30")
    assert refused.returncode != 0 and "America/New_York is missing" in refused.stderr, refused
    assert rewind("2026-03-01 14:30-05:00").returncode == 0


def test_a_TLS_switch_that_is_off_needs_no_certificate(workspace):
    assert check_config(workspace, RUSTQUEUE_SECURITY_TLS_REQUIRED="false", RUSTQUEUE_SECURITY_TLS_CLIENT_AUTH="none").returncode == 0
    done = check_config(workspace, RUSTQUEUE_SECURITY_TLS_REQUIRED="true")
    assert done.returncode == 1 and "certificate_file is not set" in done.stderr, done


def test_a_file_of_dotted_keys_is_refused_and_one_of_Channels_is_not(workspace):
    for line in ("k%d.a = 1\n", "[k%d.a]\n"):
        assert "too many dotted keys" in check_config(workspace, topics="".join(line % n for n in range(10_001))).stderr
    entry = '[[topics]]\nname = "t.%d"\n' + "".join('[[topics.channels]]\nname = "c%d"\n' % n for n in range(11))
    assert check_config(workspace, topics="".join(entry % n for n in range(1_000))).returncode == 0


def test_doctor_finds_more_declared_Topics_than_fit(workspace):
    cluster = Cluster(workspace, {"queue": {"max_topics": 1, "topics_file": workspace.file("t.toml", 'topics = ["a", "b"]')}}, 1)
    assert b"queue.max_topics" in cluster.ctl("doctor", "--interval", "1s", status=1).stdout


def test_variables_and_flags_take_the_same_units(workspace):
    cluster = Cluster(workspace, brokers=1, env={"RUSTQUEUE_QUEUE_MAX_DEFER_MS": "1w"})
    for delay in ("3 days", "30 min", "1.5h", "1w"):
        cluster.ctl("pub", "t", "x", "--defer", delay)
    cluster.ctl("pub", "t", "x", "--defer", "8d", status=1)
    assert b"months or minutes" in cluster.ctl("pub", "t", "x", "--defer", "6M", status=2).stderr
    cluster.add_discovery("--endpoint-slice-timeout-ms", "2s").wait_healthy()
    cluster.add_proxy("--max-body-bytes", "1KiB", "--shutdown-grace-seconds", "1m").wait_for_brokers(1)
    cluster.proxy.post("/pub?topic=t", b"x" * 1024)
    cluster.proxy.post("/pub?topic=t", b"x" * 1025, want=413)


@pytest.mark.parametrize("command, variables", [
    ("rustqueue-proxy --shutdown-grace-seconds 1M", {}), ("rustqueue-proxy", {"RUSTQUEUE_PROXY_HTTP_BODY_TIMEOUT_MS": "1M"}),
    ("rustqueue-discovery --endpoint-slice-timeout-ms 1M", {}), ("rustqueue-console --history-minutes 1M", {}),
    ("rustqueue-ledger --duration 1M", {}), ("rustqueuectl topic configure t --ttl 1M", {}),
    ("rustqueuectl channel rewind t c --to 1M", {})])
def test_every_program_refuses_a_bare_M(workspace, command, variables):
    program, *flags = command.split()
    # Each of these would end the program next, before it opens a socket.
    flags += {"rustqueue-proxy": ["--max-connections", "0"], "rustqueue-ledger": ["--rate", "-1"]}.get(program, ["--brokers", ","])
    done = subprocess.run([workspace.programs / program, *flags], env=variables, capture_output=True, text=True, timeout=60)
    assert done.returncode == 2 and '"1M" could mean months or minutes' in done.stderr, done


def test_a_compact_date_is_a_date_and_a_bare_number_is_refused(workspace):
    cluster = Cluster(workspace, brokers=1)
    cluster.environment["TZ"] = "UTC"
    cluster.create("t", "c")
    day = time.gmtime(time.time() - 2 * 86400)
    for form in ("%Y%m%d", "%Y%m%d1200"):
        done = cluster.ctl("channel", "rewind", "t", "c", "--to", time.strftime(form, day), "--yes")
        assert time.strftime("%Y-%m-%d", day).encode() in done.stdout
    assert b"add a unit" in cluster.ctl("channel", "rewind", "t", "c", "--to", "1130", "--yes", status=2).stderr
    cluster.ctl("channel", "rewind", "t", "c", "--to", "-2h", "--yes")
    for slip in ("202612301", "20261230101", "2099123010"):
        assert b"is no valid date" in cluster.ctl("channel", "rewind", "t", "c", "--to", slip, "--yes", status=2).stderr, slip
    for meant in ("%d" % (time.time() - 60), time.strftime("%Y%m%d", day)):
        assert b"is no valid date" not in cluster.ctl("channel", "rewind", "t", "c", "--to", meant, "--yes").stderr, meant
