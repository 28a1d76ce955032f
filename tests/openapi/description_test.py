"""The OpenAPI description against the code's tables, the HTTP reference, and what a real Broker responds."""
import hashlib, re, uuid

import pytest
from openapi_spec_validator import validate

from tests.openapi.description import DESCRIPTION, OPERATIONS, Judge, faults
from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import exchange

TOKENS = {name: name + "-secret" for name in ("admin", "publish", "registry", "console")}
TOPICS = ('[[topics]]\nname = "orders"\nmax_backlog_bytes = "1GiB"\nkeep_finished_seconds = 600\n'
          '[[topics]]\nname = "ordered"\nhome = 1\nchannels = [{ name = "c", max_running_per_key = 1 }]\n')
NAMED = '[[topics]]\nname = "named"\nhome = 1\nunique_seconds = 60\nschedule = "0 0 29 2 * Asia/Tokyo"\nchannels = ["c"]\n'
ORDERS, BILLING = {"topic": "orders"}, {"topic": "orders", "channel": "billing"}
UPGRADE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
           "Sec-WebSocket-Key": "MDEyMzQ1Njc4OWFiY2RlZg==", "Sec-WebSocket-Protocol": "rustqueue.live.v1"}


def rows_of(page):
    return re.findall(r"^\| `([A-Z]+) (/[^`]*)` \| ([a-z ]+) \|", (ROOT / page).read_text(), re.M)


def test_it_is_valid_openapi():
    validate(DESCRIPTION)


def test_it_has_every_public_route_of_the_code():
    """A route with an argument in its path is compared by its prefix, as the code has no table of its methods."""
    source = (ROOT / "core/broker/http/http_routes.cc").read_text()
    actual = {(method, path) for path, method in re.findall(r'\{"(/[^"]*)", "([A-Z]+)", Route::', source)}
    actual |= {("", prefix) for prefix in re.findall(r'k\w+Prefix = "(/[^"]*)"', source)}
    internal = [(method, path) for method, path, _ in rows_of("docs/contributing/internal-api.md")]
    listed = [(each["method"], each["path"]) for each in OPERATIONS.values()] + internal
    assert {("", path.split("{")[0]) if "{" in path else (method, path) for method, path in listed} == actual
    assert len(set(listed)) == len(listed)


@pytest.mark.parametrize("table, schema", [
    ("ChannelCounts", "ChannelStatistics"), ("TopicFigures|TopicCounts", "TopicStatistics"), ("DeclaredFigures", "Declaration"),
    ("Statistics", "Statistics"), ("Rewound", "Rewound"), ("DrainState", "Drain"), ("Holding", "Holding"),
    ("Whereabouts", "Whereabouts"), ("Fate", "Fate"), ("FailedPage", "FailedPage"), ("FailedJob", "FailedJob"),
    ("FailedChange", "FailedChange")])
def test_it_has_the_keys_of_each_table_of_fields(table, schema):
    """Many keys appear only in trouble, which a test of responses does not reach."""
    source = "".join((ROOT / "core/wire" / name).read_text() for name in ("tables.cc", "whereabouts.cc", "failed_jobs.cc"))
    keys = set(re.findall(r'field<&(?:%s)::\w+>\("(\w+)"' % table, source))
    if re.search("policy_fields<&(?:%s)::" % table, source):
        keys |= {"delivery_mode", "message_ttl_seconds"}
    assert set(DESCRIPTION["components"]["schemas"][schema]["properties"]) == keys


@pytest.fixture
def broker(workspace):
    security = {name + "_token_file": workspace.file(name + ".token", token) for name, token in TOKENS.items()}
    return workspace.broker({"security": security, "websocket": {"enabled": True}, "metrics": {"latency_quantiles": [0.5]},
                             "queue": {"topics_file": workspace.file("topics.toml", TOPICS + NAMED), "http_consumers": True}}).wait_ready()


def use_topics(call):
    call("createTopic", topic="trial")
    call("createChannel", topic="trial", channel="c")
    tail = call("getStatistics")["tail"]
    for kind, names in (("Channel", {"topic": "trial", "channel": "c"}), ("Topic", {"topic": "trial"})):
        call("pause" + kind, **names)
        call("unpause" + kind, **names)
        call("empty" + kind, tail=tail, **names)
        call("delete" + kind, **names)
    assert call("setTopicPolicy", topic="prices", create=True, delivery_mode="TTL_DISCARD", message_ttl_seconds=30)["changed"]
    call("openLiveFeed", want=101, headers=UPGRADE, topic="prices")


def use_a_worker(call):
    jobs = {"topic": "jobs", "channel": "work"}

    def receive():
        call("publish", b"job", topic="jobs")
        assert call("receiveMessage", lease=5000, **jobs) == b"job"
        return dict(jobs, receipt=call.headers_seen["X-RustQueue-Receipt"])
    attributes = {"key": "customer-7", "traceparent": "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"}
    call("publish", b"job", topic="keyed", **attributes)
    call("publishBatch", b"one\ntwo\n", topic="keyed", defer=1000, **attributes)
    call("receiveMessage", want=204, wait=0, **jobs)
    held = receive()
    assert int(call("extendLease", **held)) == 5000
    call("finishMessage", **held)
    assert call("finishMessage", want=410, **held)["message"] == "E_LEASE_OVER"
    call("requeueMessage", b"not now", defer=600_000, **receive())
    call("rejectMessage", b"never", **receive())

    def receive_batch():
        call("publishBatch", b"text\n\xff", topic="jobs")
        messages = call("receiveMessage", max=2, **jobs)["messages"]
        assert (messages[0]["body"], messages[1]["body_base64"]) == ("text", "/w==")
        return dict(jobs, receipts=",".join(message["receipt"] for message in messages))
    held = receive_batch()
    assert call("extendLease", lease=2000, **held)["results"] == [{"status": 200, "lease_ms": 2000}] * 2
    call("finishMessage", **held)
    assert call("rejectMessage", **held)["results"] == [{"status": 410, "reason": "answered"}] * 2
    call("requeueMessage", attempt=False, defer=600_000, **receive_batch())
    receive()


def use_a_blocked_key(call):
    names = {"topic": "ordered", "channel": "c"}
    call("publishBatch", b"bad\nnext", topic="ordered", key="customer-7")
    call("receiveMessage", **names)
    call("requeueMessage", b"HTTP 429", defer=600_000, pause_key=True, receipt=call.headers_seen["X-RustQueue-Receipt"], **names)
    [job] = call("listBlockedKeys", limit=5, **names)["jobs"]
    assert (job["key"], job["waiting"], job["error"]) == ("customer-7", 1, "HTTP 429")
    call("retryBlockingJob", id=job["id"], **names)
    assert call("moveToDeadLetters", id=job["id"], blocking=True, **names)["moved"] == 1


def unique_batch(*unique_ids):
    messages = [b"\0\0" + bytes([len(each)]) + each + b"job" for each in unique_ids]
    return bytes(4) + len(messages).to_bytes(4) + b"".join(len(each).to_bytes(4) + each for each in messages)


def use_unique_ids(call):
    named = {"topic": "named", "unique_id": "reminder-7"}
    first = call("publish", b"job", ids=True, **named)
    assert first["duplicate"] is False and "X-RustQueue-Duplicate" not in call.headers_seen
    assert call("publish", b"again", ids=True, **named) == first | {"duplicate": True}
    assert call.headers_seen["X-RustQueue-Duplicate"] == "true"
    batch = call("publishBatch", unique_batch(b"new", b"reminder-7", b"", b"new"), topic="named", binary="unique")
    assert (batch["duplicates"], batch["ids"][1], batch["ids"][3]) == ([1, 3], first["first_id"], batch["ids"][0])
    call("publish", b"moved", replace=True, **named)
    [last] = call("publishBatch", unique_batch(b"reminder-7"), topic="named", binary="unique", replace=True)["ids"]
    assert call("findMessage", **named)["id"] == last and call.headers_seen["X-RustQueue-Home"] == "1"
    declared = call("getStatistics", topic="named")["topics"][0]["declared"]
    figures = ("time_zone", "unique_seconds", "unique_bytes", "duplicate_messages", "replaced_messages")
    assert [declared[key] for key in figures] == ["Asia/Tokyo", 60, 128, 3, 2]
    assert [(each["id"], each["result"]) for each in call("cancelMessages", **named)["results"]] == [(last, "cancelled")]
    for name in ("publish", "publishBatch"):
        request = {"topic": "named", "ids": True, "X-RustQueue-Request-Id": str(uuid.uuid4())}
        assert call(name, b"retried", **request) == call(name, b"retried", **request)


def use_messages(call, client):
    """Leaves a message in flight, a deferred one, and a consumer."""
    call("createTopic", **ORDERS)
    call("createChannel", **BILLING)
    assert call("publish", b"first", **ORDERS) == b"OK"
    assert call("publish", b"later", defer=600_000, ids=True, **ORDERS)["count"] == 1
    call("publishBatch", b"\0\0\0\1\0\0\0\1x", binary="true", **ORDERS)
    batch = call("publishBatch", b"a\nb\nc", ids=True, **ORDERS)
    client.pub("orders", b"over NSQ")
    client.subscribe("orders", "billing", 1)
    client.fin(client.message()[0])
    client.message()
    assert call("peekMessages", state="in_flight", **BILLING)["messages"][0]["holder"]
    page = call("peekMessages", scope="log", since_ms=1, limit=2, body_bytes=1, **ORDERS, **{"from": 1})
    assert page["next"] and page["messages"][0]["truncated"]
    assert len(call("peekMessages", id=batch["last_id"], **BILLING)["messages"]) == 1
    return batch["first_id"], batch["last_id"]


def use_dead_letters(call, ids):
    for each in ids:
        call("moveToDeadLetters", id=each, **BILLING)
    call("createChannel", topic="orders.billing.DLQ", channel="triage")
    letters = dict(BILLING, via="triage")
    listed = call("listDeadLetters", state="waiting", id=ids[0], since_ms=1, limit=5, body_bytes=9, **letters, **{"from": 1})
    assert listed["messages"][0]["cause"] == "moved"
    assert call("redriveDeadLetter", id=ids[0], **letters)["moved"] == 1
    assert call("findMessage", id=ids[0], **BILLING)["channels"][0]["state"] == "redriven"
    tail = call("getStatistics")["tail"]
    assert call("redriveDeadLetters", tail=tail, limit=10, **letters)["moved"] == 1
    assert call("purgeDeadLetters", tail=tail, with_refused=True, **letters)["purged"] == 0
    first, second, last = (call("publish", b"m", ids=True, **ORDERS)["first_id"] for _ in range(3))
    for each in (first, second):
        call("moveToDeadLetters", id=each, **BILLING)
    results = call("cancelMessages", id=f"{first},{last},0002000000000001", **BILLING)["results"]
    assert [each["result"] for each in results] == ["dead_letter", "cancelled", "unknown"]
    assert call("cancelMessages", want=404, id="0002000000000001", **ORDERS)["results"]
    assert call("redriveChosenDeadLetters", id=f"{second},{last}", **letters)["not_found"] == [last]
    assert call("purgeChosenDeadLetters", id=first, with_refused=True, **letters)["purged"] == 1
    assert call("rewindChannel", since_ms=0, create=True, dry_run=True, **BILLING)["messages"]


def use_failed_jobs(call):
    """The dead-letter Topic has its Channel by now."""
    letters = dict(BILLING, via="triage")
    ids = [call("publish", b"m", ids=True, **ORDERS)["first_id"] for _ in range(2)]
    for each in ids:
        call("moveToDeadLetters", id=each, **BILLING)
    first = call("listFailedJobs", limit=1, **letters)
    [second] = call("listFailedJobs", after=first["next"], **letters)["jobs"]
    assert [first["jobs"][0]["id"], second["id"]] == ids and call("listFailedJobs", id=ids[1], **letters)["jobs"] == [second]
    assert call("retryFailedJobs", id=f"{ids[0]},{second['dead_letter_id']}", **letters) == {"node_id": 1, "count": 1, "not_found": ids[:1]}
    assert [call("discardFailedJobs", id=first["jobs"][0]["dead_letter_id"], **letters)["count"] for _ in range(2)] == [1, 0]
    assert "one Broker" in call("retryFailedJobs", want=400, id=ids[0] + ",0002000000000001", **letters)["detail"]


def use_the_broker(call):
    until("a latency is known", lambda: call("getNsqStatistics", format="json", **BILLING)["topics"][0]["e2e_processing_latency"]["count"])
    call("getNsqStatistics", format="json", include_clients=False, include_mem=False)
    assert call("getStatistics", **BILLING)["topics"][0]["declared"]
    for name in ("lookupTopic", "listChannels"):
        assert call(name, **ORDERS)["channels"] == ["billing"]
    for name in ("getMetrics", "listTopics", "listNodes", "ping", "getHealth", "getInfo", "getDrain", "scrubStorage", "listUsers"):
        call(name)
    for option in ("log_level", "data_path", "snappy", "nsqlookupd_tcp_addresses", "tls_cert"):
        call("getSetting", option=option)
    call("changeSetting", b"debug", option="log_level")
    assert call("setDrain", {"enabled": True, "freeze_deliveries": True})["in_flight_at"]
    call("getHealth", want=503)
    assert call("publish", b"x", want=503, **ORDERS)["message"] == "E_DRAINING"
    call("setDrain", {"enabled": False})


def test_every_operation_and_parameter_works_as_described(broker):
    call = Judge(broker.address, TOKENS)
    use_topics(call)
    use_a_worker(call)
    use_a_blocked_key(call)
    use_unique_ids(call)
    with broker.connect() as client:
        use_dead_letters(call, use_messages(call, client))
        use_failed_jobs(call)
        use_the_broker(call)
    parameters = {"%s %s" % (name, each["name"]) for name, operation in OPERATIONS.items() for each in operation.get("parameters", [])}
    assert {*OPERATIONS, *parameters} - call.succeeded == set()


def test_refusals_are_as_described(broker):
    """Without its arguments, an operation that requires some is refused. Each takes exactly its tokens, in both headers."""
    call = Judge(broker.address, TOKENS)
    for name, operation in OPERATIONS.items():
        required = [each for each in operation.get("parameters", []) if each.get("required") and each["name"] != "format"]
        needs_more = required or "requestBody" in operation or name == "findMessage"  # That takes either of two IDs.
        if name in ("getNsqStatistics", "openLiveFeed"):
            continue
        arguments = {each["name"]: "x" for each in required if each["in"] == "path"}
        assert call(name, want=None, **arguments) in ((400, 413, 415) if needs_more else (200,)), name
        accepted = {token for token, secret in TOKENS.items() if call(name, want=None, headers={"X-RustQueue-Token": secret}, **arguments) != 401}
        assert accepted == set(operation.get("x-tokens", TOKENS)), name


def test_refusals_of_unique_ids_are_as_described(workspace):
    config = {"queue": {"topics_file": workspace.file("topics.toml", NAMED)}, "limits": {"node_unique_bytes": 64}}
    cluster = Cluster(workspace, config, brokers=2).complete()
    home, other, proxy = (Judge(each.address, TOKENS, {"Accept": "application/json"})
                          for each in (*cluster.brokers, cluster.proxy))
    unknown, lookups = {"topic": "named", "unique_id": "unknown"}, ("findMessage", "cancelMessages")
    home("publish", b"job", topic="named", unique_id="the only one")
    assert home("publish", b"job", want=429, **unknown)["subcode"] == "too_many_unique_ids"
    for call in (home, proxy):
        for name, body in (("publish", b"job"), *((name, None) for name in lookups)):
            assert call(name, body, want=409, unique_id="x", **ORDERS)["message"] == "E_NO_UNIQUE_IDS"
        for name in lookups:
            assert call(name, want=404, **unknown)["message"] == "E_MESSAGE_NOT_FOUND"
    for name in lookups:
        assert other(name, want=429, **unknown)["subcode"] == "not_home" and other.headers_seen["X-RustQueue-Home"] == "1"
    cluster.brokers[0].kill()
    for name in lookups:
        assert proxy(name, want=503, **unknown)["message"] == "E_UNRESOLVED"


def test_users_are_as_described(workspace):
    hashes = [f"sha256:{hashlib.sha256(token.encode()).hexdigest()}" for token in TOKENS.values()]
    users = workspace.file("users.toml", f"[[users]]\nname = 'alice'\nadmin = true\ntokens = {hashes}\n")
    call = Judge(workspace.broker({"security": {"users_file": users}}).wait_ready().address, TOKENS)
    assert [bool(token["last_used_at_ms"]) for token in call("listUsers")["users"][0]["tokens"]] == [True, False, False, False]
    assert call("publish", b"x", want=403, **ORDERS)["message"] == "E_FORBIDDEN"


def test_the_proxy_responds_as_described_with_two_brokers_with_one_and_with_none(workspace):
    cluster = Cluster(workspace, {"queue": {"http_consumers": True}}, brokers=2).complete()
    call = Judge(cluster.proxy.address, TOKENS, {"Accept": "application/json"})
    statuses = set()
    for leaving in (None, *cluster.brokers):
        if leaving:
            leaving.stop()
        for name, operation in OPERATIONS.items():
            values = {**BILLING, "id": "0001000000000001", "option": "log_level", "format": "json", "wait": 0,
                      "receipt": "-".join(["0001000000000001"] * 3)}
            arguments = {each["name"]: values[each["name"]] for each in operation.get("parameters", []) if each["name"] in values}
            statuses.add(call(name, b"m" if name.startswith("publish") else None, want=None, **arguments))
    assert statuses >= {200, 409, 502, 503}
    assert cluster.proxy.post("/topic/create?topic=t", want=503)[1].startswith(b"E_NO_BROKER ")


def test_the_judge_notices_a_key_that_is_not_described(broker):
    status, body, headers = exchange(broker.address, "GET", "/info")
    assert not list(faults(OPERATIONS["getInfo"], status, body, headers))
    for changed in (body.replace(b"{", b'{"new":1,', 1), body.replace(b'"node_id":1', b'"node_id":"1"')):
        assert list(faults(OPERATIONS["getInfo"], status, changed, headers))
