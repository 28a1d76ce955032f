"""Predicts what nsqd gives each Channel, so that a run can wait for these messages instead of waiting for silence.

Each run on the real nsqd checks the prediction both ways: every certain message comes, and none that was not routed there.
"""
import collections, dataclasses, enum
from dataclasses import dataclass, field

from tests.compat.applications.steps import Admin, CatchUp, Join, Leave, Place, Publish, Ready, Step, ephemeral


class Claim(enum.Enum):
    """Whether a message overflows an ephemeral queue of nsqd depends on how its threads are scheduled."""
    CERTAIN = enum.auto()  # It fits under any schedule.
    FITS = enum.auto()     # In the order of publishing it fits the queue or the free RDY. We owe it if nsqd has delivered it.
    CHANCE = enum.auto()   # It arrives only if it overtakes others, or if a consumer outruns the producer.


@dataclass
class Queue:
    paused: bool = False
    waiting: dict[int, Claim] = field(default_factory=dict)
    received: int = 0  # a lower bound of its message_count


class Model:
    def __init__(self, queue_size: int) -> None:
        self.queue_size = queue_size
        self.queues: dict[Place, Queue] = {}
        self.consumers: dict[int, Join] = {}
        self.routed: dict[Place, set[int]] = collections.defaultdict(set)

    def channels(self, topic: str) -> list[Place]:
        return [place for place in self.queues if place.topic == topic and place.channel]

    def consumers_of(self, place: Place) -> list[Join]:
        return [each for each in self.consumers.values() if place in (each.place, Place(each.place.topic))]

    def credit(self, place: Place) -> int:
        """The RDY of the Channel's working consumers. By the manual's row "Paused Topic", nothing is due during such a pause."""
        if not place.channel or self.queues[place].paused or self.queues[Place(place.topic)].paused:
            return 0
        return sum(each.rdy for each in self.consumers_of(place) if not each.hung)

    def due(self) -> dict[Place, dict[int, Claim]]:
        return {place: queue.waiting for place, queue in self.queues.items() if self.credit(place)}

    def flows(self, topic: str) -> bool:
        return bool(self.channels(topic)) and not self.queues[Place(topic)].paused

    def apply(self, step: Step) -> None:
        match step:
            case Publish(sends):
                for send in sends:
                    self._create(Place(send.topic))
                    self._put(Place(send.topic), dict.fromkeys(send.numbers, Claim.CERTAIN), 0)
            case Join():
                self._create(step.place)
                self.consumers[step.consumer] = step
            case Ready(consumer, rdy):
                self.consumers[consumer] = dataclasses.replace(self.consumers[consumer], rdy=rdy)
            case Leave(consumer):
                place = self.consumers.pop(consumer).place
                if ephemeral(place.channel) and not self.consumers_of(place):
                    self._delete(place)
            case Admin("create", place):
                self._create(place)
            case Admin("delete", place):
                self._delete(place)
            case Admin("empty", place):
                self.queues[place].waiting.clear()
            case Admin(action, place):
                self.queues[place].paused = action == "pause"
            case CatchUp():
                for waiting in self.due().values():
                    waiting.clear()
        self._route(just_published=isinstance(step, Publish))

    def _route(self, just_published: bool) -> None:
        for place, queue in self.queues.items():
            if not place.channel and self.flows(place.topic):
                for channel in self.channels(place.topic):
                    self._put(channel, queue.waiting, self.credit(channel) if just_published else 0)
                queue.waiting.clear()

    def _put(self, place: Place, messages: dict[int, Claim], credit: int) -> None:
        queue = self.queues[place]
        self.routed[place].update(messages)
        bounded = ephemeral(place.channel or place.topic)
        # A durable Topic keeps its excess on disk, and then routes in no fixed order.
        shuffled = not ephemeral(place.topic) and len(messages) > self.queue_size
        for number, claim in messages.items():
            queue.received += claim is Claim.CERTAIN
            if claim is not Claim.CERTAIN or (bounded and len(queue.waiting) >= self.queue_size):
                claim = Claim.FITS if len(queue.waiting) < credit else Claim.CHANCE
            elif bounded and shuffled:
                claim = Claim.FITS
            queue.waiting[number] = claim

    def _create(self, place: Place) -> None:
        self.queues.setdefault(Place(place.topic), Queue())
        self.queues.setdefault(place, Queue())

    def _delete(self, place: Place) -> None:
        for each in self.consumers_of(place):
            del self.consumers[each.consumer]
        for gone in [place] if place.channel else [place, *self.channels(place.topic)]:
            del self.queues[gone]
        if place.channel and ephemeral(place.topic) and not self.channels(place.topic):
            del self.queues[Place(place.topic)]
