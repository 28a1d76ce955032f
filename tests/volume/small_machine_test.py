"""The Broker in as little memory and space as installations give nsqd, mostly under the name rustqueue-nsqd."""
import concurrent.futures, os, pathlib, shutil, subprocess, tempfile

import pytest

from tests.migration.queue_files import BODY, write_queues
from tests.support.client import ERROR, OK, batch
from tests.support.namespaces import mount
from tests.support.nsq_servers import Nsqd
from tests.support.waiting import until

pytestmark = pytest.mark.namespaces("--mount")
MIB, CGROUPS = 1 << 20, pathlib.Path("/sys/fs/cgroup")


def limited(workspace, mib):
    """A wrapper that runs a program without swap in a new cgroup, below that of this process."""
    own = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    kind, limit, swap = ("memory", "limit_in_bytes", "swappiness") if "memory" in own else ("", "max", "swap.max")
    try:
        group = pathlib.Path(tempfile.mkdtemp(prefix="rustqueue-", dir=CGROUPS / kind / own[kind].lstrip("/")))
        workspace.callback(group.rmdir)
        (group / f"memory.{limit}").write_text(str(mib * MIB))
        (group / f"memory.{swap}").write_text("0")
    except OSError as error:
        pytest.skip(f"this machine gives no memory cgroup: {error}")
    return ["sh", "-c", f'echo $$ >{group}/cgroup.procs && exec "$@"', "-"]


def volume(workspace, mib):
    image = workspace.file("image", "")
    os.truncate(image, mib * MIB)
    subprocess.run(["mkfs.ext4", "-q", "-m0", image], check=True)
    mount(workspace, workspace.folder / "nsq", "-o", "loop", image)
    return workspace.folder / "nsq"


def started(workspace, wrapper=()):
    return workspace.enter_context(Nsqd(workspace.programs / "rustqueue-nsqd", workspace.folder / "nsq", wrapper=wrapper))


def depth(server, topic="t"):
    return server.nsq_stats(topic)["channels"]["c"]["depth"]


@pytest.mark.parametrize("mib", [64, 30])
def test_a_million_messages_are_imported_held_and_recovered(workspace, mib):
    wrapper = limited(workspace, mib)
    write_queues(workspace.folder / "nsq", 1_000_000, ["c"])
    server = started(workspace, wrapper).wait_healthy()
    with server.connect() as producer:
        for _ in range(1000):
            producer.mpub("t", [BODY] * 1000)
        for _ in range(20):
            producer.mpub("large", [b"x" * MIB] * 4)
    peak = server.peak_bytes()
    server.kill()
    assert depth(server.start(wrapper).wait_healthy()) == 2_000_000
    for topic, body, count in (("t", BODY, 100_000), ("large", b"x" * MIB, 80)):
        with server.connect() as consumer:
            consumer.subscribe(topic, "c", 2500)
            assert set(consumer.take(count)) == {body}
    print(f"note: under {mib} MiB the resident peak is {peak // MIB} MiB, and {server.peak_bytes() // MIB} MiB after the kill")
    server.stop()


def test_rustqueued_fits_its_budgets_to_the_limit(workspace):
    """With the default budgets, the kernel kills it when these workers read the backlog."""
    server = workspace.broker(wrapper=limited(workspace, 128), base={"storage": {"min_free_bytes": 0}}).wait_healthy()
    assert f"budgets_lowered memory_limit_bytes={128 * MIB} storage.entry_cache_bytes={8 * MIB} " in server.output()
    server.create("t", "c")
    with server.connect() as producer:
        for _ in range(200):
            producer.mpub("t", [b"x" * 100_000] * 25)
    workers = [workspace.enter_context(server.connect()) for _ in range(30)]
    for worker in workers:
        worker.subscribe("t", "c", 200)
    for worker in workers * 20:
        assert worker.message()
    for worker in workers:
        worker.close()
    with server.connect() as client:
        client.subscribe("t", "c", 200)
        assert len(client.take(5000)) == 5000
    server.create("large", "c")
    with server.connect() as client:
        client.mpub("large", [b"x" * (20 * MIB)] * 3)
        client.subscribe("large", "c", 1)
        assert [len(body) for body in client.take(3)] == [20 * MIB] * 3
    server.stop()


def flood(server, topics, bodies, rounds):
    """One producer for each Topic, all at once. Returns how many batches were stored. The others must be throttled."""
    def produce(topic):
        stored = 0
        for _ in range(rounds):
            with server.connect() as producer:
                producer.body("MPUB " + topic, batch(bodies))
                answer = producer.frame()
            assert answer == OK or answer[1].startswith(b"E_THROTTLED"), answer
            stored += answer == OK
        return stored
    with concurrent.futures.ThreadPoolExecutor(len(topics)) as pool:
        return sum(pool.map(produce, topics))


@pytest.mark.parametrize("short_of, mib", [("memory", 30), ("memory", 64), ("space", 32), ("space", 100)])
def test_many_large_batches_at_once_are_throttled_at_worst(workspace, short_of, mib):
    wrapper, topics = limited(workspace, mib) if short_of == "memory" else (), [f"t{n}" for n in range(16)]
    if short_of == "space":
        volume(workspace, mib)
    server = started(workspace, wrapper).wait_healthy()
    stored = flood(server, topics, [b"x" * MIB] * 4, 5)
    server.kill()
    server.start(wrapper).wait_ready()
    assert sum(row["depth"] for row in map(server.nsq_stats, topics) if row) == 4 * stored > 0


def test_too_little_memory_refuses_only_new_data(workspace):
    """The limit is a file in place of cgroup version 2."""
    if "0::" not in pathlib.Path("/proc/self/cgroup").read_text():
        pytest.skip("it needs cgroup version 2")
    mount(workspace, CGROUPS)
    limit, cause = CGROUPS / "memory.max", "the memory limit is 16 MiB, but the Broker needs 30 MiB"
    limit.write_text(f"{16 * MIB}\n")
    server = started(workspace)
    assert server.wait() == 1 and cause in server.output()
    limit.write_text("max\n")
    server.start().wait_healthy().stop()
    limit.write_text(f"{16 * MIB}\n")
    server.start().wait_healthy().wait_until("warns", lambda: cause in server.output())


def test_too_small_a_volume_is_refused(workspace):
    data = volume(workspace, 20)
    server = started(workspace)
    assert server.wait() == 1 and "but the Broker needs 24 MiB" in server.output()
    assert os.listdir(data) == ["lost+found"]


@pytest.mark.parametrize("mib, body_bytes", [(32, MIB), (32, 100), (100, 65536)])
def test_a_small_volume_fills_restarts_and_drains(workspace, monkeypatch, mib, body_bytes):
    monkeypatch.setenv("RUSTQUEUE_BOOTSTRAP_RETENTION_SECONDS", "1")
    monkeypatch.setenv("RUSTQUEUE_MAINTENANCE_STARTUP_DELAY_SECONDS", "0")
    space = shutil.disk_usage(volume(workspace, mib)).free
    server, bodies, count = started(workspace).wait_healthy(), [b"x" * body_bytes] * min(1000, 4 * MIB // body_bytes), 0
    server.create("t", "c")
    with server.connect() as producer:
        while producer.body("MPUB t", batch(bodies)) or (answer := producer.frame()) == OK:
            count += len(bodies)
    assert answer == (ERROR, b"E_THROTTLED MPUB disk pressure")
    assert count * (body_bytes + 80) > space * 0.6
    server.kill()
    with server.start().wait_ready().connect() as consumer:
        consumer.subscribe("t", "c", 2500)
        assert set(consumer.take(count)) == set(bodies)
        until("publishes are accepted again", lambda: server.post("/pub?topic=t", b"x", want=None)[0] == 200)


def test_finished_batches_make_room_for_the_next(workspace):
    """More than the volume passes within the bootstrap window. An unpaced producer may outrun the release for a moment."""
    volume(workspace, 48)
    server, body = started(workspace).wait_healthy(), b"x" * 1_000_000
    with server.connect() as consumer:
        consumer.subscribe("t", "c", 1)
        for _ in range(150):
            until("there is no pressure", lambda: server.metric("rustqueue_disk_pressure") == 0)
            if server.post("/mpub?topic=t", body, want=None)[0] == 200:
                assert consumer.take(1) == [body]
    assert server.metric("rustqueue_bootstrap_released_bytes_total") > 48 * MIB


def test_a_nearly_full_volume_keeps_most_of_its_space(workspace):
    data = volume(workspace, 2048)
    subprocess.run(["fallocate", "-l", str(shutil.disk_usage(data).free - 200 * MIB), data / "other"], check=True)
    started(workspace).wait_healthy()
    until("the reserve", lambda reserve=data / "rustqueue-data/.rustqueue.reserve": reserve.exists() and reserve.stat().st_size)
    assert shutil.disk_usage(data).free > 180 * MIB


def test_a_topic_that_does_not_fit_makes_no_other_one_repeat(workspace):
    data = volume(workspace, 64)
    server = started(workspace).wait_healthy()
    server.stop()
    write_queues(data, 100, ["c"])
    for file in list(data.glob("t:*")):
        file.rename(file.with_name(file.name.replace("t:", "short:")))
    write_queues(data, 250_000, ["c"])
    for _ in range(3):
        server.start().wait_ready().wait_until("reports it", lambda: b"nsqd_import_incomplete" in server.get("/v1/health")[1])
        assert (server.get("/v1/health")[0], depth(server, "short")) == (503, 100)
        server.stop()
