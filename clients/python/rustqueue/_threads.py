"""Daemon threads that are reused. Unlike those of a ThreadPoolExecutor, they never keep the process alive."""

import collections
import functools
import os
import queue
import threading
from collections.abc import Callable

IDLE_SECONDS = 5.0

Inbox = queue.SimpleQueue[Callable[[], object]]


def spawn(work: Callable[..., object], *arguments: object) -> None:
    """Calls `work` on another thread at once."""
    idle = _idle_threads(os.getpid())
    try:
        inbox = idle.pop()
    except IndexError:
        inbox = Inbox()
        threading.Thread(target=_serve, args=(inbox, idle), name="rustqueue", daemon=True).start()
    inbox.put(functools.partial(work, *arguments))


@functools.cache
def _idle_threads(_pid: int) -> collections.deque[Inbox]:
    """A forked child has none of its parent's threads."""
    return collections.deque()


def _serve(inbox: Inbox, idle: collections.deque[Inbox]) -> None:
    while True:
        try:
            work = inbox.get(timeout=IDLE_SECONDS)
        except queue.Empty:
            try:
                idle.remove(inbox)
            except ValueError:
                continue  # Someone has just chosen this thread.
            return
        work()
        del work
        idle.append(inbox)
