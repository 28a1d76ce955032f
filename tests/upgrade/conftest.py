"""The promises to a released commit: stored data opens whole, and what was written against it keeps working.

scripts/upgrade builds both versions. tests/cluster/steady_test.py runs a cluster of mixed versions.
"""
import pytest

from tests.support import ROOT
from tests.upgrade.versions import Versions


def versions_of(options):
    old = options.older or ROOT / "build" / "released" / options.commit
    return Versions(options.commit, old, options.programs, options.programs / "rustqueue-sim")


def pytest_collection_modifyitems(config, items):
    """Leaves out the cases that do not apply to the release. They are not skipped, since the gate permits no skip."""
    if config.option.commit:
        release = versions_of(config.option)
        applies = {"test_chart": release.had("rustqueue-operator"), "test_level_3_is_refused": 3 not in release.levels,
                   "test_compacted_tails": 3 in release.levels}
        items[:] = [item for item in items if applies.get(item.name, True)]


@pytest.fixture
def versions(options):
    if not options.commit:
        pytest.skip("it needs --commit")
    return versions_of(options)
