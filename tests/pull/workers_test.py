"""The example workers, as they stand, on three Brokers behind the proxy."""
import json, signal

import pytest

from tests.pull.jobs import LANGUAGES, NAMES, Shop
from tests.support.namespaces import mount
from tests.support.waiting import until
from tests.support.web import answers, get

pytestmark = [pytest.mark.side_by_side(3), pytest.mark.namespaces("--mount")]


def numbered(prefix, count):
    return (f"{prefix}-{number}" for number in range(count))


@pytest.mark.parametrize("language", LANGUAGES)
def test_long_jobs_run_side_by_side_keep_their_leases_and_outlast_sigterm(shop, language):
    worker = shop.start_worker(language)
    texts = shop.order(numbered("long", 8), seconds=7)
    until("all jobs run at once", lambda: shop.total("in_flight_count") == 8)
    worker.stop()
    assert shop.done() == dict.fromkeys(texts, 1)
    assert (shop.total("depth"), shop.total("timeout_count")) == (0, 0)


@pytest.mark.parametrize("language", LANGUAGES)
def test_failures_become_dead_letters_with_their_errors(workspace, commands, language):
    shop = Shop(workspace, commands, {"queue": {"max_delivery_attempts": 3}})
    shop.order(["bad luck"], fail=True)
    shop.brokers[0].publish("orders", ['{"no": "text"}'])
    shop.start_worker(language)

    def letters():
        status, body = shop.brokers[0].get("/v1/dead-letters" + NAMES)
        return {each["cause"]: each for each in json.loads(body)["messages"]} if status == 200 else {}
    until("both are dead letters", lambda: len(letters()) == 2)
    assert "this is not a job" in letters()["rejected"]["error"]
    assert "the job asked to fail" in letters()["attempts"]["error"]


@pytest.mark.parametrize("language", LANGUAGES)
def test_a_finish_is_repeated_until_a_proxy_is_back(workspace, commands, language):
    shop = Shop(workspace, commands, {"queue": {"message_timeout_ms": 60_000}})
    worker, texts = shop.start_worker(language), shop.order(["one"], seconds=2)
    until("the job runs", lambda: shop.proxy.metric("rustqueue_proxy_received_messages_total") == 1)
    shop.proxy.kill()
    until("the finish fails", lambda: "finish failed" in worker.output())
    shop.proxy.start()
    shop.wait_until_done(texts)
    assert shop.done() == {"one": 1}


def test_no_job_is_lost_when_programs_are_killed_or_hang(shop):
    first, *_ = [shop.start_worker(language) for language in LANGUAGES]
    texts = shop.order(numbered("job", 900), seconds=0.2)

    def progress():
        before = len(shop.done())
        until("more jobs are done", lambda: len(shop.done()) >= min(900, before + 60))
    for harm in (shop.brokers[0].restart, lambda: (shop.proxy.kill(), shop.proxy.start()), first.kill):
        progress()
        harm()
    shop.brokers[1].process.send_signal(signal.SIGSTOP)
    progress()
    shop.brokers[1].process.send_signal(signal.SIGCONT)
    shop.wait_until_done(texts)


def test_workers_empty_a_cluster_whose_disks_are_all_full(workspace, commands):
    for node in (1, 2, 3):
        mount(workspace, workspace.folder / f"broker-{node}", "-t", "tmpfs", "-o", "size=48m", "tmpfs")
    storage = {"max_segment_bytes": 1 << 20, "min_free_bytes": 24 << 20, "protective_eviction_enabled": False,
               "maintenance_startup_delay_seconds": 0}
    shop = Shop(workspace, commands, {"storage": storage, "queue": {"max_message_bytes": 1 << 19}, "limits": {"max_body_bytes": 1 << 19}})
    texts = set()

    def fill():
        for broker in shop.brokers:
            text = f"job-{len(texts)}"
            if broker.post("/pub?topic=orders", json.dumps({"text": text, "padding": "x" * 400_000}), want=None)[0] == 200:
                texts.add(text)
        return not answers(shop.proxy.address, "/v1/health")
    until("the proxy has no Broker for publishes", fill)
    assert get(shop.proxy.address, "/v1/health?any_broker=true")["brokers"] == 3
    assert shop.proxy.get("/v1/health?any_broker=yes")[0] == 400
    for language in LANGUAGES:
        shop.start_worker(language)
    shop.wait_until_done(texts)
    shop.proxy.wait_for_brokers(3)
