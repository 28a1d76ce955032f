"""`consume`, the example consumer and `find`, as an application's developer uses them on three real Brokers."""
import os
import signal, subprocess, sys
from pathlib import Path

import pytest

from tests.oncall import incidents
from tests.oncall.functions import Function
from tests.oncall.output import rows, table
from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import exchange
from tests.support.workspace import Workspace


@pytest.fixture(scope="module")
def cluster(shared: Workspace) -> Cluster:
    return incidents.start_cluster(shared)


@pytest.mark.parametrize("topic", ["ctl", "example"])
def test_a_loop_of_single_messages_handles_all_and_makes_no_letter(cluster: Cluster, topic: str) -> None:
    cluster.declare(topic, 'channels = [{ name = "c", max_deliveries = 5 }]')
    until("discovery has all owners", lambda: len(cluster.discoveries[0].listed("/lookup?topic=" + topic)) == 3)
    bodies = cluster.publish(topic, 100)
    flags = [topic, "c", "--count", "1", "--lookup", cluster.lookup]
    example = [sys.executable, str(ROOT / "examples/consume.py"), *flags]
    line = cluster.command_line("consume", *flags, "--", "cat") if topic == "ctl" else example
    assert sorted(subprocess.check_output(line, text=True, timeout=120).strip() for _ in bodies) == sorted(bodies)
    assert cluster.depths(topic, "c") == [0, 0, 0] and rows(cluster, "dead-letters", "list", topic, "c") == []


def test_a_command_gets_the_body_and_its_arguments_unchanged(cluster: Cluster) -> None:
    cluster.create("binary", "c", "unread")
    body, words = bytes(range(256)) * 4096, ["[a,b]", "", "--count", "--", "$HOME", "-n=x", "tail", "--help"]
    cluster.ctl("pub", "binary", "--whole", stdin=body)
    assert b"cannot run no-such-program" in cluster.ctl("consume", "binary", "c", "--", "no-such-program", status=1).stderr
    done = cluster.ctl("consume", "binary", "c", "-c", "1", "--", "sh", "-c", 'printf "%s|" $RUSTQUEUE_ATTEMPTS "$@"; cat', "sh", *words)
    assert done.stdout == "|".join(["1", *words, ""]).encode() + body
    cluster.ctl("consume", "binary", "unread", "-c", "1", "--", "true")


@pytest.mark.parametrize(("start", "said"), [(b"#!/bin/sh\r\n", b"Windows line ends"), (b"\xef\xbb\xbf#!/bin/sh\n", b"byte order mark"),
                                             (b"#!/no/such/shell\n", b"its interpreter /no/such/shell"), (b"", b"must name an interpreter")])
def test_a_script_that_cannot_start_is_refused_before_it_costs_a_delivery(cluster: Cluster, tmp_path: Path, start: bytes, said: bytes) -> None:
    cluster.create("unstarted", "c")
    cluster.publish("unstarted", 1)
    script = tmp_path / "job.sh"
    script.write_bytes(start + b"cat\n")
    script.chmod(0o755)
    assert said in cluster.ctl("consume", "unstarted", "c", "--", str(script), status=1).stderr
    assert {row["attempts"] for row in rows(cluster, "peek", "unstarted", "c")} == {0}


def test_a_closed_output_ends_the_worker_instead_of_failing_every_message(cluster: Cluster) -> None:
    cluster.create("piped", "c")
    cluster.publish("piped", 30)
    read_end, write_end = os.pipe()
    os.close(read_end)
    with open(write_end, "wb") as output:
        done = subprocess.run(cluster.command_line("consume", "piped", "c", "--", "cat"), stdout=output, stderr=subprocess.PIPE,
                              timeout=60, check=False)
    assert done.returncode == 1 and b"output is closed" in done.stderr and done.stderr.count(b", attempt ") <= 3, done.stderr


@pytest.mark.parametrize("signals", [1, 2])
def test_one_signal_waits_for_the_commands_and_a_second_ends_them(cluster: Cluster, signals: int, tmp_path: Path) -> None:
    topic, gate = f"stop{signals}", tmp_path / "go"
    cluster.create(topic, "c")
    cluster.publish(topic, 9)
    script = 'echo started; until [ -e "$0" ]; do sleep 0.05; done'
    line = cluster.command_line("consume", topic, "c", "--parallel", "2", "--", "sh", "-c", script, str(gate))
    with subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as worker:
        try:
            assert worker.stdout and b" starting " in worker.stdout.readline()
            assert [worker.stdout.readline() for _ in range(2)] == [b"started\n"] * 2
            worker.terminate()
            assert b"waiting for 2 commands" in worker.stdout.readline()
            (gate.touch if signals == 1 else worker.terminate)()
            assert worker.communicate(timeout=120)[0] == b"" and worker.returncode == -signal.SIGTERM
        finally:
            gate.touch()
            worker.kill()
    assert sum(cluster.depths(topic, "c")) == (7 if signals == 1 else 9)


def test_the_id_from_the_proxy_finds_the_dead_letter_after_sigkill(cluster: Cluster) -> None:
    cluster.declare("orders", 'max_defer_seconds = "3d"\nchannels = ["audit", { name = "c", max_deliveries = 1 }]')
    with cluster.proxy.connect() as producer:
        producer.pub("orders", b"reminder", 3 * 86_400_000)
    _, answer, headers = exchange(cluster.proxy.address, "POST", "/pub?topic=orders", b"order-7")
    first = headers["X-RustQueue-Message-Id"]
    failed = cluster.ctl("consume", "orders", "c", "-c", "1", "--backoff", "1h", "--", "sh", "-c", "printf $RUSTQUEUE_MESSAGE_ID; exit 3", status=1)
    assert (answer, failed.stdout.decode()) == (b"OK", first) and b"exit status 3" in failed.stderr
    owner = cluster.brokers[int(first[:4], 16) - 1]
    until("it has moved", lambda: owner.metric("rustqueue_dead_letter_messages_total") == 1)
    owner.kill()
    assert b"is down" in cluster.ctl("find", "orders", "--id", first, status=1).stderr
    owner.restart()
    assert [row["STATE"] for row in table(cluster.ctl("find", "orders", "--id", first))] == ["waiting", "dead_letter"]
    assert [row["STATE"] for row in table(cluster.ctl("find", "orders", "--contains", "remind", "--since", "2h"))] == ["deferred"] * 2
    letters = table(cluster.ctl("dead-letters", "list", "orders", "c", "--id", first))
    assert [(row["FIRST ID"], row["CAUSE"], row["BODY"]) for row in letters] == [(first, "attempts", "order-7")]


def test_an_exit_status_rejects_a_message(cluster: Cluster) -> None:
    cluster.create("exits", "c")
    cluster.brokers[0].publish("exits", ["65", "1"])
    cluster.ctl("consume", "exits", "c", "-c", "2", "--backoff", "1h", "--reject", "64, 65", "--", "sh", "-c", "exit $(cat)", status=1)
    until("one has moved", lambda: sum(cluster.depths("exits", "c")) == 1)
    assert [(row["body"], row["cause"]) for row in rows(cluster, "dead-letters", "list", "exits", "c")] == [("65", "rejected")]


def test_a_changed_header_file_needs_no_restart(cluster: Cluster, workspace: Workspace) -> None:
    cluster.create("rotated", "c")
    path, seen = Path(workspace.file("headers", "Authorization: old\n")), []
    with Function(lambda headers, _: seen.append((headers["Authorization"], headers["Content-Type"])) or 200) as function:
        worker = workspace.run("rustqueuectl", "--lookup", cluster.lookup, "consume", "rotated", "c", "--post", function.url,
                               "--header-file", path, "--content-type", "text/csv; charset=utf-8")
        changes = (None, ""), ("no header", "stay in use"), ("", "it is empty"), ("Authorization: new\r\n", "has changed")
        for count, (text, said) in enumerate(changes, 1):
            if text is not None:
                path.write_text(text)
            until("the worker has read it", lambda said=said: said in worker.tail())
            cluster.brokers[0].publish("rotated", ["job"])
            until("it is posted", lambda count=count: len(seen) == count)
    assert seen == [(token, "text/csv; charset=utf-8") for token in ("old", "old", "old", "new")]
