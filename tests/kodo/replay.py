"""Kodo's own admin code against three Brokers, discovery in Kodo mode and a Gateway. README.md describes it.

    KODO_SOURCE_DIR=DIR python3 -m tests.kodo.replay --programs build/dev/bin      the replay
    KODO_SOURCE_DIR=DIR python3 -m tests.kodo.replay --check-source                only says whether that is the reviewed source
"""
import argparse, hashlib, json, os, pathlib, re, shutil, subprocess, sys

from tests.support import ROOT
from tests.support.client import Nsq
from tests.support.cluster import Cluster
from tests.support.ports import free_port
from tests.support.program import Program
from tests.support.report import Report
from tests.support.waiting import need, until
from tests.support.web import answers, request
from tests.support.workspace import Workspace

HERE = pathlib.Path(__file__).resolve().parent

ADMIN = "nsq/nsqadmin.go"
FIELDS = {"Depth": "depth", "MemoryDepth": "memory_depth", "BackendDepth": "backend_depth", "MessageCount": "message_count", "InFlightCount": "in_flight_count",
          "DeferredCount": "deferred_count", "RequeueCount": "requeue_count", "TimeoutCount": "timeout_count", "ClientCount": "client_count"}
NEEDED = "KODO_SOURCE_DIR must name a checkout of Kodo, whose source is not public. The replay compiles its %s and has not been run." % ADMIN


def unreviewed(source):
    """Why this is not the reviewed source, or nothing."""
    for line in (HERE / "reviewed.sha256").read_text().splitlines():
        wanted, name = line.split()
        if not (source / name).is_file():
            return "%s is missing: KODO_SOURCE_DIR must name the root of a Kodo checkout" % (source / name)
        found = hashlib.sha256((source / name).read_bytes()).hexdigest()
        if found != wanted:
            return "%s is not the reviewed file: its SHA-256 is %s, not %s. Review the change, then update tests/kodo/reviewed.sha256" % (source / name, found, wanted)
    return None


def compile_tests(source, folder):
    """A module with Kodo's path, its admin file unchanged, and nothing else of it."""
    path = re.search(r"^module\s+(\S+)", (source / "go.mod").read_text(), re.M)[1]
    shutil.copytree(HERE / "replay", folder)
    shutil.copy(HERE / "standin" / "kodo.go", folder)
    tests = folder / "nsq" / "replay_test.go"
    tests.write_text(tests.read_text().replace("example.invalid/kodo", path))
    shutil.copy(source / ADMIN, folder / ADMIN)
    offline = dict(os.environ, GOPROXY="off", GOFLAGS="-buildvcs=false", GOTOOLCHAIN="local", GOWORK="off")
    for command in (["go", "mod", "init", path], ["go", "test", "-c", "-vet=off", "-o", "replay", "./nsq"]):
        done = subprocess.run(command, cwd=folder, env=offline, capture_output=True, text=True)
        need(done.returncode == 0, "%s: %s" % (" ".join(command), done.stderr[-2000:]))
    return folder / "replay"


def channel_of(broker):
    return broker.nsq_stats("events")["channels"].get("workers")


def next_message(connection):
    while (frame := connection.frame(60))[0] != 2:
        need(frame[0] == 0, "error %r" % (frame[1],))
    return frame[1][10:26]


def fill(broker, number, workspace):
    """Gives each counter of the Channel a value, and each Broker other ones."""
    for path in ("/topic/create?topic=events", "/channel/create?topic=events&channel=workers"):
        broker.post(path, b"")
    broker.publish("events", ["m%d" % i for i in range(10 * number)])
    broker.post("/pub?topic=events&defer=3600000", b"later")
    with Nsq(broker.tcp) as slow:
        slow.identify(msg_timeout=1000)
        slow.subscribe("events", "workers", 1)
        until("a message times out", lambda: channel_of(broker)["timeout_count"])
    until("the slow consumer is gone", lambda: channel_of(broker)["client_count"] == 0)
    holder = workspace.enter_context(Nsq(broker.tcp))
    holder.send(b"SUB events workers\nRDY %d\n" % number)
    requeued = channel_of(broker)["requeue_count"] + number
    for _ in range(number):
        holder.send(b"REQ %s 3600000\n" % next_message(holder))
    until("the consumer holds messages", lambda: (now := channel_of(broker))["requeue_count"] >= requeued and now["in_flight_count"] == number)


def start_cluster(workspace):
    """The Brokers and discovery's address. The Brokers have no admin token, so a cleanup that reached them would succeed."""
    cluster = Cluster(workspace)
    # A Gateway's ports are fixed, so it gets a loopback address of its own.
    gateway, discovery = "127.77.%d.%d" % (os.getpid() // 250 % 250, os.getpid() % 250 + 1), "127.0.0.1:%d" % free_port()
    for name, flags in (
            ("rustqueue-discovery", ["--address", discovery, "--brokers", cluster.broker_list, "--kodo-gateway-address", gateway]),
            ("rustqueue-proxy", ["--discovery-urls", "http://" + discovery, "--tcp-address", gateway + ":4150", "--http-address", gateway + ":4151",
                                 "--kodo-gateway-ordinal", "0", "--max-message-bytes", "104857600", "--max-body-bytes", "134217728"])):
        workspace.enter_context(Program(workspace.folder, name, [workspace.programs / name, *flags],
                                        env={"RUSTQUEUE_KODO_COMPATIBILITY_ENABLED": "true"}))
    until("every Stats port answers", lambda: all(answers("%s:%d" % (gateway, stats), "/stats") for stats in (4151, 4154, 4155)))
    return cluster.brokers, discovery


def replay(source, programs):
    """What went wrong, or nothing."""
    with Workspace(programs) as workspace:
        tests = compile_tests(source, workspace.folder / "module")
        brokers, discovery = start_cluster(workspace)
        for number, broker in enumerate(brokers, 1):
            fill(broker, number, workspace)
        until("discovery knows the Topic's owners", lambda: len(request(discovery, "GET", "/lookup?topic=events")[1]["producers"]) == 3)
        sums = {field: sum(channel_of(broker)[name] for broker in brokers) for field, name in FIELDS.items()}
        need(all(sums[field] for field in FIELDS if field != "MemoryDepth"), "a counter is 0, which would show nothing: %s" % sums)
        settings = {"REPLAY_LOOKUPD": "http://" + discovery, "REPLAY_SUMS": json.dumps({**sums, "TopicName": "events", "ChannelName": "workers"})}
        done = subprocess.run([tests, "-test.timeout=120s"], env={**os.environ, **settings}, capture_output=True, text=True)
        if not all(map(channel_of, brokers)):
            return "the cleanup deleted the Channel on a Broker"
        return done.stdout + done.stderr if done.returncode else None


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--programs", type=lambda path: pathlib.Path(path).resolve(), default=ROOT / "build" / "dev" / "bin")
    parser.add_argument("--check-source", action="store_true")
    line = parser.parse_args()
    source = os.environ.get("KODO_SOURCE_DIR")
    if refusal := unreviewed(pathlib.Path(source)) if source else NEEDED:
        sys.exit("Error: " + refusal)
    if not line.check_source:
        report, fault = Report(), replay(pathlib.Path(source), line.programs)
        report.check("Kodo's admin code reads the statistics, and its cleanup stops at discovery", [fault] if fault else [])
        report.end()


if __name__ == "__main__":
    main()
