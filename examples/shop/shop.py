"""A small shop that sends its emails through RustQueue. It needs only Python's standard library. README.md shows how to run it."""
import argparse
import http.client
import json
import logging
import os
import signal
import sqlite3
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from email.message import Message
from pathlib import Path
from typing import Any

QUEUE_URL = os.environ.get("QUEUE_URL", "http://127.0.0.1:4151")
TOKEN = os.environ.get("RUSTQUEUE_TOKEN", "").strip()
CHANNEL: dict[str, Any] = {"topic": "emails", "channel": "sender"}
SCHEMA = """
CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, email TEXT NOT NULL, paid INTEGER NOT NULL DEFAULT 0);
CREATE TABLE IF NOT EXISTS outbox (key TEXT PRIMARY KEY, body TEXT NOT NULL, due_at REAL NOT NULL, message_id TEXT,
                                   cancel INTEGER NOT NULL DEFAULT 0);
"""


class BadJob(Exception):
    """Retrying won't help, so the job becomes a dead letter right away."""


def post(path: str, body: str = "", tolerate: int = 0, **query: object) -> tuple[int, Message, bytes]:
    """Retries network errors, 429 and 5xx. Raises OSError unless the status ends up as 2xx or `tolerate`."""
    headers = {"Authorization": f"Bearer {TOKEN}"} if TOKEN else {}
    request = urllib.request.Request(f"{QUEUE_URL}{path}?{urllib.parse.urlencode(query)}", body.encode(), headers)
    for pause in (0, 0.5, 1, 2):
        time.sleep(pause)
        try:
            with urllib.request.urlopen(request, timeout=70) as response:
                return response.status, response.headers, response.read()
        except urllib.error.HTTPError as error:
            if error.code == tolerate:
                return error.code, error.headers, b""
            problem = f"HTTP {error.code} {error.read().decode()}"
            if error.code != 429 and error.code < 500:
                break
        except (OSError, http.client.HTTPException) as error:
            problem = repr(error)
    raise OSError(f"{path} failed: {problem}")


def publish(body: str, delay_seconds: float = 0) -> str:
    _, headers, _ = post("/pub", body, topic="emails", defer=max(0, round(delay_seconds * 1000)))
    return str(headers["X-RustQueue-Message-Id"])


def cancel(message_id: str) -> str:
    status, _, body = post("/topic/cancel", tolerate=404, id=message_id, **CHANNEL)
    return "unknown" if status == 404 else str(json.loads(body)["results"][0]["result"])


def place_order(db: sqlite3.Connection, email: str, remind_in_seconds: float) -> int:
    with db:  # One transaction stores the order and its two jobs.
        order: int = db.execute("INSERT INTO orders (email) VALUES (?) RETURNING id", [email]).fetchone()[0]
        for kind, delay in (("confirmation", 0), ("reminder", remind_in_seconds)):
            job = {"key": f"{kind}-{order}", "kind": kind, "order": order}
            db.execute("INSERT INTO outbox (key, body, due_at) VALUES (?, ?, ?)",
                       [job["key"], json.dumps(job), time.time() + delay])
    return order


def pay(db: sqlite3.Connection, order: int) -> None:
    with db:
        db.execute("UPDATE orders SET paid = 1 WHERE id = ?", [order])
        db.execute("UPDATE outbox SET cancel = 1 WHERE key = ?", [f"reminder-{order}"])


def publish_outbox(db: sqlite3.Connection) -> None:
    for key, body, due_at in db.execute("SELECT key, body, due_at FROM outbox WHERE message_id IS NULL").fetchall():
        message_id = publish(body, due_at - time.time())
        with db:
            db.execute("UPDATE outbox SET message_id = ? WHERE key = ?", [message_id, key])


def cancel_reminders(db: sqlite3.Connection) -> None:
    for key, message_id in db.execute("SELECT key, message_id FROM outbox WHERE cancel AND message_id IS NOT NULL").fetchall():
        if cancel(message_id) in ("dead_letter", "finished_or_letter"):
            logging.warning("%s may still be among the dead letters: purge %s", key, message_id)
        with db:
            db.execute("DELETE FROM outbox WHERE key = ?", [key])


def handle(db: sqlite3.Connection, body: bytes) -> None:
    job = json.loads(body)
    email, paid = db.execute("SELECT email, paid FROM orders WHERE id = ?", [job["order"]]).fetchone()
    if job["kind"] == "reminder" and paid:
        return  # The cancellation came too late, or this is a duplicate.
    if "@" not in email:
        raise BadJob(f"invalid address: {email}")
    # The folder stands in for a mail service. The key names the file, so a second delivery adds no second email.
    Path("sent", job["key"]).write_text(f"To: {email}\nSubject: Order {job['order']}: {job['kind']}\n")


def work(db: sqlite3.Connection) -> None:
    status, headers, body = post("/v1/receive", wait=1000, **CHANNEL)
    if status == 204:
        return
    lease = {"receipt": headers["X-RustQueue-Receipt"], **CHANNEL}
    try:
        handle(db, body)
    except BadJob as error:
        post("/v1/reject", str(error), tolerate=410, **lease)
    except Exception as error:
        backoff_seconds = min(2 ** (int(headers["X-RustQueue-Attempts"]) - 1), 600)
        post("/v1/requeue", repr(error), tolerate=410, defer=backoff_seconds * 1000, **lease)
    else:
        post("/v1/finish", tolerate=410, **lease)


def run(db: sqlite3.Connection) -> None:
    """In production, give the outbox one process, and run as many workers as you need."""
    stopping = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: stopping.set())
    while not stopping.is_set():
        for step in (publish_outbox, cancel_reminders, work):
            try:
                step(db)
            except (OSError, sqlite3.OperationalError) as error:
                logging.warning("%s: %s", step.__name__, error)
                stopping.wait(1)


def connect() -> sqlite3.Connection:
    db = sqlite3.connect("shop.db")
    db.executescript(SCHEMA)
    return db


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    order = commands.add_parser("order", help="place an order, and print its number")
    order.add_argument("email")
    order.add_argument("--remind-in", type=float, default=3 * 86400, metavar="SECONDS")
    commands.add_parser("pay", help="pay an order, which cancels its reminder").add_argument("order", type=int)
    commands.add_parser("run", help="publish the outbox and send emails, until Ctrl-C")
    args, db = parser.parse_args(), connect()
    if args.command == "order":
        if not 0 <= args.remind_in < 30 * 86400:  # The queue would refuse the job, which would block the outbox.
            parser.error("topics.toml allows delays of up to 30 days")
        print(place_order(db, args.email, args.remind_in))
    elif args.command == "pay":
        pay(db, args.order)
    else:
        run(db)


if __name__ == "__main__":
    main()
