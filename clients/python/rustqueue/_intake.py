"""Decides how many jobs to ask for, and which of them to keep.

A job that has been delivered before gets a handler call of its own, in case it's the bad one. If it kills the process,
every job that the worker holds loses an attempt, so the worker keeps only as many such jobs as it can start at once.
Beside a job that the Broker has marked to run alone, it keeps none.

After giving jobs back, the worker asks for one job per slot until it has received as many again, and then for as
long as retries keep coming. Otherwise it would receive and give back a whole batch for each job that it runs.
"""

import itertools
from collections.abc import Sequence

from ._leases import Held
from ._settings import BATCH_LIMIT


class Intake:
    def __init__(self, size: int) -> None:
        self._size = size
        self._owed = 0  # How many more jobs to receive before asking for whole batches again.
        self._ran_alone = False  # Such jobs come in groups, because they have crashed together.

    def count(self, free: int) -> int:
        return 1 if self._ran_alone else min(free if self._owed else free * self._size, BATCH_LIMIT)

    def split(self, held: Sequence[Held], free: int) -> tuple[list[Sequence[Held]], list[Held]]:
        """Returns the jobs of each handler call in order, and the jobs to give back."""
        alone = next((one for one in held if one[0].run_alone), None)
        self._ran_alone = alone is not None
        if alone:
            return [[alone]], [one for one in held if one is not alone]
        retried = [(delivery, lease) for delivery, lease in held if lease.retried]
        surplus = retried[free:]
        self._owed = max(self._owed - len(held), len(surplus), 1 if self._owed and retried else 0)
        groups: list[Sequence[Held]] = [[one] for one in retried[:free]]
        for _, of_topic in itertools.groupby(held, lambda one: one[0].topic):
            fresh = [one for one in of_topic if not one[1].retried]
            groups += (fresh[start : start + self._size] for start in range(0, len(fresh), self._size))
        return groups, surplus
