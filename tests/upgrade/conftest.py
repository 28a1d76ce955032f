"""The promises to the previous release: an upgrade and a rollback lose nothing, and what was written against it keeps working.

scripts/upgrade builds both versions. tests/fixtures has the data of all releases.
"""
import pytest

from tests.upgrade.versions import Versions


@pytest.fixture
def versions(options):
    if not options.older:
        pytest.skip("it needs --older")
    return Versions(options.older, options.programs)
