"""rustqueue-ledger and its twin on the official Go client (tests/soak), side by side against real Brokers and discovery: what
each verdict takes.

Both run at the same time on Topics of their own, so one disturbance is enough for the two.
"""
import itertools, json, os, signal, socket, stat, time

import pytest

from tests.cluster.relay import Relay
from tests.compat import build
from tests.support.waiting import until
from tests.support.web import request

KEYS = {"topic", "acknowledged", "consumed_unique", "duplicate", "missing", "unconfirmed_consumed", "publish_errors", "unexpected", "duration_seconds"}
CHANNEL = "ledger"


class Run:
    """One ledger, from its start to its report."""

    def __init__(self, world, name, argv, flags):
        self.name, self.ready = name, os.path.join(world.directory, name + ".ready")
        self.program = world.workspace.run(*argv, "-ready-file", self.ready, *flags, name=name)

    def topic(self):
        def there():
            running = self.program.process.poll() is None
            assert os.path.exists(self.ready) or running, "%s has ended: %s" % (self.name, self.program.output()[-300:])
            return os.path.exists(self.ready)
        until("%s has written its ready file" % self.name, there)
        with open(self.ready) as f:
            return f.read()

    def end(self, sent=signal.SIGTERM):
        """(exit status, report). SIGTERM ends publishing."""
        if sent is not None:
            self.program.process.send_signal(sent)
        status = self.program.wait()
        lines = [line for line in self.program.output().splitlines() if line.startswith("{")]
        assert len(lines) == 1, "%s says %s" % (self.name, self.program.output()[-300:])
        return status, json.loads(lines[0])


class World:
    def __init__(self, cluster):
        self.cluster, self.workspace, self.directory, self.lookup = cluster, cluster.workspace, cluster.folder, cluster.lookup
        self.programs, self.serial = {"rustqueue-ledger": ["rustqueue-ledger"], "go-ledger": build.go_ledger()}, itertools.count(1)
        # Two ledgers on a Broker that discovery does not know take their 30 s beside all other cases.
        self.never_listed = self.both(tcp=self.workspace.broker(node=99).wait_ready().tcp_address)

    def run(self, name, *flags):
        return Run(self, "%s-%d" % (name, next(self.serial)), self.programs[name], flags)

    def compat(self, mode, *args):
        """A ledger of tests/compat/go."""
        return self.workspace.run(*build.go_client(), mode, *args, name="%s-%d" % (mode, next(self.serial)))

    def both(self, *flags, tcp=None, lookup=None):
        tcp = tcp or ",".join(s.tcp_address for s in self.cluster.brokers)
        flags = {"-lookup": lookup or self.lookup, "-tcp": tcp, "-duration": "10m", "-grace": "60s", "-rate": "300", **dict(zip(flags[::2], flags[1::2]))}
        return [self.run(name, *[word for pair in flags.items() for word in pair]) for name in self.programs]

    def stored(self, topic):
        """Messages that the Brokers that answer have taken so far."""
        return sum((s.nsq_stats(topic) or {"message_count": 0})["message_count"] for s in self.cluster.brokers if s.process.poll() is None)

    def more(self, topic, count=100):
        before = self.stored(topic)
        until("%d more messages of %s" % (count, topic), lambda: self.stored(topic) >= before + count)


@pytest.fixture(scope="module")
def w(start_cluster):
    return World(start_cluster(4))


def proves(run, sent=signal.SIGTERM):
    status, report = run.end(sent)
    assert status == 0 and report["acknowledged"] > 0 and report["missing"] == report["unexpected"] == 0, \
        "%s: status %s, %s" % (run.name, status, report)
    return report


def fails_with(run, key):
    status, report = run.end()
    assert status == 1 and report[key] > 0, "%s: status %s, %s" % (run.name, status, report)
    return report


def test_L01_flags_that_make_no_sense(w):
    with socket.create_server(("127.0.0.1", 0)) as server:
        address = "127.0.0.1:%d" % server.getsockname()[1]
        for flag, value, status in (("-rate", "-1", 1), ("-duration", "0s", 1), ("-grace", "0s", 1), ("-rate", "fast", 2), ("-what", "1", 2)):
            for run in w.both(flag, value, tcp=address, lookup=address):
                assert run.program.wait() == status, "%s %s: %s" % (flag, value, run.program.output())
        server.setblocking(False)
        try:
            server.accept()
        except BlockingIOError:
            return
        pytest.fail("it connected")


def test_L02_L12_a_fresh_cluster_gets_topic_and_channel(w):
    runs = w.both("-rate", "1")
    for run in runs:
        topic = run.topic()
        assert stat.S_IMODE(os.stat(run.ready).st_mode) == 0o600, "%s: mode of the ready file" % run.name
        assert CHANNEL in request(w.lookup, "GET", "/channels?topic=" + topic)[1]["channels"], \
            "%s: ready before the Channel is listed" % run.name
        assert all(CHANNEL in s.nsq_stats(topic)["channels"] for s in w.cluster.brokers), "%s: not on every Broker" % run.name
    for run in runs:
        until("something was published", lambda run=run: w.stored(run.topic()) > 0)
        assert proves(run)["topic"] == run.topic(), "the Topic in the ready file"


def test_L04_a_clean_run(w):
    for run in w.both("-duration", "2s"):
        report = proves(run, None)
        assert KEYS <= set(report) and report["consumed_unique"] == report["acknowledged"] and not report["publish_errors"], \
            str(report)


def test_L05_one_broker_is_down(w):
    runs = w.both()
    for run in runs:
        w.more(run.topic())
    w.cluster.brokers[0].kill()
    for run in runs:
        w.more(run.topic())
    w.cluster.brokers[0].restart()
    for run in runs:
        w.more(run.topic())
        proves(run)


def test_L06_all_brokers_are_down(w):
    runs = w.both()
    for run in runs:
        w.more(run.topic())
    for server in w.cluster.brokers:
        server.kill()
    time.sleep(1.5)     # in which publishes fail; nobody is there who could say so
    for server in w.cluster.brokers:
        server.restart()
    for run in runs:
        w.more(run.topic())
        assert proves(run)["publish_errors"] > 0, "%s: no publish failed" % run.name


def test_L07_acknowledgements_are_lost(w):
    server = w.cluster.brokers[0]
    relay = Relay(server.tcp)
    try:
        runs = w.both(tcp=relay.address)
        for run in runs:
            w.more(run.topic())
        relay.lose_answers = True
        until("every producer has lost an answer", lambda: all(c["lost"] for c in relay.producers()))
        relay.lose_answers = False
        for connection in relay.producers():
            relay.close(connection)
        for run in runs:
            w.more(run.topic(), 50)
            report = proves(run)
            assert report["unconfirmed_consumed"] > 0 and report["publish_errors"] > 0 and report["duplicate"] == 0, \
                "%s: %s" % (run.name, report)
    finally:
        relay.end()


def test_L08_a_broker_dies_before_a_finish_is_durable(w):
    relay = Relay(w.cluster.brokers[0].tcp)
    try:
        runs = w.both(tcp=relay.address)
        for run in runs:
            w.more(run.topic())
        until("consumers behind the relay", lambda: relay.ready(20) >= len(runs))
        relay.lose_finishes = True
        for run in runs:
            until("messages in flight", lambda run=run: w.cluster.brokers[0].nsq_stats(run.topic())["channels"][CHANNEL]["in_flight_count"] > 20)
        w.cluster.brokers[0].kill()
        relay.lose_finishes = False
        w.cluster.brokers[0].restart()
        for run in runs:
            w.more(run.topic(), 50)
            assert proves(run)["duplicate"] > 0, "%s: nothing came twice" % run.name
    finally:
        relay.end()


def test_L09_a_message_is_lost(w):
    """What an operator empties was acknowledged and never comes."""
    runs = w.both("-grace", "3s")
    server = w.cluster.brokers[1]
    for run in runs:
        channel = "?topic=%s&channel=%s" % (run.topic(), CHANNEL)
        server.post("/channel/pause" + channel)
        until("a backlog", lambda run=run: server.nsq_stats(run.topic())["channels"][CHANNEL]["depth"] > 20)
        server.post("/channel/empty" + channel)
        server.post("/channel/unpause" + channel)
    for run in runs:
        report = fails_with(run, "missing")
        if "missing_ranges" in report:
            assert {r["address"] for r in report["missing_ranges"]} == {server.tcp_address}, str(report["missing_ranges"])


def test_L10_a_foreign_body(w):
    for run in w.both():
        w.cluster.brokers[1].publish(run.topic(), ["somebody else's"])
        w.more(run.topic())
        fails_with(run, "unexpected")


def test_L11_nothing_is_acknowledged(w):
    for run in w.both("-rate", "1", "-duration", "50ms"):
        status, report = run.end(None)
        assert status == 1 and report["acknowledged"] == 0, "%s: status %s, %s" % (run.name, status, report)


def test_L13_a_file_that_is_no_ledger(w):
    with socket.create_server(("127.0.0.1", 0)) as server:
        for text, why in (("", "empty"), ("a\n\nb\n", "blank"), ("a\nb\na\n", "twice")):
            path = os.path.join(w.directory, "expected")
            with open(path, "w") as f:
                f.write(text)
            run = w.compat("ledger", "127.0.0.1:%d" % server.getsockname()[1], "t", "c", path, "5")
            assert run.wait() == 1 and why in run.output(), "%s: %s" % (why, run.output())
        server.setblocking(False)
        try:
            server.accept()
        except BlockingIOError:
            return
        pytest.fail("it connected")


def test_L15_an_operational_ledger_and_a_rollout(w):
    """Each Broker is replaced as the operator does it, the first one as a canary that has to take traffic before the others
    follow."""
    run = w.compat("operational-ledger", w.cluster.proxy.address, w.lookup, "600", "3")
    line = until("it is ready", lambda: [x for x in run.output().splitlines() if x.startswith("operational-ledger-ready ")])[0]
    topic = line.split("topic=")[1].split()[0]
    for server in w.cluster.brokers:
        server.drain()
        until("it is no publisher", lambda server=server: server.tcp not in
              [p["tcp_port"] for p in request(w.lookup, "GET", "/v1/publishers")[1]["producers"]])
        until("its backlog is gone", lambda server=server: server.nsq_stats(topic)["channels"][CHANNEL]["depth"] == 0)
        server.terminate()
        server.restart()
        before = server.nsq_stats(topic)["message_count"]
        until("it takes traffic", lambda server=server, before=before: server.nsq_stats(topic)["message_count"] > before)
    until("enough was published", lambda: w.stored(topic) >= 110)
    status, report = run.terminate(), json.loads(run.output().splitlines()[-1])
    assert status == 0 and report["expected"] >= 100 and report["missing"] == report["publish_errors"] == 0 and report["max_connections"] >= 3, \
        str(report)


def test_L05_the_ledger_is_killed_too(w):
    """Producers know the proxy alone, consumers discovery alone; the ledger is killed and goes on, and a Broker dies, too."""
    flags = ["-lookup", w.lookup, "-publish", w.cluster.proxy.tcp_address, "-duration", "10m", "-rate", "2000",
             "-state", os.path.join(w.directory, "ledger.state")]
    run = w.run("rustqueue-ledger", *flags)
    topic = run.topic()
    second = w.run("rustqueue-ledger", *flags).program
    assert second.wait() == 1 and "another process" in second.output(), "two with one state file: " + second.output()
    for i in range(4):
        w.more(topic, 500)
        run.program.kill()
        if i == 1:
            w.cluster.brokers[2].kill()
            w.cluster.brokers[2].restart()
        run = w.run("rustqueue-ledger", *flags)
    w.more(topic, 500)
    assert proves(run)["topic"] == topic, "it began anew"


def test_L03_a_channel_that_is_never_listed(w):
    for run in w.never_listed:
        assert run.program.wait() == 1 and "does not list" in run.program.output(), run.program.output()[-300:]
        assert not os.path.exists(run.ready), "%s: a ready file" % run.name


def test_L14_nothing_missing_and_no_connection(w, broker):
    """The last message lies in the ledger's socket when the Broker dies."""
    server = broker
    bodies = ["body-%d" % i for i in range(50)]
    path = os.path.join(w.directory, "expected")
    with open(path, "w") as f:
        f.write("\n".join(bodies) + "\n")

    def channel():
        return (server.nsq_stats("listed") or {"channels": {}})["channels"].get("c", {"depth": -1, "in_flight_count": -1})
    server.publish("listed", bodies[:-1])
    for dies in (False, True):
        if dies:
            server.post("/topic/delete?topic=listed")
            server.publish("listed", bodies[:-1])
        run = w.compat("ledger", server.address, "listed", "c", path, "60")
        until("all but one are finished", lambda: (channel()["depth"], channel()["in_flight_count"]) == (0, 0))
        run.process.send_signal(signal.SIGSTOP)
        server.publish("listed", bodies[-1:])
        until("the last one is on its way", lambda: channel()["in_flight_count"] == 1)
        if dies:
            server.kill()
        run.process.send_signal(signal.SIGCONT)
        status = run.wait()
        report = json.loads(run.output().splitlines()[-1])
        wanted = (1, 0) if dies else (0, 1)
        assert (status, report["connections"], report["missing"]) == (*wanted, 0), "status %s, %s" % (status, report)
