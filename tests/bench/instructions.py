"""Counts the instructions that the Broker and the proxy spend on each job, so that the machine's noise decides nothing.

The servers run under Callgrind, which counts user space only. Workers drain a backlog as in backlog.py. The other loads
publish jobs of 1 KiB through the proxy, singly or 32 at a time, and with or without the libraries' request IDs. With --home, the
Topic has a home. With --baseline, no count may be more than 3 % higher than that of the programs in that folder. The profiles
stay in build/bench/instructions, for callgrind_annotate.
"""
import argparse, contextlib, http.client, re, shlex, shutil, struct, subprocess, sys, uuid
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from tests.bench import backlog, host, run
from tests.bench.rig import MISSED, Figures, Goal, show
from tests.support.server import Server
from tests.support.waiting import need

FOLDER = run.OUT / "instructions"
MORE_AT_MOST = 1.03
HOME = '[[topics]]\nname = "t"\nhome = 1\n'


class Publishes(NamedTuple):
    batch: int
    request_ids: bool
    requests: int = 1000


LOADS: dict[str, backlog.Load | Publishes] = {
    "single-broker": backlog.Load(False, 0, 64, 4000), "single-proxy": backlog.Load(True, 0, 64, 4000),
    "batch-broker": backlog.Load(False, 100, 2, 20_000), "batch-proxy": backlog.Load(True, 100, 2, 20_000),  # More would time out.
    "publish-1": Publishes(1, False), "publish-1-ids": Publishes(1, True),
    "publish-32": Publishes(32, False), "publish-32-ids": Publishes(32, True)}


def under_callgrind(programs: Path, folder: Path) -> Path:
    """Fills `folder` with scripts that stand in for the programs, and returns the Broker's."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for name in ("rustqueued", "rustqueue-proxy"):
        argv = ["valgrind", "--quiet", "--tool=callgrind", f"--callgrind-out-file={folder}/%p.out", str(programs / name)]
        (folder / name).write_text(f'#!/bin/sh\nexec {shlex.join(argv)} "$@"\n')
        (folder / name).chmod(0o755)
    (folder / "rustqueue-discovery").symlink_to(programs / "rustqueue-discovery")
    return folder / "rustqueued"


@contextlib.contextmanager
def counting(servers: dict[str, Server], folder: Path, jobs: int) -> Iterator[Figures]:
    """After the block, the figures hold each server's instructions for each job."""
    def tell(command: str, server: Server) -> None:
        subprocess.run(["callgrind_control", command, str(server.process.pid)], check=True, capture_output=True)
    figures: Figures = {}
    for server in servers.values():
        tell("--zero", server)
    yield figures
    for name, server in servers.items():
        tell("--dump", server)
        profile = (folder / f"{server.process.pid}.out.1").rename(folder / f"{name}.profile")
        figures[name] = int(re.findall(r"(?m)^(?:summary|totals): (\d+)", profile.read_text())[0]) / jobs


def publish(server: Server, load: Publishes) -> None:
    job = (backlog.JOB % backlog.FIRST_NUMBER).encode()
    batch = struct.pack(">I", load.batch) + (struct.pack(">I", len(job)) + job) * load.batch
    target, body = ("/pub?topic=t", job) if load.batch == 1 else ("/mpub?topic=t&binary=true", batch)
    with contextlib.closing(http.client.HTTPConnection(server.address, timeout=60)) as connection:
        for _ in range(load.requests):
            connection.request("POST", target, body, {"X-RustQueue-Request-Id": uuid.uuid4().hex} if load.request_ids else {})
            need((response := connection.getresponse()).read() and response.status == 200, "a publish was refused")


def count(programs: Path, load: backlog.Load | Publishes, folder: Path, home: bool) -> Figures:
    with backlog.one_broker(under_callgrind(programs, folder), HOME if home else "") as cluster:
        servers: dict[str, Server] = {"Broker": cluster.brokers[0]}
        if isinstance(load, Publishes) or load.proxied:
            servers["proxy"] = cluster.complete().proxy
        if isinstance(load, Publishes):
            publish(cluster.proxy, load._replace(requests=10))  # The first ones set up OpenSSL and the Topic's files.
            with counting(servers, folder, load.requests * load.batch) as figures:
                publish(cluster.proxy, load)
        else:
            backlog.fill(cluster.brokers[0], load.jobs)
            with counting(servers, folder, load.jobs) as figures:
                backlog.drain(servers, load, load.jobs)
    return figures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(LOADS))
    parser.add_argument("--programs", type=lambda path: Path(path).absolute(), default=run.ROOT / "build/release/bin")
    parser.add_argument("--baseline", type=lambda path: Path(path).absolute(), help="a folder of programs to compare them with")
    parser.add_argument("--home", action="store_true", help="give the Topic a home")
    options, met = parser.parse_intermixed_args(), True
    if unknown := set(options.cases) - set(LOADS):
        parser.error(f"there is no case {min(unknown)}; the cases are {', '.join(LOADS)}")
    if options.baseline and not (options.baseline / "rustqueue-proxy").is_file():
        parser.error(f"{options.baseline} has no rustqueue-proxy")
    host.end_on_signals()
    run.build_programs([("pull_load", ["-lssl", "-lcrypto"])])
    for name in options.cases or LOADS:
        show(name, ours := count(options.programs, LOADS[name], FOLDER / name, options.home))
        if options.baseline:
            show(f"{name}, baseline", theirs := count(options.baseline, LOADS[name], FOLDER / f"{name}-baseline", options.home))
            print(goal := Goal(f"{name}, of the baseline", sum(ours.values()) / sum(theirs.values()), MORE_AT_MOST), flush=True)
            met &= goal.met
    return 0 if met else MISSED


if __name__ == "__main__":
    sys.exit(main())
