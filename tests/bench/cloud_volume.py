"""Measures servers on a model of a cloud volume, with many Topics and Channels and an open-loop load.

    python3 -m tests.bench.cloud_volume                         level 3 beside the peers: 1x1, 50x3 and 500x2 at 2,000 and 10,000 messages per second
    python3 -m tests.bench.cloud_volume level3,redis/50x3/2000  named cases: SERVERS/TOPICSxCHANNELS/RATES, each a list with commas
    python3 -m tests.bench.cloud_volume level3/50x3/max         the highest rate with a publish p99 under 50 ms, to within 20 %
    python3 -m tests.bench.cloud_volume level3/1x1/large        batches of 16 messages of 64 KiB, offered at 0.95 times the device's bandwidth

The model is AWS gp3: 3,000 requests and 125 MB per second, and 1 ms per request. Each case gets a new ext4 on a new loop device, in
mount and network namespaces of its own, so it needs root. The device keeps its data in memory.

Rates are per second and times in ms. `out` is what each Channel was delivered, `cpu us` the server's CPU for each message, `MB/s` what
the device wrote, `laps` how often the journal was filled, and `own %` the commits that synced their own file instead.
`others` is the user time of other programs in % of one core. They delay
the kernel's I/O threads, so latencies count only where it is small.
"""
import argparse, contextlib, itertools, json, os, pathlib, re, resource, subprocess, sys, tempfile, time, urllib.request

from tests.bench import host, peer_servers, peers, run
from tests.support.broker import toml
from tests.volume import device

GP3 = (3000, 125e6, 1000)
P99_MS, HTTP_PORT = 50, 4151
LARGE_BYTES, LARGE_BATCH = 65536, 16
DEFAULT = "level3,level1,redis,nats,nsqd/1x1,50x3,500x2/2000,10000"
COLUMNS = {"pub/s": 0, "out/s": 0, "pub p50": 1, "pub p99": 1, "out p50": 1, "out p99": 1, "cpu us": 0, "iops": 0, "MB/s": 1, "laps": 1, "own %": 1,
           "others": 0}  # with their decimals


def servers(program):
    def broker(level, barrier="auto"):
        def start(at):
            config = {"node": {"id": 1}, "network": {"tcp_address": f"127.0.0.1:{at.port}", "http_address": f"127.0.0.1:{HTTP_PORT}"},
                      "queue": {"max_topics": 20_000, "max_publish_workers": 20_000}, "limits": {"max_connections": 30_000},
                      "storage": {"data_path": str(at.directory), "feature_level": level, "barrier": barrier}}
            at.start(program, "--config", at.file("rustqueued.toml", toml(config)))
        return "nsq", start

    table = {"level3": broker(3), "level1": broker(1), "level1-fdatasync": broker(1, "fdatasync"), "level1-syncfs": broker(1, "syncfs"),
             "redis": ("redis", peer_servers.redis("always")), "nats": ("nats", peer_servers.nats("sync_interval: always")),
             "nsqd": ("nsq", peer_servers.nsqd()), "nsqd-sync": ("nsq", peer_servers.nsqd("-mem-queue-size=0", "-sync-every=1"))}
    return {name: peer_servers.Peer(name, name, "", protocol, start) for name, (protocol, start) in table.items()}


def user_time_of_others(ours):
    machine = sum(map(int, pathlib.Path("/proc/stat").read_text().split()[1:3]))
    return (machine - sum(int(pathlib.Path(f"/proc/{pid}/stat").read_text().split()[13]) for pid in ours)) / os.sysconf("SC_CLK_TCK")


def journal_figures():
    with urllib.request.urlopen(f"http://127.0.0.1:{HTTP_PORT}/metrics") as answer:
        journal = {name: int(value) for name, value in re.findall(r"^rustqueue_journal_(\w+) (\d+)$", answer.read().decode(), re.M)}
    own = journal["bypassed_commits_total"]
    return {"laps": journal["written_bytes_total"] / journal["size_bytes"], "own %": 100 * own / (own + journal["wait_duration_seconds_count"])}


def measure(args, folder, peer, shape, rate):
    size, batch = (LARGE_BYTES, LARGE_BATCH) if rate == "large" else (1024, 1)
    requests = 0.95 * GP3[1] / (size * batch) if rate == "large" else rate
    with device.Device(device.build(run.OUT), folder, 100 << 30, GP3, cache=False) as disk, peer.running(disk.root) as at:
        argv = [run.OUT / "open_load", peer.protocol, at.port, at.process.pid, disk.block / "stat", *shape.split("x"), requests, args.seconds,
                args.rdy, size, batch]
        with subprocess.Popen(list(map(str, argv)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as load, contextlib.ExitStack() as undo:
            undo.callback(load.kill)
            if not load.stdout.readline():
                return None
            device.run("sync", "--file-system", disk.root)
            disk.tell("limit")
            undo.callback(disk.tell, "free")
            ours = [at.process.pid, load.pid]
            before, since = user_time_of_others(ours), time.monotonic()
            print(file=load.stdin, flush=True)
            row = json.loads(load.stdout.readline() or "null")
            others = 100 * (user_time_of_others(ours) - before) / (time.monotonic() - since)
            return row and row | {"others": others} | (journal_figures() if peer.name == "level3" else {"laps": 0, "own %": 0})


def highest(args, folder, peer, shape):
    """Doubles or halves the rate until the limit is enclosed, and then bisects."""
    good, bad, rate, best = 0, 0, 8000, None
    while 50 <= rate <= 128000 and not (good and bad and bad <= 1.2 * good):
        row = measure(args, folder, peer, shape, rate)
        if row and row["pub p99"] < P99_MS and row["out p99"] < 1000:
            good, best = rate, row
        else:
            bad = rate
        rate = round((good * bad) ** 0.5) if good and bad else 2 * good or bad // 2
    return f"max={good}", best


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", default=[DEFAULT])
    parser.add_argument("--server", default=str(run.ROOT / "build" / "release" / "bin" / "rustqueued"), type=os.path.abspath)
    parser.add_argument("--seconds", type=float, default=60, help="of each case (%(default)s)")
    parser.add_argument("--rdy", type=int, default=200, help="of each consumer (%(default)s)")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    known, cases = servers(args.server), []
    for pattern in args.cases:
        names, shapes, rates = [part.split(",") for part in (pattern + "//").split("/")[:3]]
        if not (set(names) <= set(known) and all(re.fullmatch(r"[1-9]\d*x[1-9]\d*", shape) for shape in shapes)
                and all(re.fullmatch(r"[1-9]\d*|max|large", rate) for rate in rates)):
            parser.error(f"{pattern} is not like level3/50x3/2000; the servers are {', '.join(known)}")
        cases += itertools.product(shapes, rates, names)
    if not 0 < args.seconds <= 120:
        parser.error("--seconds is at most 120, because the device keeps its data in memory")
    if why := device.obstacle():
        sys.exit(f"Error: no loop device can be made: {why}")
    if not args.inside:
        peers.build([known[name] for _, _, name in cases])
        run.build_programs([("open_load", [])])
        os.execvp("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.orig_argv[1:], "--inside"])
    host.end_on_signals()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    device.run("ip", "link", "set", "lo", "up")
    print(f"{'case':34}", *(f"{column:>8}" for column in COLUMNS))
    with tempfile.TemporaryDirectory(prefix="rustqueue-volume-") as folder:
        for shape, rate, name in cases:
            case = args, pathlib.Path(folder), known[name], shape
            rate, row = highest(*case) if rate == "max" else (rate, measure(*case, rate))
            cells = [f"{row[c]:8.{digits}f}" if row[c] < 1e9 else "   >1000" for c, digits in COLUMNS.items()] if row else ["  failed"]
            print(f"{f'{name}/{shape}/{rate}':34}", *cells, flush=True)


if __name__ == "__main__":
    main()
