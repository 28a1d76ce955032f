"""Ten minutes in the life of a Broker on the model of gp3, with official clients at their defaults, beside nsqd. It needs root.

    python3 -m tests.bench.life
    python3 -m tests.bench.life --server BIN --servers rustqueued --seconds 120 --timeline

docs/contributing/benchmarking.md describes the traffic. The exit status is 1 if a Broker lost an acknowledged message, and 3 if
--server missed a goal.
"""
import argparse, collections, concurrent.futures, contextlib, dataclasses, math, sys, time
from collections.abc import Sequence

from tests.bench import run
from tests.bench.life_record import STEPS, Account, Period, Publish, Span, apart_from, percentiles, periods, within
from tests.bench.rig import MISSED, Figures, Goal, Rig, enter, parser_with, serving, sleep_until
from tests.support.program import Program
from tests.support.server import Server
from tests.support.waiting import need

SERVERS = ("rustqueued", "baseline", "nsqd")
LEAVES, STOPS, RETURNS, KILLED = 0.15, 0.3, 0.55, 0.7  # shares of the run
SILENCE_SECONDS = 70  # longer than a message's timeout, and than a client's wait before it connects again
WORST, REFUSED, MISSING = "Worst period's p99, of the median", "Refused or failed apart from the restarts", "Acknowledged and missing"


@dataclasses.dataclass
class Channel:
    name: str
    library: str
    topics: Sequence[str]
    consumers: list[Program] = dataclasses.field(default_factory=list)  # one after the other


class Life:
    def __init__(self, args: argparse.Namespace, rig: Rig, server: Server) -> None:
        self.args, self.rig, self.server = args, rig, server
        # A run under ten minutes shortens these in proportion.
        self.reconnect_seconds, self.delay_seconds = min(60, args.seconds / 10), min(30, args.seconds / 20)
        self.period_seconds = min(10, args.seconds / 6)
        topics = [f"t{n}" for n in range(args.topics)]
        self.work, self.away = Channel("work", "go-nsq", topics), Channel("archive", "go-nsq", topics[:1])
        self.channels = [self.work, self.away, *([] if args.without_pynsq else [Channel("audit", "pynsq", topics[1:5])])]
        self.restarts: list[Span] = []
        self.events: list[tuple[float, str]] = []
        self.figures: Figures = {}
        self.cpu_seconds, self.peak_bytes, self.began, self.returned = 0.0, 0, 0.0, 0.0

    def connect(self, channel: Channel) -> None:
        """Real consumers have other machines, so these leave the CPU to the server and to the producers, who hold the clock."""
        channel.consumers.append(self.rig.consumer(f"{channel.name}-{len(channel.consumers)}", channel.library, self.server,
                                                   channel.name, channel.topics, self.reconnect_seconds, nice=5))
        channel.consumers[-1].wait_until("subscribes", lambda: self.server.nsq_stats(channel.topics[-1])["channels"][channel.name]["clients"])

    def prepare(self) -> None:
        for channel in self.channels:
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                list(pool.map(self.server.create, channel.topics, [channel.name] * len(channel.topics)))
            self.connect(channel)
        self.cpu_seconds = -self.server.cpu_seconds()

    def at(self, share: float, event: str) -> None:
        sleep_until(self.began + share * self.args.seconds)
        self.server.wait_until("runs", lambda: True)
        self.events.append((time.monotonic(), event))

    def note_usage(self) -> None:
        self.cpu_seconds += self.server.cpu_seconds()
        self.peak_bytes = max(self.peak_bytes, self.server.peak_bytes())

    def restart(self, clean: bool) -> None:
        self.note_usage()
        signalled = time.monotonic()
        if clean:
            self.server.stop()
            self.figures["Clean stop (s)"] = time.monotonic() - signalled
        self.server.kill()
        self.rig.remount()
        started = time.monotonic()
        serving(self.server.start())
        self.figures["Clean start (s)" if clean else "Start after SIGKILL (s)"] = time.monotonic() - started
        margin = self.period_seconds / 10  # for publishes that were on their way
        self.restarts.append((signalled - margin, time.monotonic() + margin))

    def live(self) -> list[Publish]:
        args, self.began = self.args, time.monotonic()
        producers = self.rig.client("producers", run.OUT / "life", "publish", self.server.tcp_address, args.topics, args.rate,
                                    args.seconds, self.delay_seconds)
        self.work.consumers[0].wait_until("gets a message", self.work.consumers[0].output)
        self.at(LEAVES, "a consumer leaves")
        self.away.consumers[0].stop()
        self.at(STOPS, "SIGTERM")
        self.restart(clean=True)
        self.at(RETURNS, "the consumer returns")
        self.returned = time.monotonic()
        self.connect(self.away)
        self.at(KILLED, "SIGKILL")
        self.restart(clean=False)
        self.at(1, "the end")
        need(producers.wait() == 0, f"the producers failed: {producers.tail()}")
        self.note_usage()
        return sorted(map(Publish.parse, producers.output().splitlines()))

    def settle(self, publishes: Sequence[Publish]) -> list[Account]:
        """Waits until every Channel has had every acknowledged message, or until no more of them come."""
        accounts = [Account(publishes, set(channel.topics)) for channel in self.channels]
        with contextlib.ExitStack() as files:
            logs = [(account, files.enter_context(consumer.log.open("rb")))
                    for account, channel in zip(accounts, self.channels) for consumer in channel.consumers]
            owed, end = math.inf, math.inf
            while owed and time.monotonic() < end:
                time.sleep(0.2)
                for channel in self.channels:
                    channel.consumers[-1].wait_until("runs", lambda: True)
                for account, log in logs:
                    *lines, unfinished = log.read().split(b"\n")
                    log.seek(-len(unfinished), 1)
                    for line in lines:
                        account.note(line.decode())
                if (left := sum(len(account.owed) for account in accounts)) < owed:
                    owed, end = left, time.monotonic() + SILENCE_SECONDS
        return accounts

    def note_reconnections(self, deliveries: Sequence[Span]) -> list[Span]:
        """The restarts, each extended until the consumers have what was published before they came back."""
        spans = []
        for (start, end), (following, _) in zip(self.restarts, [*self.restarts[1:], (math.inf, math.inf)]):
            back = min((came for _, came in deliveries if came > end), default=end)
            level = max((came for sent, came in deliveries if end < sent < back and came < following), default=back)
            self.events += [(end, "the server is back"), (back, "consumers reconnect"), (level, "consumers have caught up")]
            spans.append((start, level))
        return spans

    def print_timeline(self, stretches: Sequence[Sequence[Period]]) -> None:
        rows = [(period.start, f"publish p50 {period.p50_ms:7.2f} ms, p99 {period.p99_ms:7.2f} ms")
                for stretch in stretches for period in [*stretch[:-1:STEPS], *stretch[-1:]]]
        for moment, text in sorted(rows + self.events):
            print(f"{moment - self.began:7.1f} s  {text}")

    def report(self, publishes: Sequence[Publish], accounts: Sequence[Account]) -> Figures:
        whole, deliveries = (publishes[0].scheduled, publishes[-1].answered), accounts[0].deliveries()
        running, settled = apart_from(self.restarts, whole), apart_from(self.note_reconnections(deliveries), whole)
        stretches = [periods(publishes, span, self.period_seconds) for span in running]
        if self.args.timeline:
            self.print_timeline(stretches)
        every = [period for stretch in stretches for period in stretch]
        worst = max(every, key=lambda period: period.p99_ms, default=Period(math.nan, math.nan, math.nan))
        median, = percentiles((period.p99_ms for period in every), 0.5)
        calm = [period.p99_ms for period in every if any(a <= period.start <= b - self.period_seconds for a, b in settled)]
        counted = [publish for span in running for publish in within(publishes, span)]
        refusals = collections.Counter(publish.answer for publish in counted if publish.answer != "OK")
        for answer, count in refusals.most_common(5):
            print(f"{count} publishes were answered {answer}")
        acknowledged = sum(publish.answer == "OK" for publish in publishes)
        need(acknowledged, "no publish was acknowledged")
        waits = ((came - sent) * 1e3 for sent, came in deliveries if any(a <= sent < b for a, b in settled))
        caught_up = max((came for sent, came in accounts[1].deliveries() if sent < self.returned), default=math.nan)
        return {
            "Acknowledged": acknowledged, REFUSED: refusals.total(),
            "Failed during the restarts": len(publishes) - acknowledged - refusals.total(),
            MISSING: sum(len(account.owed) for account in accounts), "Repeated": sum(account.repeated for account in accounts),
            **dict(zip(("Publish p50 (ms)", "Publish p99 (ms)", "Slowest publish (ms)"),
                       percentiles((publish.latency_ms for publish in counted), 0.5, 0.99, 1))),
            "Median period: publish p99 (ms)": median, "Worst period: publish p50 (ms)": worst.p50_ms,
            "Worst period: publish p99 (ms)": worst.p99_ms, "Worst period: start (s)": worst.start - self.began,
            WORST: worst.p99_ms / median, "The same without the consumers' reconnections": max(calm, default=math.nan) / median,
            **dict(zip(("Delivery p50 (ms)", "Delivery p99 (ms)"), percentiles(waits, 0.5, 0.99))),
            "Catch-up of the absent consumer (s)": caught_up - self.returned, **self.figures,
            "CPU for each message (µs)": self.cpu_seconds * 1e6 / acknowledged, "Peak RSS (MiB)": self.peak_bytes / (1 << 20)}


def measure(args: argparse.Namespace, name: str) -> Figures:
    with Rig() as rig:
        life = Life(args, rig, rig.nsqd() if name == "nsqd" else rig.broker(args.baseline if name == "baseline" else args.server))
        print(f"{name}: {args.topics} Topics, {args.rate} messages per second for {args.seconds:g} s, periods of {life.period_seconds:.3g} s")
        life.prepare()
        with rig.gp3() as used:
            publishes = life.live()
            accounts = life.settle(publishes)
        return life.report(publishes, accounts) | {key: round(used[key]) for key in ("MB read", "MB written")}


def arguments(argv: Sequence[str]) -> argparse.Namespace:
    parser = parser_with(__doc__)
    parser.add_argument("--servers", help="some of rustqueued, baseline and nsqd, with commas (all that there are)")
    parser.add_argument("--seconds", type=float, default=600, help="for each server (%(default)s)")
    parser.add_argument("--topics", type=int, default=1000, help="(%(default)s)")
    parser.add_argument("--rate", type=int, default=1000, help="messages per second (%(default)s)")
    parser.add_argument("--timeline", action="store_true", help="also print the periods and the events")
    parser.add_argument("--without-pynsq", action="store_true", help="for the shortest runs: pynsq reconnects only after 15 s")
    args = parser.parse_args(argv)
    known = [name for name in SERVERS if name != "baseline" or args.baseline]
    args.servers = args.servers.split(",") if args.servers else known
    if unknown := set(args.servers) - set(known):
        parser.error(f"there is no server {min(unknown)}; the servers are rustqueued, nsqd and, with --baseline, baseline")
    if not (args.seconds >= 1 and 100 <= args.seconds * args.rate <= 2_000_000):
        parser.error("a run has at least 1 s, and from 100 to 2000000 messages, because the device keeps its data in memory")
    if not 2 <= args.topics <= 9000:
        parser.error("--topics is from 2 to 9000")
    return args


def goals_of(figures: Figures) -> list[Goal]:
    return [Goal(key, figures[key], limit) for key, limit in ((WORST, 3), (REFUSED, 0), (MISSING, 0))]


def main() -> None:
    args = arguments(sys.argv[1:])
    enter(args)
    results = {name: measure(args, name) for name in args.servers}
    print(run.lines(["", *results], [[key, *(run.spread([figures[key]], 2 * isinstance(figures[key], float)) for figures in results.values())]
                                     for key in results[args.servers[0]]]))
    goals = goals_of(results["rustqueued"]) if "rustqueued" in results else []
    print(*goals, sep="\n")
    if lost := [name for name, figures in results.items() if name != "nsqd" and figures[MISSING]]:
        sys.exit(f"Error: {lost[0]} did not deliver every acknowledged message")
    sys.exit(0 if all(goal.met for goal in goals) else MISSED)


if __name__ == "__main__":
    main()
