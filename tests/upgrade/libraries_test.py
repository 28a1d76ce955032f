"""The previous release's three libraries, driven by its own drivers, publish and work through today's proxy and Brokers.

In the other direction, today's libraries never let that release's servers ignore a unique ID.
"""
import json, shutil, subprocess, sys

import pytest

from tests.clients.drivers import ENVIRONMENT, LANGUAGES, Driver
from tests.clients.rig import CONFIG, NAMES, Rig, numbered, once_each
from tests.compat import build
from tests.support import ROOT
from tests.support.broker import merge
from tests.support.cluster import Cluster
from tests.support.program import Program
from tests.support.waiting import until
from tests.support.web import get
from tests.upgrade.versions import old_files


@pytest.fixture(scope="module", params=["released", "today"])
def source(request, shared):
    """The released drivers are programs for the released libraries, and must also run on today's."""
    folder = shared.folder / request.param
    folder.mkdir()
    old_files(folder, "clients", "tests/clients/drivers")
    if request.param == "today":
        shutil.rmtree(folder / "clients")
        (folder / "clients").symlink_to(ROOT / "clients")
    build.go_build(folder / "tests/clients/drivers/go", folder / "go-driver", ".")
    return folder


class ReleasedDriver(Driver):
    def __init__(self, source, cluster, language, mode, **options):
        drivers = source / "tests/clients/drivers"
        command = {"python": [sys.executable, "-B", drivers / "driver.py"], "typescript": ["node", drivers / "driver.mjs"],
                   "golang": [source / "go-driver"]}[language]
        argv = [*build.MEMORY_LIMIT, *command, mode, json.dumps({"url": "http://" + cluster.proxy.address, **options})]
        Program.__init__(self, cluster.folder, mode, argv, subprocess.PIPE, ENVIRONMENT | {"PYTHONPATH": str(source / "clients/python")})
        cluster.workspace.enter_context(self)


@pytest.mark.parametrize("language", LANGUAGES)
def test_a_released_program_works_against_the_new_servers(source, workspace, language):
    cluster = Cluster(workspace, merge(CONFIG, {"queue": {"message_timeout_ms": 6000}})).complete()
    cluster.create("jobs", "workers")
    producer = ReleasedDriver(source, cluster, language, "call")
    plain = [*numbered("job", 300), "extended sleep 8"]
    producer.value("publish_many", bodies=[job.encode() for job in plain])
    for job in (b"retried once retry 0.1", b"rejected permanent"):
        producer.value("publish", bodies=[job])
    delayed = producer.value("publish", bodies=[b"cancelled"], delay=600)
    assert producer.value("cancel", id=delayed) == "cancelled"
    assert producer.call("publish", topic="bad!name", bodies=[b"refused"])["status"] == 400

    worker = ReleasedDriver(source, cluster, language, "work", topics=["jobs"], channel="workers", handler="script", concurrency=8)
    until("every job is settled", lambda: cluster.depths("jobs", "workers") == [0] * 3)
    assert worker.count("start") == {**once_each(plain), "retried": 2, "rejected": 1}
    assert worker.count("done") == once_each([*plain, "retried"])
    assert [letter["cause"] for broker in cluster.brokers if broker.topic("jobs.workers.DLQ")
            for letter in get(broker.address, "/v1/dead-letters" + NAMES)["messages"]] == ["rejected"]
    worker.stop()


@pytest.mark.parametrize("proxy", [True, False], ids=["proxy", "broker"])
@pytest.mark.parametrize("language", LANGUAGES)
def test_the_released_servers_never_ignore_a_unique_id(versions, workspace, language, proxy):
    workspace.programs = versions.old
    rig = Rig(workspace, language, proxy=proxy)
    producer = rig.producer()
    refused = [producer.call("publish", bodies=[b"x"], unique_id="a"), producer.call("publish", bodies=[b"x"], unique_id="a", replace=True),
               producer.call("publish_many", bodies=[b"x", b"y"], unique_ids=[None, "b"]),
               producer.call("cancel", unique_id="a"), producer.call("status", unique_id="a")]
    assert [each for each in refused if "too old for unique IDs" not in each.get("error", "")] == []
    assert rig.total("depth") == 0
    assert producer.value("status", id=producer.value("publish", bodies=[b"plain"])) == {"workers": "waiting"}


@pytest.mark.parametrize("brokers", [1, 2])
@pytest.mark.parametrize("language", LANGUAGES)
def test_the_released_servers_are_too_old_for_failed_jobs(versions, workspace, language, brokers):
    workspace.programs = versions.old
    assert "0.18.0 or later" in Rig(workspace, language, brokers).producer().call("typed_failed", channel="workers")["error"]


def test_a_released_broker_makes_the_list_of_failed_jobs_partial(versions, workspace):
    rig = Rig(workspace, "python", 2)
    rig.broker.stop()
    rig.broker.argv[0] = versions.old / "rustqueued"
    rig.broker.start().wait_ready()
    producer = rig.producer()
    until("the list names it", lambda: "older than 0.18.0" in str(producer.value("typed_failed", channel="workers")["missing"]))
