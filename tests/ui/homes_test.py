"""The page says which Topics depend on a Broker, and what their schedules have done."""
import datetime, re, time

import pytest

from tests.support.waiting import until
from tests.ui.fleet import World
from tests.ui.page import fact, looks_right, opened

NAMES = [f"mail-{number}" for number in range(7)]
SEVEN = "".join(f'[[topics]]\nname = "{name}"\nhome = 1\nschedule = "0 0 29 2 *"\nchannels = [{{ name = "sender", rate = "30/m" }}]\n'
                for name in NAMES) + '[[topics]]\nname = "other"\nhome = 2\nchannels = ["sender"]\n'
EACH_MINUTE = '[[topics]]\nname = "emails"\nhome = 1\nschedule = "* * * * *"\nchannels = ["sender"]\n'


def marked(page):
    return sorted(page.locator("tbody tr", has_text="takes no publishes").locator("th a").all_text_contents())


def test_every_topic_of_a_draining_or_dead_home_is_marked(browser, workspace, pictures):
    world = World(workspace, SEVEN)
    home = world.brokers[0]
    with opened(browser, world.url, "#topics", quiet=False) as page:
        until("all are listed", lambda: page.locator("tbody tr").count() == 8)
        assert marked(page) == []
        home.drain()
        page.get_by_text("is draining. It is the home of these Topics").wait_for()
        until("seven are marked", lambda: marked(page) == NAMES)
        home.kill()
        page.get_by_text("is not responding. It is the home of these Topics").wait_for()

        page.goto(world.url + "#overview")
        finding = page.locator(".anomaly", has_text="A Topic's home is unavailable")
        assert ", ".join(NAMES) in finding.inner_text()
        finding.get_by_role("link").click()
        until("the link leads to those seven", lambda: marked(page) == NAMES and page.locator("tbody tr").count() == 7)
        looks_right(page, pictures, "homes")

        page.get_by_role("link", name=NAMES[3], exact=True).click()
        page.get_by_text("because its home is not responding").wait_for()
        assert [fact(page, name) for name in ("Home", "Schedule", "Rate limit")] == [f"{home.address} (node ID 1)", "0 0 29 2 *", "sender: 30/m"]
        assert fact(page, "Declared in").endswith("shop.toml")
        looks_right(page, pictures, "home-topic")
        page.get_by_role("link", name=home.address).first.click()
        assert (fact(page, "Node ID"), fact(page, "Home of")) == ("1", ", ".join(NAMES))
        page.goto(world.url + "#brokers")
        until("each Broker has its node ID", lambda: sorted(page.locator("tbody td:nth-child(2)").all_text_contents()) == ["1", "2", "3"])
    # This Console has never seen the home, or its Topics.
    with opened(browser, world.start_console().url, "#topics?topic=" + NAMES[3], quiet=False) as page:
        page.get_by_text(", ".join(NAMES)).wait_for()


@pytest.mark.gate
def test_a_schedule_shows_how_its_last_tick_ended_and_which_it_skipped(browser, workspace, pictures):
    def tick(name):
        return datetime.datetime.fromisoformat(page.locator(f"dt:text-is('{name}') + dd time").first.get_attribute("datetime")).timestamp()

    world = World(workspace, EACH_MINUTE)
    world.start_worker("reject no report today")
    with opened(browser, world.url, "#topics?topic=emails", quiet=False) as page:
        until("a tick has failed", lambda: re.search(r"sender: Failed · rejected.*Open the failed job", fact(page, "Last tick")))
        world.brokers[0].kill()
        page.get_by_text("because its home is not responding").wait_for()
        until("the next one is overdue", lambda: "overdue" in fact(page, "Next tick"))
        missed = tick("Next tick")
        world.fix()
        until("another one is due", lambda: time.time() > missed + 61)
        world.brokers[0].start()
        until("the latest has run", lambda: "sender: Finished" in fact(page, "Last tick") and tick("Last tick") > missed)
        assert re.match(r"[1-9] since its home started", fact(page, "Skipped ticks")) and tick("Skipped ticks") >= missed
        looks_right(page, pictures, "ticks")
