"""Measures workers that pull over HTTP. The proxy and discovery are those in the folder of --server. It needs root.

On one Broker with a local disk:
    batches  single jobs and batches of 100, at the Broker and through a proxy, also over HTTPS, beside River on Postgres

On three Brokers behind one proxy, each with its own model of a gp3 volume:
    rate     64 workers receive and finish messages of 1 KiB, beside the rate at which 64 callers publish them
    latency  from publish to receive at 100 messages a second, beside an NSQ consumer
    idle     what 2,000 idle workers, started over 20 s, cost 16 publishers and the proxy's memory

For profiling, each load of `batches` also runs alone: single-broker, single-proxy, batch-broker, batch-proxy and batch-https.
With --baseline, both sets of programs run each case five times, without River, and no figure may get more than 5 % worse.
"""
import argparse, contextlib, http.client, json, selectors, socket, statistics, subprocess, sys, threading, time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from tests.bench import backlog, pull_pairs, river, run
from tests.bench.rig import MISSED, Figures, Goal, Rig, enter, figures_of, parser_with, show, sleep_until
from tests.support.cluster import Cluster
from tests.support.consumer import finish
from tests.support.waiting import need, until
from tests.support.workspace import Workspace


@contextlib.contextmanager
def cluster_on_gp3(server: Path) -> Iterator[Cluster]:
    with contextlib.ExitStack() as stack:
        rigs = [stack.enter_context(Rig()) for _ in range(3)]
        cluster = Cluster(stack.enter_context(Workspace(server.parent)), brokers=0)
        cluster.brokers = [rig.workspace.broker(data=rig.directory("data"), program=server, base={}, node=node)
                           .wait_healthy() for node, rig in enumerate(rigs, 1)]
        cluster.broker_list = ",".join(broker.address for broker in cluster.brokers)
        cluster.complete().create("t", "c")
        for rig in rigs:
            stack.enter_context(rig.gp3())
        yield cluster


def load(cluster: Cluster, kind: str, connections: int, seconds: float) -> Figures:
    argv = [run.OUT / "pull_load", kind, cluster.proxy.http, connections, seconds]
    figures: Figures = json.loads(subprocess.check_output(list(map(str, argv)), timeout=seconds + 120))
    return figures


def rate(args: argparse.Namespace) -> Iterator[Goal]:
    """The workers run for half as long as the callers, so that they always find a backlog."""
    with cluster_on_gp3(args.server) as cluster:
        rounds = [(load(cluster, "publish", 64, 1 + 3 * args.scale)["rate"], load(cluster, "work", 64, 2 * args.scale)["rate"])
                  for _ in range(args.rounds)]
    figures = {"publishes": statistics.median(each[0] for each in rounds), "jobs": statistics.median(each[1] for each in rounds)}
    show("per second", figures)
    ratio = statistics.median(jobs / publishes for publishes, jobs in rounds)
    yield Goal("receive and finish, of the publish rate", ratio, 0.3, at_least=True, figures=figures)


def keep_pulling(cluster: Cluster, topic: str, on_message: Callable[[bytes], None]) -> None:
    connection = http.client.HTTPConnection(cluster.proxy.address, timeout=60)
    with contextlib.suppress(OSError, http.client.HTTPException):
        while True:
            connection.request("POST", f"/v1/receive?topic={topic}&channel=c")
            response = connection.getresponse()
            if body := response.read():
                if response.status != 200:
                    return
                on_message(body)
                connection.request("POST", f"/v1/finish?topic={topic}&channel=c&receipt={response.headers['X-RustQueue-Receipt']}")
                connection.getresponse().read()


def latency(args: argparse.Namespace) -> Iterator[Goal]:
    """The two kinds of consumer have a Topic each, and take turns every second."""
    times: dict[str, list[float]] = {"http": [], "nsq": []}
    seconds = 2 * max(1, round(5 * args.scale))

    def note(kind: str, body: bytes) -> None:
        times[kind].append(1e3 * (time.monotonic() - float(body)))

    def on_nsq_message(message_id: bytes, body: bytes) -> bytes | None:
        note("nsq", body)
        return finish(message_id, body)
    with cluster_on_gp3(args.server) as cluster:
        for topic in times:
            cluster.create(topic, "c")
        cluster.consume("nsq", "c", on_nsq_message)
        for _ in range(4):
            threading.Thread(target=keep_pulling, args=(cluster, "http", lambda body: note("http", body)), daemon=True).start()
        with contextlib.closing(http.client.HTTPConnection(cluster.proxy.address, timeout=60)) as producer:
            began = time.monotonic()
            for number in range(100 * seconds):
                sleep_until(began + number / 100)
                producer.request("POST", "/pub?topic=" + ("http", "nsq")[number // 100 % 2], b"%-1024f" % time.monotonic())
                need(producer.getresponse().read() == b"OK", "a publish was refused")
        until("every message has arrived", lambda: sum(map(len, times.values())) == 100 * seconds)
    figures = {kind: statistics.median(values) for kind, values in times.items()}
    show("median ms", figures)
    yield Goal("publish to receive, of an NSQ consumer's time", figures["http"] / figures["nsq"], 2, figures=figures)


def keep_idle(cluster: Cluster, count: int, ramp_seconds: float, stop: threading.Event) -> None:
    request = b"POST /v1/receive?topic=idle&channel=c&wait=20000 HTTP/1.1\r\nHost: proxy\r\nContent-Length: 0\r\n\r\n"
    began = time.monotonic()
    with contextlib.ExitStack() as connections, selectors.DefaultSelector() as selector:
        while not stop.is_set():
            while len(selector.get_map()) < count * min(1, (time.monotonic() - began) / ramp_seconds):
                connection = connections.enter_context(socket.create_connection(("127.0.0.1", cluster.proxy.http)))
                connection.sendall(request)
                selector.register(connection, selectors.EVENT_READ, connection)
            for key, _ in selector.select(0.01):
                need(key.data.recv(4096).startswith(b"HTTP/1.1 204"), "an idle worker was refused")
                key.data.sendall(request)


def resident_kib(cluster: Cluster) -> int:
    return int(cluster.proxy.proc("status").split("VmRSS:")[1].split()[0])


def idle(args: argparse.Namespace) -> Iterator[Goal]:
    """The publishers are measured while the workers start, and until each has renewed its receive."""
    count, ramp_seconds, stop = round(2000 * args.scale), 20 * args.scale, threading.Event()
    with cluster_on_gp3(args.server) as cluster:
        cluster.create("idle", "c")
        alone, before_kib = load(cluster, "publish", 16, ramp_seconds), resident_kib(cluster)
        workers = threading.Thread(target=keep_idle, args=(cluster, count, ramp_seconds, stop))
        workers.start()
        try:
            beside = load(cluster, "publish", 16, 2 * ramp_seconds)
            until("all workers wait", lambda: cluster.proxy.metric("rustqueue_proxy_waiting_receives") == count)
            each_kib = (resident_kib(cluster) - before_kib) / count
        finally:
            stop.set()
            workers.join()
    figures = {"alone": alone["p99"], "beside": beside["p99"]}
    show("publish p99 in ms", figures)
    yield Goal(f"publish p99 beside {count:,} idle workers, of that without them", beside["p99"] / alone["p99"], 2, figures=figures)
    yield Goal("KiB of the proxy for each idle worker", each_kib, 32, figures={"KiB": each_kib})


def batches_round(args: argparse.Namespace, database: str) -> Figures:
    figures = {}
    for name, each in backlog.LOADS.items():
        show(name, measured := backlog.measure(args.server, each, args.scale))
        figures |= {name: measured[backlog.RATE], f"{name} µs": measured[backlog.CPU]}
    show("River", rivers := {f"river-{workers}": river.rate(database, workers, args.scale) for workers in river.CONCURRENCIES})
    return figures | rivers


def batches(args: argparse.Namespace) -> Iterator[Goal]:
    with river.database() as database:
        rounds = [batches_round(args, database) for _ in range(args.rounds)]
    figures = {key: statistics.median(each[key] for each in rounds) for key in rounds[0]}
    show("medians", figures)
    best = max(river.CONCURRENCIES, key=lambda workers: figures[f"river-{workers}"])
    for what, ours, other, goal in (
            (f"batches through the proxy, of River's best rate ({best:,} workers)", "batch-proxy", f"river-{best}", 3),
            ("batches through the proxy, of single jobs", "batch-proxy", "single-proxy", 4),
            ("batches over HTTPS, of their plain rate", "batch-https", "batch-proxy", 0.7),
            ("single jobs through the proxy, of River's rate with 64 workers", "single-proxy", "river-64", 1)):
        yield Goal(what, figures[ours] / figures[other], goal, at_least=True, figures=figures)


CASES = {case.__name__: case for case in (batches, rate, latency, idle)}


def build_programs(with_river: bool = True) -> None:
    run.build_programs([("pull_load", ["-lssl", "-lcrypto"])])
    if with_river:
        river.build()


def one_load(args: argparse.Namespace, name: str, server: Path) -> Figures:
    usual = backlog.LOADS[name]
    return backlog.measure(server, usual._replace(workers=args.workers or usual.workers), args.scale, args.perf)


def compared_figures(args: argparse.Namespace, case: str, server: Path) -> Figures:
    if case in CASES:
        return figures_of(CASES[case](argparse.Namespace(server=server, scale=args.scale, rounds=1)))
    figures = one_load(args, case, server)
    return {key: figures[key] for key in (backlog.RATE, backlog.CPU)}


def goals_of(args: argparse.Namespace, case: str) -> Iterator[Goal]:
    if args.baseline:
        yield from pull_pairs.compare(partial(compared_figures, args, case), args.server, args.baseline, args.rounds)
    elif case in CASES:
        yield from CASES[case](args)
    else:
        for _ in range(args.rounds):
            show(case, one_load(args, case, args.server))


def arguments() -> argparse.Namespace:
    parser, names = parser_with(__doc__), [*CASES, *backlog.LOADS]
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(names))
    parser.add_argument("--rounds", type=int, help="of batches, rate or a single load (3), or the runs of a comparison (5)")
    parser.add_argument("--scale", type=float, default=1, help="of sizes and times; the goals are meant for 1")
    parser.add_argument("--workers", type=int, help="of a single load")
    parser.add_argument("--perf", type=Path, metavar="FILE", help="profile the servers of a single load with perf, into this file")
    args = parser.parse_intermixed_args()
    if unknown := set(args.cases) - set(names):
        parser.error(f"there is no case {min(unknown)}; the cases are {', '.join(names)}")
    args.cases = args.cases or list(CASES)
    if args.baseline:
        args.cases = [part for case in args.cases for part in (backlog.LOADS if case == "batches" else [case])]
    if args.rounds is None:
        args.rounds = 5 if args.baseline else 3
    if not (0.01 <= args.scale <= 10 and args.rounds >= 1 and (args.workers is None or 1 <= args.workers <= 2000)):
        parser.error("--scale is from 0.01 to 10, --rounds at least 1, and --workers from 1 to 2000")
    if (args.workers or args.perf) and set(args.cases) & set(CASES):
        parser.error(f"--workers and --perf are only for {', '.join(backlog.LOADS)}")
    return args


def main() -> None:
    args = arguments()
    enter(args, lambda: build_programs(with_river="batches" in args.cases))
    met = True
    for case in args.cases:
        print(case)
        for goal in goals_of(args, case):
            print(goal)
            met &= goal.met
    sys.exit(0 if met else MISSED)


if __name__ == "__main__":
    main()
