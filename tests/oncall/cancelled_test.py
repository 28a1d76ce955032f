"""A cancelled job stays cancelled on a real Broker: through a rewind, a new Channel, a kill during a redrive, and a backup."""
import collections, json, shutil, socket, subprocess, time

import pytest

from tests.support.consumer import consume
from tests.support.waiting import until

NAMES = "?topic=jobs&channel=c"


def publish(broker, count):
    stored = json.loads(broker.post("/mpub?topic=jobs&ids=true", b"".join(b"%d\n" % number for number in range(count)))[1])
    return [f"{int(stored['first_id'], 16) + number:016x}" for number in range(count)]


def cancel(broker, ids, more=""):
    """How often each result came."""
    responses = (broker.post(f"/topic/cancel?topic=jobs{more}&id=" + ",".join(ids[at:at + 256])) for at in range(0, len(ids), 256))
    return collections.Counter(each["result"] for _, body in responses for each in json.loads(body)["results"])


def fail_all(broker, count):
    with broker.connect() as worker:
        worker.body("IDENTIFY", json.dumps({"feature_negotiation": True, "reject": True}).encode())
        assert json.loads(worker.frame()[1])["reject"]
        worker.subscribe("jobs", "c", 2_500)
        for first in range(0, count, 1_000):
            worker.send(b"".join(b"REJ %s 0\n" % worker.message().id.encode() for _ in range(min(1_000, count - first))))
        until("all are dead letters", lambda: broker.channel("jobs", "c")["depth"] == 0, seconds=120)


def redrive(broker):
    while json.loads(broker.post("/v1/dead-letters/redrive" + NAMES)[1])["remaining"]:
        pass


def test_neither_a_new_channel_nor_a_rewind_delivers_it_also_from_a_backup(workspace):
    broker = workspace.broker().wait_healthy()
    broker.create("jobs", "c", "d")
    ids = publish(broker, 3)
    assert cancel(broker, ids[:1]) + cancel(broker, ids[1:2], "&channel=c") == {"cancelled": 2}
    broker.kill()
    backup = shutil.copytree(broker.data, workspace.folder / "backup")
    verified = subprocess.run([workspace.programs / "rustqueued", "--verify", backup], capture_output=True, text=True, check=True)
    assert "1 cancelled for all Channels, 1 cancelled for c" in verified.stdout

    # The new Channel must reach back to the publish, however long the restart takes.
    restored = workspace.broker({"queue": {"bootstrap_retention_seconds": 3600}}, data=backup).wait_healthy()
    restored.create("jobs", "sms")
    for channel, bodies in ("sms", [b"1", b"2"]), ("c", [b"2"]), ("d", [b"1", b"2"]):
        assert [message.body for message in consume(restored.tcp, "jobs", channel, len(bodies))] == bodies
        until("they are finished", lambda channel=channel: restored.channel("jobs", channel)["depth"] == 0)
        assert json.loads(restored.post(f"/v1/channels/rewind?topic=jobs&channel={channel}&since_ms=0")[1])["depth"] == len(bodies)
    found = subprocess.run([workspace.programs / "rustqueuectl", "--brokers", restored.address, "find", "jobs", "--id", ids[1],
                            "-o", "plain"], capture_output=True, text=True, check=True)
    assert [line.split("\t")[3:5] for line in found.stdout.splitlines()[1:]] == [["c", "cancelled"], ["d", "waiting"], ["sms", "waiting"]]


def test_a_kill_during_a_redrive_hides_no_copy_from_a_cancel(workspace):
    broker = workspace.broker().wait_healthy()
    broker.create("jobs", "c", "audit")
    ids = publish(broker, 3_000)
    fail_all(broker, len(ids))
    segment = max(broker.data.glob(f"topics/{b'jobs'.hex()}/segments/*.rqlog"))
    size, end = segment.stat().st_size, time.monotonic() + 30
    with socket.create_connection(("127.0.0.1", broker.http)) as request:
        request.sendall(f"POST /v1/dead-letters/redrive{NAMES} HTTP/1.1\r\nHost: broker\r\nContent-Length: 0\r\n\r\n".encode())
        while segment.stat().st_size == size:  # The kill must come within a millisecond of the first copies.
            assert time.monotonic() < end
        broker.kill()
    broker.start().wait_healthy()
    redrive(broker)
    assert broker.channel("jobs", "audit")["depth"] == len(ids)
    assert cancel(broker, ids) == {"cancelled": len(ids)}
    assert [broker.channel("jobs", channel)["depth"] for channel in ("c", "audit")] == [0, 0]


@pytest.mark.gate
def test_the_oldest_of_many_redriven_jobs_is_cancelled_by_its_original_id(workspace):
    config = {"queue": {"bootstrap_retention_seconds": 1}, "storage": {"maintenance_startup_delay_seconds": 0}}
    broker = workspace.broker(config).wait_healthy()
    broker.create("jobs", "c")
    ids = publish(broker, 35_000) + publish(broker, 35_000)
    fail_all(broker, len(ids))
    redrive(broker)
    assert cancel(broker, ids[-1:]) == {"cancelled": 1}
    until("the dead letters are collected", lambda: broker.topic("jobs.c.DLQ")["message_count"] == 0, seconds=60)
    for run in range(2):
        assert cancel(broker, [ids[run]]) == {"cancelled": 1}
        assert broker.channel("jobs", "c")["depth"] == len(ids) - 2 - run
        broker.restart()
