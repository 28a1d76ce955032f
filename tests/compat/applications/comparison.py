"""Runs an application on nsqd, and then holds rustqueue-nsqd to the result."""
from tests.compat import daemon
from tests.compat.applications.run import Run
from tests.compat.applications.steps import Application
from tests.support.waiting import need
from tests.support.workspace import Workspace


def play(workspace: Workspace, program: str, application: Application, reference: Run | None = None) -> Run:
    with daemon.start(workspace, program, f"-mem-queue-size={application.queue_size}") as server:
        with Run(server, application, reference) as run:
            run.play()
    return run


def compare(workspace: Workspace, nsqd: str, application: Application) -> None:
    reference = play(workspace, nsqd, application)
    for place, inbox in reference.inboxes.items():
        need(set(inbox.deliveries) <= reference.model.routed[place], f"nsqd gave {place} more than predicted\n{application}")
    play(workspace, "rustqueue-nsqd", application, reference)
