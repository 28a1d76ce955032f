"""Disk pressure, protective eviction and a volume without a free byte, on a tmpfs of 96 MiB."""
import contextlib, glob, json, os, shutil, struct, threading, time

import pytest

from tests.support.broker import merge
from tests.support.client import Nsq, batch
from tests.support.namespaces import mount
from tests.support.waiting import until

pytestmark = [pytest.mark.namespaces("--mount"), pytest.mark.steps]

KIB, MIB = 1 << 10, 1 << 20
VOLUME = 96 * MIB
BODY = 64 * KIB
CONFIG = {
    "queue": {"max_message_bytes": 128 * KIB, "message_timeout_ms": 60000, "bootstrap_retention_seconds": 1},
    "limits": {"max_body_bytes": 512 * KIB},
    "storage": {"max_segment_bytes": MIB, "disk_high_watermark_percent": 80, "disk_low_watermark_percent": 60, "min_free_bytes": 4 * MIB,
                "maintenance_startup_delay_seconds": 0, "entry_cache_bytes": 4 * MIB},
}


def body_of(number):
    return b"%d " % number + b"x" * (BODY - 16)


class Volume:
    """The Broker on the small volume, and what it acknowledged."""

    def __init__(self, workspace, mount):
        self.workspace, self.mount, self.server = workspace, mount, None
        # Configuration and log stay outside the volume, so that they find room when it is full.
        self.data = mount + ".data"
        os.mkdir(os.path.join(mount, "data"))
        os.symlink(os.path.join(mount, "data"), self.data)
        self.filler = os.path.join(mount, "filler")
        self.next, self.acknowledged, self.consumed = 0, set(), set()

    def reset(self):
        """An empty directory; what was published before is forgotten."""
        shutil.rmtree(os.path.join(self.mount, "data"))
        os.mkdir(os.path.join(self.mount, "data"))
        self.acknowledged, self.consumed = set(), set()

    def start(self, grace_seconds=5, **storage):
        config = merge(CONFIG, {"storage": storage, "shutdown": {"grace_seconds": grace_seconds}})
        self.server = self.workspace.broker(config, data=self.data).wait_ready()

    def health(self):
        status, body = self.server.get("/v1/health")
        answer = json.loads(body)
        assert status == (503 if "reason" in answer else 200), "/v1/health: %d %s" % (status, body)
        return answer.get("reason", "ready")

    def used(self):
        at = os.statvfs(self.mount)
        return 100 * (at.f_blocks - at.f_bavail) // at.f_blocks

    def publish_until_throttled(self, c, limit=VOLUME // BODY):
        """On one connection that must stay open: throttling closes none. Returns how many were stored."""
        stored = 0
        while stored <= limit:
            number, self.next = self.next, self.next + 1
            c.body("PUB t", body_of(number))
            kind, text = c.frame()
            if (kind, text) == (0, b"OK"):
                stored += 1
                self.acknowledged.add(number)
                continue
            assert (kind, text) == (1, b"E_THROTTLED PUB disk pressure"), "a publish was answered %s" % text
            return stored
        pytest.fail("%d publishes were stored and none was throttled" % stored)

    def consume(self, channel, seconds=60, want=None, most=1 << 60):
        """Until everything acknowledged and not yet consumed has come, or nothing comes any more, or so many came."""
        target = self.acknowledged if want is None else want
        most += len(self.consumed)
        before = self.server.metric("rustqueue_finished_messages_total") - len(self.consumed)
        with Nsq(self.server.tcp) as c:
            c.subscribe("t", channel, min(most - len(self.consumed), 50))
            quiet = 0
            while not target <= self.consumed and quiet < seconds and len(self.consumed) < most:
                m = c.message(1)
                quiet = quiet + 1 if m is None else 0
                if m is None:
                    continue
                number = int(m.body.split(b" ")[0])
                assert m.body == body_of(number) and number in self.acknowledged, "message %d was never acknowledged" % number
                assert number not in self.consumed, "message %d was finished and came again" % number
                self.consumed.add(number)
                c.fin(m.id)
            until("durable FINs", lambda: self.server.metric("rustqueue_finished_messages_total") - len(self.consumed) == before)

    @contextlib.contextmanager
    def stranger(self):
        """Takes whatever is free, again and again, until the end of the block; what he took stays taken."""
        ended = threading.Event()

        def work():
            while not ended.wait(0.005):
                self.fill()
        thread = threading.Thread(target=work)
        self.fill()
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    def fill(self):
        fd, piece = os.open(self.filler, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600), 64 * KIB
        while piece:
            try:
                os.write(fd, bytes(piece))
            except OSError:
                piece //= 2
        os.close(fd)


@pytest.fixture(scope="module")
def volume(shared):
    mount(shared, shared.folder / "volume", "-t", "tmpfs", "-o", "size=%d" % VOLUME, "tmpfs")
    return Volume(shared, str(shared.folder / "volume"))


def test_filled_until_publishing_is_throttled(volume):
    volume.start()
    volume.server.post("/channel/create?topic=t&channel=c", want=404)
    volume.server.post("/topic/create?topic=t")
    volume.server.post("/channel/create?topic=t&channel=c")
    assert volume.health() == "ready", "not ready on an empty volume: %s" % volume.health()
    with Nsq(volume.server.tcp) as c:
        stored = volume.publish_until_throttled(c)
        assert volume.health() == "disk_pressure", "readiness says %s" % volume.health()
        c.body("MPUB t", struct.pack(">II", 1, 5) + b"hello")
        assert c.frame() == (1, b"E_THROTTLED MPUB disk pressure"), "MPUB is not throttled"
        c.body("DPUB t 10", b"hello")
        assert c.frame() == (1, b"E_THROTTLED DPUB disk pressure"), "DPUB is not throttled"
        c.subscribe("t", "later")           # the same connection goes on
    status, answer = volume.server.request("POST", "/pub?topic=t", b"x")
    assert status == 429 and b"E_THROTTLED" in answer, "/pub: %d %s" % (status, answer)
    assert volume.server.get("/ping") == (200, b"OK"), "/ping"
    assert volume.server.metric("rustqueue_disk_pressure") == 1, "the metric does not say it"
    print("%d messages at %d %%" % (stored, volume.used()))


def test_consumed_and_collected_until_it_ends(volume):
    volume.consume("c")
    assert volume.consumed == volume.acknowledged, "%d messages are lost" % len(volume.acknowledged - volume.consumed)
    volume.server.post("/channel/delete?topic=t&channel=later")
    until("the end of the pressure", lambda: volume.health() == "ready")
    with Nsq(volume.server.tcp) as c:
        c.pub("t", body_of(volume.next))
    volume.acknowledged.add(volume.next)
    volume.next += 1
    print("publishing again at %d %%" % volume.used())


def test_filled_by_a_stranger_to_the_last_byte(volume):
    until("collection has nothing more to free", lambda: volume.used() < 25)
    with Nsq(volume.server.tcp) as c:
        for _ in range(20):
            c.pub("t", body_of(volume.next))
            volume.acknowledged.add(volume.next)
            volume.next += 1
        volume.fill()
        until("pressure", lambda: volume.health() == "disk_pressure")
        volume.publish_until_throttled(c)
        volume.consume("c")           # FINs find room in what was given back from the reserve
    assert volume.consumed == volume.acknowledged, "%d messages are lost" % len(volume.acknowledged - volume.consumed)
    print("consumed and finished at %d %%" % volume.used())


def test_killed_and_opened_again_and_again_without_a_free_byte(volume):
    os.unlink(volume.filler)
    volume.server.stop()
    volume.start()
    reserve = os.path.join(volume.data, ".rustqueue.reserve")
    until("the reserve", lambda: os.path.exists(reserve) and os.stat(reserve).st_blocks * 512 >= 16 * MIB)
    with Nsq(volume.server.tcp) as c:
        for _ in range(60):
            c.pub("t", body_of(volume.next))
            volume.acknowledged.add(volume.next)
            volume.next += 1
    with volume.stranger():
        for _ in range(10):
            volume.server.kill()
            volume.start()
            assert volume.health() == "disk_pressure", "readiness says %s" % volume.health()
            with Nsq(volume.server.tcp) as c:
                volume.publish_until_throttled(c, 0)
            volume.consume("c", most=5)
        volume.consume("c")
        assert volume.consumed == volume.acknowledged, "%d messages are lost" % len(volume.acknowledged - volume.consumed)
        left = os.stat(reserve).st_size
        volume.server.stop()
    os.unlink(volume.filler)
    print("10 starts, consumed, finished and stopped cleanly; %d KiB of the reserve were needed" % ((16 * MIB - left) // KIB))


def test_a_write_that_fails_ends_the_process(volume):
    """A failed write is final. The stranger is faster than the guard's next look, or the attempt counts for nothing."""
    volume.start(grace_seconds=3600)      # which it does not wait for, nor for a client
    for _ in range(100):
        until("room", lambda: volume.health() == "ready")
        with Nsq(volume.server.tcp) as c:
            # Half a segment at once: more than what is left of the blocks that the files have.
            volume.fill()
            bodies = [body_of(volume.next + i) for i in range(7)]
            c.body("MPUB t", batch(bodies))
            try:
                kind, text = c.frame()
            except (OSError, EOFError):
                kind, text = 1, b"E_CLOSED"
            assert kind == 1, "a publish without a free byte was answered OK"
        os.unlink(volume.filler)
        if not text.startswith(b"E_THROTTLED"):
            break
    else:
        pytest.fail("the guard was faster a hundred times")
    status = volume.server.process.wait(120)
    assert status == 1 and "Error: storage fault" in volume.server.output(), "exit status %d: %s" % (status, volume.server.tail())
    volume.start()
    with Nsq(volume.server.tcp) as c:
        c.pub("t", body_of(volume.next + 7))
    maybe = set(range(volume.next, volume.next + 7))
    volume.acknowledged |= maybe | {volume.next + 7}
    volume.consume("c", want=volume.acknowledged - maybe)
    assert volume.acknowledged - maybe <= volume.consumed, \
        "%d messages are lost" % len(volume.acknowledged - maybe - volume.consumed)
    volume.server.stop()
    volume.reset()
    print("%s, exit status 1" % text.split(b" ")[0].decode())


def test_evicted_only_when_that_is_switched_on(volume):
    volume.start(disk_pressure_grace_seconds=1)
    volume.server.post("/topic/create?topic=t")
    volume.server.post("/channel/create?topic=t&channel=c")
    with Nsq(volume.server.tcp) as c:
        volume.publish_until_throttled(c)
    time.sleep(4)
    assert volume.server.metric("rustqueue_protective_evictions_total") == 0, "it evicted although that is off"
    assert volume.health() == "disk_pressure", "readiness says %s" % volume.health()
    volume.server.stop()
    volume.start(disk_pressure_grace_seconds=1, protective_eviction_enabled=True, disk_high_watermark_percent=60,
               disk_low_watermark_percent=45)
    until("the end of the pressure", lambda: volume.server.metric("rustqueue_protective_evictions_total") > 0 and volume.health() == "ready")
    segments = volume.server.metric("rustqueue_protective_evictions_total")
    evicted = volume.server.metric("rustqueue_protective_evicted_messages_total")
    audits = glob.glob(os.path.join(volume.data, "audit", "eviction-*.json"))
    assert segments > 0 and len(audits) == segments, "%d evictions and %d audit files" % (segments, len(audits))
    told = [json.load(open(path)) for path in audits]
    assert sum(t["messages"] for t in told) == evicted, \
        "the metric says %d evicted messages, the audit files %s" % (evicted, told)
    # One producer and no failed publish: message n of those acknowledged has position n.
    through = max(t["through_position"] for t in told)
    gone, kept = sorted(volume.acknowledged)[:through], sorted(volume.acknowledged)[through:]
    before = set(volume.consumed)
    volume.consume("c", want=set(kept))
    assert volume.consumed - before <= set(kept), "an evicted message was delivered"
    assert set(kept) <= volume.consumed, "a message that was not evicted is lost"
    volume.server.stop()
    print("%d segments with %d messages, the oldest; %d unfinished gone, %d kept and consumed" % (
        segments, evicted, len(set(gone) - before), len(kept)))
