"""Topics with a home, on three Brokers behind two proxies."""
import concurrent.futures, os, signal, time

import pytest

from tests.support.cluster import Cluster, Proxy
from tests.support.consumer import consume
from tests.support.waiting import until
from tests.support.web import exchange, request

pytestmark = pytest.mark.side_by_side(3)

AWAY = b"E_NO_BROKER topic's home is Broker 2, which takes no publishes now"
REFUSED = b"E_THROTTLED PUB topic's home is Broker 2"


class Homed(Cluster):
    """`jobs` lives on Broker 2, and every `mail.*` on Broker 3."""

    def __init__(self, workspace, proxy_programs=None):
        self.topics_file = workspace.folder / "topics.toml"
        self.set_home(2)
        super().__init__(workspace, {"queue": {"topics_file": str(self.topics_file), "http_consumers": True}})
        self.add_discovery().wait_healthy()
        self.home, self.proxies = self.brokers[1], []
        for name in ("first", "second"):
            part = workspace.part(name)
            self.proxies.append(part.enter_context(Proxy(proxy_programs or workspace.programs, part.folder, self.discoveries)))
        self.wait_for_brokers(3)

    def set_home(self, home):
        draft = self.topics_file.with_suffix(".new")
        draft.write_text(f'[[topics]]\nname = "jobs"\nhome = {home}\nchannels = ["c"]\n[[topics]]\nname = "mail.*"\nhome = 3\n')
        os.replace(draft, self.topics_file)

    def wait_for_brokers(self, count):
        for proxy in self.proxies:
            proxy.wait_for_brokers(count)

    def stored(self, topic):
        """By each Broker, with None for one that doesn't have the Topic."""
        return [(broker.topic(topic) or {}).get("message_count") for broker in self.brokers]


@pytest.fixture
def homed(workspace):
    return Homed(workspace)


def reply_to(client, topic):
    client.body("PUB " + topic, b"x")
    return client.frame()[1]


def receive(server, topic, wait_ms):
    """Finishes the next job, and returns its body. None if there is none."""
    names = f"?topic={topic}&channel=c"
    status, body, headers = exchange(server.address, "POST", f"/v1/receive{names}&wait={wait_ms}")
    if status == 204:
        return None
    server.post(f"/v1/finish{names}&receipt={headers['X-RustQueue-Receipt']}")
    return body


def test_every_kind_of_publish_reaches_the_home_through_both_proxies(homed):
    for proxy in homed.proxies:
        for topic in ("jobs", "mail.eu", "other") * 3:
            proxy.post("/pub?topic=" + topic, b"x")
            proxy.post("/mpub?topic=" + topic, b"x\nx")
        with proxy.connect() as client:
            for topic in ("jobs", "mail.eu") * 3:
                client.pub(topic, b"x")
                client.pub(topic, b"x", defer_ms=10)
                client.mpub(topic, [b"x", b"x"])
        assert "broker_avoided" not in proxy.output()
    assert (homed.stored("jobs"), homed.stored("mail.eu")) == ([None, 42, None], [None, None, 42])
    assert not any("home is Broker" in broker.output() for broker in homed.brokers)
    until("discovery names only the home", lambda: homed.discoveries[0].listed("/lookup?topic=jobs") == [homed.home.tcp])


def test_pipelined_publishes_keep_their_order_on_the_way_to_two_homes(homed):
    bodies = [b"%d" % number for number in range(100)]
    with homed.proxies[0].connect() as client:
        for body in bodies:
            client.body("PUB jobs", body)
            client.body("PUB mail.eu", body)
        assert {client.frame()[1] for _ in range(200)} == {b"OK"}
    for broker, topic in ((homed.home, "jobs"), (homed.brokers[2], "mail.eu")):
        assert [message.body for message in sorted(consume(broker.tcp, topic, "c", 100), key=lambda each: each.id)] == bodies


def test_a_worker_that_comes_first_creates_the_topic_only_at_home(homed):
    until("the home has the Channel", lambda: receive(homed.proxies[0], "mail.us", 100) or
          "c" in (homed.brokers[2].topic("mail.us") or {"channels": ()})["channels"])
    assert homed.stored("mail.us") == [None, None, 0]
    homed.proxies[1].post("/pub?topic=mail.us", b"first")
    assert receive(homed.proxies[0], "mail.us", 10_000) == b"first"


def test_a_client_that_cannot_be_moved_is_told_what_to_do(homed):
    assert request(homed.brokers[0].address, "POST", "/pub?topic=jobs", b"x")[:2] == (
        429, {"message": "E_THROTTLED", "detail": "topic's home is Broker 2", "subcode": "not_home", "home": 2})
    replies = set()
    for _ in range(3):  # Connections take turns among the Brokers.
        with homed.proxies[0].connect() as tunnel:
            tunnel.identify(padding=" " * 17_000)  # The proxy treats so long an IDENTIFY as it treats compression.
            replies.add(reply_to(tunnel, "jobs"))
    assert replies - {b"OK"} == {REFUSED + b"; connect to it directly, or to a proxy without compression or mutual TLS"}


@pytest.mark.parametrize("fault", ["stopped", "killed", "frozen"])
def test_a_home_that_is_away_is_named_and_holds_up_no_other_topic(homed, fault):
    proxy = homed.proxies[0]
    client = proxy.connect()
    client.pub("jobs", b"before")
    {"stopped": homed.home.stop, "killed": homed.home.kill, "frozen": lambda: homed.home.process.send_signal(signal.SIGSTOP)}[fault]()
    homed.wait_for_brokers(2)
    if fault == "frozen":
        until("the connection has left the home", lambda: any(each.metric("rustqueue_tcp_connections") for each in homed.brokers[::2]))

    with concurrent.futures.ThreadPoolExecutor(40) as pool:
        waiting = [pool.submit(each.post, "/pub?topic=jobs", b"x", want=503) for each in homed.proxies * 20]
        slowest, rounds = 0.0, 0
        while not all(each.done() for each in waiting):
            began = time.monotonic()
            proxy.post("/pub?topic=other", b"x")
            assert (reply_to(client, "jobs"), reply_to(client, "other")) == (REFUSED, b"OK")
            slowest, rounds = max(slowest, time.monotonic() - began), rounds + 1
            time.sleep(0.05)
        assert {each.result()[1].strip() for each in waiting} == {AWAY}
    assert rounds > 10 and slowest < 4, "a publish has waited for the home"

    homed.home.process.send_signal(signal.SIGCONT) if fault == "frozen" else homed.home.restart()
    homed.proxies[1].post("/pub?topic=jobs", b"after")
    until("the NSQ producer reaches the home again", lambda: reply_to(client, "jobs") == b"OK")
    assert homed.stored("jobs") == [None, 3, None]


def test_a_topic_leaves_a_dead_home_when_the_file_changes(homed):
    for proxy in homed.proxies:
        proxy.post("/pub?topic=jobs", b"old")
    homed.home.kill()
    homed.set_home(1)
    for proxy in homed.proxies:
        until("the new home takes a publish", lambda proxy=proxy: proxy.post("/pub?topic=jobs", b"new", want=None)[0] == 200)
    homed.home.restart()
    assert sorted(until("a job arrives", lambda: receive(homed.proxies[0], "jobs", 1000)) for _ in range(4)) == [b"new"] * 2 + [b"old"] * 2


@pytest.mark.gate
def test_a_proxy_of_the_previous_release_finds_the_home(workspace, options):
    if not options.older:
        pytest.skip("it needs --older")
    homed = Homed(workspace, options.older)
    for proxy in homed.proxies:
        for _ in range(10):
            with proxy.connect() as client:
                client.pub("jobs", b"x")
        for topic in ("jobs", "mail.eu") * 10:
            proxy.post("/pub?topic=" + topic, b"x")
    assert (homed.stored("jobs"), homed.stored("mail.eu")) == ([None, 40, None], [None, None, 20])
