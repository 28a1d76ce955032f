"""The migration page and the README's swap, pasted beside the real programs of NSQ."""
import contextlib, functools, json, os, pathlib, re, sys, tempfile, time

import sandbox
from sandbox import ROOT, need

sys.path.insert(0, str(ROOT / "tests" / "compat"))
import build

PAGE, LISTENING = "docs/from-nsqd.md", "HTTP: listening on"


def put_programs_on_path():
    """NSQ is built before the sandbox is entered, which has no network."""
    nsq = build.OUT / "nsq" if sandbox.INSIDE in os.environ else pathlib.Path(build.nsq_programs()["nsqd"]).parent
    os.environ["PATH"] = os.pathsep.join((os.environ["PROGRAMS"], str(nsq), os.environ["PATH"]))


def post(tree, target, body="", port=4151):
    sandbox.paste("curl -d '%s' 'http://127.0.0.1:%d/%s'" % (body, port, target), tree)


def depth(tree, port=4151):
    topics = json.loads(sandbox.paste("curl 'http://127.0.0.1:%d/stats?format=json&topic=orders'" % port, tree))["topics"]
    return topics[0]["channels"][0]["depth"] if topics and topics[0]["channels"] else None


def wait_for(what, holds):
    deadline = time.monotonic() + sandbox.SECONDS
    while not holds():
        need(time.monotonic() < deadline, what)
        time.sleep(0.05)


def create_channel(tree, port=4151):
    post(tree, "topic/create?topic=orders", port=port)
    post(tree, "channel/create?topic=orders&channel=mail", port=port)


def in_a_folder_of_its_own(check):
    """The sandbox's disk has no room for the journals of all checks."""
    @functools.wraps(check)
    def run(tree):
        with tempfile.TemporaryDirectory(dir=tree) as folder:
            (pathlib.Path(folder) / "nsq-data").mkdir()
            check(pathlib.Path(folder))
    return run


@in_a_folder_of_its_own
def readme_swap(tree):
    block = next(block for block in sandbox.blocks("README.md") if "rustqueue-nsqd" in block)
    before, after, check = block.splitlines()
    with sandbox.terminal(before, tree, LISTENING):
        create_channel(tree)
        post(tree, "pub?topic=orders", "kept")
    with sandbox.terminal(after, tree, LISTENING):
        need(re.search(r"\[mail +\] depth: 1 ", sandbox.paste(check, tree)), "the message is gone")


@in_a_folder_of_its_own
def migration_page(tree):
    swap, _, other_volume, beside, forward = sandbox.blocks(PAGE)  # tests/k8s/swap.py applies the patch for containers.
    nsqd = "nsqd -data-path=nsq-data"
    with sandbox.terminal(nsqd, tree, LISTENING):
        create_channel(tree)
        post(tree, "pub?topic=orders", "first")
    sandbox.paste(other_volume, tree)
    with sandbox.terminal("rustqueued --config nsq.toml", tree, " serving "):
        need(depth(tree) == 1 and not (tree / "nsq-data" / "rustqueue-data").exists(), "the other volume lacks the backlog")
    with sandbox.terminal(swap, tree, "nsqd_files_kept"):
        need(depth(tree) == 1, "the backlog was not imported")
    with sandbox.terminal(nsqd, tree, LISTENING):
        need(depth(tree) == 1, "nsqd lacks its old backlog")
        post(tree, "pub?topic=orders", "second")
    with sandbox.terminal(swap, tree, LISTENING):
        need(depth(tree) == 2, "the Broker lacks what nsqd accepted in between")

    with contextlib.ExitStack() as running:
        running.enter_context(sandbox.terminal("nsqlookupd", tree, LISTENING))
        running.enter_context(sandbox.terminal(nsqd + " -lookupd-tcp-address=127.0.0.1:4160", tree, LISTENING))
        prepare, start = beside.splitlines()
        sandbox.paste(prepare, tree)
        running.enter_context(sandbox.terminal(start, tree, LISTENING))
        create_channel(tree, 5151)
        wait_for("nsqlookupd does not list both",
                 lambda: len(json.loads(sandbox.paste("curl --retry 5 --retry-all-errors 'http://127.0.0.1:4161/lookup?topic=orders'", tree))["producers"]) == 2)
        running.enter_context(sandbox.terminal(forward, tree, "connecting to nsqd"))
        wait_for("the backlog was not forwarded", lambda: (depth(tree), depth(tree, 5151)) == (0, 2))
