"""Holds the table of NSQ errors in docs/guides/nsq-clients.md against the sources, a real Broker and a real proxy."""
import fnmatch, re

import pytest

from tests.support import ROOT
from tests.support.client import sized
from tests.support.cluster import Cluster

ROWS = [[cell.strip() for cell in line.split("|")[1:-1]]
        for line in (ROOT / "docs/guides/nsq-clients.md").read_text().partition("\n## Errors\n")[2].partition("\n## ")[0].splitlines() if line.startswith("| `E_")]
SOURCES = ("broker/clients/session*.cc", "proxy/session*.cc", "proxy/router*.cc", "nsq/*.cc", "queue/topic/*.cc")
BODY = sized(b"x")


def row_of(code):
    return next((row for row in ROWS if any(fnmatch.fnmatch(code, name) for name in re.findall(r"`(\S+?)`", row[0]))), None)


def provoke(cluster, client, command, code):
    def published():
        return sum(topic["published_count"] for topic in cluster.brokers[0].stats().values())
    before = published()
    client.send(command)
    assert client.frame()[1].split()[0].decode() == code
    try:
        client.send(b"UNKNOWN\n")
        closed = b"UNKNOWN" not in client.frame()[1]
    except (EOFError, OSError):
        closed = True
    _, _, stored, closes, _ = row_of(code)
    assert stored in ("No", "") and published() == before, code
    assert closes in ("Yes" if closed else "No", "Perhaps"), code


def test_the_table_has_every_code():
    codes = {code for pattern in SOURCES for path in (ROOT / "core").glob(pattern) for code in re.findall(r'"(E_[A-Z_]+)', path.read_text())}
    assert len(codes) > 15 and [code for code in codes if not row_of(code)] == []


@pytest.mark.parametrize("through_proxy", [False, True])
def test_errors_store_and_close_as_the_table_says(workspace, through_proxy):
    workspace.file("topics.toml", '[[topics]]\nname = "t"\nmax_backlog_bytes = "8MiB"\nchannels = [{ name = "c" }]\n')
    cluster = Cluster(workspace, {"queue": {"topics_file": "topics.toml", "max_topics": 1}}, brokers=1).complete()
    broker = cluster.brokers[0]
    server = cluster.proxy if through_proxy else broker
    broker.post("/pub?topic=t", bytes(9 << 20))
    for command in (b"FIN %016d\n", b"REQ %016d 0\n", b"TOUCH %016d\n"):
        with server.connect() as client:
            client.subscribe("t", "c")
            provoke(cluster, client, command % 0, "E_%s_FAILED" % command.split()[0].decode())
    for command, code in ((b"PUB t\n" + BODY, "E_THROTTLED"), (b"DPUB t 3600001\n" + BODY, "E_INVALID"), (b"PUB !\n" + BODY, "E_BAD_TOPIC"),
                          (b"PUB t\n" + sized(b""), "E_BAD_MESSAGE"), (b"AUTH\n" + BODY, "E_AUTH_DISABLED"),
                          (b"SUB other c\n", "E_SUB_FAILED"), (b"PUB other\n" + BODY, "E_PUB_RETRY")):
        with server.connect() as client:
            provoke(cluster, client, command, code)
    if not through_proxy:
        broker.drain()
        with broker.connect() as client:
            provoke(cluster, client, b"PUB t\n" + BODY, "E_DRAINING")


def test_pub_and_mpub_honour_defer(workspace):
    broker = workspace.broker().wait_ready()
    broker.create("t", "c")
    for route in ("/mpub", "/pub"):
        broker.post(route + "?topic=t&defer=600000", route.encode())
    broker.post("/pub?topic=t", b"at once")
    with broker.connect() as client:
        client.subscribe("t", "c", 3)
        assert client.message().body == b"at once" and broker.channel("t", "c")["deferred_count"] == 2
