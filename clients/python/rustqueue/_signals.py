"""Stops a worker at SIGINT and SIGTERM, and keeps the children that its handlers fork killable.

A child would inherit our handler, which runs only between two steps of Python code. Python also forgets a signal that
arrives right after a fork. So the signals stay blocked through a fork, until the child has the default actions back.
"""

import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator

_NUMBERS = (signal.SIGINT, signal.SIGTERM)
_forking = threading.local()


class _Handler:
    def __init__(self, stop: Callable[[], None]) -> None:
        self._stop = stop

    def __call__(self, *_: object) -> None:
        self._stop()


@contextlib.contextmanager
def on_signals(stop: Callable[[], None]) -> Iterator[None]:
    """Only the main thread can handle signals, so this does nothing on any other."""
    numbers = _NUMBERS if threading.current_thread() is threading.main_thread() else ()
    previous = {number: signal.signal(number, _Handler(stop)) for number in numbers}
    try:
        yield
    finally:
        for number, handler in previous.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)


def _ours() -> set[signal.Signals]:
    return {number for number in _NUMBERS if isinstance(signal.getsignal(number), _Handler)}


def _block() -> None:
    numbers = _ours()
    _forking.blocked = numbers - signal.pthread_sigmask(signal.SIG_BLOCK, numbers)


def _unblock() -> None:
    signal.pthread_sigmask(signal.SIG_UNBLOCK, vars(_forking).pop("blocked", ()))


def _reset_in_child() -> None:
    for number in _ours():
        signal.signal(number, signal.SIG_DFL)
    _unblock()


if hasattr(os, "register_at_fork"):  # Windows can't fork.
    os.register_at_fork(before=_block, after_in_parent=_unblock, after_in_child=_reset_in_child)
