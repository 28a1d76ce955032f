"""A cluster that lets workers pull, and the example workers on it."""
import collections, json, re, sys

from tests.compat import build
from tests.support import ROOT
from tests.support.broker import merge
from tests.support.cluster import Cluster
from tests.support.program import Program
from tests.support.waiting import until
from tests.support.web import exchange

LANGUAGES = ("python", "node", "go")
NAMES = "?topic=orders&channel=billing"
CONFIG = {"queue": {"http_consumers": True, "message_timeout_ms": 3000}, "security": {"open_bodies": True}}


def worker_commands():
    examples = ROOT / "examples"
    return {"python": [sys.executable, examples / "python/worker.py"], "node": ["node", examples / "node/worker.js"],
            "go": build.go_worker()}


class Shop(Cluster):
    def __init__(self, workspace, commands=None, config=None, **options):
        super().__init__(workspace, merge(CONFIG, config), **options)
        self.complete().create("orders", "billing")
        self.commands, self.workers = commands, []

    def start_worker(self, language):
        argv = [*build.MEMORY_LIMIT, *self.commands[language], "orders", "billing", "http://" + self.proxy.address]
        name = f"{language}-{len(self.workers)}"
        self.workers.append(self.workspace.enter_context(Program(self.folder, name, argv, env={"no_proxy": "*"})))
        return self.workers[-1]

    def order(self, texts, **job):
        """Spreads the jobs over the Brokers."""
        texts = list(texts)
        for index, broker in enumerate(self.brokers[:len(texts)]):
            broker.publish("orders", (json.dumps({"text": text, **job}) for text in texts[index::len(self.brokers)]))
        return set(texts)

    def done(self):
        """How often the workers have done each job."""
        return collections.Counter(text for worker in self.workers for text in re.findall(r"^done: (.*)$", worker.output(), re.M))

    def total(self, field):
        return sum(broker.channel("orders", "billing")[field] for broker in self.brokers)

    def wait_until_done(self, texts):
        until("every job is done", lambda: texts <= set(self.done()))
        until("every job is finished", lambda: self.total("depth") == 0)

    def receive(self, more=""):
        wait = "" if "wait=" in more else "&wait=20000"
        return exchange(self.proxy.address, "POST", "/v1/receive" + NAMES + more + wait)

    def answer(self, verb, headers, body=b""):
        return self.proxy.post(f"/v1/{verb}{NAMES}&receipt={headers['X-RustQueue-Receipt']}", body, want=None)[0]
