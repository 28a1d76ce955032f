"""What a person does with the page."""
import json, re, signal

from tests.ui.page import UI, opened, tile
from tests.ui.world import Console

NAMES = "[...document.querySelectorAll('tbody th a')].map(a => a.textContent)"
FIGURES = "[...document.querySelectorAll('tbody td:nth-child(2)')].map(td => Number(td.textContent.replaceAll(',', '')))"


def expect(page, what, value):
    """Waits until the expression has that value."""
    page.wait_for_function("value => JSON.stringify(%s) === JSON.stringify(value)" % what, arg=value)


def moves(page):
    """Figures are new at least once more."""
    before = page.evaluate(FIGURES)
    page.wait_for_function("before => JSON.stringify(%s) !== JSON.stringify(before)" % FIGURES, arg=before)


def test_backlog_first(browser, world):
    """the largest backlog stands first, and a heading orders by its column"""
    with opened(browser, world.url, "#topics") as page:
        figures = page.evaluate(FIGURES)
        assert figures == sorted(figures, reverse=True) and figures[0] > 0, figures
        page.get_by_role("button", name="Topic", exact=True).click()
        page.mouse.move(0, 0)
        page.locator("thead th:first-child[aria-sort=ascending]").wait_for()
        names = page.evaluate(NAMES)
        assert names == sorted(names, key=str.lower)
        assert page.url.endswith("#topics?sort=name"), page.url
        page.get_by_role("button", name="Oldest", exact=True).click()
        page.locator("thead th[aria-sort=ascending]", has_text="Oldest").wait_for()
        page.set_viewport_size({"width": 1280, "height": 900})
        assert page.get_by_role("button", name="Largest backlog", exact=True).is_visible()


def test_rows_stay(browser, world):
    """rows keep their places under the pointer while figures change, and stand anew when it leaves"""
    with opened(browser, world.url, "#topics?topic=orders&sort=waiting") as page:
        page.wait_for_selector("tbody tr")
        page.hover("tbody tr")
        names = page.evaluate(NAMES)
        for _ in range(3):
            moves(page)
            assert page.evaluate(NAMES) == names
        page.mouse.move(0, 0)
        page.wait_for_function("() => { const f = %s; return JSON.stringify(f) === JSON.stringify(f.toSorted((a, b) => a - b)); }" % FIGURES)


def test_a_link_shows_the_same(browser, world):
    """filter, chips and order stand in the address, and Back brings them back"""
    with opened(browser, world.url, "#topics") as page:
        page.get_by_role("searchbox").fill("orders bill")
        expect(page, NAMES, ["orders"])
        page.get_by_role("button", name="have a backlog").click()
        page.wait_for_function("() => location.hash === '#topics?q=orders+bill&only=backlog'")
        page.get_by_role("link", name="orders", exact=True).click()
        page.get_by_role("heading", name="orders", exact=True).wait_for()
        page.go_back()
        expect(page, NAMES, ["orders"])
        address = page.url[len(world.url):]
    with opened(browser, world.url, address) as page:
        expect(page, NAMES, ["orders"])
        assert page.get_by_role("searchbox").input_value() == "orders bill"


def test_typing_is_left_alone(browser, world):
    """new figures touch neither what is typed, nor focus, selection and scrolling"""
    with opened(browser, world.url, "#topics", 390) as page:
        box = page.get_by_role("searchbox")
        box.type("or")
        page.evaluate("document.querySelector('[role=searchbox], input').setSelectionRange(0, 1); scrollTo(0, 40)")
        state = "[document.activeElement.value, document.activeElement.selectionStart, document.activeElement.selectionEnd, scrollY]"
        before = page.evaluate(state)
        assert before[:3] == ["or", 0, 1], before
        moves(page)
        assert page.evaluate(state) == before


def test_results_are_said(browser, world):
    """a screen reader hears how many Topics match, and no figures"""
    with opened(browser, world.url, "#topics") as page:
        moves(page)
        assert page.locator("#announcements").text_content() == ""
        assert page.locator("[aria-live], [role=status], [role=alert], [role=log]").count() == 1
        page.get_by_role("searchbox").fill("orders")
        expect(page, "document.getElementById('announcements').textContent", "1 of 6 Topics")


def test_paused(browser, world):
    """paused, the page asks for nothing, also after it is loaded again, until it is told to go on"""
    asked = []
    with opened(browser, world.url, "#topics") as page:
        page.get_by_role("button", name="Pause updates").click()
        page.reload()
        page.wait_for_selector("tbody tr")
        page.on("request", lambda request: asked.append(request.url))
        page.wait_for_timeout(5000)
        assert asked == []
        page.get_by_role("button", name="Resume updates").click()
        moves(page)


def test_who_holds_it(browser, world):
    """a Channel says who holds its messages and why nothing flows"""
    for address, why, connections in (("topic=orders&channel=billing", "waiting for a free worker|Messages flow", 3), ("topic=orders&channel=audit", "no client is connected", 0),
                                  ("topic=reports&channel=nightly", "The Channel is paused", 0), ("topic=mails&channel=sender", "RDY 0", 1)):
        with opened(browser, world.url, "#topics?" + address) as page:
            said = page.locator(".why").text_content()
            assert re.search(why, said), said
            assert page.locator("section", has=page.get_by_role("heading", name=re.compile("^Connections"))).locator("tbody tr").count() == connections
            assert tile(page, "Connections") == str(connections)


def test_a_channel_has_charts(browser, world):
    """a Channel's page shows how its own deliveries end, in both languages"""
    for language, title, table, names in (("en", "How deliveries end", "Show as table", ["Finished", "Requeued", "Timed out", "Dead letters"]),
                                          ("zh", "投递结果", "以表格显示", ["完成", "重新入队", "超时", "死信"])):
        for channel, finishes in (("shipping", True), ("audit", False)):
            with opened(browser, world.url, "#topics?topic=orders&channel=" + channel, choices={"language": language}) as page:
                chart = page.get_by_role("region", name=title)
                chart.locator("svg path.line").first.wait_for(state="attached")
                chart.get_by_role("button", name=table).click()
                assert chart.locator("thead th").all_text_contents()[1:] == names
                rates = chart.locator("tbody td:nth-child(2)").all_text_contents()
                assert rates and any(re.search("[1-9]", rate) for rate in rates) == finishes, rates


def test_choices_stay(browser, world):
    """CO-38: language, theme and times are kept, and the page's language is named"""
    with opened(browser, world.url, "#overview", timezone_id="Asia/Shanghai") as page:
        assert "UTC+8" in page.locator(".title__age").text_content()
        page.get_by_role("button", name="Settings").click()
        page.get_by_label("Times").select_option("utc")
        page.keyboard.press("Escape")
        page.get_by_role("button", name="中文").click()
        page.get_by_role("button", name="深色主题").click()
        page.reload()
        page.get_by_role("heading", name="概览").wait_for()
        assert page.evaluate("[document.documentElement.lang, document.documentElement.dataset.theme]") == ["zh-CN", "dark"]
        assert "UTC," in page.locator(".title__age").text_content()


def test_menu(browser, world):
    """CO-37: on a phone the menu opens, and closes by Escape, by the page beside it, by its button and by a choice"""
    with opened(browser, world.url, "#overview", 390) as page:
        button, pages = page.locator("#navigation-toggle"), page.locator("#primary-navigation")
        assert not pages.is_visible()
        button.click()
        pages.get_by_role("link", name="Topics").focus()
        page.keyboard.press("Escape")
        assert not pages.is_visible() and page.evaluate("document.activeElement.id") == "navigation-toggle"
        button.click()
        page.mouse.click(380, 600)
        assert not pages.is_visible()
        button.click()
        button.click()
        assert not pages.is_visible()
        button.click()
        pages.get_by_role("link", name="Topics").click()
        page.get_by_role("heading", name="Topics", level=1).wait_for()
        assert not pages.is_visible()


def test_its_version(browser, world):
    """CO-39: below the menu stands the version of the package"""
    version = json.loads((UI / "package.json").read_text())["version"]
    with opened(browser, world.url, "#overview") as page:
        assert page.locator(".nav__foot").text_content() == "RustQueue " + version


def test_keyboard_alone(browser, world):
    """a keyboard skips to the content, orders a table, opens an explanation and closes it"""
    with opened(browser, world.url, "#topics") as page:
        page.keyboard.press("Tab")
        page.keyboard.press("Enter")
        assert page.evaluate("document.activeElement.id") == "main-content" and page.url.endswith("#topics")
        page.get_by_role("button", name="Waiting", exact=True).focus()
        page.keyboard.press("Enter")
        page.wait_for_function("() => location.hash === '#topics?sort=waiting'")
        page.keyboard.press("Tab")
        page.keyboard.press("Enter")
        page.get_by_text("Ready for delivery").wait_for()
        page.keyboard.press("Escape")
        page.get_by_text("Ready for delivery").wait_for(state="hidden")


def test_a_file(browser, world):
    """the Topics that are shown come as a file, a line a Channel"""
    with opened(browser, world.url, "#topics?q=orders") as page:
        with page.expect_download() as download:
            page.get_by_role("button", name="Download as CSV").click()
        with open(download.value.path()) as f:
            lines = f.read().splitlines()
        assert lines[0].startswith("topic,channel,waiting") and [line.split(",")[1] for line in lines[1:]] == ["billing", "shipping", "audit"] or len(lines) == 4, lines


def test_a_lost_broker(browser, world):
    """a Broker that stops answering is said, its last backlog stays beside the figures, and the figures before are kept when the Console is
    gone"""
    with opened(browser, world.url, "#topics", quiet=False) as page:
        silent = world.brokers[1].process
        silent.send_signal(signal.SIGSTOP)
        try:
            page.wait_for_function("() => document.getElementById('announcements').textContent.includes('has stopped responding')")
            row = page.locator("tbody tr", has=page.get_by_role("link", name="reports", exact=True))
            row.get_by_text("Not included: 2,500 unfinished").wait_for()
        finally:
            silent.send_signal(signal.SIGCONT)
        page.wait_for_function("() => document.getElementById('announcements').textContent.includes('is responding again')")
        page.route("**/api/**", lambda route: route.fulfill(status=502, body="<html>Bad gateway"))
        page.get_by_text("HTTP 502").wait_for()
        assert page.locator("tbody tr").count() == 6
        page.unroute("**/api/**")
        page.get_by_text("HTTP 502").wait_for(state="detached")


def test_under_a_path(browser, world):
    """the page works under a path"""
    below = Console(world, *world.listed, base="/queue")
    try:
        with opened(browser, below.url, "#overview") as page:
            page.wait_for_selector(".trend svg path.line")
    finally:
        below.terminate()
