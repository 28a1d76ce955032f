"""Draws an application from a seed."""
import dataclasses, random
from typing import get_args

from tests.compat.applications.model import Model
from tests.compat.applications.steps import (DEFAULT_QUEUE, Admin, Application, CatchUp, Handler, Join, Leave, Place, Publish,
                                             Ready, Send, Step, can_overflow)

TOPICS = ("orders", "events", "ticks#ephemeral")
CHANNELS = ("mail", "audit", "web#ephemeral", "tail#ephemeral")
PRODUCERS = 3


class Generator:
    """Where a queue can overflow, a message's fate depends on its position. So an application with small queues sends one
    batch at a time, catches up after each step, and returns no message to such a queue."""

    def __init__(self, seed: int) -> None:
        self.random = draw = random.Random(seed)
        self.model = Model(DEFAULT_QUEUE if draw.random() < 0.6 else draw.choice((0, 1, 5, 30)))
        self.small = self.model.queue_size < DEFAULT_QUEUE
        self.places = [Place(topic, channel) for topic in draw.sample(TOPICS, draw.randint(1, 2))
                       for channel in draw.sample(CHANNELS, draw.randint(1, 3))]
        self.handlers: dict[Place, Handler] = {place: draw.choice(get_args(Handler)) for place in self.places}
        self.steps: list[Step] = []
        self.messages = 0

    def application(self) -> Application:
        # Each application leaves out some kinds of step, so that the others meet more often.
        optional = (self.ready, self.leave, self.reconnect, self.create, self.pause, self.empty, self.delete)
        kinds = [self.publish] * 3 + [self.join] * 2 + [kind for kind in optional if self.random.random() < 0.7]
        for _ in range(self.random.randint(10, 35)):
            self.random.choice(kinds)()
        self.drain()
        return Application(self.model.queue_size, self.steps)

    def add(self, step: Step) -> None:
        self.steps.append(step)
        self.model.apply(step)
        if any(self.model.due().values()) and (self.small or self.random.random() < 0.4):
            self.add(CatchUp())

    def rdy(self) -> int:
        return self.random.choice((0, 1, 1, 1, 2, self.random.randint(3, 20), self.random.randint(21, 2499), 2500))

    def send(self, producer: int) -> Send:
        draw = self.random
        numbers = range(self.messages, self.messages + draw.choice((1, 2, draw.randint(3, 10), draw.randint(3, 50))))
        self.messages = numbers.stop
        return Send(producer, draw.choice(self.places).topic,
                    "DPUB" if not self.small and draw.random() < 0.1 else draw.choice(("PUB", "MPUB", "/mpub")), numbers,
                    bad=(draw.choice(numbers),) if draw.random() < 0.3 else (), size=draw.choice((0, 0, 200, 20_000)),
                    reconnect=draw.random() < 0.2)

    def publish(self) -> None:
        producers = self.random.sample(range(PRODUCERS), 1 if self.small else self.random.randint(1, PRODUCERS))
        self.add(Publish(tuple(map(self.send, producers))))

    def worker(self, place: Place, rdy: int) -> Join:
        handler = "finishes" if can_overflow(place, self.model.queue_size) else self.handlers[place]
        return Join(len(self.steps), place, rdy, handler, self.random.choice((0, 0, 1, 50)))

    def join(self) -> None:
        join = self.worker(self.random.choice(self.places), self.rdy())
        # nsqd may give a message that has timed out to a hung consumer again. That ends soon only if there is one such consumer,
        # it holds few messages, and the others become idle.
        may_hang = join.handler != "always fails" and not any(each.hung for each in self.model.consumers_of(join.place))
        if may_hang and not can_overflow(join.place, self.model.queue_size) and self.random.random() < 0.15:
            join = dataclasses.replace(join, rdy=self.random.randint(1, 3), hung=True)
        self.add(join)

    def ready(self) -> None:
        if working := [each.consumer for each in self.model.consumers.values() if not each.hung]:
            self.add(Ready(self.random.choice(working), self.rdy()))

    def leave(self) -> None:
        if self.model.consumers:
            self.add(Leave(self.random.choice(list(self.model.consumers))))

    def reconnect(self) -> None:
        if self.model.consumers:
            join = self.random.choice(list(self.model.consumers.values()))
            self.add(Leave(join.consumer))
            self.add(join)

    def create(self) -> None:
        place = self.random.choice(self.places)
        self.add(Admin("create", place if Place(place.topic) in self.model.queues else Place(place.topic)))

    def pause(self) -> None:
        paused = [place for place, queue in self.model.queues.items() if queue.paused]
        if paused and self.random.random() < 0.6:
            self.add(Admin("unpause", self.random.choice(paused)))
        elif self.model.queues:
            self.add(Admin("pause", self.random.choice(list(self.model.queues))))

    def empty(self) -> None:
        """Only without consumers, so that it does not race with deliveries."""
        if unread := [place for place in self.model.queues if not self.model.consumers_of(place)]:
            self.add(Admin("empty", self.random.choice(unread)))

    def delete(self) -> None:
        if self.model.queues:
            self.add(Admin("delete", self.random.choice(list(self.model.queues))))

    def drain(self) -> None:
        """At the end, everything that is left gets read."""
        for place in [place for place, queue in self.model.queues.items() if queue.paused]:
            self.add(Admin("unpause", place))
        for place in self.places:
            if place not in self.model.due():
                self.add(self.worker(place, max(1, self.rdy())))
        self.publish()
        self.add(CatchUp())
