"""A backlog that goes dead at full speed, for tests that interrupt the Broker meanwhile."""
import time

from tests.support.broker import Broker
from tests.support.consumer import consume
from tests.support.waiting import START_SECONDS, need

# Each message is too old after a second, so it moves as soon as a consumer is ready for it.
STORMY = {"queue": {"message_retention_seconds": 1}}
BATCH = 1024


def fill(server: Broker, count: int) -> None:
    server.create("t", "c")
    for first in range(0, count, 1000):
        server.publish("t", map(str, range(first, min(first + 1000, count))))
    time.sleep(1)


def rage(server: Broker, letters: int) -> None:
    """Returns once so many letters have moved, while the next batch is on its way."""
    end = time.monotonic() + START_SECONDS
    with server.connect() as consumer:
        consumer.subscribe("t", "c", 100)
        while server.metric("rustqueue_dead_letter_messages_total") < letters and server.channel("t", "c")["depth"]:
            need(time.monotonic() < end, "the letters do not move")


def audit(server: Broker, count: int, crashes: int) -> None:
    """Every message is in its Channel or among the letters, and each crash has repeated at most one batch."""
    server.restart({"queue": {"message_retention_seconds": 0}})
    held = {"t": server.channel("t", "c")["depth"], "t.c.DLQ": server.topic("t.c.DLQ")["message_count"]}
    found = [int(message.body) for topic, depth in held.items() for message in consume(server.tcp, topic, "c", depth)]
    print(f"{crashes} crashes left {held}")
    need(set(found) == set(range(count)), f"{count - len(set(found))} messages are lost")
    need(len(found) <= count + crashes * BATCH, f"{len(found) - count} messages are repeated")
