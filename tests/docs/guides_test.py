"""The guides' commands for workers, dead letters, rewinds and load, pasted beside a Broker that has the guides' addresses."""
import contextlib, json, re, signal, sys

import pytest

from tests.compat import build
from tests.docs import sandbox
from tests.support import ROOT
from tests.support.namespaces import loopback_up
from tests.support.waiting import until
from tests.support.web import exchange

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES, prepare=build.nsq_programs)

BROKER, INTERRUPTED = {"RUSTQUEUE_BROKERS": "127.0.0.1:4151"}, -signal.SIGINT
INVOICE = '{"order": 7, "cents": 100}'


@pytest.fixture(scope="module")
def tree(shared):
    root = sandbox.enter(shared, build.OUT / "nsq")
    sandbox.own_etc(shared)
    (root / "topics.toml").write_text(sandbox.listing("docs/operations/topics.md", "toml", "billing"))
    return root


@pytest.fixture(autouse=True)
def servers(tree):
    with sandbox.terminal("rustqueued --dev", tree, "serving", TMPDIR=str(tree), RUSTQUEUE_TOPICS_FILE="topics.toml", RUSTQUEUE_HTTP_ADDRESS=":4151",
                          RUSTQUEUE_WEBSOCKET_ENABLED="true"):
        until("the Channel exists", lambda: b"billing" in exchange("127.0.0.1:4151", "GET", "/channels?topic=orders")[1])
        with sandbox.terminal("rustqueue-discovery --brokers 127.0.0.1:4151", tree, " ready"):
            yield


def publish(topic, *bodies):
    assert exchange("127.0.0.1:4151", "POST", "/mpub?topic=" + topic, "\n".join(bodies).encode())[0] == 200


def topic_of(name):
    return json.loads(exchange("127.0.0.1:4151", "GET", "/v1/stats?topic=" + name)[1])["topics"][0]


def depth(topic="orders", channel="billing"):
    return next((each["depth"] for each in topic_of(topic)["channels"] if each["name"] == channel), None)


@contextlib.contextmanager
def function(tree):
    def listens():
        with contextlib.suppress(OSError):
            return exchange("127.0.0.1:8080", "POST", "/", b"{}")[0] == 422
    (tree / "function.py").write_text(sandbox.listing("docs/guides/other-languages.md", "python", "Handler"))
    with sandbox.terminal(sys.executable + " function.py", tree, "", INTERRUPTED):
        until("the function listens", listens)
        yield


def test_each_kind_of_worker_finishes_a_job(tree):
    (tree / "bill.sh").write_text("#!/bin/sh\ncat\n")
    (tree / "bill.sh").chmod(0o755)
    command, post = sandbox.block("docs/guides/other-languages.md", "--timeout 5m").splitlines()
    with function(tree):
        for worker, status in ((command, INTERRUPTED), (post, INTERRUPTED), (sandbox.block("docs/guides/nsq-clients.md", "nsq_to_http"), 0)):
            publish("orders", INVOICE)
            with sandbox.terminal(worker, tree, "", status):
                until("the job is finished by " + worker, lambda: depth() == 0)


def test_the_function_stores_rejects_and_fails(tree):
    rejected, too_large_to_store = ["no JSON", '{"order": 1e999, "cents": 1}'], '{"order": 1e30, "cents": 1}'
    publish("invoices", INVOICE, INVOICE, *rejected, too_large_to_store)
    with function(tree), sandbox.terminal(sandbox.block("docs/guides/other-languages.md", "--reject 422"), tree, 'HTTP 500 "OverflowError', INTERRUPTED):
        until("only the failed one is left", lambda: depth("invoices") == 1)
    letters = json.loads(sandbox.paste("rustqueuectl dead-letters list invoices billing -o json", tree, **BROKER))["messages"]
    assert sorted(each["body"] for each in letters) == rejected and all("not an invoice" in each["error"] for each in letters)


def test_a_job_is_inspected_redriven_and_rewound(tree):
    publish("orders", '{"order": 7}')
    assert '{"order": 7}' in sandbox.screen(sandbox.block("docs/operations/runbook.md", "peek orders"), tree, **BROKER)
    sandbox.paste("! rustqueuectl consume orders billing --count 1 --reject 1 -- false", tree, **BROKER)
    until("it is a dead letter", lambda: depth() == 0)
    shown = sandbox.screen(sandbox.block("docs/operations/runbook.md", "# discards them"), tree, **BROKER)
    assert "exit status 1" in shown and "redrove 1 dead letter" in shown and depth() == 1
    shown = sandbox.screen(sandbox.block("docs/operations/topics.md", "channel rewind"), tree, **BROKER)
    assert shown.count("[y/N]") == 2 and (depth(), depth(channel="replay")) == (2, 1), shown


def test_the_lease_of_a_dead_worker_is_released(tree):
    def receive(wait):
        return exchange("127.0.0.1:4151", "POST", f"/v1/receive?topic=orders&channel=billing&lease=900000&wait={wait}")[:2]

    publish("orders", INVOICE)
    assert (receive(20_000), receive(0)) == ((200, INVOICE.encode()), (204, b""))
    peek = re.search(r"`(rustqueuectl peek .*? in-flight)`", (ROOT / "docs/operations/runbook.md").read_text())[1]
    [held] = json.loads(sandbox.paste(peek + " -o json", tree, **BROKER))["messages"]
    sandbox.screen(sandbox.block("docs/operations/runbook.md", "dead-letters move"), tree, ID=held["id"], **BROKER)
    assert receive(20_000) == (200, INVOICE.encode())


def test_a_ttl_topic_serves_a_live_feed(tree):
    sandbox.screen(sandbox.block("docs/concepts.md", "--ttl"), tree)
    assert topic_of("prices")["delivery_mode"] == "TTL_DISCARD"
    until("discovery knows the Topic", lambda: b"http_port" in exchange("127.0.0.1:4161", "GET", "/lookup?topic=prices")[1])
    (tree / "feed.mjs").write_text(sandbox.listing("docs/guides/recipes.md", "js", "WebSocket"))
    with sandbox.terminal("node feed.mjs", tree, "ready", INTERRUPTED) as feed:
        publish("prices", "42 euros")
        until("the feed shows the message", lambda: "\n42 euros\n" in feed.shown())


def test_a_script_finds_the_large_backlog(tree):
    for _ in range(2):
        publish("large", *"x" * 50_001)
    assert sandbox.screen(sandbox.block("docs/operations/rustqueuectl.md", "jq"), tree, **BROKER) == "large\n"


def test_the_console(tree):
    loopback_up("10.0.0.1", "10.0.0.2")
    with sandbox.terminal(sandbox.block("docs/operations/console.md", "--brokers"), tree, "serving"):
        until("it shows the Topic", lambda: b"orders" in exchange("127.0.0.1:4180", "GET", "/api/v1/snapshot")[1])


def test_the_soak_test(tree):
    """The page tells the reader to choose the duration."""
    block = re.sub(r"--duration \w+", "--duration 2s", sandbox.block("docs/operations/checklist.md", "rustqueue-ledger"))
    assert sandbox.screen(block, tree, 300).count('"missing":0') == 2


def test_the_load_test(tree):
    sandbox.screen(sandbox.block("docs/operations/checklist.md", "rustqueue-bench"), tree, 300)
