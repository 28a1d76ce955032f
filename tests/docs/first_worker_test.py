"""Runs the worker that docs/guides/nsq-clients.md prints, and the example of a worker's test.

Both need pynsq, which cannot be installed from the network namespace of the other tests of the manual.
"""
import os, re, subprocess

from tests.compat import build
from tests.support import ROOT
from tests.support.program import Program
from tests.support.waiting import until


def test_it_finishes_a_good_message_and_requeues_a_bad_one(workspace, broker):
    [source] = re.findall(r"(?ms)^```python\n(.*?)^```$", (ROOT / "docs/guides/nsq-clients.md").read_text())
    broker.publish("orders", ["no JSON", '{"order": 7}'])
    argv = [*build.MEMORY_LIMIT, *build.python_client(), workspace.file("worker.py", source), broker.address]
    with Program(workspace.folder, "worker", argv, env={"no_proxy": "*"}) as worker:
        worker.wait_until("bills the order", lambda: "billed order 7" in worker.output())
        until("one message is left, for a later attempt", lambda: [broker.channel("orders", "billing")[key] for key in ("depth", "deferred_count")] == [1, 1])


def test_the_example_of_a_test(workspace):
    done = subprocess.run([*build.MEMORY_LIMIT, *build.python_client(), "-B", ROOT / "examples/pynsq/worker_test.py"], capture_output=True, text=True,
                          env=os.environ | {"PATH": f"{workspace.programs}:{os.environ['PATH']}", "no_proxy": "*"}, timeout=120, check=False)
    assert done.returncode == 0 and "Ran 1 test" in done.stderr, done.stderr
