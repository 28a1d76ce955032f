"""Ends a process that can't exit because of a hung handler.

Our own threads are daemons, but at exit Python waits for those of every ThreadPoolExecutor. A handler that hangs in
one, or in `asyncio.to_thread`, would leave a process that neither works nor ends. So would one that ignores its
cancellation on the application's loop, because `asyncio.run` waits for every task.
"""

import asyncio
import concurrent.futures
import contextlib
import os
import sys
import threading
import time
from collections.abc import Callable

from ._retry import log
from ._threads import spawn

PATIENCE_SECONDS = 5.0


def force_exit_if(is_stuck: Callable[[], bool]) -> None:
    """Does nothing until Python has begun to exit, so the program's own cleanup runs first."""
    threading.Thread(target=_watch, args=(is_stuck,), name="rustqueue-exit", daemon=True).start()


def force_exit_with_loop_if(is_stuck: Callable[[], bool]) -> asyncio.Task[bool]:
    """Call it on the loop, and keep the result. It does nothing until `asyncio.run` cancels the last tasks."""
    witness = asyncio.create_task(asyncio.Event().wait())
    if threading.current_thread() is threading.main_thread():
        witness.add_done_callback(lambda _: spawn(_exit_if, is_stuck))
    return witness


def _watch(is_stuck: Callable[[], bool]) -> None:
    # `atexit` runs only after that wait, but the idle thread of a pool ends as soon as it begins.
    pool = concurrent.futures.ThreadPoolExecutor(1)
    with contextlib.suppress(RuntimeError):  # It has begun already.
        pool.submit(threading.current_thread).result().join()
    _exit_if(is_stuck)


def _exit_if(is_stuck: Callable[[], bool]) -> None:
    time.sleep(PATIENCE_SECONDS)
    if is_stuck():
        log.error("a stuck handler keeps this process from exiting, so ending it now")
        for stream in sys.stdout, sys.stderr:
            with contextlib.suppress(Exception):
                stream.flush()
        os._exit(1)
