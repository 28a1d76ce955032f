"""A worker on the Python library. Replace handle() with your own work.

    python3 worker.py orders billing http://127.0.0.1:4151
    curl -d '{"text": "hello", "seconds": 2}' 'http://127.0.0.1:4151/pub?topic=orders'

If the queue needs a token, put it into RUSTQUEUE_TOKEN. Here, `rustqueue` is a link to clients/python, whose README shows how to
install the library in your own project.
"""
import http.server
import os
import sys
import threading

import rustqueue


def handle(job: rustqueue.Job) -> None:
    """A job can come twice, so real work must be safe to repeat."""
    order = job.json()
    if not isinstance(order, dict) or "text" not in order:
        raise rustqueue.Permanent("this is not a job: it has no text")
    if job.cancelled.wait(order.get("seconds", 0)):
        return  # A cancelled job counts as unfinished.
    if order.get("fail"):
        raise RuntimeError("the job asked to fail")
    print(f"done: {order['text']}\n", end="", flush=True)  # One write, so that threads don't mix their lines.


def serve_health(worker: rustqueue.Worker, address: str) -> None:
    """For a liveness probe. If a handler freezes the interpreter, the probe fails too."""
    class Health(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response_only(200 if worker.healthy else 503)
            self.end_headers()

    host, _, port = address.rpartition(":")
    threading.Thread(target=http.server.ThreadingHTTPServer((host, int(port)), Health).serve_forever, daemon=True).start()


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit("usage: worker.py TOPIC CHANNEL URL")
    topic, channel, url = sys.argv[1:]
    worker = rustqueue.Client(url).worker(topic, channel, handle)
    if address := os.environ.get("HEALTH_ADDRESS"):
        serve_health(worker, address)
    worker.run()
