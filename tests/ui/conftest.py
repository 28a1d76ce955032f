"""The Console's page in Debian's Chromium, over a real Console with real Brokers. scripts/ui runs these tests."""
import contextlib, shutil

import pytest

from tests.ui.page import BROWSER, launch
from tests.ui.world import World


@pytest.fixture(scope="module")
def browser():
    from playwright.sync_api import sync_playwright  # Only the environment of scripts/ui has it.
    assert shutil.which(BROWSER), BROWSER + " is not installed"
    with sync_playwright() as playwright, contextlib.closing(launch(playwright)) as launched:
        yield launched


@pytest.fixture(scope="module")
def world(shared):
    return World(shared)


@pytest.fixture
def pictures(options):
    return options.pictures
