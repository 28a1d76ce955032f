"""The messages that nsqd delivers and we need not. Each rule is a row of the table of differences in docs/reference/nsqd.md."""
from collections.abc import Callable, Iterator

from tests.compat.applications.model import Model
from tests.compat.applications.steps import Admin, Join, Place, Step, ephemeral

# Message numbers, and the Channel that may miss them. A Topic stands for the Channels that it gets later.
Excused = Iterator[tuple[Place, set[int]]]


def paused_topic(before: Model, step: Step) -> Excused:
    if not isinstance(step, Admin | Join) or not step.place.channel:
        return
    place, topic, channels = step.place, Place(step.place.topic), before.channels(step.place.topic)
    if not channels:
        return
    held_by_the_pause = set(before.queues[topic].waiting)
    starts_at_the_next_message = place not in channels and any(map(ephemeral, place))
    if starts_at_the_next_message or step == Admin("empty", place):
        yield place, held_by_the_pause
    # With or without a pause, a new Channel starts behind the backlog that went with the last durable one.
    durable = [each for each in channels if not ephemeral(each.channel)]
    if step == Admin("delete", place) and [place] in (channels, durable):
        yield topic, held_by_the_pause


ROWS: dict[str, Callable[[Model, Step], Excused]] = {"Paused Topic": paused_topic}
