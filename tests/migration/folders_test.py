"""Imports directories that the real nsqd wrote. Each Channel must get exactly what nsqd delivers from a copy of the directory."""
import json, os, re, shutil, struct, subprocess

import pytest

from tests.compat import build
from tests.support.client import Nsq
from tests.support.nsq_servers import Nsqd
from tests.support.waiting import until

END = b"the end"
ON_DISK, SMALL_FILES = ("-mem-queue-size=0",), ("-max-bytes-per-file=4096",)


class Place:
    def __init__(self, workspace):
        self.workspace, self.folder, self.data = workspace, workspace.folder, workspace.folder / "nsq"

    def nsqd(self, *flags, data=None):
        return self.workspace.enter_context(Nsqd(build.nsq_programs()["nsqd"], data or self.data, flags))

    def in_its_place(self, *flags):
        """The Broker under nsqd's name."""
        broker = self.workspace.enter_context(Nsqd(self.workspace.programs / "rustqueue-nsqd", self.data, flags))
        until("it listens or ends", lambda: "HTTP: listening on" in broker.output() or broker.process.poll() is not None)
        return broker

    def broker(self):
        config = {"storage": {"nsqd_data_path": str(self.data)}, "queue": {"max_delivery_attempts": 0}}
        return self.workspace.broker(config, data="imported", level=4)

    def files(self):
        return {path.name: (path.read_bytes(), path.stat().st_mtime_ns) for path in self.data.iterdir() if path.is_file()}

    def of_a_copy(self):
        shutil.copytree(self.data, self.folder / "copy")
        # nsqd delivers nothing from a queue without metadata, but such a leftover can make it lose what it writes there next.
        for path in list((self.folder / "copy").glob("*.diskqueue.[0-9]*.dat")):
            if not path.with_name(path.name.rsplit(".", 2)[0] + ".meta.dat").exists():
                path.unlink()
        return backlogs(self.nsqd(*ON_DISK, data=self.folder / "copy").wait_ready())


@pytest.fixture
def place(workspace):
    return Place(workspace)


def topics_of(server):
    return json.loads(server.get("/stats?format=json")[1])["topics"] or []


def backlogs(server):
    """Queue -> (paused, [(body, timestamp, attempts)]). A last publish marks the end, since both servers then deliver in
    order."""
    found = {}
    for topic in topics_of(server):
        name = topic["topic_name"]
        channels = {channel["channel_name"]: channel["paused"] for channel in topic["channels"] or []} or {"first": False}
        found[name] = (topic["paused"], [])
        for channel in channels:
            server.post("/channel/create?topic=%s&channel=%s" % (name, channel))
            server.post("/channel/unpause?topic=%s&channel=%s" % (name, channel))
        server.post("/topic/unpause?topic=" + name)
        server.post("/pub?topic=" + name, END)
        for channel, paused in channels.items():
            found[name + ":" + channel] = (paused, until_the_end(server, name, channel))
    return found


def until_the_end(server, topic, channel):
    got, finished = [], set()
    with Nsq(server.tcp) as client:
        client.identify(output_buffer_timeout=25)
        client.subscribe(topic, channel, 2500)
        while True:
            message = client.message()
            assert message, "%s:%s stops after %d messages" % (topic, channel, len(got))
            if message[0] not in finished:      # nsqd refuses a second FIN if two copies of a message were in flight.
                client.fin(message[0])
            finished.add(message[0])
            if message[3] == END:
                return got
            got.append((message[3], message[1], message[2]))


def compare(wanted, got):
    """nsqd may deliver a message twice after a kill. The Broker delivers it once, with the higher attempts."""
    assert sorted(got) == sorted(wanted), "the queues are %s, not %s" % (sorted(got), sorted(wanted))
    for queue, (paused, messages) in wanted.items():
        once = sorted({message[:2]: message for message in sorted(messages)}.values())
        assert got[queue][0] == paused, "%s: paused is %s" % (queue, got[queue][0])
        assert sorted(got[queue][1]) == once, "%s: %d messages instead of %d, differing in %s" % (
            queue, len(got[queue][1]), len(once), sorted(set(got[queue][1]) ^ set(once))[:3])


def publish(server, topic, first, count):
    with Nsq(server.tcp) as client:
        for start in range(first, first + count, 100):
            client.mpub(topic, [b"%d\n\0\xff" % n + b"." * (n % 50) for n in range(start, min(start + 100, first + count))])


def traffic(nsqd, count, stack):
    """Leaves finished, in-flight, requeued and deferred messages, pauses, a Topic without a Channel, and ephemeral names."""
    for topic, channels in (("orders.eu", ("fast", "slow", "held", "done")), ("paused", ("c",)), ("idle", ("c",))):
        nsqd.post("/topic/create?topic=" + topic)
        for channel in channels:
            nsqd.post("/channel/create?topic=%s&channel=%s" % (topic, channel))
    nsqd.post("/channel/pause?topic=orders.eu&channel=held")
    publish(nsqd, "paused", 0, 200)
    nsqd.post("/topic/pause?topic=paused")
    for topic, first, messages in (("paused", 200, 300), ("lonely.diskqueue.meta", 0, 300), ("brief#ephemeral", 0, 10), ("orders.eu", 0, count)):
        publish(nsqd, topic, first, messages)
    for channel, taken in (("fast", count // 2), ("slow", count // 10)):
        client = stack.enter_context(Nsq(nsqd.tcp))
        client.subscribe("orders.eu", channel, 2500)
        for n in range(taken):
            message_id = client.message()[0]
            if n % 7 == 0:
                client.req(message_id, 600_000 if n % 2 else 0)
            else:
                client.fin(message_id)
    for n in range(20):
        nsqd.post("/pub?topic=orders.eu&defer=600000", b"deferred %d" % n)
    nsqd.post("/channel/empty?topic=orders.eu&channel=done")


def written(place, flags, count, killed=False):
    nsqd = place.nsqd(*flags).wait_ready()
    traffic(nsqd, count, place.workspace)
    if killed:
        nsqd.kill()
    else:
        assert nsqd.terminate() == 0, nsqd.tail()


@pytest.mark.parametrize("flags, count, killed", [
    pytest.param(ON_DISK, 1500, False, id="no_memory_queue"),
    pytest.param((), 12_000, False, id="memory_queue_of_10000"),
    pytest.param(("-mem-queue-size=100", *SMALL_FILES), 1500, False, id="small_files"),
    pytest.param((*ON_DISK, "-sync-every=130"), 1500, True, id="killed"),
    pytest.param(("-mem-queue-size=100", *SMALL_FILES), 1500, True, id="killed_with_small_files"),
])
def test_same_as_nsqd(place, flags, count, killed):
    written(place, flags, count, killed)
    before, wanted = place.files(), place.of_a_copy()
    broker = place.in_its_place(*flags).wait_ready()
    compare(wanted, backlogs(broker))
    assert place.files() == before, "nsqd's files have changed"
    assert killed or "nsqd_file_damaged" not in broker.output(), broker.output()
    sizes = [len(wanted["orders.eu:" + channel][1]) for channel in ("fast", "slow", "held")]
    assert 0 < min(sizes) and (killed or sizes == sorted(set(sizes))), "the Channels are not at different places: %s" % sizes
    assert killed or any(attempts > 1 for _, _, attempts in wanted["orders.eu:fast"][1]), "no message was tried before"


def test_damaged_file(place):
    written(place, (*ON_DISK, *SMALL_FILES), 1000)
    path = sorted(place.data.glob("orders.eu:held.diskqueue.0*.dat"))[2]
    content = path.read_bytes()
    offset = 4 + struct.unpack_from(">I", content)[0]
    path.write_bytes(content[:offset] + b"\xff" + content[offset + 1:])
    wanted, broker = place.of_a_copy(), place.broker().wait_ready()
    compare(wanted, backlogs(broker))
    assert 900 < len(wanted["orders.eu:held"][1]) < 1000, "the damage cost nothing, or more than one file"
    assert re.findall(r'nsqd_file_damaged file="(.*?)" offset=(\d+)', broker.output()) == [(str(path), str(offset))], \
        broker.output()


def test_without_a_broker(place):
    """--import-nsqd into an existing directory, as the root of another volume is."""
    written(place, (), 1000)
    (place.folder / "imported" / "lost+found").mkdir(parents=True)

    def run(*arguments):
        return subprocess.run([place.workspace.programs / "rustqueued", *arguments], env={**os.environ, "RUSTQUEUE_DATA_PATH": str(place.folder / "imported")},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)
    mistyped = run("--import-nsqd", place.folder)
    assert mistyped.returncode == 1 and "no files of nsqd" in mistyped.stderr, mistyped
    for arguments in (("--import-nsqd", place.data), ("--import-nsqd", place.data), ("--verify", place.folder / "imported")):
        done = run(*arguments)
        assert done.returncode == 0, done
    broker = place.workspace.broker(data="imported", level=4)  # Without the key, new data gets that level.
    compare(place.of_a_copy(), backlogs(broker.wait_ready()))


def test_back_and_forward(place):
    """Each server keeps the other out, and nothing that either accepted is lost."""
    nsqd = place.nsqd().wait_ready()
    nsqd.post("/topic/create?topic=t")
    nsqd.post("/channel/create?topic=t&channel=c")
    nsqd.post("/pub?topic=t", b"before")
    early = place.broker()
    assert early.wait() == 1 and "nsqd or another Broker is using it" in early.output(), early.tail()
    nsqd.terminate()
    broker = place.broker().wait_ready()
    broker.post("/pub?topic=t", b"to the Broker")
    assert place.nsqd().wait() == 1, "nsqd started beside the Broker"
    broker.terminate()
    nsqd = place.nsqd().wait_ready()
    nsqd.post("/pub?topic=t", b"to nsqd again")
    until("nsqd has its old backlog", lambda: topics_of(nsqd)[0]["channels"][0]["depth"] == 2)
    nsqd.terminate()
    place.broker().wait_ready().terminate()
    got = [body for body, _, _ in backlogs(place.broker().wait_ready())["t:c"][1]]
    assert got == [b"before", b"to the Broker", b"to nsqd again"]


def test_no_data_is_left_behind(place):
    """Each name of the Broker refuses a directory in which only the other would find the messages."""
    assert place.in_its_place().wait_ready().terminate() == 0, "the stop failed"
    above = place.workspace.broker(data=place.data, level=3)
    assert above.wait() == 1 and "holds the data of rustqueue-nsqd" in above.output(), above.tail()
    place.data /= "rustqueue-data"
    inside = place.in_its_place()
    assert inside.process.poll() == 1 and "holds a Broker's data" in inside.output(), inside.tail()
