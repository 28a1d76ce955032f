"""`rustqueuectl doctor` on each incident. An incident stays while the later ones happen."""
import json, shlex

import pytest

from tests.oncall import incidents
from tests.oncall.output import table
from tests.support.consumer import finish
from tests.support.waiting import until
from tests.support.web import request

pytestmark = pytest.mark.steps


@pytest.fixture(scope="module")
def cluster(shared):
    return incidents.start_cluster(shared)


def findings(cluster, grace="2s"):
    done = cluster.ctl("doctor", "--grace", grace, "--interval", "1s", "--console-token-file", str(cluster.folder / "console.token"), "-o", "json", status=None)
    report = json.loads(done.stdout)
    assert done.returncode == (1 if report["findings"] else 0) and report["healthy"] == (not report["findings"]), done
    return {(each["code"], each["subject"]): each for each in report["findings"]}


def finding(cluster, key, grace="2s"):
    """Waits until `doctor` reports it."""
    found = {}
    until("doctor reports %s of %s" % key, lambda: found.update(findings(cluster, grace)) or key in found)
    return found[key]


def apply_fix(cluster, finding, which="fix"):
    return cluster.ctl(*shlex.split(finding[which])[1:])


def test_a_healthy_busy_cluster_gets_no_diagnosis(cluster):
    incidents.healthy_traffic(cluster)
    for _ in range(3):
        found = findings(cluster, grace="60s")
        assert not found, found


def test_each_incident_gets_its_diagnosis(cluster):
    cluster.create("delayed", "shipping")
    cluster.consume("delayed", "shipping", finish)
    cluster.ctl("pub", "delayed", "later", "--defer", "1h")
    expected = {incident(cluster) for incident in incidents.CHANNEL_INCIDENTS}
    found = {}

    def all_found():
        found.update(findings(cluster))
        return expected <= set(found)
    try:
        until("every diagnosis", all_found)
    except AssertionError:
        pytest.fail("missing %s among %s" % (expected - set(found), sorted(found)))
    assert not [key for key in found if key[1] in ("failing/shipping", "delayed/shipping")], \
        "a healthy Channel was diagnosed: %s" % sorted(found)
    observed = [topic for broker in cluster.brokers for topic in request(broker.address, "GET", "/v1/observe")[1]["queue"]["topics"]]
    assert sum(topic["channels"][0]["deferred_count"] for topic in observed if topic["name"] == "delayed") == 1, \
        "/v1/observe counts no deferred messages"
    assert b"worker-host" in apply_fix(cluster, found["consumers_hung", "hung-backlog/billing"]).stdout, \
        "the fix does not name the consumer"
    assert b"poison" in apply_fix(cluster, found["channel_blocked", "blocked/billing"]).stdout.splitlines()[1], \
        "the fix does not show the message"
    for subject, held in (("silent/billing", "10"), ("silent-backlog/billing", "2")):
        clients = table(apply_fix(cluster, found["consumers_hung", subject]))
        assert [(row["CLIENT"], row["IN FLIGHT"], row["LAST FINISH"]) for row in clients] == [("worker-host", held, "never")] * 3, \
            clients
    assert [row["PAUSED"] for row in table(cluster.ctl("topics", "paused"))] == ["topic"] * 3, "the paused Topic does not show"
    for key, body in ((("no_consumer", "abandoned/billing"), b"\t0\n"), (("no_channel", "ordres"), b"\tordres-0\n")):
        assert body in apply_fix(cluster, found[key]).stdout and " delete " in found[key]["last_resort"], found[key]
    fixable = [("dead_letters", "failing/billing"), ("owners_differ", "half-paused/billing"), ("owners_differ", "half-ttl"), ("paused", "paused/billing")]
    for key in fixable:
        apply_fix(cluster, found[key], "last_resort" if found[key]["last_resort"] else "fix")
    # The finding only lists the dead letters, because the operator must first repair what made them fail.
    cluster.ctl("dead-letters", "redrive", "failing", "billing")
    assert not set(fixable) & set(findings(cluster)), "a fix did not help"


def test_an_owner_that_is_left_out_is_named_with_its_cure(cluster):
    for key, cure in ((("owner_unread", "unread/billing"), "discovery"), (("owner_unready", "unready/billing"), "max_in_flight to 3")):
        detail = finding(cluster, key)["detail"]
        assert [broker.address in detail for broker in cluster.brokers] == [False, False, True] and cure in detail, detail


def test_an_outage_and_a_loss_come_first(cluster):
    loss, outage = incidents.dropping_topic(cluster), ("topic_full", "full")
    cluster.declare("full", 'max_backlog_bytes = "8MiB"\nchannels = [{ name = "billing" }]')
    for broker in cluster.brokers:
        broker.post("/pub?topic=full", bytes(9 << 20))
    cluster.ctl("channel", "empty", "dropping", "billing", "--yes")
    found = findings(cluster)
    assert list(found)[:2] == [key for key in found if found[key]["severity"] == "critical"] == [loss, outage], list(found)
    assert " %d " % cluster.brokers[1].topic("dropping")["declared"]["dropped_messages"] in found[loss]["detail"]
    assert "3 of 3 Brokers" in found[outage]["detail"]


def test_declared_topics_beyond_the_limit_are_reported_until_they_fit(workspace):
    small = incidents.start_cluster(workspace, {"queue": {"max_topics": 5}}, brokers=1)
    entries = ['[[topics]]\nname = "t%d"\n' % number for number in range(8)]
    workspace.file("topics.toml", "".join(entries))
    detail = finding(small, ("topics_not_created", small.broker_list))["detail"]
    assert "3 declared Topics" in detail and "queue.max_topics" in detail, detail
    workspace.file("topics.toml", "".join(entries[:5]))
    until("the finding ends", lambda: not findings(small))


def test_after_a_restart_only_the_log_tells_of_a_loss(workspace):
    small = incidents.start_cluster(workspace, brokers=2)
    loss = incidents.dropping_topic(small)
    finding(small, loss)
    until("the loss is logged", lambda: "topic_overflow" in small.brokers[1].output())
    small.brokers[1].restart()
    assert loss not in findings(small)


def test_draining_every_broker_is_an_outage(workspace):
    small = incidents.start_cluster(workspace, brokers=2)
    for broker, first in zip(small.brokers, (("warning", "broker_draining"), ("critical", "publishes_refused"))):
        broker.post("/v1/drain", {"enabled": True})
        assert [(each["severity"], each["code"]) for each in findings(small).values()][0] == first


def test_an_eviction_is_a_loss(workspace):
    small = incidents.start_cluster(workspace, brokers=1)
    broker = small.brokers[0]
    incidents.restart_on_small_volume(small, broker, {
        "storage": {"disk_high_watermark_percent": 60, "disk_low_watermark_percent": 50, "max_segment_bytes": 2 << 20,
                    "protective_eviction_enabled": True, "disk_pressure_grace_seconds": 1, "maintenance_startup_delay_seconds": 0},
        "queue": {"max_message_bytes": 1 << 20}, "limits": {"max_body_bytes": 1 << 20}})
    small.create("blobs", "resize")
    incidents.full_disk(small)
    found = finding(small, ("messages_evicted", broker.address))
    assert found["severity"] == "critical" and "evicted 0" not in found["detail"], found


def test_a_filling_disk_is_reported_with_the_channel_that_holds_it(cluster):
    assert "Topic blobs takes 34 MiB" in finding(cluster, incidents.filling_disk(cluster), grace="1h")["detail"], \
        "the warning does not name the Topic"
    key = incidents.full_disk(cluster)
    full = finding(cluster, key)
    assert "its Channel resize keeps" in full["detail"] and table(apply_fix(cluster, full))[0]["TOPIC"] == "blobs", full
    free = {row["BROKER"]: int(row["FREE"]) for row in table(cluster.ctl("brokers"))}
    assert 0 < free[key[1]] < 10 << 20, free
    assert b"bootstrap window" in cluster.ctl("channel", "empty", "blobs", "resize", "--yes").stderr, \
        "the empty does not say when space returns"
    assert "all of its messages are finished" in finding(cluster, key)["detail"], "the remaining pressure is not explained"


def test_each_broker_incident_gets_its_diagnosis(cluster):
    expected = [incident(cluster) for incident in incidents.BROKER_INCIDENTS]
    found = findings(cluster)
    assert {*expected, ("disk_pressure", expected[2][1])} <= set(found), [key for key in found if "/" not in key[1]]
    undrained = apply_fix(cluster, found[expected[0]])
    assert b"no longer draining or frozen" in undrained.stdout + undrained.stderr, undrained
    assert request(expected[0][1], "GET", "/v1/health")[0] == 200, "the frozen Broker is not back"
    until("discovery drops the dead Broker, and the one whose token it lacks",
          lambda: len(request(cluster.lookup, "GET", "/v1/brokers")[1].get("producers", [])) == 1)
    for command in ("topic pause stranded", "topics", "brokers", "clients", "doctor --interval 1s"):
        done = cluster.ctl(*command.split(), "--lookup", cluster.lookup, status=1)
        assert expected[1][1].encode() in done.stdout + done.stderr and b"unlisted" not in done.stdout + done.stderr, done
