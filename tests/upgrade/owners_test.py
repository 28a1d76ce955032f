"""Following discovery and a handed-over replay window, beside the previous release and across a rollback."""
import json

import pytest

from tests.support.cluster import Cluster
from tests.support.consumer import consume
from tests.support.waiting import until
from tests.support.web import get


@pytest.mark.parametrize("broker, discovery", [("new", "old"), ("old", "new")])
def test_a_broker_follows_the_discovery_of_the_other_version(versions, workspace, broker, discovery):
    cluster = Cluster(workspace, brokers=2, program=getattr(versions, broker) / "rustqueued")
    owner, follower = cluster.brokers
    owner.create("orders", "billing")
    polling = cluster.add_discovery(programs=getattr(versions, discovery)).wait_healthy()
    until("discovery lists both", lambda: len(polling.listed("/nodes")) == 2)
    follower.publish("orders", ["order"])
    until("the follower learns of the Channel", lambda: "billing" in follower.topic("orders")["channels"])
    assert [message.body for message in consume(follower.tcp, "orders", "billing", 1)] == [b"order"]

    owner.create("paused", "c")
    owner.post("/channel/pause?topic=paused&channel=c")
    until("discovery has the pause", lambda: b'"paused_channels":["c"]' in polling.get("/v1/owners")[1])


def test_the_previous_release_opens_a_retained_volume_with_its_replay_window(versions, workspace):
    topics = workspace.file("topics.toml", '[[topics]]\nname = "orders"\nkeep_finished_seconds = "24h"\nchannels = ["billing"]\n')
    config = {"queue": {"topics_file": topics}}
    with workspace.broker(config, program=versions.new / "rustqueued", level=3).wait_ready() as broker:
        broker.publish("orders", ["a", "b", "c"])
        assert len(consume(broker.tcp, "orders", "billing", 3)) == 3
        broker.drain()
        until("the previous operator would hand over", lambda: get(broker.address, "/v1/registry")["stored_messages"] == 0)
        broker.post("/channel/delete?topic=orders&channel=billing&if_tail=" + get(broker.address, "/v1/registry")["tail"])
        broker.stop()
    with workspace.broker(config, program=versions.old / "rustqueued").wait_ready() as broker:
        broker.publish("orders", ["new"])
        assert [message.body for message in consume(broker.tcp, "orders", "billing", 1)] == [b"new"]
        assert json.loads(broker.post("/v1/channels/rewind?topic=orders&channel=billing&since_ms=0")[1])["messages"] == 4
