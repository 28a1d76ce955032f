"""A worker of each library and an NSQ worker share a Channel with `max_running_per_key = 1`, while its home is disturbed."""
import collections, contextlib, itertools, json, random, threading, time
from typing import NamedTuple

from tests.clients.drivers import LANGUAGES, Driver, command
from tests.cluster.quota import LimitedCluster
from tests.pull.attributes import Sent, publish_batch
from tests.support.waiting import until

LONGEST_JOB_SECONDS = 0.2
ACTIONS = {"": 90, "once retry 0.01": 5, "sleep 0.02": 4, f"sleep {LONGEST_JOB_SECONDS}": 1}


class Run(NamedTuple):
    """One call of a handler. A failed one ends at once."""
    began: float
    ended: float
    name: str  # KEY/NUMBER
    id: str


class OrderTrial(LimitedCluster):
    def __init__(self, workspace, jobs, keys, **queue):
        for language in LANGUAGES:
            command(language)
        super().__init__(workspace, "max_running_per_key = 1", jobs=0, **queue)
        self.jobs, self.cancelled, self.crashes, self.nsq_runs = jobs, set(), [], []
        draws, numbers = random.Random(1), collections.Counter()
        for first in range(0, jobs, 1000):
            messages = []
            for action in draws.choices([*ACTIONS], [*ACTIONS.values()], k=min(1000, jobs - first)):
                numbers[key := f"customer-{draws.randrange(keys)}"] += 1
                messages.append(Sent(f"{key}/{numbers[key]} {action}".encode(), key))
            publish_batch(self.proxies[0], messages)
        options = {"topics": ["orders"], "channel": "billing", "handler": "script", "concurrency": 16}
        self.drivers = [workspace.enter_context(Driver(self.folder, language, language, "work", options | {"url": f"http://{proxy.address}"}))
                        for language, proxy in zip(LANGUAGES, itertools.cycle(self.proxies))]
        threading.Thread(target=self.work_over_nsq, daemon=True).start()

    def work_over_nsq(self):
        while not self.ending.wait(0.05):
            with contextlib.suppress(OSError, EOFError), self.home.connect() as client:
                client.subscribe("orders", "billing", 16)
                while not self.ending.is_set():
                    if message := client.message(0.1):
                        self.nsq_runs.append(Run(now := time.time(), now, message.body.split()[0].decode(), message.id))
                        client.fin(message.id)

    def crash(self):
        self.home.kill()
        self.home.start().wait_healthy()
        self.crashes.append(time.time())

    def cancel(self):
        """A restart forgets the pause for a cancelled job, so this waits until their handlers have ended."""
        for state in ("in_flight", "waiting"):
            listed = json.loads(self.home.get(f"/v1/peek?topic=orders&channel=billing&limit=10&state={state}")[1])["messages"]
            if ids := [each["id"] for each in listed]:
                self.home.post("/topic/cancel?topic=orders&id=" + ",".join(ids))
                self.cancelled.update(ids)
        time.sleep(2 * LONGEST_JOB_SECONDS)

    def run(self, rounds, patience):
        """Returns how many disturbances have met a backlog."""
        steps, met = [self.cancel, self.crash, self.cancel, self.roll] * rounds, 0
        for number, step in enumerate(steps, 1):
            left = self.jobs - self.jobs * number // (2 * len(steps))
            until("the workers go on", lambda left=left: self.channel()["depth"] <= left, patience)
            met += self.channel()["depth"] > 0
            step()
        until("every job is finished", lambda: self.channel()["depth"] == 0, patience)
        return met

    def runs_by_key(self):
        runs = list(self.nsq_runs)
        for driver in self.drivers:
            ends = collections.defaultdict(list)
            for event in driver.events("done") + driver.events("cancelled"):
                ends[event["id"], event["attempts"]].append(event["time"])
            for event in driver.events("start"):
                later = [end for end in ends[event["id"], event["attempts"]] if 0 <= end - event["time"] < 10 * LONGEST_JOB_SECONDS]
                runs.append(Run(event["time"], min(later, default=event["time"]), event["name"], event["id"]))
        by_key = collections.defaultdict(list)
        for run in sorted(runs):
            by_key[run.name.partition("/")[0]].append(run)
        return by_key

    def verdict(self):
        """Counts what must not happen, and returns that with the longest pause of a key after a crash."""
        by_key = self.runs_by_key()
        pairs = [pair for runs in by_key.values() for pair in itertools.pairwise(runs)]
        ran = {run.id for runs in by_key.values() for run in runs}
        faults = {"overlaps": sum(later.began < earlier.ended for earlier, later in pairs),
                  "jobs out of order": sum(later.id < earlier.id for earlier, later in pairs),
                  "jobs that never ran": self.jobs - len(ran | self.cancelled)}
        pauses = [later.began - crash for earlier, later in pairs if earlier.id == later.id
                  for crash in [crash for crash in self.crashes if earlier.began < crash < later.began][-1:]]
        return faults, max(pauses, default=0)
