"""Asks the queue for jobs."""

import base64
import json
import queue
import threading
import urllib.parse
from collections.abc import Sequence
from typing import NamedTuple

from ._errors import Error
from ._retry import Backoff, Warnings
from ._rotation import Rotation
from ._threads import spawn
from ._transport import Request, Response, Transport

SHORTEST_SILENCE = 10.0
LONGEST_SILENCE = 60.0
LARGE_AT_ONCE = 3  # A large job arrives alone, so this many receives run at once while more of them wait.


class Delivery(NamedTuple):
    topic: str
    id: str
    receipt: str
    attempts: int
    lease_ms: int
    body: bytes
    timestamp_ms: int
    key: str | None
    traceparent: str | None
    last_attempt: bool
    run_alone: bool


class Supply(NamedTuple):
    """What a response of the most urgent Topic says about receiving ahead."""

    forbids_ahead: bool = False
    backlog: int = 0  # The jobs that still wait there, or 0 if the next receive mustn't be ahead.


Received = tuple[list[Delivery], Supply]
Answer = Received | Exception


class Receiver:
    def __init__(self, transport: Transport, topics: Sequence[str], channel: str, stopping: threading.Event) -> None:
        self._transport = transport
        self._channel = channel
        self._stopping = stopping
        self._first_topic = topics[0]
        self._rotation = Rotation(topics)
        self._backoff = Backoff()
        self._warnings = Warnings()
        self._silence = SHORTEST_SILENCE
        self._working_topics: set[str] = set()
        self._large_backlog = 0  # That of the most urgent Topic, if its last job was large.

    def receive(self, count: int, free: int, ahead: bool) -> Received:
        """Returns up to `count` jobs of at most `free` Topics, or none after a failure and a pause.

        If a Topic is refused before it has ever worked, the worker is probably misconfigured, so that raises Error.
        """
        topics, wait_ms = self._rotation.turn_ahead() if ahead else self._rotation.next_turn(min(count, free))
        asked, width = topics, min(count, free, self._large_backlog, LARGE_AT_ONCE)
        if width > 1 and topics == [self._first_topic]:
            asked, wait_ms = topics * width, 0
        self._large_backlog = 0
        answers = self._ask_all(asked, wait_ms, count // len(asked))
        responses = [(topic, answer) for topic, answer in answers if not isinstance(answer, Exception)]
        received = dict(responses)
        deliveries = [each for _, (of_topic, _) in responses for each in of_topic]
        errors = {topic: answer for topic, answer in answers if isinstance(answer, Exception)}
        self._working_topics.update(received)
        if deliveries or not errors:
            self._silence = SHORTEST_SILENCE
            self._backoff.reset()
        else:
            self._pause_after(errors)
        with_jobs = {topic for topic, (of_topic, _) in responses if of_topic}
        self._rotation.record([topic for topic in topics if topic not in with_jobs], bool(deliveries))
        supply = received[self._first_topic][1] if self._first_topic in received else Supply()
        return deliveries, supply if self._rotation.first_is_next else supply._replace(backlog=0)

    def _pause_after(self, errors: dict[str, Exception]) -> None:
        for topic, error in errors.items():
            if not isinstance(error, Error) or not (error.retryable or topic in self._working_topics):
                raise error
            self._warnings.retrying(topic, error)
        if any(isinstance(error.__cause__, TimeoutError) for error in errors.values()):
            self._silence = min(2 * self._silence, LONGEST_SILENCE)
        self._stopping.wait(self._backoff.next_pause())

    def _ask_all(self, topics: Sequence[str], wait_ms: int, count: int) -> list[tuple[str, Answer]]:
        answers: queue.SimpleQueue[tuple[str, Answer]] = queue.SimpleQueue()

        def ask(topic: str) -> None:
            try:
                answers.put((topic, self._ask(topic, wait_ms, count)))
            except Exception as error:
                answers.put((topic, error))

        for topic in topics[1:]:
            spawn(ask, topic)
        ask(topics[0])
        return [answers.get() for _ in topics]

    def _ask(self, topic: str, wait_ms: int, count: int) -> Received:
        request = Request("/v1/receive", {"topic": topic, "channel": self._channel, "wait": wait_ms, "max": count})
        response = self._transport.send(request, wait_ms / 1000 + self._silence)
        if response.status == 204:
            if "X-RustQueue-No-Topic" in response.headers:
                self._warnings.warn(topic, f'the Topic "{topic}" does not exist yet. Check its name, or publish to it')
            return [], Supply()
        with self._transport.decoding():
            if response.headers.get_content_type() == "application/json":
                return _decode_batch(topic, response), _decode_supply(response)
            supply = _decode_supply(response)
            if topic == self._first_topic:
                self._large_backlog = supply.backlog
            return [_decode_single(topic, response)], supply


def _decode_supply(response: Response) -> Supply:
    if "X-RustQueue-Receive-Ahead" not in response.headers:
        return Supply(forbids_ahead=True)
    return Supply(backlog=int(response.headers.get("X-RustQueue-Waiting", 0)))


def _decode_batch(topic: str, response: Response) -> list[Delivery]:
    return [
        Delivery(
            topic=topic,
            id=message["id"],
            receipt=message["receipt"],
            attempts=message["attempts"],
            lease_ms=message["lease_ms"],
            body=message["body"].encode() if "body" in message else base64.b64decode(message["body_base64"]),
            timestamp_ms=message["timestamp_ms"],
            key=message.get("key"),
            traceparent=message.get("traceparent"),
            last_attempt=message.get("last_attempt", False),
            run_alone=message.get("run_alone", False),
        )
        for message in json.loads(response.body)["messages"]
    ]


def _decode_single(topic: str, response: Response) -> Delivery:
    """A job that is too large for a batch arrives alone."""
    headers = response.headers
    return Delivery(
        topic=topic,
        id=headers["X-RustQueue-Message-Id"],
        receipt=headers["X-RustQueue-Receipt"],
        attempts=int(headers["X-RustQueue-Attempts"]),
        lease_ms=int(headers["X-RustQueue-Lease"]),
        body=response.body,
        timestamp_ms=int(headers["X-RustQueue-Timestamp"]) // 1_000_000,
        key=urllib.parse.unquote(headers.get("X-RustQueue-Key", "")) or None,
        traceparent=headers["X-RustQueue-Traceparent"],
        last_attempt="X-RustQueue-Last-Attempt" in headers,
        run_alone="X-RustQueue-Run-Alone" in headers,
    )
