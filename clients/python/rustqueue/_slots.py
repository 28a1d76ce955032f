"""Runs handlers on threads, and replaces a thread whose handler hangs.

The threads are daemons, so a hung handler can't keep the process alive.
"""

import inspect
import queue
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass

from . import _outcomes
from ._event_loop import EventLoop
from ._job import Job
from ._leases import Lease, Leases
from ._receipts import GIVE_BACK, Action
from ._receiver import Delivery
from ._retry import log
from ._settings import NO_GENERATORS, Settings

STUCK_SECONDS = 10  # How long a handler may ignore its timeout.

Held = tuple[Delivery, Lease]


@dataclass(eq=False, slots=True)
class Call:
    """One call of the handler. Whoever removes it from the running calls settles its leases."""

    jobs: list[Job]
    leases: list[Lease]
    deadline: float
    cancelled: threading.Event

    @property
    def lost(self) -> bool:
        return all(lease.lost for lease in self.leases)


class Slots:
    def __init__(self, settings: Settings, leases: Leases) -> None:
        self._settings = settings
        self._leases = leases
        self._event_loop = EventLoop()
        self._starting: queue.SimpleQueue[Call | None] = queue.SimpleQueue()
        self._changed = threading.Condition()  # Guards everything below.
        self._running: set[Call] = set()
        self._stuck: set[Call] = set()
        self._threads = 0  # Those of stuck handlers don't count.
        self._interrupted = False

    @property
    def running(self) -> int:
        return len(self._running)

    @property
    def stuck(self) -> int:
        return len(self._stuck)

    def wait_for_free(self, timeout: float | None) -> int:
        """Returns the number of free slots, which is 0 if none became free in time."""
        with self._changed:
            return self._changed.wait_for(self._free, timeout)

    def start(self, held: Sequence[Held]) -> None:
        """Waits for a free slot, and calls the handler in it. After `interrupt`, it gives the jobs back instead."""
        with self._changed:
            self._changed.wait_for(self._free)
            call = self._make_call([(delivery, lease) for delivery, lease in held if not lease.lost])
            if self._interrupted or not call.jobs:
                self._give_back(call)
                return
            self._running.add(call)
            self._starting.put(call)
            if self._threads < len(self._running):
                self._threads += 1
                threading.Thread(target=self._serve, name="rustqueue-handler", daemon=True).start()

    def supervise(self) -> None:
        """Cancels handlers that have timed out or lost their leases, and abandons those that then don't end."""
        now = time.monotonic()
        with self._changed:
            calls = list(self._running)
        for call in calls:
            if not call.cancelled.is_set() and (now >= call.deadline or call.lost):
                self._event_loop.cancel(call.cancelled)
            elif now >= call.deadline + STUCK_SECONDS:
                self._abandon(call)

    def interrupt(self) -> None:
        """Cancels every handler, and gives its jobs back."""
        with self._changed:
            self._interrupted = True
            for call in self._running:
                log.warning("shutting down, so giving back job %s", ", ".join(job.id for job in call.jobs))
                self._event_loop.cancel(call.cancelled)
                self._give_back(call)
            self._running.clear()
            for _ in range(self._threads):
                self._starting.put(None)
            self._changed.notify_all()

    def close(self, timeout: float) -> None:
        """Gives interrupted handlers a moment to clean up."""
        with self._changed:
            self._changed.wait_for(lambda: not self._threads, timeout)
        self._event_loop.close()

    def _free(self) -> int:
        return self._settings.concurrency - len(self._running)

    def _make_call(self, held: Sequence[Held]) -> Call:
        deadline = time.monotonic() + self._settings.timeout
        cancelled = threading.Event()
        jobs = [
            Job(
                id=one.id,
                topic=one.topic,
                body=one.body,
                attempts=one.attempts,
                deadline=deadline,
                cancelled=cancelled,
            )
            for one, _ in held
        ]
        return Call(jobs, [lease for _, lease in held], deadline, cancelled)

    def _serve(self) -> None:
        while call := self._starting.get():
            result, error = self._invoke(call)
            # Judging logs the failure, which shouldn't hold the lock, or happen once nobody needs the result.
            needed = call in self._running and not call.lost and not self._interrupted
            outcomes = self._judge(call, result, error) if needed else []
            with self._changed:
                if call in self._stuck:
                    self._stuck.remove(call)
                    return  # Another thread has taken this one's place.
                if call in self._running:
                    self._settle(call, outcomes)
                    self._running.remove(call)
                    self._changed.notify_all()
            del call, result, error  # An idle thread shouldn't keep the bodies alive.
        with self._changed:
            self._threads -= 1
            self._changed.notify_all()

    def _invoke(self, call: Call) -> tuple[object, BaseException | None]:
        if self._interrupted:
            return None, None  # Its jobs have already been given back.
        try:
            result = self._settings.handler(list(call.jobs) if self._settings.batch_size else call.jobs[0])
            if inspect.isawaitable(result):
                result = self._event_loop.run(result, call.cancelled)
            while inspect.iscoroutine(result):  # An async handler returned a call that it didn't await.
                result = self._event_loop.run(result, call.cancelled)
            if inspect.isgenerator(result) or inspect.isasyncgen(result):
                raise TypeError(NO_GENERATORS)
        except BaseException as error:  # Even sys.exit() fails only this job.
            return None, error
        return result, None

    def _judge(self, call: Call, result: object, error: BaseException | None) -> list[Action]:
        prefix = f"timed out after {self._settings.timeout:g} s: " if time.monotonic() >= call.deadline else ""
        if error is not None:
            return _outcomes.after_error(call.jobs, error, prefix)
        return _outcomes.after_return(call.jobs, result if self._settings.batch_size else None, prefix)

    def _abandon(self, call: Call) -> None:
        with self._changed:
            if call not in self._running:
                return
            error = TimeoutError("the handler is stuck, and ignores its cancellation")
            self._settle(call, self._judge(call, None, error))
            self._running.remove(call)
            self._stuck.add(call)
            self._threads -= 1
            self._changed.notify_all()

    def _give_back(self, call: Call) -> None:
        self._settle(call, [GIVE_BACK] * len(call.leases))

    def _settle(self, call: Call, outcomes: Sequence[Action]) -> None:
        for lease, outcome in zip(call.leases, outcomes, strict=False):
            self._leases.settle(lease, outcome)
