#!/usr/bin/env python3
"""Retakes the manual's pictures of the Console over real Brokers (scripts/ui screenshots).

    screenshots.py --programs build/dev/bin [--into docs/images]        the picture of the delete dialog needs `k8s/cluster/build kubernetes`
"""
import argparse, pathlib, sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
from playwright.sync_api import sync_playwright
import incidents, manage, managed
from incidents import oncall
from page import ROOT, launch, opened

WIDTH = 1200
PLACE = {"timezone_id": "UTC", "locale": "en-US"}


def take(page, into, name, height):
    page.set_viewport_size({"width": WIDTH, "height": height})
    page.evaluate("document.fonts.ready")
    page.screenshot(path=into / (name + ".png"), animations="disabled")
    print(into / (name + ".png"), flush=True)


def fill(stage):
    """A shop whose billing is too slow, and whose mail sender has stopped."""
    stage.create("orders", "billing", "shipping")
    stage.create("mails", "sender")
    stage.publish("orders", 12400)
    stage.publish("mails", 430)
    stage.consume("orders", "shipping", oncall.finish, ready=200)
    stage.consume("orders", "billing", lambda message_id, body: None if stage.ending.wait(0.2) else oncall.finish(message_id, body), ready=1)
    stage.keep_publishing("orders", per_second=100)
    stage.keep_publishing("mails", per_second=10)


def of_backlogs(browser, programs, into):
    world = incidents.World(programs, "--name", "shop")
    try:
        fill(world.stage)
        with opened(browser, world.url, "#overview", WIDTH, **PLACE) as page:
            incidents.anomaly(page, "backlog_growing", "orders/billing")
            incidents.anomaly(page, "no_consumer", "mails/sender")
            oncall.until("the rates are steady", lambda: len(world.snapshot()["history"]) >= 20)
            take(page, into, "console-overview", 800)
        with opened(browser, world.url, "#topics?topic=orders&channel=billing", WIDTH, {"theme": "dark"}, **PLACE) as page:
            page.get_by_text("worker").first.wait_for()
            take(page, into, "console-channel", 700)
    finally:
        world.end()


def of_a_change(browser, programs, into):
    world = managed.World(programs)
    try:
        with manage.as_person(browser, world, width=WIDTH, **PLACE) as page:
            dialog = manage.choose(page, "reports", "Delete")
            dialog.get_by_role("textbox").fill("reports")
            dialog.locator("button[type=submit]:enabled").wait_for()
            take(page, into, "console-delete", 640)
    finally:
        world.end()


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
        of_a_change(browser, args.programs, args.into)
        browser.close()


if __name__ == "__main__":
    main()
