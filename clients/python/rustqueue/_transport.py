"""HTTP requests over a pool of connections. Every failure becomes an Error that says what to check."""

import collections
import contextlib
import http.client
import json
import os
import re
import socket
import ssl
import urllib.parse
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from ._errors import Error

VERSION = "0.17.0"
CONNECT_TIMEOUT = 2.0
URL_ADVICE = (
    "Check that the URL names the HTTP port of a running proxy or Broker, or for https:// the proxy's HTTPS port"
)
DELAY_ADVICE = "For longer delays, raise the Topic's max_defer_seconds"
# The server sends these codes without an explanation.
ADVICE = {
    "INVALID_TOPIC": "A name has 1 to 64 letters, digits, '.', '_' or '-'",
    "INVALID_DEFER": DELAY_ADVICE,
    "BAD_MESSAGE": "A body must not be empty, or exceed the Broker's queue.max_message_bytes",
    "MSG_TOO_BIG": "A body must not exceed the Broker's queue.max_message_bytes",
}
CLOSED = (ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError)

Query = Mapping[str, str | int]


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes


class Timeout(Error):
    """The server stayed silent for too long."""


class Transport:
    """Safe to share between threads, and to keep using after a fork."""

    def __init__(self, url: str, token: str, ca_file: str) -> None:
        parts = _parse_url(url)
        self.url = url.rstrip("/")
        self._address = parts.netloc
        self._prefix = parts.path.rstrip("/")
        self._tls = _tls_context(ca_file) if parts.scheme == "https" else None
        self._headers = _headers(token)
        # A deque needs no lock, which a fork could copy while another thread holds it.
        self._idle: collections.deque[http.client.HTTPConnection] = collections.deque()
        self._pid = os.getpid()

    def post(self, path: str, query: Query, body: bytes = b"", *, timeout: float) -> Response:
        """Raises Error unless the status is 200 or 204. `timeout` limits how long the server may be silent."""
        target = f"{self._prefix}{path}?{urllib.parse.urlencode(query, safe=',')}"
        failed = f'{path.rpartition("/")[2]} failed for the Topic "{query["topic"]}"'
        try:
            response = self._send(target, body, timeout)
        except ssl.SSLCertVerificationError as error:
            raise Error(
                f"{failed}: cannot verify the certificate of {self.url} ({error.verify_message}). "
                "Check the URL's host name, and ca_file or RUSTQUEUE_CA_FILE"
            ) from error
        except (OSError, http.client.HTTPException) as error:
            self.close()  # Whatever broke this connection has probably broken the idle ones too.
            kind = Timeout if isinstance(error, TimeoutError) else Error
            raise kind(f"{failed}: no response from {self.url} ({error!r}). {URL_ADVICE}", retryable=True) from error
        if response.status not in (200, 204):
            raise _refusal(failed, response)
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
        while connection := self._take_idle():
            connection.close()

    def _send(self, target: str, body: bytes, timeout: float) -> Response:
        if self._pid != os.getpid():
            self.close()  # These belong to the parent process.
            self._pid = os.getpid()
        if connection := self._take_idle():
            # The server may have closed the connection while it was idle.
            with contextlib.suppress(*CLOSED):
                return self._exchange(connection, target, body, timeout)
        return self._exchange(self._new_connection(), target, body, timeout)

    def _take_idle(self) -> http.client.HTTPConnection | None:
        try:
            return self._idle.pop()
        except IndexError:
            return None

    def _new_connection(self) -> http.client.HTTPConnection:
        if self._tls:
            return http.client.HTTPSConnection(self._address, timeout=CONNECT_TIMEOUT, context=self._tls)
        return http.client.HTTPConnection(self._address, timeout=CONNECT_TIMEOUT)

    def _connect(self, connection: http.client.HTTPConnection, timeout: float) -> None:
        """The TLS handshake gets the request's timeout. Giving up sooner would only add work for a busy server."""
        http.client.HTTPConnection.connect(connection)
        if self._tls:
            connection.sock.settimeout(timeout)
            connection.sock = self._tls.wrap_socket(connection.sock, server_hostname=connection.host)

    def _exchange(self, connection: http.client.HTTPConnection, target: str, body: bytes, timeout: float) -> Response:
        try:
            if connection.sock is None:
                self._connect(connection, timeout)
            connection.sock.settimeout(timeout)
            # A server can refuse a large body before it has read it all, and its response then says why.
            with contextlib.suppress(*CLOSED):
                connection.request("POST", target, body, self._headers)
            reply = connection.getresponse()
            response = Response(reply.status, reply.headers, reply.read())
        except BaseException:
            connection.close()
            raise
        if not reply.will_close:
            self._idle.append(connection)
        return response


def _parse_url(url: str) -> urllib.parse.SplitResult:
    if "@" in url:
        raise ValueError("the URL must not contain credentials. Pass them as token or RUSTQUEUE_TOKEN")
    with contextlib.suppress(ValueError):
        parts = urllib.parse.urlsplit(url)
        if re.fullmatch(r"https?://[^\s?#]+", url) and url.isascii() and parts.hostname and parts.port != 0:
            return parts
    raise ValueError(f'the URL must look like http://HOST:4151 or https://HOST:PORT, not "{url}"')


def _tls_context(ca_file: str) -> ssl.SSLContext:
    try:
        return ssl.create_default_context(cafile=ca_file or None)
    except OSError as error:
        raise ValueError(f"cannot read PEM certificates from the CA file {ca_file}: {error}") from error


def _headers(token: str) -> dict[str, str]:
    # The host name tells operators which worker holds a job.
    host = urllib.parse.quote(socket.gethostname())
    headers = {"Accept": "application/json", "User-Agent": f"rustqueue-python/{VERSION} ({host})"}
    if not (token.isascii() and token.isprintable()):
        raise ValueError("the token must be one line of ASCII text")
    if token:
        headers["Authorization"] = f"Bearer {token}"
    return headers


def _refusal(failed: str, response: Response) -> Error:
    status = response.status
    try:
        fields = json.loads(response.body)
        code, detail = str(fields["message"]), fields.get("detail", "")
    except (ValueError, LookupError, TypeError):
        code, detail = "", " ".join(response.body[:200].decode(errors="replace").split())
    retryable = status in (408, 429) or status >= 500

    message = f"{failed}: HTTP {status} {code}".rstrip()
    if detail:
        message += f" ({detail})"
    if status == 401:
        message += ". Check token or RUSTQUEUE_TOKEN"
    elif code in ADVICE and not detail:
        message += f". {ADVICE[code]}"
    elif code in ("", "NOT_FOUND", "METHOD_NOT_ALLOWED") and not retryable:
        message += f". {URL_ADVICE}"
    return Error(message, status=status, code=code, retryable=retryable)
