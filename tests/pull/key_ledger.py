"""HTTP workers on a Channel with `max_running_per_key = 1`, and the record of every job that started out of turn."""
import collections, contextlib, http.client, json, random, threading

from tests.cluster.quota import LimitedCluster
from tests.pull.attributes import Sent, publish_batch
from tests.support.waiting import ANSWER_SECONDS, need, until

WORKERS, BATCH, HANDLER_SECONDS, FAILING_SHARE = 8, 25, 0.005, 0.1
CRASH_PAUSE_MS = 2000


class Ledger:
    """A job's body is its key and its number within that key."""

    def __init__(self):
        self.lock = threading.Lock()
        self.latest, self.succeeded = collections.Counter(), collections.Counter()  # numbers, by key
        self.running = collections.Counter()
        self.starts, self.retries = 0, 0
        self.overlaps, self.overtakers, self.late_repeats = [], [], []

    def begin(self, jobs):
        with self.lock:
            for key, number in jobs:
                if self.running[key]:
                    self.overlaps.append((key, number))
                if number > self.succeeded[key] + 1:
                    self.overtakers.append((key, number))
                if number < self.latest[key]:
                    self.late_repeats.append((key, number))
                self.running[key] += 1
                self.latest[key] = max(self.latest[key], number)
            self.starts += len(jobs)

    def end(self, jobs, succeeded):
        with self.lock:
            for key, number in jobs:
                self.running[key] -= 1
                if succeeded:
                    self.succeeded[key] = max(self.succeeded[key], number)
            self.retries += 0 if succeeded else len(jobs)


class Worker(threading.Thread):
    """It fails some of its batches, and repeats a report until it has a result."""

    def __init__(self, proxy, ledger, seed):
        super().__init__(daemon=True)
        self.connection = http.client.HTTPConnection(proxy.address, timeout=ANSWER_SECONDS)
        self.ledger, self.draws, self.ending, self.receive = ledger, random.Random(seed), threading.Event(), None

    def post(self, route, query):
        """Returns None if no Broker has served it."""
        try:
            self.connection.request("POST", f"/v1/{route}?topic=orders&channel=billing&{query}")
            response = self.connection.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException):
            self.connection.close()
            return None
        need(response.status in (200, 204, 503), f"{route}: {response.status} {body[:200]!r}")
        return json.loads(body) if response.status == 200 else None

    def run(self):
        with contextlib.closing(self.connection):
            while not self.ending.is_set():
                self.receive = object()
                rows = (self.post("receive", f"wait=100&lease=60000&max={BATCH}") or {}).get("messages", [])
                jobs = [(row["key"], int(row["body"].removeprefix(row["key"] + " "))) for row in rows]
                self.ledger.begin(jobs)
                self.receive = None
                self.ending.wait(HANDLER_SECONDS)
                if jobs:
                    self.report(jobs, "receipts=" + ",".join(row["receipt"] for row in rows))

    def report(self, jobs, receipts):
        succeeded = self.draws.random() >= FAILING_SHARE
        self.ledger.end(jobs, succeeded)
        request = ("finish", receipts) if succeeded else ("requeue", f"{receipts}&defer={self.draws.choice([0, 20])}")
        while self.post(*request) is None and not self.ending.wait(0.05):
            pass


class KeyedCluster(LimitedCluster):
    def __init__(self, workspace):
        super().__init__(workspace, "max_running_per_key = 1", jobs=0, message_timeout_ms=CRASH_PAUSE_MS)
        self.ledger, self.published = Ledger(), collections.Counter()
        self.workers = [Worker(self.proxies[number % 2], self.ledger, number) for number in range(WORKERS)]

    def fill(self, jobs, keys):
        draws = random.Random(1)
        for first in range(0, jobs, 1000):
            messages = []
            for _ in range(min(1000, jobs - first)):
                self.published[key := f"customer-{draws.randrange(keys)}"] += 1
                messages.append(Sent(f"{key} {self.published[key]}".encode(), key))
            publish_batch(self.proxies[0], messages)

    def kill_home(self):
        """A job that the dead Broker had sent is in the ledger before the next one starts, however late its worker runs."""
        self.home.kill()
        receives = [(worker, worker.receive) for worker in self.workers if worker.receive]
        until("the receives have ended", lambda: all(worker.receive is not receive for worker, receive in receives))
        self.home.start().wait_healthy()

    def unfinished(self):
        need(all(worker.is_alive() for worker in self.workers), "a worker has failed")
        return self.channel()["depth"]

    def work(self, disturb, times):
        """Finishes all jobs, and calls `disturb` at even steps. Returns how often it has done so while jobs were left."""
        total, disturbed = self.published.total(), 0
        for worker in self.workers:
            worker.start()
            self.workspace.callback(worker.join)
            self.workspace.callback(worker.ending.set)
        for step in range(times, 0, -1):
            until("the workers go on", lambda step=step: self.unfinished() <= total * step // (times + 1))
            if self.unfinished():
                disturb()
                disturbed += 1
        until("every job is finished", lambda: self.unfinished() == 0)
        need(self.ledger.succeeded == self.published, "jobs are gone that no worker has run")
        return disturbed
