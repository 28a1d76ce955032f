"""Workers that pull, beside the programs of a release that has no such routes."""
import json

from tests.pull.jobs import CONFIG, NAMES
from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.upgrade.versions import start

ROUTES = ("receive", "finish", "requeue", "reject", "extend")


def test_an_upgrade_opens_no_route(versions, workspace):
    broker = start(workspace, versions.old / "rustqueued")
    broker.publish("orders", ["private"])
    broker.stop()
    cluster = Cluster(workspace, brokers=0)
    cluster.brokers = [start(workspace, "rustqueued")]
    cluster.broker_list = cluster.brokers[0].address
    for server in (cluster.brokers[0], cluster.complete().proxy):
        for route in ROUTES:
            receipt = "" if route == "receive" else "&receipt=" + "-".join(["0001000000000001"] * 3)
            assert b"queue.http_consumers" in server.post(f"/v1/{route}{NAMES}{receipt}", want=403)[1]


def test_an_old_proxy_gets_a_clear_error(versions, workspace):
    cluster = Cluster(workspace, CONFIG)
    cluster.add_discovery().wait_healthy()
    cluster.add_proxy(programs=versions.old).wait_for_brokers(3)
    assert b"proxy older than 0.15.0" in cluster.proxy.post("/v1/receive" + NAMES, want=503)[1]


def test_an_old_broker_is_named(versions, workspace):
    cluster = Cluster(workspace, CONFIG, brokers=1)
    cluster.brokers.append(workspace.broker(data="old", name="old", node=2, program=versions.old / "rustqueued").wait_ready())
    cluster.broker_list += "," + cluster.brokers[1].address
    cluster.complete().create("orders", "billing")
    cluster.brokers[1].publish("orders", ["unread"])

    def unread():
        cluster.proxy.post(f"/v1/receive{NAMES}&wait=0", want=204)
        report = json.loads(cluster.ctl("doctor", "--grace", "2s", "--interval", "1s", "-o", "json", status=None).stdout)
        return [each["detail"] for each in report["findings"] if each["code"] == "owner_unread"]
    assert cluster.brokers[1].address in until("doctor names it", unread)[0]
    cluster.brokers[0].stop()
    until("the worker hears why", lambda: b"older than 0.15.0" in cluster.proxy.post(f"/v1/receive{NAMES}&wait=0", want=None)[1])
