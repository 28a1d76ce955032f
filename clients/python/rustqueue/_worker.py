"""The two ways to run a worker: blocking a thread, or as a task of the application's event loop."""

import asyncio
import concurrent.futures

from ._run import Run
from ._settings import Settings
from ._signals import on_signals
from ._threads import spawn
from ._transport import Transport


class _BaseWorker:
    def __init__(self, transport: Transport, settings: Settings) -> None:
        self._transport = transport
        self._settings = settings
        self._stop_requested = False
        self._run: Run | None = None

    @property
    def healthy(self) -> bool:
        """For a liveness probe. It's true during `run()`, unless the worker has failed or its slots are stuck.

        An outage of the queue doesn't change it, because a restart wouldn't help.
        """
        return self._run is not None and not self._run.is_over and self._run.failure is None

    def stop(self) -> None:
        """Asks `run()` to shut down, and returns at once. Any thread or handler may call it."""
        self._stop_requested = True
        if self._run:
            self._run.stop_requested = True

    def _begin(self, loop: asyncio.AbstractEventLoop | None) -> Run:
        if self._run:
            raise RuntimeError("a worker runs only once, so make a new one")
        self._run = Run(self._transport, self._settings, loop)
        if self._stop_requested:
            self.stop()
        return self._run


class Worker(_BaseWorker):
    """Handles jobs until it's stopped. `Client.worker` and `Client.batch_worker` make one."""

    def run(self) -> None:
        """Blocks until `stop()` is called or, on the main thread, until SIGTERM or SIGINT. A worker runs only once.

        Running handlers then get `grace` seconds. Those that need longer are cancelled, and their jobs go back to the
        queue without using an attempt. Reporting the last outcomes can take another five seconds.

        Raises:
            Error: The queue refused the worker at startup, or `concurrency` handlers are stuck. Let the process exit,
                because only a restart gets rid of stuck threads.
        """
        with on_signals(self.stop):
            self._begin(None).until_stopped()


class AsyncWorker(_BaseWorker):
    """Runs async handlers on your event loop. `AsyncClient.worker` and `AsyncClient.batch_worker` make one."""

    async def run(self) -> None:
        """Like `Worker.run`, but it handles no signals. To shut it down, cancel its task or call `stop()`."""
        ended: concurrent.futures.Future[None] = concurrent.futures.Future()
        spawn(_run_into, self._begin(asyncio.get_running_loop()), ended)
        result = asyncio.wrap_future(ended)
        try:
            await asyncio.shield(result)
        except asyncio.CancelledError:
            self.stop()
            await asyncio.shield(result)
            raise


def _run_into(run: Run, ended: concurrent.futures.Future[None]) -> None:
    try:
        run.until_stopped()
    except BaseException as error:
        ended.set_exception(error)
    else:
        ended.set_result(None)
