"""Daemon threads that are reused. Unlike those of a ThreadPoolExecutor, they never keep the process alive."""

import collections
import contextvars
import functools
import os
import queue
import threading
from collections.abc import Callable

IDLE_SECONDS = 5.0

Inbox = queue.SimpleQueue[Callable[[], object]]


def new_thread(name: str, work: Callable[..., object], *arguments: object) -> threading.Thread:
    """In a free-threaded Python, it would otherwise inherit its starter's context, and pass that on to jobs."""
    return threading.Thread(target=work, args=arguments, name=name, daemon=True, context=contextvars.Context())


def spawn(work: Callable[..., object], *arguments: object) -> None:
    """Calls `work` on another thread at once."""
    idle = _idle_threads(os.getpid())
    try:
        inbox = idle.pop()
    except IndexError:
        inbox = Inbox()
        new_thread("rustqueue", _serve, inbox, idle).start()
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
