"""rustqueuectl with scripts/run and scripts/cluster, in a private network: the manual's first commands, the token that the
scripts create, and a TTL Topic behind the proxy."""
import json, socket

import pytest

from tests.docs import sandbox
from tests.support.waiting import until
from tests.support.web import request

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)

OWNERS = (4261, 4271, 4281)
FAILED_JOBS = "/api/v1/management/dead-letters?topic=jobs&channel=c"


@pytest.fixture(scope="module")
def tree(shared):
    return sandbox.enter(shared)


class Feed:
    """A WebSocket live feed whose frames are short."""

    def __init__(self, port, topic):
        self.socket = socket.create_connection(("127.0.0.1", port), 120)
        self.socket.sendall(b"GET /v1/ws/topics/%s HTTP/1.1\r\nHost: broker\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                            b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: rustqueue.live.v1\r\n\r\n" % topic.encode())
        self.input = self.socket.makefile("rb")
        status = self.input.readline()
        assert b" 101 " in status, status
        while self.input.readline() != b"\r\n":
            pass
        assert b"ready" in self.frame()[1], "the feed is not ready"

    def frame(self):
        kind, size = self.input.read(2)
        return kind & 15, self.input.read(int.from_bytes(self.input.read(2), "big") if size == 126 else size)

    def body(self):
        while True:
            kind, payload = self.frame()
            if kind == 2:
                return payload[24:]


def prices(port):
    return request("127.0.0.1:%d" % port, "GET", "/v1/stats?topic=prices")[1]["topics"][0]


def a_ttl_topic_holds_behind_the_proxy(tree):
    sandbox.paste("rustqueuectl topic create prices --ttl 3s --lookup 127.0.0.1:4161", tree)
    feeds = [Feed(port, "prices") for port in OWNERS]
    bodies = [b"price %d" % i for i in range(30)]
    for body in bodies:
        assert request("127.0.0.1:4151", "POST", "/pub?topic=prices", body)[0] == 200, "POST /pub"
    shares = [prices(port)["published_count"] for port in OWNERS]
    assert sum(shares) == 30 and all(shares), "the proxy did not spread them: %s" % shares
    assert sorted(feed.body() for feed, share in zip(feeds, shares) for _ in range(share)) == sorted(bodies), "the feeds"
    until("all 30 expire", lambda: json.loads(sandbox.paste("rustqueuectl peek prices --lookup 127.0.0.1:4161 -o json", tree))["depth"] == 0)


def test_the_manual_works_on_the_local_cluster(tree):
    start = sandbox.block("docs/operations/rustqueuectl.md", "--admin-token")
    commands = sandbox.block("docs/operations/rustqueuectl.md", "peek greetings")
    with sandbox.terminal("env RUSTQUEUE_WEBSOCKET_ENABLED=true " + start, tree, "stops everything"):
        until("discovery lists all Brokers", lambda: request("127.0.0.1:4151", "GET", "/v1/health")[1]["brokers"] == 3)
        assert " hello" in sandbox.screen(commands, tree), "peek did not show the body"
        assert request("127.0.0.1:4261", "POST", "/topic/delete?topic=greetings")[0] == 401, "the Broker has no admin token"
        assert request("127.0.0.1:4261", "GET", "/v1/manage/dead-letters")[0] == request("127.0.0.1:4180", "GET", FAILED_JOBS)[0] == 404
        a_ttl_topic_holds_behind_the_proxy(tree)


def test_without_a_kubeconfig_only_a_command_that_reads_uses_the_local_ports(tree):
    def run(line):
        return sandbox.paste(f"unset KUBECONFIG; HOME=$PWD; {line} 2>&1 || echo status $?", tree)
    with sandbox.terminal("scripts/cluster", tree, "stops everything"):
        until("discovery lists all Brokers", lambda: request("127.0.0.1:4151", "GET", "/v1/health")[1]["brokers"] == 3)
        request("127.0.0.1:4151", "POST", "/pub?topic=guessed", b"hello")
        request("127.0.0.1:4261", "POST", "/topic/create?topic=jobs")
        request("127.0.0.1:4261", "POST", "/channel/create?topic=jobs&channel=c")
        failed_jobs = request("127.0.0.1:4180", "GET", FAILED_JOBS)[1]
        assert failed_jobs["has_errors"] and not failed_jobs["missing_brokers"], failed_jobs
        shown = run("rustqueuectl peek guessed")
        assert "uses --lookup 127.0.0.1:4161" in shown and "\thello\n" in shown
        for line in ("topic delete guessed --yes", "pub guessed more", "cancel guessed --id 0001000000000001", "consume guessed c -- true"):
            assert "add --lookup 127.0.0.1:4161\nstatus 1" in run("rustqueuectl " + line)
        for line in ("RUSTQUEUE_LOOKUP= rustqueuectl", "KUBECONFIG= rustqueuectl", "rustqueuectl -n prod"):
            assert "guessed" not in run(line + " topics")
    with sandbox.terminal("scripts/run", tree, "serving"):
        assert "uses --brokers 127.0.0.1:4151" in run("rustqueuectl topic list")


def test_one_broker_shows_bodies_with_and_without_a_token(tree):
    for flag in " --admin-token", "":
        with sandbox.terminal("scripts/run" + flag, tree, "serving"):
            printed = sandbox.paste("rustqueuectl pub greetings hello --brokers 127.0.0.1 && rustqueuectl peek greetings --brokers 127.0.0.1", tree)
            assert "\thello\n" in printed, printed
    assert (tree / "state/rustqueue/admin.token").stat().st_mode & 0o077 == 0, "others can read the token"
