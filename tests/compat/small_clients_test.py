"""segmentio/nsq-go, squeaky, gnsq and ansq, and the framing of nsq-ruby, directly and through the proxy. See also --nsqd.

Each program in small_clients/ has the same command line:

    publish ADDRESS TOPIC BODY...   publishes the bodies one by one
    batch ADDRESS TOPIC BODY...     publishes all but the last as one batch, and then the last on the same connection
    consume ADDRESS TOPIC           reads the Channel `work`, prints attempts and bodies, and requeues each first attempt
    fail ADDRESS TOPIC              the same, but requeues every attempt
"""
import json, re, struct

import pytest

from tests.compat import build, daemon
from tests.support.client import batch
from tests.support.cluster import Cluster
from tests.support.consumer import consume
from tests.support.program import Program

BODIES = ["a", "two words", "x" * 5000, "last"]
each_library = pytest.mark.parametrize("library", ["segmentio", "squeaky", "gnsq", "ansq"])


@pytest.fixture(scope="module", params=["direct", "proxy"])
def servers(request, shared, options):
    """The server to which a client connects, and the one that stores the messages."""
    if request.param == "direct":
        server = daemon.start(shared, options.nsqd or "rustqueue-nsqd")
        return server, server
    if options.nsqd:
        pytest.skip("the proxy needs a Broker")
    cluster = Cluster(shared, brokers=1).complete()
    return cluster.proxy, cluster.brokers[0]


def run(workspace, library, *arguments):
    return workspace.enter_context(Program(workspace.folder, library, [*build.small_client(library), *arguments]))


def stored(broker, topic, count):
    return [message.body.decode() for message in consume(broker.tcp, topic, "work", count)]


@each_library
@pytest.mark.parametrize("mode", ["publish", "batch"])
def test_producer(workspace, servers, library, mode):
    (entry, broker), topic = servers, f"{library}-{mode}"
    producer = run(workspace, library, mode, entry.tcp_address, topic, *BODIES)
    assert producer.wait() == 0, producer.output()
    assert stored(broker, topic, len(BODIES)) == BODIES


@each_library
def test_consumer_requeues_and_finishes(workspace, servers, library):
    (entry, broker), topic = servers, f"{library}-consume"
    broker.create(topic, "work")
    broker.publish(topic, BODIES)
    consumer = run(workspace, library, "consume", entry.tcp_address, topic)

    def answers():
        clients = broker.nsq_stats(topic)["channels"]["work"]["clients"] or []
        return [(row["requeue_count"], row["finish_count"]) for row in clients]
    consumer.wait_until("has requeued and finished each message", lambda: answers() == [(len(BODIES), len(BODIES))])
    deliveries = re.findall(r"^attempt (\d+): (.*)", consumer.output(), re.M)
    assert sorted(deliveries) == sorted((attempt, body) for attempt in "12" for body in BODIES)


@each_library
def test_a_job_that_always_fails_becomes_a_dead_letter(workspace, library):
    """Only gnsq gives up before the Broker does."""
    broker = workspace.broker({"queue": {"max_delivery_attempts": 30}, "security": {"open_bodies": True}}).wait_ready()
    broker.create("orders", "work")
    broker.publish("orders", BODIES)
    consumer = run(workspace, library, "fail", broker.tcp_address, "orders")
    consumer.wait_until("has failed every job for the last time", lambda: broker.channel("orders", "work")["depth"] == 0)
    letters = json.loads(broker.get("/v1/dead-letters?topic=orders&channel=work")[1])["messages"]
    assert [letter["cause"] for letter in letters] == ["rejected" if library == "gnsq" else "attempts"] * len(BODIES)


def test_batches_framed_as_by_nsq_ruby(servers):
    """Its outer size leaves out the count, and it sends the next command without waiting for the answer."""
    entry, broker = servers
    bodies = [f"message-{number}" for number in range(60)]
    with entry.connect() as producer:
        producer.identify(client_id="ruby")
        for first in range(0, 60, 3):
            payload = batch([body.encode() for body in bodies[first:first + 3]])
            producer.send(b"MPUB ruby\n" + struct.pack(">I", len(payload) - 4) + payload)
        for _ in range(20):
            producer.expect_ok("MPUB")
    assert stored(broker, "ruby", 60) == bodies
