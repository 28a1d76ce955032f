"""Tests the shop against a throwaway Broker. Run `python3 shop_test.py` with rustqueued and rustqueuectl on the PATH."""
import contextlib
import json
import logging
import os
import subprocess
import tempfile
import threading
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

import rustqueue.testing
import shop

TOPICS = Path(__file__).resolve().with_name("topics.toml")
DAY = 86400

logging.getLogger("rustqueue").setLevel(logging.ERROR)  # These tests make jobs fail on purpose.


class ShopTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        os.mkdir("sent")
        self.db = shop.connect()
        self.addCleanup(self.db.close)
        self.start_queue()

    def start_queue(self) -> None:
        self.broker = contextlib.ExitStack()
        self.addCleanup(self.broker.close)
        self.queue = self.broker.enter_context(rustqueue.testing.broker(topics_file=TOPICS))

    def ctl(self, *words: str) -> Any:
        address = self.queue.url.removeprefix("http://")
        return json.loads(subprocess.check_output(["rustqueuectl", "--brokers", address, "-o", "json", *words]))

    def unfinished(self) -> list[str]:
        return [json.loads(job["body"])["key"] for job in self.ctl("peek", "emails", "sender")["messages"]]

    def dead_letters(self) -> Any:
        return self.ctl("dead-letters", "list", "emails", "sender")["messages"]

    def work_until(self, condition: Callable[[], Any]) -> None:
        worker = self.queue.worker("emails", "sender", shop.send_email)
        thread = threading.Thread(target=worker.run)
        thread.start()
        try:
            deadline = time.monotonic() + 60
            while not condition():
                self.assertLess(time.monotonic(), deadline)
                time.sleep(0.05)
        finally:
            worker.stop()
            thread.join()

    def order(self, email: str = "ada@example.com", remind_in: float = 3 * DAY) -> int:
        order = shop.place_order(self.db, email, remind_in)
        shop.publish_outbox(self.db, self.queue)
        return order

    def test_an_unpaid_order_gets_a_reminder(self) -> None:
        self.order(remind_in=0.5)
        self.work_until(lambda: not self.unfinished())
        self.assertCountEqual(os.listdir("sent"), ["confirmation-1", "reminder-1"])

    def test_paying_cancels_the_reminder(self) -> None:
        order = self.order()
        self.work_until(lambda: self.unfinished() == ["reminder-1"])
        shop.pay(self.db, order)
        shop.cancel_reminders(self.db, self.queue)
        self.assertEqual(self.unfinished(), [])
        self.assertEqual(os.listdir("sent"), ["confirmation-1"])

    def test_paying_early_keeps_the_reminder_out_of_the_queue(self) -> None:
        shop.pay(self.db, shop.place_order(self.db, "ada@example.com", 3 * DAY))
        shop.cancel_reminders(self.db, self.queue)
        shop.publish_outbox(self.db, self.queue)
        self.assertEqual(self.unfinished(), ["confirmation-1"])

    def test_a_late_cancellation_sends_no_reminder(self) -> None:
        shop.pay(self.db, self.order(remind_in=0))
        self.work_until(lambda: not self.unfinished())
        self.assertEqual(os.listdir("sent"), ["confirmation-1"])

    def test_a_crash_of_the_relay_adds_no_job(self) -> None:
        shop.place_order(self.db, "ada@example.com", 3 * DAY)
        rows = self.db.execute("SELECT * FROM outbox").fetchall()
        shop.publish_outbox(self.db, self.queue)
        self.work_until(lambda: self.unfinished() == ["reminder-1"])
        with self.db:  # This is what a crash between the publish and the DELETE leaves behind.
            self.db.executemany("INSERT INTO outbox VALUES (?, ?, ?)", rows)
        shop.publish_outbox(self.db, self.queue)
        self.assertEqual(self.unfinished(), ["reminder-1"])

    def test_the_outbox_keeps_jobs_while_the_queue_is_down(self) -> None:
        self.broker.close()
        self.queue = rustqueue.Client(self.queue.url, timeout=1)
        with self.assertRaises(rustqueue.Error):
            self.order()
        self.start_queue()
        shop.publish_outbox(self.db, self.queue)
        self.assertCountEqual(self.unfinished(), ["confirmation-1", "reminder-1"])

    def test_a_refused_job_blocks_no_other(self) -> None:
        with self.assertLogs(level="ERROR"):
            self.order(remind_in=365 * DAY)
            self.order()
        self.assertCountEqual(self.unfinished(), ["confirmation-1", "confirmation-2", "reminder-2"])

    def test_a_failing_job_is_retried_and_then_redriven(self) -> None:
        os.rmdir("sent")
        self.order()
        self.work_until(self.dead_letters)
        [dead] = self.dead_letters()
        self.assertEqual((dead["cause"], dead["deliveries"]), ("attempts", 3))
        self.assertIn("FileNotFoundError", dead["error"])
        os.mkdir("sent")
        self.ctl("dead-letters", "redrive", "emails", "sender", "--yes")
        self.work_until(lambda: os.listdir("sent") == ["confirmation-1"])
        self.assertEqual(self.dead_letters(), [])

    def test_the_unique_id_still_cancels_a_redriven_reminder(self) -> None:
        os.rmdir("sent")
        order = self.order(remind_in=0)
        self.work_until(lambda: len(self.dead_letters()) == 2)
        self.ctl("dead-letters", "redrive", "emails", "sender", "--yes")
        shop.pay(self.db, order)
        shop.cancel_reminders(self.db, self.queue)
        self.assertEqual(self.unfinished(), ["confirmation-1"])

    def test_a_bad_address_is_rejected_and_its_dead_letter_survives_a_cancellation(self) -> None:
        order = self.order("nobody", remind_in=0)
        self.work_until(lambda: len(self.dead_letters()) == 2)
        self.assertEqual({(dead["deliveries"], dead["error"]) for dead in self.dead_letters()}, {(1, "invalid address: nobody")})
        shop.pay(self.db, order)
        with self.assertLogs(level="WARNING") as log:
            shop.cancel_reminders(self.db, self.queue)
        self.assertIn("reminder-1 may still be among the dead letters", log.output[0])


if __name__ == "__main__":
    unittest.main()
