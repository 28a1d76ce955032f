"""A worker's arguments."""

import inspect
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ._errors import require_seconds
from ._job import Job

BATCH_LIMIT = 100  # The most jobs in one response, and the most receipts in one request.
NO_GENERATORS = "a handler must not be or return a generator, because its code would never run. Remove the yield"

ErrorHook = Callable[[Job, BaseException], object]
BackoffHook = Callable[[int, BaseException], float]


@dataclass(frozen=True)
class Settings:
    topics: tuple[str, ...]
    channel: str
    handler: Callable[[Any], object]
    concurrency: int
    timeout: float
    grace: float
    on_error: ErrorHook | None
    backoff: BackoffHook | None
    batch_size: int | None = None  # None if the handler takes a single job

    def __post_init__(self) -> None:
        if not self.topics or not all(isinstance(name, str) for name in (*self.topics, self.channel)):
            raise ValueError("a worker needs the names of at least one Topic and of a Channel")
        check_handler(self.handler)
        if self.on_error is not None and not callable(self.on_error):
            raise TypeError(f"on_error must be a function, not {type(self.on_error).__name__}")
        if self.backoff is not None and (not callable(self.backoff) or inspect.iscoroutinefunction(self.backoff)):
            raise TypeError(f"backoff must be a plain function that returns seconds, not {self.backoff!r}")
        if not isinstance(self.concurrency, int) or self.concurrency < 1:
            raise ValueError(f"concurrency must be a whole number of at least 1, not {self.concurrency!r}")
        require_seconds("timeout", self.timeout)
        require_seconds("grace", self.grace)
        if not self.timeout > 0:
            raise ValueError(f"timeout must be a positive number of seconds, not {self.timeout}")
        if not self.grace >= 0:
            raise ValueError(f"grace must be zero or more seconds, not {self.grace}")
        if not isinstance(self.jobs_per_call, int) or not 1 <= self.jobs_per_call <= BATCH_LIMIT:
            raise ValueError(f"size must be a whole number from 1 to {BATCH_LIMIT}, not {self.batch_size!r}")

    @property
    def jobs_per_call(self) -> int:
        return 1 if self.batch_size is None else self.batch_size


def check_handler(handler: object) -> None:
    if not callable(handler):
        raise TypeError(f"the handler must be a function, not {type(handler).__name__}")
    if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        raise TypeError(NO_GENERATORS)
