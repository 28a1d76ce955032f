"""Real worker processes behind the proxy are counted and judged one by one, on the page and by rustqueuectl."""
import contextlib, json, os, subprocess, sys

import pytest

from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import get
from tests.ui.page import opened, tile
from tests.ui.world import PAGE, TOKEN, Console

WORKER = """import sys, time, rustqueue
url, seconds, concurrency = sys.argv[1:]
rustqueue.Client(url).worker("emails", "sender", lambda job: time.sleep(float(seconds)), concurrency=int(concurrency)).run()
"""
ADDRESS = "#topics?topic=emails&channel=sender"


class World:
    def __init__(self, workspace):
        self.workspace, self.page, self.token = workspace, PAGE, workspace.file("token", TOKEN)
        self.cluster = Cluster(workspace, {"queue": {"message_timeout_ms": 15_000}}).complete()
        self.cluster.create("emails", "sender")
        self.console = Console(self, "--name", "shop", "--brokers", self.cluster.broker_list, "--grace-seconds", "3")

    def start_worker(self, seconds, concurrency=1):
        process = subprocess.Popen([sys.executable, "-c", WORKER, "http://" + self.cluster.proxy.address, str(seconds), str(concurrency)],
                                   env={**os.environ, "PYTHONPATH": str(ROOT / "clients" / "python")})
        self.workspace.callback(process.wait)
        self.workspace.callback(process.kill)
        return process

    def publish(self, count):
        for broker in self.cluster.brokers:
            broker.publish("emails", ["job"] * count)

    def states(self):
        return sorted(worker["state"] for worker in json.loads(self.cluster.ctl("clients", "-o", "json").stdout)["http_workers"])

    def live(self):
        return get(self.console.address, "/api/v1/clients?topic=emails&channel=sender")


@pytest.fixture
def world(workspace):
    return World(workspace)


def shows(page, workers):
    with contextlib.suppress(AssertionError):
        return page.get_by_role("region", name="HTTP workers").locator("tbody tr").count() == workers and tile(page, "HTTP workers") == str(workers)


def test_ten_processes_on_one_host_are_ten(browser, world):
    for _ in range(10):
        world.start_worker(600)
    with opened(browser, world.console.url, ADDRESS) as page:
        until("ten are idle", lambda: world.states() == ["idle"] * 10 and shows(page, 10))
        world.publish(10)
        until("ten are busy", lambda: world.states() == ["working"] * 10 and tile(page, "In flight") == "10")
        assert shows(page, 10)


def test_a_killed_worker_is_no_reason_to_add_workers(browser, world):
    world.publish(20)
    worker = world.start_worker(600, concurrency=3)
    until("it runs jobs", lambda: world.live()["in_flight"] == 3)
    worker.kill()
    with opened(browser, world.console.url, ADDRESS) as page:
        page.get_by_text("the workers have died or their handlers hang").wait_for()

        def runs_nothing():
            assert "add workers" not in page.inner_text("main").lower() and "add consumers" not in page.inner_text("main").lower()
            return tile(page, "In flight") == "0"
        until("its leases have ended", runs_nothing)
        assert sum(each["in_flight"] for each in world.live()["http"]["workers"]) == 0


def test_a_hung_worker_beside_a_healthy_one_is_marked(browser, world):
    world.publish(2000)
    hung = world.start_worker(600, concurrency=4)
    world.start_worker(0.05)
    with opened(browser, world.console.url, ADDRESS) as page:
        page.get_by_text("It is marked below.").wait_for()
        row = page.get_by_role("region", name="HTTP workers").locator("tbody tr", has_text="silent")
        assert str(hung.pid) in row.inner_text() and world.states() == ["silent", "working"]
    findings = world.cluster.ctl("doctor", "--grace-seconds", "3", status=None).stdout.decode()
    assert "add consumers" not in findings, findings
