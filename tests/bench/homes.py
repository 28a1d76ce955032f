"""The publish rate of a Topic with a home through the proxy, as a share of an ordinary Topic's.

Each round measures both on a new cluster, in alternating order. The home is the last Broker, so that the proxy has to find it.
It exits with 3 if a median misses the goal.
"""
import argparse, json, statistics, subprocess, sys
from pathlib import Path

from tests.bench import run
from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.workspace import Workspace

GOAL = 0.9


def publish(cluster: Cluster, protocol: str, connections: int, seconds: int) -> float:
    """Messages of 1 KiB a second, each in a request of its own."""
    if protocol == "http":
        argv, field = [run.OUT / "pull_load", "publish", cluster.proxy.http, connections, seconds], "rate"
    else:
        argv, field = [cluster.workspace.programs / "rustqueue-bench", "--address", cluster.proxy.tcp_address, "--topic", "t",
                       "--reuse-topic", "--consumers", 0, "--producers", connections, "--message-bytes", 1024,
                       "--duration-seconds", seconds, "--json"], "publish_messages_per_second"
    return float(json.loads(subprocess.check_output(list(map(str, argv)), timeout=seconds + 120))[field])


def measure(options: argparse.Namespace, protocol: str, brokers: int, homed: bool) -> float:
    with Workspace(options.programs) as workspace:
        topics = workspace.file("topics.toml", '[[topics]]\nname = "t"\nchannels = ["c"]\n' + homed * f"home = {brokers}\n")
        cluster = Cluster(workspace, {"queue": {"topics_file": topics}}, brokers).complete()
        publish(cluster, protocol, options.connections, 1)
        return publish(cluster, protocol, options.connections, options.seconds)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=lambda path: Path(path).absolute(), default=ROOT / "build/release/bin")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=2)
    parser.add_argument("--connections", type=int, default=64)
    options = parser.parse_args()
    run.build_programs([("pull_load", ["-lssl", "-lcrypto"])])
    medians = []
    for protocol in ("http", "nsq"):
        for brokers in (1, 3):
            rounds = [{homed: measure(options, protocol, brokers, homed) for homed in (number % 2 == 0, number % 2 == 1)}
                      for number in range(options.rounds)]
            shares = [rates[True] / rates[False] for rates in rounds]
            medians.append(statistics.median(shares))
            ordinary, at_home = (statistics.median(rates[homed] for rates in rounds) for homed in (False, True))
            print(f"{protocol}, Brokers: {brokers}: {ordinary:.0f}/s without a home, {at_home:.0f}/s with one; "
                  f"share {medians[-1]:.2f} ({min(shares):.2f} to {max(shares):.2f}, goal {GOAL})", flush=True)
    return 0 if min(medians) >= GOAL else 3


if __name__ == "__main__":
    sys.exit(main())
