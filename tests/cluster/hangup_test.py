"""SIGHUP stops a server whose terminal has closed. Any other server goes on."""
import contextlib, os, signal

import pytest

from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import answers

WITHOUT_TERMINAL = ("env", "--default-signal=HUP", "setsid")


@pytest.fixture(params=["broker", "discovery", "proxy"])
def server(request, workspace):
    """It has been stopped, and the case starts it in its own way."""
    cluster = Cluster(workspace, brokers=1).complete()
    chosen = {"broker": cluster.brokers[0], "discovery": cluster.discoveries[0], "proxy": cluster.proxy}[request.param]
    chosen.stop()
    return chosen


@contextlib.contextmanager
def terminal_of(server, *wrapper):
    """Starts the server on a terminal, which closes at the end of the block."""
    ours, theirs = os.openpty()
    server.stdin = theirs
    try:
        server.start((*WITHOUT_TERMINAL, "--ctty", *wrapper)).wait_healthy()
        yield
    finally:
        os.close(theirs)
        os.close(ours)


def test_without_a_terminal_it_logs_the_signal_and_goes_on(server):
    server.start(WITHOUT_TERMINAL).wait_healthy()
    for count in (1, 2):
        server.process.send_signal(signal.SIGHUP)
        server.wait_until("logs it", lambda count=count: server.output().count("sighup_ignored") == count)
    assert answers(server.address, "/v1/health") and "stop_requested" not in server.output()
    server.stop()


def test_it_stops_gracefully_when_its_terminal_closes(server):
    with terminal_of(server):
        pass
    until("it stops", lambda: "stop_requested signal=1\n" in server.output())
    server.process.send_signal(signal.SIGHUP)
    assert server.wait() == 0 and "exit status=0" in server.output()


def test_under_nohup_the_signal_stays_ignored(server):
    with terminal_of(server, "env", "--ignore-signal=HUP"):
        ignored = int(server.proc("status").split("SigIgn:")[1].split()[0], 16)
        assert ignored >> (signal.SIGHUP - 1) & 1
    assert answers(server.address, "/v1/health")
    server.stop()
    assert "signal=1\n" not in server.output() and "sighup_ignored" not in server.output()
