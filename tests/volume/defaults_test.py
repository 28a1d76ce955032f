"""What a Broker without settings does with its data directory."""
import os, stat

import pytest

from tests.support.web import get

RECEIVE = "/v1/receive?topic=t&channel=c&wait=0"
MARKER = "installed-since-0.17"


@pytest.fixture(autouse=True)
def usual_umask():
    before = os.umask(0o022)
    yield
    os.umask(before)


def mode(path):
    return stat.S_IMODE(path.stat().st_mode)


def with_a_job(workspace, **options):
    broker = workspace.broker(**options).wait_ready()
    broker.create("t", "c")
    broker.publish("t", ["card 4111"])
    return broker


def test_workers_can_pull_from_new_data_also_after_a_restart(workspace):
    assert with_a_job(workspace).restart().post(RECEIVE)[1] == b"card 4111"


def test_older_data_keeps_pulling_off_until_it_is_set(workspace):
    broker = with_a_job(workspace)
    (broker.data / MARKER).unlink()
    assert b"queue.http_consumers" in broker.restart().post(RECEIVE, want=403)[1]
    assert not (broker.data / MARKER).exists()
    assert broker.restart({"queue": {"http_consumers": True}}).post(RECEIVE)[1] == b"card 4111"


def test_other_users_can_open_nothing_of_new_data(workspace):
    data = with_a_job(workspace).data
    assert mode(data) == 0o700
    assert {mode(path) for path in data.rglob("*")} == {0o640, 0o750}


@pytest.mark.parametrize("is_shared", [False, True])
def test_a_start_closes_older_data_but_not_a_directory_that_others_use(workspace, is_shared):
    broker = with_a_job(workspace, level=3)
    broker.kill()
    if is_shared:
        (broker.data / "www").mkdir()
    for path in (broker.data, *broker.data.rglob("*")):
        path.chmod(0o2775 if path.is_dir() else 0o664)
    broker.restart()
    assert mode(broker.data) == (0o2775 if is_shared else 0o2770)
    assert (mode(broker.data / "topics"), mode(broker.data / "rustqueue.journal")) == (0o2770, 0o660)


def test_the_free_space_to_keep_follows_the_volume(workspace):
    broker = workspace.broker(base={}).wait_ready()
    disk = get(broker.address, "/v1/observe/head")["disk"]
    assert disk["min_free_bytes"] == min(disk["total_bytes"] // 10, 10 << 30)
