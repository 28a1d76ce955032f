"""A library's test helper fails on a topics file that production would refuse, and says why."""
import os, subprocess, sys

import pytest

from tests.support import ROOT

LIMIT = 'channels = [{ name = "c", max_running_per_key = 1 }]\n'
STARTS_A_BROKER = {
    "python": [sys.executable, "-B", "-c", "import sys, rustqueue.testing\nwith rustqueue.testing.broker(sys.argv[1]): pass"],
    "typescript": ["node", "-e", "require(process.argv[1]).startBroker({ topicsFile: process.argv[2] }).then((broker) => broker.stop())",
                   ROOT / "clients/typescript/src/testing.js"]}


@pytest.mark.parametrize("helper", STARTS_A_BROKER)
@pytest.mark.parametrize("lines, cause", [("home = 2\n" + LIMIT, None), (LIMIT, "home is missing"), ('timezone = "UTC"\n', "unknown key")],
                         ids=["valid", "homeless", "misspelt"])
def test_a_helper_refuses_what_a_broker_would(workspace, helper, lines, cause):
    path = workspace.file("topics.toml", '[[topics]]\nname = "orders"\n' + lines)
    environment = {**os.environ, "PATH": f"{workspace.programs}:{os.environ['PATH']}", "PYTHONPATH": str(ROOT / "clients/python")}
    done = subprocess.run([*STARTS_A_BROKER[helper], path], env=environment, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0 if cause is None else done.returncode != 0 and cause in done.stderr, done.stderr
