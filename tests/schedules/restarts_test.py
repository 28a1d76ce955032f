"""Stops and kills of a real Broker around the moment of a tick. Each round moves its clock to just before the next minute."""
import random, time

from tests.schedules.clocked import Clocked, body_of

START, ROUNDS = 1_900_000_020, 20  # a whole minute
TOPICS = [f"t{number}" for number in range(20)]


def test_through_40_stops_and_kills_each_tick_is_stored_once(workspace, options):
    draws = random.Random(options.seed)
    clocked = Clocked(workspace, dict.fromkeys(TOPICS, "* * * * *"), START, level=draws.choice([1, 3]))
    broker, ticks = clocked.broker, [START + 60 * (1 + number) for number in range(ROUNDS)]
    broker.stop()
    made_up = 0
    for tick in ticks:
        clocked.start(at=tick - 1)
        time.sleep(max(0, tick + draws.uniform(-0.001, 0.004) - clocked.now()))
        draws.choice([broker.kill, broker.kill, broker.stop])()
        time.sleep(0.002)
        clocked.start()
        assert set(clocked.next_ticks().values()) == {tick + 60}
        made_up += broker.metric("rustqueue_schedule_ticks_total")
        draws.choice([broker.kill, broker.stop])()
    print(f"a start published {made_up:.0f} of {len(ticks) * len(TOPICS)} ticks")
    clocked.start()
    for topic in TOPICS:
        assert clocked.stored_ticks(topic) == [body_of(tick) for tick in ticks], topic
