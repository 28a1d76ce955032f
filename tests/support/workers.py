"""The marks `side_by_side` and `namespaces`, which run the cases of a file in child processes.

A worker is pytest with the same command line. Its order names its cases, and a pipe through which it sends their reports back.
"""
import concurrent.futures, itertools, json, os, subprocess, sys, tempfile, threading
from collections.abc import Mapping, Sequence
from typing import Any

import pytest

from tests.support.waiting import need

VARIABLE = "RQ_TEST_ORDER"
order: dict[str, Any] = json.loads(os.environ.pop(VARIABLE, "{}"))  # empty unless this process is a worker
reporting = threading.Lock()


def require(namespace: str) -> None:
    """Lets the case go on only under that flag of unshare(1). It is skipped if the machine permits no namespaces."""
    if order.get("refusal"):
        pytest.skip("this machine does not permit namespaces: " + order["refusal"])
    need(namespace in order.get("wrapper", ()), f"the file lacks the mark namespaces({namespace!r})")


def isolation(item: pytest.Item) -> dict[str, Any]:
    """The part of an order that says how the worker gets its namespaces, or why it cannot."""
    if not (mark := item.get_closest_marker("namespaces")):
        return {}
    if "prepare" in mark.kwargs:
        mark.kwargs["prepare"]()
    wrapper = ["env", "unshare", *([] if os.geteuid() == 0 else ["--map-root-user"]), *mark.args]
    tried = subprocess.run([*wrapper, "true"], capture_output=True, text=True)
    return {"refusal": tried.stderr.strip()} if tried.returncode else {"wrapper": wrapper}


def relay(config: pytest.Config, reports: Sequence[pytest.TestReport]) -> None:
    with reporting:
        config.hook.pytest_runtest_logstart(nodeid=reports[0].nodeid, location=reports[0].location)
        for report in reports:
            if isinstance(report.longrepr, list):  # JSON has made a list of a skip's tuple.
                report.longrepr = tuple(report.longrepr)
            config.hook.pytest_runtest_logreport(report=report)
        config.hook.pytest_runtest_logfinish(nodeid=reports[0].nodeid, location=reports[0].location)


def run_in_worker(items: Sequence[pytest.Item], place: Mapping[str, Any]) -> None:
    config, left = items[0].config, {item.nodeid: item for item in items}
    reading, writing = os.pipe()
    with open(reading) as lines, tempfile.TemporaryFile("w+", errors="replace") as log:
        worker = subprocess.Popen(
            [*place.get("wrapper", ()), sys.executable, "-m", "pytest", *config.invocation_params.args, "--capture=fd"],
            env=os.environ | {VARIABLE: json.dumps({**place, "cases": list(left), "pipe": writing})},
            cwd=config.invocation_params.dir, stdin=subprocess.DEVNULL, stdout=log, stderr=log, pass_fds=[writing])
        os.close(writing)
        reports = []
        for line in lines:
            reports.append(config.hook.pytest_report_from_serializable(config=config, data=json.loads(line)))
            if reports[-1].when == "teardown":
                del left[reports[-1].nodeid]
                relay(config, reports)
                reports = []
        status = worker.wait()
        log.seek(0)
        why = f"its worker ended with status {status}:\n{log.read()[-2000:]}"
    for item in left.values():
        if not item.session.shouldfail:
            relay(config, [pytest.TestReport(item.nodeid, item.location, {}, "failed", why, "call")])
            why = "its worker had ended"


def run_here(items: Sequence[pytest.Item]) -> None:
    for item, following in itertools.zip_longest(items, items[1:]):
        if not item.session.shouldfail:
            item.config.hook.pytest_runtest_protocol(item=item, nextitem=following)


def run_file(items: Sequence[pytest.Item]) -> None:
    mark, place = items[0].get_closest_marker("side_by_side"), isolation(items[0])
    count = min(mark.args[0], len(items)) if mark else 1
    if count == 1 and not place:
        run_here(items)
        return
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        list(pool.map(lambda index: run_in_worker(items[index::count], place), range(count)))


class Sender:
    def __init__(self, config: pytest.Config) -> None:
        self.config, self.pipe = config, open(order["pipe"], "w")

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        data = self.config.hook.pytest_report_to_serializable(config=self.config, report=report)
        print(json.dumps(data), file=self.pipe, flush=True)


def pytest_runtestloop(session: pytest.Session) -> bool | None:
    if session.testsfailed or session.config.option.collectonly:
        return None  # pytest's own loop handles both.
    if order:
        session.config.pluginmanager.register(Sender(session.config))
        run_here([item for item in session.items if item.nodeid in order["cases"]])
        return True
    for _, items in itertools.groupby(session.items, lambda item: item.path):
        if not session.shouldfail:
            run_file(list(items))
    return True
