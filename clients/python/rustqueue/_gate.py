"""Lets one job run alone in its process, even if that has several workers."""

import contextlib
import os
import threading
from collections.abc import Iterator


class Gate:
    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._running = 0
        self._closed = False

    def enter(self, alone: bool) -> bool:
        """Returns whether a handler may start. If so, it counts as running until `leave`."""
        with self._changed:
            if self._closed and not alone:
                return False
            self._running += 1
            return True

    def leave(self) -> None:
        with self._changed:
            self._running -= 1
            if self._closed:
                self._changed.notify_all()

    @contextlib.contextmanager
    def closing(self) -> Iterator[bool]:
        """Within the block, only the lone job may start. Gives False if another worker was first."""
        with self._changed:
            is_ours, self._closed = not self._closed, True
        try:
            yield is_ours
        finally:
            if is_ours:
                with self._changed:
                    self._closed = False
                    self._changed.notify_all()

    def wait_until_open(self, timeout: float) -> bool:
        with self._changed:
            return self._changed.wait_for(lambda: not self._closed, timeout)

    def wait_until_empty(self, timeout: float) -> bool:
        with self._changed:
            return self._changed.wait_for(lambda: not self._running, timeout)


_gates: dict[int, Gate] = {}


def process_gate() -> Gate:
    """A forked child runs none of its parent's handlers, so it gets its own."""
    return _gates.setdefault(os.getpid(), Gate())
