#!/usr/bin/env python3
"""Starts and repairs of a real Broker: after a flipped bit, a lost manifest, a copy on a full XFS, and with a large journal.

    repair.py --server build/dev/bin/rustqueued
"""
import contextlib, os, pathlib, re, subprocess, time

import mounts
from mounts import check


class Repair(mounts.Case):
    def open(self, data, level, config=None):
        server = self.start(data, config, level=level).wait_ready()
        self.until(lambda: server.get("/v1/stats")[0] == 200)
        return server

    def until(self, condition):
        deadline = time.monotonic() + 120
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)

    def with_messages(self, data, level, count, body=b"order", config=None):
        server = self.open(data, level, config)
        server.post("/topic/create?topic=t")
        server.post("/channel/create?topic=t&channel=c")
        with check.Nsq(server.tcp) as producer:
            for _ in range(count):
                producer.pub("t", body)
        return server

    def fill(self, volume):
        with open(volume / "foreign", "ab") as file:
            for piece in 1 << 20, 4096:
                with contextlib.suppress(OSError):
                    while True:
                        os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, piece)

    def test_a_flipped_bit_in_a_padded_body_refuses_the_start_and_names_the_next_step(self):
        for level in 1, 3:
            data = self.folder / str(level)
            self.with_messages(data, level, 20, b"order".ljust(2000, b"\0")).terminate()
            self.open(data, level).kill()
            segment = next(data.glob("topics/74/segments/*.rqlog"))
            with open(segment, "r+b") as file:
                os.pwrite(file.fileno(), b"\1", 3000)
            refused = self.start(data, level=level)
            self.assertEqual(refused.process.wait(120), 1)
            self.assertIn("--salvage %s" % data, refused.output())
            self.assertEqual(segment.read_bytes().count(b"order"), 20)

    def test_a_declared_Topic_waits_for_the_salvage_of_its_manifest(self):
        data, topics = self.folder / "data", self.folder / "topics.toml"
        topics.write_text('[[topics]]\nname = "t"\n')
        config = {"queue": {"topics_file": str(topics)}}
        self.with_messages(data, 3, 10, config=config).terminate()
        (data / "topics/74/manifest").unlink()
        server = self.open(data, 3, config)
        self.until(lambda: "declared_topic_not_created" in server.output())
        self.assertIn(b"--salvage", server.post("/pub?topic=t", b"new", want=429)[1])
        server.terminate()
        subprocess.run([self.program, "--salvage", data], check=True, stdout=subprocess.DEVNULL)
        self.assertEqual(len(check.consume(self.open(data, 3, config).tcp, "t", "c", 10)), 10)

    def test_a_replay_does_not_hold_the_journal_in_memory(self):
        data, config = self.folder / "data", {"storage": {"journal_bytes": 256 << 20}}
        self.with_messages(data, 3, 20, config=config).kill()
        server = self.open(data, 3, config)
        self.assertIn("replay", server.output())
        self.assertLess(int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path("/proc/%d/status" % server.process.pid).read_text())[1]), 64 << 10)

    def test_a_full_XFS_opens_and_drains_although_a_copy_shares_its_blocks(self):
        for level, clean in (1, True), (1, False), (3, True), (3, False):
            image, volume, data = (self.folder / ("%s-%d-%d" % (name, level, clean)) for name in ("image", "volume", "data"))
            subprocess.run(["mkfs.xfs", "-q", "-d", "file,size=400m,name=%s" % image], check=True)
            self.mount(volume, "-o", "loop", image)
            (volume / "data").mkdir()
            data.symlink_to(volume / "data")
            server = self.with_messages(data, level, 100)
            self.until(lambda reserve=data / ".rustqueue.reserve": reserve.exists() and reserve.stat().st_size)
            server.terminate() if clean else server.kill()
            subprocess.run(["cp", "-a", "--reflink=always", volume / "data", volume / "backup"], check=True)
            self.fill(volume)
            server = self.open(data, level)
            self.assertEqual(len(check.consume(server.tcp, "t", "c", 100)), 100)
            self.until(lambda server=server: server.stats()["t"]["channels"]["c"]["depth"] == 0)
            server.kill()
            self.fill(volume)
            self.assertEqual(self.open(data, level).terminate(), 0)


os.environ["PATH"] += ":/usr/sbin"
mounts.main()
