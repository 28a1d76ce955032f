"""An HTTP relay between a library and the queue. It records every request, and can mistreat any of them."""
import contextlib, ctypes, dataclasses, http.client, http.server, itertools, json, socket, struct, threading, time, urllib.parse

# What `Relay.fault` can return, besides None to pass the request on, and a status or a `Foreign` to refuse it with.
CUT, HANG, LOSE_RESPONSE = "cut", "hang", "lose the response"
SO_ATTACH_FILTER = 26
CODES = {401: "E_UNAUTHORIZED", 403: "E_FORBIDDEN", 429: "E_THROTTLED"}


@dataclasses.dataclass
class Foreign:
    """A refusal by something in front of the queue, such as an ingress or a firewall."""
    status: int


@dataclasses.dataclass
class Request:
    verb: str  # the last part of the path
    query: dict
    headers: http.client.HTTPMessage
    body: bytes
    connection: int
    began: float
    ended: float | None = None  # when the response was ready, or when the client gave up on one that hangs
    status: int | None = None
    response: bytes = b""

    @property
    def receipts(self):
        return self.query.get("receipts", "").split(",")


class Relay:
    def __init__(self, upstream):
        self.upstream, self.log, self.sockets = upstream, [], set()
        self.fault = lambda request: None
        self.replaced_headers = {}
        self.numbers = itertools.count()
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Connection, bind_and_activate=False)
        self.server.relay, self.server.request_queue_size = self, 1024
        self.server.server_bind()
        self.server.server_activate()
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def requests(self, verb):
        return [request for request in list(self.log) if request.verb == verb]

    def mistreat(self, verb, *faults):
        """The next requests with this verb get these faults, one each."""
        left = list(faults)
        self.fault = lambda request: left.pop(0) if request.verb == verb and left else None

    def gathering(self, verb, count):
        """A fault that holds each request for up to 3 s, until that many with this verb have been open at once."""
        gathered = threading.Event()

        def hold(request):
            if sum(not each.ended for each in self.requests(verb)) >= count:
                gathered.set()
            gathered.wait(3)
        return hold

    def heal(self):
        self.fault = lambda request: None

    def close_connections(self):
        for each in list(self.sockets):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)

    def drop_packets(self):
        """The open connections go silent, as when a Node dies. New ones work."""
        drop_all = ctypes.create_string_buffer(struct.pack("HBBI", 6, 0, 0, 0))  # in BPF: return 0
        for each in list(self.sockets):
            each.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(drop_all)))

    def close(self):
        self.server.shutdown()
        self.close_connections()
        self.server.server_close()


class Connection(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.relay = self.server.relay
        self.number = next(self.relay.numbers)
        self.relay.sockets.add(self.connection)
        with contextlib.closing(http.client.HTTPConnection(self.relay.upstream)) as self.onward:
            with contextlib.suppress(OSError, http.client.HTTPException):
                super().handle()
        self.relay.sockets.discard(self.connection)

    def do_POST(self):
        target = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = Request(target.path.rpartition("/")[2], dict(urllib.parse.parse_qsl(target.query)), self.headers, body,
                          self.number, time.monotonic())
        self.relay.log.append(request)
        try:
            response = self.treat(request, self.relay.fault(request))
        finally:
            request.ended = time.monotonic()
        if response is None:
            self.close_connection = True
            return
        request.status, headers, request.response = response
        self.send_response_only(request.status)
        for name, value in (headers | {"Content-Length": len(request.response)}).items():
            self.send_header(name, self.relay.replaced_headers.get(name, value))
        self.end_headers()
        self.wfile.write(request.response)

    do_GET = do_POST

    def treat(self, request, fault):
        if fault == HANG:
            self.rfile.read(1)
        if fault in (CUT, HANG):
            return None
        if isinstance(fault, Foreign):
            return fault.status, {"Content-Type": "text/html"}, b"<html>Refused</html>"
        if isinstance(fault, int):
            return fault, {"Content-Type": "application/json"}, json.dumps({"message": CODES.get(fault, "E_UNAVAILABLE")}).encode()
        self.onward.request(self.command, self.path, request.body, dict(self.headers))
        reply = self.onward.getresponse()
        content = reply.read()
        headers = {name: value for name, value in reply.headers.items() if name not in ("Content-Length", "Transfer-Encoding")}
        return None if fault == LOSE_RESPONSE else (reply.status, headers, content)

    def log_message(self, *_):
        pass
