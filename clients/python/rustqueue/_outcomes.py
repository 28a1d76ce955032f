"""Turns what a handler returned or raised into an outcome for each of its jobs."""

import math
import random
import traceback
from collections.abc import Mapping, Sequence

from ._errors import Permanent, RetryAfter
from ._job import Job
from ._receipts import FINISH, Action
from ._retry import log

LONGEST_DELAY = 600
ERROR_CHARACTERS = 1000  # A dead letter keeps less, and the log has the whole error.


def after_return(jobs: Sequence[Job], failures: object, prefix: str) -> list[Action]:
    """Only the jobs that a batch handler names fail. `prefix` goes in front of each error's text."""
    if failures is None:
        return [FINISH] * len(jobs)
    if not isinstance(failures, Mapping) or not failures.keys() <= {job.id for job in jobs}:
        # Finishing the batch could lose a job that the handler meant to fail.
        mistake = TypeError("a batch handler must return None, or a dict whose keys are IDs of its jobs")
        return after_error(jobs, mistake, prefix)
    errors = [(job, failures.get(job.id)) for job in jobs]
    return [FINISH if error is None else after_error([job], error, prefix)[0] for job, error in errors]


def after_error(jobs: Sequence[Job], error: object, prefix: str) -> list[Action]:
    """All the jobs fail, with equal outcomes so that they share a request."""
    text = (prefix + _describe(error))[:ERROR_CHARACTERS]
    if isinstance(error, RetryAfter):
        return [Action("requeue", text, math.ceil(error.seconds * 1000))] * len(jobs)

    which = f"job {jobs[0].id}" if len(jobs) == 1 else f"a batch of {len(jobs)} jobs"
    # In a batch, we can't tell which job is the bad one. Each comes back alone, and then we can.
    if isinstance(error, Permanent) and len(jobs) == 1:
        log.warning('%s of "%s" failed permanently: %s', which, jobs[0].topic, text)
        return [Action("reject", text)]

    trace = error if isinstance(error, BaseException) and error.__traceback__ else None
    log.warning('%s of "%s" failed on attempt %d: %s', which, jobs[0].topic, jobs[0].attempts, text, exc_info=trace)
    return [Action("requeue", text, _retry_delay_ms(jobs[0].attempts))] * len(jobs)


def _retry_delay_ms(attempts: int) -> int:
    seconds = min(2.0 ** min(attempts - 1, 10), LONGEST_DELAY)
    return round(1000 * seconds * random.uniform(0.8, 1.2))


def _describe(error: object) -> str:
    if isinstance(error, BaseException) and not isinstance(error, Permanent | RetryAfter):
        return "".join(traceback.format_exception_only(error)).strip()
    return str(error)
