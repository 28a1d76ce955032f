"""The messages that nsqd delivers and we need not. Each rule is a row of the table of differences in docs/from-nsqd.md."""
from collections.abc import Callable, Iterator

from tests.compat.applications.model import Model
from tests.compat.applications.steps import Admin, Place, Step

# Message numbers, and the Channel that may miss them. A Topic stands for all its Channels, later ones included.
Excused = Iterator[tuple[Place, set[int]]]


def paused_topic(before: Model, step: Step) -> Excused:
    if isinstance(step, Admin) and step.place.channel:
        topic = Place(step.place.topic)
        since_the_pause = set(before.queues[topic].waiting)
        if step.action == "empty":
            yield step.place, since_the_pause
        if step.action == "delete" and before.channels(topic.topic) == [step.place]:
            yield topic, since_the_pause


ROWS: dict[str, Callable[[Model, Step], Excused]] = {"Paused Topic": paused_topic}
