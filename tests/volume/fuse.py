#!/usr/bin/env python3
"""Counts the sync requests that reach a real FUSE mount, where syncfs succeeds without asking the file system's server.

    fuse.py --server build/dev/bin/rustqueued

The server is bindfs, whose debug output has a line for each request. The tests are skipped only where the machine has no FUSE.
"""
import collections, os, re, subprocess, time

import mounts
from mounts import check

TOPICS, ROUNDS = 16, 20


class Fuse(mounts.Case):
    def mount_fuse(self, at):
        if self.no_mounts:
            self.skipTest(self.no_mounts)
        try:
            os.close(os.open("/dev/fuse", os.O_RDWR))
        except OSError as error:
            self.skipTest("this machine has no FUSE: %s" % error)
        backing, self.requests = self.folder / "backing", self.folder / "requests"
        backing.mkdir()
        at.mkdir(exist_ok=True)
        with self.requests.open("wb") as log:
            bindfs = subprocess.Popen(["bindfs", "-d", "--no-allow-other", backing, at], stdout=log, stderr=log)
        self.addCleanup(bindfs.wait)
        self.addCleanup(bindfs.terminate)       # which unmounts
        end = time.monotonic() + 120
        while not os.path.ismount(at):
            self.assertTrue(bindfs.poll() is None and time.monotonic() < end, self.requests.read_text())
            time.sleep(0.01)

    def syncs(self):
        """By the node of the file. bindfs logs a request before it answers, so the count is complete when the OK has come."""
        return collections.Counter(re.findall(r"opcode: FSYNC \(\d+\), nodeid: (\d+)", self.requests.read_text(errors="replace")))

    def publish_and_count(self, barrier):
        """Each round puts one message into every Topic at once, so that one group commit has enough files for syncfs."""
        server = self.start(self.folder / "data", {"storage": {"barrier": barrier}}).wait_ready()
        with check.Nsq(server.tcp) as client:
            for turn in range(ROUNDS + 1):
                if turn == 1:       # The first round has created the Topics.
                    before = self.syncs()
                client.send(b"".join(b"PUB t%d\n\0\0\0\1x" % topic for topic in range(TOPICS)))
                for _ in range(TOPICS):
                    client.expect_ok("PUB")
        arrived = self.syncs() - before
        self.assertEqual(sum(count >= ROUNDS for count in arrived.values()), TOPICS,
                         "%d publishes got OK after %d sync requests" % (TOPICS * ROUNDS, arrived.total()))
        self.assertEqual(server.terminate(), 0)
        return server.output()

    def test_auto_syncs_every_acknowledged_publish(self):
        self.mount_fuse(self.folder / "data")
        self.assertNotIn("storage_barrier_fdatasync", self.publish_and_count("auto"))

    def test_an_explicit_syncfs_falls_back_and_warns(self):
        self.mount_fuse(self.folder / "data")
        self.assertRegex(self.publish_and_count("syncfs"), "WARN.*storage_barrier_fdatasync.*FUSE")

    def test_topics_on_another_file_system_than_the_data_directory_are_synced(self):
        self.mount(self.folder / "data")
        self.assertEqual(self.start(self.folder / "data").wait_ready().terminate(), 0)
        self.mount_fuse(self.folder / "data" / "topics")
        self.publish_and_count("auto")


mounts.main()
