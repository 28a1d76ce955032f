"""The replay itself, with the stand-in in the place of Kodo's source."""
import os, shutil, subprocess, sys

import pytest

from tests.kodo.replay import ADMIN, NEEDED, replay
from tests.support import ROOT

STANDIN = ROOT / "tests/kodo/standin"


@pytest.mark.parametrize("source, said", [("", NEEDED), (STANDIN, "standin/go.mod is not the reviewed file")], ids=["none", "unreviewed"])
def test_a_wrong_source_is_refused(source, said):
    done = subprocess.run([sys.executable, "-m", "tests.kodo.replay", "--check-source"], cwd=ROOT,
                          env={**os.environ, "KODO_SOURCE_DIR": source}, capture_output=True, text=True)
    assert done.returncode != 0 and said in done.stderr


def test_the_stand_in_passes(options):
    assert replay(STANDIN, options.programs) is None


@pytest.mark.parametrize("right, wrong, said", [
    pytest.param("sum.RequeueCount +=", "sum.RequeueCount =", "RequeueCount is", id="a_wrong_sum"),
    pytest.param('"CHANNEL_NOT_FOUND"', '"NOT_FOUND"', "deleted the Channel", id="a_cleanup_that_reaches_the_brokers"),
])
def test_a_fault_is_noticed(workspace, right, wrong, said):
    source = shutil.copytree(STANDIN, workspace.folder / "kodo")
    (source / ADMIN).write_text((source / ADMIN).read_text().replace(right, wrong))
    assert said in (replay(source, workspace.programs) or "it passed")
