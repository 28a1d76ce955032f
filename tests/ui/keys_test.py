"""Support staff find a customer whose jobs wait behind one that fails, and release them."""
import re

from tests.support.waiting import until
from tests.ui.failed import confirm, panel_of, shown_ids, unlock
from tests.ui.fleet import ADDRESS, ORDERED, World
from tests.ui.page import fact, looks_right, opened, press_on

ODD_KEY = '<b>Zoë & "Söhne"</b> ' + "W" * 60


def cells(panel):
    return [row.locator("th, td").all_text_contents()[:5] for row in panel.locator("tbody tr").all()]


def record(route, seen):
    response = route.fetch()
    seen.append(response.text())
    route.fulfill(response=response)


def test_two_blocked_keys_are_listed_and_released(browser, workspace, pictures):
    world = World(workspace, ORDERED)
    acme, odd = world.block("acme", "HTTP 500 from acme.example", 4), world.block(ODD_KEY, "mailbox <i>full</i>", 1)
    world.start_worker(concurrency=4)
    with opened(browser, world.url, "#topics?topic=emails") as page:
        page.get_by_text("2 blocked keys").wait_for()
        page.get_by_role("link", name="sender", exact=True).click()
        panel = page.get_by_role("region", name="Blocked keys")
        page.locator(".why", has_text="See the blocked keys").wait_for()
        until("both are listed", lambda: cells(panel) == [[job, "Unlock to see it", "Unlock to see it", "1", behind]
                                                          for job, behind in ((acme, "4"), (odd, "1"))])
        assert "acme" not in page.content() + str(world.snapshot())

        press_on(page, "Unlock to see keys and errors")
        page.get_by_role("dialog").wait_for()
        page.keyboard.type("shop\n")
        until("they have names", lambda: [row[1] for row in cells(panel)] == ["acme", ODD_KEY])
        assert "HTTP 500 from acme.example" in cells(panel)[0][2] and "mailbox <i>full</i>" in cells(panel)[1][2]
        looks_right(page, pictures, "blocked")

        press_on(page, "Skip: job " + acme)
        page.locator("dialog button[type=submit]:enabled").wait_for()
        press_on(page, "Skip the job")
        panel.get_by_text("Skipped the job.").wait_for()
        until("the others have run in order", lambda: world.finished() == [f"finish acme {number}" for number in range(4)])
        until("it is a failed job", lambda: shown_ids(panel_of(page)) == [acme] and shown_ids(panel) == [odd])
        panel_of(page).get_by_text("HTTP 500 from acme.example").wait_for()

        page.goto(world.url + "#find?id=" + acme)
        until("the search has its error and key", lambda: re.search(r"(?s)^Failed.*HTTP 500.*Key: acme", fact(page, "Channel sender")))
        page.goto(world.url + "#find?id=" + odd)
        page.get_by_role("region", name="Blocked key in emails/sender").get_by_text(ODD_KEY).wait_for()
        looks_right(page, pictures, "blocked-found")
        world.fix()
        page.get_by_role("button", name="Retry now: job " + odd).click()
        confirm(page, "Retry now")
        page.locator("main").get_by_text("The job is due now.").wait_for()
        until("it runs before the next one", lambda: world.finished()[4:] == ["later mailbox <i>full</i>", "finish <b>Z 0"])
    assert "acme" not in world.console.output()


def test_without_errors_a_key_stays_unnamed_and_without_the_switch_it_is_counted(browser, workspace):
    world = World(workspace, ORDERED, errors=False)
    job = world.block("acme", "acme is down", 2)
    world.start_worker()
    with opened(browser, world.start_console().url, ADDRESS, quiet=False) as page:
        panel = page.get_by_role("region", name="Blocked keys")
        panel.locator("code", has_text="rustqueuectl keys blocked emails sender").wait_for()
        assert "1 blocked key" in panel.inner_text() and "--dead-letters" in panel.inner_text()
    with opened(browser, world.url, ADDRESS) as page:
        seen = []
        page.route("**/api/**", lambda route: record(route, seen))
        unlock(page)
        page.get_by_role("button", name="Skip: job " + job).click()
        confirm(page, "Skip the job")
        until("the others have run", lambda: len(world.finished()) == 2)
        until("it is a failed job", lambda: shown_ids(panel_of(page)) == [job])
        page.unroute_all(behavior="wait")
        assert job in "".join(seen) and "acme" not in page.content() + "".join(seen)


def test_a_healthy_import_blocks_nothing(browser, workspace):
    world = World(workspace, ORDERED)
    world.brokers[0].post("/mpub?topic=emails&key=acme", b"sleep 0.05\n" * 5000)
    world.start_worker(concurrency=4)
    with opened(browser, world.url, ADDRESS) as page:
        page.locator(".why", has_text="earlier ones with the same key").wait_for()
        assert not re.search(r"blocked|raise|\bhang", page.inner_text("main"), re.I)
