"""What a person does on the page to change something."""
import contextlib

from tests.ui.managed import ANN, USER
from tests.ui.page import opened

SCOPE = "sales/shop"


@contextlib.contextmanager
def as_person(browser, w, address="#topics", name=ANN, width=1440, choices=None, **options):
    """Ann has unlocked changes."""
    with opened(browser, w.url, address, width, choices, extra_http_headers={USER: name}, **options) as page:
        page.locator(".strip").wait_for()
        if name == ANN:
            unlock(page)
        yield page


def unlock(page):
    page.locator(".strip button").first.click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_role("textbox").fill(SCOPE)
    dialog.locator("button[type=submit]").click()
    dialog.wait_for(state="detached")


def choose(page, name, action):
    page.get_by_role("button", name="Actions for " + name, exact=True).click()
    page.get_by_role("menuitem", name=action, exact=True).click()
    return page.get_by_role("dialog")


def confirm(dialog, typed=None):
    if typed is not None:
        dialog.get_by_role("textbox").fill(typed)
    dialog.locator("button[type=submit]").click()
    dialog.wait_for(state="detached")


def ends(page, what):
    """The page says that this change was carried out."""
    page.locator(".jobs").get_by_text(what + ": done").wait_for()
