"""A library lists, retries and discards dead letters through the proxy, and shows a job's details."""
import json, signal, time
from collections.abc import Callable
from typing import Any

import pytest

from tests.clients.drivers import CLIENT_KINDS, Driver
from tests.clients.relay import LOSE_RESPONSE
from tests.clients.rig import NAMES, Rig, numbered, once_each
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(4)

type Start = Callable[..., Rig]
EVERY_CLIENT = pytest.mark.parametrize("language", CLIENT_KINDS)
LETTERS = "jobs.workers.DLQ"


def page(producer: Driver, **options: Any) -> Any:
    return producer.value("typed_failed", channel="workers", **options)


def pages(producer: Driver, after: str | None = None, **options: Any) -> list[Any]:
    found = [page(producer, after=after, **options)]
    while found[-1]["next"]:
        found.append(page(producer, after=found[-1]["next"], **options))
    return found


def bodies(found: list[Any]) -> list[str]:
    return [job["body"] for each in found for job in each["jobs"]]


def change(producer: Driver, verb: str, *ids: str, **options: Any) -> Any:
    return producer.value("typed_" + verb, channel="workers", value=ids, **options)


def fail(rig: Rig, *jobs: str) -> tuple[str, ...]:
    """Spreads the jobs over the Brokers, and rejects them all."""
    for start in range(0, len(jobs), 30_000):
        rig.put(*jobs[start:start + 30_000])
    for broker in rig.brokers:
        while batch := broker.post(f"/v1/receive{NAMES}&max=100&wait=0", want=None)[1]:
            broker.post(f"/v1/reject{NAMES}&receipts=" + ",".join(job["receipt"] for job in json.loads(batch)["messages"]), b"hopeless")
    rig.wait_until_empty()
    return jobs


@EVERY_CLIENT
def test_rule_22_pages_show_each_dead_letter_once_and_the_oldest_first(start: Start) -> None:
    rig = start(3)
    producer = rig.producer()
    assert page(producer) == {"jobs": [], "next": None, "total": 0, "partial": False, "missing": []}
    jobs = fail(rig, *numbered("early", 20)) + fail(rig, *numbered("late", 2))
    found = pages(producer, limit=4)
    assert sorted(bodies(found)) == sorted(jobs) and [len(each["jobs"]) for each in found] == [4] * 5 + [2]
    assert {(each["total"], each["partial"]) for each in found} == {(22, False)}
    listed = [job for each in found for job in each["jobs"]]
    assert [job["failed_at"] for job in listed] == sorted(job["failed_at"] for job in listed)
    assert {(job["attempts"], job["cause"], job["error"], job["data"]) for job in listed} == {(1, "rejected", "hopeless", None)}
    assert abs(listed[0]["failed_at"] - time.time()) < 600

    mistakes = [({"channel": "wrokers"}, "CHANNEL_NOT_FOUND"), ({"channel": "workers", "topic": "jbos"}, "TOPIC_NOT_FOUND"),
                ({"channel": "workers", "limit": 1001}, "1 to 1000"), ({"channel": "workers", "after": "7"}, "an earlier page")]
    assert [words for options, words in mistakes if words not in producer.call("typed_failed", **options)["error"]] == []


@EVERY_CLIENT
def test_rule_22_chosen_jobs_are_retried_or_discarded_by_their_ids(start: Start) -> None:
    rig = start(3)
    rig.create("jobs", "audit")
    fail(rig, *numbered("job", 9))
    producer = rig.producer()
    ids = {job["body"]: job["id"] for job in page(producer)["jobs"]}
    retried, discarded = ["job-0", "job-4", "job-8"], ["job-1", "job-5"]
    assert change(producer, "retry", *(ids[name] for name in retried * 2)) == 3
    assert change(producer, "discard", *(ids[name] for name in discarded + retried)) == 2
    assert change(producer, "retry", *(ids[name] for name in retried + discarded), "0009000000000001") == change(producer, "retry") == 0
    assert sorted(bodies(pages(producer))) == ["job-2", "job-3", "job-6", "job-7"]
    assert "16 lowercase" in producer.call("typed_discard", channel="workers", value=[""])["error"]
    worker = rig.worker()
    rig.wait_until_empty()
    assert worker.count("start") == once_each(retried) and sum(rig.depths("jobs", "audit")) == 9


def test_rule_22_a_resend_does_not_retry_a_job_that_has_failed_again(start: Start) -> None:
    rig = start()
    producer, worker = rig.producer(), rig.worker()
    id = producer.value("publish", bodies=[b"job permanent"], key="customer-7")
    first = rig.dead_letters(1)["job"]["id"]

    def lose_the_first_response(request: Any) -> str | None:
        if request.verb != "retry":
            return None
        if len(rig.relay.requests("retry")) == 1:
            return LOSE_RESPONSE
        until("it has failed again", lambda: rig.dead_letters(1)["job"]["id"] != first)
        return None
    rig.relay.fault = lose_the_first_response
    change(producer, "retry", id)
    rig.wait_until_empty()
    assert len(rig.relay.requests("retry")) == 2 and worker.count("start") == {"job": 2}
    [job] = page(producer)["jobs"]
    assert (job["id"], job["key"]) == (id, "customer-7") and job["dead_letter_id"] != first


def test_rule_22_a_list_says_when_a_broker_is_missing_and_catches_up_later(start: Start) -> None:
    rig = start(3)
    jobs = fail(rig, *numbered("job", 12))
    producer, impatient = rig.producer(), rig.producer(patience=2)
    ids = {job["body"]: job["id"] for job in page(producer)["jobs"]}
    rig.broker.kill()
    first = page(producer, limit=3)
    assert (first["partial"], first["total"], len(first["missing"]), len(first["jobs"])) == (True, 8, 1, 3)
    until("discovery has dropped it", lambda: "not listed by discovery" in page(producer)["missing"][0])
    assert impatient.call("typed_retry", channel="workers", value=[ids["job-0"]])["status"] == 503
    assert change(producer, "discard", first["jobs"][0]["id"]) == 1

    rig.broker.start().wait_ready()
    until("it is back", lambda: not page(producer)["partial"])
    assert sorted(bodies([first, *pages(producer, first["next"], limit=3)])) == sorted(jobs)


@pytest.mark.parametrize("language", ["golang"])  # The proxy does this.
def test_rule_22_a_broker_that_hangs_makes_the_list_partial(start: Start) -> None:
    rig = start(2)
    fail(rig, "on-first", "on-second")
    rig.broker.process.send_signal(signal.SIGSTOP)
    found = page(rig.producer())
    rig.broker.process.send_signal(signal.SIGCONT)
    assert found["partial"] and bodies([found]) == ["on-second"]


@pytest.mark.parametrize("language", ["golang"])
def test_rule_22_large_bodies_are_cut_and_make_pages_short(start: Start) -> None:
    rig = start(3)
    jobs = rig.put(*(name.ljust((1 << 20) + 1) for name in numbered("job", 15, "permanent")))
    rig.worker()
    rig.wait_until_empty()
    found = pages(rig.producer())
    assert sorted(body.strip() for body in bodies(found)) == sorted(job.strip() for job in jobs)
    assert max(len(each["jobs"]) for each in found) == 4 and found[0]["jobs"][0]["size"] == (1 << 20) + 1


def test_rule_22_via_names_a_channel_of_the_dead_letter_topic(start: Start) -> None:
    rig = start(2)
    rig.create(LETTERS, "support", "archive")
    fail(rig, "a", "b")
    producer = rig.producer()
    assert producer.call("typed_failed", channel="workers")["code"] == "E_VIA_REQUIRED"
    assert change(producer, "discard", *(job["id"] for job in page(producer, via="support")["jobs"]), via="support") == 2
    assert [page(producer, via=via)["total"] for via in ("support", "archive")] == [0, 2]


@pytest.mark.parametrize("count", [3000, pytest.param(100_000, marks=pytest.mark.gate)])
def test_rule_22_many_dead_letters_take_bounded_memory_and_chosen_ones_run_once(start: Start, count: int, language: str) -> None:
    rig = start(3)
    jobs = fail(rig, *(f"job-{number} ok {'x' * 1000} {number}" for number in range(count)))
    producer = rig.producer({"NODE_OPTIONS": "--max-semi-space-size=4 --max-old-space-size=48"})  # Otherwise garbage would count.
    page(producer, limit=1000)
    before, began = producer.peak_bytes(), time.monotonic()
    assert producer.value("typed_sweep", channel="workers", value="7") == [count, count // 10]
    grown = producer.peak_bytes() - before
    print(f"{language}: {count} in {time.monotonic() - began:.1f} s, {before >> 20} + {grown >> 20} MiB, proxy {rig.proxy.peak_bytes() >> 20} MiB")
    assert grown < 96 << 20, "the bodies alone have 97 MiB at the full size"
    worker = rig.worker()
    rig.wait_until_empty()
    assert worker.count("start") == once_each(jobs[7::10]) and page(producer)["total"] == count - count // 10


@EVERY_CLIENT
@pytest.mark.parametrize("admin", [True, False], ids=["admin", "stranger"])
def test_rule_17_details_have_attempts_the_due_time_and_for_an_admin_the_error(start: Start, admin: bool) -> None:
    rig = start(admin_token="secret")
    producer = rig.producer(token="secret" if admin else "")
    later, failed = (producer.value("publish", bodies=[body]) for body in (b"later retry 600", b"failed permanent"))
    rig.worker()

    def details(id: str) -> Any:
        return producer.value("typed_details", id=id, channel="workers")
    until("both have failed", lambda: [details(id)["state"] for id in (later, failed)] == ["deferred", "dead_letter"])
    found = details(later)
    assert (found["id"], found["attempts"], found["error"]) == (later, 1, None)
    assert 599 < found["due_at"] - found["published_at"] < 700 and abs(found["published_at"] - time.time()) < 100
    error = "the job is hopeless" if admin else None
    assert [details(failed)[key] for key in ("attempts", "due_at", "error")] == [1, None, error]
    assert [job["error"] for job in page(producer)["jobs"]] == [error]
    assert details(f"{int(later, 16) + 1000:016x}") is None


def test_rule_17_details_do_without_the_right_to_list_dead_letters(start: Start) -> None:
    rig = start()
    fail(rig, "job")
    rig.relay.mistreat("list", 403)
    found = rig.producer().value("typed_details", id=rig.dead_letters(1)["job"]["first_id"], channel="workers")
    assert (found["state"], found["error"], len(rig.relay.requests("list"))) == ("dead_letter", None, 1)
