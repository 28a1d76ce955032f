"""Turns what a handler returned or raised into an outcome for each of its jobs."""

import math
import random
import traceback
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ._errors import Permanent, RetryAfter, Snooze, checked_delay
from ._job import Job
from ._receipts import FINISH, Action
from ._retry import log
from ._settings import BackoffHook

LONGEST_DELAY = 600
ERROR_CHARACTERS = 1000  # A dead letter keeps less, and the log has the whole error.


class Outcome(NamedTuple):
    action: Action
    error: BaseException | None = None  # It's set if the attempt has failed.


SUCCESS = Outcome(FINISH)


def after_return(jobs: Sequence[Job], failures: object, backoff: BackoffHook | None) -> list[Outcome]:
    """Only the jobs that a batch handler names fail."""
    if failures is None:
        return [SUCCESS] * len(jobs)
    if not isinstance(failures, Mapping) or not failures.keys() <= {job.id for job in jobs}:
        # Finishing the batch could lose a job that the handler meant to fail.
        mistake = TypeError("a batch handler must return None, or a dict whose keys are IDs of its jobs")
        return after_error(jobs, mistake, backoff)
    errors = [(job, failures.get(job.id)) for job in jobs]
    return [SUCCESS if error is None else after_error([job], _as_exception(error), backoff)[0] for job, error in errors]


def after_error(
    jobs: Sequence[Job], error: BaseException, backoff: BackoffHook | None, timeout: float | None = None
) -> list[Outcome]:
    """All the jobs get equal outcomes, so that they share a request. `timeout` is set if the handler has overrun it."""
    if isinstance(error, Snooze) and timeout is None:
        return [Outcome(_requeue_as_asked(error)._replace(keeps_attempt=True))] * len(jobs)

    prefix = "" if timeout is None else f"timed out after {timeout:g} s: "
    text = (prefix + _describe(error))[:ERROR_CHARACTERS]
    if isinstance(error, RetryAfter):
        action = _requeue_as_asked(error)._replace(error=text)
    elif isinstance(error, Permanent) and len(jobs) == 1:
        action = Action("reject", text)
    else:  # In a batch, we can't tell which job is the permanently bad one. Each comes back alone, and then we can.
        action = Action("requeue", text, _retry_delay_ms(jobs[0], error, backoff))
    _log(jobs, action, error)
    return [Outcome(action, error)] * len(jobs)


def _requeue_as_asked(wish: RetryAfter | Snooze) -> Action:
    return Action("requeue", delay_ms=math.ceil(wish.seconds * 1000), pauses_key=wish.pause_key and wish.seconds > 0)


def _log(jobs: Sequence[Job], action: Action, error: BaseException) -> None:
    """Error trackers ignore warnings, so a job's last failure is an error."""
    first, trace = jobs[0], error if error.__traceback__ else None
    if action.verb == "reject" or first.last_attempt:
        for job in jobs:
            text = 'job %s of "%s" failed permanently on attempt %d: %s'
            log.error(text, job.id, job.topic, job.attempts, action.error, exc_info=trace, extra=_fields(job))
    else:
        which = f"job {first.id}" if len(jobs) == 1 else f"a batch of {len(jobs)} jobs"
        text = '%s of "%s" failed on attempt %d: %s'
        log.warning(text, which, first.topic, first.attempts, action.error, exc_info=trace, extra=_fields(first))


def _fields(job: Job) -> dict[str, object]:
    return {"job_id": job.id, "job_topic": job.topic, "job_attempt": job.attempts}


def _retry_delay_ms(job: Job, error: BaseException, backoff: BackoffHook | None) -> int:
    if backoff:
        try:
            return math.ceil(checked_delay(backoff(job.attempts, error)) * 1000)
        except BaseException:
            log.exception("backoff failed for job %s, so it gets the default delay", job.id, extra=_fields(job))
    seconds = min(2.0 ** min(job.attempts - 1, 10), LONGEST_DELAY)
    return round(1000 * seconds * random.uniform(0.8, 1.2))


def _as_exception(error: object) -> BaseException:
    return error if isinstance(error, BaseException) else Exception(error)


def _describe(error: BaseException) -> str:
    """An exception's methods are the application's code too, so they can fail."""
    try:
        if isinstance(error, Permanent | RetryAfter):
            text, cause = str(error), error.__cause__
            return text if cause is None or (str(cause) and str(cause) in text) else f"{text} ({_describe(cause)})"
        text = "".join(traceback.format_exception_only(error)).strip()
        members = getattr(error, "exceptions", None)
        if isinstance(members, tuple):  # Only a group's members say what happened.
            return "; ".join([*map(_describe, members), f"in {text}"])
        return text
    except Exception:
        return f"{type(error).__name__}, which cannot be printed"
