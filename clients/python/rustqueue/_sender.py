"""Sends a client's requests and retries them. Publishes that would have to wait anyway share a request.

Each Topic has a lane for plain jobs, one for those whose order matters, one for those with unique IDs, one for those
with only a trace context, and one for calls that go alone. A caller that finds its lane free sends its own request. The
others wait in the lane, and a thread sends as many of them as fit. A key is in one open request at most, so its jobs
are stored in the order of their calls. A replacement claims its unique ID in the same way.

Once a try may have stored its jobs, all later ones repeat it exactly, so that the Topic's home can recognise them.
"""

import asyncio
import collections
import contextlib
import copy
import itertools
import math
import os
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from . import _requests
from ._errors import Error
from ._requests import NO_ATTRIBUTES, REQUEST_BYTES, Encoded
from ._retry import Backoff, Warnings
from ._threads import spawn
from ._transport import TIMEOUT_ADVICE, Request, Response, Transport, Tries

OPEN_SECONDS = 0.1  # An older request no longer makes publishes wait.
MOST_REQUESTS = 32  # This bounds the memory and the threads of a lane.
# With this many requests in all lanes together, each lane still gets its own few. So stuck Topics can't starve another.
CROWDED_REQUESTS = 256
OWN_REQUESTS = 2
# A new Topic has no Channel until a worker's receive reaches its Broker, so E_UNROUTED is retried for this long.
UNROUTED_SECONDS = 5.0


@dataclass(eq=False, slots=True)
class Call[T]:
    """One caller's wait for a response. With a `job`, it's a publish that may share its request."""

    topic: str
    request: Callable[[], Request]
    decode: Callable[[Response], T]
    job: Encoded | None = None
    keys: frozenset[bytes] = frozenset()

    keeps_keys: bool = False  # They stay claimed after its response.
    has_flown: bool = False
    deadline: float = field(init=False)
    lane: Lane = field(init=False)
    flight: Flight | None = None
    signal: threading.Lock | None = None  # A thread waits on this, and a task on the future.
    future: asyncio.Future[None] | None = None
    done: bool = False
    result: T = field(init=False)
    error: Exception | None = None

    def __post_init__(self) -> None:
        if not isinstance(self.topic, str):
            raise TypeError(f"the Topic must be a string, not {self.topic!r}")


@dataclass(eq=False, slots=True)
class Flight:
    """A request with all its tries."""

    calls: dict[Call[Any], None]  # Those who still wait for it.
    began: float
    keys: set[bytes]  # It frees them when it ends.
    tries: Tries = field(default_factory=Tries)
    request: Request | None = None
    members: Sequence[Call[Any]] = ()  # The calls that `request` was made for.


@dataclass(eq=False, slots=True)
class Lane:
    key: tuple[str, str]
    all_flights: set[Flight]  # Those of the other lanes too.
    waiting: collections.OrderedDict[Call[Any], None] = field(default_factory=collections.OrderedDict)
    waiting_bytes: int = 0
    flights: list[Flight] = field(default_factory=list)  # The oldest comes first.
    claimed: set[bytes] = field(default_factory=set)  # The keys that are on their way.
    standby: threading.Condition | None = None  # A thread waits on this to send the next request.
    is_called: bool = False  # That thread is about to look. Many callers can arrive before it gets the GIL.
    error: Error | None = None  # That of the latest try.

    def pause(self, first: Call[Any] | None = None) -> float:
        """For how many seconds the next request has to wait, unless another one ends. It would begin with `first`.

        Two can be open, but the second mustn't be much smaller than the first, because each costs an fsync.
        """
        first = first or next(iter(self.waiting))
        if len(self.flights) >= MOST_REQUESTS or not self.claimed.isdisjoint(first.keys):
            return math.inf
        if len(self.flights) >= OWN_REQUESTS and len(self.all_flights) >= CROWDED_REQUESTS:
            return OPEN_SECONDS
        if not self.flights or not first.job or self.waiting_bytes >= REQUEST_BYTES:
            return 0
        allowed = 1 if len(self.flights[-1].calls) > len(self.waiting) + 1 else 2
        return self.flights[-allowed].began + OPEN_SECONDS - time.monotonic() if len(self.flights) >= allowed else 0

    def add(self, call: Call[Any]) -> None:
        self.waiting[call] = None
        self.waiting_bytes += call.job.framed_bytes if call.job else 0

    def remove(self, call: Call[Any]) -> None:
        del self.waiting[call]
        self.waiting_bytes -= call.job.framed_bytes if call.job else 0

    def take(self) -> list[Call[Any]]:
        sharing = itertools.takewhile(lambda call: call.job and self.claimed.isdisjoint(call.keys), self.waiting)
        count = _requests.how_many_fit(call.job for call in sharing if call.job) or 1
        calls = list(itertools.islice(self.waiting, count))
        for call in calls:
            self.remove(call)
        return calls

    def open(self, calls: Sequence[Call[Any]]) -> Flight:
        flight = Flight(dict.fromkeys(calls), time.monotonic(), set())
        self.flights.append(flight)
        self.all_flights.add(flight)
        for call in calls:
            call.flight, call.has_flown = flight, True
            if call.keys:
                self.claimed |= call.keys
                if not call.keeps_keys:
                    flight.keys |= call.keys
        return flight


class Sender:
    def __init__(self, transport: Transport, timeout: float) -> None:
        self.pid = os.getpid()
        self._transport = transport
        self._timeout = timeout
        self._warnings = Warnings()
        self._lock = threading.Lock()  # Guards the lanes, their flights and their calls.
        self._lanes: dict[tuple[str, str], Lane] = {}
        self._flights: set[Flight] = set()

    def wait[T](self, call: Call[T]) -> T:
        call.deadline = time.monotonic() + self._timeout
        with self._lock:
            lane = self._enter(call)
            if lane.waiting or lane.pause(call) > 0:
                call.signal = threading.Lock()
                call.signal.acquire()
                lane.add(call)
                self._tend(lane)
            else:
                lane.open([call])
            own_flight = call.flight
        try:
            if own_flight:
                self._fly(lane, own_flight)
            elif call.signal:
                call.signal.acquire(timeout=self._timeout)
        finally:
            self._leave(call)
        return _outcome(call)

    async def wait_async[T](self, call: Call[T]) -> T:
        call.deadline = time.monotonic() + self._timeout
        loop = asyncio.get_running_loop()
        call.future = loop.create_future()
        timer = loop.call_later(self._timeout, _resolve, [call.future])
        with self._lock:
            self._enter(call).add(call)
            self._tend(call.lane)
        try:
            await call.future
        finally:
            timer.cancel()
            self._leave(call)
        return _outcome(call)

    @contextlib.contextmanager
    def keeping_keys(self, calls: Sequence[Call[Any]]) -> Iterator[None]:
        """No later publish of the first call's keys is sent until the block ends."""
        first = calls[0] if len(calls) > 1 and calls[0].keys else None
        if first:
            first.keeps_keys = True
        try:
            yield
        finally:
            if first:
                self._free_keys(first)

    def _free_keys(self, call: Call[Any]) -> None:
        with self._lock:
            if call.has_flown:
                call.lane.claimed -= call.keys
                self._tend(call.lane)

    def _enter(self, call: Call[Any]) -> Lane:
        key = (call.topic, _kind_of(call))
        call.lane = self._lanes.get(key) or self._lanes.setdefault(key, Lane(key, self._flights))
        return call.lane

    def _leave(self, call: Call[Any]) -> None:
        """A caller that has no response yet is left out of all further tries, unless they must repeat one."""
        if call.done:  # Many callers wake at once, and would all queue for the lock.
            return
        with self._lock:
            if call.flight:
                del call.flight.calls[call]
                if not call.flight.calls:
                    call.flight.tries.abort()
            elif call in call.lane.waiting:
                call.lane.remove(call)
                self._tend(call.lane)
            else:
                return
            silence = f'the Topic "{call.topic}" got no response from {self._transport.url} in time. {TIMEOUT_ADVICE}'
            call.error, call.flight = call.lane.error or Error(silence, retryable=True), None

    def _tend(self, lane: Lane) -> None:
        if lane.standby:
            if not lane.is_called and (not lane.waiting or lane.pause() <= 0):
                lane.is_called = True
                lane.standby.notify()
        elif lane.waiting:
            standby = threading.Condition(self._lock)
            spawn(self._stand_by, lane, standby)
            lane.standby, lane.is_called = standby, True
        elif not lane.flights and not lane.claimed:
            del self._lanes[lane.key]

    def _stand_by(self, lane: Lane, standby: threading.Condition) -> None:
        with standby:
            while lane.waiting and (pause := lane.pause()) > 0:
                lane.is_called = False
                standby.wait(min(pause, OPEN_SECONDS))
            lane.standby = None
            flight = lane.open(lane.take()) if lane.waiting else None
            self._tend(lane)
        if flight:
            self._fly(lane, flight)

    def _fly(self, lane: Lane, flight: Flight) -> None:
        backoff = Backoff()
        try:
            while pause := self._try(lane, flight, backoff):
                time.sleep(pause)
        finally:
            with self._lock:
                lane.flights.remove(flight)
                self._flights.remove(flight)
                lane.claimed -= flight.keys
                self._tend(lane)

    def _try(self, lane: Lane, flight: Flight, backoff: Backoff) -> float:
        """Returns the pause before the next try, or 0 if there is none."""
        with self._lock:
            calls = list(flight.calls)
        try:
            if calls:
                self._exchange(lane, flight, calls)
        except Exception as error:
            return self._after_failure(lane, flight, calls, error, backoff)
        return 0

    def _exchange(self, lane: Lane, flight: Flight, calls: list[Call[Any]]) -> None:
        if not flight.request or (len(calls) < len(flight.members) and not flight.tries.in_doubt):
            flight.request, flight.members = _request_for(calls), calls
        timeout = max(max(call.deadline for call in calls) - time.monotonic(), 0.001)
        response = self._transport.send(flight.request, timeout, flight.tries)
        jobs = [call.job for call in flight.members if call.job]
        with self._transport.decoding():
            results = _requests.ids(response, jobs) if jobs else [calls[0].decode(response)]
        lane.error = None
        for call, result in zip(flight.members, results, strict=True):
            call.result = result
        self._complete(flight, calls, None)

    def _after_failure(
        self, lane: Lane, flight: Flight, calls: list[Call[Any]], error: Exception, backoff: Backoff
    ) -> float:
        if not isinstance(error, Error):  # A mistake in the arguments, such as a name that isn't valid Unicode.
            self._complete(flight, calls, error)
            return 0
        unrouted = error.code == "E_UNROUTED" and time.monotonic() < flight.began + UNROUTED_SECONDS
        if error.retryable or unrouted:
            pause = backoff.next_pause()
            expired = [call for call in calls if call.deadline <= time.monotonic() + pause]
            # The deadline cuts the last try short, so the one before it knows the cause.
            self._complete(flight, expired, error if error.status else lane.error or error)
            if not flight.calls:
                return 0
            lane.error = error
            if not unrouted:
                self._warnings.retrying(lane.key[1], error)
            return pause
        if len(flight.members) > 1 and error.status:
            self._send_singly(flight)  # The refusal may be the fault of one job.
        else:
            self._complete(flight, calls, error)
        return 0

    def _send_singly(self, flight: Flight) -> None:
        """They go before the calls that wait, which may have the same keys."""
        with self._lock:
            for call in reversed(flight.calls):
                call.job, call.flight = None, None
                self._enter(call).add(call)
                call.lane.waiting.move_to_end(call, last=False)
                self._tend(call.lane)
            flight.calls.clear()

    def _complete(self, flight: Flight, calls: Sequence[Call[Any]], error: Exception | None) -> None:
        futures = collections.defaultdict(list)
        with self._lock:
            for call in calls:
                if call.flight is not flight:
                    continue  # Its caller has left.
                del flight.calls[call]
                call.error, call.flight, call.done = error, None, True
                if call.signal:
                    call.signal.release()
                elif call.future:
                    futures[call.future.get_loop()].append(call.future)
        for loop, of_loop in futures.items():
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(_resolve, of_loop)


def _kind_of(call: Call[Any]) -> str:
    if call.keys:
        return "keyed"
    if not call.job:
        return "alone"
    if call.job.unique_id:
        return "unique"
    return "plain" if call.job.attributes == NO_ATTRIBUTES else "attributes"


def _request_for(calls: Sequence[Call[Any]]) -> Request:
    if len(calls) == 1:
        return calls[0].request()
    return _requests.publish(calls[0].topic, [call.job for call in calls if call.job])._replace(shared=True)


def _resolve(futures: Sequence[asyncio.Future[None]]) -> None:
    for future in futures:
        if not future.done():
            future.set_result(None)


def _outcome[T](call: Call[T]) -> T:
    if call.error:
        raise copy.copy(call.error) from call.error.__cause__  # Each caller needs a traceback of its own.
    return call.result
