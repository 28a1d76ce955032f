"""Runs the example of an NSQ worker's test.

It needs pynsq, which cannot be installed from the network namespace of the other tests of the manual.
"""
import os, subprocess

from tests.compat import build
from tests.support import ROOT


def test_the_example_of_a_test(workspace):
    done = subprocess.run([*build.MEMORY_LIMIT, *build.python_client(), "-B", ROOT / "examples/pynsq/worker_test.py"], capture_output=True, text=True,
                          env=os.environ | {"PATH": f"{workspace.programs}:{os.environ['PATH']}", "no_proxy": "*"}, timeout=120, check=False)
    assert done.returncode == 0 and "Ran 1 test" in done.stderr, done.stderr
