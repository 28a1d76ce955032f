"""What people change with the page, over a queue on a real API server. Each case leaves Topics that the next ones do not need, so
any of them runs alone."""
import json, pathlib, signal, time

import pytest

from tests.support.waiting import until
from tests.ui import managed
from tests.ui.managed import ANN, BOB, USER, patched_status
from tests.ui.page import WIDE, findings, opened
from tests.ui.person import SCOPE, as_person, choose, confirm, ends, unlock

NAMES = "[...document.querySelectorAll('tbody th a')].map(a => a.textContent)"

pytestmark = pytest.mark.steps


@pytest.fixture(scope="module")
def w(shared):
    if managed.missing():
        pytest.skip(managed.missing())
    return managed.World(shared)


def open_part(page, name):
    """Each from where the one before it left the page, in any language."""
    if name == "menu":
        page.locator("tbody button[aria-haspopup=menu]").first.click()
        page.get_by_role("menuitem").first.wait_for()
    elif name == "delete":
        page.get_by_role("menuitem").last.click()
        page.locator("dialog .facts").wait_for()
    else:
        page.keyboard.press("Escape")
        page.evaluate("location.hash = '#topics'")
        page.locator(".finder").wait_for()
        page.locator(".strip button").last.click()
        page.locator("dialog select").select_option("live")


def test_locked_or_reading(browser, w):
    """whoever is locked can only unlock, and whoever may only read sees no action at all"""
    for address in ("#topics", "#topics?topic=reports", "#topics?topic=reports&channel=nightly"):
        with opened(browser, w.url, address, extra_http_headers={USER: ANN}) as page:
            page.get_by_text("Changes are locked.").wait_for()
            menus = page.locator("button[aria-haspopup=menu]")
            assert menus.count() > 0 and all(menus.nth(n).is_disabled() for n in range(menus.count()))
            strip = page.locator(".strip button")
            assert [strip.nth(n).text_content() for n in range(strip.count()) if strip.nth(n).is_enabled()] == ["Unlock"]
        with as_person(browser, w, address, BOB) as page:
            assert page.locator(".strip").text_content() == "You can look at everything here, and change nothing."
            assert page.locator("button[aria-haspopup=menu], .strip button").count() == 0


def test_under_other_names(browser, w):
    """under a name that is listed Ann unlocks; under another the page shows the Topics, no action, and what to set"""
    # A browser takes every name below localhost for this machine.
    with opened(browser, w.url.replace("127.0.0.1", "listed.localhost"), "#topics", extra_http_headers={USER: ANN}) as page:
        unlock(page)
    with opened(browser, w.url.replace("127.0.0.1", "other.localhost"), "#topics", quiet=False, extra_http_headers={USER: ANN}) as page:
        said = page.locator(".strip").text_content()
        assert "other.localhost" in said and "console.management.hosts" in said, said
        assert "reports" in page.evaluate(NAMES)
        assert page.locator("button[aria-haspopup=menu], .strip button").count() == 0
        assert not findings(page)


def test_from_unlocking_to_the_event(browser, w):
    """Ann unlocks by typing the queue's name, makes a Topic and a Channel, and the Events say that it was her"""
    with opened(browser, w.url, "#topics", extra_http_headers={USER: ANN}) as page:
        page.get_by_role("button", name="Unlock", exact=True).click()
        dialog = page.get_by_role("dialog")
        field, submit = dialog.get_by_role("textbox"), dialog.locator("button[type=submit]")
        assert field.evaluate("field => field === document.activeElement")
        field.fill("sales/shop2")
        assert submit.is_disabled()
        field.fill(SCOPE)
        page.keyboard.press("Enter")
        page.get_by_text("Changes are unlocked until").wait_for()
        page.reload()
        page.get_by_text("They are recorded under the name ann.").wait_for()

        page.get_by_role("button", name="Create Topic").click()
        dialog.get_by_label("Name").fill("fresh")
        dialog.get_by_label("Delivery").select_option("live")
        assert submit.is_disabled()
        dialog.get_by_label("Dropped after, in seconds").fill("3600")
        page.keyboard.press("Enter")
        dialog.get_by_text("Nobody gets its messages until it has a Channel.").wait_for()
        confirm(dialog)
        ends(page, "Create fresh")
        page.get_by_role("link", name="fresh", exact=True).click()
        page.get_by_text("what is older than 1 hr is dropped").wait_for()
        page.get_by_role("button", name="Create Channel").click()
        dialog.get_by_label("Name").fill("reader")
        page.keyboard.press("Enter")
        confirm(dialog)
        ends(page, "Create fresh/reader")
        page.evaluate("location.hash = '#operations'")
        page.get_by_role("button", name="Only changes made here").click()
        for event in ("topic.create of fresh: Accepted, asked for by ann", "topic.create of fresh: Succeeded", "channel.create of fresh/reader: Succeeded"):
            page.get_by_text(event).wait_for()
        reasons = page.locator("tbody th").all_text_contents()
        assert all(reason.startswith("ConsoleManagement") for reason in reasons), reasons


def test_a_wrong_name(browser, w):
    """without the exact name nothing is emptied; Escape closes the dialog, and the focus is back at the menu"""
    with as_person(browser, w, "#topics?topic=reports") as page:
        applied = []
        page.on("request", lambda request: request.url.endswith("/apply") and applied.append(request.post_data_json))
        dialog = choose(page, "weekly", "Empty")
        field, submit = dialog.get_by_role("textbox"), dialog.locator("button[type=submit]")
        assert field.evaluate("field => field === document.activeElement")
        submit.get_by_text("Empty weekly, 250 messages").wait_for()
        assert "Stored" not in dialog.text_content()
        for wrong in ("", "week", "Weekly", "weekly ", "reports"):
            field.fill(wrong)
            assert submit.is_disabled(), wrong
        page.keyboard.press("Enter")
        assert dialog.is_visible()
        page.keyboard.press("Escape")
        dialog.wait_for(state="detached")
        assert page.evaluate("document.activeElement.ariaLabel") == "Actions for weekly"
        confirm(choose(page, "weekly", "Empty"), "weekly")
        ends(page, "Empty reports/weekly")
        assert [order["confirmation"] for order in applied] == ["weekly"]
        left = {c["name"]: c["depth"] for t in w.snapshot()["topics"] if t["name"] == "reports" for c in t["channels"]}
        assert left == {"nightly": 250, "weekly": 0}


def test_deleted_and_created_again(browser, w):
    """a deleted Topic is refused by every Broker until somebody creates it again"""
    assert w.publish(2, "passing", 5) == 200
    with as_person(browser, w) as page:
        page.get_by_role("link", name="passing", exact=True).wait_for()
        until("it can be changed", lambda: w.phase("passing") == "ACTIVE")
        confirm(choose(page, "passing", "Delete"), "passing")
        ends(page, "Delete passing")
        row = page.locator("tbody tr", has=page.get_by_role("link", name="passing", exact=True))
        row.get_by_text("The name is closed until").wait_for()
        assert [w.publish(n, "passing", 1) for n in managed.BROKERS] == [409] * 3
        dialog = choose(page, "passing", "Create again")
        dialog.get_by_role("button", name="Continue").click()
        confirm(dialog)
        ends(page, "Create passing")
        row.get_by_text("The name is closed until").wait_for(state="detached")
        assert w.publish(2, "passing", 1) == 200


def test_a_dialog_stays_new(browser, w):
    """an open dialog gets new figures before its preview is over, says that they changed, and keeps what was typed"""
    with as_person(browser, w, "#topics?topic=mails") as page:
        page.clock.install()
        dialog = choose(page, "sender", "Delete")
        field = dialog.get_by_role("textbox")
        dialog.get_by_role("button", name="Delete sender, 400 messages").wait_for()
        field.type("send")
        assert w.publish(0, "mails", 5) == 200
        until("the Console has counted again", lambda: next(t for t in w.snapshot()["topics"] if t["name"] == "mails")["depth"] == 405)
        page.clock.fast_forward(50_000)
        dialog.get_by_text("405 (was 400)").wait_for()
        dialog.get_by_text("Figures have changed since you opened this.").wait_for()
        assert field.input_value() == "send" and field.evaluate("field => field === document.activeElement")


def test_rows_stay_under_a_menu(browser, w):
    """no row moves while a menu is open, and a keyboard opens and leaves it"""
    with as_person(browser, w) as page:
        page.get_by_role("button", name="Actions for mails", exact=True).focus()
        page.keyboard.press("Enter")
        page.get_by_role("menuitem", name="Configure").wait_for()
        names = page.evaluate(NAMES)
        assert names.index("mails") < names.index("orders"), names
        assert w.publish(0, "orders", 900) == 200
        row = page.locator("tbody tr", has=page.get_by_role("link", name="orders", exact=True))
        row.get_by_text("960").first.wait_for()
        assert page.evaluate(NAMES) == names
        page.keyboard.press("Escape")
        assert page.evaluate("document.activeElement.ariaLabel") == "Actions for mails"
        page.evaluate("document.activeElement.blur()")
        page.wait_for_function("() => { const names = %s; return names.indexOf('orders') < names.indexOf('mails'); }" % NAMES)


def test_the_time_runs_out(browser, w):
    """the page warns before changes lock, and locks them"""
    with as_person(browser, w) as page:
        soon = {"expires_at_ms": int(time.time() * 1000) + 6000}
        page.route("**/api/v1/management", lambda route: patched_status(route, soon))
        page.reload()
        page.wait_for_function("() => document.getElementById('announcements').textContent.startsWith('Changes lock in')")
        page.get_by_role("button", name="Unlock again").wait_for()
        page.get_by_text("Changes are locked.").wait_for()
        assert page.get_by_role("button", name="Create Topic").is_disabled()


def test_names_and_lines_are_copied(browser, w):
    """a name can be copied, and the lines that show dead letters and send them back"""
    with as_person(browser, w, "#topics?topic=mails&channel=sender", BOB, permissions=["clipboard-read", "clipboard-write"]) as page:
        for button, text in (("Copy sender", "sender"), *(("Copy " + line, line + " -n ") for line in ("rustqueuectl dead-letters list mails sender", "rustqueuectl dead-letters redrive mails sender"))):
            page.get_by_role("button", name=button, exact=True).click()
            page.wait_for_function("async text => (await navigator.clipboard.readText()).startsWith(text)", arg=text)


def test_looks(browser, w, pictures):
    """strip, menus and dialogs at each width, in both languages and themes: axe finds nothing, and nothing stands out of the
    window"""
    wrong = []
    for width, language, theme in ((1440, "en", "light"), (1440, "zh", "dark"), (390, "en", "dark"), (390, "zh", "light")):
        with as_person(browser, w, "#topics?topic=reports", width=width, choices={"language": language, "theme": theme}) as page:
            for name in ("menu", "delete", "create"):
                open_part(page, name)
                here = "%s-%d-%s-%s" % (name, width, language, theme)
                wrong += ["%s: %s" % (here, finding) for finding in findings(page)]
                if page.evaluate(WIDE) > 0:
                    wrong.append(here + ": too wide")
                if pictures:
                    pathlib.Path(pictures).mkdir(parents=True, exist_ok=True)
                    page.screenshot(path="%s/managed-%s.png" % (pictures, here))
    assert not wrong, json.dumps(wrong, ensure_ascii=False)


def test_a_killed_console(browser, w):
    """a change that was accepted is made at every Broker, also when the Console is killed in the middle of it"""
    silent = next(p for p in w.brokers if p.name == "broker-2").process
    with as_person(browser, w, "#topics", quiet=False) as page:
        dialog = choose(page, "orders", "Pause")
        assert page.evaluate("document.activeElement.textContent") == "Cancel"
        dialog.get_by_text("shop-0, shop-1, shop-2").wait_for()
        # One Broker cannot do it yet, and nobody has noticed.
        silent.send_signal(signal.SIGSTOP)
        try:
            confirm(dialog)
            assert w.phase("orders") == "APPLYING"
            w.console.kill()
        finally:
            silent.send_signal(signal.SIGCONT)
        w.start_console()
        until("the change is over", lambda: w.phase("orders") == "ACTIVE")
        paused = [t["paused"] for n in managed.BROKERS for t in managed.get(w.broker(n), "/stats?format=json&topic=orders")["topics"]]
        assert paused == [True] * 3
        page.locator("tbody tr", has=page.get_by_role("link", name="orders", exact=True)).get_by_text("paused").wait_for()
        # The new one knows nobody.
        dialog = choose(page, "orders", "Unpause")
        dialog.get_by_text("Changes were locked while this was open.").wait_for()
        dialog.get_by_role("textbox").fill(SCOPE)
        page.keyboard.press("Enter")
        dialog.get_by_text("Its messages are delivered again.").wait_for()
        confirm(dialog)
        ends(page, "Unpause orders")
