"""The dependency of the example worker fails for two minutes and returns, on the model of gp3, beside nsqd. It needs root.

    python3 -m tests.bench.outage
    python3 -m tests.bench.outage --server BIN --baseline BIN --servers letters,baseline

docs/contributing/benchmarking.md describes the traffic. The exit status is 1 if an acknowledged message is missing.
"""
import argparse, http.server, json, math, sys, threading, time
from collections.abc import Sequence

from tests.bench import run
from tests.bench.life_record import Account, Publish, Span, percentiles, within
from tests.bench.rig import Figures, Rig, enter, parser_with, sleep_until
from tests.compat import build as clients
from tests.support.nsq_servers import Lookupd
from tests.support.server import Server
from tests.support.waiting import need

SERVERS = ("rustqueued", "letters", "baseline", "nsqd")
OTHER_TOPICS = [f"t{n}" for n in range(20)]
TICK_SECONDS, PATIENCE_SECONDS = 0.05, 900
MISSING = "Acknowledged and missing"


class Dependency(http.server.ThreadingHTTPServer):
    """It answers 503 during the outage, and otherwise notes when each job was first done."""
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.outage: Span = (math.inf, math.inf)
        self.done: dict[int, float] = {}


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Dependency

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        now = time.monotonic()
        fails = self.server.outage[0] <= now < self.server.outage[1]
        if not fails:
            self.server.done.setdefault(int(self.headers["Idempotency-Key"]), now)
        self.wfile.write(b"HTTP/1.1 %s\r\nContent-Length: 0\r\n\r\n" % (b"503 Service Unavailable" if fails else b"200 OK"))


def start(args: argparse.Namespace, name: str, rig: Rig, lookupd: Lookupd) -> Server:
    if name == "nsqd":
        return rig.nsqd("-lookupd-tcp-address", lookupd.tcp_address)
    limit = {} if name == "rustqueued" else {"queue": {"max_delivery_attempts": args.deliveries + 1}}
    return rig.broker(args.baseline if name == "baseline" else args.server,
                      {"network": {"nsqlookupd_tcp_addresses": [lookupd.tcp_address]}, **limit})


def send_jobs(server: Server, rate: int, end: float, sent: list[float]) -> None:
    """`sent` gets the time of each job, whose key is its index."""
    began = time.monotonic()
    with server.connect() as producer:
        while (now := time.monotonic()) < end:
            if keys := range(len(sent), int((now - began) * rate)):
                producer.mpub("jobs", [json.dumps({"key": str(key), "text": "x" * 200}).encode() for key in keys])
                sent += [now] * len(keys)
            sleep_until(now + TICK_SECONDS)


def latencies(publishes: Sequence[Publish], account: Account, phases: dict[str, Span]) -> Figures:
    figures: Figures = {}
    for phase, (first, last) in phases.items():
        times = {"publish": [publish.latency_ms for publish in within(publishes, (first, last))],
                 "delivery": [(came - sent) * 1e3 for sent, came in account.deliveries() if first <= sent < last]}
        for what, values in times.items():
            figures |= zip((f"Other Topics {phase}: {what} {share} (ms)" for share in ("p50", "p99")), percentiles(values, 0.5, 0.99))
    return figures


def measure(args: argparse.Namespace, name: str) -> Figures:
    with Rig() as rig, Dependency() as dependency, Lookupd(run.OUT / "nsqlookupd", rig.workspace.folder) as lookupd:
        threading.Thread(target=dependency.serve_forever, daemon=True).start()
        server = start(args, name, rig, lookupd.wait_ready())
        for topic in "jobs", *OTHER_TOPICS:
            server.create(topic, "work")
        server.wait_until("registers", lambda: lookupd.lookup("jobs"))
        rig.client("worker", "nice", "-n", 5, run.OUT / "worker", "jobs", "work", f"http://127.0.0.1:{dependency.server_port}/", lookupd.address)
        others = rig.consumer("others", "go-nsq", server, "work", OTHER_TOPICS)
        server.wait_until("has its consumers",
                          lambda: all(server.nsq_stats(topic)["channels"]["work"]["clients"] for topic in ("jobs", OTHER_TOPICS[-1])))
        sent: list[float] = []
        redriven = 0
        with rig.gp3():
            began = time.monotonic()
            fails, returns, end = (began + share * args.seconds for share in (0.25, 1.25, 1.75))
            dependency.outage = (fails, returns)
            producers = rig.client("producers", run.OUT / "life", "publish", server.tcp_address, len(OTHER_TOPICS), args.rate, end - began, 0)
            jobs = threading.Thread(target=send_jobs, args=(server, args.jobs, end, sent), daemon=True)
            jobs.start()
            sleep_until(returns)
            while (jobs.is_alive() or len(dependency.done) < len(sent)) and time.monotonic() < returns + PATIENCE_SECONDS:
                if name != "nsqd":
                    redriven += json.loads(server.post("/v1/dead-letters/redrive?topic=jobs&channel=work&limit=100000")[1])["moved"]
                time.sleep(1)
            need(producers.wait() == 0, f"the producers failed: {producers.tail()}")
        need(sent and sent[-1] >= returns, "the jobs could not be published")
        dependency.shutdown()
        publishes = sorted(map(Publish.parse, producers.output().splitlines()))
        account = Account(publishes, OTHER_TOPICS)
        others.wait_until("gets every message", lambda: others.output().count("\n") >= len(account.owed))
        for line in others.output().splitlines():
            account.note(line)
    done = [(at, dependency.done.get(key, math.inf)) for key, at in enumerate(sent)]
    return {"Jobs": len(sent), "Dead letters, redriven": redriven, MISSING: len(sent) - len(dependency.done) + len(account.owed),
            "Until the backlog is gone (s)": max(came for at, came in done if at < returns) - returns,
            "New jobs after the outage: p99 (s)": percentiles((came - at for at, came in done if at >= returns), 0.99)[0],
            **latencies(publishes, account, {"before": (began, fails), "during": (fails, returns), "after": (returns, end)})}


def arguments(argv: Sequence[str]) -> argparse.Namespace:
    parser = parser_with(__doc__)
    parser.add_argument("--servers", help=f"some of {', '.join(SERVERS)}, with commas (all that there are)")
    parser.add_argument("--seconds", type=float, default=120, help="of the outage (%(default)s)")
    parser.add_argument("--jobs", type=int, default=150, help="per second, for the worker (%(default)s)")
    parser.add_argument("--rate", type=int, default=200, help="messages per second to the other Topics (%(default)s)")
    parser.add_argument("--deliveries", type=int, default=3, help="the limit in the runs letters and baseline (%(default)s)")
    args = parser.parse_args(argv)
    known = [name for name in SERVERS if name != "baseline" or args.baseline]
    args.servers = args.servers.split(",") if args.servers else known
    if unknown := set(args.servers) - set(known):
        parser.error(f"there is no server {min(unknown)}; the servers are rustqueued, letters, nsqd and, with --baseline, baseline")
    if not (2 <= args.seconds <= 600 and 10 <= min(args.jobs, args.rate) and max(args.jobs, args.rate) <= 2000 and args.deliveries >= 1):
        parser.error("--seconds is from 2 to 600, --jobs and --rate are from 10 to 2000, and --deliveries is at least 1")
    return args


def build_programs() -> None:
    clients.go_build(run.ROOT / "examples/go-nsq", run.OUT / "worker", "./worker")
    clients.go_build(run.ROOT / "tests/compat/nsq", run.OUT / "nsqlookupd", "github.com/nsqio/nsq/apps/nsqlookupd")


def main() -> None:
    args = arguments(sys.argv[1:])
    enter(args, build_programs)
    results = {name: measure(args, name) for name in args.servers}
    print(run.lines(["", *results], [[key, *(run.spread([figures[key]], 2 * isinstance(figures[key], float)) for figures in results.values())]
                                     for key in results[args.servers[0]]]))
    if lost := [name for name, figures in results.items() if figures[MISSING]]:
        sys.exit(f"Error: {lost[0]} did not deliver every acknowledged message")


if __name__ == "__main__":
    main()
