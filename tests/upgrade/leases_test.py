"""Saved leases and 0.15.0, which ignores them."""
import pytest

from tests.pull.calls import ROUTES, receive, report_one
from tests.pull.lost_leases import CONFIG, all_return_and_no_receipt_counts, take_restored_and_new_jobs


@pytest.mark.parametrize("level", [1, 3])
@pytest.mark.parametrize("old_broker_delivers", [False, True])
def test_after_a_rollback_and_back_running_jobs_are_delivered_again(versions, workspace, level, old_broker_delivers):
    """If the old Broker delivers nothing, only the age of the lease file shows that it no longer counts."""
    broker = workspace.broker(CONFIG, level=level).wait_healthy()
    jobs = take_restored_and_new_jobs(broker)
    broker.stop()
    old = workspace.broker(CONFIG, level=level, name="old", program=versions.old / "rustqueued").wait_healthy()
    assert {report_one(old, route, job) for route in ROUTES for job in jobs} == {410}
    if old_broker_delivers:
        [again] = receive(old)
        assert again.id in {job.id for job in jobs}
        jobs.append(again)
    old.stop()
    all_return_and_no_receipt_counts(broker.start().wait_healthy(), jobs)
