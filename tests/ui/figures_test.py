"""The figures on one page agree with each other, and one that is partial or unknown says so."""
import csv, pathlib, re

from tests.support.waiting import until
from tests.support.web import get
from tests.ui import fleet
from tests.ui.failed import ADDRESS, World, confirm, fail_all, panel_of, shown_ids, unlock
from tests.ui.page import looks_right, opened, tile
from tests.ui.world import Console


def counts(page):
    """Every count of failed jobs on the page, and the rows of their list, at one moment."""
    text, rows = page.evaluate("[document.querySelector('main').innerText, document.querySelectorAll('.failed tbody tr').length]")
    return {rows, *map(int, re.findall(r"(\d+) dead letters?", text) + re.findall(r"Failed jobs (\d+)", text))}


def test_every_count_agrees_with_the_list(browser, workspace):
    world = World(workspace)
    jobs = fail_all(world)
    # This Console reads the Topics every 30 s, as by default, so only the list can be the source of the counts.
    slow = Console(world, "--name", "shop", "--brokers", world.cluster.broker_list, "--dead-letters", refresh_seconds=30)
    with opened(browser, slow.url, ADDRESS) as page:
        panel = panel_of(page)
        unlock(page)
        jobs.append(world.fail(0, b"one more"))
        until("it is listed", lambda: shown_ids(panel) == jobs)
        assert counts(page) == {7} and "Every message is finished" not in page.inner_text("main")
        panel.get_by_label("Select job " + jobs[0]).check()
        panel.get_by_role("button", name="Discard selected").click()
        confirm(page, "Discard 1 job")
        until("the list has lost it", lambda: shown_ids(panel) == jobs[1:])
        assert counts(page) == {6}
        panel.get_by_role("button", name="Retry all").click()
        confirm(page, "Retry 6 jobs")
        panel.get_by_text("This Channel has no failed jobs.").wait_for()
        assert counts(page) == {0}
        until("they wait again", lambda: tile(page, "Waiting") == "6")


def exported(page, url):
    page.goto(url + "#topics")
    with page.expect_download() as download:
        page.get_by_role("button", name="CSV").click()
    return {(row["topic"], row["channel"]): row for row in csv.DictReader(pathlib.Path(download.value.path()).read_text().splitlines())}


def test_a_dead_broker_makes_no_figure_zero(browser, workspace):
    world = World(workspace)
    for _ in range(3):
        world.fail(2, b"timed out")
    for number in (2, 2, 2, 2, 2, 2):
        world.publish(number)
    world.brokers[0].post("/topic/create?topic=elsewhere")
    world.brokers[0].post("/channel/create?topic=elsewhere&channel=idle")
    with opened(browser, world.url, ADDRESS, quiet=False) as page:
        until("the Console has read them", lambda: {"emails": 6, "emails.sender.DLQ": 3, "elsewhere": 0} == {
            topic["name"]: topic["waiting"] for topic in get(world.console.address, "/api/v1/snapshot")["topics"]})
        world.brokers[2].kill()
        page.get_by_text("Not included: 6 unfinished").wait_for()
        until("the backlog is unknown", lambda: tile(page, "Waiting") == "unknown")
        panel_of(page).get_by_text("No failed jobs were found on the other Brokers.").wait_for()
        assert tile(page, "In flight") == "unknown" and not re.search(r"\b(0|unknown) dead letters", page.inner_text("main"))

        row = exported(page, world.url)["emails", "sender"]
        assert (row["waiting"], row["in_flight"], row["complete"], row["last_known_unfinished"]) == ("", "", "false", "6")
        assert exported(page, world.url)["elsewhere", "idle"]["complete"] == "true"
        page.goto(world.url + "#topics?topic=elsewhere&channel=idle")
        page.get_by_text("No job is waiting or running.").wait_for()

        late = Console(world, "--name", "shop", "--brokers", world.cluster.broker_list)
        for broker in world.brokers[:2]:
            broker.kill()
        page.goto(world.url + "#overview")
        until("the disks are unknown", lambda: get(world.console.address, "/api/v1/snapshot")["storage"]["used_percent"] is None)
        until("the page has that snapshot", lambda: tile(page, "Disk used") == "unknown")
        until("the page shows no 0 %", lambda: not re.search(r"\b0\s?%", page.inner_text("main")))
        assert "There are no Topics yet" not in page.inner_text("main")
    with opened(browser, late.url, "#topics?topic=only-on-the-dead-one", quiet=False) as page:
        page.get_by_text("it may be on another one").wait_for()


def test_jobs_that_were_finished_before_a_broker_died_are_no_backlog(browser, workspace):
    world = fleet.World(workspace)
    world.brokers[0].publish("emails", ["finish"] * 500)
    world.cluster.create("orders", "billing")
    world.brokers[1].publish("orders", ["x"] * 7)
    # This Console still has the first count when the Broker dies.
    slow = world.start_console(refresh_seconds=300)
    with opened(browser, slow.url, "#overview", quiet=False) as page:
        until("the backlog is counted", lambda: page.locator(".deepest strong").all_text_contents() == ["500", "7"])
        world.start_worker(concurrency=50)
        until("all are finished", lambda: world.cluster.depths("emails", "sender") == [0] * 3)
        world.brokers[0].kill()
        until("only the other backlog is left", lambda: page.locator(".deepest strong").all_text_contents() == ["at least 7"])
        assert tile(page, "Waiting") == "at least 7"
        row = exported(page, slow.url)["emails", "sender"]
        assert (row["waiting"], row["unfinished"], row["complete"]) == ("", "", "false")


def test_nothing_is_forecast_or_deleted_from_a_part(browser, workspace, pictures):
    world = fleet.World(workspace)
    world.cluster.create("orders", "billing")
    for broker in world.brokers:
        broker.publish("emails", ["sleep 0.1"] * 2000)
        broker.publish("orders", ["x"] * 200)
    world.start_worker()
    with opened(browser, world.url, "#topics?topic=emails", quiet=False) as page:
        page.get_by_text("empty in about").wait_for()
        world.brokers[2].kill()
        row = page.get_by_role("region", name="Channels").locator("tbody tr")
        row.get_by_text("Not included").wait_for()
        row.get_by_text(re.compile(r"at least [\d.]+/s")).wait_for()
        assert "empty in about" not in page.inner_text("main")

        page.goto(world.url + "#overview")
        finding = page.locator(".anomaly", has_text="orders/billing")
        finding.get_by_text("at least 400 waiting messages").wait_for()
        known, old = (page.locator(".deepest").nth(nth).locator("li", has_text="orders / billing").inner_text() for nth in (0, 1))
        assert "at least 400" in known and re.search(r"200\s+Last counted .*\(.*\)", old), (known, old)
        assert not re.search(r"channel delete|empty in about|\b600\b", finding.inner_text() + known)
        looks_right(page, pictures, "broker-down")

        world.brokers[2].start()

        def is_whole():
            assert tile(page, "Finished") != "0/s"
            return "at least" not in page.locator(".tiles").inner_text()
        until("the figures are whole again", is_whole)
