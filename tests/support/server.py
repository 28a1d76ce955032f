"""What the Broker, discovery, the proxy and nsqd have in common: ports that outlast a restart, and NSQ's HTTP routes."""
import copy, re, ssl, urllib.parse, weakref
from collections.abc import Iterable
from typing import Any, Self

from tests.support.client import Nsq
from tests.support.ports import free_port, reachable, release
from tests.support.program import Program
from tests.support.waiting import ANSWER_SECONDS, need
from tests.support.web import Headers, answers, exchange, get


class Server(Program):
    token = ""  # post() presents it
    https_context: ssl.SSLContext | None = None  # With one, request() speaks TLS.

    def listen_at(self, host: str = "127.0.0.1", ports: tuple[int, int] | None = None) -> None:
        """A subclass calls this before it starts the process. `address` is that of HTTP, by which the tools name a server."""
        self.host = host
        self.tcp, self.http = ports or (free_port(), free_port())
        self.tcp_address, self.address = f"{host}:{self.tcp}", f"{host}:{self.http}"
        if not ports:
            weakref.finalize(self, release, self.tcp, self.http)

    def over_tls(self, ca_file: str, port: int = 0) -> Self:
        """The same server for clients that speak HTTPS, on its HTTP port or on another one."""
        view = copy.copy(self)
        view.http = port or self.http
        view.address, view.https_context = f"{self.host}:{view.http}", ssl.create_default_context(cafile=ca_file)
        return view

    def wait_listening(self) -> Self:
        """A Broker listens while it still recovers, so most tests want wait_ready()."""
        return self.wait_until("listens on both ports", lambda: answers(self.address) and reachable(self.tcp, self.host))

    def wait_ready(self) -> Self:
        return self.wait_listening()

    def wait_healthy(self) -> Self:
        return self.wait_until("is healthy", lambda: answers(self.address, "/v1/health"))

    def connect(self) -> Nsq:
        return Nsq(self.tcp, host=self.host)

    def request(self, method: str, path: str, body: Any = None, headers: Headers | None = None,
                timeout: float = ANSWER_SECONDS) -> tuple[int, bytes]:
        return exchange(self.address, method, path, body, headers, timeout, self.https_context)[:2]

    def get(self, path: str) -> tuple[int, bytes]:
        return self.request("GET", path)

    def post(self, path: str, body: Any = b"", headers: Headers | None = None, want: int | None = 200) -> tuple[int, bytes]:
        """The answer must have the status `want`, unless that is None."""
        credentials = {"Authorization": "Bearer " + self.token} if self.token else {}
        status, answer = self.request("POST", path, body, {**credentials, **(headers or {})})
        need(want in (None, status), f"POST {path}: {status} {answer[:200]!r}")
        return status, answer

    def create(self, topic: str, *channels: str) -> None:
        self.post("/topic/create?" + urllib.parse.urlencode({"topic": topic}))
        for channel in channels:
            self.post("/channel/create?" + urllib.parse.urlencode({"topic": topic, "channel": channel}))

    def publish(self, topic: str, bodies: Iterable[str]) -> None:
        _, answer = self.post("/mpub?topic=" + topic, "\n".join(bodies).encode())
        need(answer == b"OK", f"/mpub: {answer!r}")

    def nsq_stats(self, topic: str) -> dict[str, Any] | None:
        """The Topic's row of NSQ's /stats, with its Channels by name."""
        for row in get(self.address, "/stats?format=json&topic=" + topic)["topics"]:
            if row["topic_name"] == topic:
                return dict(row, channels={channel["channel_name"]: channel for channel in row["channels"]})
        return None

    def metric(self, series: str) -> float:
        return metric_at(self.address, series)


class QueueServer(Server):
    """A server with a data directory."""

    def wait_ready(self) -> Self:
        """Until it has recovered its directory. It may still refuse publishes, for example on a full disk."""
        def has_recovered() -> bool:
            try:
                return b'"recovering"' not in self.get("/v1/health")[1]  # nsqd has no such route, and listens only afterwards.
            except OSError:
                return False
        return self.wait_listening().wait_until("recovers its directory", has_recovered)


def metric_at(address: str, series: str) -> float:
    found = re.search(rf"^{re.escape(series)} (\S+)$", get(address, "/metrics").decode(), re.M)
    if not found:
        raise AssertionError(f"{address} exports no {series}")
    return float(found[1])
