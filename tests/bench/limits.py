"""How much of a Channel's rate its workers get, and what a thousand limited Channels cost an idle Broker.

    python3 -m tests.bench.limits [--programs build/release/bin] [--seconds 10]

The workers run on three Brokers behind two proxies. The exit status is 3 if a goal is missed.
"""
import argparse, resource, sys, time
from collections.abc import Iterator

from tests.cluster.quota import LimitedCluster, Workers, excess, mixed_workers
from tests.support.waiting import need, until
from tests.support.workspace import Workspace

SHARE_MIN, IDLE_CORES_MAX, CHANNELS = 0.9, 0.02, 1000
Figure = tuple[str, bool]


def used_share(programs: str, seconds: float, per_second: int, count: int, mixed: bool) -> Figure:
    with Workspace(programs) as workspace:
        cluster = LimitedCluster(workspace, f'rate = "{per_second}/s"', jobs=int(per_second * (seconds + 10)))
        with mixed_workers(cluster, count, per_second) if mixed else Workers(cluster, 0, count, max(1, per_second // 40)) as workers:
            workers.wait_for(per_second)
            began, before = time.monotonic(), len(workers.starts)
            time.sleep(seconds)
            share = (len(workers.starts) - before) / (time.monotonic() - began) / per_second
    need(excess(workers.starts, per_second) <= 0, f"{per_second}/s was exceeded")
    return f"{per_second}/s, {count} workers over {'NSQ and HTTP' if mixed else 'HTTP'}: {share:.1%} of the rate", share >= SHARE_MIN


def idle_cpu(programs: str, seconds: float) -> Iterator[Figure]:
    entry = '[[topics]]\nname = "t{}"\nhome = 1\nchannels = [{{ name = "c", rate = "1/h", max_running = 5 }}]\n'
    with Workspace(programs) as workspace:
        path = workspace.file("topics.toml", "".join(map(entry.format, range(CHANNELS))))
        broker = workspace.broker({"queue": {"topics_file": path}}).wait_healthy()

        def measure(state: str) -> Figure:
            time.sleep(2)
            before = broker.cpu_seconds()
            time.sleep(seconds)
            cores = (broker.cpu_seconds() - before) / seconds
            return f"{CHANNELS} limited Channels, {state}: {cores:.2%} of a core", cores < IDLE_CORES_MAX
        until("every Channel exists", lambda: broker.metric("rustqueue_channels") == CHANNELS, 300)
        yield measure("empty")
        for number in range(CHANNELS):
            broker.publish(f"t{number}", ["first", "second"])
            client = workspace.enter_context(broker.connect())
            client.identify(heartbeat_interval=-1)
            client.subscribe(f"t{number}", "c", 10)
            client.take(1)
        yield measure("each with a consumer that waits for the rate")


def figures(programs: str, seconds: float) -> Iterator[Figure]:
    for per_second in (20, 2000):
        for count in (2, 20):
            yield from (used_share(programs, seconds, per_second, count, mixed) for mixed in (True, False))
    yield from idle_cpu(programs, seconds)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--programs", default="build/release/bin")
    parser.add_argument("--seconds", type=float, default=10)
    options, missed = parser.parse_args(), False
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    for text, met in figures(options.programs, options.seconds):
        print("ok    " if met else "MISSED", text, flush=True)
        missed |= not met
    return 3 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
