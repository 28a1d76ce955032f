"""The Python code of the guides. README.md shows how to run each example."""
import dataclasses
import json
import sys
import time
import urllib.request
from collections.abc import Callable

import rustqueue

# docs/guides/publishing.md


def publish() -> None:
    queue = rustqueue.Client()
    message_id = queue.publish_json("emails", {"order": 7})
    print(message_id)


def start_import(queue: rustqueue.Client, paths: list[str]) -> list[rustqueue.JobId]:
    return queue.publish_many("imports", paths)


# docs/guides/workers.md


def send_email(job: rustqueue.Job) -> None:
    mail_confirmation(job.json()["order"])


def run_sender(queue: rustqueue.Client) -> None:
    queue.worker("emails", "sender", send_email, concurrency=16).run()


@dataclasses.dataclass
class Email:
    order: int


def run_typed(queue: rustqueue.Client) -> None:
    emails = queue.topic("emails", Email)
    emails.publish(Email(order=8))
    emails.worker("sender", lambda job: mail_confirmation(job.data.order)).run()


def run_thumbnails(queue: rustqueue.Client) -> None:
    queue.worker(["uploads", "imports"], "thumbnails", make_thumbnail).run()


def run_catalog(queue: rustqueue.Client) -> None:
    queue.batch_worker("imports", "catalog", insert_rows, size=100).run()


# docs/guides/retries.md


def charge(job: rustqueue.Job) -> None:
    status = call_api(job.body)
    if status == 402:
        raise rustqueue.Permanent("the card was declined")
    if status == 429:
        raise rustqueue.Snooze(30)
    if status != 200:
        raise RuntimeError(f"HTTP {status}")


def run_billing(queue: rustqueue.Client) -> None:
    queue.worker("charges", "billing", charge, backoff=lambda attempts, error: 60 * attempts).run()


def retry_oldest(queue: rustqueue.Client) -> int:
    page = queue.failed("charges", "billing")
    for job in page.jobs:
        print(job.id, job.error)
    return queue.retry("charges", "billing", page.jobs)


# docs/guides/delayed-jobs.md


def schedule_reminder(queue: rustqueue.Client, order: int) -> str:
    return queue.publish_json("emails", {"order": order}, delay=3 * 86400)


def cancel_reminder(queue: rustqueue.Client, message_id: str) -> rustqueue.CancelResult:
    return queue.cancel("emails", message_id, channel="sender")


# docs/guides/unique-ids.md


def on_payment(queue: rustqueue.Client, event_id: str, body: bytes) -> None:
    if queue.publish("payments", body, unique_id=event_id).duplicate:
        print("already have", event_id)


def on_edit(queue: rustqueue.Client, document: str) -> None:
    queue.publish("jobs.index", document, unique_id=document, delay=30, replace=True)


def on_delete(queue: rustqueue.Client, document: str) -> None:
    queue.cancel("jobs.index", unique_id=document)


def schedule_invoice(queue: rustqueue.Client, customer: str, due_at: int) -> None:
    queue.publish_json("jobs.invoices", {"customer": customer, "due_at": due_at},
                       unique_id=f"{customer}-{due_at}", delay=due_at - time.time())


def run_invoices(queue: rustqueue.Client) -> None:
    def invoice(job: rustqueue.Job) -> None:
        customer, due_at = job.json()["customer"], job.json()["due_at"]
        if is_subscribed(customer):
            # This comes first, so that a failing invoice doesn't end the chain.
            schedule_invoice(queue, customer, due_at + 30 * 86400)
            send_invoice(customer, due_at)

    queue.worker("jobs.invoices", "worker", invoice).run()


# docs/guides/schedules.md


def run_reports(queue: rustqueue.Client) -> None:
    queue.worker("nightly-report", "build", lambda job: write_report(job.body.decode()[:10])).run()


# docs/guides/limits-and-keys.md


def on_change(queue: rustqueue.Client, tenant: str, change: str) -> None:
    queue.publish("accounts", change, key=tenant)


def sync(job: rustqueue.Job) -> None:
    status = call_api(job.body)
    if status == 429:
        raise rustqueue.Snooze(30, pause_key=True)
    if status != 200:
        raise RuntimeError(f"HTTP {status}")


# docs/guides/recipes.md


def send_webhook(job: rustqueue.Job) -> None:
    webhook = job.json()
    headers = {"Content-Type": "application/json", "Idempotency-Key": webhook["id"]}
    # Unlike urlopen, this follows no redirects and opens no files.
    opener = urllib.request.OpenerDirector()
    opener.add_handler(urllib.request.HTTPHandler())
    opener.add_handler(urllib.request.HTTPSHandler())
    request = urllib.request.Request(webhook["url"], json.dumps(webhook["event"]).encode(), headers)
    with opener.open(request, timeout=10) as response:
        if response.status == 410:
            raise rustqueue.Permanent("the endpoint is gone")
        if response.status >= 300:
            raise RuntimeError(f"HTTP {response.status}")


# The rest stands for your application. It prints what it's asked to do.


def say(text: str) -> None:
    print(text + "\n", end="", flush=True)  # One write, so that threads don't mix their lines.


def mail_confirmation(order: int) -> None:
    say(f"confirmed order {order}")


def make_thumbnail(job: rustqueue.Job) -> None:
    say(f"thumbnail of {job.body.decode()}")


def insert_rows(jobs: list[rustqueue.Job]) -> None:
    say(f"inserted {len(jobs)} rows")


def call_api(body: bytes) -> int:
    """Responds with the status that the body starts with."""
    say(f"called the API with {body.decode()}")
    return int(body[:3])


def is_subscribed(customer: str) -> bool:
    return customer != "former"


def send_invoice(customer: str, due_at: int) -> None:
    say(f"invoiced {customer} for {due_at}")


def write_report(day: str) -> None:
    say(f"report for {day}")


def main(name: str = "", *words: str) -> None:
    queue = rustqueue.Client()
    examples: dict[str, Callable[[], object]] = {
        "publish": publish,
        "import": lambda: print(len(start_import(queue, list(words)))),
        "sender": lambda: run_sender(queue),
        "typed": lambda: run_typed(queue),
        "thumbnails": lambda: run_thumbnails(queue),
        "catalog": lambda: run_catalog(queue),
        "billing": lambda: run_billing(queue),
        "retry": lambda: print(retry_oldest(queue)),
        "remind": lambda: print(schedule_reminder(queue, 7)),
        "cancel": lambda: print(cancel_reminder(queue, words[0])),
        "payment": lambda: on_payment(queue, words[0], b"paid"),
        "edit": lambda: on_edit(queue, words[0]),
        "delete": lambda: on_delete(queue, words[0]),
        "invoices": lambda: run_invoices(queue),
        "reports": lambda: run_reports(queue),
        "change": lambda: on_change(queue, words[0], words[1]),
        "sync": lambda: queue.worker("accounts", "sync", sync).run(),
        "webhooks": lambda: queue.worker("webhooks", "sender", send_webhook).run(),
    }
    if name not in examples:
        sys.exit("name one of these examples: " + " ".join(examples))
    examples[name]()


if __name__ == "__main__":
    main(*sys.argv[1:])
