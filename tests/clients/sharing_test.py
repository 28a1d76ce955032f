"""Concurrent publishes share requests, and each caller still gets its own result."""
import base64, time

import pytest

from tests.clients.drivers import CLIENT_KINDS
from tests.clients.relay import HANG, Foreign
from tests.clients.rig import numbered
from tests.support.waiting import until
from tests.support.web import get

pytestmark = [pytest.mark.side_by_side(6), pytest.mark.parametrize("language", CLIENT_KINDS)]


def jobs_of(bodies, topic="jobs", **options):
    return [{"topic": topic, "body": body, **options} for body in bodies]


def stored(rig, topic="jobs"):
    """The waiting jobs by their IDs."""
    messages = get(rig.broker.address, f"/v1/peek?topic={topic}&channel=workers&limit=100")["messages"]
    return {each["id"]: each | {"body": base64.b64decode(each["body_base64"]).decode()} for each in messages}


def slow_down(rig, fault=lambda request: None):
    """Callers then pile up, however slow the machine is."""
    rig.relay.fault = lambda request: time.sleep(0.05) or fault(request)


def test_rule_15_each_caller_of_a_shared_request_gets_its_own_id_and_key(start):
    rig = start()
    slow_down(rig)
    jobs = [*jobs_of(numbered("plain", 45)), *jobs_of(["later"], delay=600),
            *({"topic": "jobs", "body": body, "key": "é " + body} for body in numbered("keyed", 45))]
    results = rig.producer().value("publish_at_once", jobs=jobs)
    found = stored(rig)
    assert [(found[each["value"]]["body"], found[each["value"]].get("key")) for each in results] == [
        (job["body"], job.get("key")) for job in jobs]
    assert [each["body"] for each in found.values() if each["state"] == "deferred"] == ["later"]
    assert len(rig.relay.log) < len(jobs) / 2
    assert not [each for each in rig.relay.log if b"plain" in each.body and b"keyed" in each.body]


def test_rule_15_only_a_shared_request_asks_the_proxy_not_to_wait(start):
    rig = start()
    slow_down(rig)
    producer = rig.producer()
    producer.value("publish_at_once", jobs=jobs_of(["shared"] * 40))
    producer.value("publish", bodies=[b"single"])
    producer.value("publish_many", bodies=[b"batch"] * 2)
    asked = {(each.body.count(b"shared") > 1, each.headers["Prefer"]) for each in rig.relay.log}
    assert asked == {(True, "wait=0"), (False, None)}


def test_rule_15_a_bad_job_fails_alone(start):
    rig = start(max_message_bytes=1000)
    slow_down(rig)
    bodies = [*numbered("good", 20), "x" * 1001, "", *numbered("fine", 20)]
    results = rig.producer().value("publish_at_once", jobs=jobs_of(bodies))
    assert [(index, each["status"]) for index, each in enumerate(results) if "error" in each] == [(20, 413), (21, 400)]
    assert {each["value"]: body for each, body in zip(results, bodies, strict=True) if "error" not in each} == {
        id: each["body"] for id, each in stored(rig).items()}


def test_rule_15_a_request_fits_the_default_limit_of_nginx(start):
    rig = start()
    slow_down(rig, lambda request: Foreign(413) if len(request.body) > 1 << 20 else None)
    producer = rig.producer()
    assert len(producer.value("publish_many", bodies=[b"x" * 200] * 6000)) == 6000
    assert all("error" not in each for each in producer.value("publish_at_once", jobs=jobs_of(["x" * (1 << 16)] * 64)))
    assert {each.status for each in rig.relay.log} == {200}
    assert "client_max_body_size" in producer.call("publish", bodies=[b"x" * (2 << 20)])["error"]


def test_rule_15_a_silent_topic_delays_no_other_and_every_caller_keeps_its_deadline(start):
    rig = start()
    rig.relay.fault = lambda request: HANG if request.query["topic"] == "silent" else None
    began = time.monotonic()
    results = rig.producer(patience=4).value("publish_at_once", jobs=jobs_of(["x"] * 300, "silent") + jobs_of(["y"] * 20))
    assert ["error" in each for each in results] == [True] * 300 + [False] * 20
    assert 3 < time.monotonic() - began < 20
    until("its requests are aborted", lambda: all(each.ended for each in rig.relay.log))


def test_rule_15_a_slow_request_stops_counting_as_open(start):
    rig = start()

    def refuse_after_the_others(request):
        if b"stuck" in request.body:
            until("the small ones are stored", lambda: rig.total("depth") == 5, 10)
            return 403
    rig.relay.fault = refuse_after_the_others
    # The first two fill a request each. The small ones must not wait for them.
    results = rig.producer(patience=8).value("publish_at_once", jobs=jobs_of(["stuck".ljust(1 << 20)] * 2 + ["small"] * 5), callers=3)
    assert [each.get("status") for each in results] == [403] * 2 + [None] * 5


def test_rule_15_an_idle_client_lets_its_process_end(start):
    rig = start(proxy=False)
    producer = rig.producer()
    producer.value("publish_at_once", jobs=jobs_of(numbered("job", 50)))
    producer.process.stdin.close()
    assert producer.wait(4) == 0


def test_rule_16_a_batch_has_a_delay_and_a_key_for_each_job(start):
    rig = start()
    ids = rig.producer().value("publish_many", bodies=[b"a", b"b"], keys=["one", "two"], delay=600)
    assert [(stored(rig)[id]["key"], stored(rig)[id]["state"]) for id in ids] == [("one", "deferred"), ("two", "deferred")]


def test_rule_17_status_follows_a_job_through_the_proxy(start):
    rig = start(2)
    rig.create("jobs", "audit")
    producer = rig.producer()
    ids = {body: producer.value("publish", bodies=[body.encode()]) for body in ("done", "running await never", "failed permanent")}
    ids |= {body: producer.value("publish", bodies=[b"x"], delay=600) for body in ("later", "cancelled")}
    producer.value("cancel", id=ids["cancelled"], channel="workers")
    rig.worker()

    def states():
        return [producer.value("status", id=id, channel="workers")["workers"] for id in ids.values()]
    until("each job has its state", lambda: states() == ["finished", "in_flight", "dead_letter", "deferred", "cancelled"])
    assert producer.value("status", id=ids["done"]) == {"workers": "finished", "audit": "waiting"}
    assert producer.value("status", id=f"{int(ids['done'], 16) + 1000:016x}") == {}


@pytest.mark.parametrize("stuck", [HANG, 429], ids=["hung", "full"])
def test_rule_15_any_number_of_stuck_topics_delays_no_other(start, stuck):
    """A delayed publish goes alone, so these Topics want 300 requests. The last Topic's calls begin when that many wait."""
    rig = start(proxy=False)
    rig.relay.fault = lambda request: None if request.query["topic"] == "jobs" else stuck
    jobs = [job for topic in numbered("stuck", 10) for job in jobs_of(["x"] * 30, topic, delay=1)] + jobs_of(["y"] * 20, delay=1)
    results = rig.producer(patience=12).value("publish_at_once", jobs=jobs)
    assert ["error" in each for each in results] == [True] * 300 + [False] * 20
    began = min(each.began for each in rig.relay.log)
    assert max(each.ended for each in rig.relay.log if each.status == 200) < began + 11, "they waited until the others gave up"
    assert len({each.headers["X-RustQueue-Request-Id"] for each in rig.relay.log if each.began < began + 2}) <= 256 + 2 * 10 + 20
