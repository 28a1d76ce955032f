"""Every page, as wide as a desk, a tablet and a phone, in both languages and both themes: axe finds nothing, and nothing stands
out of the window."""
import itertools, pathlib

import pytest

from tests.ui import rollout
from tests.ui.page import WIDE, english, findings, opened
from tests.ui.world import LONG

PAGES = {
    "overview": ("#overview", ".trend svg path.line"),
    "topics": ("#topics", "tbody tr"),
    "topic": ("#topics?topic=orders", "tbody tr"),
    "long-names": ("#topics?topic=%s&channel=%s" % (LONG, LONG), ".why"),
    "channel": ("#topics?topic=orders&channel=billing", ".trend + .trend svg path.line"),
    "brokers": ("#brokers", "tbody tr"),
    "storage": ("#storage", "tbody tr"),
    "operations": ("#operations", ".empty"),
    "configuration": ("#configuration", ".empty"),
}
IN_KUBERNETES = {
    "kubernetes-overview": ("#overview", ".anomaly"),
    "kubernetes-brokers": ("#brokers", "tbody tr"),
    "kubernetes-broker": ("#brokers?broker=shop-0", ".facts"),
    "kubernetes-storage": ("#storage", "tbody tr"),
    "kubernetes-operations": ("#operations", "tbody tr"),
    "kubernetes-configuration": ("#configuration", ".facts"),
}
IN_CI = {(1440, "en", "light"), (390, "zh", "dark")}
# As a link does, until the page is drawn anew.
GO = """address => new Promise(drawn => {
  if (location.hash === address) return drawn();
  addEventListener("hashchange", () => requestAnimationFrame(() => requestAnimationFrame(drawn)), {once: true});
  location.hash = address;
})"""


def look(browser, url, pages, width, language, theme, pictures):
    """What is wrong with the pages."""
    wrong = []
    with opened(browser, url, "#overview", width, {"language": language, "theme": theme}) as page:
        for name, (address, there) in pages.items():
            page.evaluate(GO, address)
            page.wait_for_selector(there)
            wrong += ["%s: %s" % (name, finding) for finding in findings(page)]
            if language == "zh":
                # The free text of Kubernetes objects has no translation.
                quoted = ", [lang=en], .anomaly p > span" if pages is IN_KUBERNETES else ""
                wrong += ["%s: in English: %s" % (name, text) for text in english(page, "code, kbd, pre" + quoted)]
            over = page.evaluate(WIDE)
            if over > 0:
                wrong.append("%s: %d pixels too wide" % (name, over))
            if pictures:
                pathlib.Path(pictures).mkdir(parents=True, exist_ok=True)
                page.screenshot(path="%s/%s-%d-%s-%s.png" % (pictures, name, width, language, theme), full_page=True)
    return wrong


@pytest.mark.parametrize("width, language, theme", [
    pytest.param(*each, marks=() if each in IN_CI else pytest.mark.gate)
    for each in itertools.product([1440, 1024, 390], ["en", "zh"], ["light", "dark"])])
def test_every_page(browser, world, pictures, width, language, theme):
    wrong = look(browser, world.url, PAGES, width, language, theme, pictures)
    assert not wrong, wrong


@pytest.mark.gate
def test_in_kubernetes(browser, world, pictures):
    """what Kubernetes adds to the pages, at each width"""
    with rollout.console(world) as url:
        wrong = [w for width, language, theme in ((1440, "en", "light"), (1024, "zh", "dark"), (390, "en", "dark"), (390, "zh", "light"))
                 for w in look(browser, url, IN_KUBERNETES, width, language, theme, pictures)]
    assert not wrong, wrong
