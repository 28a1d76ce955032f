"""The calls about failed jobs, and a job's details.

Some take several requests. Each is a generator that yields its calls, so that `Client` and `AsyncClient` can share it.
"""

import base64
import functools
import itertools
import json
from collections.abc import Callable, Generator, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any, TypedDict

from . import _requests
from ._errors import Error
from ._job import UniqueId
from ._requests import JobState
from ._sender import Call
from ._transport import FAILED_PATH, Request, Response

MOST_IDS = 256  # in one request

type Steps[T] = Generator[Call[Any], Any, T]


@dataclass(frozen=True, kw_only=True, slots=True)
class FailedJob[T = None]:
    """A dead letter.

    Attributes:
        id: The ID that the job's publish returned.
        dead_letter_id: The ID of this failure. If the job fails again after a retry, it gets another.
        failed_at: When it became a dead letter.
        attempts: How often it was delivered, or 0 if the Broker no longer knows.
        cause: "attempts", "age", "rejected" or "moved", unless the Broker no longer knows.
        error: The text of its last error, if there was one and your token may see it.
        key: The key that it was published with, if any.
        body: The first MiB of its body.
        size: The length of its whole body.
        data: Its payload, if it was listed by a `Topic` and its body parses.
    """

    id: str
    dead_letter_id: str
    failed_at: datetime
    attempts: int
    cause: str | None
    error: str | None = field(repr=False)
    key: str | None = field(repr=False)
    body: bytes = field(repr=False)
    size: int
    data: T | None = field(default=None, repr=False)


@dataclass(frozen=True, kw_only=True, slots=True)
class FailedPage[T = None]:
    """Some of a Channel's dead letters, the oldest first.

    Attributes:
        jobs: It can be short or empty although more pages follow.
        next: Pass it as `after` to get the next page. It's None on the last one.
        total: How many dead letters the Channel has, on the Brokers that responded.
        partial: Whether a Broker's dead letters are missing, for example because it's down.
        missing: Says which Brokers those are, and why.
    """

    jobs: list[FailedJob[T]]
    next: str | None
    total: int
    partial: bool
    missing: list[str]


class JobDetails(TypedDict):
    """One job in one Channel, as a dict that `json.dumps` takes. Times are Unix times, and what isn't known is None."""

    id: str
    state: JobState
    attempts: int
    published_at: float | None
    due_at: float | None  # of a deferred job
    error: str | None  # of a dead letter, if your token may see it


type Chosen = str | FailedJob[Any] | Iterable[str | FailedJob[Any]]


def listing(topic: str, channel: str, **more: str | int | None) -> Call[FailedPage]:
    return _call("list", _page, topic, channel, more)


def changing(verb: str, topic: str, channel: str, chosen: Chosen, via: str | None) -> Steps[int]:
    """Sends the dead letters' own IDs. Each works only once, so a resend can't retry a job that has failed again."""
    jobs = [chosen] if isinstance(chosen, str | FailedJob) else list(chosen)
    if wrong := [job for job in jobs if not isinstance(job, str | FailedJob)]:
        raise TypeError(f"{verb} takes job IDs or the jobs of a FailedPage, not {type(wrong[0]).__name__}")
    ids = {job.dead_letter_id for job in jobs if isinstance(job, FailedJob)}
    for id in dict.fromkeys(job for job in jobs if isinstance(job, str)):
        page: FailedPage = yield listing(topic, channel, id=id, via=via)
        ids.update(job.dead_letter_id for job in page.jobs)
    count = 0
    for _, of_broker in itertools.groupby(sorted(ids), lambda id: id[:4]):
        for chunk in itertools.batched(of_broker, MOST_IDS, strict=False):
            count += yield _call(verb, _count, topic, channel, {"id": ",".join(chunk), "via": via})
    return count


def detailing(topic: str, channel: str, id: str | None, unique_id: UniqueId) -> Steps[JobDetails | None]:
    query = _requests.about(topic, id, unique_id, _checked(channel))
    try:
        found = yield Call(topic, functools.partial(_requests.find, query), _requests.whereabouts)
    except Error as error:
        if error.code != "E_MESSAGE_NOT_FOUND":
            raise
        return None
    if not found.get("channels"):
        return None
    fate = found["channels"][0]
    state = _requests.state_of(fate)
    details = JobDetails(
        id=found["id"],
        state=state,
        attempts=fate.get("attempts", 0),
        published_at=_seconds(found.get("published_at_ms")),
        due_at=_seconds(fate.get("due_at_ms")) if state is JobState.DEFERRED else None,
        error=None,
    )
    if state is JobState.DEAD_LETTER and "letter_id" in fate:
        try:
            page: FailedPage = yield listing(topic, channel, id=fate["letter_id"])
            details["error"] = page.jobs[0].error if page.jobs else None
        except Error as error:
            if error.status not in (401, 403, 404, 409):  # Seeing a job's state takes less than listing dead letters.
                raise
    return details


def _call[T](
    verb: str, decode: Callable[[Response], T], topic: str, channel: str, more: Mapping[str, str | int | None]
) -> Call[T]:
    query = {"topic": topic, "channel": _checked(channel)} | {
        name: value for name, value in more.items() if value is not None
    }
    return Call(topic, functools.partial(Request, FAILED_PATH + verb, query), decode)


def _checked(channel: str) -> str:
    if not isinstance(channel, str):
        raise TypeError(f"the Channel must be a string, not {channel!r}")
    return channel


def _page(response: Response) -> FailedPage:
    page = json.loads(response.body)
    jobs: list[FailedJob] = [
        FailedJob(
            id=job["id"],
            dead_letter_id=job["dead_letter_id"],
            failed_at=datetime.fromtimestamp(job["failed_at_ms"] / 1000, UTC),
            attempts=job.get("attempts", 0),
            cause=job.get("cause"),
            error=job.get("error"),
            key=job.get("key"),
            body=base64.b64decode(job["body_base64"]),
            size=job["size"],
        )
        for job in page["jobs"]
    ]
    return FailedPage(
        jobs=jobs, next=page.get("next"), total=page["total"], partial=page["partial"], missing=page.get("missing", [])
    )


def _count(response: Response) -> int:
    return int(json.loads(response.body)["count"])


def _seconds(milliseconds: int | None) -> float | None:
    return None if milliseconds is None else milliseconds / 1000
