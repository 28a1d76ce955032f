"""A worker shares its process with the application, and with the habits of its language."""
import signal, time

import pytest

from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(6)


@pytest.mark.parametrize("language", ["python", "python-async", "python-asyncio"])
def test_rule_7_handlers_that_hang_in_a_thread_pool_end_the_process(start):
    rig = start(proxy=False, deliveries=1)
    rig.put(*["hangs pool"] * 32)  # No default pool has more threads.
    worker = rig.worker(concurrency=32, timeout=1, grace=0.1)
    assert worker.wait(60) == 1 and "needs a restart" in worker.output()


@pytest.mark.parametrize("language", ["python", "python-async"])
def test_the_locals_of_a_failed_handler_are_freed_without_the_garbage_collector(start):
    rig = start(proxy=False, deliveries=1)
    rig.put("large hoard")
    rig.worker().wait_for("freed")


@pytest.mark.parametrize("language", ["python"])
def test_a_child_that_a_handler_forks_still_ends_at_sigterm(start):
    rig = start()
    rig.put("parent fork")
    rig.worker().wait_for("done")


@pytest.mark.parametrize("language", ["python-asyncio"])
def test_rule_15_a_cancelled_publish_holds_no_thread_and_is_not_stored_later(start):
    rig = start()
    producer = rig.producer(url="http://" + rig.proxy.address)
    rig.broker.stop()
    assert producer.value("abandon", bodies=[b"abandoned"] * 40) is True
    rig.broker.start().wait_ready()
    producer.value("publish", bodies=[b"wanted"])
    time.sleep(1.5)  # The proxy tries its waiting publishes every 0.5 s, and nothing shows from outside that none is left.
    assert rig.total("depth") == 1


@pytest.mark.parametrize("language", ["python-asyncio"])
def test_rule_15_a_cancelled_publish_is_not_stored_with_those_that_share_its_request(start):
    rig = start()
    producer = rig.producer(url="http://" + rig.proxy.address)
    rig.broker.stop()
    producer.send("cancel_every_other", bodies=[b"job"] * 40)
    producer.wait_for("cancelled")
    rig.broker.start().wait_ready()
    assert len(producer.wait_for("result")[0]["value"]) == rig.total("depth") == 20


@pytest.mark.parametrize("language", ["typescript"])
def test_rule_8_a_web_server_does_not_outlive_its_worker_at_sigterm(start):
    rig = start(proxy=False)
    worker = rig.worker(serves=True)
    until("it receives", lambda: rig.relay.log)
    assert worker.terminate() == -signal.SIGTERM
