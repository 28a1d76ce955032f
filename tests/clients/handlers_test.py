"""Which jobs a handler gets, and what becomes of them."""
import hashlib, itertools, random, socket, time

import pytest

from tests.clients.drivers import HANDLER_KINDS
from tests.clients.rig import names, numbered, once_each
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(6)


def test_rule_1_a_worker_takes_only_the_jobs_that_it_can_start(start):
    rig = start()
    first = rig.put("first await first", *numbered("held", 3, "await go"))
    worker = rig.worker(concurrency=4)
    worker.wait_for("start", 4)
    later = rig.put(*numbered("later", 20, "await go"))
    rig.release("first")
    worker.wait_for("start", 5)
    asked = len(rig.relay.requests("receive"))
    time.sleep(1.5)
    assert (len(worker.events("start")), len(rig.relay.requests("receive"))) == (5, asked)
    until("four are in flight", lambda: rig.total("in_flight_count") == 4)

    rig.release()
    rig.wait_until_empty()
    worker.stop()
    receives = rig.relay.requests("receive")
    assert worker.count("done") == once_each(first + later)
    assert receives[0].query["max"] == "4" and {each.query["wait"] for each in receives} == {"1000"}
    assert all(earlier.ended <= following.began for earlier, following in itertools.pairwise(receives))
    assert socket.gethostname() in receives[0].headers["User-Agent"]
    assert worker.unexplained_warnings() == ""


def test_rule_1_jobs_that_finish_together_share_a_request(start):
    rig = start(2)
    rig.relay.fault = lambda request: time.sleep(0.5) if request.verb == "finish" else None
    jobs = rig.put(*numbered("job", 600))
    worker = rig.worker(concurrency=64)
    rig.wait_until_empty()
    assert worker.count("done") == once_each(jobs)
    assert len(rig.relay.requests("finish")) < len(jobs) / 4
    assert all(len({receipt[:4] for receipt in each.receipts}) == 1 for each in rig.relay.requests("finish"))


def test_rule_2_the_first_topic_is_preferred_and_no_other_starves(start):
    topics = ["urgent", "normal", "bulk"]
    rig = start(proxy=False, topics=topics, deliveries=4)  # Nothing is received ahead, so a round is one job.
    for topic in topics:
        rig.put(*numbered(topic, 60), topic=topic)
    worker = rig.worker(topics=topics, concurrency=1)
    order = [event["topic"] for event in worker.wait_for("start", 180)]
    assert [order[:40].count(topic) for topic in topics] == [36, 2, 2]
    assert order[-40:] == ["bulk"] * 40


def test_rule_2_an_empty_topic_is_skipped_for_a_moment_and_an_idle_worker_waits_on_the_first(start):
    rig = start(topics=["urgent", "bulk"])
    rig.put(*numbered("bulk", 300), topic="bulk")
    worker = rig.worker(topics=["urgent", "bulk"], concurrency=1)
    rig.wait_until_empty("bulk")
    until("it waits twice", lambda: sum(each.query["wait"] == "1000" for each in rig.relay.requests("receive")) >= 2)
    asked = rig.relay.requests("receive")
    assert {(each.query["topic"], each.query["wait"]) for each in asked} == {("urgent", "0"), ("bulk", "0"), ("urgent", "1000")}
    urgent = [each for each in asked if each.query["topic"] == "urgent" and each.ended]
    assert all(b.began - a.ended >= 0.099 for a, b in itertools.pairwise(urgent) if b.query["wait"] == "0")
    for topic in ("bulk", "urgent"):
        rig.put("late-" + topic, topic=topic)
        worker.wait_for("done", name="late-" + topic)


def test_rule_2_an_idle_worker_asks_many_topics_at_once(start):
    topics = numbered("topic", 100)
    rig = start(topics=topics)
    gather = rig.relay.gathering("receive", 4)
    rig.relay.fault = lambda request: gather(request) if request.query["topic"] in topics[50:60] else None
    worker = rig.worker(topics=topics)
    rig.put("last", topic=topics[-1])
    worker.wait_for("done")
    asked = [each for each in rig.relay.requests("receive") if each.ended]
    assert max(sum(other.began <= each.began < other.ended for other in asked) for each in asked) >= 4


def test_rule_3_a_delay_that_the_broker_shortens_is_logged_once(start):
    rig = start(deliveries=3, max_defer_ms=300)
    worker = rig.worker(concurrency=1)
    rig.put("fits retry 0.3")
    rig.dead_letters(1)
    assert "shortened" not in worker.warnings()
    rig.put("tomorrow retry 86400")
    rig.dead_letters(2)
    [line] = [line for line in worker.warnings().splitlines() if "shortened" in line]
    assert "Topic jobs was shortened from 86400000 ms to 300 ms" in line and "max_defer_seconds" in line


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_3_a_failure_harms_only_its_own_job_and_is_recorded(start):
    rig = start(deliveries=3)
    bad = rig.put("fails fail", "crashes crash", "exits exit", "hopeless permanent", "garbled json", "later retry 0.25")
    good = rig.put(*numbered("good", 4, "await go"))
    worker = rig.worker(concurrency=6)
    letters = rig.dead_letters(len(bad))
    rig.release()
    rig.wait_until_empty()
    assert worker.count("done") == once_each(good)
    assert {name: (letter["cause"], letter["deliveries"]) for name, letter in letters.items()} == {
        **dict.fromkeys(["fails", "crashes", "exits", "later"], ("attempts", 3)), **dict.fromkeys(["hopeless", "garbled"], ("rejected", 1))}
    assert letters["hopeless"]["error"] == "the job is hopeless" and letters["exits"]["error"]
    for name, text in {"fails": "the job asked to fail: é", "crashes": "the job crashed", "garbled": "not JSON", "later": "retry after"}.items():
        assert text in letters[name]["error"]
    assert worker.events("start", "fails")[0]["id"] in worker.warnings()

    def delays(name):
        id = worker.events("start", name)[0]["id"]
        return [int(each.query["defer"]) for each in rig.relay.requests("requeue") if any(one.startswith(id) for one in each.receipts)]
    assert delays("later") == [250] * 3
    backed_off = [delays(name) for name in ("fails", "crashes", "exits")]
    assert all(0.8 <= delay / expected <= 1.2 for each in backed_off for delay, expected in zip(each, (1000, 2000, 4000), strict=True))
    assert len({tuple(each) for each in backed_off}) > 1, "no jitter"

    # No slot was lost.
    rig.put(*numbered("after", 6, "await never"))
    until("six run at once", lambda: sum(name.startswith("after") for name in worker.count("start")) == 6)


def test_rule_3_permanent_combined_with_another_error_is_retried(start):
    rig = start(proxy=False, deliveries=2)
    rig.put("both mixed")
    rig.worker()
    letter = rig.dead_letters(1)["both"]
    assert (letter["cause"], letter["deliveries"]) == ("attempts", 2) and "the commit failed" in letter["error"]


def test_rule_3_the_delay_stops_growing_at_ten_minutes(start):
    rig = start()
    rig.relay.replaced_headers["X-RustQueue-Attempts"] = "5000"
    rig.put("old fail " + "x" * 300_000)  # A job this large arrives alone, with its attempts in that header.
    rig.worker()
    [requeue] = until("it fails", lambda: rig.relay.requests("requeue"))
    assert 480_000 <= int(requeue.query["defer"]) <= 720_000


def test_rule_4_a_batch_handler_fails_only_the_jobs_that_it_names(start):
    rig = start(proxy=False)
    jobs = rig.put("flaky once fail", "hopeless permanent", *numbered("good", 23))
    worker = rig.worker(size=10, concurrency=2)
    letter = rig.dead_letters(1)["hopeless"]
    rig.wait_until_empty()
    assert (letter["cause"], letter["deliveries"]) == ("rejected", 1)
    assert worker.count("start") == once_each(jobs) | {"flaky": 2}
    assert max(event["batch"] for event in worker.events("start")) == 10


@pytest.mark.parametrize("language", ["golang"])
@pytest.mark.parametrize("action", ["join", "wrap"])
def test_rule_4_a_batch_error_inside_another_error_fails_the_whole_batch(start, action):
    rig = start(proxy=False)
    jobs = rig.put("flaky once fail", "last once " + action, *numbered("good", 3))
    worker = rig.worker(size=10, concurrency=1)
    rig.wait_until_empty()
    assert worker.count("start") == dict.fromkeys(names(jobs), 2) and "the commit failed" in worker.warnings()


@pytest.mark.parametrize("language", ["golang"])
def test_rule_4_joining_an_error_with_nil_changes_nothing(start):
    rig = start(proxy=False)
    jobs = rig.put("hopeless wrapped", "last join-nil", *numbered("good", 3))
    worker = rig.worker(size=10, concurrency=1)
    assert rig.dead_letters(1)["hopeless"]["cause"] == "rejected"
    rig.wait_until_empty()
    assert worker.count("start") == once_each(jobs)


@pytest.mark.parametrize("action, error", [("all fail", "asked to fail"), ("all permanent", "hopeless"), ("stranger", "IDs of")])
def test_rule_4_one_bad_job_makes_no_dead_letters_of_its_batch(start, action, error):
    rig = start(proxy=False, deliveries=2)
    jobs = rig.put(*numbered("good", 9), "bad " + action)
    worker = rig.worker(size=10, concurrency=1)
    rig.wait_until_empty()
    letters = rig.dead_letters(1)
    assert list(letters) == ["bad"] and letters["bad"]["deliveries"] == 2 and error in letters["bad"]["error"]
    assert sorted((event["attempts"], event["batch"], event["name"]) for event in worker.events("start")) == [
        (attempts, batch, name) for attempts, batch in ((1, 10), (2, 1)) for name in sorted(names(jobs))]


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_7_a_handler_is_cancelled_at_its_timeout(start):
    rig = start(deliveries=1)
    rig.put("slow await never")
    worker = rig.worker(timeout=1)
    assert "timed out after 1 s" in rig.dead_letters(1)["slow"]["error"]
    [began], [cancelled] = worker.events("start"), worker.events("cancelled")
    assert began["seconds_left"] <= 1 and cancelled["time"] - began["time"] >= began["seconds_left"] - 0.05


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_7_a_hung_handler_is_replaced_until_all_are_stuck(start):
    rig = start(deliveries=1)
    worker = rig.worker(concurrency=2, timeout=2, grace=0.1)
    rig.put("first hang")
    [began] = worker.wait_for("start")
    assert "stuck" in rig.dead_letters(1)["first"]["error"]
    assert time.time() - began["time"] >= 9.9 + began["seconds_left"]

    rig.put("second hang", "beside hang")
    _, second, beside = worker.wait_for("start", 3)
    assert beside["time"] - second["time"] < 10, "the slot was not replaced"
    assert "handlers are stuck" in worker.fatal()
    assert began["id"] in worker.warnings() and all("stuck" in letter["error"] for letter in rig.dead_letters(2).values())


def test_rule_7_a_job_fails_if_its_handler_blocks_everything(start):
    rig = start(deliveries=1)
    rig.put("spins block 3600")
    worker = rig.worker(timeout=1)
    assert "timed out after 1 s" in rig.dead_letters(1)["spins"]["error"]
    worker.wait_for_warning("timed out")


@pytest.mark.parametrize("language", ["python", "typescript"])  # Go's types rule this out.
@pytest.mark.parametrize("kind", ["generator", "async generator"])
def test_rule_13_a_generator_never_finishes_a_job(start, kind):
    rig = start(proxy=False, deliveries=1)
    rig.put("single")
    assert "generator" in rig.worker(handler=kind).fatal() and "generator" in rig.worker(handler=kind, size=10).fatal()
    assert not rig.relay.log
    worker = rig.worker(handler="returns " + kind)
    assert "generator" in rig.dead_letters(1)["single"]["error"]
    worker.stop()
    rig.put("batched")
    rig.worker(handler="returns " + kind, size=10)
    assert "handler must" in rig.dead_letters(2)["batched"]["error"]


@pytest.mark.parametrize("language", ["python"])
def test_a_coroutine_that_an_async_handler_returns_still_runs(start):
    rig = start(proxy=False)
    rig.put("forgotten")
    rig.worker(handler="unawaited").wait_for("done")


def test_rule_14_bodies_arrive_unchanged(start):
    rig, noise = start(), random.Random(14)
    small = [b"plain", "é€😀\u2028".encode(), b"\xef\xbb\xbfBOM", b'"quoted" \\ </a>\t\r\n', b"\n", b"\0", b"\xed\xa0\x80", bytes(range(256))]
    bodies = [*small, noise.randbytes(200_000), b"x" * 300_000, noise.randbytes(20 << 20)]
    producer = rig.producer()
    ids = [producer.value("publish", bodies=[body]) for body in bodies] + producer.value("publish_many", bodies=bodies)
    done = rig.worker(handler="digest").wait_for("done", len(ids))
    assert {event["id"]: event["name"] for event in done} == {id: hashlib.sha256(body).hexdigest() for id, body in zip(ids, bodies * 2, strict=True)}
