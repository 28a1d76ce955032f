"""Runs handlers on threads or on the event loop, and frees the slot of one that hangs.

The threads are daemons, so a hung handler can't keep the process alive.
"""

import contextvars
import inspect
import math
import queue
import threading
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from ._ahead import Ahead
from ._event_loop import EventLoop
from ._gate import Gate
from ._job import Job
from ._leases import Held, Lease, Leases
from ._outcomes import Outcome, after_error, after_return
from ._receipts import GIVE_BACK
from ._retry import log
from ._settings import NO_GENERATORS, Settings
from ._threads import new_thread, spawn

STUCK_SECONDS = 10  # How long a handler may ignore its timeout.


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
    def __init__(self, settings: Settings, leases: Leases, event_loop: EventLoop, gate: Gate, ahead: Ahead) -> None:
        self._settings = settings
        self._leases = leases
        self._event_loop = event_loop
        self._gate = gate
        self._ahead = ahead
        self._is_async = inspect.iscoroutinefunction(settings.handler)
        self._starting: queue.SimpleQueue[Call | None] = queue.SimpleQueue()
        self._changed = threading.Condition()  # Guards everything below.
        self._running: set[Call] = set()
        self._stuck: set[Call] = set()
        self.unfinished = 0  # Unlike the running calls, this includes stuck and interrupted ones, and async hooks.
        self._threads = 0
        self._interrupted = False

    @property
    def running(self) -> int:
        return len(self._running)

    @property
    def stuck(self) -> int:
        return len(self._stuck)

    @property
    def free(self) -> int:
        return self._settings.concurrency - len(self._running)

    def wait_until(self, holds: Callable[[], object], timeout: float) -> None:
        """Checks the condition whenever a slot becomes free, and after `wake`."""
        with self._changed:
            self._changed.wait_for(holds, timeout)

    def wake(self) -> None:
        with self._changed:
            self._changed.notify_all()

    def start_waiting(self, most: int, *, stopping: bool) -> list[Held]:
        """Starts up to `most` of the calls that wait for a slot, and returns the jobs that must go back."""
        with self._changed:
            overdue = self._ahead.take_overdue(time.monotonic())
            for _ in range(min(most, self.free, self._ahead.waiting)):
                self.start(self._ahead.take())
            return overdue + self._ahead.take_overdue(math.inf) if stopping else overdue

    def start(self, held: Sequence[Held], *, alone: bool = False) -> None:
        """Calls the handler in a free slot. For a job that runs alone, it also waits for the end.

        After `interrupt`, or while another job runs alone, it gives the jobs back instead.
        """
        with self._changed:
            call = self._make_call([(delivery, lease) for delivery, lease in held if self._leases.may_start(lease)])
            if self._interrupted or not call.jobs or not self._gate.enter(alone):
                self._give_back(call)
                return
            self._running.add(call)
            self._ahead.begin(call, time.monotonic())
            self.unfinished += 1
            if self._is_async:
                self._event_loop.start(self._await(call, None))
            else:
                self._start_on_thread(call)
            if alone:
                self._changed.wait_for(lambda: call not in self._running)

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
            for call in list(self._running):
                log.warning("shutting down, so giving back job %s", ", ".join(job.id for job in call.jobs))
                self._event_loop.cancel(call.cancelled)
                self._give_back(call)
                self._free_slot(call)
            for _ in range(self._threads):
                self._starting.put(None)

    def wait_for_cleanup(self, timeout: float) -> None:
        with self._changed:
            self._changed.wait_for(lambda: self.unfinished == len(self._stuck), timeout)

    def _make_call(self, held: Sequence[Held]) -> Call:
        deadline = time.monotonic() + self._settings.timeout
        cancelled = threading.Event()
        jobs = [
            Job(
                id=one.id,
                topic=one.topic,
                body=one.body,
                key=one.key,
                traceparent=one.traceparent,
                published_at=datetime.fromtimestamp(one.timestamp_ms / 1000, UTC),
                attempts=one.attempts,
                last_attempt=one.last_attempt,
                deadline=deadline,
                cancelled=cancelled,
            )
            for one, _ in held
        ]
        return Call(jobs, [lease for _, lease in held], deadline, cancelled)

    def _start_on_thread(self, call: Call) -> None:
        self._starting.put(call)
        if self._threads < len(self._running) + len(self._stuck):
            self._threads += 1
            new_thread("rustqueue-handler", self._serve).start()

    def _serve(self) -> None:
        while call := self._starting.get():
            contextvars.Context().run(self._invoke, call)  # A job must not see the tenant or the trace of the last one.
            del call  # An idle thread shouldn't keep the bodies alive.

    def _call_handler(self, call: Call) -> object:
        if self._interrupted:
            return None  # Its jobs have already been given back.
        return self._settings.handler(list(call.jobs) if self._settings.batch_size else call.jobs[0])

    # These two keep an exception only within its except clause. In a variable, it would form a cycle with its
    # traceback, which keeps the handler's locals alive until the garbage collector runs.

    def _invoke(self, call: Call) -> None:
        try:
            result = self._call_handler(call)
            if inspect.isawaitable(result):
                self._event_loop.start(self._await(call, result))
                return
        except BaseException as error:  # Even sys.exit() fails only this job.
            self._end(call, None, error)
        else:
            self._end(call, result, None)

    async def _await(self, call: Call, awaitable: Awaitable[object] | None) -> None:
        try:
            with self._event_loop.cancellable(call.cancelled):
                result = self._call_handler(call) if awaitable is None else await awaitable
                while inspect.iscoroutine(result):  # An async handler may return a call that it didn't await.
                    result = await result
        except BaseException as error:  # A SystemExit that left the task would stop the whole loop.
            self._end(call, None, error)
        else:
            self._end(call, result, None)

    def _end(self, call: Call, result: object, error: BaseException | None) -> None:
        # Logging and the hook shouldn't hold the lock, or happen once nobody needs the result.
        outcomes = self._judge(call, result, error) if call in self._running and not call.lost else []
        self._report_failures(call, outcomes)
        with self._changed:
            if call in self._running:
                self._settle(call, outcomes)
                self._free_slot(call)
                self._start_next()
            self._stuck.discard(call)
            self.unfinished -= 1
            self._changed.notify_all()

    def _start_next(self) -> None:
        """Starts a job that was received ahead, because the slot would stand idle until the receiving thread wakes."""
        if time.monotonic() <= self._ahead.due < math.inf and not self._leases.has_unconfirmed:
            self.start(self._ahead.take())

    def _judge(self, call: Call, result: object, error: BaseException | None) -> list[Outcome]:
        backoff = self._settings.backoff
        if time.monotonic() >= call.deadline:
            # A handler that obeys its cancellation returns without having done its work.
            error = TimeoutError("the handler returned too late") if error is None else error
            return after_error(call.jobs, error, backoff, self._settings.timeout)
        if inspect.isgenerator(result) or inspect.isasyncgen(result):
            error = TypeError(NO_GENERATORS)
        if error is not None:
            return after_error(call.jobs, error, backoff)
        return after_return(call.jobs, result if self._settings.batch_size else None, backoff)

    def _report_failures(self, call: Call, outcomes: Sequence[Outcome]) -> None:
        if not (on_error := self._settings.on_error):
            return
        for job, (_, error) in zip(call.jobs, outcomes, strict=False):
            try:
                if error is not None and inspect.isawaitable(pending := on_error(job, error)):
                    self._count_unfinished(1)
                    self._event_loop.start(self._await_hook(job, pending))
            except BaseException:
                log.exception("on_error failed for job %s", job.id)

    async def _await_hook(self, job: Job, pending: Awaitable[object]) -> None:
        try:
            await pending
        except BaseException:
            log.exception("on_error failed for job %s", job.id)
        self._count_unfinished(-1)

    def _count_unfinished(self, change: int) -> None:
        with self._changed:
            self.unfinished += change
            self._changed.notify_all()

    def _abandon(self, call: Call) -> None:
        with self._changed:
            if call not in self._running:
                return
            outcomes = self._judge(call, None, TimeoutError("the handler is stuck, and ignores its cancellation"))
            self._settle(call, outcomes)
            self._free_slot(call)
            self._stuck.add(call)
        spawn(self._report_failures, call, outcomes)  # The hook may be what hangs.

    def _free_slot(self, call: Call) -> None:
        self._ahead.end(call, time.monotonic())
        self._running.remove(call)
        self._gate.leave()
        self._changed.notify_all()

    def _give_back(self, call: Call) -> None:
        self._settle(call, [Outcome(GIVE_BACK)] * len(call.leases))

    def _settle(self, call: Call, outcomes: Sequence[Outcome]) -> None:
        for lease, outcome in zip(call.leases, outcomes, strict=False):
            self._leases.settle(lease, outcome.action)
