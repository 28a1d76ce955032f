"""Typed handles. Each ties a Topic's name to its payload, so that a producer and a worker can't disagree."""

import dataclasses
import inspect
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, TypedDict, Unpack

from ._errors import Permanent
from ._failed import Chosen, FailedPage, JobDetails
from ._job import Job, JobId, Key, Message, Traceparent, TypedJob, UniqueId
from ._payloads import codec_of
from ._requests import CancelResult, JobState
from ._settings import BackoffHook, ErrorHook, check_handler
from ._worker import AsyncWorker, Worker

if TYPE_CHECKING:
    from ._client import AsyncClient, Client

type Encode[T] = Callable[[T], bytes | str]
type Decode[T] = Callable[[bytes], T]


class PublishOptions(TypedDict, total=False):
    delay: float
    key: Key
    traceparent: Traceparent
    unique_id: UniqueId
    replace: bool


class WorkerOptions(TypedDict, total=False):
    concurrency: int
    timeout: float
    grace: float
    on_error: ErrorHook | None
    backoff: BackoffHook | None


class _BaseTopic[T]:
    def __init__(
        self, client: Any, name: str, payload: type[T] | None, encode: Encode[T] | None, decode: Decode[T] | None
    ) -> None:
        if not isinstance(name, str):
            raise TypeError(f"the Topic must be a string, not {name!r}")
        if payload is not None and encode is None and decode is None:
            encode, decode = codec_of(payload)
        elif payload is not None or not (callable(encode) and callable(decode)):
            raise TypeError("a Topic needs either a dataclass, or both of the functions encode and decode")
        self.name = name
        self._client = client
        self._encode: Encode[T] = encode
        self._decode: Decode[T] = decode

    def _messages(
        self, items: Iterable[T], key: Key | Callable[[T], Key], unique_id: Callable[[T], UniqueId] | None
    ) -> list[Message]:
        if unique_id is not None and not callable(unique_id):
            raise TypeError("in publish_many, unique_id must be a function that returns each payload's unique ID")
        return [
            Message(self._encode(data), key(data) if callable(key) else key, None, unique_id and unique_id(data))
            for data in items
        ]

    def _typed(self, job: Job) -> TypedJob[T]:
        try:
            data = self._decode(job.body)
        except Exception as error:
            raise Permanent(f"the body is not a valid payload: {error}") from error
        return TypedJob(data=data, **{field.name: getattr(job, field.name) for field in dataclasses.fields(job)})

    def _parsing(self, handler: Callable[[TypedJob[T]], Any]) -> Callable[[Job], object]:
        async def handle_async(job: Job) -> object:
            return await handler(self._typed(job))

        check_handler(handler)
        return handle_async if inspect.iscoroutinefunction(handler) else lambda job: handler(self._typed(job))

    def _with_data(self, page: FailedPage[Any]) -> FailedPage[T]:
        for index, job in enumerate(page.jobs):
            try:
                if len(job.body) == job.size:
                    page.jobs[index] = dataclasses.replace(job, data=self._decode(job.body))
            except Exception:
                continue  # That may be why it has failed.
        return page


class Topic[T](_BaseTopic[T]):
    """The calls of a `Client` for one Topic and its payload. `Client.topic` makes one."""

    _client: Client

    def publish(self, data: T, **options: Unpack[PublishOptions]) -> JobId:
        """See `Client.publish`."""
        return self._client.publish(self.name, self._encode(data), **options)

    def publish_many(
        self,
        items: Iterable[T],
        *,
        delay: float = 0,
        key: Key | Callable[[T], Key] = None,
        traceparent: Traceparent = None,
        unique_id: Callable[[T], UniqueId] | None = None,
    ) -> list[JobId]:
        """See `Client.publish_many`. `unique_id` is a function of the payload, and `key` can be one."""
        messages = self._messages(items, key, unique_id)
        return self._client.publish_many(self.name, messages, delay=delay, traceparent=traceparent)

    def worker(
        self, channel: str, handler: Callable[[TypedJob[T]], object], **options: Unpack[WorkerOptions]
    ) -> Worker:
        """See `Client.worker`. The payload is in `job.data`, and a body that doesn't parse becomes a dead letter."""
        return self._client.worker(self.name, channel, self._parsing(handler), **options)

    def cancel(self, id: str | None = None, *, unique_id: UniqueId = None, channel: str | None = None) -> CancelResult:
        """See `Client.cancel`."""
        return self._client.cancel(self.name, id, unique_id=unique_id, channel=channel)

    def status(
        self, id: str | None = None, *, unique_id: UniqueId = None, channel: str | None = None
    ) -> dict[str, JobState]:
        """See `Client.status`."""
        return self._client.status(self.name, id, unique_id=unique_id, channel=channel)

    def details(self, channel: str, id: str | None = None, *, unique_id: UniqueId = None) -> JobDetails | None:
        """See `Client.details`."""
        return self._client.details(self.name, channel, id, unique_id=unique_id)

    def failed(
        self, channel: str, *, after: str | None = None, limit: int | None = None, via: str | None = None
    ) -> FailedPage[T]:
        """See `Client.failed`. Each job whose body parses has its payload in `data`."""
        return self._with_data(self._client.failed(self.name, channel, after=after, limit=limit, via=via))

    def retry(self, channel: str, jobs: Chosen, *, via: str | None = None) -> int:
        """See `Client.retry`."""
        return self._client.retry(self.name, channel, jobs, via=via)

    def discard(self, channel: str, jobs: Chosen, *, via: str | None = None) -> int:
        """See `Client.discard`."""
        return self._client.discard(self.name, channel, jobs, via=via)


class AsyncTopic[T](_BaseTopic[T]):
    """A `Topic` for asyncio. `AsyncClient.topic` makes one."""

    _client: AsyncClient

    async def publish(self, data: T, **options: Unpack[PublishOptions]) -> JobId:
        """See `Topic.publish`."""
        return await self._client.publish(self.name, self._encode(data), **options)

    async def publish_many(
        self,
        items: Iterable[T],
        *,
        delay: float = 0,
        key: Key | Callable[[T], Key] = None,
        traceparent: Traceparent = None,
        unique_id: Callable[[T], UniqueId] | None = None,
    ) -> list[JobId]:
        """See `Topic.publish_many`."""
        messages = self._messages(items, key, unique_id)
        return await self._client.publish_many(self.name, messages, delay=delay, traceparent=traceparent)

    def worker(
        self, channel: str, handler: Callable[[TypedJob[T]], object], **options: Unpack[WorkerOptions]
    ) -> AsyncWorker:
        """See `Topic.worker`."""
        return self._client.worker(self.name, channel, self._parsing(handler), **options)

    async def cancel(
        self, id: str | None = None, *, unique_id: UniqueId = None, channel: str | None = None
    ) -> CancelResult:
        """See `Topic.cancel`."""
        return await self._client.cancel(self.name, id, unique_id=unique_id, channel=channel)

    async def status(
        self, id: str | None = None, *, unique_id: UniqueId = None, channel: str | None = None
    ) -> dict[str, JobState]:
        """See `Topic.status`."""
        return await self._client.status(self.name, id, unique_id=unique_id, channel=channel)

    async def details(self, channel: str, id: str | None = None, *, unique_id: UniqueId = None) -> JobDetails | None:
        """See `Topic.details`."""
        return await self._client.details(self.name, channel, id, unique_id=unique_id)

    async def failed(
        self, channel: str, *, after: str | None = None, limit: int | None = None, via: str | None = None
    ) -> FailedPage[T]:
        """See `Topic.failed`."""
        return self._with_data(await self._client.failed(self.name, channel, after=after, limit=limit, via=via))

    async def retry(self, channel: str, jobs: Chosen, *, via: str | None = None) -> int:
        """See `Topic.retry`."""
        return await self._client.retry(self.name, channel, jobs, via=via)

    async def discard(self, channel: str, jobs: Chosen, *, via: str | None = None) -> int:
        """See `Topic.discard`."""
        return await self._client.discard(self.name, channel, jobs, via=via)
