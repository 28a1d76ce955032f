"""Writes the results of report.py between the markers of the performance page."""
import re, textwrap
from collections.abc import Callable, Mapping
from pathlib import Path

from tests.bench import backlog, delays, finishes, life, outage, river, run
from tests.bench.report_chart import PANELS, chart
from tests.bench.report_parts import OUTAGES, PEERS, SERVERS, VOLUMES, WORKS
from tests.bench.report_results import Results, count, number
from tests.support import ROOT

CHART = "docs/images/peers.svg"
BLOCK = re.compile(r"(?s)<!-- report: (\w+) -->\n(?:(?!<!--).)*<!-- end -->")
RATES = ["Workload", "Disk", "RustQueue", "`nsqd`", "Ratio"]
BATCHES = ["Receive and finish", "Workers", "Jobs/s", "Ratio to River's best", "Server CPU (µs)"]
TITLES = {"pub-1": "Publish 1 KiB, 1 producer", "pub-16": "Publish 1 KiB, 16 producers", "pub-64": "Publish 100 B, 64 producers",
          "mpub-1k": "Publish batches of 64 x 1 KiB, 8 producers", "sub": "Consume 1 KiB, 4 tuned consumers"}
LIFE_COUNTS = {"Acknowledged": "Messages acknowledged", life.MISSING: "Deliveries lost", "Repeated": "Deliveries repeated",
               life.REFUSED: "Publishes that failed outside the restarts"}
LIFE_FIGURES = ("Publish p50 (ms)", "Publish p99 (ms)", "Worst period: publish p99 (ms)", "Delivery p50 (ms)", "Delivery p99 (ms)",
                "Clean stop (s)", "Clean start (s)", "Start after SIGKILL (s)", "CPU for each message (µs)", "Peak RSS (MiB)")
OUTAGE_COUNTS = ("Jobs", "Dead letters, redriven", outage.MISSING)
OUTAGE_FIGURES = ("Until the backlog is gone (s)", "New jobs after the outage: p99 (s)",
                  *(f"Other Topics {phase}: delivery p99 (ms)" for phase in ("before", "during", "after")))


def caveat(results: Results) -> str:
    return "**These figures are from a short trial of the command, and mean nothing.**\n\n" if results.run["short"] else ""


def run_block(results: Results) -> str:
    words = "The commit is {commit}, and the machine has {machine}.".format_map(results.run)
    if results.run["rounds"] > 1:
        words += (f" The rates of the next two sections, and of single jobs and batches over HTTP, are the median of {results.run['rounds']} rounds."
                  " Brackets give the lowest and the highest round.")
    if results.missing:
        words += f" The run lacks {len(results.missing)} of its {len(results.run['parts'])} parts."
    return caveat(results) + textwrap.fill(words, 130)


def peers_block(results: Results) -> str:
    return run.lines(["Server", "Acknowledges after fsync", "1 producer (/s)", "64 producers (/s)", "Consumers (/s)", "Delivery p50 (ms)"], [
        [f"{title} {results.run['versions'][name]}", "Yes" if name in results.run["fsync"] else "No",
         *(results.with_spread(f"peers-{name}", key) for key in (*PANELS, "p50"))] for name, title in PEERS.items()])


def compared(results: Results, ours: tuple[str, str], theirs: tuple[str, str]) -> list[str]:
    """Each figure is named by its part and its key."""
    return [results.with_spread(*ours), results.with_spread(*theirs), number(results.value(*ours) / results.value(*theirs))]


def rate_rows(results: Results) -> list[list[str]]:
    def row(work: str, disk: str, part: str, rate: str, cpu: str) -> list[str]:
        return [TITLES[work], disk, *compared(results, *((f"{part}-{name}", rate) for name in SERVERS)),
                *(number(results.value(f"{part}-{name}", cpu)) for name in SERVERS)]
    rows = [row("pub-1", "local", "peers", "one", "one_cpu"),
            *(row(work, disk, f"throughput-{work}-{disk}", run.RATE, run.CPU) for work, disk, _ in WORKS),
            row("sub", "local", "peers", "consume", "consume_cpu")]
    return rows + [[f"Consume 200 B, 1 default {library} consumer", "gp3",
                    *compared(results, *(("cliffs-consumers", f"{library} {name}") for name in SERVERS)), "", ""]
                   for library in ("go-nsq", "pynsq")]


def throughput_block(results: Results) -> str:
    return run.lines([*RATES, "CPU (µs)", "`nsqd` CPU (µs)"], rate_rows(results))


def finishes_block(results: Results) -> str:
    return run.lines(["`queue.unsynced_finishes`", *RATES[2:], "Messages repeated after a crash"], [
        [str(unsynced), *compared(results, *((f"finishes-rate-{name}", "per second") for name in (unsynced, "nsqd"))),
         count(results.value(f"finishes-crash-{unsynced}", "repeated"))] for unsynced in finishes.SETTINGS])


def delays_block(results: Results) -> str:
    titles = {"alone": "Delayed, in their own Topic", "mixed": "Delayed, between ordinary ones", "retries": "Requeued"}
    columns = {"offered": "Offered", "held": "Held", "peak MiB": "Peak RSS (MiB)", "store us": "Store: CPU (µs)", "store bytes": "Store: written (B)",
               "start s": "Start (s)", "deliver us": "Deliver: CPU (µs)", "deliver bytes": "Deliver: written (B)"}
    return run.lines(["Messages", *columns.values()], [
        [titles[kind], *(number(results.value(f"delays-{kind}-{offered}", key)) for key in columns)]
        for kind, offers in delays.OFFERS.items() for offered in offers])


def volume_block(results: Results) -> str:
    titles = PEERS | {"level1": "RustQueue at level 1"}
    columns = {"out/s": "Delivered/s", "pub p50": "p50 (ms)", "pub p99": "p99 (ms)", "cpu us": "CPU (µs)", "iops": "IOPS", "MB/s": "Written (MB/s)"}
    return f"Each row lasts {results.run['volume_seconds']:g} s.\n\n" + run.lines(["Topics x Channels", "Server", "Offered/s", *columns.values()], [
        [shape.replace("x", " x "), titles[name], count(rate), *(number(results.value(f"volume-{shape}-{rate}-{name}", key)) for key in columns)]
        for shape, rate, name in VOLUMES])


def life_block(results: Results) -> str:
    rows = [[title, *(count(results.value(f"life-{name}", key)) for name in SERVERS)] for key, title in LIFE_COUNTS.items()]
    rows += [[key, *(number(results.value(f"life-{name}", key)) for name in SERVERS)] for key in LIFE_FIGURES]
    words = "Producers send {life_rate:,} messages per second to {life_topics:,} Topics for {life_seconds:g} s.\n\n".format_map(results.run)
    return words + run.lines(["Measurement", "RustQueue", "`nsqd`"], rows)


def outage_block(results: Results) -> str:
    rows = [[key, *(form(results.value(f"outage-{name}", key)) for name in OUTAGES)]
            for form, keys in ((count, OUTAGE_COUNTS), (number, OUTAGE_FIGURES)) for key in keys]
    return f"The outage lasts {results.run['outage_seconds']:g} s.\n\n" + run.lines(["Measurement", *OUTAGES.values()], rows)


def neighbours_block(results: Results) -> str:
    def of(case: str, key: str) -> float:
        return results.value(f"cliffs-{case}", key)

    def row(title: str, case: str, suffix: str, own: str) -> list[str]:
        return [title, *(number(of(case, f"{share} ms{suffix}")) for share in ("p50", "p99")), own]
    return run.lines(["Neighbours", "Publish p50 (ms)", "Publish p99 (ms)", "The neighbours' result"], [
        *(row(f"Ten {title} consumers drain a backlog", "deflate", suffix,
              f"{number(of('deflate', 'finished' + suffix) / of('deflate', 'seconds' + suffix))} messages/s")
          for title, suffix in (("plain", " plain"), ("Deflate", " deflate"))),
        *(row(f"{count(of('reconnect', 'clients'))} {title} consumers connect at once", "reconnect", suffix,
              f"{count(of('reconnect', 'connected' + suffix))} connect at the first try")
          for title, suffix in (("plain", " plain"), ("TLS", " tls"))),
        row(f"A producer sends a message of {count(of('large', 'MiB'))} MiB each second", "large", "", f"{number(of('large', 'large ms'))} ms for each")])


def cliffs_block(results: Results) -> str:
    def of(case: str, key: str, form: Callable[[float], str] = number) -> str:
        return form(results.value(f"cliffs-{case}", key))

    def latency(case: str, suffix: str = "") -> str:
        return f"p50 {of(case, 'p50 ms' + suffix)} ms, p99 {of(case, 'p99 ms' + suffix)} ms"
    return run.lines(["Measurement", "Result"], [
        ["Publish with no other work", latency("collect", " alone")],
        [f"Publish while {of('collect', 'collected', count)} idle Topics are collected", latency("collect")],
        [f"Publish in the first {of('drain', 'seconds', count)} s of draining eight backlogs from disk at {of('drain', 'MB/s')} MB/s", latency("drain")],
        [f"Lateness of deferred messages among {of('due', 'stored', count)} on disk", latency("due")],
        ["Cancellations by 16 callers over HTTP", f"{of('cancel', 'cancels')}/s, against {of('cancel', 'publishes')} publishes/s"],
        [f"Start after SIGKILL with {of('crash', 'MB stored')} MB of finished messages", f"{of('crash', 'seconds')} s"],
        [f"Clean stop with {of('stop', 'topics', count)} Topics", f"{of('stop', 'seconds')} s"]])


def best_river(results: Results) -> int:
    """The number of workers with which River is fastest."""
    return max(river.CONCURRENCIES, key=lambda workers: results.value("pull-batches", f"river-{workers}"))


def batch_rows(results: Results) -> list[list[str]]:
    best = results.value("pull-batches", f"river-{best_river(results)}")

    def row(title: str, workers: int, key: str, cpu: str) -> list[str]:
        rate = results.value("pull-batches", key)
        return [title, count(workers), number(rate), number(rate / best), cpu]

    def title(load: backlog.Load) -> str:
        place = "through the proxy, with TLS on both hops" if load.https else "through the proxy" if load.proxied else "at the Broker"
        return f"{f'Batches of {load.batch}' if load.batch else 'Single jobs'} {place}"
    peer = "River {river} on Postgres {postgres}".format_map(results.run["versions"])
    return [
        *(row(title(load), load.workers, name, number(results.value("pull-batches", f"{name} µs"))) for name, load in backlog.LOADS.items()),
        *(row(peer, workers, f"river-{workers}", "") for workers in river.CONCURRENCIES)]


def batches_block(results: Results) -> str:
    return run.lines(BATCHES, batch_rows(results))


def pull_block(results: Results) -> str:
    def row(title: str, case: str, ours: str, other_title: str, other: str) -> list[str]:
        figure, beside = (results.value(f"pull-{case}", key) for key in (ours, other))
        return [title, number(figure), other_title, number(beside), number(figure / beside)]
    table = run.lines(["Measurement", "Result", "Compared with", "Result", "Ratio"], [
        row("64 workers receive and finish 1 KiB (/s)", "rate", "jobs", "64 callers publish", "publishes"),
        row("Publish to receive at 100 messages per second: p50 (ms)", "latency", "http", "An NSQ consumer", "nsq"),
        row("Publish beside 2,000 idle workers: p99 (ms)", "idle", "beside", "No workers", "alone")])
    return f"{table}\n\nAn idle worker takes {number(results.value('pull-idle', 'KiB'))} KiB of the proxy's memory."


def memory_block(results: Results) -> str:
    states = {"empty": "Empty", **{step: f"A backlog of {count(results.value('memory', step))} messages" for step in ("small", "large")},
              "peak": "The peak until all are consumed"}
    return run.lines(["Broker", "RSS (MiB)"], [[title, count(results.value("memory", f"{step} MiB"))] for step, title in states.items()])


def transports_block(results: Results) -> str:
    return run.lines(["Transport", "CPU with `PUB` (µs)", "CPU with `MPUB` of 64 (µs)"], [
        [title, *(number(results.value("transports", f"{title.lower()} {work}")) for work in ("pub", "mpub"))]
        for title in ("Plain", "TLS", "Snappy", "Deflate")])


PAGES: dict[str, dict[str, Callable[[Results], str]]] = {
    "docs/performance.md": {"run": run_block, "peers": peers_block, "throughput": throughput_block, "volume": volume_block,
                            "batches": batches_block, "pull": pull_block,
                            "life": life_block, "outage": outage_block, "cliffs": cliffs_block, "neighbours": neighbours_block,
                            "finishes": finishes_block, "delays": delays_block, "memory": memory_block, "transports": transports_block}}


def filled(page: str, text: str, blocks: Mapping[str, str]) -> str:
    if sorted(found := BLOCK.findall(text)) != sorted(blocks):
        raise SystemExit(f"Error: {page} needs the markers of {', '.join(blocks)}, but has those of {', '.join(found) or 'no block'}")
    return BLOCK.sub(lambda block: f"<!-- report: {block[1]} -->\n\n{blocks[block[1]]}\n\n<!-- end -->", text)


def write(results: Results, root: Path) -> None:
    texts = {page: filled(page, (ROOT / page).read_text(), {name: block(results) for name, block in blocks.items()})
             for page, blocks in PAGES.items()}
    for name, text in (texts | {CHART: chart(results)}).items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
        print(f"wrote {root / name}")
