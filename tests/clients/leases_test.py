"""How a worker keeps its jobs through long handlers, shutdowns and outages."""
import itertools, re, signal, threading, time, urllib.parse

import pytest

from tests.clients.drivers import HANDLER_KINDS
from tests.clients.relay import CUT, HANG, LOSE_RESPONSE, Foreign
from tests.clients.rig import NAMES, numbered, once_each
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(9)

LEASE = {"message_timeout_ms": 4500}


def first_delivery(rig):
    """A time before the worker had any job. Lower bounds count from here, because the relay may notice a request late."""
    return next(each.ended for each in rig.relay.requests("receive") if each.status == 200)


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_5_leases_are_renewed_while_a_handler_blocks(start):
    rig = start(**LEASE)
    worker = rig.worker(concurrency=4)
    jobs = rig.put("waits await go", "blocks block 10")
    worker.wait_for("start", name="blocks")
    jobs += rig.put("arrives-meanwhile")
    worker.wait_for("done", name="blocks")
    rig.release()
    rig.wait_until_empty()
    assert worker.count("start") == once_each(jobs) and rig.total("timeout_count") == 0
    id = worker.events("start", "blocks")[0]["id"]
    renewals = [each for each in rig.relay.requests("extend") if any(receipt.startswith(id) for receipt in each.receipts)]
    assert 3 <= len(renewals) <= (renewals[-1].began - first_delivery(rig)) / 1.2


def test_rule_5_a_lease_is_renewed_until_its_outcome_is_acknowledged(start):
    rig = start(**LEASE)
    rig.relay.fault = lambda request: 503 if request.verb == "finish" else None
    rig.put("quick")
    worker = rig.worker()
    until("a whole lease has passed", lambda: len(rig.relay.requests("extend")) >= 5)
    rig.relay.heal()
    rig.wait_until_empty()
    assert worker.count("start") == {"quick": 1} and rig.total("timeout_count") == 0


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_6_a_lost_lease_cancels_only_its_handler(start):
    rig = start(**LEASE)
    rig.put("doomed await go", "spared await go")
    worker = rig.worker()
    worker.wait_for("start", 2)
    id = worker.events("start", "doomed")[0]["id"]
    rig.proxy.post(f"/topic/cancel{NAMES}&id={id}")
    worker.wait_for("cancelled")
    rig.release()
    rig.wait_until_empty()
    assert (worker.count("cancelled"), worker.count("done")) == ({"doomed": 1}, {"spared": 1})
    assert f"job {id} lost its lease, so its handler is cancelled: removed" in worker.warnings()
    assert not rig.relay.requests("requeue")


def test_rule_6_a_batch_goes_on_while_it_has_a_lease(start):
    rig = start(proxy=False, **LEASE)
    rig.put("doomed await go", "spared")
    worker = rig.worker(size=2)
    [began] = worker.wait_for("start")
    rig.broker.post(f"/topic/cancel{NAMES}&id={began['id']}")
    worker.wait_for_warning("lost its lease")
    rig.release()
    rig.wait_until_empty()
    assert began["batch"] == 2 and worker.count("done") == {"doomed": 1, "spared": 1}


def test_rule_6_a_job_outlasts_a_restart_that_takes_longer_than_its_lease(start):
    rig = start(config={"shutdown": {"grace_seconds": 1}}, **LEASE)
    jobs = rig.put("long await go", "ends-meanwhile await away")
    worker = rig.worker()
    worker.wait_for("start", 2)
    rig.broker.stop()
    rig.release("away")
    worker.wait_for_warning("extend failed")
    time.sleep(5)
    rig.broker.start().wait_ready()
    until("the finish arrives", lambda: rig.total("depth") == 1)
    rig.release()
    rig.wait_until_empty()
    assert worker.count("start") == worker.count("done") == once_each(jobs)
    assert "lost its lease" not in worker.warnings()


def test_rule_6_a_job_that_arrives_again_does_not_run_beside_itself(start):
    rig = start(proxy=False)
    rig.put("long await go")
    worker = rig.worker()
    worker.wait_for("start")
    rig.broker.restart().wait_ready()
    worker.wait_for("start", 2)
    worker.wait_for("cancelled")
    rig.release()
    rig.wait_until_empty()
    assert worker.count("done") == {"long": 1} and "redelivered" in worker.warnings()


def test_rule_6_jobs_whose_ttl_ends_do_not_harm_the_others_of_an_overloaded_topic(start, workspace):
    topics = workspace.file("topics.toml", '[[topics]]\nname = "jobs"\nttl_seconds = 2\nchannels = [{ name = "workers" }]\n')
    rig = start(topics=(), topics_file=topics)
    worker = rig.worker(url="http://" + rig.proxy.address)
    for second in range(50):  # It can handle a fifth of these, so it always gets jobs that are about to expire.
        rig.put(*numbered(f"job-{second}", 80, "sleep 0.05 " + "x" * 20_000))
        time.sleep(0.1)
    rig.wait_until_empty()
    numbers = itertools.count()

    def runs_a_new_job():
        """That job has a TTL too, and the worker may still be pausing after a missed receive."""
        [name] = rig.put(f"afterwards-{next(numbers)}")
        rig.wait_until_empty()
        return worker.events("done", name)
    until("the worker goes on", runs_a_new_job, 10)
    assert set(worker.count("start").values()) == {1} and len(worker.events("done")) > 50
    # A short lease must leave its request a whole second. A Broker on a busy disk can miss even that.
    warnings = re.sub(r".*(finish|extend|requeue) failed .*\(timed out after (1s|1000 ms)\).*", "", worker.unexplained_warnings())
    assert "retrying" not in warnings and "unknown" not in warnings


def test_rule_6_a_capped_lease_names_the_settings(start):
    rig = start(message_timeout_ms=4500, max_message_timeout_ms=6000)
    rig.put("long once await never")
    worker = rig.worker(concurrency=1)
    worker.wait_for("cancelled")
    [early] = [line for line in worker.warnings().splitlines() if "cannot be extended" in line]
    assert "max_lease_seconds" in early and "queue.max_message_timeout_ms" in early
    worker.wait_for_warning("its handler is cancelled: limit")


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_8_a_shutdown_lets_short_jobs_finish_and_gives_the_others_back(start, language):
    rig = start()
    rig.put("short await go", "long await never", "deaf hang")
    worker = rig.worker(grace=5, env={"DRIVER_EXITS": "1"})
    worker.wait_for("start", 3)
    stopped_at = time.time()
    worker.process.terminate()
    time.sleep(0.5)
    rig.release()
    assert worker.wait() == (1 if language == "python-asyncio" else 0)  # asyncio.run would wait for the deaf one.
    assert (worker.count("done"), worker.count("cancelled")) == ({"short": 1}, {"long": 1})
    assert worker.events("cancelled")[0]["time"] - stopped_at >= 4.9
    assert (rig.total("depth"), rig.total("in_flight_count")) == (2, 0)
    assert [rig.next_attempts(), rig.next_attempts()] == [1, 1]


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT], ids=["SIGTERM", "SIGINT"])
def test_rule_8_the_open_receive_completes_and_its_job_runs(start, number):
    rig, held, proceed = start(proxy=False), threading.Event(), threading.Event()

    def hold(request):
        if request.verb == "receive":
            held.set()
            proceed.wait(60)
    rig.relay.fault = hold
    worker = rig.worker()
    worker.wait_until("receives", held.is_set)
    worker.process.send_signal(number)
    rig.put("last sleep 0.5")
    worker.wait_until("has taken the signal", lambda: re.search(r"^ShdPnd:\s+0+$", worker.proc("status"), re.MULTILINE))
    time.sleep(1)
    proceed.set()
    assert worker.wait() == 0
    assert worker.count("done") == {"last": 1} and rig.total("depth") == 0
    assert len(rig.relay.requests("receive")) == 1 and worker.warnings() == ""


def test_rule_8_outcomes_get_five_more_seconds_and_no_more(start):
    rig = start()
    rig.relay.fault = lambda request: 503 if request.verb == "finish" else None
    rig.put("quick")
    worker = rig.worker()
    worker.wait_for_warning("finish failed")
    stopped_at = time.monotonic()
    worker.stop()
    assert time.monotonic() - stopped_at >= 5 and "1 unreported outcomes" in worker.warnings()


def test_rule_9_work_resumes_after_an_outage_that_outlasts_the_leases(start):
    rig = start(**LEASE)
    jobs = rig.put("running once await never", "ends-meanwhile await away")
    worker = rig.worker()
    worker.wait_for("start", 2)
    rig.relay.fault = lambda request: CUT
    rig.release("away")
    began = time.monotonic()
    until("both leases expire", lambda: rig.total("timeout_count") == 2)
    time.sleep(8)
    assert not worker.events("cancelled"), "a failed renewal must not cancel a handler"
    tries = [each for each in rig.relay.requests("receive") if each.began > began]
    assert 3 <= len(tries) <= 10 + (time.monotonic() - began) / 2.5
    assert worker.unexplained_warnings().count("receive failed") == 1

    rig.relay.heal()
    jobs += rig.put("after")
    worker.wait_for("cancelled")
    rig.wait_until_empty()
    assert worker.count("start") == {"running": 2, "ends-meanwhile": 2, "after": 1}
    worker.wait_for_warning("before its finish: expired")


def test_rule_9_a_lost_response_is_no_reason_to_warn_of_a_repeat(start):
    rig = start()
    rig.relay.mistreat("finish", 503, 429, CUT, LOSE_RESPONSE)
    rig.put("quick")
    worker = rig.worker()
    until("the finish is repeated", lambda: [each.status for each in rig.relay.requests("finish")] == [503, 429, None, None, 200])
    worker.stop()
    assert worker.count("done") == {"quick": 1} and "lost its lease" not in worker.warnings()


@pytest.mark.parametrize("deliveries, most", [(4, 1150), (15, 1275)], ids=["plain", "ahead"])
def test_rule_9_a_full_queue_of_outcomes_pauses_receives_and_drops_nothing(start, deliveries, most):
    """A worker may ask for 100 jobs ahead while 75 still wait. It may also give them back, which fills the queue too."""
    rig = start(deliveries=deliveries, message_timeout_ms=300_000)
    rig.relay.fault = lambda request: 503 if request.verb == "finish" else None
    jobs = rig.put(*numbered("job", 1500))
    worker = rig.worker(concurrency=50)
    worker.wait_until("has filled its queue", lambda: rig.total("in_flight_count") > 1050)
    if deliveries == 4:
        worker.wait_for("done", 1051)
    time.sleep(2)
    assert len(worker.events("done")) <= most
    rig.relay.heal()
    rig.wait_until_empty()
    assert worker.count("done") == once_each(jobs)


def test_rule_9_outcomes_get_through_a_firewall_that_limits_the_query(start):
    rig = start(proxy=False)
    rig.relay.fault = lambda request: Foreign(403) if len(urllib.parse.urlencode(request.query)) > 2048 else None
    jobs = rig.put(*numbered("job", 100))
    worker = rig.worker(size=100)
    rig.wait_until_empty()
    # The first request can leave with only a few of the batch's outcomes.
    assert worker.count("start") == once_each(jobs) and 403 in [each.status for each in rig.relay.requests("finish")]


def test_rule_9_a_silent_broker_delays_no_other(start):
    rig = start(2, **LEASE)
    rig.put(*numbered("long", 2, "await go"), *numbered("short", 40, "await first"))
    worker = rig.worker(concurrency=42)
    worker.wait_for("start", 42)
    rig.relay.fault = lambda request: HANG if request.receipts[0].startswith("0001") else None
    rig.release("first")
    healthy = rig.brokers[1]
    until("the silent Broker's leases expire", lambda: rig.broker.channel("jobs", "workers")["timeout_count"] >= 21)
    assert [healthy.channel("jobs", "workers")[field] for field in ("depth", "timeout_count")] == [1, 0]
    rig.release()
    until("the other Broker's long job is finished", lambda: healthy.channel("jobs", "workers")["depth"] == 0)
    assert healthy.channel("jobs", "workers")["timeout_count"] == 0


def test_rule_11_a_silent_receive_is_retried_with_twice_the_patience(start):
    rig = start()
    rig.relay.mistreat("receive", HANG, HANG)
    rig.put("patient")
    began = time.monotonic()  # The relay may notice a request late, so the lower bounds count from here.
    rig.worker().wait_for("done")
    first, second, third, *_ = rig.relay.requests("receive")
    until("the relay has seen both end", lambda: first.ended and second.ended)
    assert first.ended - began >= 11 and second.ended - began >= 11 + 21
    assert first.ended - first.began < min(20, second.ended - second.began) and second.ended - second.began < 40
    assert len({first.connection, second.connection, third.connection}) == 3


@pytest.mark.parametrize("lease_ms, seconds", [(60_000, 7), (9000, 3)])
def test_rule_11_a_silent_finish_is_retried_on_a_new_connection(start, lease_ms, seconds):
    rig = start(message_timeout_ms=lease_ms)
    rig.relay.mistreat("finish", HANG)
    rig.put("quick")
    worker = rig.worker()
    rig.wait_until_empty()
    first, second = rig.relay.requests("finish")
    until("the relay has seen the first end", lambda: first.ended)
    assert first.ended - first_delivery(rig) >= seconds - 0.1 and first.ended - first.began < 2 * seconds
    assert first.connection != second.connection
    assert worker.count("start") == {"quick": 1}
