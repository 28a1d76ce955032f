"""Jobs that the caller names. tests/upgrade/libraries_test.py has what an older server makes of them."""
import time

import pytest

from tests.clients.drivers import CLIENT_KINDS, UNAWAITED
from tests.clients.relay import CUT
from tests.clients.rig import numbered
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(4)

TOPICS = '[[topics]]\nname = "jobs"\nhome = 2\nunique_seconds = "1h"\nchannels = ["workers"]\n'
every_client = pytest.mark.parametrize("language", CLIENT_KINDS)


@pytest.fixture
def rig(start, workspace):
    """The proxy has to find the home, which isn't the first Broker."""
    rig = start(2, topics=(), topics_file=workspace.file("topics.toml", TOPICS))
    rig.broker = rig.brokers[1]
    return rig


def job(body, **options):
    return {"topic": "jobs", "body": body, **options}


@every_client
def test_rule_19_a_repeat_returns_the_first_id_and_is_flagged(rig):
    producer = rig.producer()
    first = producer.call("publish_json", value=1, unique_id="order-7", key="acme", delay=600)
    id = first["value"]
    repeat = producer.call("publish", bodies=[b"another body"], unique_id="order-7")
    assert (first["duplicates"], repeat["value"], repeat["duplicates"]) == ([], id, [[0, id]])
    plain = producer.call("publish", bodies=[b"plain"])
    assert plain["duplicates"] == [] and rig.waiting() == {id: "1", plain["value"]: "plain"}
    assert [each.query.get("binary") for each in rig.relay.log] == ["unique", "unique", None]
    assert not [each for each in rig.relay.log if "order-7" in str(each.query)]


@every_client
def test_rule_19_a_batch_flags_earlier_jobs_and_its_own_repeats(rig):
    producer = rig.producer()
    old = producer.value("publish", bodies=[b"old"], unique_id="old")
    bodies = [b"a", b"old again", b"plain", b"a again", b"b"]
    batch = producer.call("publish_many", bodies=bodies, unique_ids=["a", "old", None, "a", "b"])
    a, old_again, plain, a_again, b = batch["value"]
    assert (old_again, a_again, batch["duplicates"]) == (old, a, [[1, old], [3, a]])
    assert rig.waiting() == {old: "old", a: "a", plain: "plain", b: "b"}


def test_rule_19_a_duplicate_has_its_index_in_the_whole_input(rig):
    """The bodies would fill a request exactly if the unique IDs took no room."""
    unique_ids = [f"{number % 7:0128}" for number in range(10)]
    batch = rig.producer().call("publish_many", bodies=[b"x" * ((1 << 18) - 8)] * 10, unique_ids=unique_ids)
    assert batch["duplicates"] == [[index, batch["value"][index - 7]] for index in (7, 8, 9)]
    assert len(rig.relay.log) == 4 and max(len(each.body) for each in rig.relay.log) <= 1 << 20


@every_client
def test_rule_19_concurrent_publishes_share_requests_but_not_with_plain_jobs(rig):
    rig.relay.fault = lambda request: time.sleep(0.05)
    named = [job(name, unique_id=name) for name in numbered("named", 30) * 3]
    results = rig.producer().value("publish_at_once", jobs=named + [job("plain")] * 30)
    stored = rig.waiting()
    assert len(stored) == 60 and [stored[each["value"]] for each in results[:90]] == [each["body"] for each in named]
    assert sorted(stored[each["value"]] for each in results[:90] if not each["duplicates"]) == sorted(numbered("named", 30))
    assert len(rig.relay.log) < 60 and not [each for each in rig.relay.log if b"named" in each.body and b"plain" in each.body]


@every_client
def test_rule_19_replace_stores_the_new_job_and_cancels_the_old_one(rig):
    producer = rig.producer()
    old = producer.value("publish", bodies=[b"old"], unique_id="reminder", replace=True)
    new = producer.call("publish_json", value=2, unique_id="reminder", replace=True, delay=600)
    assert new["duplicates"] == [] and rig.waiting() == {new["value"]: "2"}
    assert producer.value("status", id=old) == {"workers": "cancelled"}
    assert producer.value("status", unique_id="reminder") == {"workers": "deferred"}


@pytest.mark.parametrize("language", UNAWAITED)
def test_rule_19_replacements_that_are_not_awaited_keep_their_order(rig):
    """The first request is lost, and their other options differ."""
    rig.relay.mistreat("mpub", CUT)
    options = [{}, {"delay": 600}, {"key": "a"}, {"key": "b", "delay": 600}] * 5
    jobs = [job(str(number), unique_id="draft", replace=True, **each) for number, each in enumerate(options)]
    ids = [each["value"] for each in rig.producer().value("publish_at_once", jobs=jobs)]
    assert ids == sorted(set(ids)) and rig.waiting() == {ids[-1]: "19"}


@pytest.mark.parametrize("language", UNAWAITED)
def test_rule_19_a_key_keeps_its_order_with_and_without_unique_ids(rig):
    rig.relay.mistreat("mpub", CUT)
    names = numbered("job", 60)
    jobs = [job(name, key="acme", **({"unique_id": name, "replace": index % 6 == 5} if index % 2 else {})) for index, name in enumerate(names)]
    rig.producer().value("publish_at_once", jobs=jobs)
    assert list(rig.waiting().values()) == names


@every_client
def test_rule_19_a_job_is_looked_up_and_cancelled_by_its_unique_id(rig):
    producer = rig.producer()
    first = producer.value("publish", bodies=[b"first"], unique_id="reminder", delay=600)
    assert producer.value("status", unique_id="reminder", channel="workers") == {"workers": "deferred"}
    assert (producer.value("status", unique_id="other"), producer.value("cancel", unique_id="other")) == ({}, "unknown")
    assert producer.call("status", unique_id="reminder", channel="nobody")["code"] == "CHANNEL_NOT_FOUND"

    assert producer.value("cancel", unique_id="reminder", channel="workers") == "cancelled"
    assert producer.value("publish", bodies=[b"still taken"], unique_id="reminder") == first
    assert producer.value("cancel", unique_id="reminder") == "finished"
    second = producer.value("publish", bodies=[b"second"], unique_id="reminder")
    assert rig.waiting() == {second: "second"}


def test_rule_19_a_unique_id_stays_text(rig):
    producer = rig.producer()
    names = ["a b", "a+b", "a%20b", " a b", "\"O'Brien\"", "é", "e\u0301", "🚚", "<b>&amp;</b>", "a,b&id=1#?", "é" * 64]
    ids = producer.value("publish_many", bodies=[name.encode() for name in names], unique_ids=names)
    for index, name in enumerate(names):
        assert list(rig.waiting()) == ids[index:]
        assert producer.value("status", unique_id=name) == {"workers": "waiting"}
        assert producer.value("cancel", unique_id=name) == "cancelled"


def test_rule_19_a_topic_without_unique_seconds_refuses_only_the_named_jobs(start):
    rig = start()
    rig.relay.fault = lambda request: time.sleep(0.05)
    producer = rig.producer()
    jobs = [job(str(number), key="acme", **({"unique_id": str(number)} if number % 2 else {})) for number in range(10)]
    results = producer.value("publish_at_once", jobs=jobs)
    assert sorted(rig.waiting().values()) == list("02468")
    for refused in (*results[1::2], producer.call("cancel", unique_id="1"), producer.call("status", unique_id="1")):
        assert (refused["status"], refused["code"]) == (409, "E_NO_UNIQUE_IDS") and "unique_seconds" in refused["error"]


@every_client
def test_rule_19_a_broker_whose_unique_ids_are_full_refuses_only_new_ones_until_there_is_room(start, workspace):
    topics = workspace.file("topics.toml", TOPICS.replace("home = 2", "home = 1"))
    rig = start(topics=(), topics_file=topics, config={"limits": {"node_unique_bytes": 64}})
    producer = rig.producer()
    first = producer.value("publish", bodies=[b"first"], unique_id="first")
    refused = rig.producer(patience=5).call("publish", bodies=[b"refused"], unique_id="refused")
    assert (refused["status"], refused["code"]) == (429, "E_THROTTLED") and "limits.node_unique_bytes" in refused["error"]
    assert producer.call("publish", bodies=[b"again"], unique_id="first")["duplicates"] == [[0, first]]
    producer.value("publish", bodies=[b"plain"])

    rig.relay.log.clear()
    patient = rig.producer()
    patient.send("publish", bodies=[b"second"], unique_id="second")
    until("it is refused", lambda: any(each.status == 429 for each in rig.relay.log))
    assert producer.value("cancel", unique_id="first") == "cancelled"
    assert patient.wait_for("result")[0]["duplicates"] == [] and sorted(rig.waiting().values()) == ["plain", "second"]


def test_rule_19_a_bad_unique_id_says_what_to_fix(rig, language):
    mistakes = [("publish", {"unique_id": "é" * 65}, "1 to 128 bytes"), ("publish_many", {"unique_ids": ["x" * 300]}, "1 to 128 bytes"),
                ("cancel", {"unique_id": ""}, "1 to 128 bytes"), ("publish", {"replace": True}, "eplace needs a "),
                ("publish_many", {"unique_id": "one for all"}, "nique"), ("publish_many", {"unique_ids": ["a"], "replace": True}, "eplace")]
    if language != "golang":  # There, an empty string means none, and the compiler checks the rest.
        mistakes += [("publish", {"unique_id": ""}, "1 to 128 bytes"), ("publish", {"unique_id": "\ud83d"}, "surrogate"),
                     ("publish", {"unique_id": 1.5}, "a safe integer or a bigint, not 1.5" if language == "typescript" else "must be a string")]
    for op, arguments, advice in mistakes:
        producer = rig.producer()
        producer.send(op, bodies=[b"x"], **arguments)
        assert advice in producer.fatal()
    assert not rig.relay.log

    rig.relay.fault = lambda request: time.sleep(0.05)
    names = ["first", "second", "line\nbreak", "last"]
    results = rig.producer().value("publish_at_once", jobs=[job(name, unique_id=name) for name in names])
    assert results[2]["status"] == 400 and "unique_id must be 1 to 128 bytes of UTF-8 without control" in results[2]["error"]
    assert sorted(rig.waiting().values()) == ["first", "last", "second"]
