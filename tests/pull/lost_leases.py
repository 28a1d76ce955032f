"""What must hold whenever a Broker starts without the leases that its workers still have."""
import json

from tests.pull import jobs
from tests.pull.calls import ROUTES, receive, receive_many, report, report_one
from tests.support.broker import merge
from tests.support.waiting import until

# A job has two attempts, and no lease expires during a test.
CONFIG = merge(jobs.CONFIG, {"queue": {"message_timeout_ms": 600_000, "max_delivery_attempts": 3}, "shutdown": {"grace_seconds": 1}})
LAST_ATTEMPT = 2


def take_jobs(broker):
    """Returns five running jobs: a single one, a batch of two, and a batch of two on their last attempt. A sixth is finished."""
    broker.publish("orders", "abcdef")
    [single], (finished, *others) = receive(broker), receive_many(broker, 5)
    assert report(broker, "finish", [finished]) + report(broker, "requeue", others[2:]) == [200] * 3
    return [single, *others[:2], *receive_many(broker, 2)]


def take_restored_and_new_jobs(broker):
    """Half of the running jobs have had their leases restored once."""
    broker.create("orders", "billing")
    restored = take_jobs(broker)
    broker.stop()
    broker.start().wait_healthy()
    assert set(report(broker, "extend", restored)) == {200}
    return restored + take_jobs(broker)


def dead_letters(broker):
    """Their original IDs."""
    status, body = broker.get("/v1/dead-letters" + jobs.NAMES)
    return {letter["first_id"] for letter in json.loads(body)["messages"]} if status == 200 else set()


def old_receipts_are_refused(broker, old):
    for route in ROUTES:
        assert {*report(broker, route, old), *(report_one(broker, route, job) for job in old)} == {410}


def all_return_and_no_receipt_counts(broker, old):
    """The old receipts are tried while the jobs wait, and again while they run under new leases."""
    old_receipts_are_refused(broker, old)
    again = []

    def all_are_back():
        again.extend(receive(broker, max=100, wait=200))
        return {job.id for job in old} <= {job.id for job in again} | dead_letters(broker)
    until("each job is delivered again or is a dead letter", all_are_back)
    assert dead_letters(broker) <= {job.id for job in old if job.attempts == LAST_ATTEMPT}
    old_receipts_are_refused(broker, old)
    assert set(report(broker, "finish", again)) == {200}
    until("the Channel is empty", lambda: broker.channel("orders", "billing")["depth"] == 0)
