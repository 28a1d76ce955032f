"""go-nsq, pynsq, nsqjs and nsq-j publish with several messages in flight, straight to a Broker and through the proxy, and some of
those messages are refused, for each reason in turn. Every message that a library reported as successful must be stored.

With --older, it runs both mixes with the previous release.

Each library runs as one process that reads orders, a line each: `PRODUCER ADDRESS OPTIONS TOPIC:BODY:SIZE...`. It makes a
producer for each new name, keeps eight publishes in flight, pads each body with blanks to its size, and prints `BODY ok` or `BODY
error TEXT` as the library reports it.
"""
import contextlib, dataclasses, itertools, json, struct, subprocess, threading, time

import pytest

from tests.cluster.audit import stored
from tests.compat import build
from tests.support.client import Nsq
from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import Site

MIB = 1 << 20
BUDGET = 10 * MIB       # close to the least that the Broker accepts
HELD = 1_000_000        # by each stalled upload
# The code, and the Topic and size of a message that gets it.
REFUSED = {"throttled": ("E_THROTTLED", "t", 600_000), "fenced": ("E_PUB_FAILED", "gone", 1), "too many Topics": ("E_PUB_RETRY", "another", 1),
           "too large": ("E_BAD_MESSAGE", "t", MIB + 1), "bad name": ("E_BAD_TOPIC", "bad!name", 1)}
CONFIG = {"queue": {"max_topics": 1, "max_message_bytes": MIB, "bootstrap_retention_seconds": 3600},
          "limits": {"max_body_bytes": MIB, "node_publish_inflight_bytes": BUDGET, "connection_publish_inflight_bytes": BUDGET}}
GRANT = {"ttl": 3600, "identity": "test", "authorizations": [{"topic": ".*", "channels": [".*"], "permissions": ["publish"]}]}


class Library:
    def __init__(self, workspace, name):
        self.name, self.reports = name, {}
        self.process = workspace.piped(*build.client(name, "windows"), stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            body, _, report = line.strip().partition(" ")
            self.reports[body] = report


class Queue:
    """One Broker with the Topic `t`, discovery and a proxy."""

    def __init__(self, workspace, brokers_from, proxy_from, auth=None):
        self.workspace, self.auth, token = workspace, auth, workspace.file("token", "console")
        security = {"console_token_file": token, "console_management_enabled": True, "auth_http_addresses": [auth] if auth else []}
        cluster = Cluster(workspace, {**CONFIG, "security": security}, brokers=1, admin_token="admin", program=brokers_from / "rustqueued")
        self.broker = cluster.brokers[0]
        fences = {"topics": {"gone": int(time.time() + 3600) * 1000}}
        self.broker.post("/v1/manage/fences/sync", fences, {"Authorization": "Bearer console"})
        self.broker.create("t")
        cluster.add_discovery("--registry-token-file", token, programs=proxy_from)
        self.proxy = cluster.add_proxy(programs=proxy_from)

    def hold_budget(self):
        """Stalled uploads take all of the budget that large messages may use. Small ones still pass."""
        for size in [HELD] * 8 + [REFUSED["throttled"][2]]:
            upload = self.workspace.enter_context(Nsq(self.broker.tcp))
            for line, body in [("IDENTIFY", b'{"heartbeat_interval": 60000}')] + [("AUTH", b"secret")] * bool(self.auth):
                upload.body(line, body)
                assert upload.frame()[0] == 0, line
            upload.send(b"PUB t\n" + struct.pack(">I", size))

    def stored_after_a_crash(self):
        del self.broker.config["security"]
        return {body.rstrip() for body in stored(self.broker.restart(), "t")}


@dataclasses.dataclass(frozen=True)
class Case:
    library: str
    queue: str
    route: str
    options: str        # that pynsq's program knows
    reason: str
    code: str | None    # None: the connection fails without a frame

    def __str__(self):
        return "-".join((self.library, self.route, self.options, *self.reason.split()))


class Producer:
    def __init__(self, case, library, queue):
        self.case, self.library, self.queue, self.bodies = case, library, queue, []

    def order(self, messages):
        """Pairs of Topic and size."""
        port = self.queue.proxy.tcp if self.case.route == "proxy" else self.queue.broker.tcp
        words = ["%x" % id(self), "127.0.0.1:%d" % port, self.case.options]
        for topic, size in messages:
            self.bodies.append("%s.%d" % (words[0], len(self.bodies)))
            words.append("%s:%s:%d" % (topic, self.bodies[-1], size))
        print(*words, file=self.library.process.stdin, flush=True)

    def reports(self):
        until("%s reports on each publish" % self.case, lambda: all(body in self.library.reports for body in self.bodies))
        return {body: self.library.reports[body] for body in self.bodies}


def plan():
    for library, route in itertools.product(build.LIBRARIES, ("direct", "proxy")):
        for reason, (code, _, _) in REFUSED.items():
            yield Case(library, "busy", route, "default", reason, code)
        yield Case(library, "draining", route, "default", "draining", "E_DRAINING")
        yield Case(library, "dying", route, "default", "no Broker", "E_NO_BROKER" if route == "proxy" else None)
        if library == "pynsq":  # Compression and AUTH make a tunnel.
            for queue, options in ("busy", "renamed"), ("busy", "renamed,deflate"), ("secured", "auth"), ("secured", "renamed,auth"):
                yield Case(library, queue, route, options, "throttled", "E_THROTTLED")


def pytest_generate_tests(metafunc):
    mixes = ["older-brokers", "older-proxy"] if metafunc.config.option.older else ["current"]
    metafunc.parametrize("mix, case", [(mix, case) for mix in mixes for case in plan()], ids=str)


def run_together(workspace, cases, brokers_from, proxy_from):
    """For each case, what its library has reported and what its Broker has stored."""
    libraries = {name: Library(workspace, name) for name in {case.library for case in cases}}
    auth = workspace.enter_context(contextlib.closing(Site(lambda *_: (200, json.dumps(GRANT).encode()))))
    queues = {role: Queue(workspace.part(role), brokers_from, proxy_from, auth.address if role == "secured" else None)
              for role in ("busy", "secured", "draining", "dying")}
    for queue in queues.values():
        queue.proxy.wait_healthy()
    producers = [Producer(case, libraries[case.library], queues[case.queue]) for case in cases]
    for producer in producers:
        producer.order([("t", 1)])
    for producer in producers:
        assert set(producer.reports().values()) == {"ok"}, producer.case
    queues["busy"].hold_budget()
    queues["secured"].hold_budget()
    queues["draining"].broker.drain()
    queues["dying"].broker.kill()
    for producer in producers:
        refused = REFUSED[producer.case.reason][1:] if producer.case.reason in REFUSED else ("t", 1)
        producer.order([refused if i % 4 == 2 else ("t", 1) for i in range(24)])
    for producer in producers:
        producer.reports()
    kept = {queue: queue.stored_after_a_crash() for queue in queues.values()}
    return {producer.case: (producer.reports(), kept[producer.queue]) for producer in producers}


@pytest.fixture(scope="module")
def outcomes(shared, selected, options):
    found = {}
    for mix in sorted({each["mix"] for each in selected}):
        programs = (options.older if mix == older else options.programs for older in ("older-brokers", "older-proxy"))
        with shared.part(mix) as workspace:
            found[mix] = run_together(workspace, [each["case"] for each in selected if each["mix"] == mix], *programs)
    return found


def test_no_refusal_is_reported_as_a_success(outcomes, mix, case):
    reports, kept = outcomes[mix][case]
    errors = [report for report in reports.values() if report != "ok"]
    missing = [body for body, report in reports.items() if report == "ok" and body not in kept]
    assert not missing, "%d of %d successful messages are not stored" % (len(missing), len(reports) - len(errors))
    assert errors, "nothing was refused"
    # nsq-j does not pass the Broker's text on, and the others check names themselves.
    hidden = case.code is None or case.library == "nsq-j" or (case.reason == "bad name" and case.library != "go-nsq")
    assert hidden or any(case.code in error for error in errors), "no %s among %s" % (case.code, sorted(set(errors)))
