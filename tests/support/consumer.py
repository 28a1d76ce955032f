"""Consumers: one that reads a backlog and returns, and one that keeps running in a thread."""
import contextlib, socket, threading, time
from collections.abc import Callable

from tests.support.client import MESSAGE, Message, Nsq
from tests.support.server import Server
from tests.support.waiting import ANSWER_SECONDS

# Takes the id and the body of a message. Returns the command to send, or nothing to let the message time out.
Handler = Callable[[bytes, bytes], bytes | None]


def consume(port: int, topic: str, channel: str, count: int, quiet: float = 0.4, finish: bool = True) -> list[Message]:
    """Waits for `count` messages, and then for `quiet` seconds in case there are more. Returns what came, be it more or less."""
    messages: list[Message] = []
    end = time.monotonic() + 240
    with Nsq(port) as client:
        client.subscribe(topic, channel, 1000)
        while message := client.message(quiet if len(messages) >= count else min(ANSWER_SECONDS, end - time.monotonic())):
            messages.append(message)
            if finish:
                client.fin(message.id)
    return messages


class Consumer(threading.Thread):
    """It runs until stop(), or until the server closes the connection. `bodies` has every delivery."""

    def __init__(self, server: Server, topic: str, channel: str, handle: Handler, ready: int = 50,
                 timeout_ms: int = 60000) -> None:
        super().__init__(daemon=True)
        self.bodies: list[bytes] = []
        self.handle, self.client = handle, server.connect()
        self.client.identify(client_id="worker", hostname="worker-host", user_agent="test-worker", msg_timeout=timeout_ms)
        self.client.subscribe(topic, channel, ready)
        self.start()

    def run(self) -> None:
        with self.client, contextlib.suppress(OSError, EOFError):
            while True:
                frame = self.client.frame()
                if frame and frame[0] == MESSAGE:
                    message = Message.parse(frame[1])
                    self.bodies.append(message.body)
                    self.client.send(self.handle(message.id.encode(), message.body) or b"")

    def stop(self) -> None:
        with contextlib.suppress(OSError):
            self.client.socket.shutdown(socket.SHUT_RDWR)
        self.join()


def finish(message_id: bytes, body: bytes) -> bytes | None:
    return b"FIN %s\n" % message_id


def requeue(message_id: bytes, body: bytes) -> bytes | None:
    return b"REQ %s 0\n" % message_id


def hang(message_id: bytes, body: bytes) -> bytes | None:
    return None
