"""A small shop that sends its emails through RustQueue. README.md shows how to run it."""
import argparse
import contextlib
import json
import logging
import os
import sqlite3
import threading
import time
from pathlib import Path

import rustqueue

SCHEMA = """
CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, email TEXT NOT NULL, paid INTEGER NOT NULL DEFAULT 0);
CREATE TABLE IF NOT EXISTS outbox (key TEXT PRIMARY KEY, body TEXT NOT NULL, due_at REAL NOT NULL);
CREATE TABLE IF NOT EXISTS cancellations (key TEXT PRIMARY KEY);
"""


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
        db.execute("DELETE FROM outbox WHERE key = ?", [f"reminder-{order}"])
        db.execute("INSERT OR IGNORE INTO cancellations VALUES (?)", [f"reminder-{order}"])


def publish_outbox(db: sqlite3.Connection, queue: rustqueue.Client) -> None:
    for key, body, due_at in db.execute("SELECT key, body, due_at FROM outbox").fetchall():
        try:
            queue.publish("emails", body, unique_id=key, delay=due_at - time.time())
        except rustqueue.Error as error:
            if error.retryable:
                raise
            logging.error("the queue refused %s: %s", key, error)  # It stays in the outbox, and blocks no other job.
            continue
        with db:
            db.execute("DELETE FROM outbox WHERE key = ?", [key])


def cancel_reminders(db: sqlite3.Connection, queue: rustqueue.Client) -> None:
    for (key,) in db.execute("SELECT key FROM cancellations").fetchall():
        result = queue.cancel("emails", unique_id=key, channel="sender")
        if result in (rustqueue.CancelResult.DEAD_LETTER, rustqueue.CancelResult.FINISHED_OR_LETTER):
            logging.warning("%s may still be among the dead letters", key)
        with db:
            db.execute("DELETE FROM cancellations WHERE key = ?", [key])


def send_email(job: rustqueue.Job) -> None:
    email = job.json()
    with contextlib.closing(connect()) as db:
        address, paid = db.execute("SELECT email, paid FROM orders WHERE id = ?", [email["order"]]).fetchone()
    if email["kind"] == "reminder" and paid:
        return  # The cancellation came too late.
    if "@" not in address:
        raise rustqueue.Permanent(f"invalid address: {address}")
    # The folder stands in for a mail service. The key names the file, so a second delivery adds no second email.
    Path("sent", email["key"]).write_text(f"To: {address}\nSubject: Order {email['order']}: {email['kind']}\n")


def relay_outbox(queue: rustqueue.Client) -> None:
    db = connect()
    while True:
        for step in (publish_outbox, cancel_reminders):
            try:
                step(db, queue)
            except (rustqueue.Error, sqlite3.OperationalError) as error:
                logging.warning("%s: %s", step.__name__, error)
        time.sleep(1)


def run(queue: rustqueue.Client) -> None:
    """In production, give the outbox one process, and run as many workers as you need."""
    threading.Thread(target=relay_outbox, args=[queue], daemon=True).start()
    queue.worker("emails", "sender", send_email).run()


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
        if not 0 <= args.remind_in < 30 * 86400:
            parser.error("topics.toml allows delays of up to 30 days")
        print(place_order(db, args.email, args.remind_in))
    elif args.command == "pay":
        pay(db, args.order)
    else:
        run(rustqueue.Client(os.environ.get("QUEUE_URL")))


if __name__ == "__main__":
    main()
