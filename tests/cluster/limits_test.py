"""A Channel's rate and max_running hold for all its workers, on three Brokers behind two proxies.

Only upper bounds are asserted, because a busy machine can't break them. `scripts/bench limits` measures how much of a rate is used.
"""
import re

import pytest

from tests.cluster.quota import LimitedCluster, Start, Workers, excess, mixed_workers
from tests.support import ROOT
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(3)


def test_the_bound_notices_a_burst():
    even = [Start(number / 20, number / 20 + 0.01, "http") for number in range(100)]
    assert excess(even, 20) <= 0 < excess(even + [Start(2, 2.01, "nsq")] * 4, 20)


@pytest.mark.parametrize("per_second, count", [(20, 2), (20, 20), (2000, 2), (2000, 20)])
def test_a_rate_holds_through_a_rolling_restart(workspace, per_second, count):
    cluster = LimitedCluster(workspace, f'rate = "{per_second}/s"', jobs=100 * per_second)
    with mixed_workers(cluster, count, per_second) as workers:
        workers.wait_for(3 * per_second)
        until("both protocols have had jobs", lambda: {start.protocol for start in workers.starts[:]} == {"nsq", "http"})
        assert excess(workers.starts[:], per_second) <= 0
        cluster.roll()
        workers.wait_for(per_second)
    assert excess(workers.starts, per_second, restarts=1) <= 0


@pytest.mark.parametrize("count", [2, 20])
def test_max_running_holds_for_both_protocols_and_changes_without_a_restart(workspace, count):
    cluster = LimitedCluster(workspace, "max_running = 3", jobs=20_000)
    with Workers(cluster, 1, count - 1, slots=2, nsq_seconds=0.05, http_seconds=0.05) as workers:
        workers.wait_for(100)
        until("the statistics name the limit", lambda: cluster.channel().get("limited_by") == "max_running")
        until("every slot is in use", lambda: workers.running_max >= 3)
        assert workers.running_max == 3 and {start.protocol for start in workers.starts[:]} == {"nsq", "http"}
        cluster.write("max_running = 4")
        until("the new slot is in use", lambda: workers.running_max >= 4)
        workers.wait_for(50)
    assert workers.running_max == 4


def test_http_jobs_keep_their_slots_through_a_rolling_restart(workspace):
    cluster = LimitedCluster(workspace, "max_running = 3", jobs=20_000)
    cluster.home.restart({"shutdown": {"grace_seconds": 1}}).wait_healthy()
    with Workers(cluster, 0, 2, slots=1, http_seconds=500) as slow:
        until("both long jobs run", lambda: slow.running == 2)
        with Workers(cluster, 0, 18, slots=2, http_seconds=0.02) as fast:
            fast.wait_for(10)
            cluster.roll()
            fast.wait_for(30)
    assert (len(slow.starts), fast.running_max) == (2, 1)


def test_the_file_of_the_guide_limits_its_channel(workspace):
    text = re.findall(r"(?ms)^```toml\n(.*?)^```$", (ROOT / "docs/guides/limits-and-keys.md").read_text())[0]
    broker = workspace.broker({"queue": {"topics_file": workspace.file("topics.toml", text)}}).wait_healthy()
    sender = until("the Channel exists", lambda: next((row["channels"].get("sender") for row in broker.stats().values()), None))
    assert f'rate = "{sender["rate"]}"' in text and broker.metric("rustqueue_topics_file_doubtful") == 0


def test_a_limit_needs_a_home_also_under_dev(workspace):
    path = workspace.file("topics.toml", '[[topics]]\nname = "sms"\nchannels = [{ name = "sender", rate = "5/s" }]\n')
    config = workspace.file("broker.toml", f'[queue]\ntopics_file = "{path}"\n')
    refused = workspace.run("rustqueued", "--check-config", "--config", config, name="plain")
    assert refused.wait() == 1 and 'home is missing: the limit of Channel "sender" needs a home' in refused.output()
    assert workspace.run("rustqueued", "--dev", "--check-config", "--config", config, name="dev").wait() == 1
