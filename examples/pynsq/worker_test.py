"""Tests worker.py against a throwaway Broker. It needs rustqueued on the PATH.

    pip install -r requirements.txt
    python3 worker_test.py
"""
import base64
import http.server
import json
import os
import subprocess
import sys
import threading
import time
import unittest
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any


class Broker:
    """rustqueued --dev on ports that the system chooses, so that tests can run side by side."""

    def __init__(self, **settings: str) -> None:
        environment = {**os.environ, "RUSTQUEUE_TCP_ADDRESS": "127.0.0.1:0", "RUSTQUEUE_HTTP_ADDRESS": "127.0.0.1:0",
                       "RUSTQUEUE_LOG_FORMAT": "json", "RUST_LOG": "info", **settings}
        self.process = subprocess.Popen(["rustqueued", "--dev"], env=environment, stdout=subprocess.PIPE)
        assert self.process.stdout
        # The event "serving" has the ports, and says that the Broker is ready.
        events = (json.loads(line)["fields"] for line in self.process.stdout)
        serving = next((event for event in events if event["message"] == "serving"), None)
        if serving is None:
            raise RuntimeError(f"rustqueued ended with status {self.process.wait()}")
        self.tcp_address, self.http_address = (f"127.0.0.1:{serving[port]}" for port in ("tcp", "http"))

    def request(self, path: str, body: bytes | None = None) -> bytes:
        with urllib.request.urlopen(f"http://{self.http_address}{path}", body, timeout=30) as response:
            return bytes(response.read())

    def stop(self) -> None:
        self.process.terminate()
        self.process.communicate()


class Endpoint(http.server.BaseHTTPRequestHandler):
    """Stands in for the service that the worker calls. It fails on the text "bad"."""
    handled: list[bytes] = []

    def do_POST(self) -> None:
        text = self.rfile.read(int(self.headers["Content-Length"]))
        if text != b"bad":
            self.handled.append(text)
        self.send_response(500 if text == b"bad" else 200)
        self.end_headers()


def wait_for(condition: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + 60
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError("the condition never held")
        time.sleep(0.05)
    return result


class WorkerTest(unittest.TestCase):
    def test_a_good_job_is_handled_and_a_bad_one_becomes_a_dead_letter(self) -> None:
        broker = Broker(RUSTQUEUE_MAX_DELIVERY_ATTEMPTS="2")  # one delivery
        self.addCleanup(broker.stop)
        endpoint = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Endpoint)
        threading.Thread(target=endpoint.serve_forever, daemon=True).start()
        self.addCleanup(endpoint.server_close)
        self.addCleanup(endpoint.shutdown)

        broker.request("/topic/create?topic=orders", b"")
        broker.request("/channel/create?topic=orders&channel=billing", b"")
        for text in ("good", "bad"):
            broker.request("/pub?topic=orders", json.dumps({"key": text, "text": text}).encode())
        # A Broker answers lookups for its own Topics.
        worker = subprocess.Popen([sys.executable, Path(__file__).with_name("worker.py"), "orders", "billing",
                                   f"http://127.0.0.1:{endpoint.server_port}/", broker.http_address])
        self.addCleanup(worker.wait)
        self.addCleanup(worker.kill)

        letters = wait_for(lambda: json.loads(broker.request("/v1/dead-letters?topic=orders&channel=billing"))["messages"])
        self.assertEqual([json.loads(base64.b64decode(letter["body_base64"]))["text"] for letter in letters], ["bad"])
        self.assertEqual(wait_for(lambda: Endpoint.handled), [b"good"])


if __name__ == "__main__":
    unittest.main()
