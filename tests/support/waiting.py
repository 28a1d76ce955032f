"""Conditions that must hold, now or soon."""
import time
from collections.abc import Callable
from typing import TypeVar

# These limits only end what hangs. A machine that has other work may be slow.
START_SECONDS, STOP_SECONDS, ANSWER_SECONDS = 120, 120, 60

T = TypeVar("T")


def need(condition: object, why: object) -> None:
    """An assertion for code that also runs without pytest."""
    __tracebackhide__ = True
    if not condition:
        raise AssertionError(why)


def until(what: str, holds: Callable[[], T | None], seconds: float = START_SECONDS) -> T:
    """Polls until `holds` returns something true, and returns that."""
    __tracebackhide__ = True
    end = time.monotonic() + seconds
    while not (found := holds()):
        need(time.monotonic() < end, f"{what}: not within {seconds} s")
        time.sleep(0.03)
    return found
