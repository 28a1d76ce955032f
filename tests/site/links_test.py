"""Every link, anchor, image, script and style of the built site is in the site. `scripts/site test` builds it first."""
import html.parser, urllib.parse

import pytest

from tests.support import ROOT

SITE = ROOT / "build/site"


class Page(html.parser.HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.anchors, self.links, self.loaded = set(), set(), set()
        self.feed(path.read_text())

    def handle_starttag(self, tag, attributes):
        found = dict(attributes)
        self.anchors.add(found.get("id"))
        if target := found.get("href") or found.get("src"):
            (self.links if tag == "a" else self.loaded).add(target)


@pytest.fixture(scope="module")
def pages():
    return {"/" + str(path.relative_to(SITE)): Page(path) for path in SITE.rglob("*.html")}


def test_each_page_of_the_manual_is_there(pages):
    wanted = {"/" + str(path.relative_to(ROOT / "docs").with_suffix(".html")).replace("README", "index")
              for path in (ROOT / "docs").rglob("*.md")}
    assert len(wanted) > 40 and not wanted - pages.keys()


def test_each_link_leads_to_a_page_and_an_anchor(pages):
    broken = []
    for name, page in pages.items():
        for link in page.links:
            url = urllib.parse.urlsplit(urllib.parse.urljoin(name, link))
            target = pages.get(urllib.parse.unquote(url.path) + "index.html" * url.path.endswith("/"))
            if not url.scheme and not (target and (not url.fragment or urllib.parse.unquote(url.fragment) in target.anchors)):
                broken.append(f"{name}: {link}")
    assert not broken, "\n".join(sorted(broken))


def test_no_page_loads_anything_from_elsewhere(pages):
    missing = [f"{name}: {each}" for name, page in pages.items() for each in page.loaded
               if not each.startswith("data:") and not (SITE / urllib.parse.urljoin(name, each).removeprefix("/")).is_file()]
    assert not missing, "\n".join(sorted(missing))
