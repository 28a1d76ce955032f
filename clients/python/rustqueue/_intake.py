"""Decides how many jobs to ask for, and which of them to keep.

A job that has been delivered before runs alone, in case it's the bad one. If it kills the process, every job that the
worker holds loses an attempt, so the worker keeps only as many such jobs as it can start at once.

After giving jobs back, the worker asks for one job per slot until it has received as many again, and then for as
long as retries keep coming. Otherwise it would receive and give back a whole batch for each job that it runs.
"""

from collections.abc import Sequence

from ._settings import BATCH_LIMIT
from ._slots import Held


class Intake:
    def __init__(self, size: int) -> None:
        self._size = size
        self._owed = 0  # How many more jobs to receive before asking for whole batches again.

    def count(self, free: int) -> int:
        return min(free if self._owed else free * self._size, BATCH_LIMIT)

    def split(self, held: Sequence[Held], free: int) -> tuple[list[Sequence[Held]], list[Held]]:
        """Returns the jobs of each handler call in order, and the jobs to give back."""
        fresh = [(delivery, lease) for delivery, lease in held if not lease.retried]
        retried = [(delivery, lease) for delivery, lease in held if lease.retried]
        surplus = retried[free:]
        self._owed = max(self._owed - len(held), len(surplus), 1 if self._owed and retried else 0)
        batches = (fresh[start : start + self._size] for start in range(0, len(fresh), self._size))
        return [*([one] for one in retried[:free]), *batches], surplus
