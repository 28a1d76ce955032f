"""Asks the queue for jobs, one request at a time."""

import base64
import json
import threading
import time
from collections.abc import Sequence
from typing import NamedTuple

from ._errors import Error
from ._retry import Backoff, Warnings
from ._transport import Query, Response, Timeout, Transport

WAIT_MS = 1000  # A receive is never interrupted, so an idle worker takes this long to stop.
SHORTEST_SILENCE = 10.0
LONGEST_SILENCE = 60.0
EMPTY_SECONDS = 0.1  # A Topic that was just empty is skipped for this long.
FAIR_ROUND = 10


class Delivery(NamedTuple):
    topic: str
    id: str
    receipt: str
    attempts: int
    lease_ms: int
    body: bytes


class Rotation:
    """Decides which Topic to ask next.

    A round asks each Topic in order without waiting, and ends at the first that has jobs. If none has, it waits on the
    most urgent one. Every tenth round starts at one of the later Topics, so that none of them starves.
    """

    def __init__(self, topics: Sequence[str]) -> None:
        self._topics = list(topics)
        self._skip_until = dict.fromkeys(topics, 0.0)
        self._rounds = 0
        self._turns: list[tuple[str, int]] = []

    def next_turn(self) -> tuple[str, int]:
        """Returns a Topic, and how many milliseconds to wait on it."""
        if not self._turns:
            self._turns = [*((topic, 0) for topic in self._start_round()), (self._topics[0], WAIT_MS)]
        return self._turns.pop(0)

    def record(self, topic: str, had_jobs: bool) -> None:
        if had_jobs:
            self._turns.clear()
        else:
            self._skip_until[topic] = time.monotonic() + EMPTY_SECONDS

    def _start_round(self) -> list[str]:
        later_topics = len(self._topics) - 1
        if not later_topics:
            return []
        self._rounds += 1
        first = 1 + self._rounds // FAIR_ROUND % later_topics if self._rounds % FAIR_ROUND == 0 else 0
        now = time.monotonic()
        return [topic for topic in self._topics[first:] + self._topics[:first] if self._skip_until[topic] <= now]


class Receiver:
    def __init__(self, transport: Transport, topics: Sequence[str], channel: str, stopping: threading.Event) -> None:
        self._transport = transport
        self._channel = channel
        self._stopping = stopping
        self._rotation = Rotation(topics)
        self._backoff = Backoff()
        self._warnings = Warnings()
        self._silence = SHORTEST_SILENCE
        self._working_topics: set[str] = set()

    def receive(self, count: int) -> list[Delivery]:
        """Returns up to `count` jobs, or none after a failure and a pause.

        If a Topic is refused before it has ever worked, the worker is probably misconfigured, so that raises Error.
        """
        topic, wait_ms = self._rotation.next_turn()
        try:
            deliveries = self._decode(topic, self._request(topic, wait_ms, count))
        except Error as error:
            if not error.retryable and topic not in self._working_topics:
                raise
            if isinstance(error, Timeout):
                self._silence = min(2 * self._silence, LONGEST_SILENCE)
            self._warnings.retrying(topic, error)
            self._stopping.wait(self._backoff.next_pause())
            deliveries = []
        else:
            self._working_topics.add(topic)
            self._silence = SHORTEST_SILENCE
            self._backoff.reset()
        self._rotation.record(topic, bool(deliveries))
        return deliveries

    def _request(self, topic: str, wait_ms: int, count: int) -> Response:
        query: Query = {"topic": topic, "channel": self._channel, "wait": wait_ms, "max": count}
        return self._transport.post("/v1/receive", query, timeout=wait_ms / 1000 + self._silence)

    def _decode(self, topic: str, response: Response) -> list[Delivery]:
        if response.status == 204:
            if "X-RustQueue-No-Topic" in response.headers:
                self._warnings.warn(topic, f'the Topic "{topic}" does not exist yet. Check its name, or publish to it')
            return []
        with self._transport.decoding():
            if response.headers.get_content_type() == "application/json":
                return _decode_batch(topic, response)
            return [_decode_single(topic, response)]


def _decode_batch(topic: str, response: Response) -> list[Delivery]:
    return [
        Delivery(
            topic=topic,
            id=message["id"],
            receipt=message["receipt"],
            attempts=message["attempts"],
            lease_ms=message["lease_ms"],
            body=message["body"].encode() if "body" in message else base64.b64decode(message["body_base64"]),
        )
        for message in json.loads(response.body)["messages"]
    ]


def _decode_single(topic: str, response: Response) -> Delivery:
    """A job that is too large for a batch arrives alone."""
    return Delivery(
        topic=topic,
        id=response.headers["X-RustQueue-Message-Id"],
        receipt=response.headers["X-RustQueue-Receipt"],
        attempts=int(response.headers["X-RustQueue-Attempts"]),
        lease_ms=int(response.headers["X-RustQueue-Lease"]),
        body=response.body,
    )
