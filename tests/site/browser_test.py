"""The built site as a reader uses it, in Debian's Chromium and without a network. `scripts/site test` builds it first."""
import contextlib, functools, http.server, re, threading, urllib.parse

import pytest
from playwright.sync_api import expect, sync_playwright

from tests.support import ROOT
from tests.ui.page import PATIENCE_MS, WIDE, launch

expect.set_options(timeout=PATIENCE_MS)


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def url():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Quiet, directory=ROOT / "build/site")) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/"
        server.shutdown()


@pytest.fixture(scope="module")
def browser():
    with sync_playwright() as playwright, contextlib.closing(launch(playwright)) as launched:
        yield launched


@pytest.fixture
def page(browser, url, options, request):
    """A request for another host, or an error in the page, fails the case."""
    wrong = []

    def refuse(route):
        wrong.append("asks for " + route.request.url)
        route.abort()

    with contextlib.closing(browser.new_context(base_url=url, viewport={"width": 1440, "height": 900})) as context:
        context.set_default_timeout(PATIENCE_MS)
        context.route(lambda asked: not asked.startswith(url), refuse)
        opened = context.new_page()
        opened.on("pageerror", lambda error: wrong.append(str(error)))
        opened.on("console", lambda message: wrong.append(message.text) if message.type == "error" else None)
        yield opened
        if options.pictures:
            opened.screenshot(path=f"{options.pictures}/{re.sub(r'\W+', '-', request.node.name)}.png")
    assert not wrong


def visit(page, address):
    page.goto(address)
    page.wait_for_function("document.querySelector('#app').__vue_app__")  # Until then, a click does nothing.


@pytest.mark.parametrize(("words", "wanted"), [
    ("debounce", "/guides/unique-ids.html"),
    ("tenant", "/guides/limits-and-keys.html"),
    ("cron", "/guides/schedules.html"),
    ("idempotent", "/guides/workers.html"),
    ("429", "/reference/http-api.html"),
    ("E_LEASE_OVER", "/reference/http-api.html"),
    ("E_THROTTLED", "/reference/http-api.html"),
    ("E_THROTTLED", "/guides/nsq-clients.html"),
    ("publish_many", "/reference/python.html"),
])
def test_a_search_finds_the_page_among_its_first_three_results(page, words, wanted):
    visit(page, "/")
    page.get_by_role("button", name="Search").click()
    page.locator("#localsearch-input").fill(words)
    results = page.locator("#localsearch-list a.result")
    expect(results.first).to_be_visible()
    found = [each.get_attribute("href") for each in results.all()[:3]]
    paths = [urllib.parse.urlsplit(each).path for each in found]
    assert wanted in paths, found
    results.nth(paths.index(wanted)).click()
    page.wait_for_url(re.compile(re.escape(wanted)))
    expect(page.locator("main")).to_contain_text(words, ignore_case=True)


def test_the_sidebar_has_the_pages_of_the_index(page):
    visit(page, "/")
    listed = re.findall(r"(?m)^- \[(.*?)\]", (ROOT / "docs/README.md").read_text())
    assert len(listed) > 40 and page.locator(".VPSidebar a .text").all_text_contents() == listed


def test_the_choice_of_a_language_holds_on_other_pages(page):
    visit(page, "/guides/publishing.html")
    example = page.locator(".vp-code-group").first
    expect(example.locator("label")).to_have_text(["Python", "TypeScript", "Go"])
    expect(example.locator(".blocks > div:visible")).to_have_class(re.compile("language-python"))
    example.locator("label", has_text="Go").click()
    expect(example.locator(".blocks > div:visible")).to_have_class(re.compile("language-go"))
    page.locator(".VPSidebar").get_by_text("Write a worker").click()
    page.wait_for_url("**/workers.html")
    expect(page.locator("h1")).to_contain_text("worker", ignore_case=True)
    expect(example.locator(".blocks > div:visible")).to_have_class(re.compile("language-go"))
    page.reload()
    expect(example.locator(".blocks > div:visible")).to_have_class(re.compile("language-go"))


def test_a_source_file_is_shown_as_it_is(page):
    """This one is a Helm template, whose braces Vue must not evaluate."""
    name = "helm/rustqueue/templates/_alerts.tpl"
    visit(page, f"/repository/{name}.html")
    assert page.locator("main pre code").text_content() == (ROOT / name).read_text().rstrip()


def test_a_phone_needs_no_sideways_scrolling(page):
    page.set_viewport_size({"width": 390, "height": 800})
    visit(page, "/reference/configuration.html")
    assert page.evaluate(WIDE) == 0
