"""The leases that one version has saved count in the other."""
import pytest

from tests.pull.calls import report
from tests.pull.lost_leases import CONFIG, take_restored_and_new_jobs
from tests.support.waiting import until


@pytest.mark.parametrize("level", [1, 4])
def test_running_jobs_keep_their_leases_in_a_rollback_and_the_next_upgrade(versions, workspace, level):
    broker = workspace.broker(CONFIG, level=level).wait_healthy()
    jobs = take_restored_and_new_jobs(broker)
    for programs, route in (versions.old, "extend"), (versions.new, "finish"):
        broker.stop()
        broker.argv[0] = programs / "rustqueued"
        assert set(report(broker.start().wait_healthy(), route, jobs)) == {200}
    until("the Channel is empty", lambda: broker.channel("orders", "billing")["depth"] == 0)
