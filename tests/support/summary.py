"""Ends pytest's output with the count of report.py. A case counts once, and fails if its setup or its teardown does."""
import collections

import pytest

from tests.support.report import Report

outcomes: dict[str, str] = {}
reasons: set[str] = set()


def pytest_runtest_logreport(report: pytest.TestReport | pytest.CollectReport) -> None:
    if outcomes.get(report.nodeid) != "failed" and (not report.passed or report.when == "call"):
        outcomes[report.nodeid] = report.outcome
    if report.skipped and isinstance(report.longrepr, tuple):
        reasons.add(report.longrepr[2].removeprefix("Skipped: "))


def pytest_collectreport(report: pytest.CollectReport) -> None:
    pytest_runtest_logreport(report)


def pytest_unconfigure() -> None:
    for reason in sorted(reasons):
        print("skipped: " + reason)
    if outcomes:
        print(Report(**collections.Counter(outcomes.values())))
