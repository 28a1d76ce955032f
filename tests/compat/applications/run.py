"""Runs an application on one server. A refusal, a closed connection and a message that does not come are failures."""
import collections, contextlib, select, time, urllib.parse
from collections.abc import Callable, Iterator
from typing import Any

from tests.compat.applications.clients import Consumer, Inbox, Producer
from tests.compat.applications.exceptions import ROWS
from tests.compat.applications.model import Claim, Model
from tests.compat.applications.steps import (Admin, Application, CatchUp, Join, Leave, Place, Publish, Ready, Send, Step,
                                             can_overflow)
from tests.support.client import Nsq
from tests.support.server import Server
from tests.support.waiting import ANSWER_SECONDS, need
from tests.support.web import get

SHORT_TIMEOUT_MS, LONG_TIMEOUT_MS = 1000, 30_000


class Run(contextlib.ExitStack):
    """`reference` is the finished run on nsqd. Without it, this is that run."""

    def __init__(self, server: Server, application: Application, reference: "Run | None" = None) -> None:
        super().__init__()
        self.server, self.application, self.reference = server, application, reference
        self.model = Model(application.queue_size)
        self.producers: dict[int, Producer] = {}
        self.consumers: dict[int, Consumer] = {}
        self.inboxes: dict[Place, Inbox] = {}
        self.published: dict[str, dict[bytes, int]] = collections.defaultdict(dict)
        self.excused: dict[Place, set[int]] = collections.defaultdict(set)

    def play(self) -> None:
        for index, step in enumerate(self.application.steps):
            try:
                self.perform(step)
                self.note_exceptions(step)
                self.model.apply(step)
                self.serve_while(self.unanswered)
                self.serve_while(self.unsettled, pause=0.002)
            except (AssertionError, EOFError, OSError) as error:
                raise AssertionError(f"{self.server.name}, step {index}: {error}\n{self.application}") from None

    def perform(self, step: Step) -> None:
        match step:
            case Publish(sends):
                for send in sends:
                    self.send(send)
            case Join(consumer, place, rdy):
                connection = self.connect(LONG_TIMEOUT_MS if can_overflow(place, self.model.queue_size) else SHORT_TIMEOUT_MS)
                connection.subscribe(place.topic, place.channel)
                inbox = self.inboxes.setdefault(place, Inbox(self.published[place.topic]))
                self.consumers[consumer] = Consumer(connection, step, inbox)
                self.perform(Ready(consumer, rdy))
            case Ready(consumer, rdy):
                self.consumers[consumer].connection.send(b"RDY %d\n" % rdy)
                self.consumers[consumer].ask_for_receipt()
            case Leave(consumer):
                self.consumers.pop(consumer).connection.close()
            case Admin(action, place):
                if action == "delete":
                    self.abandon([each.consumer for each in self.model.consumers_of(place)])
                query = urllib.parse.urlencode({key: name for key, name in place._asdict().items() if name})
                self.server.post(f"/{'channel' if place.channel else 'topic'}/{action}?{query}")
            case CatchUp():
                self.serve_while(self.missing)

    def connect(self, timeout_ms: int = SHORT_TIMEOUT_MS) -> Nsq:
        connection = self.enter_context(self.server.connect())
        connection.identify(msg_timeout=timeout_ms, output_buffer_size=-1)
        return connection

    def send(self, send: Send) -> None:
        self.published[send.topic].update(zip(send.bodies(), send.numbers))
        if send.reconnect and send.producer in self.producers:
            self.producers.pop(send.producer).connection.close()
        if send.command == "/mpub":
            self.server.publish(urllib.parse.quote(send.topic), map(bytes.decode, send.bodies()))
            return
        if send.producer not in self.producers:
            self.producers[send.producer] = Producer(self.connect())
        self.producers[send.producer].send(send)

    def abandon(self, consumers: list[int]) -> None:
        """They stay connected and keep their messages, but none of their answers races with the deletion that follows."""
        for consumer in consumers:
            self.consumers[consumer].hang()
            self.consumers[consumer].ask_for_receipt()
        self.serve_while(self.unanswered)
        for consumer in consumers:
            del self.consumers[consumer]

    def note_exceptions(self, step: Step) -> None:
        for rule in ROWS.values():
            for place, numbers in rule(self.model, step):
                self.excused[place] |= numbers
        if isinstance(step, Admin | Join) and step.place not in self.model.queues:
            self.excused[step.place] |= self.excused[Place(step.place.topic)]

    def owes(self, place: Place, number: int, claim: Claim) -> bool:
        if not self.reference:
            return claim is Claim.CERTAIN
        return number in self.reference.inboxes[place].handled and claim is not Claim.CHANCE and number not in self.excused[place]

    def missing(self) -> Iterator[str]:
        for place, waiting in self.model.due().items():
            inbox = self.inboxes[place]
            if numbers := sorted(n for n in waiting.keys() - inbox.handled if self.owes(place, n, waiting[n])):
                yield f"{place} lacks {numbers} after {inbox.deliveries.total()} deliveries"

    def unanswered(self) -> Iterator[str]:
        return (f"{client.unanswered} commands have no answer" for client in self.clients() if client.unanswered)

    def unsettled(self) -> Iterator[str]:
        """A server notices disconnects, removes ephemeral names and routes messages later. The next step must not overtake it."""
        rows: dict[Place, Any] = {}
        for topic in get(self.server.address, "/stats?format=json&include_mem=false")["topics"]:
            rows[Place(topic["topic_name"])] = topic
            rows |= {Place(topic["topic_name"], channel["channel_name"]): channel for channel in topic["channels"]}
        if rows.keys() != self.model.queues.keys():
            yield f"it has {sorted(rows)} instead of {sorted(self.model.queues)}"
            return
        for place, row in rows.items():
            if not place.channel:
                if not self.reference and self.model.flows(place.topic) and row["depth"]:
                    yield f"{place} has not routed its messages"
            elif row["client_count"] != len(self.model.consumers_of(place)):
                yield f"{place} has {row['client_count']} consumers"
            elif not self.reference and row["message_count"] < self.model.queues[place].received:
                yield f"{place} has not received its messages"
            elif can_overflow(place, self.model.queue_size) and self.model.credit(place):
                if row["depth"] or row["in_flight_count"]:
                    yield f"{place} does not become empty"

    def clients(self) -> list[Producer | Consumer]:
        return [*self.producers.values(), *self.consumers.values()]

    def serve_while(self, reasons: Callable[[], Iterator[str]], pause: float = 0) -> None:
        """Lets the clients work until there is no reason to wait. `pause` is the first interval for a costly question."""
        end = time.monotonic() + ANSWER_SECONDS
        while reason := next(reasons(), None):
            need(time.monotonic() < end, reason)
            again = time.monotonic() + pause
            self.serve(pause or 1)
            while (left := again - time.monotonic()) > 0:
                self.serve(left)
            pause = min(2 * pause, 0.5)

    def serve(self, seconds: float) -> None:
        clients = {client.connection.socket: client for client in self.clients()}
        timers = [end - time.monotonic() for consumer in self.consumers.values() for end in consumer.failing.values()]
        for readable in select.select(list(clients), [], [], max(0, min([seconds, *timers])))[0]:
            client = clients[readable]
            client.connection.receive()
            while frame := client.connection.buffered_frame():
                client.take(frame)
        for consumer in self.consumers.values():
            consumer.requeue_failed()
