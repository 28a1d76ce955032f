"""After a `git pull`, scripts/run and scripts/cluster go on with what those of the previous release have left in the clone."""
import pytest

from tests.docs import sandbox
from tests.docs.manual_test import READY, run_worker_of_the_readme
from tests.support import ROOT
from tests.upgrade.versions import old_files

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)


@pytest.mark.parametrize("script", READY)
def test_the_worker_of_the_readme_runs_on_older_data(versions, workspace, script):
    tree = old_files(sandbox.enter(workspace), "scripts")
    with sandbox.terminal(script, tree, READY[script], PROGRAMS=str(versions.old.absolute())):
        sandbox.paste("curl -d older 'http://127.0.0.1:4151/pub?topic=greetings'", tree)
    sandbox.paste(f"cp -R '{ROOT}/scripts' .", tree)
    with sandbox.terminal(script, tree, READY[script]):
        run_worker_of_the_readme(tree, "older")
