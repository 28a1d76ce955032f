"""Real worker processes behind the proxy are counted and judged one by one, on the page and by rustqueuectl."""
import json, re

import pytest

from tests.support.waiting import until
from tests.ui.fleet import ADDRESS, World
from tests.ui.page import looks_right, opened, tile

BLAME = re.compile(r"\b(hangs?|hung|died|dead(?! letter)|silent|crash\w*|restart|stopped)\b", re.I)
MORE = re.compile("add (workers|consumers)", re.I)
STATES = """Object.fromEntries([...document.querySelectorAll("tbody tr")].filter(row => row.textContent.includes("rustqueue-python"))
  .map(row => [row.cells[0].textContent, row.cells[1].textContent]))"""


@pytest.fixture
def world(workspace):
    return World(workspace)


def publish(world, body, each):
    for broker in world.brokers:
        broker.publish("emails", [body] * each)


def states(page):
    return sorted(page.evaluate(STATES).values())


def state_of(page, worker):
    """A worker's User-Agent has its process ID."""
    return next((state for name, state in page.evaluate(STATES).items() if re.search(rf"\b{worker.pid}\)", name)), None)


def states_by_ctl(world):
    return sorted(worker["state"] for worker in json.loads(world.cluster.ctl("clients", "-o", "json").stdout)["http_workers"])


def test_of_three_workers_with_long_jobs_only_the_killed_one_is_marked(browser, world, pictures):
    killed, *healthy = (world.start_worker(concurrency=2) for _ in range(3))
    with opened(browser, world.url, ADDRESS) as page:
        until("three are idle", lambda: states(page) == ["idle"] * 3)
        publish(world, "sleep 400", 2)
        until("three are busy", lambda: states(page) == ["busy"] * 3 and tile(page, "In flight") == "6")
        killed.kill()

        def is_dead():
            assert [state_of(page, worker) for worker in healthy] == ["busy"] * 2
            assert "restart" not in page.inner_text("main").lower()
            return state_of(page, killed) == "dead"
        until("its leases have expired", is_dead)
        assert tile(page, "HTTP workers") == "2" and states_by_ctl(world) == ["dead", "working", "working"]
        looks_right(page, pictures, "workers")


@pytest.mark.gate
def test_ten_processes_on_one_host_are_ten(browser, world):
    for _ in range(10):
        world.start_worker()
    with opened(browser, world.url, ADDRESS) as page:
        until("ten are idle", lambda: states_by_ctl(world) == states(page) == ["idle"] * 10 and tile(page, "HTTP workers") == "10")
        publish(world, "sleep 400", 10)
        until("ten are busy", lambda: states_by_ctl(world) == ["working"] * 10 and tile(page, "In flight") == "10")
        assert states(page) == ["busy"] * 10 and tile(page, "HTTP workers") == "10"


@pytest.mark.gate
def test_a_worker_with_jobs_of_20_seconds_needs_help_and_gets_no_blame(browser, world):
    world.start_worker("sleep 20", concurrency=4)
    world.cluster.keep_publishing("emails", per_second=2)
    with opened(browser, world.url, ADDRESS) as page, opened(browser, world.url, "#overview") as overview:
        def has_done_three_rounds():
            for text in (page.inner_text("main"), overview.inner_text("main"), world.doctor()):
                assert not BLAME.search(text), text
            return len(world.finished()) >= 12
        until("it has finished twelve jobs", has_done_three_rounds, 300)
        page.locator(".why", has_text="add workers").wait_for()
        assert re.search(r"A job usually takes 2\d sec", page.locator(".tiles").inner_text()) and states(page) == ["busy"]
        page.goto(world.url + "#topics?topic=emails")
        page.get_by_role("cell", name=re.compile(r"^2\d sec$")).wait_for()


@pytest.mark.gate
def test_a_channel_at_its_max_running_gets_no_blame(browser, workspace):
    world = World(workspace, '[[topics]]\nname = "emails"\nhome = 1\nchannels = [{ name = "sender", max_running = 2 }]\n')
    world.start_worker(concurrency=4)
    world.brokers[0].publish("emails", ["sleep 10"] * 50)
    with opened(browser, world.url, ADDRESS) as page:
        def has_done_two_rounds():
            assert not BLAME.search(text := page.inner_text("main")), text
            return len(world.finished()) >= 4
        until("it has finished four jobs", has_done_two_rounds)
        page.locator(".why", has_text="max_running").wait_for()


@pytest.mark.gate
def test_a_killed_worker_is_no_reason_to_add_workers(browser, world):
    publish(world, "sleep 400", 20)
    worker = world.start_worker(concurrency=3)
    with opened(browser, world.url, ADDRESS) as page:
        until("it runs jobs", lambda: tile(page, "In flight") == "3")
        worker.kill()
        until("it is marked", lambda: states(page) in (["silent"], ["dead"]))

        def runs_nothing():
            assert not MORE.search(page.locator(".why").inner_text())
            return tile(page, "In flight") == "0" and states(page) == ["dead"]
        until("its leases have ended", runs_nothing)
        assert sum(each["in_flight"] for each in world.live()["http"]["workers"]) == 0


@pytest.mark.gate
def test_a_crash_loop_is_named(browser, world, pictures):
    publish(world, "crash 1", 20)
    with opened(browser, world.url, ADDRESS) as page:
        def is_named():
            world.start_worker(concurrency=2).wait(120)
            return "Workers keep crashing" in page.locator(".why").inner_text()
        until("the page names the crashes", is_named, 300)
        assert not re.search(r"\bhangs?\b", page.inner_text("main"))
        looks_right(page, pictures, "crashes")
        page.goto(world.url + "#overview")
        page.get_by_text("Consumers keep dying").wait_for()
    assert "consumers_die" in world.doctor()


@pytest.mark.gate
def test_a_hung_worker_beside_a_healthy_one_is_marked(browser, world):
    publish(world, "sleep 0.01", 20_000)
    hung, healthy = world.start_worker("sleep 500", concurrency=4), world.start_worker()
    with opened(browser, world.url, ADDRESS) as page:
        page.locator(".why", has_text="probably hangs").wait_for(timeout=300_000)
        assert state_of(page, hung) == "hung" and state_of(page, healthy) in ("busy", "idle")
        assert re.search(r"A job usually takes [\d.]+ ms", page.inner_text("main"))
    assert not MORE.search(findings := world.doctor()), findings


@pytest.mark.gate
def test_one_job_that_never_ends_does_not_flow(browser, world):
    world.start_worker()
    world.publish("sleep 500")
    with opened(browser, world.url, ADDRESS) as page:
        page.locator(".why", has_text="None has finished yet").wait_for()
        assert states(page) == ["busy"]
