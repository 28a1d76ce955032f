"""A job that kills its worker must not take other jobs with it."""
import json, time

import pytest

from tests.clients.rig import NAMES, names, numbered, once_each
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(6)


def given_back(rig):
    return [each for each in rig.relay.requests("requeue") if each.query.get("attempt") == "false"]


def attempt_once(rig, jobs):
    """Publishes jobs whose next delivery is their second."""
    rig.put(*jobs)
    left = len(jobs)
    while left:
        messages = json.loads(rig.broker.post(f"/v1/receive{NAMES}&max=100&wait=1000")[1])["messages"]
        assert rig.broker.post(f"/v1/requeue{NAMES}&receipts=" + ",".join(each["receipt"] for each in messages))[0] == 200
        left -= len(messages)
    return jobs


def test_rule_4_a_job_that_kills_the_process_is_the_only_dead_letter(start):
    rig = start(proxy=False, deliveries=2, message_timeout_ms=6000)
    # A slow report would be lost in the crash, unless the worker waits for it.
    rig.relay.fault = lambda request: time.sleep(0.2) if request.verb in ("finish", "requeue") else None
    good = numbered("good", 12)
    rig.put(*good[:5], "bad die", *good[5:])
    for _ in range(2):
        assert rig.worker(size=100, concurrency=1).wait() != 0
    rig.worker(size=100, concurrency=1)
    rig.wait_until_empty()
    assert list(rig.dead_letters(1)) == ["bad"]
    retries = [event["name"] for worker in rig.drivers for event in worker.events("done") if event["attempts"] == 2]
    assert sorted(retries) == sorted(names(good))


def test_a_job_that_kills_the_process_is_the_only_dead_letter_with_the_default_concurrency(start):
    rig = start(deliveries=4, message_timeout_ms=3000)
    good = numbered("good", 1000, "sleep 0.02")
    rig.put(*good[:500], "bad die", *good[500:])
    worker = rig.worker(url="http://" + rig.proxy.address)

    def supervise():
        nonlocal worker
        if worker.process.poll() is not None:
            worker = rig.worker(url="http://" + rig.proxy.address)
        return rig.total("depth") == 0
    until("every job is over", supervise)
    assert list(rig.dead_letters(1)) == ["bad"]
    assert {name for each in rig.drivers for name in each.count("done")} == set(names(good))


def test_rule_4_surplus_retries_are_given_back_once_and_then_batches_resume(start):
    rig = start(proxy=False)
    retried = attempt_once(rig, numbered("retried", 30, "await go"))
    worker = rig.worker(size=100, concurrency=3)
    worker.wait_for("start", 3)
    assert rig.total("in_flight_count") == 3
    rig.release()
    rig.wait_until_empty()
    assert worker.count("start") == once_each(retried) and {event["attempts"] for event in worker.events("start")} == {2}
    assert sum(len(each.receipts) for each in given_back(rig)) == 27

    rig.put(*numbered("fresh", 50))
    assert max(event["batch"] for event in worker.wait_for("start", 80)) >= 47


def test_rule_4_a_give_back_that_keeps_failing_does_not_stall_the_worker(start):
    rig = start(proxy=False)
    attempt_once(rig, numbered("retried", 3))
    rig.relay.fault = lambda request: 503 if request.verb == "requeue" else None
    worker = rig.worker(size=100, concurrency=1)
    worker.wait_for("done")
    rig.put(*numbered("fresh", 5))
    worker.wait_for("done", 6)
    rig.relay.heal()
    until("the others run too", lambda: len(worker.events("done")) == 8)
