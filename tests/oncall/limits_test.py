"""A size limit at its real size: the manual's first example with default segments, and the cost of many gaps."""
import statistics
import time

import pytest

from tests.support.client import Nsq

pytestmark = [pytest.mark.gate, pytest.mark.broker(level=3)]
HOUR_MS = 3_600_000


def declare(broker, path, overflow):
    kept = 'keep_finished_seconds = "24h"\nchannels = ["billing"]\n'
    path.write_text(f'[[topics]]\nname = "orders"\nmax_backlog_bytes = "256MiB"\noverflow = "{overflow}"\n{kept}'
                    f'[[topics]]\nname = "unlimited"\n{kept}')
    broker.restart({"queue": {"topics_file": str(path)}, "storage": {"maintenance_startup_delay_seconds": 0}})


def flow(broker, topic, batches, batch, retry_every):
    with Nsq(broker.tcp) as producer, Nsq(broker.tcp) as consumer:
        consumer.subscribe(topic, "billing", 2500)
        for _ in range(batches):
            producer.mpub(topic, batch)
            ids = [consumer.message().id for _ in batch]
            answers = (f"FIN {each}\n" if i % retry_every else f"REQ {each} {HOUR_MS}\n" for i, each in enumerate(ids))
            consumer.send("".join(answers).encode())


@pytest.mark.parametrize("overflow", ["refuse", "drop_oldest"])
def test_two_gibibytes_pass_while_one_message_in_a_hundred_waits(broker, tmp_path, overflow):
    declare(broker, tmp_path / "topics.toml", overflow)
    flow(broker, "orders", 656, [bytes(32768)] * 100, 100)
    figures = broker.topic("orders")["declared"]
    assert (figures["refused_publishes"], figures["dropped_messages"]) == (0, 0)
    assert 656 * 32768 < figures["backlog_bytes"] < 800 * 32768


def test_publishes_behind_100000_gaps(broker, tmp_path):
    """It prints the ratio of the rates, and does not judge it."""
    def seconds(topic):
        with Nsq(broker.tcp) as producer:
            began = time.monotonic()
            for _ in range(20):
                producer.mpub(topic, [bytes(200)] * 100)
            return time.monotonic() - began

    declare(broker, tmp_path / "topics.toml", "refuse")
    for topic in "orders", "unlimited":
        flow(broker, topic, 100, [bytes(200)] * 2000, 2)
    print("rate with a limit, of that without: %.2f" % statistics.median(seconds("unlimited") / seconds("orders") for _ in range(101)))
    assert broker.channel("orders", "billing")["deferred_count"] == 100_000
