"""A queue with the Channel jobs/workers, and one library's drivers on it."""
import base64, json

from tests.clients.drivers import Driver, command
from tests.clients.relay import Relay
from tests.support.broker import merge
from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import exchange

CONFIG = {"security": {"open_bodies": True}}
NAMES = "?topic=jobs&channel=workers"


def numbered(prefix, count, action=""):
    return [f"{prefix}-{number} {action}".strip() for number in range(count)]


def names(jobs):
    return [job.split()[0] for job in jobs]


def once_each(jobs):
    return dict.fromkeys(names(jobs), 1)


class Rig(Cluster):
    """Drivers reach it through the relay, and then through the proxy unless `proxy` is false. Other keywords are settings of [queue]."""

    def __init__(self, workspace, language, brokers=1, *, proxy=True, config=None, topics=("jobs",), admin_token="",
                 deliveries=15, **queue):
        command(language)  # Building it must not count toward a lease or a timeout.
        queue["max_delivery_attempts"] = deliveries + 1
        super().__init__(workspace, merge(merge(CONFIG, {"queue": queue}), config), brokers, admin_token)
        self.language, self.broker, self.drivers = language, self.brokers[0], []
        for topic in topics:
            self.create(topic, "workers")
        if proxy:
            self.add_discovery().wait_healthy()
            self.add_proxy().wait_for_brokers(brokers)
        self.relay = Relay((self.proxy if proxy else self.broker).address)
        workspace.callback(self.relay.close)

    def driver(self, mode, options, env):
        driver = Driver(self.folder, f"{mode}-{len(self.drivers)}", self.language, mode, {"url": self.relay.url, **options}, env)
        self.drivers.append(self.workspace.enter_context(driver))
        return driver

    def worker(self, env=None, **options):
        return self.driver("work", {"topics": ["jobs"], "channel": "workers", "handler": "script", **options}, env)

    def producer(self, env=None, **options):
        return self.driver("call", options, env)

    def put(self, *jobs, topic="jobs"):
        """Spreads the jobs over the Brokers."""
        for index, broker in enumerate(self.brokers[:len(jobs)]):
            share = jobs[index::len(self.brokers)]
            for start in range(0, len(share), 10_000):
                broker.publish(topic, share[start:start + 10_000])
        return jobs

    def release(self, file="go"):
        """Ends the action `await FILE`."""
        (self.folder / file).touch()

    def total(self, field, topic="jobs"):
        return sum(broker.channel(topic, "workers")[field] for broker in self.brokers)

    def waiting(self):
        """The bodies of the first 100 unfinished jobs on `broker`, by their IDs."""
        messages = json.loads(self.broker.get("/v1/peek" + NAMES + "&limit=100")[1])["messages"]
        return {each["id"]: base64.b64decode(each["body_base64"]).decode() for each in messages}

    def wait_until_empty(self, topic="jobs"):
        until("every job is finished", lambda: self.total("depth", topic) == 0)

    def dead_letters(self, count):
        """Waits for that many, and returns them by their jobs' names."""
        def listed():
            status, body = self.broker.get("/v1/dead-letters" + NAMES)
            letters = json.loads(body)["messages"] if status == 200 else []
            return len(letters) >= count and {base64.b64decode(letter["body_base64"]).decode().split()[0]: letter for letter in letters}
        return until(f"{count} dead letters", listed)

    def next_attempts(self):
        """Receives a job, and returns which attempt that is."""
        status, _, headers = exchange(self.broker.address, "POST", "/v1/receive" + NAMES + "&wait=20000")
        assert status == 200
        return int(headers["X-RustQueue-Attempts"])
