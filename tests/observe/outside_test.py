"""One Broker watched from outside: its live feed by Python's websockets and a browser, and /metrics by promtool and
Prometheus."""
import contextlib, re, subprocess

import pytest

from tests.observe.browser import Browser, Page
from tests.observe.prometheus import Prometheus, lint
from tests.support import ROOT, modules
from tests.support.web import request

pytestmark = pytest.mark.steps

TOKEN = "console-token-of-the-test"
SERIES = ["rustqueue_publish_messages_total", "rustqueue_finished_messages_total", "rustqueue_topics",
          'rustqueue_storage_fsync_duration_seconds_bucket{le="+Inf"}', 'rustqueue_channel_depth{topic="watched",channel="c"}',
          "rustqueue_websocket_messages_total", "rustqueue_disk_available_bytes"]


@pytest.fixture(scope="module")
def page(shared):
    return shared.enter_context(contextlib.closing(Page("live")))


@pytest.fixture(scope="module")
def broker(shared, page):
    """It has a TTL_DISCARD Topic for the feeds, and a Topic with a backlog."""
    broker = shared.broker({"websocket": {"enabled": True, "allowed_origins": ["http://" + page.address]},
                            "security": {"console_management_enabled": True, "console_token_file": shared.file("console", TOKEN)},
                            "metrics": {"detailed_queue_metrics": True},
                            "limits": {"heartbeat_interval_ms": 4000}}).wait_ready()  # A client may be slow for that long.
    page.point_at(broker.address)
    console = {"Authorization": "Bearer " + TOKEN}
    broker.post("/v1/manage/fences/sync", {}, console)
    revision = request(broker.address, "GET", "/v1/registry/head", None, console)[1]["revision"]
    broker.post("/v1/manage/topics/create", {"operation_id": "observe-the-live-feed", "topic": "live", "expected_revision": revision,
                                             "delivery_mode": "TTL_DISCARD", "message_ttl_seconds": 600}, console)
    broker.create("watched", "c")
    for _ in range(20):
        broker.post("/pub?topic=watched", b"body")
    return broker


@pytest.fixture(scope="module")
def prometheus(shared, broker):
    return shared.enter_context(Prometheus(shared.folder, [(broker.address, {})]))


@pytest.mark.parametrize("case", ["messages", "ping", "kept_alive", "control", "origins", "refusals"])
def test_python(broker, page, case):
    python = modules.environment(ROOT / "build/observe/venv", ROOT / "tests/observe/requirements.txt") / "python"
    subprocess.run([python, ROOT / "tests/observe/feed_client.py", "--http", broker.address, "--topic", "live",
                    "--origin", "http://" + page.address, case], stdin=subprocess.DEVNULL, check=True, timeout=1200)


def test_the_browser_is_told_that_the_feed_is_ready(shared, broker, page):
    browser = shared.enter_context(contextlib.closing(Browser(f"http://{page.address}/")))
    first = page.hear()
    assert first.get("protocol") == "rustqueue.live.v1", browser.output()
    assert (first["control"]["type"], first["control"]["topic"]) == ("ready", "live")


@pytest.mark.parametrize("body", ["für alle", "hello"], ids=["first", "next"])
def test_the_browser_gets_a_message(broker, page, body):
    broker.post("/pub?topic=live", body.encode())
    assert page.hear() == {"magic": "RQW1", "header": "00180001", "body": body}


def test_the_browser_must_not_send(page):
    control = page.hear()["control"]
    assert (control["type"], control["code"]) == ("error", "E_WS_CONTROL")


def test_the_browser_sees_the_close(page):
    assert page.hear() == {"closed": 1008, "reason": "E_WS_CONTROL"}


def test_a_browser_of_a_foreign_origin_is_kept_out(page):
    """The Broker allows the page by its address, not by its name."""
    with contextlib.closing(Browser(f"http://localhost:{page.port}/")):
        assert page.hear() == {"closed": 1006, "reason": ""}


def test_the_scrape(broker):
    assert broker.get("/metrics")[0] == 200


def test_promtool_accepts_the_scrape(broker):
    assert lint(broker.get("/metrics")[1]) == []


def test_promtool_notices_a_broken_scrape(broker):
    assert lint(broker.get("/metrics")[1].replace(b"# TYPE rustqueue_topics gauge", b"# TYPE rustqueue_topics nonsense"))


def test_prometheus_scrapes(prometheus):
    assert prometheus.wait_for('up{job="rustqueue"} == 1') == 1, prometheus.tail()


@pytest.mark.parametrize("series", SERIES)
def test_prometheus_has(prometheus, series):
    assert prometheus.wait_for(series) is not None


def test_prometheus_takes_all_families(broker, prometheus):
    families = len(set(re.findall(rb"^# TYPE (\S+)", broker.get("/metrics")[1], re.M)))
    assert prometheus.wait_for('scrape_samples_scraped{job="rustqueue"} > %d' % families) is not None


def test_the_broker_ends_cleanly(broker):
    broker.stop()
