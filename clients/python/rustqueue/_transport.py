"""Sends HTTP requests. Every failure becomes an Error that says what to check."""

import contextlib
import functools
import http.client
import json
import os
import re
import socket
import ssl
import threading
import urllib.parse
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from ._connections import Connections
from ._errors import Error

VERSION = "0.18.0"
URL_ADVICE = (
    "Check that the URL names the HTTP port of a running proxy or Broker, or for https:// the proxy's HTTPS port"
)
TIMEOUT_ADVICE = (
    "The proxy may be waiting for a Broker, or the URL may be unreachable. "
    "Run rustqueuectl doctor to find out. The request may still have succeeded"
)
DELAY_ADVICE = "For longer delays, raise the Topic's max_defer_seconds"
SIZE_ADVICE = "Raise the size limit of what is in front of the queue, such as nginx's client_max_body_size"
# The server sends these codes without an explanation.
ADVICE = {
    "INVALID_TOPIC": "A name has 1 to 64 letters, digits, '.', '_' or '-'",
    "INVALID_DEFER": DELAY_ADVICE,
    "BAD_MESSAGE": "A body must not be empty, or exceed the Broker's queue.max_message_bytes",
    "MSG_EMPTY": "A body must not be empty",
    "MSG_TOO_BIG": "A body must not exceed the Broker's queue.max_message_bytes",
}
AGE_ADVICE = "The server is too old for unique IDs. Upgrade the Brokers and the proxy to 0.18.0 or later"
FAILED_PATH = "/v1/dead-letters/"
FAILED_AGE_ADVICE = "Failed jobs need Brokers and a proxy of 0.18.0 or later"
# After any other 5xx, the request may have had its effect.
UNTOUCHED = {"E_NO_BROKER", "E_DRAINING", "E_CONNECTION_LIMIT", "E_AUTH_UNAVAILABLE"}
CLOSED = (ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError)


class Request(NamedTuple):
    path: str
    query: Mapping[str, str | int]
    body: bytes = b""
    method: str = "POST"
    shared: bool = False  # Any of its callers may cancel, so it must wait for a Broker here, and not in the proxy.
    id: str = ""  # That of a publish. It lets the Topic's home recognise a retry.

    def failed(self) -> str:
        return f'{self.path.rpartition("/")[2]} failed for the Topic "{self.query["topic"]}"'


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes


class Tries:
    """Follows one request through all its tries."""

    def __init__(self) -> None:
        self.in_doubt = 0  # How many were sent, and not clearly refused.
        self._lock = threading.Lock()
        self._socket: socket.socket | None = None
        self._is_aborted = False

    def abort(self) -> None:
        """Ends the request from another thread, so that the proxy doesn't store it once a Broker is back."""
        with self._lock, contextlib.suppress(OSError):
            self._is_aborted = True
            if self._socket:
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)  # SSLSocket's own method isn't thread-safe.

    def watch(self, used: socket.socket | None) -> None:
        with self._lock:
            self._socket = used
            if self._is_aborted:
                raise OSError("nobody waits for the response")


class Transport:
    """Safe to share between threads, and to keep using after a fork."""

    def __init__(self, url: str, token: str, ca_file: str, name: str) -> None:
        parts = _parse_url(url)
        if not (token.isascii() and token.isprintable()):
            raise ValueError("the token must be one line of ASCII text")
        if ca_file and parts.scheme != "https" and parts.hostname not in {"localhost", "127.0.0.1", "::1"}:
            raise ValueError(
                f"a CA file is set, but {url} is clear text. Use an https URL, or unset ca_file and RUSTQUEUE_CA_FILE"
            )
        self.url = url.rstrip("/")
        self._prefix = parts.path.rstrip("/")
        self._connections = Connections(parts, ca_file)
        self._authorization = {"Authorization": f"Bearer {token}"} if token else {}
        self._name = name

    def send(self, request: Request, timeout: float, tries: Tries | None = None) -> Response:
        """Raises Error unless the status is 200 or 204. `timeout` limits how long the server may be silent."""
        tries = tries or Tries()
        try:
            response = self._send(request, timeout, tries)
        except ssl.SSLCertVerificationError as error:
            raise Error(
                f"{request.failed()}: cannot verify the certificate of {self.url} ({error.verify_message}). "
                "Check the URL's host name, and ca_file or RUSTQUEUE_CA_FILE"
            ) from error
        except (OSError, http.client.HTTPException) as error:
            self.close()  # Whatever broke this connection has probably broken the idle ones too.
            advice = TIMEOUT_ADVICE if isinstance(error, TimeoutError) else URL_ADVICE
            message = f"{request.failed()}: no response from {self.url} ({error!r}). {advice}"
            raise Error(message, retryable=True) from error
        if response.status not in (200, 204):
            refusal = _refusal(request, response)
            if response.status < 500 or refusal.code in UNTOUCHED:
                tries.in_doubt -= 1
            raise refusal
        return response

    @contextlib.contextmanager
    def decoding(self) -> Iterator[None]:
        """Turns a failure to decode a response into an Error."""
        try:
            yield
        except (ValueError, LookupError, TypeError) as error:
            raise Error(f"unexpected response from {self.url} ({error!r}). {URL_ADVICE}") from error

    def close(self) -> None:
        """Closes the idle connections."""
        self._connections.close()

    def _send(self, request: Request, timeout: float, tries: Tries) -> Response:
        if connection := self._connections.take_idle():
            # The server may have closed the connection while it was idle.
            with contextlib.suppress(*CLOSED):
                return self._exchange(connection, request, timeout, tries)
        return self._exchange(self._connections.open(timeout), request, timeout, tries)

    def _exchange(
        self, connection: http.client.HTTPConnection, request: Request, timeout: float, tries: Tries
    ) -> Response:
        target = f"{self._prefix}{request.path}?{urllib.parse.urlencode(request.query, safe=',')}"
        headers = {"User-Agent": _user_agent(self._name, os.getpid()), "Accept": "application/json"}
        if request.shared:
            headers["Prefer"] = "wait=0"
        if request.id:
            headers["X-RustQueue-Request-Id"] = request.id
        try:
            tries.watch(connection.sock)
            tries.in_doubt += 1
            connection.sock.settimeout(timeout)
            # A server can refuse a large body before it has read it all, and its response then says why.
            with contextlib.suppress(*CLOSED):
                connection.request(request.method, target, request.body, headers | self._authorization)
            reply = connection.getresponse()
            response = Response(reply.status, reply.headers, reply.read())
            tries.watch(None)
        except BaseException:
            connection.close()
            raise
        if not reply.will_close:
            self._connections.keep(connection)
        return response


def _parse_url(url: str) -> urllib.parse.SplitResult:
    if "@" in url:
        raise ValueError("the URL must not contain credentials. Pass them as token or RUSTQUEUE_TOKEN")
    with contextlib.suppress(ValueError):
        parts = urllib.parse.urlsplit(url)
        if re.fullmatch(r"https?://[^\s?#]+", url) and url.isascii() and parts.hostname and parts.port != 0:
            return parts
    raise ValueError(f'the URL must look like http://HOST:4151 or https://HOST:PORT, not "{url}"')


@functools.lru_cache
def _user_agent(name: str, pid: int) -> str:
    """It tells operators which worker holds a job."""
    return f"rustqueue-python/{VERSION} ({urllib.parse.quote(name or f'{socket.gethostname()}:{pid}', safe=':')})"


def _refusal(request: Request, response: Response) -> Error:
    status = response.status
    try:
        fields = json.loads(response.body)
        code, detail = str(fields["message"]), fields.get("detail", "")
    except ValueError, LookupError, TypeError:
        code, detail = "", " ".join(response.body[:200].decode(errors="replace").split())
    retryable = status in (408, 429) or status >= 500

    message = f"{request.failed()}: HTTP {status} {code}".rstrip()
    if detail:
        message += f" ({detail})"
    if status == 401:
        message += ". Check token or RUSTQUEUE_TOKEN"
    elif status == 413 and not code:
        message += f". {SIZE_ADVICE}"
    elif _predates_unique_ids(request, code, str(detail)):
        message += f". {AGE_ADVICE}"
    elif request.path.startswith(FAILED_PATH) and code in ("NOT_FOUND", "E_NOT_FOUND", "E_BROKER_REQUIRED"):
        message += f". {FAILED_AGE_ADVICE}"
    elif code in ADVICE and not detail:
        message += f". {ADVICE[code]}"
    elif code in ("", "NOT_FOUND", "METHOD_NOT_ALLOWED") and not retryable:
        message += f". {URL_ADVICE}"
    return Error(message, status=status, code=code, retryable=retryable)


def _predates_unique_ids(request: Request, code: str, detail: str) -> bool:
    """An old server takes such a publish for an empty batch. Elsewhere it refuses unique_id, or misses the ID."""
    if request.query.get("binary") == "unique":
        return code == "BAD_BODY" and not detail
    return "unique_id" in request.query and ("id must name" in detail or "the parameter unique_id" in detail)
