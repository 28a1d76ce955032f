"""What becomes of the jobs that the real go-nsq and pynsq give up on, and of those that they finish late.

The Broker shortens the libraries' requeue delays. With OUTAGE_SECONDS=N it doesn't, and the outage lasts that long; add -s to see
the counts.
"""
import base64, collections, json, os, threading, time

import pytest

from tests.compat import build
from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.program import Program
from tests.support.waiting import until
from tests.support.web import Site

OUTAGE_SECONDS = float(os.environ.get("OUTAGE_SECONDS", 0))
LIBRARIES = ["go-nsq", "pynsq"]


def start(workspace, name, *argv):
    return workspace.enter_context(Program(workspace.folder, name, [*build.MEMORY_LIMIT, *argv], None, {"no_proxy": "*"}))


def letters(broker):
    return (broker.topic("orders.billing.DLQ") or {}).get("message_count", 0)


@pytest.mark.parametrize("library, limit", [("go-nsq", ""), ("go-nsq", ", max_deliveries = 155"), ("pynsq", ", max_deliveries = 0")])
def test_a_library_with_its_defaults_leaves_every_failing_job_in_the_dead_letters(workspace, library, limit):
    topics = workspace.file("topics.toml", '[[topics]]\nname = "orders"\nchannels = [{ name = "billing"%s }]\n' % limit)
    broker = workspace.broker({"queue": {"max_defer_ms": 10, "topics_file": topics}, "security": {"open_bodies": True}}).wait_ready()
    broker.create("orders", "billing")
    jobs = ["order-%d" % number for number in range(10)]
    broker.publish("orders", jobs)
    if library == "pynsq":
        worker = start(workspace, library, *build.python_client(), build.HERE / "python/failing.py", broker.tcp_address, "orders", "billing")
    else:
        down = Site(lambda *_: (500, b""))
        workspace.callback(down.close)
        worker = start(workspace, library, build.nsq_programs()["nsq_to_http"], "-topic=orders", "-channel=billing", "-post=http://" + down.address,
                       "-nsqd-tcp-address=" + broker.tcp_address, "-consumer-opt=max_backoff_duration,0")
    worker.wait_until("has given up on every job", lambda: broker.channel("orders", "billing")["depth"] == 0)
    found = json.loads(broker.get("/v1/dead-letters?topic=orders&channel=billing")[1])["messages"]
    assert sorted(base64.b64decode(letter["body_base64"]).decode() for letter in found) == jobs
    assert all(letter["cause"] == "rejected" and "MaxAttempts or max_tries" in letter["error"] for letter in found), found


@pytest.mark.parametrize("library", LIBRARIES)
def test_the_recommended_settings_leave_no_spare_letter_after_an_outage_and_a_restart(workspace, library):
    """The examples' workers run on three Brokers. Jobs wait when the outage begins, and more come during it."""
    if library == "go-nsq":
        build.go_build(ROOT / "examples/go-nsq", workspace.folder, "./worker")
    program = [workspace.folder / "worker"] if library == "go-nsq" else [*build.python_client(), ROOT / "examples/pynsq/worker.py"]
    hurried = {"queue": {"max_defer_ms": 200, "max_delivery_attempts": 1000}}
    cluster = Cluster(workspace, {} if OUTAGE_SECONDS else hurried).complete()
    cluster.create("orders", "billing")
    jobs, failures, handled, up = [], collections.Counter(), set(), threading.Event()

    def dependency(_method, _path, _query, body):
        if not up.is_set():
            failures[body.decode()] += 1
            return 500, b""
        handled.add(body.decode())
        return 200, b""

    def publish(each):
        for broker in cluster.brokers:
            new = ["job-%d" % (len(jobs) + number) for number in range(each)]
            broker.publish("orders", [json.dumps({"key": job, "text": job}) for job in new])
            jobs.extend(new)

    def start_workers(name):
        return [start(workspace, "%s-%d" % (name, n), *program, "orders", "billing", "http://%s/" % site.address, cluster.lookup) for n in range(2)]

    site = Site(dependency)
    site.server.socket.listen(128)
    workspace.callback(site.close)
    publish(100 if OUTAGE_SECONDS else 5)
    backlog, workers = list(jobs), start_workers("before")
    until("the outage has begun", lambda: failures)
    end = time.monotonic() + OUTAGE_SECONDS
    while time.monotonic() < end:
        publish(1)
        time.sleep(0.5)
    until("the outage is long", lambda: OUTAGE_SECONDS or all(failures[job] >= 6 for job in backlog))
    for worker in workers:
        worker.stop()
    up.set()
    start_workers("after")
    until("the Channel is empty", lambda: not any(cluster.depths("orders", "billing")), 120 + 2 * OUTAGE_SECONDS)
    spare, late = sum(map(letters, cluster.brokers)), sum(count >= 5 for count in failures.values())
    print(f"{library}: {len(jobs)} jobs, {late} succeeded at their sixth attempt or later, {spare} spare dead letters")
    assert handled == set(jobs) and spare == 0
