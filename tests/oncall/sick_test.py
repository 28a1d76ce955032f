"""What real programs say of a Broker that answers, and yet is sick."""
import json, shutil, subprocess

import pytest

from tests.support import ROOT
from tests.support.clock import ahead_by
from tests.support.waiting import until

pytestmark = pytest.mark.broker(level=3)


def diagnosed(cluster, code, subject):
    def found():
        done = cluster.ctl("doctor", "--interval", "1s", "--proxies", cluster.proxy.address, "-o", "json", status=None)
        return (code, subject) in [(each["code"], each["subject"]) for each in json.loads(done.stdout)["findings"]]
    until(f"doctor reports {code} of {subject}", found)


def test_a_broker_with_a_hung_disk_is_named_and_leaves_only_the_publishers(cluster):
    sick, discovery = cluster.brokers[0], cluster.discoveries[0]
    library, hung = cluster.folder / "hung_syncs.so", cluster.folder / "hung"
    subprocess.run(["g++", "-shared", "-fPIC", ROOT / "tests" / "support" / "hung_syncs.cpp", "-o", library], check=True)
    sick.env = {"LD_PRELOAD": str(library), "HUNG_WHILE": str(hung)}
    sick.restart().create("orders", "billing")
    hung.touch()
    with pytest.raises(TimeoutError):
        sick.request("POST", "/pub?topic=orders", b"waits", timeout=1)
    diagnosed(cluster, "storage_stalled", sick.address)
    until("it is no publisher", lambda: sick.tcp not in discovery.listed("/v1/publishers"))
    until("it is an owner", lambda: discovery.listed("/lookup?topic=orders") == [sick.tcp])
    assert "storage_stalled" in sick.output() and b"storage_stalled" in cluster.ctl("brokers", "-o", "json").stdout
    cluster.ctl("pub", "orders", "goes to another Broker")
    hung.unlink()
    until("it is a publisher again", lambda: sick.tcp in discovery.listed("/v1/publishers"))
    assert sick.channel("orders", "billing")["depth"] == 1


def test_a_broker_that_returns_empty_is_named(cluster):
    sick, discovery = cluster.brokers[0], cluster.discoveries[0]
    sick.publish("orders", ["lost"])
    until("discovery knows the Topic", lambda: discovery.listed("/lookup?topic=orders"))
    sick.kill()
    shutil.rmtree(sick.data)
    sick.restart()
    diagnosed(cluster, "broker_returned_empty", sick.address)
    assert "returned_empty" in sick.output() and "broker_returned_empty" in discovery.output()


def test_timestamps_in_the_future_are_named(cluster):
    sick = cluster.brokers[0]
    sick.env = ahead_by(8 * 3600, cluster.folder)
    sick.restart().publish("orders", ["early"])
    sick.env = {}
    sick.restart()
    diagnosed(cluster, "timestamps_ahead", sick.address)
    assert "timestamps_ahead" in sick.output()


def test_an_outage_of_discovery_and_of_the_proxy_is_named(cluster):
    cluster.discoveries[0].kill()
    diagnosed(cluster, "proxy_without_discovery", "proxy")
    diagnosed(cluster, "discovery_unreachable", "cluster")
    cluster.proxy.kill()
    diagnosed(cluster, "proxy_unreachable", "proxy")
