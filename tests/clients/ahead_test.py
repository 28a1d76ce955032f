"""A worker with quick handlers receives more jobs than it can start, and that harms nobody."""
import json, os, signal, subprocess, sys, threading, time

import pytest

from tests.clients.crashes_test import attempt_once, given_back
from tests.clients.drivers import DRIVERS, ENVIRONMENT, HANDLER_KINDS
from tests.clients.rig import NAMES, names, numbered, once_each
from tests.pull.attributes import Sent, publish_batch
from tests.support import ROOT
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(4)

HELD = numbered("held", 4)


def is_ahead(request):
    """With one Topic, only a receive ahead doesn't wait."""
    return request.verb == "receive" and request.query["wait"] == "0"


def feed(rig, topic="jobs"):
    if rig.total("depth", topic) < 500:
        rig.put(*["quick"] * 500, topic=topic)


def finish_what_waits(rig):
    while (response := rig.broker.post(f"/v1/receive{NAMES}&max=100&wait=0", want=None))[0] == 200:
        rig.broker.post(f"/v1/finish{NAMES}&receipts=" + ",".join(each["receipt"] for each in json.loads(response[1])["messages"]))


def worker_that_holds(rig, jobs, publish=None, **options):
    """Feeds a worker quick jobs until it asks for enough ahead. That receive then gets exactly these jobs."""
    asked, ready = threading.Event(), threading.Event()

    def stop_the_receive(request):
        if is_ahead(request) and int(request.query["max"]) >= len(jobs) and not asked.is_set():
            asked.set()
            ready.wait()
    rig.relay.fault = stop_the_receive
    worker = rig.worker(**{"concurrency": 1, **options})
    try:
        worker.wait_until("receives ahead", lambda: asked.is_set() or feed(rig))
        until("it holds nothing", lambda: rig.total("in_flight_count") == 0)
        finish_what_waits(rig)
        publish(worker) if publish else rig.put(*jobs)
    finally:
        ready.set()
    return worker


def started(worker):
    return [name for name in worker.count("start") if name != "quick"]


def test_rule_1_when_to_receive_ahead_and_when_to_give_back(language):
    commands = {"python": [sys.executable, "-B", DRIVERS / "ahead.py"], "typescript": ["node", DRIVERS / "ahead.mjs"],
                "golang": ["go", "test", "-count=1", "."]}
    subprocess.run(commands[language], cwd=ROOT / "clients/go", env=os.environ | ENVIRONMENT, check=True)


@pytest.mark.parametrize("language", HANDLER_KINDS)
@pytest.mark.parametrize("action", ["await never", "block 3600"])
def test_rule_1_jobs_behind_a_slow_one_go_back_without_using_an_attempt(start, action):
    rig = start()
    worker = worker_that_holds(rig, ["slow " + action, *HELD])
    worker.wait_for("start", name="slow")
    other = rig.worker()
    assert {event["name"]: event["attempts"] for event in other.wait_for("done", len(HELD))} == once_each(HELD)
    assert started(worker) == ["slow"] and rig.total("timeout_count") == 0
    returned = {receipt[:16] for request in given_back(rig) for receipt in request.receipts}
    assert {event["id"] for event in other.events("done")} <= returned


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_8_jobs_that_have_not_started_go_back_at_a_shutdown(start):
    rig, jobs = start(), ["slow await never", *HELD]
    worker = worker_that_holds(rig, jobs, lambda worker: (rig.put(*jobs), worker.process.terminate()), grace=0.01)
    assert worker.wait() == 0
    assert set(started(worker)) <= {"slow"} and (rig.total("depth"), rig.total("in_flight_count")) == (len(jobs), 0)
    assert [rig.next_attempts() for _ in jobs] == [1] * len(jobs)


def test_rule_1_ten_workers_share_a_short_burst(start):
    rig, quick = start(), set()

    def rest_once_quick(request):
        """Ten busy processes would make each other's handlers slow."""
        if request.verb == "receive" and request.headers["User-Agent"] in quick:
            return 503
        if is_ahead(request):
            quick.add(request.headers["User-Agent"])
    rig.relay.fault = rest_once_quick
    workers = [rig.worker(concurrency=2) for _ in range(10)]
    until("all have received ahead", lambda: len(quick) == 10 or feed(rig))
    rig.relay.heal()
    rig.wait_until_empty()
    until("all wait, and only for their slots", lambda: sum(not each.ended and each.query["max"] == "2" for each in rig.relay.requests("receive")) == 10)
    burst = rig.put(*numbered("burst", 40, "await go"))
    until("each runs two, and holds no more", lambda: [len(started(each)) for each in workers] == [2] * 10 and rig.total("in_flight_count") == 20)
    rig.release()
    rig.wait_until_empty()
    assert sorted(name for each in workers for name in started(each)) == sorted(names(burst))
    assert {event["attempts"] for each in workers for event in each.events("start")} == {1}


@pytest.mark.parametrize("setting", ["max_running = 500", "rate = '100000/s'", "max_running_per_key = 1", "rate_per_key = '1000/s'",
                                     "max_deliveries = 4"])
def test_rule_1_a_channel_with_a_limit_or_few_deliveries_is_never_received_ahead(start, workspace, setting):
    """The limits are too generous to hide the backlog."""
    topics = f'[[topics]]\nname = "jobs"\nhome = 1\nchannels = [{{ name = "workers", {setting} }}]\n'
    rig = start(topics=(), topics_file=workspace.file("topics.toml", topics))
    jobs = numbered("job", 400)
    publish_batch(rig.broker, [Sent(job.encode(), f"key-{index % 100}") for index, job in enumerate(jobs)], "jobs")
    worker = rig.worker(concurrency=4)
    rig.wait_until_empty()
    assert all(int(each.query["max"]) <= 4 and not is_ahead(each) for each in rig.relay.requests("receive"))
    assert worker.count("start") == once_each(jobs) and not given_back(rig)
    if "max_running_per_key" in setting:
        order = started(worker)
        assert all([name for name in order if name in jobs[key::100]] == jobs[key::100] for key in range(100))


def test_rule_2_only_the_most_urgent_topic_is_received_ahead_and_no_other_starves(start):
    rig = start(topics=["jobs", "bulk"])
    rig.put(*numbered("bulk", 300), topic="bulk")
    rig.relay.fault = lambda request: feed(rig) if request.verb == "receive" else None
    worker = rig.worker(topics=["jobs", "bulk"], concurrency=2)

    def asked(topic):
        return [int(each.query["max"]) for each in rig.relay.requests("receive") if each.query["topic"] == topic]
    worker.wait_until("receives ahead", lambda: max(asked("jobs"), default=0) > 2)
    before = len(asked("bulk"))
    until("the other Topic has more turns", lambda: len(asked("bulk")) >= before + 3)
    rig.relay.heal()
    rig.wait_until_empty("bulk")
    assert max(asked("bulk")) <= 2


def test_rule_4_retried_jobs_never_wait_for_a_slot(start):
    rig, jobs = start(), numbered("retried", 5)
    worker = worker_that_holds(rig, jobs, lambda _: attempt_once(rig, jobs))
    rig.wait_until_empty()
    runs = [event for event in worker.events("start") if event["name"] != "quick"]
    assert sorted((event["name"], event["attempts"]) for event in runs) == [(name, 2) for name in jobs]
    assert {event["id"] for event in runs} <= {receipt[:16] for request in given_back(rig) for receipt in request.receipts}


def test_a_job_that_kills_the_process_is_the_only_dead_letter_among_jobs_received_ahead(start):
    rig, good = start(deliveries=5, message_timeout_ms=3000), numbered("good", 1000)
    jobs = [*good[:2], "bad die", *good[2:]]
    worker = worker_that_holds(rig, jobs[:10], lambda _: rig.put(*jobs), concurrency=8)

    def supervise():
        nonlocal worker
        if worker.process.poll() is not None:
            worker = rig.worker()
        return rig.total("depth") == 0
    until("every job is over", supervise)
    assert list(rig.dead_letters(1)) == ["bad"]
    assert {name for each in rig.drivers for name in each.count("done")} - {"quick"} == set(good)


def test_rule_6_a_held_job_never_starts_on_a_lease_that_may_be_gone(start):
    rig = start(message_timeout_ms=3000)
    worker = worker_that_holds(rig, ["frozen freeze go", *HELD])
    until("the process has stopped", lambda: "(stopped)" in worker.proc("status"))
    until("another worker has done its jobs", lambda: finish_what_waits(rig) or rig.total("depth") == 0)
    rig.release()
    worker.process.send_signal(signal.SIGCONT)
    rig.put("afterwards")
    worker.wait_for("done", name="afterwards")
    assert started(worker) == ["frozen", "afterwards"]


@pytest.mark.parametrize("concurrency, most", [(1, 1), (8, 3)])
def test_rule_1_large_jobs_arrive_three_at_a_time_but_only_for_free_slots(start, concurrency, most):
    rig = start()
    large = numbered("large", 9)
    rig.put(*(name.ljust((1 << 20) + 1) for name in large))
    gather = rig.relay.gathering("receive", most)

    def overlap(request):
        if request.verb == "receive":
            if request.query["wait"] == "0":
                gather(request)
            time.sleep(0.2)  # One receive too many would arrive meanwhile.
    rig.relay.fault = overlap
    worker = rig.worker(concurrency=concurrency)
    done = worker.wait_for("done", len(large))
    assert {event["name"]: event["attempts"] for event in done} == once_each(large)
    assert concurrency > 1 or [event["name"] for event in done] == large
    receives = [each for each in rig.relay.requests("receive") if each.status == 200]
    assert max(sum(other.began <= each.began < other.ended for other in receives) for each in receives) == most
