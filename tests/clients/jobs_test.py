"""What a handler knows about its job, and what the application learns about its worker."""
import json, socket, time

import pytest

from tests.clients.drivers import HANDLER_KINDS
from tests.clients.relay import CUT
from tests.clients.rig import numbered
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(6)

TRACEPARENT = "00-0af7651916cd43dd8448eb211c80319c-b7169203331b7169-01"


def test_rule_16_a_job_has_its_key_its_trace_context_and_its_time(start):
    rig = start()
    producer, began = rig.producer(), time.time()
    producer.value("publish", bodies=[b"plain"])
    producer.value("publish", bodies=[b"small"], key="café & 50%+", traceparent=TRACEPARENT)
    producer.value("publish", bodies=[b"large ok " + b"x" * 300_000], key="café & 50%+", traceparent=TRACEPARENT)
    producer.value("publish_many", bodies=[b"first", b"second"], keys=["1", "2"], traceparent=TRACEPARENT)
    events = rig.worker().wait_for("start", 5)
    assert {each["name"]: (each["key"], each["traceparent"]) for each in events} == {
        "plain": (None, None), "small": ("café & 50%+", TRACEPARENT), "large": ("café & 50%+", TRACEPARENT),
        "first": ("1", TRACEPARENT), "second": ("2", TRACEPARENT)}
    assert all(began - 0.01 <= each["published_at"] <= each["time"] for each in events)


def test_rule_16_a_bad_trace_context_costs_no_job(start, language):
    later = "01" + TRACEPARENT[2:]
    absent = {"empty": "", "null": None}
    invalid = {"nonsense": "nonsense", "upper": TRACEPARENT.upper(), "doubled": f"{TRACEPARENT}, {TRACEPARENT}", "huge": "é" * 70_000,
               "zeros": f"00-{'0' * 32}-{'0' * 16}-00"}
    kept = {"later": (later + "-more" * 100, later)}
    if language != "golang":  # Its type is a string.
        absent["no-headers"] = []
        invalid |= {"two-headers": [TRACEPARENT, TRACEPARENT], "number": 7, "surrogate": "\ud800"}
        kept["one-header"] = ([TRACEPARENT], TRACEPARENT)
    cases = {name: (given, None) for name, given in (absent | invalid).items()} | kept
    rig = start()
    producer = rig.producer()
    for name, (given, _) in cases.items():
        producer.value("publish", bodies=[name.encode()], traceparent=given)
        producer.value("publish_many", bodies=[f"{name}-keyed".encode()], keys=["k"], traceparent=given)
    events = rig.worker().wait_for("start", 2 * len(cases))
    assert {each["name"]: each["traceparent"] for each in events} == {
        name + suffix: wanted for name, (_, wanted) in cases.items() for suffix in ("", "-keyed")}
    assert json.loads(rig.broker.get("/v1/stats")[1])["dropped_trace_contexts"] == 2 * len(invalid)


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_3_every_failure_reaches_the_hook_and_the_last_is_logged_as_an_error(start):
    rig = start(proxy=False, deliveries=2)
    rig.put("fails fail", "good")
    worker = rig.worker(on_error=True)
    assert rig.dead_letters(1)["fails"]["deliveries"] == 2
    assert [(each["name"], each["attempts"], each["text"]) for each in worker.wait_for("error", 2)] == [
        ("fails", attempts, "the job asked to fail: é") for attempts in (1, 2)]
    first, last = worker.events("start", "fails")
    assert (first["last_attempt"], last["last_attempt"]) == (False, True)
    [line] = [line for line in worker.warnings().splitlines() if "failed permanently" in line]
    assert f"level=ERROR job_id={last['id']} job_topic=jobs job_attempt=2" in line
    worker.wait_for_warning("the hook failed")
    rig.wait_until_empty()


def test_rule_3_a_snooze_uses_no_attempt(start):
    rig = start(deliveries=1)
    rig.put("early snooze 0.2")
    worker = rig.worker(on_error=True)
    first, second, *_ = worker.wait_for("start", 4)
    rig.release()
    worker.wait_for("done")
    assert {each["attempts"] for each in worker.events("start")} == {1} and second["time"] - first["time"] >= 0.19
    assert not worker.events("error") and worker.unexplained_warnings() == ""


def test_rule_3_an_error_says_why_and_leaks_nothing(start, language):
    rig = start(proxy=False, deliveries=1)
    jobs = rig.put("group mixed", "odd unprintable", *["secret leak"] * (language == "typescript"))
    worker = rig.worker()
    letters = rig.dead_letters(len(jobs))
    assert "no database" in letters["group"]["error"] and letters["odd"]["error"]
    if language == "typescript":
        assert "HTTP 500" in letters["secret"]["error"] and "HTTP 500" in worker.warnings()
        assert "s3cret" not in letters["secret"]["error"] + worker.output()


@pytest.mark.parametrize("language", [kind for kind in HANDLER_KINDS if kind != "golang"])  # Go passes its context explicitly.
def test_rule_3_a_job_does_not_see_the_context_of_the_last_one(start):
    rig = start(proxy=False)
    rig.put(*numbered("job", 5))
    assert {each["tenant"] for each in rig.worker(concurrency=1).wait_for("start", 5)} == {None}


@pytest.mark.parametrize("language", ["python", "python-async", "python-asyncio"])
def test_rule_3_a_job_does_not_see_the_context_of_whoever_started_a_thread(start):
    """A free-threaded Python has this setting by default."""
    rig = start(proxy=False)
    rig.put("job")
    assert rig.worker({"PYTHON_THREAD_INHERIT_CONTEXT": "1"}, tenant="customer-1").wait_for("start")[0]["tenant"] is None


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_7_a_handler_that_returns_after_its_cancellation_has_not_finished(start):
    rig = start(proxy=False, deliveries=1)
    rig.put("slow obey never")
    worker = rig.worker(timeout=0.5)
    assert "timed out" in rig.dead_letters(1)["slow"]["error"]
    worker.stop()

    rig.put("interrupted obey never")
    worker = rig.worker(grace=0.1)
    worker.wait_for("start")
    worker.stop()
    assert worker.count("cancelled") == {"interrupted": 1} and rig.next_attempts() == 1


def test_rule_18_an_outage_leaves_a_worker_healthy_and_stuck_slots_do_not(start):
    rig = start(proxy=False)
    rig.relay.fault = lambda request: CUT
    worker = rig.worker(health=True, concurrency=1, timeout=0.1, grace=2)
    worker.wait_for_warning("receive failed")
    assert [each["healthy"] for each in worker.wait_for("health")] == [True]
    rig.relay.heal()
    rig.put("stuck hang")
    assert "stuck" in worker.fatal()
    assert [each["healthy"] for each in worker.events("health")] == [True, False]


def test_rule_18_operators_can_tell_workers_apart(start):
    rig = start(proxy=False)
    unnamed, _ = rig.worker(), rig.worker(name="billing-é")
    agents = until("both ask", lambda: len(found := {each.headers["User-Agent"] for each in rig.relay.log}) == 2 and found)
    assert {agent.partition(" ")[2] for agent in agents} == {f"({socket.gethostname()}:{unnamed.process.pid})", "(billing-%C3%A9)"}
