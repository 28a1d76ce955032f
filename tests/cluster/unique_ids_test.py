"""Unique IDs on real processes: two Brokers behind two proxies, with the home killed and its power cut."""
import collections, contextlib, http.client, json, os, random, signal, threading, time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.pull.attributes import KEYS, target
from tests.support import ROOT, workers
from tests.support.client import batch
from tests.support.cluster import Cluster, Proxy
from tests.support.consumer import consume
from tests.support.waiting import until
from tests.support.web import get
from tests.volume import device

pytestmark = [pytest.mark.side_by_side(3), pytest.mark.namespaces("--mount")]

ENTRY = '[[topics]]\nname = "jobs"\nhome = {home}\nunique_seconds = "1h"\nchannels = ["c"]\n'
FULL_SIZE = pytest.param(100_000, marks=pytest.mark.gate)


def framed(jobs):
    """The body of /mpub?binary=unique, for pairs of a unique ID and a body."""
    return bytes(4) + batch([bytes([0, 0, len(name.encode())]) + name.encode() + body for name, body in jobs])


class Named(Cluster):
    def __init__(self, workspace, disk=None):
        self.disk, self.topics_file = disk, workspace.folder / "topics.toml"
        self.set_home(2)
        if disk:
            (workspace.folder / "broker-2").symlink_to(disk.root)
        super().__init__(workspace, {"queue": {"topics_file": str(self.topics_file)}}, brokers=2)
        self.add_discovery().wait_healthy()
        self.home, self.proxies = self.brokers[1], []
        for part in map(workspace.part, ("first", "second")):
            self.proxies.append(part.enter_context(Proxy(workspace.programs, part.folder, self.discoveries)))
            self.proxies[-1].wait_for_brokers(2)

    def set_home(self, home):
        self.topics_file.with_suffix(".new").write_text(ENTRY.format(home=home))
        os.replace(self.topics_file.with_suffix(".new"), self.topics_file)

    def crash(self, cuts_power):
        if cuts_power:
            self.disk.tell("cut")
            self.home.process.kill()
            self.disk.tell("free")
        self.home.kill()
        if cuts_power:
            self.disk.power_on()
        self.home.start().wait_healthy()

    def race(self, requests, crashes):
        """64 callers send each request until it has a response. Returns the responses, in the order of the requests."""
        own, responses, connections = threading.local(), [None] * len(requests), []

        def send(index):
            if not hasattr(own, "connection"):
                own.connection = http.client.HTTPConnection(self.proxies[index % 2].address, timeout=60)
                connections.append(own.connection)
            query, jobs = requests[index]
            for _ in range(600):
                try:
                    own.connection.request("POST", "/mpub?topic=jobs&binary=unique" + query, framed(jobs))
                    response = own.connection.getresponse()
                    body = response.read()
                    if response.status == 200:
                        responses[index] = json.loads(body)
                        return
                    assert response.status in (429, 502, 503, 504), body
                except OSError, http.client.HTTPException:
                    own.connection.close()
                time.sleep(0.1)
            pytest.fail("a request gets no response")
        with ThreadPoolExecutor(64) as pool:
            sent = [pool.submit(send, index) for index in range(len(requests))]
            for number in range(1, crashes + 1):
                sent[len(sent) * number // (crashes + 1)].result()
                self.crash(cuts_power=self.disk and number % 2)
            for each in sent:
                each.result()
        for connection in connections:
            connection.close()
        return responses

    def backlog(self):
        return consume(self.home.tcp, "jobs", "c", self.home.channel("jobs", "c")["depth"])


@pytest.fixture
def crashing(workspace):
    """Where no loop device can be made, every crash is a kill."""
    with contextlib.ExitStack() as stack:
        disk = None
        if not device.obstacle():
            workers.require("--mount")
            disk = stack.enter_context(device.Device(device.build(ROOT / "build/bench"), workspace.folder, 4 << 30,
                                                     (1e5, 1e9, 200), True))
        cluster = Named(workspace, disk)
        stack.callback(cluster.home.kill)
        yield cluster


@pytest.mark.parametrize("count", [1500, FULL_SIZE])
def test_each_id_has_one_job_and_all_its_responses_name_it(crashing, options, count):
    draws = random.Random(options.seed)
    names = sorted((f"id-{number}" for number in range(count) for _ in range(3)), key=lambda name: int(name[3:]) + draws.gauss(0, 40))
    requests = []
    while names:
        requests.append(("", [(name, name.encode()) for name in (names.pop() for _ in range(min(len(names), draws.choice([1, 1, 4]))))]))
    named, new = collections.defaultdict(set), collections.Counter()
    for (_, jobs), response in zip(requests, crashing.race(requests, crashes=2 if count < 10_000 else 12)):
        for index, (name, _) in enumerate(jobs):
            named[name].add(response["ids"][index])
            new[name] += index not in response["duplicates"]
    stored = crashing.backlog()
    assert len(stored) == count and max(new.values()) == 1
    assert {message.body.decode(): {message.id} for message in stored} == named


def test_a_thousand_replacements_leave_the_last_job(crashing):
    responses = crashing.race([("&replace=true", [("reminder", b"%d" % number)]) for number in range(1000)], crashes=3)
    newest = max(range(1000), key=lambda number: responses[number]["ids"])
    assert [(message.id, message.body) for message in crashing.backlog()] == [(*responses[newest]["ids"], b"%d" % newest)]


def test_any_text_names_a_job_for_the_proxy_and_rustqueuectl_also_after_its_home_has_moved(workspace):
    cluster = Named(workspace)
    proxy, ids = cluster.proxies[0], {}
    for name in KEYS:
        ids[name] = json.loads(proxy.post(target("pub", "jobs", unique_id=name, ids="true"), b"job")[1])["first_id"]
        cluster.ctl("pub", "jobs", "again", "--unique-id", name)
        assert ids[name].encode() in cluster.ctl("find", "jobs", "--unique-id", name).stdout
    cluster.ctl("pub", "jobs", "moved", "--unique-id", KEYS[0], "--replace")
    cluster.ctl("cancel", "jobs", "--unique-id", KEYS[1])
    assert proxy.get(target("v1/find", "jobs", unique_id=KEYS[1]))[0] == 404
    cluster.set_home(1)
    until("the new home has the Topic", lambda: cluster.brokers[0].topic("jobs"))
    for name in KEYS[3:]:
        assert ids[name] in json.dumps(get(proxy.address, target("v1/find", "jobs", unique_id=name)))
        assert json.loads(proxy.post(target("topic/cancel", "jobs", unique_id=name))[1])["results"][0]["result"] == "cancelled"
    assert sorted(message.body for message in cluster.backlog()) == [b"job", b"moved"]


def test_without_its_home_an_id_is_unresolved_and_not_unknown(workspace):
    cluster = Named(workspace)
    cluster.home.kill()
    assert b"E_UNRESOLVED" in cluster.proxies[0].post("/topic/cancel?topic=jobs&unique_id=a", want=503)[1]
    assert cluster.ctl("cancel", "jobs", "--unique-id", "a", status=None).returncode != 0


@pytest.mark.parametrize(("agent", "stored"), [("rustqueue-python/1", 0), ("curl/8", 1)])
def test_a_broker_that_wakes_drops_the_publish_of_a_library_that_has_left(workspace, agent, stored):
    broker = workspace.broker().wait_healthy()
    with contextlib.closing(http.client.HTTPConnection(broker.address)) as caller:
        caller.request("POST", "/pub?topic=t", b"before", {"User-Agent": agent})
        caller.getresponse().read()
        broker.process.send_signal(signal.SIGSTOP)
        until("it has stopped", lambda: "(stopped)" in broker.proc("status"))
        caller.request("POST", "/pub?topic=t", b"abandoned", {"User-Agent": agent})
    broker.process.send_signal(signal.SIGCONT)
    time.sleep(0.2)
    broker.publish("t", ["after"])
    assert broker.topic("t")["message_count"] == 2 + stored


@pytest.mark.gate
def test_four_million_delayed_jobs_fit_the_default_budget(workspace):
    broker = workspace.broker({"queue": {"topics_file": workspace.file("topics.toml", ENTRY.format(home=1))}}, base={}).wait_healthy()

    def publish(first, want=200):
        jobs = [(f"reminder-{number}", b"job") for number in range(first, first + 10_000)]
        return broker.post("/mpub?topic=jobs&binary=unique&defer=3000000", framed(jobs), want=want)
    for first in range(0, 4_190_000, 10_000):
        if first in (400_000, 4_000_000):
            broker.kill()
            began = time.monotonic()
            broker.start().wait_healthy()
            print(f"{first:,} IDs: the start takes {time.monotonic() - began:.1f} s and {broker.peak_bytes() >> 20} MiB")
        publish(first)
    assert b"limits.node_unique_bytes" in publish(4_190_000, want=429)[1]
    assert all(len(json.loads(publish(first)[1])["duplicates"]) == 10_000 for first in range(0, 4_190_000, 10_000))
