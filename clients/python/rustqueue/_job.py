"""What a producer sends, and what a handler receives."""

import dataclasses
import json
import math
import threading
import uuid
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from ._errors import Permanent

Key = str | int | uuid.UUID | None
UniqueId = Key
Traceparent = str | bytes | list[str] | None  # whatever a web framework makes of the header


@dataclass(frozen=True, slots=True)
class Message:
    """A body for `publish_many` with a key, a trace context or a unique ID of its own."""

    body: bytes | str = field(repr=False)
    key: Key = field(default=None, repr=False)
    traceparent: Traceparent = None
    unique_id: UniqueId = field(default=None, repr=False)


class JobId(str):
    """The message ID that a publish returns. Use it like any other string."""

    __slots__ = ()

    @property
    def duplicate(self) -> bool:
        """Whether the unique ID was already taken. The publish then stored nothing, and this is the first job's ID."""
        return isinstance(self, DuplicateId)


class DuplicateId(JobId):
    """The class carries the flag, so that no ID needs a dict of its own."""

    __slots__ = ()


@dataclass(frozen=True, kw_only=True, slots=True)
class Job:
    """One delivery of a message. To call a handler in a unit test, make your own: `Job(body=b"{}")`.

    You can pickle it for a process pool, but a later cancellation doesn't reach the copy.

    Attributes:
        id: The ID that the publish returned. A redriven job has a new one.
        topic: The Topic that the job came from.
        body: The bytes that were published.
        key: The key that it was published with, if any.
        traceparent: The W3C trace context that it was published with, if any.
        published_at: When the Broker stored it.
        attempts: 1 for the first delivery.
        last_attempt: Whether a failure makes it a dead letter.
        deadline: When the handler times out, on the clock of `time.monotonic()`.
        cancelled: Set when the handler should stop, because it has timed out, its lease is lost, or the worker is
            shutting down. The job then counts as unfinished, even if the handler returns.
    """

    id: str = ""
    topic: str = ""
    body: bytes = field(repr=False)
    key: str | None = field(default=None, repr=False)
    traceparent: str | None = None
    published_at: datetime = field(default_factory=lambda: datetime.now(UTC))
    attempts: int = 1
    last_attempt: bool = False
    deadline: float = math.inf
    cancelled: threading.Event = field(default_factory=threading.Event, repr=False, compare=False)

    def json(self) -> Any:
        """Decodes the body. Raises `Permanent` if it isn't JSON, because no retry would change that."""
        try:
            return json.loads(self.body)
        except ValueError as error:
            raise Permanent(f"the body is not JSON: {error}") from error

    def __reduce__(self) -> tuple[object, ...]:
        values = {each.name: getattr(self, each.name) for each in dataclasses.fields(self) if each.name != "cancelled"}
        return _unpickle, (type(self), values, self.cancelled.is_set())


@dataclass(frozen=True, kw_only=True, slots=True)
class TypedJob[T](Job):
    """What the handler of a `Topic` receives. For a unit test, make your own: `TypedJob(data=email)`.

    Attributes:
        data: The payload.
    """

    data: T = field(repr=False)
    body: bytes = field(default=b"", repr=False)


def _unpickle(kind: type[Job], values: dict[str, Any], cancelled: bool) -> Job:
    job = kind(**values)
    if cancelled:
        job.cancelled.set()
    return job
