"""The requests that take receipts: finish, requeue, reject and extend."""

import json
from collections.abc import Sequence
from typing import NamedTuple

from ._errors import Error
from ._retry import Warnings
from ._settings import BATCH_LIMIT
from ._transport import DELAY_ADVICE, Request, Transport

FIREWALL_STATUSES = (403, 414, 431)
FIREWALL_LIMIT = 32  # This many receipts fit into the 2,048 bytes that common firewalls allow for a query.


class Action(NamedTuple):
    """What to do with a lease. Leases with equal actions can share a request."""

    verb: str
    error: str = ""
    delay_ms: int = 0
    keeps_attempt: bool = False
    pauses_key: bool = False


EXTEND = Action("extend")
FINISH = Action("finish")
GIVE_BACK = Action("requeue", keeps_attempt=True)


class Result(NamedTuple):
    ok: bool
    reason: str = ""  # Why the lease was already over.
    lease_ms: int = 0  # What remains after an extension.


class Receipts:
    """Sends the receipts of one Topic on one Broker."""

    def __init__(self, transport: Transport, topic: str, channel: str, warnings: Warnings) -> None:
        self._transport = transport
        self._warnings = warnings
        self._names = {"topic": topic, "channel": channel}
        self._limit = BATCH_LIMIT

    def send(self, action: Action, receipts: Sequence[str], timeout: float) -> list[Result]:
        """Returns results for as many of the receipts as fit in one request, in order."""
        receipts = receipts[: self._limit]
        query = self._names | {"receipts": ",".join(receipts)}
        if action.keeps_attempt:
            query["attempt"] = "false"
        if action.delay_ms:
            query["defer"] = str(action.delay_ms)
        if action.pauses_key:
            query["pause_key"] = "true"
        request = Request(f"/v1/{action.verb}", query, action.error.encode(errors="replace"))
        try:
            response = self._transport.send(request, timeout)
        except Error as error:
            if error.status in FIREWALL_STATUSES and not error.code.startswith("E_") and len(receipts) > FIREWALL_LIMIT:
                self._limit = FIREWALL_LIMIT
                return self.send(action, receipts, timeout)
            if error.status == 400 and action.pauses_key:  # An upgrade hasn't reached this Broker yet.
                return self.send(action._replace(pauses_key=False), receipts, timeout)
            raise
        if shortened_ms := response.headers["X-RustQueue-Defer-Shortened"]:
            topic = self._names["topic"]
            message = f"a retry delay in the Topic {topic} was shortened from {action.delay_ms} ms to {shortened_ms} ms"
            self._warnings.warn(f"shortened {topic}", f"{message}. {DELAY_ADVICE}")
        with self._transport.decoding():
            results = zip(receipts, json.loads(response.body)["results"], strict=True)
            return [Result(one["status"] == 200, one.get("reason", ""), one.get("lease_ms", 0)) for _, one in results]
