"""A planned restart of a Broker repeats no job."""
import collections, contextlib, itertools, threading, time
from typing import NamedTuple

import pytest

from tests.pull.calls import post, receive, receive_many, report, report_one
from tests.pull.jobs import CONFIG, Shop
from tests.pull.patient import PatientWorkers
from tests.support.broker import merge
from tests.support.namespaces import mount
from tests.support.waiting import until

pytestmark = [pytest.mark.side_by_side(4), pytest.mark.namespaces("--mount")]

LONG_LEASES = {"queue": {"message_timeout_ms": 600_000}, "shutdown": {"grace_seconds": 30}}
IN_POD = {"POD_NAME": "rustqueue-0"}  # There a stop waits for leases during the whole grace period, and elsewhere for 5 s.
DOCKER_KILLS_AFTER_SECONDS = 10
START_ADDS_SECONDS = 30  # to each restored lease


class Times(NamedTuple):
    lease: int
    grace: int
    down: int  # longer than the lease and the grace period together
    long_job: int


def lone_broker(workspace, config, **options):
    broker = workspace.broker(merge(CONFIG, config), **options).wait_healthy()
    broker.create("orders", "billing")
    return broker


@contextlib.contextmanager
def short_jobs(shop):
    """Publishes jobs of 2 s through the proxy. Gives the list of those that were acknowledged."""
    acknowledged, stop = [], threading.Event()

    def publish():
        for number in itertools.takewhile(lambda _: not stop.wait(0.2), range(5000)):
            if shop.proxy.post("/pub?topic=orders", body := b"short-%d 2" % number, want=None)[0] == 200:
                acknowledged.append(body)
    producer = threading.Thread(target=publish)
    producer.start()
    try:
        yield acknowledged
    finally:
        stop.set()
        producer.join()


def start_job(broker, body, crews):
    broker.post("/pub?topic=orders", body)
    until(f"{body} runs", lambda: all(body in (job.body for job in crew.started) for crew in crews))
    return body


def each_job_runs_once(shop, crew, bodies, seconds):
    until("every job is finished", lambda: bodies <= {job.body for job in crew.finished}, seconds)
    # A job whose finish was lost starts again only when its lease ends, and stays in the Channel until then.
    until("the Channel is empty", lambda: shop.depths("orders", crew.channel) == [0, 0, 0])
    assert [body for body, count in collections.Counter(job.body for job in crew.started).items() if count > 1] == []
    assert ([job for job in crew.started if job.attempts != 1], crew.lost) == ([], [])


@pytest.mark.parametrize("times", [pytest.param(Times(6, 2, 10, 0), id="quick"),
                                   pytest.param(Times(60, 30, 100, 180), id="defaults", marks=pytest.mark.gate)])
def test_no_job_starts_twice_or_loses_an_attempt_while_each_broker_restarts(workspace, times):
    shop = Shop(workspace, config={"shutdown": {"grace_seconds": times.grace}}, level=3)
    shop.create("orders", "audit")
    crews = [PatientWorkers(workspace, shop.proxy, "billing", 24, 1000 * times.lease),
             PatientWorkers(workspace, shop.proxy, "audit", 12, 1000 * times.lease, batch=10)]
    bodies = [start_job(broker, b"long-%d %d" % (node, times.long_job), crews) for node, broker in enumerate(shop.brokers)]
    with short_jobs(shop) as acknowledged:
        for node, broker in enumerate(shop.brokers):
            bodies.append(start_job(broker, b"last-%d 2" % node, crews))
            broker.stop()
            time.sleep(times.down if node == 1 else 0)
            broker.start().wait_healthy()
            shop.proxy.wait_for_brokers(3)
    for crew in crews:
        crew.released.set()
    for crew in crews:
        each_job_runs_once(shop, crew, {*bodies, *acknowledged}, 120 + times.long_job)


def test_a_stopping_broker_takes_a_finish_through_the_proxy_but_no_new_work(workspace):
    shop = Shop(workspace, config=LONG_LEASES, brokers=1, env=IN_POD)
    broker = shop.brokers[0]
    broker.publish("orders", ["running", "waiting"])
    [job] = receive(shop.proxy)
    broker.process.terminate()
    until("it stops", lambda: broker.get("/v1/health")[0] == 503)
    time.sleep(2)  # Discovery and the proxy have noticed by then.
    assert b"E_DRAINING" in post(broker, "receive")[1] and b"E_DRAINING" in broker.post("/pub?topic=orders", b"new", want=503)[1]
    assert report_one(shop.proxy, "finish", job) == 200
    assert broker.wait() == 0
    broker.start().wait_healthy()
    assert [(job.body, job.attempts) for job in receive(broker, max=100)] == [(b"waiting", 1)]


def test_a_last_attempt_survives_two_restarts(workspace):
    broker = lone_broker(workspace, {"queue": {"message_timeout_ms": 600_000, "max_delivery_attempts": 2}, "shutdown": {"grace_seconds": 1}})
    broker.publish("orders", "abc")
    jobs = receive_many(broker, 3)
    for _ in range(2):
        broker.stop()
        broker.start().wait_healthy()
        assert receive(broker, wait=500) == []
    assert report(broker, "finish", jobs) == [200] * 3
    assert (broker.channel("orders", "billing")["depth"], broker.metric("rustqueue_dead_letter_messages_total")) == (0, 0)


def test_the_job_of_a_dead_worker_returns_after_its_lease_and_what_the_restart_adds(workspace):
    lease, grace = 5, 1
    broker = lone_broker(workspace, {"shutdown": {"grace_seconds": grace}})
    broker.publish("orders", ["orphan"])
    [first] = receive(broker, lease=1000 * lease)
    broker.stop()
    began = time.monotonic()
    broker.start().wait_healthy()
    [again] = until("it returns", lambda: receive(broker, wait=1000), lease + grace + START_ADDS_SECONDS + 2)
    assert time.monotonic() - began > START_ADDS_SECONDS
    assert (again.id, again.attempts) == (first.id, 2)
    assert [report_one(broker, "finish", job) for job in (first, again)] == [410, 200]


def take_10000_and_stop(broker, before_stop=lambda: None):
    for _ in range(10):
        broker.publish("orders", ["job"] * 1000)
    jobs = receive_many(broker, 10_000)
    before_stop()
    broker.process.terminate()
    assert broker.wait(DOCKER_KILLS_AFTER_SECONDS) == 0
    return jobs


@pytest.mark.parametrize("env, grace", [pytest.param({}, 30, id="alone"), pytest.param(IN_POD, 6, id="pod")])
def test_10000_leases_are_saved_within_the_limit_of_a_stop(workspace, env, grace):
    broker = lone_broker(workspace, merge(LONG_LEASES, {"shutdown": {"grace_seconds": grace}}), level=3, env=env)
    jobs = take_10000_and_stop(broker)
    broker.start().wait_healthy()
    assert receive(broker, wait=500) == []
    assert set(report(broker, "finish", jobs)) == {200}
    assert broker.channel("orders", "billing")["depth"] == 0


@pytest.mark.parametrize("level", [1, 3])
def test_a_full_disk_does_not_hold_up_a_stop_or_lose_a_job(workspace, level):
    mount(workspace, workspace.folder / "volume", "-t", "tmpfs", "-o", "size=64m", "tmpfs")
    (workspace.folder / "volume/data").mkdir()
    (workspace.folder / "data").symlink_to("volume/data")  # The configuration and the log stay outside.
    broker = lone_broker(workspace, merge(LONG_LEASES, {"storage": {"journal_bytes": 1 << 20}}), level=level)
    filler = workspace.folder / "volume/filler"

    def fill():
        with filler.open("wb", buffering=0) as file, pytest.raises(OSError, match="No space"):
            for _ in range(65):
                file.write(bytes(1 << 20))
    jobs = take_10000_and_stop(broker, fill)
    assert "lease_file_failed" in broker.output()
    filler.unlink()
    again = receive_many(broker.start().wait_healthy(), len(jobs))
    assert {job.id for job in again} == {job.id for job in jobs}
    assert (set(report(broker, "finish", jobs)), set(report(broker, "finish", again))) == ({410}, {200})
    assert broker.channel("orders", "billing")["depth"] == 0
