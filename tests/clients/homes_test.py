"""Topics whose home is down or hangs delay no other Topic of the same client."""
import signal, time
from collections.abc import Callable

import pytest

from tests.clients.rig import Rig, numbered
from tests.support.workspace import Workspace

pytestmark = pytest.mark.side_by_side(3)

HOMED = numbered("homed", 10)
TOPICS = "".join(f'[[topics]]\nname = "{name}"\nhome = 2\nchannels = ["workers"]\n' for name in HOMED)


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP], ids=["down", "hung"])
def test_rule_2_a_worker_keeps_up_with_a_topic_while_its_others_are_away(start: Callable[..., Rig], workspace: Workspace, fault: int) -> None:
    rig = start(2, topics_file=workspace.file("topics.toml", TOPICS))
    worker = rig.worker(topics=[*HOMED, "jobs"])
    rig.broker.publish("jobs", ["first"])
    worker.wait_for("done")
    rig.brokers[1].process.send_signal(fault)
    waits = []
    for name in numbered("job", 5):
        began = time.time()
        rig.broker.publish("jobs", [name])
        waits.append(worker.wait_for("done", name=name)[0]["time"] - began)
    rig.brokers[1].process.kill()
    assert max(waits) < 4, "an idle worker gets to its later Topics within about a second"
