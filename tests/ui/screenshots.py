"""Retakes the manual's pictures of the Console over real Brokers (scripts/ui screenshots).

    python3 -m tests.ui.screenshots --programs build/dev/bin [--into docs/images]        the picture of the delete dialog needs `k8s/cluster/build kubernetes`
"""
import argparse, pathlib, sys

from playwright.sync_api import sync_playwright

from tests.support import ROOT
from tests.support.consumer import finish
from tests.support.waiting import until
from tests.support.workspace import Workspace
from tests.ui import diagnoses, failed, fleet, managed, person
from tests.ui.page import launch, opened

WIDTH = 1200
PLACE = {"timezone_id": "UTC", "locale": "en-US"}


def take(page, into, name, height):
    page.set_viewport_size({"width": WIDTH, "height": height})
    page.evaluate("document.fonts.ready")
    page.screenshot(path=into / (name + ".png"), animations="disabled")
    print(into / (name + ".png"), flush=True)


def fill(cluster):
    """A shop whose billing is too slow, and whose mail sender has stopped."""
    cluster.create("orders", "billing", "shipping")
    cluster.create("mails", "sender")
    cluster.publish("orders", 12400)
    cluster.publish("mails", 430)
    cluster.consume("orders", "shipping", finish, ready=200)
    cluster.consume("orders", "billing", lambda message_id, body: None if cluster.ending.wait(0.2) else finish(message_id, body), ready=1)
    cluster.keep_publishing("orders", per_second=100)
    cluster.keep_publishing("mails", per_second=10)


def of_backlogs(browser, programs, into):
    with Workspace(programs) as workspace:
        world = diagnoses.World(workspace, "--name", "shop")
        fill(world.cluster)
        with opened(browser, world.url, "#overview", WIDTH, **PLACE) as page:
            diagnoses.anomaly(page, "backlog_growing", "orders/billing")
            diagnoses.anomaly(page, "no_consumer", "mails/sender")
            until("the rates are steady", lambda: len(world.snapshot()["history"]) >= 20)
            take(page, into, "console-overview", 800)
        with opened(browser, world.url, "#topics?topic=orders&channel=billing", WIDTH, {"theme": "dark"}, **PLACE) as page:
            page.get_by_text("worker").first.wait_for()
            take(page, into, "console-channel", 700)


def of_failed_jobs(browser, programs, into):
    with Workspace(programs) as workspace:
        world = failed.World(workspace)
        errors = (("reject", "invalid address: nobody"), ("requeue", "HTTP 502 from smtp.example: bad gateway"),
                  ("requeue", "HTTP 502 from smtp.example: bad gateway"), ("reject", "template welcome-de is missing"),
                  ("requeue", "TimeoutError: no response within 30 s"))
        for number, (verb, error) in enumerate(errors):
            world.fail(number % 3, error.encode(), verb)
        with opened(browser, world.url, failed.ADDRESS, WIDTH, **PLACE) as page:
            failed.unlock(page)
            panel = failed.panel_of(page)
            panel.locator("samp").first.wait_for()
            panel.get_by_role("button", name="Group by error").click()
            panel.locator(".failed__groups").wait_for()
            for row in (2, 3):
                panel.get_by_role("checkbox").nth(row).check()
            page.get_by_text("5 messages are dead letters").wait_for()
            page.mouse.move(0, 0)
            take(page, into, "console-failed-jobs", 1040)


def of_blocked_keys(browser, programs, into):
    with Workspace(programs) as workspace:
        world = fleet.World(workspace, fleet.ORDERED)
        world.block("acme", "HTTP 502 from mail.acme.example", 14)
        world.block("globex", "mailbox is full", 3)
        world.start_worker(concurrency=4)
        with opened(browser, world.url, fleet.ADDRESS, WIDTH, **PLACE) as page:
            failed.unlock(page)
            page.get_by_text("mailbox is full").wait_for()
            page.get_by_role("region", name="Blocked keys").screenshot(path=into / "console-blocked-keys.png", animations="disabled")
            print(into / "console-blocked-keys.png", flush=True)


def of_a_change(browser, programs, into):
    with Workspace(programs) as workspace:
        world = managed.World(workspace)
        with person.as_person(browser, world, width=WIDTH, **PLACE) as page:
            dialog = person.choose(page, "reports", "Delete")
            dialog.get_by_role("textbox").fill("reports")
            dialog.locator("button[type=submit]:enabled").wait_for()
            take(page, into, "console-delete", 640)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True)
    parser.add_argument("--into", type=pathlib.Path, default=ROOT / "docs" / "images")
    args = parser.parse_args()
    if managed.missing():
        sys.exit("Error: " + managed.missing())
    with sync_playwright() as playwright:
        browser = launch(playwright)
        of_backlogs(browser, args.programs, args.into)
        of_failed_jobs(browser, args.programs, args.into)
        of_blocked_keys(browser, args.programs, args.into)
        of_a_change(browser, args.programs, args.into)
        browser.close()


if __name__ == "__main__":
    main()
