"""What a handler receives."""

import json
import math
import threading
from dataclasses import dataclass, field
from typing import Any

from ._errors import Permanent


@dataclass(frozen=True, kw_only=True, slots=True)
class Job:
    """One delivery of a message. To call a handler in a unit test, make your own: `Job(body=b"{}")`.

    Attributes:
        id: The ID that the publish returned. A redriven job has a new one.
        topic: The Topic that the job came from.
        body: The bytes that were published.
        attempts: 1 for the first delivery.
        deadline: When the handler times out, on the clock of `time.monotonic()`.
        cancelled: Set when the handler should stop, because it has timed out, its lease is lost, or the worker is
            shutting down. A handler that stops early must raise an exception, since returning means success.
    """

    id: str = ""
    topic: str = ""
    body: bytes = field(repr=False)
    attempts: int = 1
    deadline: float = math.inf
    cancelled: threading.Event = field(default_factory=threading.Event, repr=False, compare=False)

    def json(self) -> Any:
        """Decodes the body. Raises `Permanent` if it isn't JSON, because no retry would change that."""
        try:
            return json.loads(self.body)
        except ValueError as error:
            raise Permanent(f"the body is not JSON: {error}") from error
