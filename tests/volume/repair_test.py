"""Starts and repairs of a real Broker: after a flipped bit, a lost manifest, a copy on a full XFS, and with a large journal."""
import contextlib, os, subprocess

import pytest

from tests.support.client import Nsq
from tests.support.consumer import consume
from tests.support.namespaces import mount
from tests.support.waiting import until

pytestmark = pytest.mark.namespaces("--mount")


def opened(workspace, data, level, config=None):
    return workspace.broker(config, data=data, level=level).wait_ready()


def with_messages(workspace, data, level, count, body=b"order", config=None):
    server = opened(workspace, data, level, config)
    server.post("/topic/create?topic=t")
    server.post("/channel/create?topic=t&channel=c")
    with Nsq(server.tcp) as producer:
        for _ in range(count):
            producer.pub("t", body)
    return server


def fill(volume):
    with open(volume / "foreign", "ab") as file:
        for piece in 1 << 20, 4096:
            with contextlib.suppress(OSError):
                while True:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, piece)


def test_a_flipped_bit_in_a_padded_body_refuses_the_start_and_names_the_next_step(workspace):
    for level in 1, 3:
        data = workspace.folder / str(level)
        with_messages(workspace, data, level, 20, b"order".ljust(2000, b"\0")).terminate()
        opened(workspace, data, level).kill()
        segment = next(data.glob("topics/74/segments/*.rqlog"))
        with open(segment, "r+b") as file:
            os.pwrite(file.fileno(), b"\1", 3000)
        refused = workspace.broker(data=data, level=level)
        assert refused.process.wait(120) == 1
        assert "--salvage %s" % data in refused.output()
        assert segment.read_bytes().count(b"order") == 20


def test_a_declared_Topic_waits_for_the_salvage_of_its_manifest(workspace):
    data, topics = workspace.folder / "data", workspace.folder / "topics.toml"
    topics.write_text('[[topics]]\nname = "t"\n')
    config = {"queue": {"topics_file": str(topics)}}
    with_messages(workspace, data, 3, 10, config=config).terminate()
    (data / "topics/74/manifest").unlink()
    server = opened(workspace, data, 3, config)
    until("it refuses the Topic", lambda: "declared_topic_not_created" in server.output())
    assert b"--salvage" in server.post("/pub?topic=t", b"new", want=429)[1]
    server.terminate()
    subprocess.run([workspace.programs / "rustqueued", "--salvage", data], check=True, stdout=subprocess.DEVNULL)
    assert len(consume(opened(workspace, data, 3, config).tcp, "t", "c", 10)) == 10


def test_a_replay_does_not_hold_the_journal_in_memory(workspace):
    data, config = workspace.folder / "data", {"storage": {"journal_bytes": 256 << 20}}
    with_messages(workspace, data, 3, 20, config=config).kill()
    server = opened(workspace, data, 3, config)
    assert "replay" in server.output()
    assert server.peak_bytes() < 64 << 20


def test_a_full_XFS_opens_and_drains_although_a_copy_shares_its_blocks(workspace, monkeypatch):
    monkeypatch.setenv("PATH", os.environ["PATH"] + ":/usr/sbin")
    for level, clean in (1, True), (1, False), (3, True), (3, False):
        image, volume, data = (workspace.folder / ("%s-%d-%d" % (name, level, clean)) for name in ("image", "volume", "data"))
        subprocess.run(["mkfs.xfs", "-q", "-d", "file,size=400m,name=%s" % image], check=True)
        mount(workspace, volume, "-o", "loop", image)
        (volume / "data").mkdir()
        data.symlink_to(volume / "data")
        server = with_messages(workspace, data, level, 100)
        until("the reserve", lambda reserve=data / ".rustqueue.reserve": reserve.exists() and reserve.stat().st_size)
        server.terminate() if clean else server.kill()
        subprocess.run(["cp", "-a", "--reflink=always", volume / "data", volume / "backup"], check=True)
        fill(volume)
        server = opened(workspace, data, level)
        assert len(consume(server.tcp, "t", "c", 100)) == 100
        until("the FINs", lambda server=server: server.stats()["t"]["channels"]["c"]["depth"] == 0)
        server.kill()
        fill(volume)
        assert opened(workspace, data, level).terminate() == 0
