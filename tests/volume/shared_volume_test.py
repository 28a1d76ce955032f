"""A Broker with the default watermarks, on a tmpfs that other files share."""
import os, shutil

import pytest

from tests.support.client import OK, batch
from tests.support.namespaces import mount
from tests.support.waiting import until

pytestmark = [pytest.mark.namespaces("--mount"), pytest.mark.side_by_side(2)]

MIB = 1 << 20
BODY = b"x" * (MIB // 32)


class Volume:
    def __init__(self, workspace):
        self.folder = workspace.folder / "volume"
        mount(workspace, self.folder, "-t", "tmpfs", "-o", "size=128m", "tmpfs")
        (self.folder / "data").mkdir()
        (workspace.folder / "data").symlink_to(self.folder / "data")
        self.broker = workspace.broker({"queue": {"max_delivery_attempts": 2, "max_message_bytes": MIB}, "limits": {"max_body_bytes": MIB}, "storage": {
            "disk_high_watermark_percent": 85, "disk_low_watermark_percent": 75, "max_segment_bytes": 25 * MIB // 2,
            "max_reserve_bytes": 4 * MIB, "maintenance_startup_delay_seconds": 0}}).wait_ready()
        reserve = self.folder / "data/.rustqueue.reserve"
        until("the reserve", lambda: reserve.exists() and reserve.stat().st_blocks * 512 >= 4 * MIB)

    def free(self):
        return shutil.disk_usage(self.folder).free

    def leave_free(self, size):
        with open(self.folder / "other files", "wb") as file:
            os.posix_fallocate(file.fileno(), 0, self.free() - size)

    def accepts(self):
        return self.broker.post("/pub?topic=probe", b"x", want=None)[0] == 200

    def answer_all(self, topic, count, command):
        with self.broker.connect() as consumer:
            consumer.subscribe(topic, "c", 8)
            for _ in range(count):
                consumer.send(command % consumer.message().id.encode())
            consumer.send(b"CLS\n")
            assert consumer.frame()[1] == b"CLOSE_WAIT"


def test_publishes_resume_although_other_files_stay_above_the_low_watermark(workspace):
    volume, stored = Volume(workspace), 0
    volume.broker.create("t", "c")
    volume.leave_free(128 * MIB * 23 // 100)
    until("the Broker has seen them", lambda: volume.broker.metric("rustqueue_disk_used_percent") >= 76)
    while volume.broker.post("/pub?topic=t", BODY, want=None)[0] == 200:
        stored += 1
    volume.answer_all("t", stored, b"FIN %s\n")
    until("publishes are accepted", volume.accepts, 120)
    assert volume.broker.metric("rustqueue_disk_used_percent") >= 76


def test_the_letters_of_three_topics_move_without_filling_the_volume(workspace):
    volume, topics, count = Volume(workspace), "abc", 600
    with volume.broker.connect() as producer:
        for topic in topics:
            volume.broker.create(topic, "c")
            for _ in range(count // 8):
                producer.body("MPUB " + topic, batch([BODY] * 8))
                assert producer.frame() == OK
    volume.leave_free(19 * MIB)
    until("disk pressure", lambda: not volume.accepts())
    for topic in topics:
        volume.answer_all(topic, count, b"REQ %s 0\n")
    seen = []
    until("all are letters", lambda: seen.append(volume.free()) or
          volume.broker.metric("rustqueue_dead_letter_messages_total") == len(topics) * count)
    assert min(seen) > 0 and "reserve_given_back" not in volume.broker.output()
