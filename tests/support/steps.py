"""The mark `steps`, for a file whose cases build on each other.

Selecting a step also selects the steps before it, so that each can be run by its name. After a failure, the rest fail at once.
"""
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

steps: dict[Path, list[pytest.Item]] = {}  # of each file, selected or not
failures: dict[str, str] = {}  # the first of each file


@pytest.hookimpl(hookwrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Generator[None, Any, None]:
    outcome = yield
    if isinstance(collector, pytest.Module) and collector.get_closest_marker("steps"):
        steps[collector.path] = list(outcome.get_result().result)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    chosen: dict[str, pytest.Item] = {}
    for item in items:
        for step in steps.get(item.path, [item]):
            chosen.setdefault(step.nodeid, step)
            if step.nodeid == item.nodeid:
                break
    items[:] = chosen.values()


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    if report.failed:
        failures.setdefault(report.location[0], report.location[2])


def pytest_runtest_setup(item: pytest.Item) -> None:
    if item.path in steps and item.location[0] in failures:
        pytest.fail(f"it needs {failures[item.location[0]]}, which failed", pytrace=False)
