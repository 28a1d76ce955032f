"""Times the client libraries' ordinary calls, beside each language's best-known queues with fsync on.

Every job is encoded as JSON, and the handler only decodes it. One Broker runs behind one proxy, on the local disk. The peers are
Dramatiq, BullMQ and asynq on Redis with `appendfsync always`, and River on Postgres. `publish-gp3` puts the data of them all on
the model of gp3, which needs root. The systems take turns, and a ratio is the median of the rounds' ratios to the fastest peer.
The exit status is 3 if a goal is missed.
"""
import argparse, contextlib, itertools, json, shutil, subprocess, sys
from pathlib import Path
from typing import NamedTuple

from tests.bench import host, libraries_pages, library_rounds, river, run
from tests.bench.rig import MISSED, Rig, Site, enter, show
from tests.compat import build
from tests.support import ROOT, modules
from tests.support.cluster import Cluster
from tests.support.ports import free_port
from tests.support.program import Program
from tests.support.waiting import need
from tests.volume import device

LOADS = run.HERE / "loads"
RELEASED = run.OUT / "released-libraries"
PEERS = {"python": ["dramatiq"], "node": ["bullmq"], "go": ["asynq", "river"]}
ASYNQ_FAILED_JOBS_MAX = 9000  # Its archive drops the oldest at 10,000.


class Case(NamedTuple):
    work: str  # "publish" or "handle", or "list" or "retry" for jobs that the load has first made fail
    concurrency: int
    jobs: int
    bytes: int = 1024
    route: str = "proxy"
    keys: bool = False
    unique: bool = False
    replace: bool = False
    typed: bool = False
    limit: str = ""  # the setting that the Channel must have. The Topic's name begins with it, or else with "jobs".
    gp3: bool = False
    system: str = "rustqueue"
    goal: float | None = None

    @property
    def fails(self) -> bool:
        return self.work in ("list", "retry")

    def jobs_for(self, system: str, scale: float) -> int:
        """We get more than a peer, so that our runs aren't too short. The cost of a failed job can depend on their number."""
        more = system in ("ours", "released") and self.concurrency > 1 and not self.fails
        jobs = max(20, round(self.jobs * scale * (3 if more else 1)))
        return min(jobs, ASYNQ_FAILED_JOBS_MAX) if self.fails and system == "asynq" else jobs


CASES = {
    "publish-64": Case("publish", 64, 15_000, goal=2),
    "publish-256": Case("publish", 256, 15_000, goal=2),
    "handle-8": Case("handle", 8, 6000, goal=4),
    "handle-64": Case("handle", 64, 6000, goal=2),
    "direct-1": Case("publish", 1, 5000, route="broker", goal=0.95),
    "publish-1": Case("publish", 1, 5000, goal=0.9),
    "publish-gp3": Case("publish", 1, 1000, gp3=True, goal=2),
    "publish-100B": Case("publish", 64, 15_000, bytes=100),
    "handle-100B": Case("handle", 8, 6000, bytes=100),
    "publish-1MiB": Case("publish", 8, 100, bytes=1 << 20, goal=1.5),
    "handle-1MiB": Case("handle", 8, 100, bytes=1 << 20, goal=1.5),
    "publish-https": Case("publish", 64, 15_000, route="https", goal=2),
    "handle-https": Case("handle", 8, 6000, route="https"),
    "publish-keys": Case("publish", 64, 15_000, keys=True),
    "publish-asyncio": Case("publish", 64, 15_000, system="asyncio"),
    "handle-asyncio": Case("handle", 8, 6000, system="asyncio"),
}
LOWER_GOALS = {("node", "handle-8"): 3.5}


def unpack_released() -> None:
    """Puts the last release's libraries into RELEASED, with a go.mod that builds the loads against them."""
    shutil.rmtree(RELEASED, ignore_errors=True)
    RELEASED.mkdir(parents=True)
    release = (ROOT / "tests/previous_release.txt").read_text().strip()
    subprocess.run(["tar", "-x", "-C", RELEASED], input=subprocess.check_output(["git", "archive", release + ":clients"], cwd=ROOT), check=True)
    (RELEASED / "go.mod").write_text((LOADS / "go/go.mod").read_text().replace("../../../../clients", str(RELEASED)))
    shutil.copy(LOADS / "go/go.sum", RELEASED)


def build_loads() -> dict[str, list[str]]:
    """Returns each language's command. Python and Node choose their library when they start, and Go has one program for each."""
    unpack_released()
    run.go("loads/go", "build", "-o", str(run.OUT / "go-load"))
    run.go("loads/go", "build", "-o", str(run.OUT / "go-load-released"), "-tags=released", f"-modfile={RELEASED}/go.mod")
    return {"python": [str(modules.environment(run.OUT / "loads-venv", LOADS / "requirements.txt") / "python"), "-B", str(LOADS / "load.py")],
            "node": [*build.node_with(run.OUT / "loads-js", LOADS), str(LOADS / "load.cjs")], "go": [str(run.OUT / "go-load")]}


class Servers:
    def __init__(self, stack: contextlib.ExitStack, programs: Path, topics: str = "", gp3: bool = False) -> None:
        """`topics` is the text of the Broker's topics file. `gp3` needs the namespaces of enter()."""
        site = stack.enter_context(Rig() if gp3 else Site())
        self.volume_limits = site.gp3 if isinstance(site, Rig) else contextlib.nullcontext
        for name in "broker-1", "redis":
            site.directory(name).mkdir(exist_ok=True)
        workspace = site.workspace
        workspace.programs = programs
        run.run([ROOT / "scripts/dev-certs", workspace.folder])
        certificate, key, self.ca_file = (str(workspace.folder / name) for name in ("node-1.pem", "node-1.key", "ca.pem"))
        config = {"security.tls": {"certificate_file": certificate, "private_key_file": key}}
        if topics:
            config["queue"] = {"topics_file": workspace.file("topics.toml", topics)}
        self.cluster = Cluster(workspace, config, 1, base={})
        self.cluster.add_discovery().wait_healthy()
        https = self.cluster.add_https_proxy(certificate, key, self.ca_file)
        port = free_port()
        redis = stack.enter_context(Program(workspace.folder, "redis", [
            "redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--appendonly", "yes", "--appendfsync", "always",
            "--auto-aof-rewrite-percentage", "0", "--dir", workspace.folder / "redis"]))
        redis.wait_until("is ready", lambda: "Ready to accept" in redis.output())
        self.addresses = {"proxy": "http://" + self.cluster.proxy.address, "https": "https://" + https.address,
                          "broker": "http://" + self.cluster.brokers[0].address, "river": stack.enter_context(river.database(site)),
                          **dict.fromkeys(["dramatiq", "bullmq", "asynq"], f"127.0.0.1:{port}")}
        self.runs = 0

    def rate(self, command: list[str], case: Case, system: str, scale: float) -> float:
        """`system` is a peer, "ours", or "released" for the last release's library."""
        self.runs += 1
        broker, topic, is_peer = self.cluster.brokers[0], f"{case.limit or 'jobs'}-{self.runs}", system not in ("ours", "released")
        library = RELEASED if system == "released" else ROOT / "clients"
        if system == "released" and len(command) == 1:
            command = [command[0] + "-released"]
        jobs = case.jobs_for(system, scale)
        distinct = min(1000, jobs // 10)  # keys, or IDs to replace
        load = case._asdict() | {"system": system if is_peer else case.system, "address": self.addresses[system if is_peer else case.route],
                                 "topic": topic, "jobs": jobs, "library": str(library), "distinct": distinct, "delay": 1800,
                                 "page": 100, "passes": 5 if case.work == "list" else 1}
        broker.create(topic, "workers")
        with self.volume_limits():
            output = subprocess.check_output([*build.MEMORY_LIMIT, "env", f"PYTHONPATH={library}/python",
                                              f"RUSTQUEUE_CA_FILE={self.ca_file}", *command, json.dumps(load)], timeout=600)
        if not is_peer:
            self.check(case, topic, distinct if case.replace else jobs)
        broker.post("/topic/delete?topic=" + topic)
        return float(output)

    def check(self, case: Case, topic: str, stored: int) -> None:
        """Fails unless the Broker has what the load should have left, and deletes its dead letters."""
        broker = self.cluster.brokers[0]
        channel = broker.channel(topic, "workers")
        letters = json.loads(broker.post(f"/v1/dead-letters/list?topic={topic}&channel=workers&limit=1")[1])
        found = {"unfinished": channel["depth"], "delayed": channel["deferred_count"], "failed": letters["total"]}
        wanted = {"unfinished": stored * (case.work in ("publish", "retry")), "delayed": stored * case.replace,
                  "failed": stored * (case.work == "list")}
        need(found == wanted, f"the Broker has {found} instead of {wanted}")
        need(not case.limit or channel.get(case.limit), f"the Channel has no {case.limit}")
        if case.fails:
            broker.post(f"/topic/delete?topic={topic}.workers.DLQ")


def compare(servers: Servers, command: list[str], language: str, name: str, options: argparse.Namespace) -> tuple[libraries_pages.Result, bool]:
    """Returns the result beside the fastest peer, and whether all goals are met."""
    case = CASES[name]
    systems = ["ours", *PEERS[language], *["released"] * (name == "direct-1")]
    rounds = library_rounds.take_turns(systems, lambda system: servers.rate(command, case, system, options.scale), options.rounds)
    show(f"{language} {name}", rounds.medians())
    fastest = rounds.fastest(PEERS[language])
    met = library_rounds.judge(f"{language} {name}, of {fastest}", rounds.ours_to(fastest), LOWER_GOALS.get((language, name), case.goal))
    if "released" in systems:  # Runs vary by more than 3 %.
        met &= library_rounds.judge(f"{language} {name}, of the last release's library", rounds.ours_to("released"), 0.97)
    return rounds.ours_to(fastest), met


def main() -> int:
    options, met, measured = library_rounds.parse_options(__doc__, CASES, rounds=3), True, {}
    names = options.cases or list(CASES)
    if not (options.cases or options.write) and (why := device.obstacle()):
        print(f"note: the case on gp3 does not run, because no loop device can be made: {why}")
        names = [name for name in names if not CASES[name].gp3]
    commands = build_loads()  # The new namespaces have no network.
    if any(CASES[name].gp3 for name in names):
        enter(options)
    host.end_on_signals()
    for language, gp3 in itertools.product(options.language or PEERS, sorted({CASES[name].gp3 for name in names})):
        with contextlib.ExitStack() as stack:
            servers = Servers(stack, options.programs, gp3=gp3)
            for name in names:
                if CASES[name].gp3 == gp3 and (CASES[name].system == "rustqueue" or language == "python"):
                    measured[language, name], case_met = compare(servers, commands[language], language, name, options)
                    met &= case_met
    if options.write:
        libraries_pages.write(libraries_pages.filled(measured, library_rounds.method(options)))
    return 0 if met else MISSED


if __name__ == "__main__":
    sys.exit(main())
