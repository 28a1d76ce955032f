"""The memory gate: a Broker whose backlog grows keeps its size.

    python3 -m tests.bench.memory [--messages 10000000] [--max-growth-after-warm-bytes 67108864]

Half of the messages warms a fresh Broker, the other half must not make it larger: 1 KiB in batches of 64, 16 producers, nobody who consumes. Its resident memory is read before, 5 s after
each half, and once a second (`rss_samples`, `resource_samples` of them). One JSON object on stdout. Exit status: 0 within the limit, 1 above it or when the run failed, 2 wrong use.

MESSAGES and MAX_GROWTH_AFTER_WARM_BYTES in the environment are the defaults of the two options. The directory, which needs room for all messages, is removed; Ctrl-C ends what was started.
"""
import argparse, json, os, shutil, sys, tempfile, time

from tests.bench import host, run

BIN = run.ROOT / "build" / "release" / "bin"
FREE_BYTES = 1 << 30  # a run ends when less is left on the disk
OVERHEAD_BYTES = 64  # of a message on disk, at most
PRODUCERS = 16


def publish(server, watch, messages, args):
    argv = [os.path.abspath(args.bench), "--json", "--address", "127.0.0.1:%d" % server.tcp, "--topic", args.topic, "--reuse-topic", "--messages", str(messages),
            "--message-bytes", str(args.message_bytes), "--batch-size", str(args.batch_size), "--producers", str(PRODUCERS), "--consumers", "0"]
    status, out, err = host.generate(argv, watch, args.seconds)
    if server.process.poll() is not None:
        sys.exit("Error: the Broker ended with %d: %s" % (server.process.returncode, server.tail()))
    if status != 0:
        sys.exit("Error: rustqueue-bench ended with %s: %s" % (status, watch.full or err or out.strip()))


def measure(args, directory):
    server = run.Process("rustqueued", args, directory, config={"storage": {"min_free_bytes": FREE_BYTES // 2}})
    try:
        def resident(settle):
            time.sleep(settle)
            return host.memory_bytes(server.process.pid, "VmRSS")

        before = resident(0)
        with host.Watch(server.process.pid, directory, FREE_BYTES) as watch:
            publish(server, watch, args.messages // 2, args)
            warm = resident(args.settle)
            publish(server, watch, args.messages - args.messages // 2, args)
            after = resident(args.settle)
            watch.look()
        return {"messages": args.messages, "message_bytes": args.message_bytes, "batch_size": args.batch_size, "rss_before": before, "rss_after_warm": warm, "rss_after": after,
                "rss_peak": host.memory_bytes(server.process.pid, "VmHWM"), "rss_delta": after - before, "growth_after_warm": after - warm,
                "growth_limit": args.max_growth_after_warm_bytes, "resource_samples": len(watch.rss), "rss_samples": watch.rss}
    finally:
        server.stop()
        shutil.rmtree(directory, ignore_errors=True)


def arguments():
    parser = argparse.ArgumentParser(prog="scripts/bench memory", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--messages", type=int, default=os.environ.get("MESSAGES", "10000000"), help="in both halves together (%(default)s)")
    parser.add_argument("--max-growth-after-warm-bytes", type=int, default=os.environ.get("MAX_GROWTH_AFTER_WARM_BYTES", "67108864"), help="the limit (%(default)s)")
    parser.add_argument("--topic", default="memory", help="one that ends in #ephemeral keeps its messages in memory (%(default)s)")
    parser.add_argument("--message-bytes", type=int, default=1024, help="(%(default)s)")
    parser.add_argument("--batch-size", type=int, default=64, help="(%(default)s)")
    parser.add_argument("--settle", type=float, default=5, help="seconds between the last answer and the look (%(default)s)")
    parser.add_argument("--seconds", type=int, default=1800, help="for each half, at most (%(default)s)")
    parser.add_argument("--server", default=str(BIN / "rustqueued"))
    parser.add_argument("--bench", default=str(BIN / "rustqueue-bench"))
    parser.add_argument("--dir", default=str(run.OUT), help="where the data directory is made (%(default)s)")
    args = parser.parse_args()
    if args.messages < 2 or min(args.message_bytes, args.batch_size, args.seconds) < 1 or args.settle < 0 or args.max_growth_after_warm_bytes < 0:
        parser.error("--messages is at least 2; nothing is below 0, and only --settle and the limit may be 0")
    for program in (args.server, args.bench):
        if not (os.path.isfile(program) and os.access(program, os.X_OK)):
            parser.error("%s is no program" % program)
    return args


def main():
    args = arguments()
    host.end_on_signals()
    os.makedirs(args.dir, exist_ok=True)
    free, needed = shutil.disk_usage(args.dir).free, FREE_BYTES + args.messages * (args.message_bytes + OVERHEAD_BYTES)
    if free < needed:
        sys.exit("Error: %s has %d bytes free, %d messages need %d (--dir, --messages)" % (args.dir, free, args.messages, needed))
    with tempfile.TemporaryDirectory(prefix="memory-", dir=args.dir) as root:
        found = measure(args, os.path.join(root, "data"))
    print(json.dumps(found), flush=True)
    if found["growth_after_warm"] > found["growth_limit"]:
        sys.exit("Error: the second half made the Broker %d bytes larger, the limit is %d" % (found["growth_after_warm"], found["growth_limit"]))


if __name__ == "__main__":
    main()
