"""Times the client libraries' ordinary calls, beside each language's best-known queues with fsync on.

Every job is encoded as JSON, and the handler only decodes it. One Broker runs behind one proxy, on the local disk. The peers are
Dramatiq, BullMQ and asynq on Redis with `appendfsync always`, and River on Postgres. The systems take turns, and a ratio is
the median of the rounds' ratios to the fastest peer. The exit status is 3 if a goal is missed.
"""
import argparse, contextlib, json, shutil, statistics, subprocess, sys
from pathlib import Path
from typing import NamedTuple

from tests.bench import host, libraries_pages, report, river, run
from tests.bench.rig import MISSED, Goal, Site, show
from tests.compat import build
from tests.support import ROOT, modules
from tests.support.cluster import Cluster
from tests.support.ports import free_port
from tests.support.program import Program
from tests.support.waiting import need

LOADS = run.HERE / "loads"
RELEASED = run.OUT / "released-libraries"
PEERS = {"python": ["dramatiq"], "node": ["bullmq"], "go": ["asynq", "river"]}


class Case(NamedTuple):
    work: str
    concurrency: int
    jobs: int  # for a peer. We get more, so that our runs aren't too short.
    bytes: int = 1024
    route: str = "proxy"
    keys: bool = False
    unique: bool = False
    system: str = "rustqueue"
    goal: float | None = None


CASES = {
    "publish-64": Case("publish", 64, 15_000, goal=2),
    "publish-256": Case("publish", 256, 15_000, goal=2),
    "handle-8": Case("handle", 8, 6000, goal=2),
    "handle-64": Case("handle", 64, 6000, goal=2),
    "direct-1": Case("publish", 1, 5000, route="broker", goal=0.95),
    "publish-1": Case("publish", 1, 5000),
    "publish-100B": Case("publish", 64, 15_000, bytes=100),
    "handle-100B": Case("handle", 8, 6000, bytes=100),
    "publish-1MiB": Case("publish", 8, 100, bytes=1 << 20),
    "handle-1MiB": Case("handle", 8, 100, bytes=1 << 20),
    "publish-https": Case("publish", 64, 15_000, route="https"),
    "handle-https": Case("handle", 8, 6000, route="https"),
    "publish-keys": Case("publish", 64, 15_000, keys=True),
    "publish-asyncio": Case("publish", 64, 15_000, system="asyncio"),
    "handle-asyncio": Case("handle", 8, 6000, system="asyncio"),
}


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
    def __init__(self, stack: contextlib.ExitStack, programs: Path, topics: str = "") -> None:
        """`topics` is the text of the Broker's topics file. The Topics' names begin with "jobs-"."""
        workspace = stack.enter_context(Site()).workspace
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
            "--auto-aof-rewrite-percentage", "0"]))
        redis.wait_until("is ready", lambda: "Ready to accept" in redis.output())
        self.addresses = {"proxy": "http://" + self.cluster.proxy.address, "https": "https://" + https.address,
                          "broker": "http://" + self.cluster.brokers[0].address, "river": stack.enter_context(river.database()),
                          **dict.fromkeys(["dramatiq", "bullmq", "asynq"], f"127.0.0.1:{port}")}
        self.runs = 0

    def rate(self, command: list[str], case: Case, system: str, scale: float) -> float:
        """`system` is a peer, "ours", or "released" for the last release's library."""
        self.runs += 1
        broker, topic, is_peer = self.cluster.brokers[0], f"jobs-{self.runs}", system not in ("ours", "released")
        library = RELEASED if system == "released" else ROOT / "clients"
        if system == "released" and len(command) == 1:
            command = [command[0] + "-released"]
        jobs = max(20, round(case.jobs * scale * (1 if is_peer or case.concurrency == 1 else 3)))
        load = case._asdict() | {"system": system if is_peer else case.system, "address": self.addresses[system if is_peer else case.route],
                                 "topic": topic, "jobs": jobs, "library": str(library)}
        broker.create(topic, "workers")
        output = subprocess.check_output([*build.MEMORY_LIMIT, "env", f"PYTHONPATH={library}/python", f"RUSTQUEUE_CA_FILE={self.ca_file}",
                                          *command, json.dumps(load)], timeout=600)
        left = broker.channel(topic, "workers")["depth"]
        need(is_peer or left == (jobs if case.work == "publish" else 0), f"the Broker has {left} of {jobs} jobs")
        broker.post("/topic/delete?topic=" + topic)
        return float(output)


def compare(servers: Servers, command: list[str], language: str, name: str, options: argparse.Namespace) -> tuple[libraries_pages.Result, list[Goal]]:
    case = CASES[name]
    systems = ["ours", *PEERS[language], *["released"] * (name == "direct-1")]
    rounds = [{system: servers.rate(command, case, system, options.scale) for system in systems[::-1 if number % 2 else 1]}
              for number in range(options.rounds)]
    medians = {system: statistics.median(each[system] for each in rounds) for system in systems}
    fastest = max(PEERS[language], key=medians.__getitem__)
    ratios = {other: statistics.median(each["ours"] / each[other] for each in rounds) for other in systems}
    show(f"{language} {name}", medians | {"ratio": ratios[fastest]})
    goals = []
    if case.goal:
        goals.append(Goal(f"{language} {name}, of {fastest}", ratios[fastest], 1.5 if (language, name) == ("go", "publish-64") else case.goal, True))
    if "released" in ratios:
        goals.append(Goal(f"{language} {name}, of the last release's library", ratios["released"], 0.97, True))  # Runs vary by more than 3 %.
    return libraries_pages.Result(medians["ours"], ratios[fastest]), goals


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(CASES))
    parser.add_argument("--language", choices=PEERS, action="append")
    parser.add_argument("--programs", type=lambda path: Path(path).absolute(), default=ROOT / "build/release/bin")
    parser.add_argument("--scale", type=float, default=1, help="of the counts of jobs")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--write", action="store_true", help="put the figures into docs/performance.md and the README")
    options, met, measured = parser.parse_intermixed_args(), True, {}
    if options.write and (options.cases or options.language):
        parser.error("--write needs every case in every language")
    if unknown := set(options.cases) - set(CASES):
        parser.error(f"there is no case {min(unknown)}; the cases are {', '.join(CASES)}")
    if not 0.01 <= options.scale <= 10 or options.rounds < 1:
        parser.error("--scale is from 0.01 to 10, and --rounds at least 1")
    host.end_on_signals()
    commands = build_loads()
    for language in options.language or PEERS:
        with contextlib.ExitStack() as stack:
            servers = Servers(stack, options.programs)
            for name in options.cases or CASES:
                if CASES[name].system == "rustqueue" or language == "python":
                    measured[language, name], goals = compare(servers, commands[language], language, name, options)
                    for goal in goals:
                        print(goal, flush=True)
                        met &= goal.met
    if options.write:
        libraries_pages.write(measured, f"The commit is {report.checked_out()}, and the machine has {run.machine(run.OUT)}. "
                                        f"Each figure is the median of {options.rounds} rounds.")
    return 0 if met else MISSED


if __name__ == "__main__":
    sys.exit(main())
