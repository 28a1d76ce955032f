"""Passes many messages through two Channels while a few of them are deferred, and reports what stays on disk.

    python3 -m tests.bench.compaction                                                      5 GiB of 1 KiB on a volume of 1 GiB, one in 10,000 deferred
    python3 -m tests.bench.compaction --every 100 --messages 1000000 --volume-mib 0        the cost of rewriting, and the rate of consuming
    python3 -m tests.bench.compaction --every 100 --messages 10000000 --size 100 --volume-mib 0 --servers level3,level1      memory and restart time

A volume is ext4 on a loop device, which needs root. The Broker is then killed and restarted, at last with its clock moved past the
delay, and every deferred message has to arrive with its id and body. Exit status 1 if level 3 refuses a publish or misses a message.
"""
import argparse, contextlib, json, os, pathlib, statistics, struct, subprocess, sys, tempfile, time

from tests.bench import host, run
from tests.support import clock
from tests.support.broker import Broker
from tests.support.client import Nsq
from tests.volume import device

CHANNELS, ROUND = ("a", "b"), 50_000  # Publishing and consuming take turns.
CONFIG = {"queue": {"bootstrap_retention_seconds": 1},
          "storage": {"maintenance_startup_delay_seconds": 0, "disk_high_watermark_percent": 85, "disk_low_watermark_percent": 75}}


def deferred_body(number, size):
    return (b"deferred %d " % number).ljust(size, b"d")


def publish(port, args, first):
    """One round. False if the server refuses a part of it."""
    batch = struct.pack(">I", args.every - 1) + (struct.pack(">I", args.size) + b"m" * args.size) * (args.every - 1)
    with Nsq(port) as client:
        for start in range(0, ROUND, ROUND // 5):
            numbers = range(first + start, first + start + ROUND // 5, args.every)
            for number in numbers:
                client.body(f"DPUB t {args.delay * 1000}", deferred_body(number, args.size))
                client.body("MPUB t", batch)
            if any(client.frame() != (0, b"OK") for _ in range(2 * len(numbers))):
                return False
    return True


def consume(port, channel, count):
    argv = [run.OUT / "qload", "sub", "--port", port, "--topic", "t", "--channel", channel, "--conns", 4, "--rdy", 256, "--count", count]
    return json.loads(subprocess.run(list(map(str, argv)), check=True, stdout=subprocess.PIPE, timeout=run.RUN_SECONDS).stdout)[run.RATE]


def traffic(port, args):
    rates, published = [], 0
    while published < args.messages and publish(port, args, published):
        published += ROUND
        rates += [consume(port, channel, ROUND - ROUND // args.every) for channel in CHANNELS]
    return {"published": published, "consumed/s": round(statistics.median(rates))}


def prepare(server):
    server.post("/topic/create?topic=t")
    for channel in CHANNELS:
        server.post(f"/channel/create?topic=t&channel={channel}")


def metric(server, name):
    return next(int(line.split()[1]) for line in server.get("/metrics")[1].decode().splitlines() if line.startswith(f"rustqueue_{name} "))


@contextlib.contextmanager
def broker(args, data, level, env=None):
    server = Broker(args.server, data, CONFIG, level=level, env=env)
    try:
        while server.wait_listening().get("/v1/stats")[0] != 200:
            time.sleep(0.002)
        yield server
    finally:
        server.kill()


def arrivals(args, server, published):
    """A message's id is its number, counted from the first one."""
    arrived = 0
    for channel in CHANNELS:
        with Nsq(server.tcp) as client:
            client.subscribe("t", channel, 2500)
            ids = {}
            while len(ids) < published // args.every and (message := client.message(args.delay + 10 if args.delay < 60 else 10)):
                number = int(message[3].split()[1]) if message[3].startswith(b"deferred") else -1
                if 0 <= number < published and message[3] == deferred_body(number, args.size):
                    ids[number] = int(message[0], 16) - number
                client.fin(message[0])
            arrived += sum(offset == ids.get(0) for offset in ids.values())
    return arrived


def measure_broker(args, data, level):
    with broker(args, data, level) as server:
        prepare(server)
        row = traffic(server.tcp, args)
        time.sleep(args.rest)
        row |= {"disk MiB": host.size_bytes(data / "topics") >> 20,
                "rewritten %": round(100 * metric(server, "compaction_rewritten_bytes_total") / (row["published"] * args.size), 2)}
    since = time.monotonic()
    with broker(args, data, level) as server:
        row |= {"restart s": round(time.monotonic() - since, 2), "RSS MiB": host.memory_bytes(server.process.pid, "VmRSS") >> 20}
    later = {} if args.delay < 60 else clock.ahead_by(args.delay, data.parent)
    with broker(args, data, level, later) as server:
        return row | {"deferred missing": len(CHANNELS) * row["published"] // args.every - arrivals(args, server, row["published"])}


def measure_nsqd(args, data):
    server = run.Process("nsqd", args, data / "nsqd", flags=["-max-body-size", str(64 << 20)])
    try:
        for path in "topic/create?topic=t", *(f"channel/create?topic=t&channel={channel}" for channel in CHANNELS):
            server.post(path)
        return traffic(server.tcp, args) | {"disk MiB": host.size_bytes(data) >> 20}
    finally:
        server.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=str(run.ROOT / "build" / "release" / "bin" / "rustqueued"), type=os.path.abspath)
    parser.add_argument("--servers", default="level3,level1,nsqd")
    parser.add_argument("--messages", type=int, default=5 << 20)
    parser.add_argument("--size", type=int, default=1024, help="of a body, at least 32")
    parser.add_argument("--every", type=int, default=10_000, choices=(10, 100, 1000, 10_000), help="one message in so many is deferred")
    parser.add_argument("--delay", type=int, default=3600, help="in seconds")
    parser.add_argument("--rest", type=float, default=12, help="seconds without traffic before the disk is measured")
    parser.add_argument("--volume-mib", type=int, default=1024, help="0: a plain directory")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    names = args.servers.split(",")
    if not set(names) <= {"level3", "level1", "nsqd"}:
        parser.error("the servers are level3, level1 and nsqd")
    if args.volume_mib and (why := device.obstacle()):
        sys.exit(f"Error: no loop device can be made: {why}")
    if args.volume_mib and not args.inside:
        os.execvp("unshare", ["unshare", "--mount", sys.executable, *sys.orig_argv[1:], "--inside"])
    host.end_on_signals()
    run.build(names)
    failed = False
    for name in names:
        with contextlib.ExitStack() as stack:
            folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="compaction-", dir=run.OUT)))
            data = folder / "data"
            if args.volume_mib:
                data.symlink_to(stack.enter_context(device.Device(device.build(run.OUT), folder, args.volume_mib << 20, (1, 1, 0), False)).root)
            row = measure_nsqd(args, data) if name == "nsqd" else measure_broker(args, data, int(name[-1]))
        print(f"{name}: {json.dumps(row)}", flush=True)
        failed |= name == "level3" and (row["published"] < args.messages or row["deferred missing"] != 0)
    sys.exit(failed)


if __name__ == "__main__":
    main()
