"""A real `consume --post` whose endpoint refuses jobs."""
import signal
from email.message import Message

import pytest

from tests.oncall.functions import Function
from tests.support.cluster import Cluster
from tests.support.program import Program
from tests.support.waiting import until
from tests.support.workspace import Workspace

TOPICS = """
[[topics]]
name = "invoices"
home = 1
channels = [{ name = "c", max_deliveries = 1, max_running_per_key = 1 }]
"""


@pytest.fixture
def cluster(workspace: Workspace) -> Cluster:
    cluster = Cluster(workspace, {"queue": {"topics_file": workspace.file("topics.toml", TOPICS)}}, brokers=1, level=4)
    cluster.create("invoices", "c")
    return cluster


def start_worker(cluster: Cluster, function: Function) -> Program:
    return cluster.workspace.run("rustqueuectl", "--brokers", cluster.broker_list, "consume", "invoices", "c", "--parallel", "8",
                                 "--post", function.url)


def test_stops_during_an_outage_cost_no_attempt_and_keep_each_keys_order(cluster: Cluster) -> None:
    keys, steps = ["acme", "globex"], ["open", "rename", "close"]
    for key in keys:
        cluster.ctl("pub", "invoices", "--key", key, stdin="\n".join(steps).encode())
    refused: set[tuple[str, bytes]] = set()
    done: list[tuple[str, str, str]] = []

    def refuse(headers: Message, body: bytes) -> int:
        refused.add((headers["X-RustQueue-Key"], body))
        return 503

    def accept(headers: Message, body: bytes) -> int:
        done.append((headers["X-RustQueue-Key"], body.decode(), headers["X-RustQueue-Attempts"]))
        return 200
    with Function(refuse) as function:
        for _ in range(3):
            refused.clear()
            worker = start_worker(cluster, function)
            until("both keys are refused", lambda: len(refused) >= 2)
            worker.process.terminate()
            assert worker.wait() == -signal.SIGTERM
            assert refused == {(key, b"open") for key in keys}
        function.answer = accept
        start_worker(cluster, function)
        until("all jobs are done", lambda: len(done) == 6)
    assert sorted(done, key=lambda job: job[0]) == [(key, step, "1") for key in keys for step in steps]
