"""`consume` in both forms on three secured Brokers, with real TLS, real children and a real HTTPS function."""
import os, subprocess, threading, time
from pathlib import Path

import pytest

from tests.oncall.functions import Function, secured_cluster
from tests.oncall.output import rows
from tests.support.ports import free_port
from tests.support.waiting import until


@pytest.fixture(scope="module")
def cluster(shared):
    return secured_cluster(shared)


def is_alive(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


def test_a_timeout_ends_a_command_with_all_its_children(cluster, tmp_path):
    cluster.create("hung", "c")
    cluster.publish("hung", 1)
    script = """sleep 600 & echo $! >>"$0"; setsid sleep 600 & echo $! >>"$0"
                sh -c 'trap "" TERM; echo $$ >>"$0"; exec sleep 600' "$0" & trap 'exit 0' TERM; wait"""
    done = cluster.ctl(*cluster.credentials, "consume", "hung", "c", "-c", "1", "--timeout", "5s", "--", "sh", "-c", script,
                       str(tmp_path / "pids"), status=1)
    pids = (tmp_path / "pids").read_text().split()
    assert b"it was ended after 5s (--timeout)" in done.stderr and len(pids) == 3
    until("the children are gone", lambda: not any(map(is_alive, pids)))
    assert sum(cluster.depths("hung", "c")) == 1


def test_an_https_function_gets_the_body_and_the_headers_of_a_file(cluster, tmp_path):
    cluster.create("posted", "c")
    body, got = bytes(range(256)) * 4096, []
    cluster.ctl("pub", "posted", "--whole", stdin=body)
    (tmp_path / "headers").write_bytes(b"\xef\xbb\xbfAuthorization: Bearer abc\r\n\r\nContent-Type: image/png\r\n")
    with Function(lambda *request: got.append(request) or 204, cluster.certificate, cluster.key) as function:
        line = [*cluster.credentials, "consume", "posted", "c", "-c", "1", "--post", function.url, "--header-file", str(tmp_path / "headers")]
        untrusted = cluster.ctl(*line, "--hold", "1s", "--backoff", "0", status=1)
        assert b"certificate" in untrusted.stderr and got == []
        cluster.ctl(*line, "--post-ca", cluster.ca)
    [(headers, received)] = got
    assert received == body and headers.get_all("Content-Type") == ["image/png"] and headers["Authorization"] == "Bearer abc"
    assert headers["X-RustQueue-Attempts"] == "2" and len(headers["X-RustQueue-Message-Id"]) == 16


def test_variables_serve_every_command_and_a_wrong_file_is_named(cluster, tmp_path):
    cluster.create("alias", "billing", "shipping")
    variables = {"RUSTQUEUE_" + flag[2:].upper().replace("-", "_"): value
                 for flag, value in zip(cluster.credentials[::2], cluster.credentials[1::2], strict=True)}
    environment = cluster.environment | variables | {"RUSTQUEUE_BROKERS": cluster.broker_list}

    def ctl(*words):
        done = subprocess.run([cluster.workspace.programs / "rustqueuectl", *words], env=environment, capture_output=True, timeout=120, check=False)
        return (done.stdout + done.stderr).decode()
    idle = ctl("topics").splitlines()[0], ctl("topics", "alias").splitlines()[0]
    ctl("pub", "alias", "hello")
    assert idle == (ctl("topics").splitlines()[0], ctl("topics", "alias").splitlines()[0])
    assert ctl("consume", "alias", "billing", "-c", "1", "--", "cat").startswith("hello")
    until("completion has the Channels", lambda: ctl("__complete", "peek", "alias", "") == "billing\nshipping\n:4\n")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=other", "-keyout", tmp_path / "other.key",
                    "-out", tmp_path / "other.pem"], check=True, capture_output=True)
    other = ["--tls-cert", tmp_path / "other.pem", "--tls-key", tmp_path / "other.key"]
    for flags, said in ((["--tls-ca", "missing.pem"], "missing.pem: No such file"), (["--tls-key", tmp_path / "other.key"], "other.key"),
                        (["--tls-ca", tmp_path / "other.pem"], "TLS with 127.0.0.1 failed"), (other, "TLS with 127.0.0.1 failed"),
                        (["--auth-secret-file", tmp_path], "--auth-secret-file: "), (["--auth-secret-file", os.devnull], "--auth-secret-file: ")):
        assert said in ctl(*flags, "consume", "alias", "shipping", "--", "cat"), flags


def test_a_broker_can_be_named_by_its_https_port(cluster, workspace):
    address = f"127.0.0.1:{free_port()}"
    tls = {"certificate_file": cluster.certificate, "private_key_file": cluster.key, "required": True}
    workspace.broker({"network": {"https_address": address}, "security.tls": tls}).wait_ready()
    place = ["--brokers", "https://" + address, "--tls-ca", cluster.ca]
    cluster.ctl(*place, "pub", "safe", "hello")
    assert cluster.ctl(*place, "consume", "safe", "c", "-c", "1", "--", "cat").stdout == b"hello"
    assert b"certificate" in cluster.ctl("--brokers", "https://" + address, "topics", status=1).stderr


# Every 500th job hangs. With two deliveries, a healthy job can afford the one that a crash or the outage may cost it.
@pytest.mark.parametrize("form", ["command", "post"])
@pytest.mark.parametrize(("jobs", "outage_seconds"), [(600, 2), pytest.param(10_000, 60, marks=pytest.mark.gate)])
def test_no_healthy_job_becomes_a_dead_letter(cluster, workspace, form, jobs, outage_seconds):
    topic, log, released = f"{form}{jobs}", Path(workspace.file("handled", "")), threading.Event()
    cluster.declare(topic, 'channels = [{ name = "c", max_deliveries = 2 }]')
    bodies = [f"hang-{number}" if number % 500 == 7 else f"job-{number}" for number in range(jobs)]
    for index, broker in enumerate(cluster.brokers):
        broker.publish(topic, bodies[index::3])

    def answer(_, body):
        if body.startswith(b"hang"):
            released.wait(600)
        else:
            with log.open("ab") as file:
                file.write(body + b"\n")
        return 200
    script = 'read -r job; case $job in hang*) sleep 600;; *) echo "$job" >>"$0";; esac'
    with Function(answer, cluster.certificate, cluster.key) as function:
        workspace.callback(released.set)
        work = ["--post", function.url, "--post-ca", cluster.ca] if form == "post" else ["--", "sh", "-c", script, log]
        worker = workspace.run("rustqueuectl", "--lookup", cluster.lookup, *cluster.credentials, "consume", topic, "c",
                               "--parallel", "8", "--timeout", "4s", "--backoff", "100ms", *work)
        worker.wait_until("has begun", lambda: len(log.read_text().split()) > jobs // 10)
        if form == "post":
            function.stop()
        cluster.brokers[1].kill()
        cluster.brokers[1].restart()
        if form == "post":
            time.sleep(outage_seconds)
            function.start()
        until("the Channel is empty", lambda: not any(cluster.depths(topic, "c")), 900)
    hung = {body for body in bodies if body.startswith("hang")}
    assert set(log.read_text().split()) == set(bodies) - hung
    assert {row["body"] for row in rows(cluster, "dead-letters", "list", topic, "c", "--all")} == hung, worker.tail()
    assert worker.terminate() == -15
