"""What users of nsqd rely on after the swap: unique ids, a catch-up that survives kills, and many connections."""
import http.client, re, resource, subprocess

import pytest

from tests.migration.queue_files import write_queues
from tests.support.consumer import consume
from tests.support.nsq_servers import Nsqd

BATCH = 8192


def swapped(workspace, data="nsq", flags=()):
    return workspace.enter_context(Nsqd(workspace.programs / "rustqueue-nsqd", workspace.folder / data, flags)).wait_healthy()


def printed(workspace, *flags):
    return subprocess.run([workspace.programs / "rustqueue-nsqd", *flags], capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize("name", ["rustqueued", "rustqueue-nsqd"])
def test_a_new_folder_repeats_no_id(workspace, name):
    ids = set()
    for data in ("first", "second"):
        server = workspace.broker(data=data, name=data).wait_ready() if name == "rustqueued" else swapped(workspace, data)
        server.publish("t", map(str, range(100)))
        ids |= {message.id for message in consume(server.tcp, "t", "c", 100)}
        server.stop()
    assert len(ids) == 200


@pytest.mark.parametrize("name", ["rustqueued", "rustqueue-nsqd"])
def test_only_its_creation_marks_a_folder(workspace, name):
    def weaker_rules():
        config = printed(workspace, "-data-path", workspace.folder / "nsq", "--print-config")
        return len(re.findall("(ephemeral_channels_consume|bootstrap_window_yields) = true", config))
    server = workspace.broker(data="nsq/rustqueue-data").wait_ready() if name == "rustqueued" else swapped(workspace)
    server.stop()
    assert weaker_rules() == 2
    (workspace.folder / "nsq/rustqueue-data/created-since-0.11").unlink()
    server.start().wait_healthy()
    assert weaker_rules() == 0


def test_each_kill_of_a_catch_up_repeats_at_most_one_batch(workspace):
    server, count = swapped(workspace), 300_000
    server.stop()
    write_queues(workspace.folder / "nsq", count, ["c"])
    for _ in range(2):
        server.start().wait_until("has published some batches", lambda: server.written_bytes() > 8 << 20).kill()
    assert count <= server.start().wait_healthy().nsq_stats("t")["channels"]["c"]["depth"] <= count + 2 * BATCH


def test_idle_http_connections_stay_open(workspace):
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    if limits[1] < 2048:
        pytest.skip("it needs 2,048 descriptors")
    resource.setrlimit(resource.RLIMIT_NOFILE, (limits[1], limits[1]))
    workspace.callback(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
    server = swapped(workspace)
    connections = [http.client.HTTPConnection(server.address, timeout=30) for _ in range(1200)]
    for connection in 2 * connections:
        workspace.callback(connection.close)
        connection.request("GET", "/ping")
        assert connection.getresponse().read() == b"OK"


def test_the_version_has_the_form_of_nsqd(workspace):
    assert re.fullmatch(r"nsqd v1\.3\.0 \(built w/[a-z0-9.]+\)\n", printed(workspace, "-version"))


def test_topology_flags_are_ignored_with_a_warning(workspace):
    server = swapped(workspace, flags=["-topology-region=r", "-topology-zone=z"])
    server.wait_until("warns", lambda: "no effect: -topology-region -topology-zone" in server.output())
