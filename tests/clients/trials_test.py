"""The libraries under load, straight through the proxy. Each case prints its figures."""
import collections, re, statistics, time

import pytest

from tests.clients.drivers import CLIENT_KINDS
from tests.clients.rig import names, numbered, once_each
from tests.support.waiting import until

pytestmark = pytest.mark.gate


def worker_on(rig, **options):
    return rig.worker(url="http://" + rig.proxy.address, **options)


def done_by(workers):
    return sum((worker.count("done") for worker in workers), collections.Counter())


def wait_for_depth(rig, depth, topic="jobs"):
    """Asks rarely, so that the asking takes no CPU from the trial. Returns the depth that it saw."""
    def reached():
        time.sleep(0.05)
        return [found] if (found := rig.total("depth", topic)) <= depth else None
    return until(f"at most {depth} jobs are left", reached, 600)[0]


def test_no_job_is_lost_when_a_broker_the_proxy_and_a_worker_are_killed(start):
    rig = start(3, message_timeout_ms=6000)
    jobs = rig.put(*numbered("job", 20_000, "sleep 0.02"))
    workers = [worker_on(rig, concurrency=16) for _ in range(2)]
    harms = (rig.brokers[0].restart, lambda: (rig.proxy.kill(), rig.proxy.start()), workers[0].kill, rig.brokers[1].restart)
    for depth, harm in zip((17_000, 13_000, 9000, 5000), harms, strict=True):
        assert wait_for_depth(rig, depth) > 0
        harm()
    wait_for_depth(rig, 0)
    done = done_by(workers)
    print(f"{len(done)} jobs done, {done.total() - len(done)} repeated")
    assert set(done) == set(names(jobs))


@pytest.mark.parametrize("language", CLIENT_KINDS)
def test_every_concurrent_publish_gets_its_own_id_through_kills(start):
    topics = ["jobs", "mails", "reports"]
    rig = start(3, topics=topics, max_message_bytes=2000)
    jobs = [{"topic": topics[number % 3], "body": f"job-{number} ok ".ljust(2001 if number % 10_000 == 77 else 200, "x")}
            | ({"key": f"key-{number}"} if number % 2 else {}) for number in range(100_000)]
    producer = rig.producer(url="http://" + rig.proxy.address)
    producer.send("publish_at_once", jobs=jobs, callers=256)
    harms = (rig.brokers[0].restart, lambda: (rig.proxy.kill(), rig.proxy.start()), rig.brokers[1].restart)
    for depth, harm in zip((1000, 7000, 14_000), harms, strict=True):
        assert until("it has got that far", lambda depth=depth: rig.total("depth") >= depth) and not producer.events("result")
        harm()
        for broker in rig.brokers:
            broker.wait_ready()
    results = producer.wait_for("result")[0]["value"]
    assert [number for number, each in enumerate(results) if "error" in each] == list(range(77, len(jobs), 10_000))

    worker = worker_on(rig, topics=topics, concurrency=64)
    for topic in topics:
        wait_for_depth(rig, 0, topic)
    found = {(each["topic"], each["id"]): (each["name"], each["key"]) for each in worker.events("start")}
    print(f"{len(found) - len(jobs) + 10} jobs were stored twice")
    assert all(found[job["topic"], each["value"]] == (job["body"].split()[0], job.get("key"))
               for job, each in zip(jobs, results, strict=True) if "error" not in each)


def test_a_rolling_restart_repeats_no_job(start):
    rig = start(3)
    jobs = rig.put(*numbered("long", 6, "await go"), *numbered("job", 20_000, "sleep 0.02"))
    workers = [worker_on(rig, concurrency=16) for _ in range(2)]
    for depth, broker in zip((18_000, 12_000, 6000), rig.brokers, strict=True):
        wait_for_depth(rig, depth)
        broker.stop()
        broker.start().wait_ready()
    rig.release()
    wait_for_depth(rig, 0)
    started = sum((worker.count("start") for worker in workers), collections.Counter())
    print(f"{len(started)} jobs started, {started.total() - len(started)} repeated")
    assert started == done_by(workers) == once_each(jobs)


def test_an_urgent_job_overtakes_a_backlog_that_still_moves(start):
    rig = start(3, topics=["urgent", "bulk"])
    rig.put(*numbered("bulk", 100_000, "sleep 0.02"), topic="bulk")
    worker = worker_on(rig, topics=["urgent", "bulk"])
    wait_for_depth(rig, 99_800, "bulk")
    published = {}
    for name in numbered("urgent", 50):
        rig.proxy.post("/pub?topic=urgent", name)
        published[name] = time.time()
        time.sleep(0.23)
    wait_for_depth(rig, 0, "urgent")
    waits = [event["time"] - published[event["name"]] for event in worker.events("start") if event["topic"] == "urgent"]
    print(f"urgent jobs waited {1000 * statistics.median(waits):.0f} ms at the median, and at most {1000 * max(waits):.0f} ms")
    assert len(waits) == 50 and max(waits) < 0.3

    rig.put(*numbered("stream", 6000, "sleep 0.02"), topic="urgent")
    wait_for_depth(rig, 5500, "urgent")
    before = rig.total("depth", "bulk")
    left = wait_for_depth(rig, 2500, "urgent")
    moved = before - rig.total("depth", "bulk")
    print(f"{moved} bulk jobs ran beside {5500 - left} urgent ones")
    assert left > 0 and 100 < moved < 1000


def test_memory_does_not_grow_over_a_million_jobs(start):
    rig, samples = start(3), []
    rig.put(*["x" * 100] * 1_000_000)
    worker = worker_on(rig, concurrency=64, handler="empty")
    while depth := rig.total("depth"):
        samples.append((depth, int(re.search(r"VmRSS:\s+(\d+)", worker.proc("status"))[1]) / 1024))
        assert len(samples) < 6000, "the jobs take over ten minutes"
        time.sleep(0.1)
    # A garbage collector needs a while to find its heap's size, so this compares the second quarter with the last.
    early, late = (max(size for depth, size in samples if low <= depth < low + 250_000) for low in (500_000, 0))
    print(f"{early:.1f} MiB in the second quarter, and {late:.1f} MiB in the last")
    assert late - early < max(0.1 * early, 3)
