"""Renews each job's lease until the Broker has acknowledged the job's outcome.

Every Topic on every Broker has a lane with threads of its own, so a silent Broker doesn't delay the others.
"""

import math
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from ._errors import Error
from ._receipts import EXTEND, GIVE_BACK, Action, Receipts, Result
from ._receiver import Delivery
from ._retry import Backoff, Warnings, log
from ._settings import BATCH_LIMIT
from ._threads import spawn
from ._transport import Transport

RENEWAL_TICK = 0.1
RENEWAL_RETRY = 1.0
SHORTEST_TIMEOUT = 1.0
LONGEST_TIMEOUT = 7.0
REPORT_SECONDS = 15 * 60  # How long an outcome is retried.
CONFIRM_SECONDS = 5.0
REPORTERS_PER_LANE = 8
CAP_ADVICE = "For longer jobs, raise the Topic's max_lease_seconds or the Broker's queue.max_message_timeout_ms"
TTL_OR_CAP = f"Either the Topic's TTL ends then, or the longest lease does. {CAP_ADVICE}"


@dataclass(eq=False, slots=True)
class Lease:
    id: str
    receipt: str
    seconds: float
    lane: Lane
    renew_at: float
    ends_at: float  # unless a renewal arrives
    retried: bool  # The job has been delivered before.
    ahead: bool  # It was received before it had a slot.
    capped: bool = False
    doubted: bool = False  # It may be gone, until a renewal succeeds.
    lost: bool = False
    outcome: Action | None = None
    give_up_at: float = 0.0


Held = tuple[Delivery, Lease]


@dataclass(eq=False)
class Lane:
    receipts: Receipts
    held: set[Lease] = field(default_factory=set)
    running: dict[str, Lease] = field(default_factory=dict)  # Those without an outcome, by their job's ID.
    unsent: dict[Action, list[Lease]] = field(default_factory=dict)  # The oldest outcome comes first.
    renewing: bool = False
    reporters: int = 0


class Leases:
    def __init__(self, transport: Transport, channel: str, fail: Callable[[BaseException], None]) -> None:
        self._transport = transport
        self._fail = fail
        self._channel = channel
        self._warnings = Warnings()
        self._closed = threading.Event()
        self._changed = threading.Condition()  # Guards the lanes, their leases and the fields below.
        self._lanes: dict[tuple[str, str], Lane] = {}
        self._unreported = 0
        self._unconfirmed: set[Lease] = set()  # The retried jobs among the unreported.

    @property
    def has_unconfirmed(self) -> bool:
        """Whether `confirm_retried` would have to wait."""
        return bool(self._unconfirmed)

    def hold(self, delivery: Delivery, ahead: bool) -> Lease:
        """Starts renewing a job's lease."""
        key = (delivery.topic, delivery.id[:4])  # An ID starts with the number of its Broker.
        seconds = delivery.lease_ms / 1000
        with self._changed:
            if key not in self._lanes:
                self._lanes[key] = Lane(Receipts(self._transport, delivery.topic, self._channel, self._warnings))
            lane = self._lanes[key]
            now, retried = time.monotonic(), delivery.attempts > 1
            lease = Lease(
                delivery.id, delivery.receipt, seconds, lane, now + seconds / 3, now + seconds, retried, ahead
            )
            if older := lane.running.get(delivery.id):
                self._note_loss(older, Result(ok=False, reason="redelivered"))
            lane.held.add(lease)
            lane.running[lease.id] = lease
            if not lane.renewing:
                lane.renewing = True
                spawn(self._guard, self._keep_renewing, lane)
        return lease

    def may_start(self, lease: Lease) -> bool:
        """Gives the job back if its lease may be gone, because another worker may have run it and its successors."""
        if time.monotonic() < lease.ends_at and not lease.doubted:
            return not lease.lost
        self.settle(lease, GIVE_BACK)
        return False

    def settle(self, lease: Lease, outcome: Action) -> None:
        """Queues a job's outcome, and returns at once."""
        with self._changed:
            if lease.lost:
                return
            del lease.lane.running[lease.id]
            lease.outcome = outcome
            lease.give_up_at = time.monotonic() + REPORT_SECONDS
            lease.lane.unsent.setdefault(outcome, []).append(lease)
            self._unreported += 1
            if lease.retried:
                self._unconfirmed.add(lease)
            if not lease.lane.reporters:
                self._add_reporter(lease.lane)

    def wait_for_reports(self, backlog: int, timeout: float) -> bool:
        """Waits until at most `backlog` outcomes are unacknowledged, and returns whether that happened in time."""
        with self._changed:
            return self._changed.wait_for(lambda: self._unreported <= backlog, timeout)

    def confirm_retried(self, timeout: float = math.inf) -> None:
        """Waits until the outcomes of retried jobs are acknowledged, so that a crash can't cost them another attempt.

        An outcome gets only one full wait, so a silent Broker can't stall the worker.
        """
        with self._changed:
            self._changed.wait_for(lambda: not self._unconfirmed, min(timeout, CONFIRM_SECONDS))
            if timeout >= CONFIRM_SECONDS:
                self._unconfirmed.clear()

    def close(self) -> None:
        self._closed.set()
        if self._unreported:
            log.warning("stopping with %d unreported outcomes, so those jobs may run again", self._unreported)

    def _guard(self, loop: Callable[[Lane], None], lane: Lane) -> None:
        try:
            loop(lane)
        except BaseException as error:  # A worker that lacks one of these threads would run every job twice.
            self._fail(error)

    def _keep_renewing(self, lane: Lane) -> None:
        while not self._closed.wait(RENEWAL_TICK):
            with self._changed:
                if not lane.held:
                    lane.renewing = False
                    return
                next_tick = time.monotonic() + RENEWAL_TICK
                due = [lease for lease in lane.held if lease.renew_at < next_tick]
            while due:
                due = self._renew(lane, due)

    def _renew(self, lane: Lane, due: list[Lease]) -> list[Lease]:
        """Sends one request, and returns the leases that need another."""
        sent_at = time.monotonic()
        try:
            results = _send(lane, EXTEND, due)
        except Error as error:
            # The handlers keep running, because a lease survives a planned restart of its Broker.
            self._warnings.retrying("extend", error)
            for lease in due:
                lease.renew_at, lease.doubted = sent_at + min(RENEWAL_RETRY, lease.seconds / 3), True
            return []
        for lease, result in zip(due, results, strict=False):
            if result.ok:
                _note_extension(lease, sent_at, result.lease_ms / 1000)
            else:
                self._note_loss(lease, result)
        return due[len(results) :]

    def _note_loss(self, lease: Lease, result: Result) -> None:
        with self._changed:
            lease.lane.held.discard(lease)
            if lease.outcome:
                return  # Our own report may have ended the lease, and its response will tell.
            if lease.lost:
                return
            lease.lost = True
            del lease.lane.running[lease.id]
        log.warning("job %s lost its lease, so its handler is cancelled: %s", lease.id, _explain(result))

    def _add_reporter(self, lane: Lane) -> None:
        lane.reporters += 1
        spawn(self._guard, self._keep_reporting, lane)

    def _keep_reporting(self, lane: Lane) -> None:
        backoff = Backoff()
        while taken := self._take_unsent(lane):
            outcome, leases = taken
            try:
                results = _send(lane, outcome, leases)
            except Error as error:
                self._warnings.retrying(outcome.verb, error)
                self._confirm_leases(lane)
                self._closed.wait(backoff.next_pause())
                results = []
            else:
                backoff.reset()
            for lease, result in zip(leases, results, strict=False):
                # "answered" means that an earlier try arrived, and only its response was lost.
                if not result.ok and result.reason != "answered":
                    log.warning("job %s lost its lease before its %s: %s", lease.id, outcome.verb, _explain(result))
            self._end_report(lane, outcome, done=leases[: len(results)], left=leases[len(results) :])

    def _confirm_leases(self, lane: Lane) -> None:
        """The Broker may have crashed, and a job that is waiting to start mustn't rely on its lease."""
        with self._changed:
            for lease in lane.running.values():
                if not lease.doubted:
                    lease.renew_at, lease.doubted = time.monotonic(), lease.ahead

    def _take_unsent(self, lane: Lane) -> tuple[Action, list[Lease]] | None:
        """Takes as many leases with the oldest outcome as fit in a request. Returning None ends the reporter."""
        with self._changed:
            if not lane.unsent or self._closed.is_set():
                lane.reporters -= 1
                return None
            outcome = next(iter(lane.unsent))
            leases = lane.unsent.pop(outcome)
            if len(leases) > BATCH_LIMIT:
                lane.unsent[outcome] = leases[BATCH_LIMIT:]
            if lane.unsent and lane.reporters < REPORTERS_PER_LANE:
                self._add_reporter(lane)
            return outcome, leases[:BATCH_LIMIT]

    def _end_report(self, lane: Lane, outcome: Action, done: list[Lease], left: list[Lease]) -> None:
        now = time.monotonic()
        overdue = [lease for lease in left if lease.give_up_at <= now]
        again = [lease for lease in left if lease.give_up_at > now]
        if overdue:
            log.warning("giving up on %d outcomes after 15 minutes, so those jobs may run again", len(overdue))
        with self._changed:
            if again:
                lane.unsent[outcome] = again + lane.unsent.get(outcome, [])
            lane.held.difference_update(done, overdue)
            self._unconfirmed.difference_update(done, overdue)
            self._unreported -= len(done) + len(overdue)
            self._changed.notify_all()


def _send(lane: Lane, action: Action, leases: Sequence[Lease]) -> list[Result]:
    # A request that hangs must leave time for another before the lease ends. But a TTL can leave a lease only
    # milliseconds, and that must not fail the others in the request.
    timeout = max(SHORTEST_TIMEOUT, min(LONGEST_TIMEOUT, min(lease.seconds for lease in leases) / 3))
    return lane.receipts.send(action, [lease.receipt for lease in leases], timeout)


def _note_extension(lease: Lease, sent_at: float, remaining: float) -> None:
    lease.renew_at = sent_at + min(lease.seconds / 3, remaining)
    lease.ends_at, lease.doubted = sent_at + remaining, False
    if remaining < 0.9 * lease.seconds and not lease.capped and not lease.outcome:
        lease.capped = True
        log.warning("the lease of job %s ends in %.1f s and cannot be extended. %s", lease.id, remaining, TTL_OR_CAP)


def _explain(result: Result) -> str:
    explanations = {
        "expired": "expired (it was not renewed in time, so the job may run again)",
        "limit": f"limit (it reached the longest lease, so the job may run again). {CAP_ADVICE}",
        "removed": "removed (the job was cancelled, its TTL has ended, or its Channel was emptied or rewound)",
        "redelivered": "redelivered (it has arrived again, for example after its Broker's crash)",
    }
    return explanations.get(result.reason, f"{result.reason or 'unknown'} (the job may run again)")
