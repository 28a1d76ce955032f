"""Holds the jobs that wait for a slot, and decides when to receive more than the free slots can take.

With quick handlers, a worker that asks only for its free slots spends its time on round trips. So while the Broker has
a backlog and permits it, the worker also asks for the jobs that it expects to start within HORIZON, and asks again when
a quarter of them have started. They go back if one has waited for PATIENCE, because another worker may be idle.

It reads no clock. Handlers' threads use it too, so calls begin, end and are taken only under the lock of Slots.
"""

import math
from collections import deque
from collections.abc import Sequence
from typing import NamedTuple

from ._leases import Held
from ._receiver import Supply
from ._settings import BATCH_LIMIT

HORIZON = 0.01
PATIENCE = 0.1
AHEAD_BYTES = 256 << 10
SMOOTHING = 8  # The pace is a moving average over about this many calls.
PAUSE = 50  # How many ordinary receives follow a setback. They should reach every Broker.


class Arrival(NamedTuple):
    """The result of one receive."""

    held: Sequence[Held]
    supply: Supply
    ahead: bool  # It asked for more than the free slots.
    at: float


class Ahead:
    def __init__(self, concurrency: int, size: int) -> None:
        self._concurrency = concurrency
        self._size = size
        self._waiting: deque[tuple[Sequence[Held], float]] = deque()  # Each call's jobs, and when they go back.
        self._began: dict[object, float] = {}  # Of the running calls.
        self._pace = PATIENCE  # The seconds that a call takes. Handlers count as slow until they prove otherwise.
        self._ended_at = -math.inf
        self._moving = 0  # The slots that no slow call has blocked.
        self._most = 0  # The jobs that the last response lets us ask for.
        self._pause = 0

    @property
    def waiting(self) -> int:
        """How many calls wait for a slot."""
        return len(self._waiting)

    @property
    def due(self) -> float:
        try:
            return self._waiting[0][1]
        except IndexError:  # A handler's thread can take the last call at any moment.
            return math.inf

    def begin(self, call: object, now: float) -> None:
        self._began[call] = now

    def end(self, call: object, now: float) -> None:
        self._pace += (now - self._began.pop(call) - self._pace) / SMOOTHING
        self._ended_at = now

    def count(self, free: int, now: float) -> int:
        """Returns how many jobs to ask for, or 0 if the worker should ask only for its free slots."""
        if self._pause or self._pace >= HORIZON or now - self._ended_at > PATIENCE:
            return 0
        calls = min(int(self._moving * HORIZON / max(self._pace, 1e-6)), self._most // self._size)
        spare = self._spare(free)
        count = min(spare + calls * self._size, BATCH_LIMIT)
        return count if count > spare and self.waiting <= calls * 3 // 4 else 0

    def admit(self, arrival: Arrival, free: int) -> tuple[Sequence[Held], Sequence[Held]]:
        """Returns the jobs to keep, and those to give back at once."""
        held, supply, ahead, now = arrival
        retried = [one for one in held if one[0].attempts > 1]
        self._pause = PAUSE if retried or supply.forbids_ahead else max(self._pause - 1, 0)
        largest = max((len(delivery.body) for delivery, _ in held), default=0)
        # The other half of the backlog is for other workers.
        self._most = min(supply.backlog // 2, AHEAD_BYTES // max(largest, 1), BATCH_LIMIT)
        if self._most:
            self._moving = self._concurrency - sum(now - began > HORIZON for began in self._began.copy().values())
        if not ahead:
            return held, []
        # A retried job may have few attempts left, so it mustn't wait beside one that could kill the process.
        fresh = [one for one in held if one[0].attempts <= 1]
        room = self._spare(free) if supply.forbids_ahead else len(fresh)
        return fresh[:room], retried + fresh[room:]

    def add(self, groups: Sequence[Sequence[Held]], arrival: Arrival) -> None:
        due = arrival.at + PATIENCE if arrival.ahead else math.inf
        self._waiting += ((group, due) for group in groups)

    def take(self) -> Sequence[Held]:
        return self._waiting.popleft()[0]

    def take_overdue(self, now: float) -> list[Held]:
        """Once one job is overdue, those behind it would be soon. At a shutdown, pass infinity."""
        if now <= self.due:
            return []
        self._pause = PAUSE
        return [one for _ in range(self.waiting) for one in self.take()]

    def _spare(self, free: int) -> int:
        """How many more jobs could start at once."""
        return max(free - self.waiting, 0) * self._size
