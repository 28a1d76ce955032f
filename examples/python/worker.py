"""A worker that needs only Python's standard library. Replace handle() with your own work.

    python3 worker.py orders billing http://127.0.0.1:4151
    curl -d '{"text": "hello", "seconds": 2}' 'http://127.0.0.1:4151/pub?topic=orders'

If the queue needs a token, put it into RUSTQUEUE_TOKEN.
"""
import http.client
import json
import logging
import os
import signal
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from email.message import Message

CONCURRENCY = 8
WAIT_MS = 5000  # An idle worker takes this long to stop.
TRIES = 30  # for the outcome of a job, one second apart
FAILURES = (OSError, http.client.HTTPException)


class BadJob(Exception):
    """No retry can help, so the job becomes a dead letter at once."""


def handle(body: bytes) -> None:
    """A job can come twice, so real work must be safe to repeat."""
    try:
        job = json.loads(body)
        text = job["text"]
    except (ValueError, KeyError, TypeError) as error:
        raise BadJob(f"this is not a job: {error!r}") from error
    time.sleep(job.get("seconds", 0))
    if job.get("fail"):
        raise RuntimeError("the job asked to fail")
    os.write(1, f"done: {text}\n".encode())


class Worker:
    def __init__(self, topic: str, channel: str, url: str) -> None:
        self.names, self.url = {"topic": topic, "channel": channel}, url.rstrip("/")
        self.stopping = threading.Event()

    def post(self, route: str, body: bytes = b"", **arguments: object) -> tuple[int, Message, bytes]:
        """Raises one of FAILURES unless the status is 200, 204 or 410."""
        query = urllib.parse.urlencode({**self.names, **arguments})
        request = urllib.request.Request(f"{self.url}/v1/{route}?{query}", body, method="POST")
        if token := os.environ.get("RUSTQUEUE_TOKEN", "").strip():
            request.add_header("Authorization", f"Bearer {token}")
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                return response.status, response.headers, response.read()
        except urllib.error.HTTPError as error:
            if error.code == 410:
                return error.code, error.headers, b""
            raise OSError(f"HTTP {error.code} {error.read().decode(errors='replace')}") from None

    def run(self) -> None:
        # A receive is never interrupted, because its message may already be on the way.
        while not self.stopping.is_set():
            try:
                status, headers, body = self.post("receive", wait=WAIT_MS)
            except FAILURES as error:
                logging.warning("receive failed: %s", error)
                self.stopping.wait(1)
                continue
            if status == 200:
                self.process(headers, body)
            elif headers["X-RustQueue-No-Topic"]:
                logging.warning("the Topic %s does not exist yet", self.names["topic"])

    def process(self, headers: Message, body: bytes) -> None:
        receipt, attempts = headers["X-RustQueue-Receipt"], int(headers["X-RustQueue-Attempts"])
        done = threading.Event()
        lease_seconds = int(headers["X-RustQueue-Lease"]) / 1000
        threading.Thread(target=self.keep_lease, args=(receipt, lease_seconds, done), daemon=True).start()
        try:
            handle(body)
        except BadJob as error:
            self.report("reject", receipt, str(error))
        except Exception as error:
            # The delay doubles from a second to ten minutes.
            self.report("requeue", receipt, repr(error), defer=1000 * min(2 ** (attempts - 1), 600))
        else:
            self.report("finish", receipt)
        finally:
            done.set()

    def keep_lease(self, receipt: str, lease_seconds: float, done: threading.Event) -> None:
        while not done.wait(lease_seconds / 3):
            try:
                if self.post("extend", receipt=receipt)[0] == 410:
                    return
            except FAILURES as error:
                logging.warning("extend failed: %s", error)

    def report(self, route: str, receipt: str, error_text: str = "", **arguments: object) -> None:
        if error_text:
            logging.warning("%s %s: %s", route, receipt, error_text)
        for _ in range(TRIES):
            try:
                if self.post(route, error_text.encode(errors="replace"), receipt=receipt, **arguments)[0] == 410:
                    logging.warning("the lease %s is over, so its job may run again", receipt)
                return
            except FAILURES as error:
                logging.warning("%s failed: %s", route, error)
                time.sleep(1)


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit("usage: worker.py TOPIC CHANNEL URL")
    worker = Worker(*sys.argv[1:])
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: worker.stopping.set())
    threads = [threading.Thread(target=worker.run) for _ in range(CONCURRENCY)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


if __name__ == "__main__":
    main()
