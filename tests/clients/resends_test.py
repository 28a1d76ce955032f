"""Request IDs let a Topic's home recognise a retry, so that it stores the jobs once."""
import re, time

import pytest

from tests.clients.drivers import CLIENT_KINDS
from tests.clients.relay import LOSE_RESPONSE
from tests.clients.rig import numbered
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(4)

TOPICS = '[[topics]]\nname = "jobs"\nhome = 1\nunique_seconds = "1h"\nchannels = ["workers"]\n'


@pytest.fixture
def rig(start, workspace):
    return start(topics=(), topics_file=workspace.file("topics.toml", TOPICS))


def request_id(request):
    return request.headers["X-RustQueue-Request-Id"]


def tries_of(rig, request):
    return [each for each in rig.relay.log if request_id(each) == request_id(request)]


@pytest.mark.parametrize("language", CLIENT_KINDS)
def test_rule_10_a_resend_after_a_lost_response_stores_each_job_once(rig):
    rig.relay.fault = lambda request: time.sleep(0.02) or (LOSE_RESPONSE if len(tries_of(rig, request)) == 1 else None)
    producer, bodies = rig.producer(), numbered("shared", 40)
    stored = {producer.value("publish", bodies=[b"same"]): "same" for _ in range(2)}
    stored |= dict(zip(producer.value("publish_many", bodies=[b"a", b"b"], delay=600), "ab"))
    results = producer.value("publish_at_once", jobs=[{"topic": "jobs", "body": body} for body in bodies])
    stored |= {each["value"]: body for each, body in zip(results, bodies)}
    for options in ({"unique_id": "new"}, {"unique_id": "replacing", "replace": True}):
        named = producer.call("publish", bodies=[b"named"], **options)
        assert named["duplicates"] == [], "its own first try doesn't make a job a duplicate"
        stored[named["value"]] = "named"
    assert len(stored) == 46 and rig.waiting() == stored and rig.total("message_count") == 46

    for request in rig.relay.log:
        assert [(each.query, each.body) for each in tries_of(rig, request)] == [(request.query, request.body)] * 2
        assert re.fullmatch(r"[\w-]{16,64}", request_id(request), re.ASCII) and request.headers["User-Agent"].startswith("rustqueue-")


def test_rule_10_a_resend_is_recognised_after_a_crash(rig):
    rig.relay.fault = lambda request: LOSE_RESPONSE
    producer = rig.producer()
    producer.send("publish", bodies=[b"once"])
    until("it is stored", lambda: rig.relay.log and rig.relay.log[0].ended)
    rig.broker.kill()
    rig.broker.start().wait_ready()
    rig.relay.heal()
    id = producer.wait_for("result")[0]["value"]
    assert rig.waiting() == {id: "once"}


@pytest.mark.parametrize("language", ["python-asyncio", "typescript", "golang"])  # A Python thread can't cancel its call.
@pytest.mark.parametrize("first", [LOSE_RESPONSE, 429])
def test_rule_15_a_caller_who_gives_up_stays_only_in_a_request_that_may_be_stored(rig, first):
    """Every other caller gives up after half a second. Until then, all tries but the first of each request are refused."""
    rig.relay.fault = lambda request: time.sleep(0.05) or (first if len(tries_of(rig, request)) == 1 else 429)
    producer = rig.producer()
    producer.send("cancel_every_other", bodies=[name.encode() for name in numbered("job", 20)])
    producer.wait_for("cancelled")
    late = set()

    def refuse_a_late_try(request):
        """One try of each request may have been on its way when the callers gave up."""
        if first == 429 and re.search(rb"job-1?[13579](?!\d)", request.body) and request_id(request) not in late:
            late.add(request_id(request))
            return 429
    rig.relay.fault = refuse_a_late_try
    ids = producer.wait_for("result")[0]["value"]
    stored = rig.waiting()
    assert [stored[id] for id in ids] == numbered("job", 20)[::2]
    assert len(set(stored.values())) == len(stored) and (len(stored) == 10) == (first == 429)
