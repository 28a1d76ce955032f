"""What a Broker says of jobs that the previous release has emptied, or whose discard that release has forgotten."""
import json

import pytest

from tests.support.broker import Broker
from tests.support.workspace import Workspace
from tests.upgrade.versions import Versions, output, start

CONFIG = {"queue": {"http_consumers": True, "bootstrap_retention_seconds": 3600}}
NAMES = "?topic=t&channel=c"


def publish(server: Broker) -> str:
    return str(json.loads(server.post("/pub?topic=t&ids=true", b"job")[1])["first_id"])


def answer(server: Broker, verb: str) -> None:
    [job] = json.loads(server.post(f"/v1/receive{NAMES}&max=1&wait=1000")[1])["messages"]
    server.post(f"/v1/{verb}{NAMES}&receipt={job['receipt']}")


def states(server: Broker, *ids: str) -> list[str]:
    return [json.loads(server.get(f"/v1/find{NAMES}&id={id}")[1])["channels"][0]["state"] for id in ids]


@pytest.mark.parametrize("crashes", [False, True])
@pytest.mark.parametrize("level", [1, 4])
def test_no_discarded_job_is_called_finished_after_a_rollback(versions: Versions, workspace: Workspace, level: int,
                                                              crashes: bool) -> None:
    server = start(workspace, versions.new / "rustqueued", level, CONFIG)
    server.create("t", "c")
    letter, emptied = publish(server), publish(server)
    server.post(f"/v1/dead-letters/move{NAMES}&id={letter}")
    server.post("/channel/empty" + NAMES)
    with server.connect() as consumer:
        consumer.identify(sample_rate=1)
        consumer.subscribe("t", "c", 2)
        publish(server)
        sampled = publish(server)
        publish(server)
        consumer.take(1)
        server.wait_until("the Channel is empty", lambda: server.channel("t", "c")["depth"] == 0)
    server.post("/channel/pause" + NAMES)  # The response follows every earlier command to the disk.
    server.post("/channel/unpause" + NAMES)
    assert states(server, emptied, sampled) == ["discarded"] * 2
    server.kill() if crashes else server.stop()

    output(versions.old / "rustqueued", "--verify", server.data)
    server = start(workspace, versions.old / "rustqueued", level, CONFIG)
    assert server.channel("t", "c")["depth"] == 0
    emptied_by_old = publish(server)
    server.post("/channel/empty" + NAMES)
    waiting = publish(server)
    server.kill() if crashes else server.stop()
    output(versions.old / "rustqueued", "--salvage", server.data)

    server = start(workspace, versions.new / "rustqueued", level, CONFIG)
    answer(server, "finish")
    assert set(states(server, emptied, sampled)) <= {"discarded", "finished_or_discarded"}
    assert states(server, letter, emptied_by_old, waiting) == ["dead_letter", "finished_or_discarded", "finished"]
