"""HTTP for tests: single requests, and a small server."""
import contextlib, http.client, http.server, json, ssl, threading, urllib.parse
from collections.abc import Callable, Mapping
from typing import Any

from tests.support.waiting import START_SECONDS

Headers = Mapping[str, str]


def exchange(address: str, method: str, path: str, body: Any = None, headers: Headers | None = None,
             timeout: float = START_SECONDS, context: ssl.SSLContext | None = None) -> tuple[int, bytes, http.client.HTTPMessage]:
    """One request on its own connection, with TLS if there is a `context`.

    A dictionary or a list is sent as JSON. Every failure is an OSError."""
    if isinstance(body, (dict, list)):
        body, headers = json.dumps(body), {"Content-Type": "application/json", **(headers or {})}
    connection = (http.client.HTTPSConnection(address, timeout=timeout, context=context) if context else
                  http.client.HTTPConnection(address, timeout=timeout))
    with contextlib.closing(connection):
        try:
            connection.request(method, path, body, headers or {})
            answer = connection.getresponse()
            return answer.status, answer.read(), answer.headers
        except http.client.HTTPException as error:
            raise OSError(str(error)) from error


def request(address: str, method: str, path: str, body: Any = None,
            headers: Headers | None = None) -> tuple[int, Any, http.client.HTTPMessage]:
    """Like exchange(), but it decodes a JSON answer."""
    status, data, fields = exchange(address, method, path, body, headers)
    return status, json.loads(data) if data and fields.get_content_type() == "application/json" else data, fields


def get(address: str, path: str) -> Any:
    status, body, _ = request(address, "GET", path)
    if status != 200:
        raise AssertionError(f"GET {path}: {status} {body}")
    return body


def answers(address: str, path: str = "/ping") -> bool:
    try:
        return exchange(address, "GET", path)[0] == 200
    except OSError:
        return False


class Site:
    """A server on a free loopback port, in its own threads. With `context` it speaks TLS.

    `answer(method, path, query, body)` returns the status, the body, and optionally the content type."""

    def __init__(self, answer: Callable[..., tuple[Any, ...]], context: ssl.SSLContext | None = None) -> None:
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def serve(self) -> None:
                at = urllib.parse.urlsplit(self.path)
                query = dict(urllib.parse.parse_qsl(at.query, keep_blank_values=True))
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, out, *kind = answer(self.command, at.path, query, body)
                self.send_response(status)
                for value in kind:
                    self.send_header("Content-Type", value)
                self.send_header("Content-Length", str(len(out)))
                self.end_headers()
                self.wfile.write(out)

            do_GET = do_POST = serve

            def log_message(self, *_: object) -> None:
                pass

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 256      # nsq_to_http opens a hundred connections at once

        self.server = Server(("127.0.0.1", 0), Handler)
        if context:
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.port = self.server.server_address[1]
        self.address = "127.0.0.1:%d" % self.port
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()
