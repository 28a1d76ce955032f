"""Runs `async def` handlers, all on one event loop, so that they can share clients and connection pools."""

import asyncio
import concurrent.futures
import contextlib
import math
import threading
import time
from collections.abc import Coroutine, Iterator
from typing import Any

from ._exit import force_exit_with_loop_if
from ._threads import new_thread


class EventLoop:
    """That of the application, or else one whose thread starts with the first handler that needs it."""

    def __init__(self, borrowed: asyncio.AbstractEventLoop | None) -> None:
        self._lock = threading.Lock()
        self._loop = borrowed
        self._thread: threading.Thread | None = None
        self._closed: concurrent.futures.Future[None] = concurrent.futures.Future()
        self._tasks: dict[threading.Event, asyncio.Task[object] | None] = {}  # Only the loop's thread uses this.
        self._probed_at = math.inf

    def start(self, coroutine: Coroutine[Any, Any, None]) -> None:
        loop = self._get()
        loop.call_soon_threadsafe(loop.create_task, coroutine)

    @contextlib.contextmanager
    def cancellable(self, cancelled: threading.Event) -> Iterator[None]:
        """Within the block, `cancel` with this event cancels the current task."""
        self._tasks[cancelled] = asyncio.current_task()
        if cancelled.is_set():
            self._cancel_task(cancelled)
        try:
            yield
        finally:
            del self._tasks[cancelled]

    def cancel(self, cancelled: threading.Event) -> None:
        cancelled.set()
        if self._loop:
            with contextlib.suppress(RuntimeError):  # The application has closed it.
                self._loop.call_soon_threadsafe(self._cancel_task, cancelled)

    def pool_blocked_for(self) -> float:
        """For how many seconds the pool behind `asyncio.to_thread` has had no free thread since a cancellation."""
        return time.monotonic() - self._probed_at

    def replace_pool(self) -> None:
        """`asyncio.run` would wait indefinitely for the threads of a blocked pool."""
        if loop := self._loop:
            loop.call_soon_threadsafe(loop.set_default_executor, concurrent.futures.ThreadPoolExecutor())

    def close(self, timeout: float) -> None:
        self._closed.set_result(None)
        if self._thread:
            self._thread.join(timeout)
        elif self._loop and self._tasks:
            with contextlib.suppress(RuntimeError):  # The application has closed it.
                self._loop.call_soon_threadsafe(self._outlast_stuck_tasks, self._loop)

    def is_busy(self) -> bool:
        """After `close`, our own loop lives on only while a task or a thread of its pool hangs."""
        return self.pool_blocked_for() > 0 or (self._thread is not None and self._thread.is_alive())

    def _get(self) -> asyncio.AbstractEventLoop:
        with self._lock:
            if not self._loop:
                started: concurrent.futures.Future[asyncio.AbstractEventLoop] = concurrent.futures.Future()
                self._thread = new_thread("rustqueue-asyncio", asyncio.run, self._serve(started))
                self._thread.start()
                self._loop = started.result()
            return self._loop

    async def _serve(self, started: concurrent.futures.Future[asyncio.AbstractEventLoop]) -> None:
        started.set_result(asyncio.get_running_loop())
        await asyncio.wrap_future(self._closed)

    def _cancel_task(self, cancelled: threading.Event) -> None:
        if task := self._tasks.get(cancelled):
            task.cancel()
            # If the task was waiting for a thread, that one keeps running. Enough of them block every later job.
            if self._probed_at == math.inf:
                self._probed_at = time.monotonic()
                with contextlib.suppress(RuntimeError):  # The pool has been shut down.
                    task.get_loop().run_in_executor(None, self._end_probe)

    def _outlast_stuck_tasks(self, loop: asyncio.AbstractEventLoop) -> None:
        self._witness = force_exit_with_loop_if(lambda: bool(self._tasks) and loop.is_running())

    def _end_probe(self) -> None:
        self._probed_at = math.inf
