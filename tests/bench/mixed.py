"""Production-like traffic of go-nsq at a fixed rate, against this Broker and nsqd 1.3.0 in turn.

    python3 -m tests.bench.mixed [--rounds 3] [--rate 2000] [--seconds 10] [--servers rustqueued,nsqd] [--baseline BIN] [--perf FILE]

There are 50 Topics with 3 Channels each; the n-th Topic gets 1/n of the first one's traffic. 16 producers publish bodies of 100 B to 64 KiB (log-uniform, 10 KB
on average) on a fixed schedule. Each Channel has one consumer with 32 handlers that take 10 ms on average, so messages are finished out of order. 1 % of the
messages are deferred and 1 % of the deliveries are requeued, both for --delay. One Channel of the busiest Topic has a consumer that never reads; a working one
replaces it after the last publish. A run counts only if every Channel got every message intact, exactly once (twice when requeued), and never early.

Delivery latency runs from the scheduled publish to the start of the handler, for messages without a delay, outside the stalled Channel and after the first tenth of
the run. CPU is the server's user and system time until the last delivery, divided by the messages published. This Broker is durable. `relaxed` is this Broker
with publish_ack_mode = "nsq_relaxed". nsqd has its defaults: it keeps messages in memory, and holds output back for up to the 250 ms that go-nsq asks for.
With `nsqd-unbuffered` the consumers turn that buffer off, so that nsqd sends each delivery at once, as this Broker does.
With --mem-queue-size=0 it delivers deferred messages at once, so it cannot run this on disk. Everything is bounded and on loopback. The exit status is 1 when a run failed.
"""
import argparse, json, os, subprocess, sys, tempfile

from tests.bench import host, run

# Name -> arguments of run.Process.
SERVERS = {"rustqueued": {"kind": "rustqueued"}, "relaxed": {"kind": "rustqueued", "relaxed": True}, "baseline": {"kind": "baseline"}, "nsqd": {"kind": "nsqd"},
           "nsqd-unbuffered": {"kind": "nsqd"}}
CPU, P99 = "server_cpu_us_per_message", "delivery_p99_us"
DRAIN_SECONDS = 30
MESSAGES_MAX = 400_000  # 4 GB of bodies
SECONDS_MAX = 50        # the stalled consumer is replaced before it has missed two heartbeats


def build(names):
    run.OUT.mkdir(parents=True, exist_ok=True)
    run.go_install("mixed", ".")
    if any(SERVERS[name]["kind"] == "nsqd" for name in names):
        run.go_install("nsqd", "github.com/nsqio/nsq/apps/nsqd")


def load(server, args, unbuffered):
    argv = [str(run.OUT / "mixed"), "--tcp", "127.0.0.1:%d" % server.tcp, "--http", "127.0.0.1:%d" % server.http, "--pid", str(server.process.pid),
            "--rate", str(args.rate), "--for", "%gs" % args.seconds, "--delay", "%gs" % args.delay, "--drain", "%ds" % DRAIN_SECONDS,
            "--unbuffered=%s" % unbuffered]
    with host.pinned("generator"):
        return subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=args.seconds + 2 * args.delay + DRAIN_SECONDS + 60)


def measure(name, args):
    """The report of one run on a fresh directory."""
    with tempfile.TemporaryDirectory(prefix="mixed-", dir=args.dir) as directory:
        with host.pinned("server"):
            server = run.Process(args=args, directory=os.path.join(directory, name), **SERVERS[name])
        recorder = None
        try:
            if args.perf and name == "rustqueued":
                recorder = subprocess.Popen(["perf", "record", "-q", "-g", "-o", args.perf, "-p", str(server.process.pid)], stdin=subprocess.DEVNULL)
            done = load(server, args, unbuffered=name == "nsqd-unbuffered")
            if done.returncode != 0:
                sys.exit("Error: mixed against %s: %s; the server said: %s" % (name, done.stderr.strip()[-500:].removeprefix("Error: "), server.tail()))
            report = json.loads(done.stdout)
            return dict(report, **{CPU: report["server_cpu_us"] / report["messages"], run.RSS: host.memory_bytes(server.process.pid, "VmHWM") // 1024})
        except subprocess.TimeoutExpired as e:
            sys.exit("Error: mixed against %s did not end within %g s" % (name, e.timeout))
        finally:
            server.stop()
            if recorder:
                recorder.wait(60)  # it ends with the server


def measure_all(names, args):
    """Server -> its report of each round."""
    results = {name: [] for name in names}
    for number in range(args.rounds):
        for name in names if number % 2 == 0 else names[::-1]:
            results[name].append(measure(name, args))
            print("round %d mixed %s: %s" % (number + 1, name, json.dumps(results[name][-1])), file=sys.stderr, flush=True)
    return results


def ratios(results, other, key):
    """This Broker's figure over that of the other server, round by round."""
    return [ours[key] / theirs[key] for ours, theirs in zip(results["rustqueued"], results[other])]


def tables(results):
    def row(name, reports):
        def pair(what):
            return " / ".join(run.spread([r[key] / 1000 for r in reports if key in r], 1) for key in (what + "_p50_us", what + "_p99_us"))
        return [name, run.spread([r[CPU] for r in reports]), run.spread([r["load_cpu_us"] / r["messages"] for r in reports]), pair("ack"), pair("delivery"),
                pair("lateness"), run.spread([r[run.RSS] / 1024 for r in reports])]
    head = ["server", "CPU us a published message", "load generator's", "ack p50 / p99 ms", "delivery p50 / p99 ms", "after a delay p50 / p99 ms", "peak RSS MiB"]
    out = [run.lines(head, [row(name, reports) for name, reports in results.items()])]
    if "rustqueued" in results and len(results) > 1:
        rows = [[other, *(run.spread(ratios(results, other, key), 2) for key in (CPU, P99))] for other in results if other != "rustqueued"]
        out.append(run.lines(["rustqueued over", "CPU", "delivery p99"], rows))
    return "\n\n".join(out)


def arguments(argv=None):
    parser = argparse.ArgumentParser(prog="scripts/bench mixed", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=str(run.ROOT / "build" / "release" / "bin" / "rustqueued"))
    parser.add_argument("--baseline", help="another build of rustqueued, measured in turn with the rest")
    parser.add_argument("--servers", default="rustqueued,nsqd", help="of rustqueued, relaxed, nsqd and nsqd-unbuffered (%(default)s)")
    parser.add_argument("--level", type=int, default=1, choices=(1, 3), help="feature level of --server; the baseline has 1")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--rate", type=int, default=2000, help="messages published a second (%(default)s)")
    parser.add_argument("--seconds", type=float, default=10, help="of publishing (%(default)s)")
    parser.add_argument("--delay", type=float, default=2, help="seconds of a DPUB or REQ (%(default)s)")
    parser.add_argument("--perf", metavar="FILE", help="record a profile of this Broker's last run there, for `perf report -i FILE`")
    parser.add_argument("--dir", default=str(run.OUT), help="where data directories are made (%(default)s)")
    parser.add_argument("--any-disk", action="store_true", help="also one in memory")
    args = parser.parse_args(argv)
    args.servers = args.servers.split(",")
    if unknown := [name for name in args.servers if name not in SERVERS or name == "baseline"]:
        parser.error("no server %s; there are rustqueued, relaxed, nsqd and nsqd-unbuffered" % ", ".join(unknown))
    args.servers = list(dict.fromkeys(args.servers)) + (["baseline"] if args.baseline else [])
    if args.rounds < 1 or not 0 < args.seconds <= SECONDS_MAX or not 0 < args.delay <= 90:
        parser.error("--rounds is at least 1, --seconds above 0 and at most %d, --delay above 0 and at most 90" % SECONDS_MAX)
    if not 100 <= args.rate * args.seconds <= MESSAGES_MAX:
        parser.error("--rate times --seconds must be from 100 to %d messages" % MESSAGES_MAX)
    for program in filter(None, (args.server, args.baseline)):
        if not (os.path.isfile(program) and os.access(program, os.X_OK)):
            parser.error("%s is no program" % program)
    return args


def main():
    args = arguments()
    host.end_on_signals()
    if not args.any_disk:
        host.refuse_memory(args.dir)
    os.makedirs(args.dir, exist_ok=True)
    build(args.servers)
    results = measure_all(args.servers, args)
    print("%s; %d rounds of %g s at %d messages/s\n\n%s" % (run.machine(args.dir), args.rounds, args.seconds, args.rate, tables(results)))


if __name__ == "__main__":
    main()
