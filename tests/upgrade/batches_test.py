"""The parameters of 0.16.0 beside the programs of 0.15.0. Each gets a valid response or a 400, so a worker can fall back."""
import pytest

from tests.pull.calls import ROUTES, post, receive, report_one
from tests.pull.jobs import CONFIG
from tests.support.broker import merge
from tests.support.cluster import Cluster


def mixed_cluster(workspace, proxy, brokers):
    """The arguments are folders of programs. Each Broker has three jobs."""
    cluster = Cluster(workspace, brokers=0)
    config = merge(CONFIG, {"queue": {"message_timeout_ms": 600_000}})
    cluster.brokers = [workspace.broker(config, data=f"broker-{node}", name=f"broker-{node}", node=node, program=folder / "rustqueued").wait_ready()
                       for node, folder in enumerate(brokers, 1)]
    cluster.broker_list = ",".join(broker.address for broker in cluster.brokers)
    cluster.add_discovery().wait_healthy()
    cluster.add_proxy(programs=proxy).wait_for_brokers(len(brokers))
    cluster.create("orders", "billing")
    cluster.publish("orders", 3 * len(brokers))
    return cluster


def new_parameters_get_400(proxy, job):
    """The job's lease is unharmed afterwards."""
    requests = [(route, {"receipts": job.receipt}) for route in ROUTES]
    requests += [("extend", {"receipt": job.receipt, "lease": 5000}), ("requeue", {"receipt": job.receipt, "attempt": "false"})]
    for route, query in requests:
        status, body, _ = post(proxy, route, **query)
        assert status == 400, (route, query, body)
    assert report_one(proxy, "finish", job) == 200


@pytest.mark.parametrize("second_broker", ["new", "old"])
def test_an_old_proxy_gives_400_and_single_jobs_still_work(versions, workspace, second_broker):
    cluster = mixed_cluster(workspace, versions.old, [versions.new, getattr(versions, second_broker)])
    for _ in range(6):
        assert post(cluster.proxy, "receive", max=10)[0] == 400
        [job] = receive(cluster.proxy)
        assert job.attempts == 1
        new_parameters_get_400(cluster.proxy, job)
    assert cluster.depths("orders", "billing") == [0, 0]


def test_an_old_broker_gives_single_jobs_to_a_worker_that_asks_for_batches(versions, workspace):
    cluster = mixed_cluster(workspace, versions.new, [versions.new, versions.old])
    jobs = []
    while len(jobs) < 6:
        assert (batch := receive(cluster.proxy, max=10))
        jobs += batch
    assert sorted((job.id[:4], job.form) for job in jobs) == [("0001", "body")] * 3 + [("0002", "raw")] * 3
    for job in jobs:
        if job.form == "raw":
            new_parameters_get_400(cluster.proxy, job)
        else:
            assert post(cluster.proxy, "finish", receipts=job.receipt)[0] == 200
    assert cluster.depths("orders", "billing") == [0, 0]
