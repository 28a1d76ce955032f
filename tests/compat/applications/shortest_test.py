"""The shortest applications for rules that only a few seeds reach."""
import pytest

from tests.compat import build
from tests.compat.applications.comparison import compare
from tests.compat.applications.steps import DEFAULT_QUEUE, Admin, Application, CatchUp, Join, Leave, Place, Publish, Ready, Send

ORDERS, TICKS = Place("orders"), Place("ticks#ephemeral")


def publish(topic, number):
    return Publish((Send(0, topic.topic, "PUB", range(number, number + 1)),))


def join(consumer, topic, channel, rdy=1):
    return Join(consumer, Place(topic.topic, channel), rdy)


CASES = {
    "ordinary-channel-of-an-ephemeral-topic-exceeds-the-queue": (
        1, [join(1, TICKS, "mail", 0), publish(TICKS, 0), publish(TICKS, 1), Ready(1, 1)]),
    "ephemeral-topic-is-emptied-after-its-channel-got-a-message": (
        DEFAULT_QUEUE, [join(1, TICKS, "mail", 0), publish(TICKS, 0), Admin("empty", TICKS), Ready(1, 1)]),
    "topic-is-emptied-after-its-ephemeral-channel-got-a-message": (
        DEFAULT_QUEUE, [join(1, ORDERS, "web#ephemeral", 0), publish(ORDERS, 0), Admin("empty", ORDERS), Ready(1, 1)]),
    "last-durable-channel-of-a-paused-topic-is-replaced-beside-an-ephemeral-one": (
        DEFAULT_QUEUE, [join(1, ORDERS, "mail"), join(2, ORDERS, "web#ephemeral"), Admin("pause", ORDERS), publish(ORDERS, 0),
                        Admin("delete", Place("orders", "mail")), join(1, ORDERS, "mail"), Admin("unpause", ORDERS)]),
    "leftovers-of-an-ephemeral-channel-displace-nothing": (
        1, [join(1, ORDERS, "web#ephemeral", 0), publish(ORDERS, 0), Leave(1), join(1, ORDERS, "web#ephemeral", 0),
            publish(ORDERS, 1), Ready(1, 1)]),
}


@pytest.mark.parametrize("name", CASES)
def test_application(workspace, name):
    queue_size, steps = CASES[name]
    compare(workspace, build.nsq_programs()["nsqd"], Application(queue_size, [*steps, CatchUp()]))
