"""Starts nsqd or rustqueue-nsqd for a case."""
import resource

from tests.support.nsq_servers import Nsqd
from tests.support.program import Word
from tests.support.workspace import Workspace

MEMORY_BYTES = 4 << 30


def start(workspace: Workspace, program: Word, *flags: str) -> Nsqd:
    """It runs under a memory limit, on an empty directory. `program` is one of those under test, or an absolute path."""
    path = workspace.programs / program
    server = workspace.enter_context(Nsqd(path, workspace.folder / path.name, flags))
    resource.prlimit(server.process.pid, resource.RLIMIT_DATA, (MEMORY_BYTES, MEMORY_BYTES))
    return server.wait_ready()
