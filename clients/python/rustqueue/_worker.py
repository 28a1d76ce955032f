"""Moves jobs from the receiver to free slots, and shuts down in order."""

import contextlib
import os
import signal
import threading
import time
from collections.abc import Callable, Iterator, Sequence

from ._errors import Error
from ._intake import Intake
from ._leases import Leases
from ._receipts import GIVE_BACK
from ._receiver import Receiver
from ._settings import Settings
from ._slots import Held, Slots
from ._transport import Transport

TICK = 0.05
OUTCOME_BACKLOG = 1000  # With more unacknowledged outcomes than this and one for each slot, receiving pauses.
FLUSH_SECONDS = 5.0
CLEANUP_SECONDS = 1.0


class Worker:
    """Handles jobs until it's stopped. `Client.worker` and `Client.batch_worker` make one."""

    def __init__(self, transport: Transport, settings: Settings) -> None:
        self._settings = settings
        self._stop_requested = False  # A signal handler sets this, so it must not need a lock.
        self._stopping = threading.Event()
        self._failure: BaseException | None = None
        self._receiver = Receiver(transport, settings.topics, settings.channel, self._stopping)
        self._leases = Leases(transport, settings.channel)
        self._intake = Intake(settings.jobs_per_call)
        self._slots = Slots(settings, self._leases)
        self._receiving = threading.Thread(target=self._keep_receiving, name="rustqueue-receiver", daemon=True)

    def run(self) -> None:
        """Blocks until `stop()` is called or, on the main thread, until SIGTERM or SIGINT. A worker runs only once.

        Running handlers then get `grace` seconds. Those that need longer are cancelled, and their jobs go back to the
        queue without using an attempt. Reporting the last outcomes can take another five seconds.

        Raises:
            Error: The queue refused the worker at startup, or `concurrency` handlers are stuck. Let the process exit,
                because only a restart gets rid of stuck threads.
        """
        if self._receiving.ident is not None:
            raise RuntimeError("a worker runs only once, so make a new one")
        with _on_signals(self.stop):
            self._receiving.start()
            try:
                self._supervise_while(lambda: not self._stop_requested)
            finally:
                self._shut_down()
        if self._failure:
            raise self._failure

    def stop(self) -> None:
        """Asks `run()` to shut down, and returns at once. Any thread or handler may call it."""
        self._stop_requested = True

    def _fail(self, failure: BaseException) -> None:
        self._failure = self._failure or failure
        self.stop()

    def _supervise_while(self, condition: Callable[[], bool]) -> None:
        while condition():
            time.sleep(TICK)
            self._slots.supervise()
            if (stuck := self._slots.stuck) >= self._settings.concurrency:
                self._fail(Error(f"{stuck} handlers are stuck after their timeout, so this process needs a restart"))

    def _busy(self) -> bool:
        return self._receiving.is_alive() or self._slots.running > 0

    def _shut_down(self) -> None:
        self.stop()
        self._stopping.set()
        grace_end = time.monotonic() + self._settings.grace
        self._supervise_while(lambda: self._busy() and time.monotonic() < grace_end)

        flush_end = time.monotonic() + FLUSH_SECONDS
        self._slots.interrupt()
        self._slots.close(CLEANUP_SECONDS)
        self._receiving.join(flush_end - time.monotonic())
        self._leases.wait_for_reports(0, flush_end - time.monotonic())
        self._leases.close()

    def _keep_receiving(self) -> None:
        backlog = OUTCOME_BACKLOG + self._settings.concurrency * self._settings.jobs_per_call
        try:
            while not self._stop_requested:
                free = self._leases.wait_for_reports(backlog, TICK) and self._slots.wait_for_free(TICK)
                if free and not self._stop_requested:
                    deliveries = self._receiver.receive(self._intake.count(free))
                    self._start([(each, self._leases.hold(each)) for each in deliveries])
        except BaseException as error:
            self._fail(error)

    def _start(self, held: Sequence[Held]) -> None:
        free = self._slots.wait_for_free(None)
        groups, surplus = self._intake.split(held, free)
        for _, lease in surplus:
            self._leases.settle(lease, GIVE_BACK)
        for index, group in enumerate(groups):
            if index == 0 or index >= free:  # The groups in between start together with the first.
                self._slots.wait_for_free(None)
                self._leases.confirm_retried()
            self._slots.start(group)


@contextlib.contextmanager
def _on_signals(stop: Callable[[], None]) -> Iterator[None]:
    """Only the main thread can handle signals, so this does nothing on any other."""
    pid = os.getpid()

    def on_signal(number: int, _: object) -> None:
        if os.getpid() == pid:
            stop()
        else:  # A handler has forked, for example with multiprocessing, and its child must stay killable.
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)

    numbers = (signal.SIGINT, signal.SIGTERM) if threading.current_thread() is threading.main_thread() else ()
    previous = {number: signal.signal(number, on_signal) for number in numbers}
    try:
        yield
    finally:
        for number, handler in previous.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)
