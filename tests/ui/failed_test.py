"""Support staff list, retry and discard failed jobs on a Channel's page."""
import base64, pathlib, signal

import pytest

from tests.support.waiting import until
from tests.ui.failed import ADDRESS, BODY, ERRORS, World, confirm, fail_all, panel_of, shown_ids, unlock
from tests.ui.page import WIDE, english, findings, opened, press_on, tile


def test_find_one_retry_it_discard_two_and_retry_the_rest(browser, workspace):
    world = World(workspace)
    jobs = fail_all(world)
    with opened(browser, world.url, "#topics?topic=emails") as page:
        page.get_by_role("link", name="6 dead letters").click()
        panel = panel_of(page)
        until("all are listed, the oldest first", lambda: shown_ids(panel) == jobs)
        assert b"bad gateway" not in world.wire()
        unlock(page)
        until("the errors are text", lambda: panel.locator("samp").all_text_contents()[:4] == [
            "HTTP 502: bad gateway", "invalid address: nobody", ERRORS[2].decode(), r"bell\x07 \xff\xfe \xe2\x80\xae"])
        assert panel.locator("tbody img, tbody b").count() == 0
        assert panel.locator("tbody tr").first.locator("td").all_text_contents()[2:4] == ["rejected by its worker", "1"]

        panel.get_by_role("searchbox").fill(jobs[1])
        page.keyboard.press("Enter")
        until("one is found", lambda: shown_ids(panel) == [jobs[1]])
        panel.get_by_label("Select job " + jobs[1]).check()
        panel.get_by_role("button", name="Retry selected").click()
        confirm(page, "Retry 1 job")
        panel.get_by_text("Retried 1 job.").wait_for()
        assert world.work() == [0, 1, 0]

        panel.get_by_role("searchbox").fill("")
        for job in jobs[2:4]:
            panel.get_by_label("Select job " + job).check()
        panel.get_by_role("button", name="Discard selected").click()
        confirm(page, "Discard 2 jobs")
        panel.get_by_text("Discarded 2 jobs.").wait_for()
        page.reload()
        until("three are left", lambda: shown_ids(panel) == [jobs[0], *jobs[4:]])

        panel.get_by_role("button", name="Retry all").click()
        page.get_by_role("button", name="Retry 3 jobs").wait_for()
        late = world.fail(0, b"after the preview")
        confirm(page, "Retry 3 jobs")
        panel.get_by_text("Retried 3 jobs.").wait_for()
        until("the later failure stays", lambda: shown_ids(panel) == [late])
    assert world.work() == [1, 1, 1]
    assert len(world.logged("admin_change")) == 6 and world.logged("errors_read")
    wire = world.wire()
    assert b"bad gateway" in wire and not [text for text in (BODY.encode(), base64.b64encode(BODY.encode())[:16], b"body_base64") if text in wire]


def test_keys_are_text_and_are_shown_only_with_errors(browser, workspace):
    keys = ["tenant  42", "O'Brien & \"Söhne\" 张三", '<img src=x onerror="alert(1)"><b>bold</b>', "W" * 128]
    world = World(workspace)
    jobs = [world.fail(number % 3, b"timed out", key=key) for number, key in enumerate([*keys, None])]
    with opened(browser, world.url, ADDRESS + "&show=failed", 400) as page:
        panel = panel_of(page)
        until("all are listed", lambda: shown_ids(panel) == jobs)
        assert b"tenant" not in world.wire() and "tenant" not in str(world.listed())
        unlock(page)
        until("the keys are text", lambda: panel.locator(".failed__key").all_inner_texts() == keys)
        assert panel.locator("tbody img, tbody b").count() == 0 and page.evaluate(WIDE) == 0 and findings(page) == []
    assert "tenant" not in world.console.output()


def test_without_errors_no_key_leaves_the_broker(browser, workspace):
    world = World(workspace, errors=False)
    job = world.fail(0, b"timed out", key="tenant 42")
    with opened(browser, world.url, ADDRESS + "&show=failed") as page:
        panel = panel_of(page)
        unlock(page)
        panel.get_by_label("Select job " + job).check()
        panel.get_by_role("button", name="Retry selected").click()
        confirm(page, "Retry 1 job")
        panel.get_by_text("Retried 1 job.").wait_for()
    assert b"tenant" not in world.wire()
    assert world.receive(0)["X-RustQueue-Key"] == "tenant%2042"


def test_the_keyboard_is_enough(browser, workspace):
    world = World(workspace)
    jobs = fail_all(world)
    with opened(browser, world.url, ADDRESS + "&show=failed", 400) as page:
        panel = panel_of(page)
        panel.locator("tbody tr").first.wait_for()
        press_on(page, "Select job " + jobs[0], "Space")
        press_on(page, "Retry selected")
        page.get_by_role("dialog").wait_for()
        page.keyboard.type("shop\n")
        page.get_by_role("button", name="Retry 1 job").wait_for()
        press_on(page, "Retry 1 job")
        panel.get_by_text("Retried 1 job.").wait_for()
        assert page.evaluate("document.activeElement.textContent").strip() == "Retried 1 job."
        press_on(page, "Discard all")
        page.get_by_label("Type emails/sender to confirm").wait_for()
        page.keyboard.type("emails\n")
        assert page.get_by_role("button", name="Discard 5 jobs").is_disabled()
        page.keyboard.type("/sender\n")
        panel.get_by_text("This Channel has no failed jobs.").wait_for()
    assert world.work() == [1, 0, 0]


@pytest.mark.parametrize("width, language, theme", [(1440, "en", "light"), (1024, "zh", "dark"), (400, "en", "dark"), (400, "zh", "light")])
def test_how_it_looks(browser, workspace, pictures, width, language, theme):
    world = World(workspace)
    fail_all(world)
    for number in (0, 1, 1):
        world.publish(number)
        world.receive(number, "rustqueue-python/0.17.0 (mailer-7f9c)")
    world.brokers[2].kill()

    def look(name):
        assert findings(page) == [] and page.evaluate(WIDE) <= 0
        assert language == "en" or english(page, "code, kbd, samp, [lang=en]") == []
        if pictures:
            pathlib.Path(pictures).mkdir(parents=True, exist_ok=True)
            page.screenshot(path=f"{pictures}/failed-{name}-{width}-{language}-{theme}.png", full_page=name != "dialog")
    with opened(browser, world.url, ADDRESS, width, {"language": language, "theme": theme}) as page:
        panel = panel_of(page)
        panel.locator("tbody tr").first.wait_for()
        look("locked")
        unlock(page)
        panel.locator("samp").first.wait_for()
        panel.get_by_role("checkbox").nth(1).check()
        look("list")
        panel.locator(".failed__buttons button").last.click()
        page.get_by_role("dialog").get_by_role("textbox").wait_for()
        look("dialog")


def test_with_a_broker_down_and_a_console_that_restarts(browser, workspace):
    world = World(workspace)
    jobs = fail_all(world)
    world.brokers[2].kill()
    with opened(browser, world.url, ADDRESS, quiet=False) as page:
        panel = panel_of(page)
        panel.get_by_text(world.taps[2].address + " is not responding").wait_for()
        assert panel.locator("h2").text_content() == "Failed jobs at least 4"
        unlock(page)
        panel.get_by_role("button", name="Retry all").click()
        page.get_by_role("button", name="Retry 4 jobs").wait_for()
        world.console.kill()
        world.console.start().wait_until("listens again", lambda: world.logged("serving"))
        page.get_by_role("button", name="Retry 4 jobs").click()
        page.get_by_label("Type shop to unlock").fill("shop")
        page.keyboard.press("Enter")
        confirm(page, "Retry 4 jobs")
        panel.get_by_text("Retried 4 jobs.").wait_for()
        world.brokers[2].restart()
        until("its jobs appear without a reload", lambda: shown_ids(panel) == jobs[2::3])
    assert world.work() == [2, 2, 0]


def test_a_running_retry_outlasts_a_reload_and_its_end_may_be_lost(browser, workspace):
    world = World(workspace)
    fail_all(world)
    with opened(browser, world.url, ADDRESS, quiet=False) as page:
        panel = panel_of(page)
        unlock(page)
        panel.get_by_role("button", name="Retry all").click()
        page.get_by_role("button", name="Retry 6 jobs").wait_for()
        world.brokers[2].process.send_signal(signal.SIGSTOP)
        confirm(page, "Retry 6 jobs")
        panel.get_by_text("Retrying: 4 of 6").wait_for()
        page.reload()
        panel.get_by_text("Retrying: 4 of 6").wait_for()
        world.console.kill()
        world.brokers[2].restart()
        world.console.start()
        panel.get_by_text("The Console restarted before this had ended").wait_for()
        panel.get_by_text("Changes are locked.").wait_for()
        unlock(page)
        panel.get_by_role("button", name="Retry all").click()
        confirm(page, "Retry 2 jobs")
        panel.get_by_text("Retried 2 jobs.").wait_for()
    assert world.work() == [2, 2, 2]


def test_each_switch_that_is_off_is_named(browser, workspace):
    world = World(workspace, errors=False)
    world.fail(0, b"a-private-error")
    with opened(browser, world.url, ADDRESS) as page:
        panel_of(page).get_by_text("security.console_errors").wait_for()
        with page.expect_response(lambda response: "/dead-letters?" in response.url and "errors=false" not in response.url) as reload:
            unlock(page)
        assert reload.value.ok
    assert b"a-private-error" not in world.wire()
    world.console.kill()
    world.console.argv.remove("--dead-letters")
    world.console.start().wait_until("listens again", lambda: world.logged("serving"))
    for address in (ADDRESS, "#topics?topic=emails.sender.DLQ"):
        with opened(browser, world.url, address, quiet=False) as page:
            page.get_by_text("start the Console with --dead-letters").wait_for()
            assert page.locator("section.failed").count() == 0


def test_a_hundred_thousand(browser, workspace):
    """A page costs the same however many there are, because each Broker sends only one."""
    world = World(workspace)
    for number, broker in enumerate(world.brokers):
        for first in range(number * 1000, 100_000, 3000):
            broker.publish("emails.sender.DLQ", map(str, range(first, first + 1000)))
    with opened(browser, world.url, ADDRESS) as page:
        panel = panel_of(page)
        panel.get_by_text("100,000").wait_for()
        first = shown_ids(panel)
        assert len(first) == 50 and world.wire().count(b'"timestamp_ns"') <= 2 * 3 * 50
        panel.get_by_role("button", name="Next page").click()
        until("the second page follows", lambda: not set(shown_ids(panel)) & set(first))
        panel.get_by_role("button", name="Previous page").click()
        until("the first page is back", lambda: shown_ids(panel) == first)

        seen, after = [], ""
        while after is not None:
            listed = world.listed("&limit=200&after=" + after)
            seen += [job["id"] for job in listed["jobs"]]
            after = listed["next"]
        assert len(seen) == len(set(seen)) == 100_000

        unlock(page)
        panel.get_by_role("button", name="Retry all").click()
        confirm(page, "Retry 100,000 jobs")
        panel.locator(".failed__result").wait_for()
        page.reload()
        panel.get_by_text("This Channel has no failed jobs.").wait_for()
    assert sum(world.cluster.depths("emails", "sender")) == 100_000


def test_an_http_worker_is_one_row(browser, workspace):
    world = World(workspace)
    for number in range(8):
        world.publish(number % 3)
        world.receive(number % 3, "rustqueue-python/0.17.0 (mailer-1)")
    with opened(browser, world.url, ADDRESS) as page:
        row = page.get_by_role("region", name="HTTP workers").locator("tbody tr")
        row.wait_for()
        *cells, held, _ = row.locator("th, td").all_text_contents()
        assert cells == ["127.0.0.1 rustqueue-python/0.17.0 (mailer-1)", "busy", "8"] and held != "–"
        assert tile(page, "HTTP workers") == "1" and page.get_by_text("RDY", exact=True).count() == 0
