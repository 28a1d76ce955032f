"""The log of cancellations, across a rollback and the next upgrade."""
import json, shutil

import pytest

from tests.support.consumer import consume
from tests.support.waiting import until
from tests.upgrade.versions import output, start

LOG = f"topics/74/channels/{b'#cancelled'.hex()}.wal"


def publish(server, *bodies):
    return [json.loads(server.post("/pub?topic=t&ids=true", body)[1])["first_id"] for body in bodies]


def backlog(server, channel):
    depth = server.channel("t", channel)["depth"]
    bodies = sorted(message.body for message in consume(server.tcp, "t", channel, depth))
    until("they are finished", lambda: server.channel("t", channel)["depth"] == 0)
    return bodies


def rewind(server, channel):
    server.post(f"/v1/channels/rewind?topic=t&channel={channel}&since_ms=0&create=true")


# After a kill at level 4, the other version replays a journal that has entries for the log.
@pytest.mark.parametrize("level", [1, 4])
def test_a_rollback_and_the_next_upgrade_keep_the_cancellations(versions, workspace, level):
    with start(workspace, versions.new / "rustqueued", level) as server:
        server.create("t", "c", "d")
        ids = publish(server, b"for all", b"for c", b"stays")
        server.post("/topic/cancel?topic=t&id=" + ids[0])
        server.post("/topic/cancel?topic=t&channel=c&id=" + ids[1])
        server.kill()
    assert "damage" not in output(versions.old / "rustqueued", "--verify", server.data)
    with start(workspace, versions.old / "rustqueued", level) as server:
        publish(server, b"rolled back")
        assert backlog(server, "c") == [b"rolled back", b"stays"]
        rewind(server, "c")
        assert server.channel("t", "c")["depth"] == 2 and "storage_damage" not in server.output()
        server.kill()
    with start(workspace, versions.new / "rustqueued", level) as server:
        assert backlog(server, "c") == [b"rolled back", b"stays"]
        rewind(server, "new")
        assert backlog(server, "d") == backlog(server, "new") == [b"for c", b"rolled back", b"stays"]


def test_a_stale_record_hides_no_job_of_a_topic_that_was_created_again(versions, workspace):
    with start(workspace, versions.new / "rustqueued", 3) as server:
        server.create("t", "c")
        server.post("/topic/cancel?topic=t&id=" + ",".join(publish(server, b"one", b"two")))
        server.stop()
    stale = shutil.copy(server.data / LOG, workspace.folder / "stale")
    with start(workspace, versions.old / "rustqueued", 3) as server:
        server.post("/topic/delete?topic=t")
        assert not (server.data / LOG).exists()
        server.create("t", "c")
        publish(server, b"same", b"positions")
        server.stop()
    shutil.copy(stale, server.data / LOG)
    with start(workspace, versions.new / "rustqueued", 3) as server:
        assert backlog(server, "c") == [b"positions", b"same"]
        rewind(server, "c")
        assert backlog(server, "c") == [b"positions", b"same"]
