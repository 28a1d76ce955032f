"""What a thousand schedules cost a Broker without clients. Run it on a release build, with `scripts/bench schedules`."""
import time

import pytest

from tests.support.waiting import until

TOPICS, SECONDS, CORE_SHARE_MAX = 1000, 60, 0.02


@pytest.mark.gate
@pytest.mark.parametrize("schedule, ticks", [("0 0 29 2 *", 0), ("* * * * *", TOPICS)], ids=["waiting", "every-minute"])
def test_a_thousand_scheduled_topics_with_limited_channels_cost_under_2_percent_of_a_core(workspace, schedule, ticks):
    file = workspace.folder / "topics.toml"
    file.write_text("".join(f'[[topics]]\nname = "t{number}"\nhome = 1\nschedule = "{schedule}"\n'
                            'channels = [{ name = "c", rate = "10/s", max_running = 5 }]\n' for number in range(TOPICS)))
    broker = workspace.broker({"queue": {"topics_file": str(file)}, "storage": {"maintenance_startup_delay_seconds": 0}}, level=3)
    broker.wait_healthy()
    for number in range(TOPICS):
        broker.publish(f"t{number}", ["first"])
    until("the minute is well under way", lambda: 20 < time.time() % 60 < 50, 60)
    ticks_before = broker.metric("rustqueue_schedule_ticks_total")
    before = broker.cpu_seconds()
    time.sleep(SECONDS)
    share = (broker.cpu_seconds() - before) / SECONDS
    print(f"{TOPICS} Topics with the schedule {schedule}: {share:.2%} of a core")
    assert broker.metric("rustqueue_schedule_ticks_total") - ticks_before == ticks
    assert share < CORE_SHARE_MAX
