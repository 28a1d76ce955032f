"""A new Broker has pulling on, and must not open a cluster whose Broker of the previous release has it off."""
from tests.support.cluster import Discovery, Proxy
from tests.support.waiting import until

RECEIVE = "/v1/receive?topic=t&channel=c&wait=1000"


def test_an_added_broker_does_not_open_an_old_cluster(versions, workspace):
    old = workspace.broker(program=versions.old / "rustqueued", data="old", name="old", node=1).wait_ready()
    added = workspace.broker(program=versions.new / "rustqueued", data="added", name="added", node=2).wait_ready()
    added.publish("t", ["job"])
    discovery = workspace.enter_context(Discovery(versions.old, workspace.folder, "discovery", f"{old.address},{added.address}"))
    until("discovery lists both", lambda: len(discovery.wait_healthy().listed("/v1/brokers")) == 2)
    proxy = workspace.enter_context(Proxy(versions.new, workspace.folder, [discovery]))
    proxy.wait_for_brokers(2)
    assert f"{old.address}; set queue.http_consumers".encode() in proxy.post(RECEIVE, want=403)[1]
    old.restart({"queue": {"http_consumers": True}})
    until("the job is handed out", lambda: proxy.post(RECEIVE, want=None) == (200, b"job"))
