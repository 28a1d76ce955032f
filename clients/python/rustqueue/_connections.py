"""Opens connections to the queue, and keeps the idle ones."""

import collections
import contextlib
import functools
import http.client
import os
import socket
import ssl
import time
import urllib.parse
import weakref

CONNECT_TIMEOUT = 2.0  # For each address of the host, after the name lookup.
IDLE_SECONDS = 60.0  # Load balancers forget idle connections without telling us.
# A connection whose other end has vanished fails after 10 s, while a server that is only slow keeps its time.
TCP_OPTIONS = {"TCP_USER_TIMEOUT": 10_000, "TCP_KEEPIDLE": 10, "TCP_KEEPINTVL": 2}

Idle = collections.deque[tuple[http.client.HTTPConnection, float]]


class Connections:
    """Safe to share between threads, and to keep using after a fork."""

    def __init__(self, url: urllib.parse.SplitResult, ca_file: str) -> None:
        self._address = url.netloc
        self._ca_file = ca_file and os.path.abspath(ca_file)
        try:
            self._tls = _current_context(self._ca_file) if url.scheme == "https" else None
        except (OSError, ValueError) as error:
            raise ValueError(f"cannot read PEM certificates from the CA file {ca_file}: {error}") from error
        self._idle = Idle()  # A deque needs no lock, which a fork could copy while another thread holds it.
        self._pid = os.getpid()
        weakref.finalize(self, _close_all, self._idle)

    def take_idle(self) -> http.client.HTTPConnection | None:
        if self._pid != os.getpid():
            self.close()  # These belong to the parent process.
            self._pid = os.getpid()
        with contextlib.suppress(IndexError):
            connection, idle_since = self._idle.pop()
            if time.monotonic() - idle_since < IDLE_SECONDS:
                return connection
            connection.close()
            self.close()  # The others are even older.
        return None

    def keep(self, connection: http.client.HTTPConnection) -> None:
        self._idle.append((connection, time.monotonic()))

    def open(self, timeout: float) -> http.client.HTTPConnection:
        """The TLS handshake gets the request's timeout. Giving up sooner would only add work for a busy server."""
        if not self._tls:
            return _connect(http.client.HTTPConnection(self._address, timeout=CONNECT_TIMEOUT))
        with contextlib.suppress(OSError, ValueError):  # While the file is being replaced, the last one applies.
            self._tls = _current_context(self._ca_file)
        connection = _connect(http.client.HTTPSConnection(self._address, timeout=CONNECT_TIMEOUT, context=self._tls))
        connection.sock.settimeout(timeout)
        connection.sock = self._tls.wrap_socket(connection.sock, server_hostname=connection.host)
        return connection

    def close(self) -> None:
        """Closes the idle connections."""
        _close_all(self._idle)


def _connect(connection: http.client.HTTPConnection) -> http.client.HTTPConnection:
    http.client.HTTPConnection.connect(connection)
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name, value in TCP_OPTIONS.items():
        with contextlib.suppress(AttributeError, OSError):  # Not every system has them.
            connection.sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
    return connection


def _close_all(idle: Idle) -> None:
    with contextlib.suppress(IndexError):
        while True:
            idle.pop()[0].close()


def _current_context(ca_file: str) -> ssl.SSLContext:
    """Each new connection trusts what the file has now, so a change of the CA needs no restart."""
    if not ca_file:
        return _context("", b"")
    with open(ca_file, "rb") as file:
        return _context(ca_file, file.read())


@functools.lru_cache(maxsize=8)
def _context(ca_file: str, _content: bytes) -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=ca_file or None)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # It refuses a CA from a plain `openssl req -x509`.
    return context
