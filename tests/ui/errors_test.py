"""Support staff search and group failed jobs by their error, and "all" means what the list showed."""
import json, re, time

import pytest

from tests.support.waiting import until
from tests.ui.failed import confirm, panel_of, shown_ids, unlock
from tests.ui.fleet import ADDRESS, World
from tests.ui.page import WIDE, fact, looks_right, opened, press_on
from tests.ui.world import LONG

ERRORS = ["user 10041 not found", "HTTP 502 from smtp", "user 10977 not found", r"cannot open C:\new\reports", "HTTP 502 from sms",
          "user 20013 not found"]


@pytest.fixture
def world(workspace):
    world = World(workspace)
    world.worker = world.start_worker()
    return world


def search(page, text):
    panel_of(page).get_by_role("searchbox").fill(text)
    page.keyboard.press("Enter")


def groups(page):
    return [(int(button.locator("strong").inner_text().replace(",", "")), button.locator("samp").inner_text())
            for button in page.locator(".failed__groups button").all()]


def discard(page, label):
    page.get_by_label("Type emails/sender to confirm").fill("emails/sender")
    confirm(page, label)


def test_a_search_and_a_group_are_retried_and_discarded_as_shown(browser, world, pictures):
    jobs = world.fail(*ERRORS)
    with opened(browser, world.url, ADDRESS + "&show=failed") as page:
        panel = panel_of(page)
        search(page, "http 502")
        panel.get_by_text("Unlock to search the errors.").wait_for()
        unlock(page)
        assert panel.locator("samp", has_text="cannot open").inner_text().endswith(r"C:\new\reports")
        search(page, "http 502")
        panel.get_by_text("2 jobs match.").wait_for()
        assert shown_ids(panel) == [jobs[1], jobs[4]]
        jobs += world.fail("HTTP 502 once more")
        panel.get_by_text("Jobs have come or gone since this search").wait_for()
        panel.get_by_role("button", name="Discard all matches").click()
        assert fact(page, "Error contains") == "http 502"
        discard(page, "Discard 2 jobs")
        until("the later match stays", lambda: shown_ids(panel) == [jobs[6]])

        panel.get_by_role("searchbox").fill("")
        press_on(page, "Group by error")
        until("the users are one group", lambda: [count for count, _ in groups(page)] == [3, 1, 1])
        assert groups(page)[0][1].endswith("user * not found")
        looks_right(page, pictures, "groups")
        page.locator(".failed__groups button").first.press("Enter")
        until("the list has only them", lambda: shown_ids(panel) == [jobs[0], jobs[2], jobs[5]])
        world.fix()
        press_on(page, "Retry all matches")
        confirm(page, "Retry 3 jobs")
        until("they have run", lambda: sorted(world.finished()) == ["reject " + error for error in ERRORS if "user" in error])
        panel.get_by_role("button", name="Back to all errors").click()
        until("the others stay", lambda: shown_ids(panel) == [jobs[3], jobs[6]])
        panel.get_by_role("button", name="Lock", exact=True).click()
        until("no error is left on the page", lambda: page.locator("samp").count() == 0)

        page.goto(world.url + "#find?id=" + jobs[0])
        assert fact(page, "Channel sender").startswith("Failed, then retried")
        page.goto(world.url + "#find?id=" + jobs[1])
        page.get_by_text("Failed, then discarded").wait_for()


def test_discard_all_on_a_paused_page_spares_what_it_does_not_show(browser, world):
    jobs = world.fail(*ERRORS[:3])
    with opened(browser, world.url, ADDRESS) as page:
        panel = panel_of(page)
        unlock(page)
        panel.locator("samp").first.wait_for()
        page.get_by_role("button", name="Pause updates").click()
        unseen = world.fail(*ERRORS[3:5])
        assert shown_ids(panel) == jobs
        panel.get_by_role("button", name="Discard all").click()
        discard(page, "Discard 3 jobs")
        until("the unseen ones stay", lambda: shown_ids(panel) == unseen)


def test_links_searches_and_a_second_tab_keep_their_place(browser, world):
    jobs = world.fail(*ERRORS[:3])
    with opened(browser, world.url, f"{ADDRESS}&id={jobs[0]}", quiet=False) as page:
        panel, other = panel_of(page), page.context.new_page()
        other.goto(world.url + ADDRESS)
        panel_of(other).get_by_text("Changes are locked.").wait_for()
        for step, job in ((lambda: page.goto(f"{world.url}{ADDRESS}&id={jobs[1]}"), jobs[1]), (page.go_back, jobs[0])):
            step()
            until("the box and the list agree", lambda job=job: shown_ids(panel) == [job] == [panel.get_by_role("searchbox").input_value()])

        unlock(page)
        unlock(other)
        panel.get_by_label("Select job " + jobs[0]).check()
        search(page, jobs[1])
        panel.get_by_label("Select job " + jobs[1]).check()
        panel.get_by_role("button", name="Discard selected").click()
        confirm(page, "Discard 2 jobs")
        until("the other tab follows", lambda: shown_ids(panel_of(other)) == jobs[2:])
        panel_of(other).get_by_role("button", name="Discard all").click()
        discard(other, "Discard 1 job")
        panel_of(other).get_by_text("This Channel has no failed jobs.").wait_for()


def test_on_a_phone_a_link_arrives_at_the_row_and_long_names_fit(browser, world):
    [job] = world.fail("timed out")
    with opened(browser, world.url, "#find?id=" + job, 400) as page:
        page.set_viewport_size({"width": 400, "height": 640})
        page.get_by_role("link", name="Open the failed job").click()
        page.wait_for_function("() => (box => box?.top > 0 && box.bottom < innerHeight)(document.querySelector('.failed tbody tr')?.getBoundingClientRect())")
    world.cluster.create(LONG, "sender")
    world.start_worker(topic=LONG)
    world.publish("reject timed out", topic=LONG)
    letters = until("it has failed", lambda: [topic["name"] for topic in world.snapshot()["topics"] if re.match("W.*DLQ$", topic["name"])])[0]
    with opened(browser, world.start_console().url, "#find?id=" + job, 390, quiet=False) as page:
        page.get_by_role("link", name="How to retry it").click()
        page.locator("code", has_text="rustqueuectl dead-letters redrive emails sender").wait_for()
        for address, there in (("#overview", ".anomaly"), (f"#topics?q={LONG}/sender", "tbody tr"), ("#topics?topic=" + letters, ".advice a"),
                               ("#topics?topic=" + LONG, "tbody tr"), (f"#topics?topic={LONG}&channel=sender", ".why")):
            page.goto(page.url.split("#")[0] + address)
            page.wait_for_selector(there)
            assert page.evaluate(WIDE) <= 0, address


@pytest.mark.gate
def test_a_hundred_thousand_are_searched(browser, workspace, capsys):
    def reject_all(broker):
        with broker.connect() as client:
            client.body("IDENTIFY", json.dumps({"feature_negotiation": True, "reject": True, "msg_timeout": 600_000}).encode())
            assert client.frame()
            client.subscribe("emails", "sender", 1000)
            for _ in range(broker.channel("emails", "sender")["depth"]):
                job = client.message()
                client.send(b"REJ %s 0 %s\n" % (job.id.encode(), job.body))
            until("all have failed", lambda: broker.channel("emails", "sender")["depth"] == 0)

    world = World(workspace)
    rare = range(5, 100_000, 10_000)
    errors = [f"template {number} is missing" if number in rare else f"user {number + 1000} not found" if number % 4 else "HTTP 502"
              for number in range(100_000)]
    for first in range(0, 100_000, 1000):
        world.brokers[first // 1000 % 3].publish("emails", errors[first:first + 1000])
    for broker in world.brokers:
        reject_all(broker)
    with opened(browser, world.url, ADDRESS) as page:
        panel = panel_of(page)
        panel.get_by_text("100,000").wait_for()
        unlock(page)
        panel.locator("samp").first.wait_for()
        for _ in range(6):
            first = shown_ids(panel)
            panel.get_by_label("Select all jobs on this page").click()
            panel.get_by_role("button", name="Next page").click()
            until("the next page is there", lambda first=first: shown_ids(panel) != first)
        panel.get_by_text("256 selected, which is the most for one change.").wait_for()

        for text, found in (("is MISSING", "10 jobs match."), ("not found", "74,990 jobs match."), ("no such error", "No failed job matches.")):
            started = time.monotonic()
            search(page, text)
            panel.get_by_text(found).wait_for()
            shown = time.monotonic()
            page.request.get(f"{world.url}api/v1/management/dead-letters", params={"topic": "emails", "channel": "sender", "error": text, "count": "true"},
                             fail_on_status_code=True)
            with capsys.disabled():
                print(f"\n{text!r}: {shown - started:.2f} s on the page, {time.monotonic() - shown:.2f} s for the request alone")
        panel.get_by_role("searchbox").fill("")
        panel.get_by_role("button", name="Group by error").click()
        until("they are grouped", lambda: groups(page)[:2] == [(74_990, "user * not found"), (25_000, "HTTP 502")])
        search(page, "is missing")
        until("the rare ones are listed", lambda: sorted(panel.locator("tbody samp").all_text_contents()) == sorted(errors[number] for number in rare))
        panel.get_by_role("button", name="Retry all matches").click()
        confirm(page, "Retry 10 jobs")
        panel.get_by_text("Retried 10 jobs.").wait_for()
    assert world.failed()["total"] == 99_990 and sum(world.cluster.depths("emails", "sender")) == 10
