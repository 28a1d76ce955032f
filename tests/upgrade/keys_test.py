"""A key's order across an upgrade and a rollback. Each version rebuilds the other's index files."""
import pytest

from tests.pull import calls
from tests.pull.attributes import Sent, publish_batch
from tests.upgrade.versions import start

TOPICS = '[[topics]]\nname = "orders"\nhome = 1\nchannels = [{ name = "billing", max_running_per_key = 1 }]\n'
KEYS = ("ooexii", "qxcdxd", "other")  # The first two are one key to 0.17.0.


@pytest.mark.parametrize("ending", ["stop", "kill"])
def test_the_versions_take_turns_on_one_backlog(versions, workspace, ending):
    config = {"queue": {"topics_file": workspace.file("topics.toml", TOPICS), "http_consumers": True, "message_timeout_ms": 1000,
                        "max_message_bytes": 1000},
              "limits": {"max_body_bytes": 4000}, "storage": {"max_segment_bytes": 4096}}
    published, ran = {key: [] for key in KEYS}, {key: [] for key in KEYS}

    def work(server, count):
        for _ in range(count):
            [job] = calls.receive(server, max=1, wait=20_000, lease=60_000)
            ran[job.key].append(job.body)
            calls.report_one(server, "finish", job)
    for number, programs in enumerate([versions.old, versions.new] * 2):
        with start(workspace, programs / "rustqueued", 4, config) as server:
            for index in range(20):
                publish_batch(server, messages := [Sent(b"%d-%d" % (number, index) + b"." * 200, key) for key in KEYS])
                for each in messages:
                    published[each.key].append(each.body)
            work(server, 20 if number < 3 else 180)
            getattr(server, ending)()
    assert ran == published
