"""Bodies, keys and trace contexts outlast all that copies, rewrites or repairs a log, and the keys still limit their jobs."""
import pytest

from tests.fixtures import v7decode
from tests.pull import calls
from tests.pull.attributes import LOOKALIKES, SAMPLES, Sent, listed, publish, publish_batch, sent_as
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(3)

NAMES = "?topic=orders&channel=billing"
CONFIG = {"storage": {"max_segment_bytes": 70_000, "journal_bytes": 1 << 20}, "limits": {"max_body_bytes": 65_000},
          "security": {"open_bodies": True}}
FILLER = Sent(b"x" * 60_000, "filler")  # Two of them don't fit into one segment.
SUCCESSORS = [Sent(b"successor", each.key) for each in SAMPLES if each.key]


def start(workspace, settings="", **options):
    channels = 'channels = [{ name = "billing", max_running_per_key = 1 }]'
    topics = workspace.file("topics.toml", f'[[topics]]\nname = "orders"\nhome = 1\n{channels}\n{settings}\n')
    broker = workspace.broker({**CONFIG, "queue": {"topics_file": topics, "max_message_bytes": 65_000}}, **options).wait_healthy()
    until("the Channel exists", lambda: (broker.topic("orders") or {}).get("channels"))
    return broker


def seal(broker):
    """Fills the segment with cancelled jobs, so that the next start reads the earlier ones from an index file."""
    for _ in range(3):
        first_id = publish(broker, FILLER, ids="true")[1].split(b'"first_id":"')[1][:16].decode()
        broker.post("/topic/cancel?topic=orders&id=" + first_id)
    until("a segment has an index file", lambda: index_files(broker))


def index_files(broker):
    return sorted(broker.data.glob(f"topics/{b'orders'.hex()}/segments/*.rqidx"))


def fill(broker):
    publish_batch(broker, SAMPLES + SUCCESSORS)
    seal(broker)


def take(broker, wanted, route="finish"):
    """Exactly these jobs may start now."""
    jobs = calls.receive_many(broker, len(wanted))
    assert sorted(sent_as(jobs + calls.receive(broker, wait=100))) == sorted(wanted)
    assert set(calls.report(broker, route, jobs)) == {200}


def all_arrive_in_turn(broker):
    take(broker, SAMPLES)
    take(broker, SUCCESSORS)
    broker.stop()
    found = v7decode.decode(str(broker.data), messages=False)
    assert found["violations"] + found["refusals"] + found["latent"] == []


def test_dead_letters_and_a_redrive(workspace):
    broker = start(workspace)
    publish_batch(broker, SAMPLES + SUCCESSORS)
    take(broker, SAMPLES, "reject")
    until("they are dead letters", lambda: len(listed(broker, "v1/dead-letters")) == len(SAMPLES))
    take(broker, SUCCESSORS, "reject")
    broker.stop()  # A kill in the middle of a move may repeat its letters.
    broker.start().wait_healthy()
    until("all are dead letters", lambda: broker.channel("orders", "billing")["depth"] == 0)
    assert sorted(listed(broker, "v1/dead-letters")) == sorted(SAMPLES + SUCCESSORS)
    broker.post("/v1/dead-letters/redrive" + NAMES)
    seal(broker)
    all_arrive_in_turn(broker.restart().wait_healthy())


def test_a_rewind(workspace):
    broker = start(workspace, "keep_finished_seconds = 3600")
    fill(broker)
    take(broker, SAMPLES)
    take(broker, SUCCESSORS)
    broker.post(f"/v1/channels/rewind{NAMES}&since_ms=0")
    all_arrive_in_turn(broker)


def test_compaction(workspace):
    broker = start(workspace)
    fill(broker)
    broker.stop()
    broker.restart({"storage": {"maintenance_startup_delay_seconds": 0}})
    until("the segment is compacted", lambda: broker.metric("rustqueue_compactions_total"))
    assert listed(broker, "v1/peek") == SAMPLES + SUCCESSORS
    all_arrive_in_turn(broker.restart().wait_healthy())


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_deleted_indexes(workspace, end):
    broker = start(workspace)
    fill(broker)
    getattr(broker, end)()
    written = {path: path.read_bytes() for path in index_files(broker)}
    for path in written:
        path.unlink()
    all_arrive_in_turn(broker.start().wait_healthy())
    assert {path: path.read_bytes() for path in written} == written


def test_salvage(workspace):
    """The damage is in their own segment, in the record behind them."""
    broker = start(workspace)
    fill(broker)
    broker.stop()
    segment = index_files(broker)[0].with_suffix(".rqlog")
    segment.write_bytes(segment.read_bytes().replace(b"x" * 1000, b"y" * 1000, 1))
    salvage = workspace.run("rustqueued", "--salvage", broker.data)
    assert salvage.wait() == 0 and segment.name in salvage.output(), salvage.output()
    all_arrive_in_turn(broker.start().wait_healthy())


@pytest.mark.parametrize("level", [1, 2, 3])
def test_older_bodies_that_only_begin_like_an_envelope_stay_whole_at_level_4(workspace, level):
    older = [Sent(body) for body in (b"plain", *LOOKALIKES[:-1])]
    broker = workspace.broker(CONFIG | {"queue": {"max_message_bytes": 65_000}}, level=level).wait_healthy()
    broker.create("orders", "billing")
    publish_batch(broker, older)
    broker.kill()
    broker = start(workspace, level=4)
    take(broker, older)
    fill(broker)
    all_arrive_in_turn(broker.restart().wait_healthy())
