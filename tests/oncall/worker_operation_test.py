"""What an operator meets of a real `consume`: its log, its signals, its secrets and a batch of bad messages."""
import contextlib, hashlib, json, re, signal, subprocess
from pathlib import Path

import pytest

from tests.oncall.functions import Function
from tests.support.cluster import Cluster
from tests.support.waiting import until

LINE = r"\d{4}-\d\d-\d\dT[\d:.]+Z +(INFO|WARN|ERROR) rustqueuectl: ([a-z_]+)"


@pytest.fixture(scope="module")
def cluster(shared):
    return Cluster(shared)


def start(workspace, cluster, topic, *words):
    return workspace.run("rustqueuectl", "--brokers", cluster.broker_list, "consume", topic, "c", *words)


def test_the_log_has_times_levels_and_a_json_form(cluster):
    cluster.create("logged", "c")
    cluster.publish("logged", 3)

    def log(**variables):
        line = cluster.command_line("consume", "logged", "c", "-c", "1", "--backoff", "1h", "--rate", "5/m", "--post", function.url)
        return subprocess.run(line, env=cluster.environment | variables, capture_output=True, text=True, timeout=120, check=False).stderr.splitlines()
    with Function(lambda *_: 500) as function:
        text, documents, errors = log(RUST_LOG=""), log(RUST_LOG="", RUSTQUEUE_LOG_FORMAT="json"), log(RUST_LOG="error")
    events = [("INFO", "starting"), ("WARN", "attempt_failed"), ("ERROR", "exit")]
    assert [re.match(LINE, line).groups() for line in text] == events
    assert "topic=logged channel=c parallel=1 rate=5/m" in text[0] and ", attempt 1: HTTP 500; any next attempt comes after 1h" in text[1]
    records = [json.loads(line) for line in documents]
    assert [(record["level"], record["fields"]["message"]) for record in records] == events
    assert records[1]["fields"]["detail"].startswith("message {id}, attempt {attempt}: HTTP 500".format(**records[1]["fields"]))
    assert len(errors) == 1 and errors[0].endswith("Error: the request failed for 1 of 1 message")


def test_a_user_in_the_url_is_sent_and_never_logged(cluster):
    cluster.create("basic", "c")
    cluster.publish("basic", 1)
    seen = []
    with Function(lambda headers, _: seen.append((headers["Authorization"], headers["Host"])) or 401) as function:
        line = ["consume", "basic", "c", "-c", "1", "--backoff", "0", "--hold", "1ms", "--post",
                function.url.replace("//", "//Aladdin:open%20sesame@") + "?key=sesame"]
        said = cluster.ctl(*line, status=1).stderr
    said += cluster.ctl(*line, status=1).stderr
    assert seen == [("Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==", f"127.0.0.1:{function.port}")]
    assert b"HTTP 401" in said and b"cannot connect" in said and not re.search(b"Aladdin|sesame|QWxh", said), said


@pytest.mark.parametrize("at_start", [signal.SIG_DFL, signal.SIG_IGN], ids=["default", "ignored"])
def test_sighup_stops_a_worker_once_unless_it_was_ignored(cluster, workspace, at_start):
    topic, steps = f"hangup{at_start.value}", Path(workspace.file("steps", ""))
    cluster.create(topic, "c")
    cluster.brokers[0].publish(topic, ["first", "second"])
    script = 'echo start >>"$0"; until [ -e "$0.go" ]; do sleep 0.05; done; echo end >>"$0"'
    workspace.callback(Path(f"{steps}.go").touch)
    before = signal.signal(signal.SIGHUP, at_start)
    worker = start(workspace, cluster, topic, "-c", "2", "--", "sh", "-c", script, steps)
    signal.signal(signal.SIGHUP, before)
    worker.wait_until("runs the job", steps.read_text)
    worker.process.send_signal(signal.SIGHUP)
    if at_start == signal.SIG_DFL:
        worker.wait_until("waits for the job", lambda: "waiting for 1 command" in worker.output())
    worker.process.send_signal(signal.SIGHUP)
    worker.wait_until("has got the signal", lambda: re.search(r"ShdPnd:\s+0+\n", worker.proc("status")))
    Path(f"{steps}.go").touch()
    status, jobs = (-signal.SIGHUP, 1) if at_start == signal.SIG_DFL else (0, 2)
    assert (worker.wait(), steps.read_text().split()) == (status, ["start", "end"] * jobs)
    assert sum(cluster.depths(topic, "c")) == 2 - jobs


def test_a_worker_finishes_its_job_when_Ctrl_C_also_ends_the_reader_of_its_log(cluster, workspace):
    steps = Path(workspace.file("steps", ""))
    cluster.create("piped", "c")
    cluster.brokers[0].publish("piped", ["job"])
    script = 'echo start >>"$0"; until [ -e "$0.go" ]; do sleep 0.05; done'
    line = cluster.command_line("consume", "piped", "c", "--", "sh", "-c", script, str(steps))
    with subprocess.Popen(line, env=cluster.environment | {"RUST_LOG": "info"}, stderr=subprocess.PIPE) as worker:
        try:
            until("the job runs", steps.read_text)
            worker.stderr.close()
        finally:
            worker.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                worker.wait(1)  # It logs the stop meanwhile.
            Path(f"{steps}.go").touch()
    assert (worker.returncode, sum(cluster.depths("piped", "c"))) == (-signal.SIGTERM, 0)


def test_a_rotated_secret_needs_no_restart(workspace):
    def allow(secret):
        digest = hashlib.sha256(secret.encode()).hexdigest()
        return workspace.file("users.toml", f'[[users]]\nname = "billing"\nsecrets = ["sha256:{digest}"]\nsubscribe = ["t/c"]\n'
                                            f'[[users]]\nname = "shop"\ntokens = ["sha256:{token}"]\npublish = ["t"]\n')
    token = hashlib.sha256(b"shop").hexdigest()
    cluster = Cluster(workspace, {"security": {"users_file": allow("first")}}, brokers=1, admin_token="the admin")
    cluster.create("t", "c")

    def is_served(job):
        cluster.ctl("pub", "t", job, "--publish-token-file", workspace.file("token", "shop"))
        worker.wait_until("runs " + job, lambda: job in worker.output())
    secret = Path(workspace.file("secret", "first"))
    worker = start(workspace, cluster, "t", "--auth-secret-file", secret, "--", "cat")
    is_served("job 1")
    secret.unlink()
    cluster.brokers[0].kill()
    cluster.brokers[0].restart()
    is_served("job 2")
    allow("second")
    worker.wait_until("names the missing file", lambda: f"{secret} cannot be read" in worker.output())
    secret.write_text("second\n")
    is_served("job 3")


@pytest.mark.parametrize(("flags", "row"), [([], 30), (["--hold", "0"], 300)])
def test_good_messages_pass_a_row_on_which_the_function_throws(cluster, workspace, flags, row):
    topic, done = f"row{row}", set()
    cluster.create(topic, "c")
    cluster.brokers[0].publish(topic, [f"bad {number}" for number in range(row)] + [f"good {number}" for number in range(100)])

    def answer(_, body):
        if body.startswith(b"bad"):
            raise ConnectionAbortedError
        done.add(body)
        return 200
    with Function(answer) as function:
        start(workspace, cluster, topic, "--parallel", "8", *flags, "--post", function.url)
        until("the good ones are done", lambda: len(done) == 100, 90)
