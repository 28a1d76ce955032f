"""What the clients of life.py wrote down, and what follows from it. Times are seconds of the monotonic clock."""
import bisect, math
from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

Span = tuple[float, float]
STEPS = 10  # Periods overlap, so that no stall is halved by a boundary.


class Publish(NamedTuple):
    scheduled: float
    answered: float
    serial: int
    topic: str
    delayed: bool
    answer: str

    @classmethod
    def parse(cls, line: str) -> "Publish":
        serial, topic, scheduled, answered, delay, answer = line.split(" ", 5)
        return cls(float(scheduled), float(answered), int(serial), topic, float(delay) > 0, answer)

    @property
    def latency_ms(self) -> float:
        return (self.answered - self.scheduled) * 1e3 if self.answer == "OK" else math.inf


class Period(NamedTuple):
    start: float
    p50_ms: float
    p99_ms: float


def percentiles(values: Iterable[float], *shares: float) -> list[float]:
    ranked = sorted(values)
    return [ranked[min(len(ranked) - 1, int(len(ranked) * share))] if ranked else math.nan for share in shares]


def apart_from(restarts: Sequence[Span], whole: Span) -> list[Span]:
    starts, ends = [whole[0], *(end for _, end in restarts)], [*(min(start, whole[1]) for start, _ in restarts), whole[1]]
    return [(start, end) for start, end in zip(starts, ends) if start < end]


def within(publishes: Sequence[Publish], span: Span) -> Sequence[Publish]:
    """`publishes` are sorted."""
    first, last = (bisect.bisect_left(publishes, moment, key=lambda publish: publish.scheduled) for moment in span)
    return publishes[first:last]


def periods(publishes: Sequence[Publish], span: Span, seconds: float) -> list[Period]:
    """They cover the whole span, and none reaches beyond it."""
    last, step = max(span[0], span[1] - seconds), seconds / STEPS
    starts = [*(span[0] + n * step for n in range(math.ceil((last - span[0]) / step))), last]
    return [Period(start, *percentiles((publish.latency_ms for publish in some), 0.5, 0.99))
            for start in starts if (some := within(publishes, (start, min(start + seconds, span[1]))))]


class Account:
    """The acknowledged messages that one Channel of some Topics is still owed."""

    def __init__(self, publishes: Sequence[Publish], topics: Collection[str]) -> None:
        self.sent = {publish.serial: publish for publish in publishes if publish.topic in topics}
        self.owed = {serial for serial, publish in self.sent.items() if publish.answer == "OK"}
        self.finished: dict[int, float] = {}
        self.repeated = 0

    def note(self, line: str) -> None:
        number, topic, moment = line.split()
        serial = int(number)
        if serial not in self.sent or self.sent[serial].topic != topic:
            raise AssertionError(f"{topic} delivered message {serial}, which was not published to it")
        self.repeated += serial in self.finished
        self.finished.setdefault(serial, float(moment))
        self.owed.discard(serial)

    def deliveries(self) -> list[Span]:
        """From the scheduled publish to the handler, for messages that were neither deferred nor requeued."""
        return [(self.sent[serial].scheduled, moment) for serial, moment in self.finished.items() if not self.sent[serial].delayed]
