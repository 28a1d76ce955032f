"""One run of a worker: moves jobs from the receiver to free slots, and shuts down in order."""

import asyncio
import threading
import time
from collections.abc import Callable, Sequence

from ._ahead import Ahead, Arrival
from ._errors import Error
from ._event_loop import EventLoop
from ._exit import force_exit_if
from ._gate import process_gate
from ._intake import Intake
from ._leases import CONFIRM_SECONDS, Held, Leases
from ._receipts import GIVE_BACK
from ._receiver import Receiver
from ._settings import Settings
from ._slots import STUCK_SECONDS, Slots
from ._threads import new_thread, spawn
from ._transport import Transport

TICK = 0.05
OUTCOME_BACKLOG = 1000  # With more unacknowledged outcomes than this and one for each slot, receiving pauses.
FLUSH_SECONDS = 5.0
CLEANUP_SECONDS = 1.0
ALONE_WAIT_SECONDS = 30.0  # How long a job that should run alone waits for the running handlers.


class Run:
    def __init__(self, transport: Transport, settings: Settings, loop: asyncio.AbstractEventLoop | None) -> None:
        self.stop_requested = False  # A signal handler sets this, so it must not need a lock.
        self.is_over = False
        self.failure: BaseException | None = None
        self._settings = settings
        self._stopping = threading.Event()
        self._gate = process_gate()
        self._event_loop = EventLoop(loop)
        self._receiver = Receiver(transport, settings.topics, settings.channel, self._stopping)
        self._leases = Leases(transport, settings.channel, self._fail)
        self._intake = Intake(settings.jobs_per_call)
        self._ahead = Ahead(settings.concurrency, settings.jobs_per_call)
        self._is_receiving_ahead = False
        self._arrival: Arrival | None = None  # The result of that receive.
        self._slots = Slots(settings, self._leases, self._event_loop, self._gate, self._ahead)
        self._receiving = new_thread("rustqueue-receiver", self._keep_receiving)

    def until_stopped(self) -> None:
        self._receiving.start()
        try:
            self._supervise_while(lambda: not self.stop_requested)
        finally:
            self._shut_down()
            self.is_over = True
        if self.failure:
            raise self.failure

    def _fail(self, failure: BaseException) -> None:
        self.failure = self.failure or failure
        self.stop_requested = True

    def _supervise_while(self, condition: Callable[[], bool]) -> None:
        while condition():
            time.sleep(TICK)
            self._slots.supervise()
            if self.failure:
                continue
            if (stuck := self._slots.stuck) >= self._settings.concurrency:
                self._fail(Error(f"{stuck} handlers are stuck after their timeout, so this process needs a restart"))
            elif self._event_loop.pool_blocked_for() > self._settings.timeout + STUCK_SECONDS:
                self._event_loop.replace_pool()
                self._fail(
                    Error("handlers are stuck in every thread of asyncio's pool, so this process needs a restart")
                )

    def _busy(self) -> bool:
        return self._receiving.is_alive() or self._slots.running > 0

    def _has_leftovers(self) -> bool:
        return self._slots.unfinished > 0 or self._event_loop.is_busy()

    def _shut_down(self) -> None:
        self.stop_requested = True
        self._stopping.set()
        grace_end = time.monotonic() + self._settings.grace
        self._supervise_while(lambda: self._busy() and time.monotonic() < grace_end)

        flush_end = time.monotonic() + FLUSH_SECONDS
        self._slots.interrupt()
        self._slots.wait_for_cleanup(CLEANUP_SECONDS)
        self._event_loop.close(CLEANUP_SECONDS)
        self._receiving.join(flush_end - time.monotonic())
        self._leases.wait_for_reports(0, flush_end - time.monotonic())
        self._leases.close()
        if self._has_leftovers():
            force_exit_if(self._has_leftovers)

    def _keep_receiving(self) -> None:
        try:
            while not self.stop_requested or self._is_receiving_ahead or self._ahead.waiting:
                if arrival := self._arrival:
                    self._arrival, self._is_receiving_ahead = None, False
                    self._keep(arrival)
                    del arrival  # An idle worker shouldn't keep the bodies alive.
                self._start_waiting()
                self._receive_or_wait()
        except BaseException as error:
            self._fail(error)

    def _receive_or_wait(self) -> None:
        may_ask = not (self._is_receiving_ahead or self.stop_requested)
        free, waiting, now = self._slots.free, self._ahead.waiting, time.monotonic()
        if may_ask and (count := self._ahead.count(free, now)) and self._wait_for_room(0):
            self._is_receiving_ahead = True
            spawn(self._receive_ahead, count)
        elif may_ask and free and not waiting:
            if self._wait_for_room(TICK) and not self.stop_requested:
                free = self._slots.free
                self._keep(self._receive(self._intake.count(free), free, ahead=False))
        else:
            timeout = min(TICK, self._ahead.due - now)
            self._slots.wait_until(lambda: self._has_work(may_ask, bool(waiting)), timeout)

    def _has_work(self, may_ask: bool, had_waiting: bool) -> bool:
        if self._arrival or ((had_waiting or may_ask) and self._slots.free) or (had_waiting and self.stop_requested):
            return True
        return may_ask and self._ahead.count(0, time.monotonic()) > 0 and self._wait_for_room(0)

    def _wait_for_room(self, timeout: float) -> bool:
        backlog = OUTCOME_BACKLOG + self._settings.concurrency * self._settings.jobs_per_call
        return self._leases.wait_for_reports(backlog, timeout) and self._gate.wait_until_open(timeout)

    def _receive(self, count: int, free: int, *, ahead: bool) -> Arrival:
        deliveries, supply = self._receiver.receive(count, free, ahead)
        return Arrival([(each, self._leases.hold(each, ahead)) for each in deliveries], supply, ahead, time.monotonic())

    def _receive_ahead(self, count: int) -> None:
        """Runs on another thread, so that the waiting jobs can start or go back meanwhile."""
        try:
            self._arrival = self._receive(count, 0, ahead=True)
        except BaseException as error:
            self._fail(error)
            self._is_receiving_ahead = False
        self._slots.wake()

    def _keep(self, arrival: Arrival) -> None:
        free = self._slots.free
        held, unwanted = self._ahead.admit(arrival, free)
        groups, surplus = self._intake.split(held, free)
        self._give_back([*unwanted, *surplus])
        if groups and groups[0][0][0].run_alone:
            self._run_alone(groups[0][0])
        else:
            self._ahead.add(groups, arrival)

    def _start_waiting(self) -> None:
        if free := min(self._slots.free, self._ahead.waiting):
            self._leases.confirm_retried(self._ahead.due - time.monotonic())
        self._give_back(self._slots.start_waiting(free, stopping=self.stop_requested))

    def _give_back(self, held: Sequence[Held]) -> None:
        for _, lease in held:
            self._leases.settle(lease, GIVE_BACK)

    def _run_alone(self, held: Held) -> None:
        """The job may kill the process, and then no other job should lose an attempt."""
        with self._gate.closing() as is_ours:
            end = time.monotonic() + ALONE_WAIT_SECONDS
            while is_ours and not (self._gate.wait_until_empty(TICK) or self.stop_requested or time.monotonic() > end):
                pass
            if not is_ours or self.stop_requested:
                self._leases.settle(held[1], GIVE_BACK)
                return
            self._leases.wait_for_reports(0, CONFIRM_SECONDS)
            self._slots.start([held], alone=True)
            self._leases.confirm_retried()
