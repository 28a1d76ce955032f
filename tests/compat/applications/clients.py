"""An application's connections. None waits for an answer, so one thread serves them all."""
import collections, time
from dataclasses import dataclass, field

from tests.compat.applications.steps import Join, Send
from tests.support.client import ERROR, MESSAGE, OK, Message, Nsq, batch
from tests.support.waiting import need

DEFER_MS = 50


@dataclass
class Inbox:
    """What the consumers of one Channel have got. Which of them gets a message is the server's choice."""
    published: dict[bytes, int]  # the Topic's bodies and their numbers
    deliveries: collections.Counter[int] = field(default_factory=collections.Counter)
    handled: set[int] = field(default_factory=set)  # A message that always fails counts once it has come back.


class Producer:
    def __init__(self, connection: Nsq) -> None:
        self.connection, self.unanswered = connection, 0

    def send(self, send: Send) -> None:
        line = f"{send.command} {send.topic}" + (f" {DEFER_MS}" if send.command == "DPUB" else "")
        for body in [batch(send.bodies())] if send.command == "MPUB" else send.bodies():
            self.connection.body(line, body)
            self.unanswered += 1

    def take(self, frame: tuple[int, bytes]) -> None:
        need(frame == OK and self.unanswered, f"a producer got {frame}")
        self.unanswered -= 1


class Consumer:
    def __init__(self, connection: Nsq, join: Join, inbox: Inbox) -> None:
        self.connection, self.join, self.inbox = connection, join, inbox
        self.hung, self.unanswered, self.failures_in_a_row = join.hung, 0, 0
        self.failing: dict[str, float] = {}  # message ids, and when their handlers end

    def ask_for_receipt(self) -> None:
        """RDY, FIN and REQ have no answer. The error for an unknown id shows that the server has read them."""
        self.connection.send(b"TOUCH 0000000000000000\n")
        self.unanswered += 1

    def hang(self) -> None:
        self.hung = True
        self.failing.clear()

    def take(self, frame: tuple[int, bytes]) -> None:
        kind, data = frame
        if kind == MESSAGE:
            self.handle(Message.parse(data))
        elif data.startswith(b"E_TOUCH_FAILED"):
            self.unanswered -= 1
        else:  # On a busy machine any answer can come after the message's timeout.
            need(kind == ERROR and data.startswith((b"E_FIN_FAILED", b"E_REQ_FAILED")), f"{self.join} got {frame}")

    def handle(self, message: Message) -> None:
        need(message.body in self.inbox.published, f"{self.join} got {message.body[:40]!r}, which was not published there")
        if self.hung:
            return
        number = self.inbox.published[message.body]
        self.inbox.deliveries[number] += 1
        first = self.inbox.deliveries[number] == 1
        handler = self.join.handler if b" bad " in message.body else "finishes"
        if handler == "finishes" or not first:
            self.inbox.handled.add(number)
        if handler == "always fails" or (handler == "fails once" and first):
            # Failures take longer and longer, which keeps an endless loop of them cheap.
            self.failing[message.id] = time.monotonic() + min(0.3, 0.001 * self.failures_in_a_row ** 2)
            self.failures_in_a_row += 1
        elif not (handler == "stalls once" and first):
            self.connection.fin(message.id)
            self.failures_in_a_row = 0

    def requeue_failed(self) -> None:
        for message_id, end in list(self.failing.items()):
            if end <= time.monotonic():
                del self.failing[message_id]
                self.connection.req(message_id, self.join.delay_ms)
