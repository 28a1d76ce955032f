"""The entry point: publishes and cancels jobs, and makes workers."""

import enum
import json
import math
import os
import struct
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence

from ._errors import Error, PartialPublish, require_seconds
from ._job import Job
from ._retry import Backoff, Warnings
from ._settings import Settings
from ._transport import Query, Response, Transport
from ._worker import Worker

DEFAULT_URL = "http://127.0.0.1:4151"
# One request of publish_many stays well below the limits of any Broker.
CHUNK_BYTES = 1 << 20
CHUNK_JOBS = 10_000
# A new Topic has no Channel until a worker's receive reaches its Broker, so E_UNROUTED is retried for this long.
UNROUTED_SECONDS = 5.0

Failures = Mapping[str, Exception] | None


class CancelResult(str, enum.Enum):
    """What `Client.cancel` found."""

    CANCELLED = "cancelled"
    """The job won't be delivered again. A worker may already have started it."""
    FINISHED = "finished"
    """It has already run, or was already cancelled."""
    DEAD_LETTER = "dead_letter"
    """It is a dead letter, so a redrive would still run it."""
    FINISHED_OR_LETTER = "finished_or_letter"
    """It is either finished or a dead letter."""
    UNKNOWN = "unknown"
    """The Topic doesn't store this job, which is normal a few minutes after it has finished."""


class Client:
    """A connection to a queue. Make one and share it: it's safe to use from any thread, and after a fork.

    Args:
        url: The HTTP address of the proxy, or of your only Broker. Defaults to RUSTQUEUE_URL, and then to
            http://127.0.0.1:4151.
        token: Your user's token. Defaults to RUSTQUEUE_TOKEN.
        ca_file: The PEM certificates to trust for an https URL, instead of the system's. Defaults to RUSTQUEUE_CA_FILE.
        timeout: For how many seconds a publish or a cancellation is retried before it raises `Error`.
    """

    def __init__(
        self,
        url: str | None = None,
        *,
        token: str | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        timeout: float = 70,
    ) -> None:
        require_seconds("timeout", timeout)
        if not 0 < timeout < math.inf:
            raise ValueError(f"timeout must be a positive number of seconds, not {timeout}")
        self._transport = Transport(
            url or os.environ.get("RUSTQUEUE_URL") or DEFAULT_URL,
            (token or os.environ.get("RUSTQUEUE_TOKEN", "")).strip(),
            os.fspath(ca_file or os.environ.get("RUSTQUEUE_CA_FILE", "")),
        )
        self._timeout = timeout
        self._warnings = Warnings()

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def url(self) -> str:
        """The address that requests go to."""
        return self._transport.url

    def close(self) -> None:
        """Closes the idle connections. A later request opens a new one."""
        self._transport.close()

    def publish(self, topic: str, body: bytes | str, *, delay: float = 0) -> str:
        """Stores a job, and returns its ID once it's on disk. No worker gets the job for `delay` seconds.

        A negative delay means now, as for a job that is overdue. Network errors and overload are retried, so the job
        can be stored twice.
        """
        require_seconds("delay", delay)
        if not math.isfinite(delay):
            raise ValueError(f"delay must be a number of seconds, not {delay}")
        query: dict[str, str | int] = {"topic": topic}
        if delay > 0:
            query["defer"] = math.ceil(delay * 1000)
        return self._ids(self._post("/pub", query, _encode(body)), 1)[0]

    def publish_json(self, topic: str, value: object, *, delay: float = 0) -> str:
        """Like `publish`, but encodes `value` as JSON."""
        return self.publish(topic, json.dumps(value, separators=(",", ":"), allow_nan=False), delay=delay)

    def publish_many(self, topic: str, bodies: Iterable[bytes | str]) -> list[str]:
        """Stores many jobs much faster than `publish`, and returns their IDs in order.

        A large input takes several requests. If one fails after the first, `PartialPublish` has the IDs so far.
        """
        if isinstance(bodies, str | bytes | Mapping):
            raise TypeError("publish_many takes a list of bodies. Use publish or publish_json for a single one")
        ids: list[str] = []
        try:
            for chunk in _chunks([_encode(body) for body in bodies]):
                ids += self._ids(self._post("/mpub", {"topic": topic, "binary": "true"}, _frame(chunk)), len(chunk))
        except Error as error:
            if not ids:
                raise
            message = f"after {len(ids)} stored jobs, {error}"
            partial = PartialPublish(message, status=error.status, code=error.code, retryable=error.retryable)
            partial.ids = ids
            raise partial from error
        return ids

    def cancel(self, topic: str, id: str, *, channel: str | None = None) -> CancelResult:
        """Cancels a job in one Channel, or in all of them. A user's token needs `channel`."""
        query = {"topic": topic, "id": id}
        if channel is not None:
            query["channel"] = channel
        try:
            response = self._post("/topic/cancel", query)
        except Error as error:
            if error.code == "E_MESSAGE_NOT_FOUND":
                return CancelResult.UNKNOWN
            raise
        with self._transport.decoding():
            return CancelResult(json.loads(response.body)["results"][0]["result"])

    def worker(
        self,
        topics: str | Sequence[str],
        channel: str,
        handler: Callable[[Job], object],
        *,
        concurrency: int = 8,
        timeout: float = 600,
        grace: float = 20,
    ) -> Worker:
        """Makes a worker that calls `handler` for each job. Start it with `run()`.

        The job is done when the handler returns. If it raises, the job is retried with a growing delay, unless the
        exception is `Permanent` or `RetryAfter`. A job can arrive twice, so the handler must be safe to repeat.

        Args:
            topics: One Topic, or several with the most urgent first.
            channel: The Channel to read in each of them. Workers with the same Channel share its jobs.
            handler: A function, which runs on a thread, or an `async def`, which runs on the worker's event loop.
            concurrency: How many handlers run at once.
            timeout: After how many seconds a handler is cancelled.
            grace: How many seconds running handlers get when the worker stops.
        """
        return Worker(self._transport, Settings(_names(topics), channel, handler, concurrency, timeout, grace))

    def batch_worker(
        self,
        topics: str | Sequence[str],
        channel: str,
        handler: Callable[[list[Job]], Failures | Awaitable[Failures]],
        *,
        size: int = 100,
        concurrency: int = 8,
        timeout: float = 600,
        grace: float = 20,
    ) -> Worker:
        """Like `worker`, but `handler` gets up to `size` jobs at once. It never waits for a batch to fill.

        The handler returns None, or a dict with an exception for each job ID that failed. If it raises, all its jobs
        fail. Jobs that have been delivered before arrive one at a time, so a bad job costs the rest of its batch only
        one attempt. A job that kills the process also costs an attempt for each job in the other slots, every time.
        """
        return Worker(self._transport, Settings(_names(topics), channel, handler, concurrency, timeout, grace, size))

    def _post(self, path: str, query: Query, body: bytes = b"") -> Response:
        if not isinstance(query["topic"], str):
            raise TypeError(f"the Topic must be a string, not {query['topic']!r}")
        deadline = time.monotonic() + self._timeout
        unrouted_until = time.monotonic() + UNROUTED_SECONDS
        remaining = self._timeout
        backoff = Backoff()
        while True:
            try:
                return self._transport.post(path, query, body, timeout=remaining)
            except Error as error:
                pause = backoff.next_pause()
                remaining = deadline - time.monotonic() - pause
                unrouted = error.code == "E_UNROUTED" and time.monotonic() < unrouted_until
                if not (error.retryable or unrouted) or remaining <= 0:
                    raise
                if not unrouted:
                    self._warnings.retrying(path, error)
            time.sleep(pause)

    def _ids(self, response: Response, count: int) -> list[str]:
        """The response names the first ID, and the others count up from it."""
        with self._transport.decoding():
            first = int(response.headers["X-RustQueue-Message-Id"], 16)
        return [f"{first + index:016x}" for index in range(count)]


def _names(topics: str | Sequence[str]) -> tuple[str, ...]:
    return (topics,) if isinstance(topics, str) else tuple(topics)


def _encode(body: bytes | str) -> bytes:
    if isinstance(body, str):
        return body.encode()
    if isinstance(body, bytes | bytearray | memoryview):
        return bytes(body)
    raise TypeError(f"a body must be bytes or str, not {type(body).__name__}. Use publish_json for other values")


def _chunks(bodies: list[bytes]) -> Iterator[list[bytes]]:
    chunk: list[bytes] = []
    size = 0
    for body in bodies:
        if chunk and (size + len(body) > CHUNK_BYTES or len(chunk) == CHUNK_JOBS):
            yield chunk
            chunk, size = [], 0
        chunk.append(body)
        size += len(body)
    if chunk:
        yield chunk


def _frame(bodies: list[bytes]) -> bytes:
    """The binary form of /mpub: a count, and then each body after its size."""
    return struct.pack(">I", len(bodies)) + b"".join(struct.pack(">I", len(body)) + body for body in bodies)
