"""What the libraries do to keep a key's jobs in order, and to pause a key."""
import base64, json, threading, time

import pytest

from tests.clients.drivers import CLIENT_KINDS, UNAWAITED
from tests.clients.order_trial import OrderTrial
from tests.clients.relay import CUT
from tests.clients.rig import NAMES, numbered
from tests.pull.attributes import Sent, publish_batch
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(4)


@pytest.fixture
def limited(start, workspace):
    def make(slots, **queue):
        entry = f'[[topics]]\nname = "jobs"\nhome = 1\nchannels = [{{ name = "workers", max_running_per_key = {slots} }}]\n'
        return start(topics_file=workspace.file("topics.toml", entry), **queue)
    return make


def put(rig, key, *jobs):
    publish_batch(rig.broker, [Sent(job.encode(), key) for job in jobs], "jobs")


def stored_names(rig):
    messages = json.loads(rig.broker.get("/v1/peek" + NAMES + "&limit=1000&body_bytes=20")[1])["messages"]
    return [base64.b64decode(each["body_base64"]).decode().split()[0] for each in messages]


@pytest.mark.parametrize(("job", "attempts"), [("first once throttled 2", 2), ("first backoff 2", 1)])
def test_rule_3_a_handler_can_pause_its_key(limited, job, attempts):
    """The other key's job is already there, so the worker gets it as soon as the pause has begun."""
    rig = limited(5)

    def wait_for_the_pause():
        until("it is requeued", lambda: any(each.status == 200 for each in rig.relay.requests("requeue")))

    def take_turns(request):
        if request.verb == "requeue":
            rig.release()
        elif any(each.status == 200 for each in rig.relay.requests("receive")):
            wait_for_the_pause()
    rig.relay.fault = take_turns
    put(rig, "a", job)
    put(rig, "b", "other")
    worker = rig.worker(concurrency=1)
    wait_for_the_pause()
    put(rig, "a", "second")
    rig.wait_until_empty()
    first, again = worker.events("start", "first")
    assert worker.events("start", "second")[0]["time"] >= first["time"] + 2 and again["attempts"] == attempts
    assert [each["name"] for each in worker.events("start")][:2] == ["first", "other"]


def test_rule_3_a_broker_that_refuses_the_pause_still_gets_the_retry(limited):
    rig = limited(1)
    rig.relay.fault = lambda request: 400 if "pause_key" in request.query else None
    worker = rig.worker()
    put(rig, "a", "first once throttled 0.1")
    worker.wait_for("done")
    # The job can run again before the relay has the response to its requeue.
    until("the relay has the responses", lambda: all(each.status for each in rig.relay.requests("requeue")))
    assert [each.status for each in rig.relay.requests("requeue")] == [400, 200]


def test_rule_6_a_job_whose_lease_has_run_out_never_starts(limited):
    """A worker waits 5 s for a retry's outcome before it starts the next job. That job's renewals fail meanwhile."""
    rig = limited(1, message_timeout_ms=1500)
    rig.relay.fault = lambda request: CUT if request.verb == "finish" else None
    worker = rig.worker()
    put(rig, "other", "retried once retry 0.01")
    worker.wait_for("done")
    until("it reports", lambda: rig.relay.requests("finish"))
    rig.relay.fault = lambda request: CUT if request.verb != "receive" else None
    put(rig, "a", "old", "new")
    until("the worker has the job", lambda: rig.total("in_flight_count") + rig.total("timeout_count") >= 2)
    rig.relay.fault = lambda request: CUT
    ran = []
    while "new" not in ran:
        for job in json.loads(rig.broker.post("/v1/receive" + NAMES + "&max=2&wait=20000&lease=60000")[1])["messages"]:
            ran.append(job["body"])
            rig.broker.post(f"/v1/finish{NAMES}&receipt={job['receipt']}")
    until("it gives the job back", lambda: "false" in [each.query.get("attempt") for each in rig.relay.requests("requeue")], 20)
    assert "old" in ran and not worker.events("start", "old")


def test_rule_6_a_job_that_has_waited_through_its_brokers_crash_never_starts(limited):
    """As above, but the lease would still have most of its minute."""
    rig, crashed = limited(1), threading.Event()

    def cut_after_the_crash(request):
        """Earlier failures would lengthen the worker's pauses, and its next try could then come after its wait."""
        if request.verb == "finish":
            crashed.wait(60)
            return CUT
    rig.relay.fault = cut_after_the_crash
    worker = rig.worker()
    put(rig, "other", "retried once retry 0.01")
    worker.wait_for("done")
    until("it reports", lambda: rig.relay.requests("finish"))
    put(rig, "a", "old", "new")
    until("the worker has the job", lambda: sum(each.status == 200 for each in rig.relay.requests("receive")) == 3)
    rig.broker.kill()
    crashed.set()
    until("it gives the job back", lambda: "false" in [each.query.get("attempt") for each in rig.relay.requests("requeue")], 20)
    assert not worker.events("start", "old")


@pytest.mark.parametrize("language", UNAWAITED)
def test_rule_15_publishes_that_are_not_awaited_keep_their_order(start):
    """The first request is lost, and one with a bad job is refused."""
    rig = start(max_message_bytes=100_000)
    rig.relay.mistreat("mpub", CUT)
    names = numbered("job", 200)
    jobs = [{"topic": "jobs", "body": name.ljust(20_000), "key": f"key-{index % 3}"} for index, name in enumerate(names)]
    jobs.insert(100, {"topic": "jobs", "body": "x" * 100_001, "key": "key-0"})
    assert sum("error" in each for each in rig.producer().value("publish_at_once", jobs=jobs)) == 1
    stored = stored_names(rig)
    for key in range(3):
        assert [name for name in stored if name in names[key::3]] == names[key::3]


@pytest.mark.parametrize("language", CLIENT_KINDS)
def test_rule_15_a_key_is_in_one_open_request_at_most(start):
    rig = start()
    rig.relay.fault = lambda request: time.sleep(0.2)
    jobs = [{"topic": "jobs", "body": "x" * 200_000, "key": "same"}] * 20
    assert all("error" not in each for each in rig.producer().value("publish_at_once", jobs=jobs))
    requests = rig.relay.requests("mpub")
    assert 4 <= len(requests) < 10 and all(a.ended <= b.began for a, b in zip(requests, requests[1:]))


def test_no_jobs_of_a_key_overlap_or_change_places_through_cancellations_a_crash_and_restarts(workspace):
    trial = OrderTrial(workspace, jobs=5000, keys=100, message_timeout_ms=5000)
    assert trial.run(rounds=1, patience=120) >= 2
    assert set(trial.verdict()[0].values()) == {0}
