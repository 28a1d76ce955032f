"""The requests that take receipts: finish, requeue, reject and extend."""

import json
from collections.abc import Sequence
from typing import NamedTuple

from ._errors import Error
from ._retry import Fallback
from ._settings import BATCH_LIMIT
from ._transport import Response, Transport


class Action(NamedTuple):
    """What to do with a lease. Leases with equal actions can share a request."""

    verb: str
    error: str = ""
    delay_ms: int = 0
    keeps_attempt: bool = False


EXTEND = Action("extend")
FINISH = Action("finish")
GIVE_BACK = Action("requeue", keeps_attempt=True)


class Result(NamedTuple):
    ok: bool
    reason: str = ""  # Why the lease was already over.
    lease_ms: int = 0  # What remains after an extension.


class Receipts:
    """Sends the receipts of one Topic on one Broker."""

    def __init__(self, transport: Transport, topic: str, channel: str) -> None:
        self._transport = transport
        self._names = {"topic": topic, "channel": channel}
        self._fallback = Fallback()

    @property
    def limit(self) -> int:
        """How many receipts fit in one request."""
        return 1 if self._fallback.active else BATCH_LIMIT

    def send(self, action: Action, receipts: Sequence[str], timeout: float) -> list[Result]:
        """Returns results for as many of the receipts as the server takes at once, in order."""
        if not self._fallback.active and (len(receipts) > 1 or action.keeps_attempt):
            try:
                return self._send_batch(action, receipts[:BATCH_LIMIT], timeout)
            except Error as error:
                if not self._fallback.activate_for(error):
                    raise
        return [self._send_single(action, receipts[0], timeout)]

    def _send_batch(self, action: Action, receipts: Sequence[str], timeout: float) -> list[Result]:
        query = {"receipts": ",".join(receipts)}
        if action.keeps_attempt:
            query["attempt"] = "false"
        response = self._post(action, query, timeout)
        with self._transport.decoding():
            results = zip(receipts, json.loads(response.body)["results"], strict=True)
            return [Result(one["status"] == 200, one.get("reason", ""), one.get("lease_ms", 0)) for _, one in results]

    def _send_single(self, action: Action, receipt: str, timeout: float) -> Result:
        """Uses only what 0.15.0 understands, where giving a job back is an ordinary requeue."""
        response = self._post(action, {"receipt": receipt}, timeout)
        with self._transport.decoding():
            if response.status == 410:
                return Result(ok=False, reason=dict(json.loads(response.body)).get("reason", ""))
            return Result(ok=True, lease_ms=int(response.body) if action == EXTEND else 0)

    def _post(self, action: Action, query: dict[str, str], timeout: float) -> Response:
        if action.delay_ms:
            query = query | {"defer": str(action.delay_ms)}
        body = action.error.encode(errors="replace")
        return self._transport.post(f"/v1/{action.verb}", self._names | query, body, timeout=timeout)
