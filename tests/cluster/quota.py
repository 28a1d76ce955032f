"""A cluster whose Channel orders/billing has limits, and workers of both protocols that record what a third party would see."""
import bisect, collections, contextlib, http.client, json, os, threading, time
from typing import NamedTuple

from tests.support.client import MESSAGE, Message
from tests.support.cluster import Cluster
from tests.support.waiting import ANSWER_SECONDS, until

HOME = 2
SLACK_SECONDS = 0.1


class Start(NamedTuple):
    """The Broker has handed the job over between these two times, however late this process was scheduled."""
    asked: float
    seen: float
    protocol: str


class LimitedCluster(Cluster):
    """Three Brokers and two proxies."""

    def __init__(self, workspace, limits, jobs, **queue):
        self.topics_file = workspace.folder / "topics.toml"
        self.write(limits)
        super().__init__(workspace, {"queue": {"topics_file": str(self.topics_file), "http_consumers": True, **queue}})
        self.home = self.brokers[HOME - 1]
        self.add_discovery().wait_healthy()
        self.proxies = [self.add_proxy(), self.add_proxy()]
        for proxy in self.proxies:
            proxy.wait_for_brokers(3)
        for number, first in enumerate(range(0, jobs, 10_000)):
            self.proxies[number % 2].publish("orders", map(str, range(first, min(jobs, first + 10_000))))

    def write(self, limits):
        draft = self.topics_file.with_suffix(".new")
        draft.write_text(f'[[topics]]\nname = "orders"\nhome = {HOME}\nchannels = [{{ name = "billing", {limits} }}]\n')
        os.replace(draft, self.topics_file)

    def channel(self):
        return self.home.channel("orders", "billing")

    def roll(self):
        for broker in self.brokers:
            broker.stop()
            broker.start().wait_healthy()


class Workers:
    """Each runs up to `slots` jobs at a time. Those that pull use the proxies in turn. All reconnect, and end with the block."""

    def __init__(self, cluster, nsq, pulling, slots, nsq_seconds=0.0, http_seconds=0.0):
        self.cluster, self.slots = cluster, slots
        self.starts, self.running, self.running_max = [], 0, 0
        self.lock, self.ending = threading.Lock(), threading.Event()
        self.threads = [threading.Thread(target=self.keep, args=(self.subscribe, nsq_seconds), daemon=True) for _ in range(nsq)]
        self.threads += [threading.Thread(target=self.keep, args=(self.pull, cluster.proxies[number % 2], http_seconds, []), daemon=True)
                         for number in range(pulling)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ending.set()
        for thread in self.threads:
            thread.join()

    def wait_for(self, count):
        """Until so many further jobs have started."""
        goal = len(self.starts) + count
        until(f"{count} further jobs have started", lambda: len(self.starts) >= goal)

    def keep(self, work, *arguments):
        while not self.ending.is_set():
            with contextlib.suppress(OSError, EOFError, http.client.HTTPException):
                work(*arguments)
            self.ending.wait(0.05)

    def begin(self, asked, protocol, count=1):
        with self.lock:
            self.starts += [Start(asked, time.monotonic(), protocol)] * count
            self.running += count
            self.running_max = max(self.running_max, self.running)

    def end(self, count):
        with self.lock:
            self.running -= count

    def subscribe(self, seconds):
        credits, jobs = collections.deque([time.monotonic()] * self.slots), collections.deque()
        with self.cluster.home.connect() as client:
            client.send(b"SUB orders billing\nRDY %d\n" % self.slots)
            try:
                client.frame()
                while not self.ending.is_set():
                    frame = client.frame(min(jobs[0][0] - time.monotonic(), 0.1) if jobs else 0.1)
                    if frame and frame[0] == MESSAGE:
                        self.begin(credits.popleft(), "nsq")
                        jobs.append((time.monotonic() + seconds, Message.parse(frame[1]).id))
                    while jobs and jobs[0][0] <= time.monotonic():
                        self.end(1)
                        credits.append(time.monotonic())
                        client.fin(jobs.popleft()[1])
            finally:
                self.end(len(jobs))

    def pull(self, proxy, seconds, receipts):
        """`receipts` outlasts a failed connection, so that no lease is left behind."""
        def post(route, query):
            connection.request("POST", f"/v1/{route}?topic=orders&channel=billing&{query}")
            response = connection.getresponse()
            body = response.read()
            if response.status not in (200, 204):
                raise ConnectionError(body)
            return json.loads(body) if body else {"messages": []}

        with contextlib.closing(http.client.HTTPConnection(proxy.address, timeout=ANSWER_SECONDS)) as connection:
            while receipts or not self.ending.is_set():
                if receipts:
                    post("finish", "receipts=" + ",".join(receipts))
                    receipts.clear()
                    continue
                asked = time.monotonic()
                receipts += [job["receipt"] for job in post("receive", f"wait=1000&lease=600000&max={self.slots}")["messages"]]
                self.begin(asked, "http", len(receipts))
                self.ending.wait(seconds if receipts else 0)
                self.end(len(receipts))


def mixed_workers(cluster, count, per_second):
    """NSQ workers would take every job, since they need no round trip. So together they can handle only half of the rate."""
    slots, nsq = max(1, per_second // 40), count // 2
    return Workers(cluster, nsq, count - nsq, slots, nsq_seconds=nsq * slots / (per_second / 2))


def excess(starts, per_second, restarts=0):
    """By how many jobs the worst period certainly exceeds its bound. It is 0 or less if the bound holds."""
    slack, worst = (1 + restarts) * (SLACK_SECONDS * per_second + 1), float("-inf")
    by_end, beginnings = sorted(starts, key=lambda start: start.seen), sorted({start.asked for start in starts})
    ends = [start.seen for start in by_end]
    for begin in beginnings[::max(1, len(beginnings) // 100)]:
        inside = [start.seen for start in by_end[bisect.bisect_left(ends, begin):] if start.asked >= begin]
        worst = max(worst, *(count - (seen - begin) * per_second - slack for count, seen in enumerate(inside, 1)))
    return worst
