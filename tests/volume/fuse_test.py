"""Counts the sync requests that reach a real FUSE mount, where syncfs succeeds without asking the file system's server.

The server is bindfs, whose debug output has a line for each request. The tests are skipped only where the machine has no FUSE.
"""
import collections, os, re, subprocess, time

import pytest

from tests.support import workers
from tests.support.client import Nsq
from tests.support.namespaces import mount

TOPICS, ROUNDS = 16, 20

pytestmark = pytest.mark.namespaces("--mount")


def mount_fuse(workspace, at):
    workers.require("--mount")
    try:
        os.close(os.open("/dev/fuse", os.O_RDWR))
    except OSError as error:
        pytest.skip("this machine has no FUSE: %s" % error)
    backing, requests = workspace.folder / "backing", workspace.folder / "requests"
    backing.mkdir()
    at.mkdir(exist_ok=True)
    with requests.open("wb") as log:
        bindfs = subprocess.Popen(["bindfs", "-d", "--no-allow-other", backing, at], stdout=log, stderr=log)
    workspace.callback(bindfs.wait)
    workspace.callback(bindfs.terminate)       # which unmounts
    end = time.monotonic() + 120
    while not os.path.ismount(at):
        assert (bindfs.poll() is None and time.monotonic() < end), requests.read_text()
        time.sleep(0.01)


def syncs(workspace):
    """By the node of the file. bindfs logs a request before it answers, so the count is complete when the OK has come."""
    return collections.Counter(re.findall(r"opcode: FSYNC \(\d+\), nodeid: (\d+)", (workspace.folder / "requests").read_text(errors="replace")))


def publish_and_count(workspace, barrier):
    """Each round puts one message into every Topic at once, so that one group commit has enough files for syncfs."""
    server = workspace.broker({"storage": {"barrier": barrier}}, level=1).wait_ready()  # The journal never uses syncfs.
    with Nsq(server.tcp) as client:
        for turn in range(ROUNDS + 1):
            if turn == 1:       # The first round has created the Topics.
                before = syncs(workspace)
            client.send(b"".join(b"PUB t%d\n\0\0\0\1x" % topic for topic in range(TOPICS)))
            for _ in range(TOPICS):
                client.expect_ok("PUB")
    arrived = syncs(workspace) - before
    assert sum(count >= ROUNDS for count in arrived.values()) == TOPICS, \
        "%d publishes got OK after %d sync requests" % (TOPICS * ROUNDS, arrived.total())
    assert server.terminate() == 0
    return server.output()


def test_auto_syncs_every_acknowledged_publish(workspace):
    mount_fuse(workspace, workspace.folder / "data")
    assert "storage_barrier_fdatasync" not in publish_and_count(workspace, "auto")


def test_an_explicit_syncfs_falls_back_and_warns(workspace):
    mount_fuse(workspace, workspace.folder / "data")
    assert re.search("WARN.*storage_barrier_fdatasync.*FUSE", publish_and_count(workspace, "syncfs"))


def test_topics_on_another_file_system_than_the_data_directory_are_synced(workspace):
    mount(workspace, workspace.folder / "data")
    assert workspace.broker(level=1).wait_ready().terminate() == 0
    mount_fuse(workspace, workspace.folder / "data" / "topics")
    publish_and_count(workspace, "auto")
