"""Work that a minute with tuned clients does not show, on the model of gp3. Each case prints a ratio beside its goal. It needs root.

    python3 -m tests.bench.cliffs                           every case; backlog, history and cancellations only with --baseline
    python3 -m tests.bench.cliffs drain stop --server BIN

docs/contributing/benchmarking.md describes the cases. The exit status is 3 if a goal is missed.
"""
import argparse, concurrent.futures, functools, json, math, os, statistics, subprocess, sys, time
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path

from tests.bench import cancels, cliff_controls, host, run, transports
from tests.bench.cloud_volume import GP3
from tests.bench.rig import MISSED, Figures, Goal, Rig, enter, parser_with, serving, show, sleep_until
from tests.support.ports import free_port
from tests.support.server import Server
from tests.support.waiting import need

Args = argparse.Namespace
LARGE_BYTES, PROBE_RATE, POD_GRACE_SECONDS = 10_000, 500, 45
ONE_TOPIC = "rustqueued with one Topic"
NO_MAINTENANCE = {"storage": {"maintenance_startup_delay_seconds": 86400}}


def scaled(args: Args, count: int) -> int:
    return math.ceil(count * args.scale)


def result(load: subprocess.Popen[str]) -> Figures:
    text, _ = load.communicate("\n", run.RUN_SECONDS)
    need(load.returncode == 0, f"{load.args!r} ended with status {load.returncode}")
    return {key: math.inf if value > 1e99 else value for key, value in json.loads(text).items()}


def traffic(server: Server, topics: int, count: int, size: int, consumed: bool, prefix: str = "t") -> None:
    """Sends `count` messages to each Topic. Its Channel `c` keeps up with them, or keeps them."""
    body = b"0 0 ".ljust(size, b"x")

    def one(topic: str) -> None:
        with server.connect() as consumer, server.connect() as producer:
            consumer.subscribe(topic, "c", 2500 if consumed else 0)
            for left in range(count, 0, -100):
                producer.mpub(topic, [body] * min(left, 100))
                if consumed:
                    consumer.take(min(left, 100))
            consumer.send(b"CLS\n")
            consumer.frame()
    with concurrent.futures.ThreadPoolExecutor(32 if count == 1 else 4) as pool:
        list(pool.map(one, (f"{prefix}{n}" for n in range(topics))))


def probed(rig: Rig, server: Server, name: str, action: Callable[[], Figures | None]) -> Figures:
    """The latency of publishes to a Topic of their own while `action` runs."""
    with rig.gp3() as used:
        probe = rig.tool("cliff_load", "probe", server.tcp, PROBE_RATE)
        figures = (action() or {}) | result(probe)
    show(name, figures | used)
    return figures | used


def beside(busy: Figures, alone: Figures) -> Figures:
    return busy | {f"{key} alone": value for key, value in alone.items()}


def cold_start(rig: Rig, server: Server, name: str) -> Figures:
    rig.remount()
    with rig.gp3() as used:
        serving(server.start())
        rig.sync()
    show(name, used)
    return used


def consumer_rate(args: Args, rig: Rig, server: Server, library: str, prefix: str) -> float:
    traffic(server, 1, scaled(args, 50_000), 200, consumed=False, prefix=prefix)
    with rig.gp3(), rig.consumer("consumer", library, server, "c", [prefix + "0"]) as consumer:
        consumer.wait_until("consumes", lambda: consumer.output().count("\n") > 1)
        time.sleep(args.scale)
    times = [float(line.split()[2]) for line in consumer.output().split("\n")[:-1]]
    return (len(times) - 1) / (times[-1] - times[0])


def consumers(args: Args) -> Iterator[Goal]:
    with Rig() as rig:
        servers = [("rustqueued", rig.broker(args.server)), ("nsqd", rig.nsqd("-mem-queue-size=50000"))]
        for library in "go-nsq", "pynsq":
            rounds = []
            for number in range(args.rounds):
                rates = {name: consumer_rate(args, rig, server, library, f"{library}-{number}-")
                         for name, server in servers[::-1 if number % 2 else 1]}
                show(f"{library}, messages per second", rates)
                rounds.append(rates)
            yield Goal(f"{library} at its defaults, of nsqd's rate, with 0.9 as the aim",
                       statistics.median(rates["rustqueued"] / rates["nsqd"] for rates in rounds), 0.7, at_least=True,
                       figures={f"{library} {name}": statistics.median(rates[name] for rates in rounds) for name, _ in servers})


def collect(args: Args) -> Iterator[Goal]:
    topics, delay = scaled(args, 384), 1 + scaled(args, 7)
    with Rig() as rig:
        begins = time.monotonic() + delay
        server = rig.broker(args.server, {"queue": {"bootstrap_retention_seconds": 1},
                                          "storage": {"maintenance_startup_delay_seconds": delay}})
        traffic(server, topics, 1, 1024, consumed=True)
        segments = [path for path in rig.disk.root.rglob("*.rqlog") if path.stat().st_size > 1024]
        server.create("probe")

        def collection() -> Figures:
            before, end = sum(path.exists() for path in segments), time.monotonic() + 120
            while any(path.exists() for path in segments) and time.monotonic() < end:
                time.sleep(0.25)
            return {"collected": before - sum(path.exists() for path in segments)}
        sleep_until(begins - 0.5)
        busy = probed(rig, server, "collection", collection)
        time.sleep(args.scale)
        alone = probed(rig, server, "alone", lambda: time.sleep(8 * args.scale))
    yield Goal("publish p99 while idle Topics are collected, of that alone", busy["p99 ms"] / alone["p99 ms"], 2,
               figures=beside(busy, alone))
    yield Goal("share of the Topics that were collected meanwhile", busy["collected"] / topics, 1, at_least=True)
    yield Goal("p99 alone, of its p50, because a busy machine hides the collection", alone["p99 ms"] / alone["p50 ms"], 3)


def drain(args: Args) -> Iterator[Goal]:
    with Rig() as rig:
        server = rig.broker(args.server, NO_MAINTENANCE)
        server.create("probe")
        traffic(server, 8, scaled(args, 7000), LARGE_BYTES, consumed=False)
        rig.forget()

        def draining() -> Figures:
            load = rig.tool("cliff_load", "drain", server.tcp, 8, 200)
            time.sleep(3 * args.scale)
            return result(load)
        alone = probed(rig, server, "alone", lambda: time.sleep(3 * args.scale))
        busy = probed(rig, server, "drain", draining)
    yield Goal("publish p50 while eight cold Topics drain, of that alone", busy["p50 ms"] / alone["p50 ms"], 2,
               figures=beside(busy, alone))
    # Neither what a cache delivered nor what was read in vain counts.
    drained = min(busy["finished"] * LARGE_BYTES, busy["MB read"] * 1e6)
    yield Goal("the drain, of the device's bandwidth", drained / busy["seconds"] / GP3[1], 0.5, at_least=True,
               figures={"MB/s": drained / 1e6 / busy["seconds"]})


def crash(args: Args) -> Iterator[Goal]:
    topics, count = 50, scaled(args, 2000)
    with Rig() as rig:
        server = rig.broker(args.server, NO_MAINTENANCE)
        traffic(server, topics, count, LARGE_BYTES, consumed=True)
        server.kill()
        stored = sum(path.stat().st_size for path in rig.disk.root.rglob("*.rqlog")) / 1e6
        used = cold_start(rig, server, f"start with {stored:.0f} MB")
    yield Goal("bytes that a start after SIGKILL reads and writes, of those stored", (used["MB read"] + used["MB written"]) / stored, 0.3,
               figures=used | {"MB stored": stored})


def stop(args: Args) -> Iterator[Goal]:
    topics = scaled(args, 10_000)
    with Rig() as rig:
        server = rig.broker(args.server, NO_MAINTENANCE)
        traffic(server, topics, 1, 1024, consumed=True)
        with rig.gp3() as used:
            server.stop()
    show("stop", used)
    grace = POD_GRACE_SECONDS * args.scale
    yield Goal(f"a clean stop with {topics:,} Topics, of {grace:g} s", used["seconds"] / grace, 0.25,
               figures=used | {"topics": topics})


def recovery(args: Args) -> Iterator[Goal]:
    topics = scaled(args, 1000)
    with Rig() as rig:
        server = rig.broker(args.server, NO_MAINTENANCE)
        traffic(server, topics, 1, 1024, consumed=True)
        time.sleep(0.5 * args.scale)  # The last FINs reach the journal.
        server.kill()
        start = cold_start(rig, server, "start after SIGKILL")
        server.stop()
        rig.remount()
        with rig.gp3() as control:
            cliff_controls.rewrite_logs(rig.disk.root)
    show("control", control)
    yield Goal(f"a start after SIGKILL with {topics:,} Topics, of a control that rewrites each log once", start["seconds"] / control["seconds"], 1.6)


def delayed(args: Args, how: str, per_second: int) -> Figures:
    """One message in 40 is deferred or requeued. These come due at that rate, and are not in the page cache."""
    count, between = scaled(args, 100_000), 39
    with Rig() as rig:
        server = rig.broker(args.server, NO_MAINTENANCE)
        server.create("t0", "c")
        load = rig.tool("cliff_load", how, server.tcp, count, between, count / per_second, 5 * args.scale)
        rig.forget()
        with rig.gp3() as used:
            before = host.process_counters(server.process.pid)["rchar"]
            figures = result(load)
            read = host.process_counters(server.process.pid)["rchar"] - before
    show(f"lateness after a {how}", figures | used)
    return figures | {"stored": count * (1 + between), "KiB read": read / 1024}


def due(args: Args) -> Iterator[Goal]:
    figures = delayed(args, "defer", 1000)
    yield Goal(f"KiB read for a due message among {figures['stored']:,}", figures["KiB read"] / (figures["finished"] or math.nan), 4,
               figures=figures)


def retries(args: Args) -> Iterator[Goal]:
    deferred, requeued = (delayed(args, how, 1200)["finished"] for how in ("defer", "requeue"))
    yield Goal("the rate of retries from disk, of that of deferred messages", requeued / (deferred or math.nan), 0.9, at_least=True)


def by_name(rows: Mapping[str, Figures]) -> Figures:
    return {f"{key} {name}": value for name, figures in rows.items() for key, value in figures.items()}


def crowd(rig: Rig, server: Server, transport: str, count: int, *options: str) -> Figures:
    """So many go-nsq consumers connect at once to Channel `c` of Topic `bench`."""
    program = rig.client("crowd", run.OUT / "transports", "--tcp", server.tcp_address, "--transport", transport, "--work", "crowd",
                         "--count", count, *options)
    need(program.wait() == 0, f"the consumers failed: {program.tail()}")
    return dict(json.loads(program.output()))


def beside_consumers(args: Args, transport: str) -> Figures:
    count = 1024 * scaled(args, 200)
    with Rig() as rig:
        server = rig.broker(args.server, NO_MAINTENANCE)
        server.create("probe")
        server.create("bench", "c")
        transports.load(server, "plain", "mpub", count)
        return probed(rig, server, transport, lambda: crowd(rig, server, transport, 10, f"--messages={count}", "--for=4s"))


def deflate(args: Args) -> Iterator[Goal]:
    rows = {transport: beside_consumers(args, transport) for transport in ("plain", "deflate")}
    need(all(row["finished"] for row in rows.values()), "the consumers got no message")
    yield Goal("publish p50 beside ten Deflate consumers, of that beside plain ones", rows["deflate"]["p50 ms"] / rows["plain"]["p50 ms"], 2,
               figures=by_name(rows))


def beside_connects(args: Args, transport: str, count: int) -> Figures:
    with Rig() as rig:
        key, certificate, turn = (rig.workspace.folder / name for name in ("key", "certificate", "turn"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        turn.write_bytes(bytes(8))
        server = rig.broker(args.server, {"security.tls": {"certificate_file": str(certificate), "private_key_file": str(key)}, **NO_MAINTENANCE},
                            LD_PRELOAD=str(run.OUT / "longest_turn"), LONGEST_TURN=str(turn))
        server.create("probe")
        server.create("bench", "c")

        def connecting() -> Figures:
            with turn.open("r+b") as file:
                file.write(bytes(8))
            return crowd(rig, server, transport, count) | {"longest turn ms": int.from_bytes(turn.read_bytes(), sys.byteorder) / 1e6}
        return probed(rig, server, transport, connecting)


def reconnect(args: Args) -> Iterator[Goal]:
    count = scaled(args, 2000)
    rows = {transport: beside_connects(args, transport, count) for transport in ("plain", "tls")}
    yield Goal(f"the longest turn while {count:,} TLS clients connect, of that with plain ones",
               rows["tls"]["longest turn ms"] / rows["plain"]["longest turn ms"], 3, figures=by_name(rows) | {"clients": count})


def large(args: Args) -> Iterator[Goal]:
    body = bytes(scaled(args, 20) << 20)

    def each_second(write: Callable[[], object]) -> Figures:
        took = []
        for _ in range(6):
            began = time.monotonic()
            write()
            took.append(time.monotonic() - began)
            sleep_until(began + args.scale)
        return {"large ms": statistics.median(took) * 1e3, "MiB": len(body) >> 20}
    with Rig() as rig:
        server = rig.broker(args.server, NO_MAINTENANCE)
        server.create("probe")
        server.create("t0", "c")
        consumer = rig.tool("cliff_load", "drain", server.tcp, 1, 200)
        busy = probed(rig, server, "large messages", lambda: each_second(lambda: server.post("/pub?topic=t0", body)))
        result(consumer)
        control = probed(rig, server, "control", lambda: each_second(lambda: cliff_controls.append_in_pieces(rig.disk.root / "control", len(body))))
    yield Goal(f"publish p99 beside messages of {busy['MiB']} MiB, of that beside a paced control", busy["p99 ms"] / control["p99 ms"], 2,
               figures=busy)


def rate_of_producers(args: Args, topics: int) -> float:
    """A disk of 5 ms shows on two cores what gp3 does on faster ones."""
    with Rig(latency_us=5000) as rig:
        server = rig.broker(args.server, NO_MAINTENANCE)
        for number in range(topics):
            server.create(f"bench{number or ''}", "c")
        with rig.gp3() as used:
            figures = run.qload([*run.pub(512, 100, 100_000), "--topics", str(topics)], server, args.scale)
    need("error" not in figures, f"qload failed: {figures}")
    show(f"Topics: {topics}", {"per second": figures[run.RATE]} | used)
    return float(figures[run.RATE])


def hot(args: Args) -> Iterator[Goal]:
    yield Goal("the rate of 512 producers on one Topic, of that on eight", rate_of_producers(args, 1) / rate_of_producers(args, 8), 0.8,
               at_least=True)


def cpu_of(args: Args, name: str) -> Figures:
    with Rig() as rig:
        if name.endswith("prototype"):
            port = free_port()
            pid = rig.tool("prototype", port, rig.disk.root, *name.split()[:-1]).pid
        else:
            server = rig.nsqd() if name == "nsqd" else rig.broker(args.server)
            port, pid = server.tcp, server.process.pid
        load = rig.tool("open_load", "nsq", port, pid, rig.disk.block / "stat", 1 if name == ONE_TOPIC else scaled(args, 500), 2,
                        scaled(args, 4000), 5 * args.scale, 200, 1024, 1)
        with rig.gp3():
            before = host.user_and_system_ticks(pid)
            figures = result(load)
            user, system = (late - early for late, early in zip(host.user_and_system_ticks(pid), before))
    figures["cpu us"] = figures["cpu us"] or math.nan
    figures["kernel us"] = figures["cpu us"] * system / max(1, user + system)
    show(name, figures)
    return figures


def cpu(args: Args) -> Iterator[Goal]:
    """The goal against the prototype is out of reach while the Broker's time in the kernel alone equals the prototype's whole cost.

    Two small savings aren't worth their price. Leaving the sockets unread during a commit would delay each FIN of a default consumer
    until that commit ends, and huge pages for the heap can stall the event loop while the kernel compacts memory.
    """
    names = ("prototype", "appending prototype", "rustqueued", "nsqd", ONE_TOPIC)
    rounds = [{name: cpu_of(args, name) for name in names[::-1 if number % 2 else 1]} for number in range(args.rounds)]
    parts = []
    for costs in rounds:
        kernel, user_alone = costs["rustqueued"]["kernel us"], costs[ONE_TOPIC]["cpu us"] - costs[ONE_TOPIC]["kernel us"]
        parts.append([us / costs["prototype"]["cpu us"] for us in (kernel, user_alone, kernel + user_alone)])
    show("the Broker, of the prototype's CPU",
         dict(zip(("kernel time", "user time with one Topic", "their sum"), map(statistics.median, zip(*parts)))))
    for other, limit in ("prototype", 1.5), ("appending prototype", 1.5), ("nsqd", 1):
        yield Goal(f"CPU for each message with {scaled(args, 500)} x 2, of {other}'s",
                   statistics.median(costs["rustqueued"]["cpu us"] / costs[other]["cpu us"] for costs in rounds), limit)


def starts_of(args: Args, name: str, program: Path, history: bool) -> Figures:
    """Each program writes its own data, because the sizes of its segments decide what a start costs."""
    with Rig() as rig:
        topics = rig.workspace.file("topics.toml", '[[topics]]\nname = "t*"\nkeep_finished_seconds = 86400\n' if history else "topics = []")
        server = rig.broker(program, {"queue": {"topics_file": topics}, **NO_MAINTENANCE})
        traffic(server, 8, scaled(args, 13_000), LARGE_BYTES, consumed=history)
        server.kill()
        killed = cold_start(rig, server, f"{name} after SIGKILL, {len(list(rig.disk.root.rglob('*.rqlog')))} segments")
        server.stop()
        return {"a start after SIGKILL": killed["seconds"], "a clean start": cold_start(rig, server, f"{name}, clean")["seconds"]}


def starts(args: Args, kept: str) -> Iterator[Goal]:
    ours, theirs = (starts_of(args, name, program, kept == "history")
                    for name, program in (("rustqueued", args.server), ("baseline", args.baseline)))
    for start in ours:
        yield Goal(f"{start} with a {kept}, of the baseline's time", ours[start] / theirs[start], 1.05)


KEPT = ("backlog", "history")
COMPARED = (*KEPT, "cancellations")
CASES: dict[str, Callable[[Args], Iterator[Goal]]] = {
    **{case.__name__: case for case in (consumers, collect, drain, crash, recovery, stop, due, retries, deflate, reconnect, large, hot, cpu)},
    "cancel": cancels.cancel, "cancellations": cancels.cancellations, "chosen": cancels.chosen,
    **{kept: functools.partial(starts, kept=kept) for kept in KEPT}}


def arguments(argv: Sequence[str]) -> Args:
    parser = parser_with(__doc__)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(CASES))
    parser.add_argument("--rounds", type=int, default=3, help="of consumers, cpu and cancellations (%(default)s)")
    parser.add_argument("--scale", type=float, default=1, help="of sizes and times; the goals are meant for 1")
    args = parser.parse_intermixed_args(argv)
    for case in args.cases:
        if case not in CASES:
            parser.error(f"there is no case {case}; the cases are {', '.join(CASES)}")
        if case in COMPARED and not args.baseline:
            parser.error(f"the case {case} needs --baseline")
    if not (0.001 <= args.scale <= 1 and args.rounds >= 1):
        parser.error("--scale is from 0.001 to 1, and --rounds at least 1")
    args.cases = args.cases or [case for case in CASES if args.baseline or case not in COMPARED]
    return args


def build_programs() -> None:
    run.build_programs([("cliff_load", []), ("open_load", []), ("qload", []), ("prototype", ["-pthread"]), ("longest_turn", ["-shared", "-fPIC"])])
    run.go_install("transports", ".")


def main() -> None:
    args = arguments(sys.argv[1:])
    enter(args, build_programs)
    met = True
    for case in args.cases:
        print(case)
        began = time.monotonic()
        for goal in CASES[case](args):
            print(goal)
            met &= goal.met
        show("the case", {"seconds": time.monotonic() - began, "load average": os.getloadavg()[0]})
    sys.exit(0 if met else MISSED)


if __name__ == "__main__":
    main()
