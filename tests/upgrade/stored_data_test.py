"""What one version stored opens whole in the other, and in the first again afterwards."""
import json, subprocess

from tests.support import letter_storm
from tests.support.client import Nsq
from tests.support.consumer import consume
from tests.support.waiting import until
from tests.upgrade.versions import LEVELS, output, start


def work(server, name):
    """Publishes 300 messages. Channel `some` finishes every second message that it gets. Returns what was published and
    finished."""
    bodies = [b"%s %d " % (name, i) + b"x" * 200 for i in range(300)]
    with Nsq(server.tcp) as producer:
        producer.mpub("t", bodies[:200])
        for body in bodies[200:]:
            producer.pub("t", body)
        producer.pub("t", b"deferred by " + name, 3_600_000)
        producer.pub("unrouted", name)
    finished = set()
    with Nsq(server.tcp) as consumer:
        consumer.subscribe("t", "some", 1000)
        for i in range(200):
            id_, _, _, body = consumer.message()
            if i % 2:
                consumer.fin(id_)
                finished.add(body)
        consumer.body("PUB t", b"marker of " + name)  # Its answer shows that the Broker has read the FINs.
        while (frame := consumer.frame()) != (0, b"OK"):
            assert frame and frame[0] == 2, "PUB: %r" % (frame,)
    # The Broker confirms a pause only after the Channel's earlier commands are durable.
    server.post("/channel/pause?topic=t&channel=some")
    server.post("/channel/unpause?topic=t&channel=some")
    return {*bodies, b"marker of " + name}, finished


def carried(first, second, workspace, level, clean):
    published, finished = set(), set()
    small = {"storage": {"max_segment_bytes": 66_000}, "queue": {"max_message_bytes": 65_000}, "limits": {"max_body_bytes": 65_000}}
    for turn, program in enumerate((first, second)):
        with start(workspace, program, level, small) as server:
            for channel in ("all", "some") if turn == 0 else ():
                server.post("/topic/create?topic=t")
                server.post("/channel/create?topic=t&channel=" + channel)
            more, done = work(server, b"turn %d" % turn)
            published, finished = published | more, finished | done
            assert not clean or server.terminate() == 0, "no clean stop: " + server.tail()
    with start(workspace, first, level, small) as server:
        for topic, channel, wanted in (("t", "all", published), ("t", "some", published - finished), ("unrouted", "c", {b"turn 0", b"turn 1"})):
            got = {message.body for message in consume(server.tcp, topic, channel, len(wanted))}
            assert got == wanted, "%s/%s: %d missing, %d too many" % (topic, channel, len(wanted - got), len(got - wanted))
        assert server.stats()["t"]["channels"]["all"]["deferred_count"] == 2, "deferred messages are missing"


def test_data_directories(versions, workspace):
    old, new = versions.old / "rustqueued", versions.new / "rustqueued"
    for number, (order, level, clean) in enumerate((order, level, clean) for order in ((old, new), (new, old)) for level in LEVELS for clean in (True, False)):
        carried(*order, workspace.part(str(number)), level, clean)


def test_compacted_tails(versions, workspace):
    """A short volume has compacted the newest sealed segment."""
    old, new = versions.old / "rustqueued", versions.new / "rustqueued"
    roomy = {"storage": {"journal_bytes": 1 << 20}, "queue": {"bootstrap_retention_seconds": 1}}
    short = {**roomy, "storage": {"journal_bytes": 1 << 20, "min_free_bytes": 1 << 60}}
    owed = {"rewritten": set(), "removed": set()}

    def remind(server, topic, body):
        server.post("/pub?topic=" + topic, body)
        owed[topic].add(body)

    # The second round leaves nothing unfinished in the tail of one Topic, so that segment goes as a whole.
    for turn, topics in enumerate((["removed"], ["rewritten"])):
        with start(workspace, new, 3, roomy) as server:
            for topic in owed:
                server.create(topic, "c")
                if topic in topics:
                    remind(server, topic, b"unfinished")
                for _ in range(5):
                    server.post("/pub?topic=" + topic, b"x" * 50_000)
                with Nsq(server.tcp) as consumer:
                    consumer.subscribe(topic, "c", 100)
                    for message in [consumer.message() for _ in range(5 + len(owed[topic]))]:
                        if message.body not in owed[topic]:
                            consumer.fin(message.id)
                    until("the FINs have arrived", lambda topic=topic: server.channel(topic, "c")["depth"] == len(owed[topic]))
            server.stop()
        with workspace.broker(short, program=new, data="data", level=3).wait_ready() as server:
            until("the tails are freed", lambda: all(row["segment_bytes"] < 1000 for row in server.stats().values()))
            assert server.metric("rustqueue_compactions_total") >= turn
    for turn, program in enumerate((new, old, old, new, old)):
        output(new, "--verify", workspace.folder / "data")
        with start(workspace, program, 3, roomy) as server:
            assert "storage_damage" not in server.output()
            for topic in owed:
                if turn > 0:
                    remind(server, topic, b"turn %d" % turn)
                assert {message.body for message in consume(server.tcp, topic, "c", len(owed[topic]), finish=False)} == owed[topic]
            server.post("/v1/storage/scrub")


def test_kills_in_a_storm_of_dead_letters(versions, workspace):
    for level in (1, 4):
        for number, programs in enumerate([versions.new, versions.old] * 3 + [versions.new]):
            with start(workspace, programs / "rustqueued", level, letter_storm.STORMY, f"data{level}") as server:
                if number == 0:
                    letter_storm.fill(server, 40_000)
                letter_storm.rage(server, 1000)
        letter_storm.audit(server, 40_000, 7)


def contents(program, data):
    return [line for line in output(program, "--verify", data).splitlines() if line.startswith(("topic ", "channel "))]


def test_directories_of_seeds(versions, workspace):
    """Both versions read the same Topics and Channels from what a crash in the simulator left, also after each has repaired
    it."""
    for level in LEVELS[1:]:
        seeds_at(level, versions, workspace.part(str(level)))


def seeds_at(level, versions, workspace):
    old, new = versions.old / "rustqueued", versions.new / "rustqueued"
    plan = "rot_ms=0 damages=0 policy_gap_ms=0 feature_level=2 keyed=%d journal=%d" % (level == 4, level >= 3)
    subprocess.run([versions.new / "rustqueue-sim", "--seeds", "1..20", "--set", plan, "--export", workspace.folder], stdout=subprocess.DEVNULL, check=True)
    directories = sorted(workspace.folder.glob("*/data"))
    assert len(directories) == 40, "the simulator exported %d directories" % len(directories)
    for number, data in enumerate(directories):
        for program in (old, new) if number % 4 < 2 else (new, old):
            assert contents(old, data) == contents(new, data), "%s: the versions read different contents" % data.parent.name
            start(workspace, program, level, data=data).kill()
        assert contents(old, data) == contents(new, data), \
            "%s: the versions read different contents in the end" % data.parent.name


def test_cancels_and_chosen_letters_across_a_rollback(versions, workspace):
    for level in LEVELS:
        with start(workspace, versions.new / "rustqueued", level, data=f"data{level}") as server:
            server.create("t", "c", "d")
            ids = {}
            for topic in ("t", "t.c.DLQ"):
                first = int(json.loads(server.post(f"/mpub?topic={topic}&ids=true", "\n".join(map(str, range(200))).encode())[1])["first_id"], 16)
                ids[topic] = [f"{first + number:016x}" for number in range(200)]
            server.post("/topic/cancel?topic=t&channel=c&id=" + ",".join(ids["t"][1::2]))
            server.post("/topic/cancel?topic=t&id=" + ",".join(ids["t"][:50]))
            server.post("/v1/dead-letters/purge-ids?topic=t&channel=c&id=" + ",".join(ids["t.c.DLQ"][1::2]))
            server.kill()
        with start(workspace, versions.old / "rustqueued", level, data=f"data{level}") as server:
            for channel, left in ("c", range(50, 200, 2)), ("d", range(50, 200)):
                assert server.channel("t", channel)["depth"] == len(left)
                assert sorted(int(message.body) for message in consume(server.tcp, "t", channel, len(left))) == list(left)
            server.create("t.c.DLQ", "archive")
            letters = consume(server.tcp, "t.c.DLQ", "archive", 100)
            assert sorted(int(message.body) for message in letters) == list(range(0, 200, 2))
