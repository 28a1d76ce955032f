"""The entry points: they publish, cancel and look up jobs, and make workers."""

import contextlib
import functools
import math
import os
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from typing import cast, overload

from . import _failed, _requests
from ._errors import Error, PartialPublish, require_seconds
from ._failed import Chosen, FailedPage, JobDetails, Steps
from ._job import Job, JobId, Key, Message, Traceparent, UniqueId
from ._requests import CancelResult, Encoded, JobState
from ._sender import Call, Sender
from ._settings import BackoffHook, ErrorHook, Settings
from ._topic import AsyncTopic, Decode, Encode, Topic
from ._transport import Transport
from ._worker import AsyncWorker, Worker

DEFAULT_URL = "http://127.0.0.1:4151"

Failures = Mapping[str, Exception] | None
Bodies = Iterable[bytes | str | Message]


class _BaseClient[W]:
    _make_worker: Callable[[Transport, Settings], W]

    def __init__(
        self,
        url: str | None = None,
        *,
        token: str | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        timeout: float = 70,
        name: str | None = None,
    ) -> None:
        """Checks the settings, but doesn't connect yet.

        Args:
            url: The HTTP address of the proxy, or of your only Broker. Defaults to RUSTQUEUE_URL, and then to
                http://127.0.0.1:4151.
            token: Your user's token. Defaults to RUSTQUEUE_TOKEN.
            ca_file: The PEM certificates to trust for an https URL, instead of the system's. Defaults to
                RUSTQUEUE_CA_FILE.
            timeout: For how many seconds a call is retried before it raises `Error`.
            name: What operators see as the holder of this process's jobs. Defaults to the host and the process ID.
        """
        require_seconds("timeout", timeout)
        if not 0 < timeout < math.inf:
            raise ValueError(f"timeout must be a positive number of seconds, not {timeout}")
        self._transport = Transport(
            url or os.environ.get("RUSTQUEUE_URL") or DEFAULT_URL,
            (token or os.environ.get("RUSTQUEUE_TOKEN", "")).strip(),
            os.fspath(ca_file or os.environ.get("RUSTQUEUE_CA_FILE", "")),
            name or "",
        )
        self._timeout = timeout
        self._last_sender = Sender(self._transport, timeout)

    @property
    def url(self) -> str:
        """The address that requests go to."""
        return self._transport.url

    def close(self) -> None:
        """Closes the idle connections. A later request opens a new one."""
        self._transport.close()

    def worker(
        self,
        topics: str | Sequence[str],
        channel: str,
        handler: Callable[[Job], object],
        *,
        concurrency: int = 8,
        timeout: float = 600,
        grace: float = 20,
        on_error: ErrorHook | None = None,
        backoff: BackoffHook | None = None,
    ) -> W:
        """Makes a worker that calls `handler` for each job. Start it with `run()`.

        The job is done when the handler returns. If it raises, the job is retried with a growing delay, unless the
        exception is `Permanent`, `RetryAfter` or `Snooze`. A job can arrive twice, so make the handler safe to repeat.

        Args:
            topics: One Topic, or several with the most urgent first.
            channel: The Channel to read in each of them. Workers with the same Channel share its jobs.
            handler: A function, which runs on a thread, or an `async def`. That runs on your event loop if this is an
                `AsyncClient`, and otherwise on a loop of the worker's own.
            concurrency: How many handlers run at once.
            timeout: After how many seconds a handler is cancelled.
            grace: How many seconds running handlers get when the worker stops.
            on_error: Is called with the job and the exception after every failed attempt.
            backoff: Takes the number of the failed attempt and its exception, and returns the seconds until the next.
                By default, the delay doubles from a second to ten minutes.
        """
        settings = Settings(_names(topics), channel, handler, concurrency, timeout, grace, on_error, backoff)
        return self._make_worker(self._transport, settings)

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
        on_error: ErrorHook | None = None,
        backoff: BackoffHook | None = None,
    ) -> W:
        """Like `worker`, but `handler` gets up to `size` jobs at once. It never waits for a batch to fill.

        The handler returns None, or a dict with an exception for each job ID that failed. If it raises, all its jobs
        fail. Jobs that have been delivered before arrive one at a time, so a bad job costs the rest of its batch only
        one attempt.
        """
        settings = Settings(_names(topics), channel, handler, concurrency, timeout, grace, on_error, backoff, size)
        return self._make_worker(self._transport, settings)

    @property
    def _sender(self) -> Sender:
        if self._last_sender.pid != os.getpid():  # A forked child must not send what waits in its parent.
            self._last_sender = Sender(self._transport, self._timeout)
        return self._last_sender


class Client(_BaseClient[Worker]):
    """A connection to a queue. Make one and share it: it's safe to use from any thread, and after a fork."""

    _make_worker = Worker

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @overload
    def topic[T](self, name: str, payload: type[T]) -> Topic[T]: ...
    @overload
    def topic[T](self, name: str, *, encode: Encode[T], decode: Decode[T]) -> Topic[T]: ...
    def topic[T](
        self,
        name: str,
        payload: type[T] | None = None,
        *,
        encode: Encode[T] | None = None,
        decode: Decode[T] | None = None,
    ) -> Topic[T]:
        """Returns a typed handle for one kind of job. It sends no request.

        Args:
            name: The Topic.
            payload: A dataclass, which is sent as JSON. Workers check the type of each field, and ignore unknown ones.
            encode: For any other payload, makes its body. With Pydantic, that's `Email.model_dump_json`.
            decode: Does the reverse, as `Email.model_validate_json` does. If it raises, the job becomes a dead letter.
        """
        return Topic(self, name, payload, encode, decode)

    def publish(
        self,
        topic: str,
        body: bytes | str,
        *,
        delay: float = 0,
        key: Key = None,
        traceparent: Traceparent = None,
        unique_id: UniqueId = None,
        replace: bool = False,
    ) -> JobId:
        """Stores a job, and returns its ID once it's on disk. Concurrent calls share their requests.

        Network errors and overload are retried. That can store the job twice, unless its Topic has a home.

        Args:
            topic: Where the job goes.
            body: Its content. A string is encoded as UTF-8.
            delay: For how many seconds no worker gets it. A negative delay means now, as for a job that is overdue.
            key: What a Channel's `max_running_per_key` counts it under, such as a customer's ID.
            traceparent: The W3C trace context to pass to its handler. The Broker drops an invalid one.
            unique_id: Your own name for the job. It's taken until the job is finished, and for at least the Topic's
                `unique_seconds`. Meanwhile, a repeat stores nothing, and returns the first ID with `duplicate` set.
            replace: Stores this job even if `unique_id` is taken, and cancels the one that had it.
        """
        job = _requests.encode(body, key, traceparent, unique_id)
        return self._sender.wait(_publishing(topic, job, delay, replace))

    def publish_json(
        self,
        topic: str,
        value: object,
        *,
        delay: float = 0,
        key: Key = None,
        traceparent: Traceparent = None,
        unique_id: UniqueId = None,
        replace: bool = False,
    ) -> JobId:
        """Like `publish`, but encodes `value` as JSON."""
        body = _requests.encode_json(value)
        return self.publish(
            topic, body, delay=delay, key=key, traceparent=traceparent, unique_id=unique_id, replace=replace
        )

    def publish_many(
        self, topic: str, bodies: Bodies, *, delay: float = 0, key: Key = None, traceparent: Traceparent = None
    ) -> list[JobId]:
        """Stores many jobs in order, and returns their IDs. The options apply to all, unless a `Message` has its own.

        To give a job a unique ID, make it a `Message`. A large input takes several requests. If one fails after the
        first, `PartialPublish` has the IDs so far.
        """
        calls = _publishing_many(topic, _requests.encode_many(bodies, key, traceparent), delay)
        with _collecting() as ids, self._sender.keeping_keys(calls):
            for call in calls:
                ids += self._sender.wait(call)
        return ids

    def cancel(
        self, topic: str, id: str | None = None, *, unique_id: UniqueId = None, channel: str | None = None
    ) -> CancelResult:
        """Cancels a job in one Channel, or in all of them. A user's token needs `channel`.

        Name the job with either `id` or `unique_id`. Cancelling by `unique_id` in all Channels frees that ID at once.
        """
        with _unless_unknown():
            return self._sender.wait(_cancelling(_requests.about(topic, id, unique_id, channel)))
        return CancelResult.UNKNOWN

    def status(
        self, topic: str, id: str | None = None, *, unique_id: UniqueId = None, channel: str | None = None
    ) -> dict[str, JobState]:
        """Returns the job's state by Channel, for one Channel or for all of them. A user's token needs `channel`.

        Name the job with either `id` or `unique_id`. The result is empty if the Topic doesn't store the job, which is
        normal a few minutes after it has finished. An unknown Topic or Channel is an error.
        While the Topic has no Channel, the state is under the name "".
        """
        with _unless_unknown():
            return self._sender.wait(_finding(_requests.about(topic, id, unique_id, channel)))
        return {}

    def details(
        self, topic: str, channel: str, id: str | None = None, *, unique_id: UniqueId = None
    ) -> JobDetails | None:
        """Like `status` for one Channel, but with the job's attempts, its due time and the error of its dead letter.

        The result is None if the Topic doesn't store the job.
        """
        return self._follow(_failed.detailing(topic, channel, id, unique_id))

    def failed(
        self, topic: str, channel: str, *, after: str | None = None, limit: int | None = None, via: str | None = None
    ) -> FailedPage:
        """Returns one page of a Channel's dead letters, from all Brokers. Check `partial` before you rely on it.

        A user's token needs the right to subscribe to the dead-letter Topic.

        Args:
            topic: The Topic that the jobs were published to.
            channel: The Channel in which they failed.
            after: The `next` of the page before.
            limit: The most jobs in the page, up to 1,000. The default is 100.
            via: If the dead-letter Topic has Channels of its own, the one whose unfinished messages you mean.
        """
        return self._sender.wait(_failed.listing(topic, channel, after=after, limit=limit, via=via))

    def retry(self, topic: str, channel: str, jobs: Chosen, *, via: str | None = None) -> int:
        """Moves dead letters back into their Channel with fresh attempts, and returns how many it moved.

        `jobs` is a job's ID, a `FailedJob`, or several of them. Those that aren't dead letters any more are skipped.
        A user's token needs the right to publish to the Topic, and what `failed` needs.
        """
        return self._follow(_failed.changing("retry", topic, channel, jobs, via))

    def discard(self, topic: str, channel: str, jobs: Chosen, *, via: str | None = None) -> int:
        """Like `retry`, but deletes the dead letters. It doesn't need the right to publish."""
        return self._follow(_failed.changing("discard", topic, channel, jobs, via))

    def _follow[T](self, steps: Steps[T]) -> T:
        try:
            call = next(steps)
            while True:
                try:
                    result = self._sender.wait(call)
                except Error as error:
                    call = steps.throw(error)
                else:
                    call = steps.send(result)
        except StopIteration as end:
            return cast(T, end.value)


class AsyncClient(_BaseClient[AsyncWorker]):
    """A `Client` for asyncio. Its calls don't use the loop's thread pool, and you can cancel them like any other."""

    _make_worker = AsyncWorker

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    @overload
    def topic[T](self, name: str, payload: type[T]) -> AsyncTopic[T]: ...
    @overload
    def topic[T](self, name: str, *, encode: Encode[T], decode: Decode[T]) -> AsyncTopic[T]: ...
    def topic[T](
        self,
        name: str,
        payload: type[T] | None = None,
        *,
        encode: Encode[T] | None = None,
        decode: Decode[T] | None = None,
    ) -> AsyncTopic[T]:
        """See `Client.topic`."""
        return AsyncTopic(self, name, payload, encode, decode)

    async def publish(
        self,
        topic: str,
        body: bytes | str,
        *,
        delay: float = 0,
        key: Key = None,
        traceparent: Traceparent = None,
        unique_id: UniqueId = None,
        replace: bool = False,
    ) -> JobId:
        """See `Client.publish`. If you cancel it, the job is stored only if it may already have reached a Broker."""
        job = _requests.encode(body, key, traceparent, unique_id)
        return await self._sender.wait_async(_publishing(topic, job, delay, replace))

    async def publish_json(
        self,
        topic: str,
        value: object,
        *,
        delay: float = 0,
        key: Key = None,
        traceparent: Traceparent = None,
        unique_id: UniqueId = None,
        replace: bool = False,
    ) -> JobId:
        """See `Client.publish_json`."""
        body = _requests.encode_json(value)
        return await self.publish(
            topic, body, delay=delay, key=key, traceparent=traceparent, unique_id=unique_id, replace=replace
        )

    async def publish_many(
        self, topic: str, bodies: Bodies, *, delay: float = 0, key: Key = None, traceparent: Traceparent = None
    ) -> list[JobId]:
        """See `Client.publish_many`."""
        calls = _publishing_many(topic, _requests.encode_many(bodies, key, traceparent), delay)
        with _collecting() as ids, self._sender.keeping_keys(calls):
            for call in calls:
                ids += await self._sender.wait_async(call)
        return ids

    async def cancel(
        self, topic: str, id: str | None = None, *, unique_id: UniqueId = None, channel: str | None = None
    ) -> CancelResult:
        """See `Client.cancel`."""
        with _unless_unknown():
            return await self._sender.wait_async(_cancelling(_requests.about(topic, id, unique_id, channel)))
        return CancelResult.UNKNOWN

    async def status(
        self, topic: str, id: str | None = None, *, unique_id: UniqueId = None, channel: str | None = None
    ) -> dict[str, JobState]:
        """See `Client.status`."""
        with _unless_unknown():
            return await self._sender.wait_async(_finding(_requests.about(topic, id, unique_id, channel)))
        return {}

    async def details(
        self, topic: str, channel: str, id: str | None = None, *, unique_id: UniqueId = None
    ) -> JobDetails | None:
        """See `Client.details`."""
        return await self._follow(_failed.detailing(topic, channel, id, unique_id))

    async def failed(
        self, topic: str, channel: str, *, after: str | None = None, limit: int | None = None, via: str | None = None
    ) -> FailedPage:
        """See `Client.failed`."""
        return await self._sender.wait_async(_failed.listing(topic, channel, after=after, limit=limit, via=via))

    async def retry(self, topic: str, channel: str, jobs: Chosen, *, via: str | None = None) -> int:
        """See `Client.retry`."""
        return await self._follow(_failed.changing("retry", topic, channel, jobs, via))

    async def discard(self, topic: str, channel: str, jobs: Chosen, *, via: str | None = None) -> int:
        """See `Client.discard`."""
        return await self._follow(_failed.changing("discard", topic, channel, jobs, via))

    async def _follow[T](self, steps: Steps[T]) -> T:
        try:
            call = next(steps)
            while True:
                try:
                    result = await self._sender.wait_async(call)
                except Error as error:
                    call = steps.throw(error)
                else:
                    call = steps.send(result)
        except StopIteration as end:
            return cast(T, end.value)


def _names(topics: str | Sequence[str]) -> tuple[str, ...]:
    return (topics,) if isinstance(topics, str) else tuple(topics)


def _publishing(topic: str, job: Encoded, delay: float, replace: bool) -> Call[JobId]:
    """A delay or a replacement applies to a whole request, so such a job goes alone."""
    if replace and not job.unique_id:
        raise ValueError("replace needs a unique_id")
    defer_ms = _requests.delay_ms(delay)
    request = functools.partial(_requests.publish, topic, [job], defer_ms, replace)
    call = Call(topic, request, lambda response: _requests.ids(response, [job])[0])
    if not defer_ms and (key := job.key):  # A delayed job joins its key's order only when it's due.
        call.keys = frozenset([key])
    if replace:
        call.keys |= {b"\0" + job.unique_id}  # No valid key begins like that.
    elif not defer_ms:
        call.job = job
    return call


def _publishing_many(topic: str, jobs: list[Encoded], delay: float) -> list[Call[list[JobId]]]:
    defer_ms = _requests.delay_ms(delay)

    def publishing(chunk: list[Encoded]) -> Call[list[JobId]]:
        request = functools.partial(_requests.publish, topic, chunk, defer_ms)
        return Call(topic, request, functools.partial(_requests.ids, jobs=chunk))

    calls = [publishing(chunk) for chunk in _requests.chunks(jobs)]
    if calls and not defer_ms:
        calls[0].keys = _keys_of(jobs)
    return calls


def _keys_of(jobs: list[Encoded]) -> frozenset[bytes]:
    return frozenset(key for job in jobs if (key := job.key))


def _cancelling(query: Mapping[str, str]) -> Call[CancelResult]:
    return Call(query["topic"], functools.partial(_requests.cancel, query), _requests.cancel_result)


def _finding(query: Mapping[str, str]) -> Call[dict[str, JobState]]:
    return Call(query["topic"], functools.partial(_requests.find, query), _requests.states)


@contextlib.contextmanager
def _collecting() -> Iterator[list[JobId]]:
    """Gives a list for the IDs of stored jobs, and adds them to an Error."""
    ids: list[JobId] = []
    try:
        yield ids
    except Error as error:
        if not ids:
            raise
        message = f"after {len(ids)} stored jobs, {error}"
        partial = PartialPublish(message, status=error.status, code=error.code, retryable=error.retryable)
        partial.ids = ids
        raise partial from error


@contextlib.contextmanager
def _unless_unknown() -> Iterator[None]:
    try:
        yield
    except Error as error:
        if error.code != "E_MESSAGE_NOT_FOUND":
            raise
