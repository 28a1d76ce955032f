"""Rule 15 with the real programs of 0.15.0, which --older names: on their own, and as either half of an upgrade."""
import pytest

from tests.clients.rig import NAMES, numbered, once_each
from tests.support.waiting import until

pytestmark = [pytest.mark.gate, pytest.mark.side_by_side(3)]


@pytest.mark.parametrize("older", ["broker", "broker proxy", "proxy", "broker alone"])
def test_rule_15_a_library_works_with_the_last_release(start, options, older):
    if not options.older:
        pytest.skip("it needs --older")
    rig = start(1 if "alone" in older else 2, proxy="alone" not in older, message_timeout_ms=4500, deliveries=2,
                broker_programs=options.older if "broker" in older else None, proxy_programs=options.older if "proxy" in older else None)
    producer = rig.producer()
    jobs = [*numbered("long", 4, "sleep 6"), *numbered("short", 300), "flaky once fail", "hopeless permanent", "doomed await never"]
    ids = producer.value("publish_many", bodies=[job.encode() for job in jobs])
    worker = rig.worker(grace=3)
    worker.wait_for("start", name="doomed")
    assert producer.value("cancel", id=ids[-1]) == "cancelled"
    worker.wait_for("cancelled")
    rig.wait_until_empty()
    assert worker.count("start") == once_each(jobs) | {"flaky": 2} and rig.total("timeout_count") == 0
    until("the dead letter has its error", lambda: any(b"hopeless" in each.get("/v1/dead-letters" + NAMES)[1] for each in rig.brokers))

    rig.put("unfinished await never")
    worker.wait_for("start", name="unfinished")
    worker.stop()
    assert rig.next_attempts() == 2 and "retrying" not in worker.warnings()

    batch = rig.put(*numbered("batched", 50))
    assert len(rig.worker(size=10).wait_for("done", 50)) == len(batch)
