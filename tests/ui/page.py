"""The page as a person has it open: at an address, with what they chose, and with an ear for everything that goes wrong in it."""
import contextlib, json, pathlib, re, shutil

from tests.support import ROOT
from tests.support.waiting import until

UI = ROOT / "services" / "rustqueue-console" / "ui"
AXE = UI / "node_modules" / "axe-core" / "axe.min.js"
PATIENCE_MS = 60_000       # only ends what hangs: others use this machine as well
# The page must also work where a proxy allows less than the Console does.
POLICY = "default-src 'self'"
BROWSER = "chromium-headless-shell"
WIDE = "document.documentElement.scrollWidth - document.documentElement.clientWidth"


def launch(playwright):
    return playwright.chromium.launch(executable_path=shutil.which(BROWSER), args=["--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"])


@contextlib.contextmanager
def opened(browser, url, address="", width=1440, choices=None, quiet=True, **options):
    """A page at `address`; on leaving, whatever it complained about fails the case, unless that was the point."""
    context = browser.new_context(viewport={"width": width, "height": 900}, **options)
    context.set_default_timeout(PATIENCE_MS)
    wrong = []
    try:
        chosen = {"rustqueue-" + key: value for key, value in {"language": "en", "theme": "light", **(choices or {})}.items()}
        context.add_init_script("for (const [k, v] of Object.entries(%s)) if (localStorage.getItem(k) === null) localStorage.setItem(k, v);" % json.dumps(chosen))
        context.route("**/*", lambda route: guard(route, url, wrong))
        page = context.new_page()
        page.on("pageerror", lambda e: wrong.append(str(e)))
        page.on("console", lambda m: wrong.append(m.text) if m.type == "error" else None)
        page.goto(url + address)
        page.wait_for_selector(".title h1")
        yield page
        assert not (quiet and wrong), wrong[:3]
    finally:
        context.close()


def guard(route, url, wrong):
    """Nothing comes from elsewhere, and the document has the strictest policy."""
    if not route.request.url.startswith((url, "blob:" + url)):
        wrong.append("asks for " + route.request.url)
        route.abort()
    elif route.request.resource_type == "document":
        # Only the browser is sure to know names below localhost.
        answer = route.fetch(url=re.sub(r"//\w+\.localhost:", "//127.0.0.1:", route.request.url))
        route.fulfill(response=answer, headers={**answer.headers, "content-security-policy": POLICY})
    else:
        route.continue_()


def tile(page, label):
    """The figure of the tile with this label."""
    return page.locator(".tile", has=page.get_by_text(label, exact=True)).locator(".tile__value").text_content()


def findings(page):
    """What axe finds on the page as it is."""
    page.evaluate(AXE.read_text() + ";0") if not page.evaluate("'axe' in window") else None
    return page.evaluate("""async () => (await axe.run()).violations.map(v => `${v.id}: ${v.nodes.slice(0, 2).map(n => n.html.slice(0, 200)).join(" ")}`)""")


def fact(page, name):
    return page.locator(f"dt:text-is('{name}') + dd").inner_text()


def press_on(page, name, key="Enter"):
    """Reaches a control with the Tab key alone, and uses it."""
    for _ in range(80):
        if page.evaluate("(e => e.ariaLabel ?? e.labels?.[0]?.textContent ?? e.textContent)(document.activeElement)") == name:
            return page.keyboard.press(key)
        page.keyboard.press("Tab")
    raise AssertionError("the keyboard does not reach " + name)


def looks_right(page, pictures, name):
    """What the page shows now is accessible and fits the window: in English on a laptop, and in Chinese on a phone."""
    before = page.viewport_size
    for width, language, other in ((1280, "en", "中文"), (400, "zh", "English")):
        page.set_viewport_size({"width": width, "height": 900})
        if pictures:
            pathlib.Path(pictures).mkdir(parents=True, exist_ok=True)
            page.screenshot(path=f"{pictures}/{name}-{width}-{language}.png", full_page=True, animations="disabled")
        until("the charts have followed the window", lambda: page.evaluate(WIDE) <= 0)
        assert not (wrong := findings(page)), wrong
        assert language == "en" or not (wrong := english(page, "code, kbd, samp, pre, [lang=en], #announcements")), wrong
        page.locator("header button", has_text=other).dispatch_event("click")
    page.set_viewport_size(before)


def english(page, but="code, kbd, pre"):
    """The texts and labels with two words in a row, outside the elements `but`. A name is one word, and may follow its kind.
    The chart library has no option for the labels of its axes and grids, which only a screen reader meets."""
    texts = page.evaluate("""but => [...document.body.querySelectorAll("*")].filter(e => !e.closest(but + ", noscript")).flatMap(e =>
        [e.closest(".cds--chart-holder") ? "" : e.ariaLabel ?? "",
         ...[...e.childNodes].filter(n => n.nodeType === Node.TEXT_NODE).map(n => n.data)])""", but)
    return [text for text in texts if re.search(r"[A-Za-z]{2} [A-Za-z]{2}", re.sub(r"Topic|Channel|Broker|Console|rustqueuectl .*", "", text))]
