"""Stored rejections and several copies of a dead letter, across a rollback and the next upgrade."""
import json

import pytest

from tests.support.waiting import until
from tests.support.web import exchange
from tests.upgrade.versions import start

CONFIG = {"queue": {"http_consumers": True}, "security": {"open_bodies": True}}
JSON = {"Content-Type": "application/json"}


def names(topic):
    return f"?topic={topic}&channel=c"


def publish(server, topic, body):
    return json.loads(server.post(f"/pub?topic={topic}&ids=true", body)[1])["first_id"]


def receive(server, topic):
    """The body and the receipt of the next job."""
    _, body, headers = exchange(server.address, "POST", f"/v1/receive{names(topic)}&wait=1000")
    return body, headers["X-RustQueue-Receipt"]


def answer(server, verb, topic, receipt):
    server.post(f"/v1/{verb}{names(topic)}&receipt={receipt}")


def listed(server, route, topic):
    return json.loads(server.get(route + names(topic))[1])["messages"]


def freeze(server, on):
    server.post("/v1/drain", json.dumps({"enabled": on, "freeze_deliveries": on}), JSON)


def end(server, crashes):
    server.kill() if crashes else server.stop()


def redrive_twice(server):
    """Two Channels hold a dead letter, and each is redriven."""
    original = publish(server, "copied", b"copied")
    server.post(f"/v1/dead-letters/move{names('copied')}&id={original}")
    server.create("copied.c.DLQ", "support", "archive")
    for via in ("support", "archive"):
        assert json.loads(server.post(f"/v1/dead-letters/redrive{names('copied')}&via={via}")[1])["moved"] == 1
    return original


def reject_while_frozen(server, bodies):
    """A frozen Broker makes no dead letters, so only the Channel's files have these rejections."""
    for body in bodies:
        publish(server, "bad", body)
    receipts = [receive(server, "bad")[1] for _ in bodies]
    freeze(server, True)
    for receipt in receipts:
        answer(server, "reject", "bad", receipt)


# A crash leaves the rejections in the WAL, and a clean stop in the checkpoint.
@pytest.mark.parametrize("crashes", [False, True])
@pytest.mark.parametrize("level", [1, 4])
def test_rejections_and_copies_lose_no_job_in_a_rollback_and_the_next_upgrade(versions, workspace, level, crashes):
    def run(programs):
        server = start(workspace, programs / "rustqueued", level, CONFIG)
        freeze(server, False)
        return server

    server = run(versions.new)
    for topic in ("bad", "copied"):
        server.create(topic, "c")
    original = redrive_twice(server)
    reject_while_frozen(server, [b"rejected"])

    for programs in (versions.old, versions.new):
        end(server, crashes)
        server = run(programs)
        letters = until("the rejection is a dead letter", lambda server=server: listed(server, "/v1/dead-letters", "bad"))
        assert {row["body_base64"] for row in letters} == {"cmVqZWN0ZWQ="} and letters[0]["cause"] == "rejected"
        assert len(listed(server, "/v1/peek", "copied")) == 2
        assert "retention_file_failed" not in server.output()
    assert json.loads(server.post("/topic/cancel?topic=copied&id=" + original)[1])["results"][0]["result"] == "cancelled"
    assert listed(server, "/v1/peek", "copied") == []
