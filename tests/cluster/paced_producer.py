"""A producer that publishes one message at a time, never sends one again, and notes what became of each."""
import contextlib, http.client, itertools, json, ssl, threading, time

from tests.support.client import Nsq

PER_SECOND, BLOCKED_SECONDS, TIMEOUT_SECONDS = 20, 3, 70


class PacedProducer(threading.Thread):
    """`kind` is "tcp", "tls", "http", or "brief" for a connection for each publish. It runs until stop(), or for ten minutes."""

    def __init__(self, kind, number, proxy, ca_file):
        super().__init__(name=f"{kind}-{number}", daemon=True)
        self.kind, self.proxy, self.ca_file, self.connection = kind, proxy, ca_file, None
        self.stored, self.errors, self.ending = {}, [], threading.Event()  # `stored` has the time of each body's OK.
        self.start()

    def connect(self):
        if self.kind == "http":
            return http.client.HTTPConnection(self.proxy.host, self.proxy.http, timeout=TIMEOUT_SECONDS)
        client = Nsq(self.proxy.tcp, host=self.proxy.host)
        client.body("IDENTIFY", json.dumps({"feature_negotiation": True, "tls_v1": self.kind == "tls"}).encode())
        client.frame()
        if self.kind == "tls":
            client.socket = ssl.create_default_context(cafile=self.ca_file).wrap_socket(client.socket, server_hostname="localhost")
            client.expect_ok("TLS")
        return client

    def publish(self, body):
        self.connection = self.connection or self.connect()
        if self.kind == "http":
            self.connection.request("POST", "/pub?topic=t", body)
            return self.connection.getresponse().read()
        self.connection.body("PUB t", body)
        return (self.connection.frame(TIMEOUT_SECONDS) or (0, b"no response"))[1]

    def disconnect(self):
        if self.connection:
            with contextlib.suppress(OSError):
                self.connection.close()
        self.connection = None

    def run(self):
        for number in range(600 * PER_SECOND):
            began, body = time.monotonic(), f"{self.name}-{number}".encode()
            try:
                answer = self.publish(body)
            except (OSError, EOFError, http.client.HTTPException) as error:
                answer = repr(error)
            if answer == b"OK":
                self.stored[body] = time.monotonic()
            else:
                self.errors.append(answer)
            if answer != b"OK" or self.kind == "brief":
                self.disconnect()
            if self.ending.wait(max(0, began + 1 / PER_SECOND - time.monotonic())):
                break
        self.disconnect()

    def stop(self):
        self.ending.set()
        self.join()

    def times(self, since, till):
        return [at for at in list(self.stored.values()) if since <= at <= till]

    def rate(self, since, till):
        return len(self.times(since, till)) / (till - since)

    def blocks(self, since, till):
        """The lengths of the long gaps between its OKs."""
        return [b - a for a, b in itertools.pairwise([since, *self.times(since, till), till]) if b - a > BLOCKED_SECONDS]
