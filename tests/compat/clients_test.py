"""go-nsq 1.2.0, pynsq 0.9.1, nsqjs 0.13.0 and nsq-j 1.2 against one Broker. See also the options --as-nsqd and --nsqd."""
import collections, concurrent.futures

import pytest

from tests.compat.libraries import CASES, CONFIG, run_cases
from tests.support.nsq_servers import Nsqd


@pytest.fixture(scope="module")
def server(shared, options):
    if options.nsqd or options.as_nsqd:
        sizes = ("-max-msg-size", "20971520", "-max-body-size", "20971520")  # the Broker's defaults
        started = shared.enter_context(Nsqd(options.nsqd or shared.programs / "rustqueue-nsqd", shared.folder / "nsqd", sizes))
    else:
        started = shared.broker(CONFIG)
    yield started.wait_ready()
    started.stop()


@pytest.fixture(scope="module")
def runs(server, selected, options):
    """One run for each library, with all of its selected cases. The libraries take turns."""
    names = collections.defaultdict(list)
    for each in selected:
        names[each["library"]].append(each["case"])
    flags = ["--nsqd"] if options.nsqd else []
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return {library: pool.submit(run_cases, library, server, cases, *flags) for library, cases in names.items()}


def pytest_generate_tests(metafunc):
    if "case" in metafunc.fixturenames:
        lacking = ["lookup-and-direct"] if metafunc.config.option.nsqd else []  # nsqd has no /lookup.
        metafunc.parametrize("library, case", [(name, case) for name in CASES for case in CASES[name] if case not in lacking])


def test_client(runs, library, case):
    if failure := runs[library].result().get(case):
        pytest.fail(failure)
