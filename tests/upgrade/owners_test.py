"""Following discovery and a handed-over replay window, beside the previous release and across a rollback."""
import json

from tests.support.cluster import Cluster
from tests.support.consumer import consume
from tests.support.waiting import until
from tests.support.web import get


def test_the_versions_poll_each_other_and_the_previous_one_opens_the_data_of_a_follower(versions, workspace):
    cluster = Cluster(workspace, brokers=2, program=versions.old / "rustqueued")
    old, new = cluster.brokers
    old.create("orders", "billing")
    new.stop()
    new.argv[0] = str(versions.new / "rustqueued")
    new.restart()
    earlier = cluster.add_discovery(programs=versions.old).wait_healthy()
    until("the old discovery lists both", lambda: len(earlier.listed("/nodes")) == 2)
    assert "learns_channels" not in get(new.address, "/info")

    later = cluster.add_discovery(programs=versions.new).wait_healthy()
    until("the new discovery lists both", lambda: len(later.listed("/nodes")) == 2)
    new.publish("orders", ["order"])
    until("the new Broker learns of the Channel", lambda: "billing" in new.topic("orders")["channels"])
    new.stop()
    assert (new.data / "follows-discovery").exists()
    new.argv[0] = str(versions.old / "rustqueued")
    assert [message.body for message in consume(new.restart().tcp, "orders", "billing", 1)] == [b"order"]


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
