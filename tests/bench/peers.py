"""This Broker beside what else a user would pick (peer_servers.py), under one load (peers/), one server at a time.

Each gets messages of 1 KiB from one client, then from 64; four consumers take and acknowledge all of them; then 100 a second go from a publisher
to a consumer. Prints one table of medians. Exit status 1 when a server refuses something or does not deliver as many as it acknowledged.
"""
import argparse, json, os, pathlib, statistics, subprocess, sys, tempfile

from tests.bench import host, run
from tests.bench.peer_servers import Peer, Place, peers

Figures = dict[str, float]
COLUMNS = {
    "1 publisher: /s; CPU us": "{one:,.0f}; {one_cpu:,.0f}",
    "64 publishers: /s; CPU us": "{many:,.0f}; {many_cpu:,.1f}",
    "consume: /s; CPU us": "{consume:,.0f}; {consume_cpu:,.1f}",
    "delivery p50 / p99 ms": "{p50:.2f} / {p99:.2f}",
    "peak RSS MiB; at a backlog of": "{rss:,.0f}; {backlog:,.0f}",
}


def build(chosen: list[Peer]) -> None:
    run.build({peer.name.split("-")[0] for peer in chosen})
    run.go_install("peers", ".")
    if any(peer.protocol == "nats" for peer in chosen):
        run.go_install("nats-server", "tool")


def load(peer: Peer, at: Place, work: str, *flags: str) -> Figures:
    before = host.cpu_us(at.process.pid)
    done = subprocess.run([run.OUT / "peers", f"-protocol={peer.protocol}", f"-kind={peer.kind}", f"-port={at.port}", f"-work={work}", *flags],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, check=False)
    if done.returncode != 0:
        sys.exit(f"Error: {work} failed with {peer.name}")
    return {**json.loads(done.stdout), "cpu_us": host.cpu_us(at.process.pid) - before}


def measure(peer: Peer, at: Place, seconds: float) -> Figures:
    load(peer, at, "prepare")
    works = {"one": load(peer, at, "publish", f"-for={seconds / 2}s"), "many": load(peer, at, "publish", "-clients=64", f"-for={seconds}s")}
    backlog = sum(work["messages"] for work in works.values())
    os.sync()       # what a server left unsynced is no part of the next work
    works["consume"] = load(peer, at, "consume", "-clients=4", f"-count={backlog}")
    delays = load(peer, at, "latency", f"-for={seconds}s")
    figures = {"backlog": backlog, "p50": delays["p50_us"] / 1e3, "p99": delays["p99_us"] / 1e3, "rss": host.memory_bytes(at.process.pid, "VmHWM") / 2**20}
    for name, work in works.items():
        figures[name] = work["messages"] / work["seconds"]
        figures[name + "_cpu"] = work["cpu_us"] / (backlog if name == "consume" else work["messages"])
    return figures


def row(peer: Peer, rounds: list[Figures]) -> list[str]:
    medians = {key: statistics.median(figures[key] for figures in rounds) for key in rounds[0]}
    return [peer.title, peer.promise, *(form.format(**medians) for form in COLUMNS.values())]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", default=str(run.ROOT / "build" / "release" / "bin" / "rustqueued"))
    parser.add_argument("--baseline", help="another build of rustqueued, which gets a row")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="of a work")
    parser.add_argument("--only", default="", help="names of servers, with commas")
    args = parser.parse_args()
    if args.rounds < 1 or not 0.1 <= args.seconds <= 10:
        parser.error("--rounds is at least 1, --seconds from 0.1 to 10")
    known = {peer.name: peer for peer in peers(args.server, args.baseline)}
    names = args.only.split(",") if args.only else list(known)
    if unknown := [name for name in names if name not in known]:
        parser.error(f"no server {', '.join(unknown)}; there are {', '.join(known)}")
    results: dict[Peer, list[Figures]] = {known[name]: [] for name in names}
    build(list(results))
    host.end_on_signals()
    for number in range(args.rounds):
        for peer in list(results)[::-1 if number % 2 else 1]:
            with tempfile.TemporaryDirectory(prefix="peer-", dir=run.OUT) as directory, peer.running(pathlib.Path(directory)) as at:
                results[peer].append(measure(peer, at, args.seconds))
            print(f"round {number + 1}:", " | ".join(row(peer, results[peer][-1:])), file=sys.stderr, flush=True)
    print(f"{run.machine(run.OUT)}; {args.rounds} rounds, works of {args.seconds:g} s\n")
    print(run.lines(["server", "acknowledged when", *COLUMNS], [row(peer, rounds) for peer, rounds in results.items()]))


if __name__ == "__main__":
    main()
