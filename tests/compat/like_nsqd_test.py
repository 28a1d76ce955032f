"""Uses of nsqd that meet a limit or a rule of the Broker. They run on rustqueue-nsqd, or with --nsqd on that program."""
import concurrent.futures, functools, resource, time, urllib.parse

import pytest

from tests.compat import build, daemon
from tests.support.program import Program
from tests.support.waiting import until

MANY = 1100  # more than the Broker's 1,024 workers, and than its 1,024 durable Channels of a Topic


@pytest.fixture
def start(workspace, options):
    return functools.partial(daemon.start, workspace, options.nsqd or "rustqueue-nsqd")


@pytest.fixture
def descriptors():
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limits[1], limits[1]))
    yield
    resource.setrlimit(resource.RLIMIT_NOFILE, limits)


def subscriber(server, topic, channel, rdy):
    client = server.connect()
    client.identify(output_buffer_size=-1)
    client.subscribe(topic, channel, rdy)
    path = "/stats?format=json&" + urllib.parse.urlencode({"topic": topic, "channel": channel})
    until("the RDY is in force", lambda: b'"ready_count":%d,' % rdy in server.get(path)[1])
    return client


def numbered(count, size=0):
    return [(b"%04d" % number).ljust(size) for number in range(count)]


@pytest.mark.parametrize("bad, delay_ms, work_seconds", [(1, 0, 0), (15, 200, 0.02)], ids=["at-once", "delayed"])
def test_failing_messages_let_the_others_through(start, bad, delay_ms, work_seconds):
    """One round of the bad messages takes longer than their delay, so one of them is always due."""
    server, good = start(), 0
    with subscriber(server, "jobs", "work", 1) as consumer:
        server.publish("jobs", ["bad"] * bad + ["good"] * 50)
        for _ in range(2 * (bad + 50)):
            message = consumer.message()
            if message.body == b"bad":
                time.sleep(work_seconds)
                consumer.req(message.id, delay_ms)
            elif (good := good + 1) < 50:
                consumer.fin(message.id)
            else:
                break
    assert good == 50


def test_a_topic_forgets_what_its_only_ephemeral_channel_has_finished(start, monkeypatch):
    monkeypatch.setenv("RUSTQUEUE_BOOTSTRAP_RETENTION_SECONDS", "1")
    server, bodies = start(), numbered(100, 1000)
    with subscriber(server, "events", "web#ephemeral", 2500) as listener, server.connect() as producer:
        for _ in range(20):
            producer.mpub("events", bodies)
            assert sorted(listener.take(100)) == bodies
        time.sleep(2)  # The bootstrap window passes.
        until("the Topic is empty", lambda: server.nsq_stats("events")["depth"] == 0)
        with subscriber(server, "events", "later", 1) as later:
            producer.pub("events", b"new")
            assert later.take(1) == [b"new"]


def test_an_ephemeral_first_channel_gets_the_backlog(start):
    server = start()
    with server.connect() as producer:
        producer.mpub("events", numbered(10))
    with subscriber(server, "events", "tail#ephemeral", 10) as consumer:
        assert sorted(consumer.take(10)) == numbered(10)


def test_nsq_tail_leaves_the_backlog_to_the_first_worker(start, workspace, options):
    if options.nsqd:
        pytest.skip("nsqd gives the backlog to nsq_tail")
    server = start()
    server.publish("orders", ["old"] * 20)
    tail = workspace.enter_context(Program(workspace.folder, "tail", [
        *build.MEMORY_LIMIT, build.nsq_programs()["nsq_tail"], "-topic=orders", "-nsqd-tcp-address=" + server.tcp_address, "-n=1"]))
    until("nsq_tail has subscribed", lambda: any(row["clients"] for row in server.nsq_stats("orders")["channels"].values()))
    server.publish("orders", ["new"])
    assert tail.wait() == 0 and "new" in tail.output().splitlines(), tail.tail()
    with subscriber(server, "orders", "billing", 100) as worker:
        assert worker.take(21) == [b"old"] * 20 + [b"new"]


def test_a_ready_ephemeral_consumer_needs_no_queue(start, options):
    if options.nsqd:
        pytest.skip("how many messages nsqd drops here depends on the machine's load")
    server = start("-mem-queue-size=0")

    def produce(bodies):
        with server.connect() as producer:
            for body in bodies:
                producer.pub("events", body)
    with subscriber(server, "events", "web#ephemeral", 2500) as consumer, concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(produce, [numbered(800)[first::8] for first in range(8)]))
        assert sorted(consumer.take(800)) == numbered(800)


def test_a_full_ephemeral_topic_leaves_room_for_another(start):
    """The slow Topic gets 100 MB, and the node's budget of 64 MiB holds about 670 of those messages."""
    server, bodies = start(), numbered(1000, 100_000)
    with (subscriber(server, "slow#ephemeral", "web#ephemeral", 0) as slow,
          subscriber(server, "fast#ephemeral", "web#ephemeral", 2500) as fast, server.connect() as producer):
        for topic, count in (("slow#ephemeral", 1000), ("fast#ephemeral", 10)):
            for body in bodies[:count]:
                producer.pub(topic, body)
        assert sorted(fast.take(10)) == bodies[:10]
        slow.send(b"RDY 100\n")
        assert len(set(slow.take(600)) & set(bodies)) == 600


@pytest.mark.parametrize("suffix", ["", "#ephemeral"], ids=["durable", "ephemeral"])
def test_many_topics_are_active(descriptors, start, suffix):
    server, topics = start(), [f"topic-{number}{suffix}" for number in range(MANY)]
    with server.connect() as producer:
        for topic in topics:
            producer.pub(topic, topic.encode())
    for topic in (topics[0], topics[-1]):
        with subscriber(server, topic, "work", 1) as consumer:
            assert consumer.take(1) == [topic.encode()]


def test_a_topic_has_many_ephemeral_channels(descriptors, start, workspace):
    server, listeners = start(), []
    for number in range(MANY):
        listeners.append(workspace.enter_context(server.connect()))
        listeners[-1].subscribe("events", f"user-{number}#ephemeral", 1)
    server.publish("events", ["news"])
    assert [listener.take(1) for listener in listeners] == [[b"news"]] * MANY
