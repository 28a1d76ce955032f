"""rustqueuectl on a real kube-apiserver with real Brokers, by an account that may do what docs/operations/rustqueuectl.md says
and no more."""
import json

import pytest

from tests.cluster.api_server import address
from tests.ctl.world import SPACE, World
from tests.support.web import request

pytestmark = [pytest.mark.namespaces("--net"), pytest.mark.steps]


@pytest.fixture(scope="module")
def w(shared):
    return World(shared)


def test_the_object_is_read_in_the_namespace_of_the_context(w):
    found = json.loads(w.ctl("status"))
    assert found["metadata"]["namespace"] == SPACE and found["spec"]["image"] == "rustqueue:1", found
    assert "forbidden" in w.ctl("status", "-n", "default", status=1), "it may read other namespaces"


def test_brokers_answer_directly_also_if_the_api_server_cannot_reach_them(w):
    for _ in range(3):
        assert request(address(1) + ":4151", "POST", "/pub?topic=events", b"x")[:2] == (200, b"OK"), "POST /pub"
    for way in (["--direct"], []):
        assert [line.split("\t")[0] for line in w.ctl("stats", *way).splitlines()] == ["orders-1", "orders-2"], way
        assert w.ctl("scrub", *way).count('"status":"ok"') == 2, way
        assert json.loads(w.ctl("topics", *way, "-o", "json"))["topics"][0]["waiting"] == 3, way
    said = w.ctl("stats", "--proxied", status=1)
    assert "orders-1: through the API server: " in said and "forbidden" not in said


def test_messages_and_refusals_pass(w):
    ctl = w.ctl
    ctl("topic", "create", "jobs")
    ctl("channel", "create", "jobs", "work#ephemeral")
    ctl("channel", "create", "jobs", "work")
    ctl("pub", "jobs", '{"id": 7}')
    message, = json.loads(ctl("peek", "jobs", "work", "-o", "json"))["messages"]
    assert message["body"] == '{"id": 7}', message
    ctl("dead-letters", "move", "jobs", "work", message["id"])
    assert "found 1 problem" in ctl("doctor", "--interval", "1s", "--grace", "1h", status=1), "doctor"
    assert "redrove 1 dead letter" in ctl("dead-letters", "redrive", "jobs", "work"), "redrive"
    ctl("topic", "configure", "jobs", "--ttl", "1h", "--yes")
    assert "409 E_TTL_TOPIC" in ctl("dead-letters", "move", "jobs", "work", json.loads(ctl("peek", "jobs", "work", "-o", "json"))["messages"][0]["id"], status=1), \
        "a refusal"
    ctl("topic", "empty", "jobs", "--yes")
    ctl("topic", "delete", "jobs", "--yes")
    assert "no Broker has the Topic jobs" in ctl("peek", "jobs", status=1), "delete"


def test_the_definition_takes_every_change(w):
    for change in (["maintenance", "1", "enable"], ["maintenance", "1", "disable"], ["rollout", "pause"], ["rollout", "resume"], ["rollout", "retry"],
                   ["rollout", "restart"], ["rollout", "rollback", "rustqueue:0"], ["rollout", "forward"], ["storage", "200Gi"]):
        w.ctl(*change)
    spec = json.loads(w.ctl("status"))["spec"]
    assert spec["storageSize"] == "200Gi" and spec["maintenance"] == {"broker": "orders-1", "enabled": False}, spec
    assert spec["rollout"]["retryNonce"] and spec["rollout"]["restartNonce"] and "rollbackToImage" not in spec["rollout"], spec


def test_an_unreachable_broker_is_named(w):
    w.brokers[1].kill()
    assert w.ctl("stats", status=1).startswith("orders-2: "), "stats"
