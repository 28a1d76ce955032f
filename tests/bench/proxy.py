"""rustqueue-proxy beside haproxy in TCP mode, in turn in one run: rustqueue-bench publishes through each to the same Broker, and without a proxy. The
Topic is ephemeral, so that no disk is measured.

    python3 -m tests.bench.proxy [--programs build/release/bin] [--rounds 3] [--messages 400000] [--tunnels 10000] [--older PROGRAM]

Prints, for each kind of publish, messages a second and the CPU that the proxy took for each; then what idle tunnels cost: memory of the proxy's process for each,
and its CPU over ten seconds. With `--rounds 0` only that. `--older` adds the rustqueue-proxy of the previous release to the comparison.
"""
import argparse, json, os, pathlib, resource, socket, statistics, subprocess, sys, tempfile, time

from tests.support import ROOT
from tests.support.broker import Broker
from tests.support.client import Nsq
from tests.support.ports import free_port, release

WORKS = {"PUB 100 B": ("--message-bytes", "100"), "PUB 1 KiB": ("--message-bytes", "1024"), "MPUB 64 x 1 KiB": ("--message-bytes", "1024", "--batch-size", "64")}
PRODUCERS = 64
TICK = os.sysconf("SC_CLK_TCK")
HAPROXY = """global
  maxconn %d
  nbthread 1
defaults
  mode tcp
  timeout connect 2s
  timeout client 1h
  timeout server 1h
listen nsq
  bind 127.0.0.1:%d
  server broker 127.0.0.1:%d
"""


def cpu_seconds(process):
    """Of all its threads."""
    fields = pathlib.Path("/proc/%d/stat" % process.pid).read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / TICK


def resident_bytes(process):
    """Memory of its own: what it shares with its file is there once, however many tunnels there are."""
    for line in pathlib.Path("/proc/%d/status" % process.pid).read_text().splitlines():
        if line.startswith("RssAnon:"):
            return int(line.split()[1]) * 1024
    raise OSError("no RssAnon")


def wait_port(port):
    end = time.monotonic() + 20
    while True:
        try:
            return socket.create_connection(("127.0.0.1", port), 5).close()
        except OSError:
            if time.monotonic() > end:
                raise
            time.sleep(0.05)


def start(argv, port, directory, name):
    with open(os.path.join(directory, name + ".log"), "wb") as log:
        process = subprocess.Popen(argv, stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
    wait_port(port)
    return process


def publish(bench, port, messages, flags):
    done = subprocess.run([bench, "--address", "127.0.0.1:%d" % port, "--topic", "load#ephemeral", "--reuse-topic", "--producers", str(PRODUCERS),
                           "--consumers", "0", "--messages", str(messages), "--json", *flags], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit("Error: rustqueue-bench: %s" % (done.stderr or done.stdout)[-400:])
    return json.loads(done.stdout)["publish_messages_per_second"]


def has_ended(connection):
    connection.setblocking(False)
    try:
        while connection.recv(4096):        # the reply to IDENTIFY, and heartbeats
            pass
        return True
    except BlockingIOError:
        return False


def idle(process, port, count):
    before = resident_bytes(process)
    tunnels = []
    try:
        for _ in range(count):
            client = Nsq(port, 20)
            tunnels.append(client.socket)
            client.body("IDENTIFY", b"{}")
        time.sleep(3)
        memory, cpu = resident_bytes(process) - before, cpu_seconds(process)
        time.sleep(10)
        cpu = cpu_seconds(process) - cpu
        if ended := sum(map(has_ended, tunnels)):
            sys.exit("Error: %d of %d tunnels have ended" % (ended, count))
        return memory / count, cpu
    finally:
        for tunnel in tunnels:
            tunnel.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    parser.add_argument("--programs", default=str(ROOT / "build" / "release" / "bin"))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--messages", type=int, default=400000)
    parser.add_argument("--tunnels", type=int, default=10000)
    parser.add_argument("--older")
    args = parser.parse_args()
    bin, processes = pathlib.Path(args.programs), {}
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    args.tunnels = min(args.tunnels, hard // 2 - 200)  # two descriptors each
    with tempfile.TemporaryDirectory(prefix="rustqueue-proxy-") as directory:
        broker = Broker(bin / "rustqueued", os.path.join(directory, "data"),
                        {"limits": {"max_connections": 30000, "heartbeat_interval_ms": 60000}}).wait_ready()
        ports = {name: free_port() for name in ("haproxy", "discovery")}
        try:
            config = os.path.join(directory, "haproxy.cfg")
            pathlib.Path(config).write_text(HAPROXY % (hard // 2 - 100, ports["haproxy"], broker.tcp))
            for port in ports.values():
                release(port)
            processes["haproxy"] = start(["haproxy", "-f", config], ports["haproxy"], directory, "haproxy")
            start_discovery = [str(bin / "rustqueue-discovery"), "--brokers", "127.0.0.1:%d" % broker.http, "--address", "127.0.0.1:%d" % ports["discovery"]]
            processes["discovery"] = start(start_discovery, ports["discovery"], directory, "discovery")
            ways = {"no proxy": (broker.tcp, None), "haproxy": (ports["haproxy"], processes["haproxy"])}
            for name, program in {"rustqueue-proxy": str(bin / "rustqueue-proxy"), "older rustqueue-proxy": args.older}.items():
                if program:
                    port = free_port()
                    processes[name] = start([program, "--discovery-urls", "http://127.0.0.1:%d" % ports["discovery"], "--tcp-address", "127.0.0.1:%d" % port,
                                             "--http-address", "127.0.0.1:0", "--max-connections", "30000", "--tcp-max-connection-age-seconds", "0"],
                                            port, directory, name)
                    ways[name] = (port, processes[name])
            time.sleep(3)
            print("| publish | " + " | ".join(ways) + " |\n| --- |" + " --- |" * len(ways))
            for work, flags in WORKS.items() if args.rounds else ():
                rates, costs = {w: [] for w in ways}, {w: [] for w in ways}
                count = args.messages * (8 if "--batch-size" in flags else 1)
                for round in range(args.rounds):
                    for way in list(ways)[::-1 if round % 2 else 1]:
                        port, process = ways[way]
                        before = cpu_seconds(process) if process else 0
                        rates[way].append(publish(str(bin / "rustqueue-bench"), port, count, flags))
                        costs[way].append((cpu_seconds(process) - before) / count * 1e6 if process else 0)
                print("| %s | " % work + " | ".join("%s/s, %.2f us" % (format(round_to(statistics.median(rates[w])), ","), statistics.median(costs[w]))
                                                   for w in ways) + " |", flush=True)
            for name in list(ways)[1:] if args.tunnels else ():
                memory, cpu = idle(processes[name], ways[name][0], args.tunnels)
                print("%s: %d idle tunnels take %.0f bytes each and %.2f s of CPU in 10 s" % (name, args.tunnels, memory, cpu), flush=True)
        finally:
            for process in processes.values():
                process.kill()
                process.wait()
            broker.kill()


def round_to(rate):
    return int(round(rate, -2))


if __name__ == "__main__":
    main()
