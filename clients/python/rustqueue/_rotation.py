"""Decides which Topics to ask next.

A round asks each Topic in order without waiting, and ends at the first that has jobs. If none has, it waits on the most
urgent one. Every tenth round starts at one of the later Topics, so that none of them starves.

An empty Topic takes the proxy 10 ms, so a long round asks more and more Topics at once. The empty ones are then skipped
for as long as the round took, which leaves a busy Topic at least half of the time.
"""

import time
from collections.abc import Sequence

WAIT_MS = 1000  # A receive is never interrupted, so an idle worker takes this long to stop.
SHORTEST_SKIP = 0.1
LONGEST_SKIP = 1.0
FAIR_ROUND = 10
WIDENING = 4  # A turn asks one Topic for each this many that the round has found empty.


class Rotation:
    def __init__(self, topics: Sequence[str]) -> None:
        self._topics = list(topics)
        self._skip_until = dict.fromkeys(topics, 0.0)
        self._rounds = 0
        self._unasked: list[str] | None = None  # Of the current round.
        self._empty: list[str] = []
        self._began = 0.0

    def next_turn(self, most: int) -> tuple[list[str], int]:
        """Returns up to `most` Topics, and how many milliseconds to wait on them."""
        if self._unasked is None:
            self._unasked, self._began = self._start_round(), time.monotonic()
        if not self._unasked:
            self._end_round()
            return self._topics[:1], WAIT_MS
        width = max(1, min(len(self._empty) // WIDENING, most))
        topics, self._unasked = self._unasked[:width], self._unasked[width:]
        return topics, 0

    @property
    def first_is_next(self) -> bool:
        """Whether the next round starts at the most urgent Topic."""
        return len(self._topics) == 1 or (self._rounds + 1) % FAIR_ROUND != 0

    def turn_ahead(self) -> tuple[list[str], int]:
        """A round of only the most urgent Topic. It doesn't wait, because new jobs should go to an idle worker."""
        self._rounds += 1
        return self._topics[:1], 0

    def record(self, empty: Sequence[str], had_jobs: bool) -> None:
        self._empty += empty
        if self._unasked is None:
            self._began = time.monotonic()  # The wait was no part of a round.
        if had_jobs or self._unasked is None:
            self._end_round()

    def _start_round(self) -> list[str]:
        later_topics = len(self._topics) - 1
        if not later_topics:
            return []
        self._rounds += 1
        first = 1 + self._rounds // FAIR_ROUND % later_topics if self._rounds % FAIR_ROUND == 0 else 0
        now = time.monotonic()
        return [topic for topic in self._topics[first:] + self._topics[:first] if self._skip_until[topic] <= now]

    def _end_round(self) -> None:
        now = time.monotonic()
        self._skip_until |= dict.fromkeys(self._empty, now + min(max(now - self._began, SHORTEST_SKIP), LONGEST_SKIP))
        self._unasked, self._empty = None, []
