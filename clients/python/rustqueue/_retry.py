"""What every retry loop needs: growing pauses, and warnings that don't flood the log."""

import logging
import math
import random
import time

from ._errors import Error

log = logging.getLogger("rustqueue")

FIRST_PAUSE = 0.1
LONGEST_PAUSE = 5.0
WARNING_INTERVAL = 60.0


class Backoff:
    """Pauses that double. They are jittered, so that workers don't all come back at once after an outage."""

    def __init__(self) -> None:
        self._ceiling = FIRST_PAUSE

    def next_pause(self) -> float:
        pause = random.uniform(self._ceiling / 2, self._ceiling)
        self._ceiling = min(2 * self._ceiling, LONGEST_PAUSE)
        return pause

    def reset(self) -> None:
        self._ceiling = FIRST_PAUSE


class Warnings:
    """Logs each kind of warning at most once a minute."""

    def __init__(self) -> None:
        self._quiet_until: dict[str, float] = {}

    def warn(self, kind: str, message: str) -> None:
        now = time.monotonic()
        if now >= self._quiet_until.get(kind, -math.inf):
            self._quiet_until[kind] = now + WARNING_INTERVAL
            log.warning("%s", message)

    def retrying(self, action: str, error: Error) -> None:
        self.warn(f"{action} {error.status}", f"{error} (retrying)")
