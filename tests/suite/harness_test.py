"""The fixtures of tests/support, and that its marks lose no case and no failure."""
import subprocess, sys, threading

import pytest

from tests.support import ROOT
from tests.support.consumer import consume


@pytest.mark.broker(level=3)
def test_an_acknowledged_message_survives_sigkill(broker, client):
    client.pub("orders", b"one")
    broker.restart()
    assert [message.body for message in consume(broker.tcp, "orders", "billing", 1)] == [b"one"]


def test_wait_ready_outlasts_a_slow_recovery(workspace):
    library, hung = workspace.folder / "hung_syncs.so", workspace.folder / "hung"
    subprocess.run(["g++", "-shared", "-fPIC", ROOT / "tests" / "support" / "hung_syncs.cpp", "-o", library], check=True)
    hung.touch()
    broker = workspace.broker(env={"LD_PRELOAD": str(library), "HUNG_WHILE": str(hung)}).wait_listening()
    assert b"recovering" in broker.get("/v1/health")[1]
    threading.Timer(1, hung.unlink).start()
    broker.wait_ready()
    assert not hung.exists() and broker.stats() == {}


def test_a_cluster_takes_a_publish_through_its_proxy(cluster):
    cluster.create("orders", "billing")
    cluster.proxy.publish("orders", ["one"])
    assert sorted(cluster.depths("orders", "billing")) == [0, 0, 1]


SAMPLE = """
import os, pytest
pytestmark = pytest.mark.%s
def test_passes(): pass
def test_skips(): pytest.skip("why")
def test_fails(): %s
def test_last(): pass
"""


@pytest.mark.parametrize("mark, failure, name, count", [
    ("side_by_side(2)", "assert False", "", "2 passed, 1 failed, 1 skipped"),
    ("side_by_side(2)", "os._exit(0)", "", "2 passed, 1 failed, 1 skipped"),
    ("namespaces('--mount')", "os._exit(0)", "", "1 passed, 2 failed, 1 skipped"),
    ("steps", "assert False", "", "1 passed, 2 failed, 1 skipped"),
    ("steps", "assert False", "::test_fails", "1 passed, 1 failed, 1 skipped"),
    ("steps", "not Python at all", "", "0 passed, 1 failed"),
])
def test_every_case_is_counted(workspace, mark, failure, name, count):
    sample = workspace.file("sample_test.py", SAMPLE % (mark, failure))
    done = subprocess.run([sys.executable, "-m", "pytest", "-p", "tests.conftest", "--rootdir", workspace.folder, sample + name],
                          cwd=ROOT, capture_output=True, text=True)
    assert done.returncode != 0 and done.stdout.splitlines()[-1] == count, done.stdout + done.stderr
