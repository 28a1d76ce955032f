"""The errors that the library raises, and the three that a handler can raise."""

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ._job import JobId


class Error(Exception):
    """A request failed, or a worker can't go on.

    Attributes:
        status: The HTTP status, or None if there was no response.
        code: The server's error code, such as "E_UNAUTHORIZED", or "" if there is none.
        retryable: Whether the same request may succeed later.
    """

    def __init__(self, message: str, *, status: int | None = None, code: str = "", retryable: bool = False) -> None:
        super().__init__(message)
        self.status = status
        self.code = code
        self.retryable = retryable


class PartialPublish(Error):
    """`publish_many` failed after it had stored some of the jobs.

    Attributes:
        ids: The IDs of the stored jobs, which are the first `len(ids)` of the input.
    """

    ids: Sequence[JobId] = ()


class Permanent(Exception):
    """Raise this in a handler when retrying won't help. The job becomes a dead letter with this message.

    With `raise Permanent("why") from error`, the dead letter and the log also have that error.
    """


class RetryAfter(Exception):
    """Raise this in a handler to choose the delay before the next attempt. It counts as a failed attempt.

    Raise it `from` the error that caused it, so that the log and `on_error` get that too.
    With `pause_key`, no other job of its key starts during the delay either. The Channel needs a limit for each key.
    """

    def __init__(self, seconds: float, reason: str = "", *, pause_key: bool = False) -> None:
        super().__init__(seconds, reason)
        self.seconds = checked_delay(seconds)
        self.reason = reason
        self.pause_key = pause_key

    def __str__(self) -> str:
        return self.reason or f"the handler asked for a retry after {self.seconds:g} s"


class Snooze(Exception):
    """Raise this in a handler to postpone the job. It's not a failure, so it uses no attempt.

    After a 429, add `pause_key=True`, so that the other jobs of its key wait too. See `RetryAfter`.
    """

    def __init__(self, seconds: float, *, pause_key: bool = False) -> None:
        super().__init__(seconds)
        self.seconds = checked_delay(seconds)
        self.pause_key = pause_key


def checked_delay(seconds: float) -> float:
    """A negative delay means now, as for a job that is overdue."""
    require_seconds("the delay", seconds)
    if not math.isfinite(seconds):
        raise ValueError(f"the delay must be a number of seconds, not {seconds}")
    return max(0, seconds)


def require_seconds(name: str, value: object) -> None:
    if not hasattr(value, "__float__"):
        raise TypeError(f"{name} must be a number of seconds, not {value!r}. For a timedelta, use total_seconds()")
