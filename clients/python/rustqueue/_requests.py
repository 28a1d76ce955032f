"""A producer's requests, and what their responses mean."""

import enum
import json
import math
import operator
import os
import struct
import uuid
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ._errors import Error, checked_delay
from ._job import DuplicateId, JobId, Key, Message, Traceparent, UniqueId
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


@dataclass(slots=True)
class Encoded:
    body: bytes
    attributes: bytes  # The key and the trace context, each after its length.
    key: bytes
    unique_id: bytes
    framed_bytes: int  # It counts the length byte of a unique ID too, because a neighbour in the request may have one.


def encode(body: bytes | str, key: Key, traceparent: Traceparent, unique_id: UniqueId = None) -> Encoded:
    if isinstance(body, str):
        body = body.encode()
    elif not isinstance(body, bytes | bytearray | memoryview):
        raise TypeError(f"a body must be bytes or str, not {type(body).__name__}. Use publish_json for other values")
    body = bytes(body)
    raw_key = b"" if key is None else _name("key", key)
    raw_id = b"" if unique_id is None else _name("unique_id", unique_id)
    attributes = NO_ATTRIBUTES
    if raw_key or traceparent is not None:
        attributes = _with_length(raw_key) + _traceparent(traceparent)
    return Encoded(body, attributes, raw_key, raw_id, 5 + len(attributes) + len(raw_id) + len(body))


def encode_json(value: object) -> str:
    return _JSON.encode(value)


_JSON = json.JSONEncoder(separators=(",", ":"), allow_nan=False)


def _name(argument: str, value: Key) -> bytes:
    """Encodes a key or a unique ID. The Broker checks all but its length, which has to fit a byte."""
    if not isinstance(value, str | int | uuid.UUID):
        raise TypeError(f"{argument} must be a string, not {type(value).__name__}")
    if not 1 <= len(raw := (value if isinstance(value, str) else str(value)).encode()) <= ATTRIBUTE_BYTES:
        raise ValueError(f"{argument} must have 1 to {ATTRIBUTE_BYTES} bytes, not {len(raw)}")
    return raw


def _with_length(raw: bytes) -> bytes:
    return len(raw).to_bytes() + raw


def _traceparent(value: object) -> bytes:
    """A trace context never costs a job, so this only makes it fit. The Broker drops an invalid or doubled one."""
    if isinstance(value, list | tuple):
        value = ",".join(str(each) for each in value if each)
    raw = (value if isinstance(value, bytes) else str(value or "").encode(errors="replace"))[:ATTRIBUTE_BYTES]
    return _with_length(raw)


def encode_many(bodies: Iterable[bytes | str | Message], key: Key, traceparent: Traceparent) -> list[Encoded]:
    if isinstance(bodies, str | bytes | Mapping):
        raise TypeError("publish_many takes a list of bodies. Use publish or publish_json for a single one")
    return [
        encode(one.body, key if one.key is None else one.key, one.traceparent or traceparent, one.unique_id)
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


def publish(topic: str, jobs: Sequence[Encoded], defer_ms: int = 0, replace: bool = False) -> Request:
    """Even a single job has its key and its unique ID in the body.

    URLs end up in logs, and an old Broker would ignore a unique ID in the query, whereas it refuses this form.
    """
    query: dict[str, str | int] = {"topic": topic, "defer": defer_ms} if defer_ms else {"topic": topic}
    request_id, has_unique_ids = os.urandom(16).hex(), _has_unique_ids(jobs)
    if len(jobs) == 1 and jobs[0].attributes == NO_ATTRIBUTES and not has_unique_ids:
        return Request("/pub", query, jobs[0].body, id=request_id)
    query["binary"], parts = "unique" if has_unique_ids else "attributes", [struct.pack(">II", 0, len(jobs))]
    if replace:
        query["replace"] = "true"
    for job in jobs:
        head = job.attributes + _with_length(job.unique_id) if has_unique_ids else job.attributes
        parts += (len(head) + len(job.body)).to_bytes(4, "big"), head, job.body
    return Request("/mpub", query, b"".join(parts), id=request_id)


def _has_unique_ids(jobs: Sequence[Encoded]) -> bool:
    return any(map(operator.attrgetter("unique_id"), jobs))


def ids(response: Response, jobs: Sequence[Encoded]) -> list[JobId]:
    """Without unique IDs, the response names the first ID, and the others count up from it."""
    if not _has_unique_ids(jobs):
        first = int(response.headers["X-RustQueue-Message-Id"], 16)
        return [JobId(f"{number:016x}") for number in range(first, first + len(jobs))]
    listed = json.loads(response.body)
    found = list(map(JobId, listed["ids"]))
    if len(found) != len(jobs):
        raise ValueError(f"it has {len(found)} IDs for {len(jobs)} jobs")
    for index in listed["duplicates"]:
        found[index] = DuplicateId(found[index])
    return found


def cancel(query: Mapping[str, str]) -> Request:
    return Request("/topic/cancel", query)


def cancel_result(response: Response) -> CancelResult:
    return CancelResult(json.loads(response.body)["results"][0]["result"])


def find(query: Mapping[str, str]) -> Request:
    return Request("/v1/find", query, method="GET")


def whereabouts(response: Response) -> dict[str, Any]:
    found: dict[str, Any] = json.loads(response.body)
    if found["status"] == "elsewhere":
        raise Error("the job is on a Broker that this URL doesn't reach. Use the URL of its cluster's proxy")
    return found


def states(response: Response) -> dict[str, JobState]:
    return {each["channel"]: state_of(each) for each in whereabouts(response).get("channels", ())}


def state_of(channel: dict[str, Any]) -> JobState:
    return JobState("cancelled" if channel.get("cancelled") else channel.get("redriven_state", channel["state"]))


def about(topic: str, id: str | None, unique_id: UniqueId, channel: str | None) -> dict[str, str]:
    """The query of a cancellation or a lookup."""
    if id is not None and unique_id is None:
        query = {"topic": topic, "id": id}
    elif id is None and unique_id is not None:
        query = {"topic": topic, "unique_id": _name("unique_id", unique_id).decode()}
    else:
        raise TypeError("name the job with either id or unique_id")
    return query if channel is None else query | {"channel": channel}
