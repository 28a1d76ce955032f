"""Runs `async def` handlers, all on one event loop, so that they can share clients and connection pools."""

import asyncio
import concurrent.futures
import threading
from collections.abc import Awaitable


class EventLoop:
    """Its thread starts with the first handler that needs it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._loop: concurrent.futures.Future[asyncio.AbstractEventLoop] | None = None
        self._closed: concurrent.futures.Future[None] = concurrent.futures.Future()
        self._tasks: dict[threading.Event, asyncio.Task[object] | None] = {}  # Only the loop's thread uses this.

    def run(self, awaitable: Awaitable[object], cancelled: threading.Event) -> object:
        """Blocks until the awaitable has ended, and returns its result or raises its exception."""
        result, error = asyncio.run_coroutine_threadsafe(self._guard(awaitable, cancelled), self._start()).result()
        if error is not None:
            raise error
        return result

    def cancel(self, cancelled: threading.Event) -> None:
        """Sets the event, and cancels the task that was started with it, if there is one."""
        cancelled.set()
        if self._loop:
            self._loop.result().call_soon_threadsafe(self._cancel_task, cancelled)

    def close(self) -> None:
        self._closed.set_result(None)

    def _start(self) -> asyncio.AbstractEventLoop:
        with self._lock:
            if not self._loop:
                self._loop = concurrent.futures.Future()
                serve = self._serve(self._loop)
                threading.Thread(target=asyncio.run, args=(serve,), name="rustqueue-asyncio", daemon=True).start()
        return self._loop.result()

    async def _serve(self, started: concurrent.futures.Future[asyncio.AbstractEventLoop]) -> None:
        started.set_result(asyncio.get_running_loop())
        await asyncio.wrap_future(self._closed)

    async def _guard(
        self, awaitable: Awaitable[object], cancelled: threading.Event
    ) -> tuple[object, BaseException | None]:
        """Returns exceptions as values, because a SystemExit that left the task would stop the whole loop."""
        self._tasks[cancelled] = asyncio.current_task()
        if cancelled.is_set():
            self._cancel_task(cancelled)
        try:
            return await awaitable, None
        except BaseException as error:
            return None, error
        finally:
            del self._tasks[cancelled]

    def _cancel_task(self, cancelled: threading.Event) -> None:
        if task := self._tasks.get(cancelled):
            task.cancel()
