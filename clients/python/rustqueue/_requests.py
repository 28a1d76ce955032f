"""A producer's requests, and what their responses mean."""

import enum
import json
import math
import struct
import uuid
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ._errors import Error, checked_delay
from ._job import Key, Message, Traceparent
from ._transport import Request, Response

# With its framing, a request fits the default limit of nginx, and stays well below those of a Broker.
REQUEST_BYTES = 1 << 20
REQUEST_JOBS = 10_000
HEADER_BYTES = 8
ATTRIBUTE_BYTES = 128
NO_ATTRIBUTES = b"\0\0"


class CancelResult(enum.StrEnum):
    """What `Client.cancel` found."""

    CANCELLED = "cancelled"
    """The job won't be delivered again. A worker may already have started it."""
    FINISHED = "finished"
    """It has already run, or was already cancelled."""
    DISCARDED = "discarded"
    """It was emptied, purged or dropped, or it expired, before a worker finished it."""
    FINISHED_OR_DISCARDED = "finished_or_discarded"
    """It is over, and the Broker has no record of whether it ran."""
    SKIPPED = "skipped"
    """No Channel has it, so it won't run."""
    DEAD_LETTER = "dead_letter"
    """It is a dead letter, so a redrive would still run it."""
    FINISHED_OR_LETTER = "finished_or_letter"
    """It is either finished or a dead letter."""
    UNKNOWN = "unknown"
    """The Topic doesn't store this job, which is normal a few minutes after it has finished."""


class JobState(enum.StrEnum):
    """What one Channel has done with a job, or with its latest copy if it was redriven."""

    WAITING = "waiting"
    """It waits for a worker."""
    DEFERRED = "deferred"
    """It waits for its delay or its next retry."""
    IN_FLIGHT = "in_flight"
    """A worker has it."""
    FINISHED = "finished"
    """It has run."""
    DISCARDED = "discarded"
    """It was emptied, purged or dropped, or it expired, before a worker finished it."""
    FINISHED_OR_DISCARDED = "finished_or_discarded"
    """It is over, and the Broker has no record of whether it ran."""
    CANCELLED = "cancelled"
    """It was cancelled, although a worker that already had it may have completed it."""
    DEAD_LETTER = "dead_letter"
    """It has failed."""
    LETTER_REMOVED = "letter_removed"
    """It has failed, and its dead letter was purged or consumed."""
    FINISHED_OR_LETTER = "finished_or_letter"
    """It is over, and the Broker can no longer tell whether it failed."""
    SKIPPED = "skipped"
    """It was never meant for this Channel, which started later."""


class Encoded(NamedTuple):
    body: bytes
    attributes: bytes  # The key and the trace context, each after its length.

    @property
    def framed_bytes(self) -> int:
        return 4 + len(self.attributes) + len(self.body)

    @property
    def key(self) -> bytes:
        return self.attributes[1 : 1 + self.attributes[0]]


def encode(body: bytes | str, key: Key, traceparent: Traceparent) -> Encoded:
    if isinstance(body, str):
        body = body.encode()
    elif not isinstance(body, bytes | bytearray | memoryview):
        raise TypeError(f"a body must be bytes or str, not {type(body).__name__}. Use publish_json for other values")
    if key is None and traceparent is None:
        return Encoded(bytes(body), NO_ATTRIBUTES)
    key_text = str(key) if isinstance(key, int | uuid.UUID) else key
    return Encoded(bytes(body), _key(key_text) + _traceparent(traceparent))


def encode_json(value: object) -> str:
    return _JSON.encode(value)


_JSON = json.JSONEncoder(separators=(",", ":"), allow_nan=False)


def _key(text: str | None) -> bytes:
    if text is None:
        return b"\0"
    if not isinstance(text, str):
        raise TypeError(f"key must be a string, not {type(text).__name__}")
    if not 1 <= len(raw := text.encode()) <= ATTRIBUTE_BYTES:
        raise ValueError(f"key must have 1 to {ATTRIBUTE_BYTES} bytes, not {len(raw)}")
    return bytes([len(raw)]) + raw


def _traceparent(value: object) -> bytes:
    """A trace context never costs a job, so this only makes it fit. The Broker drops an invalid or doubled one."""
    if isinstance(value, list | tuple):
        value = ",".join(str(each) for each in value if each)
    raw = (value if isinstance(value, bytes) else str(value or "").encode(errors="replace"))[:ATTRIBUTE_BYTES]
    return bytes([len(raw)]) + raw


def encode_many(bodies: Iterable[bytes | str | Message], key: Key, traceparent: Traceparent) -> list[Encoded]:
    if isinstance(bodies, str | bytes | Mapping):
        raise TypeError("publish_many takes a list of bodies. Use publish or publish_json for a single one")
    return [
        encode(one.body, key if one.key is None else one.key, one.traceparent or traceparent)
        if isinstance(one, Message)
        else encode(one, key, traceparent)
        for one in bodies
    ]


def chunks(jobs: list[Encoded]) -> Iterator[list[Encoded]]:
    """Yields the jobs of each request."""
    start = 0
    while start < len(jobs):
        count = how_many_fit(jobs[index] for index in range(start, len(jobs)))
        yield jobs[start : start + count]
        start += count


def how_many_fit(jobs: Iterable[Encoded]) -> int:
    """The first job always fits."""
    count, size = 0, HEADER_BYTES
    for job in jobs:
        size += job.framed_bytes
        if count == REQUEST_JOBS or (count and size > REQUEST_BYTES):
            break
        count += 1
    return count


def delay_ms(delay: float) -> int:
    """Rounds up, so that no job runs early."""
    return math.ceil(checked_delay(delay) * 1000)


def publish(topic: str, jobs: Sequence[Encoded], defer_ms: int = 0) -> Request:
    """A key goes into the body even for a single job, because URLs end up in logs."""
    query: dict[str, str | int] = {"topic": topic, "defer": defer_ms} if defer_ms else {"topic": topic}
    if len(jobs) == 1 and jobs[0].attributes == NO_ATTRIBUTES:
        return Request("/pub", query, jobs[0].body)
    query["binary"], parts = "attributes", [struct.pack(">II", 0, len(jobs))]
    for body, attributes in jobs:
        parts += (len(attributes) + len(body)).to_bytes(4, "big"), attributes, body
    return Request("/mpub", query, b"".join(parts))


def ids(response: Response, count: int) -> list[str]:
    """The response names the first ID, and the others count up from it."""
    first = int(response.headers["X-RustQueue-Message-Id"], 16)
    return [f"{number:016x}" for number in range(first, first + count)]


def cancel(topic: str, id: str, channel: str | None) -> Request:
    return Request("/topic/cancel", _about(topic, id, channel))


def cancel_result(response: Response) -> CancelResult:
    return CancelResult(json.loads(response.body)["results"][0]["result"])


def find(topic: str, id: str, channel: str | None) -> Request:
    return Request("/v1/find", _about(topic, id, channel), method="GET")


def states(response: Response) -> dict[str, JobState]:
    found = json.loads(response.body)
    if found["status"] == "elsewhere":
        raise Error("the job is on a Broker that this URL doesn't reach. Use the URL of its cluster's proxy")
    return {each["channel"]: _state(each) for each in found.get("channels", ())}


def _state(channel: dict[str, Any]) -> JobState:
    return JobState("cancelled" if channel.get("cancelled") else channel.get("redriven_state", channel["state"]))


def _about(topic: str, id: str, channel: str | None) -> dict[str, str]:
    return {"topic": topic, "id": id} | ({} if channel is None else {"channel": channel})
