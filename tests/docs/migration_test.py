"""The migration page and the README's swap, pasted beside the real programs of NSQ."""
import contextlib, json

import pytest

from tests.compat import build
from tests.docs import sandbox
from tests.support.waiting import until

# NSQ is built outside, since the sandbox has no network.
pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES, prepare=build.nsq_programs)

LISTENING = "HTTP: listening on"


@pytest.fixture
def tree(workspace):
    root = sandbox.enter(workspace, build.OUT / "nsq")
    (root / "nsq-data").mkdir()
    return root


def post(tree, target, body="", port=4151):
    sandbox.paste("curl -d '%s' 'http://127.0.0.1:%d/%s'" % (body, port, target), tree)


def depth(tree, port=4151):
    topics = json.loads(sandbox.paste("curl 'http://127.0.0.1:%d/stats?format=json&topic=orders'" % port, tree))["topics"]
    return topics[0]["channels"][0]["depth"] if topics and topics[0]["channels"] else None


def create_channel(tree, port=4151):
    post(tree, "topic/create?topic=orders", port=port)
    post(tree, "channel/create?topic=orders&channel=mail", port=port)


def test_migration_page(tree):
    swap = sandbox.block("docs/from-nsqd.md", "-data-path=nsq-data\n")
    other_volume = sandbox.block("docs/from-nsqd.md", "--import-nsqd")
    beside, forward = sandbox.block("docs/from-nsqd.md", "new-data"), sandbox.block("docs/from-nsqd.md", "nsq_to_nsq")
    nsqd = "nsqd -data-path=nsq-data"
    with sandbox.terminal(nsqd, tree, LISTENING):
        create_channel(tree)
        post(tree, "pub?topic=orders", "first")
    sandbox.screen(other_volume, tree)
    with sandbox.terminal("rustqueued --config nsq.toml", tree, " serving "):
        assert depth(tree) == 1 and not (tree / "nsq-data" / "rustqueue-data").exists(), "the other volume lacks the backlog"
    with sandbox.terminal(swap, tree, "nsqd_files_kept"):
        assert depth(tree) == 1, "the backlog was not imported"
    with sandbox.terminal(nsqd, tree, LISTENING):
        assert depth(tree) == 1, "nsqd lacks its old backlog"
        post(tree, "pub?topic=orders", "second")
    with sandbox.terminal(swap, tree, LISTENING):
        assert depth(tree) == 2, "the Broker lacks what nsqd accepted in between"

    with contextlib.ExitStack() as running:
        running.enter_context(sandbox.terminal("nsqlookupd", tree, LISTENING))
        running.enter_context(sandbox.terminal(nsqd + " -lookupd-tcp-address=127.0.0.1:4160", tree, LISTENING))
        prepare, start = beside.splitlines()
        sandbox.screen(prepare, tree)
        running.enter_context(sandbox.terminal(start, tree, LISTENING))
        create_channel(tree, 5151)
        until("nsqlookupd lists both",
              lambda: len(json.loads(sandbox.paste("curl --retry 5 --retry-all-errors 'http://127.0.0.1:4161/lookup?topic=orders'", tree))["producers"]) == 2)
        running.enter_context(sandbox.terminal(forward, tree, "connecting to nsqd"))
        until("the backlog is forwarded", lambda: (depth(tree), depth(tree, 5151)) == (0, 2))
