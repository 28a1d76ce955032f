"""rustqueue-discovery beside nsqlookupd 1.3.0 that has the same registrations, both at the same time and asked in turn.

    python3 -m tests.bench.discovery [--programs build/release/bin] [--nsqlookupd PATH] [--brokers 500] [--topics 10000] [--rounds 3]

One process here answers for all Brokers, with registries as long as real ones; nsqlookupd gets the same names by REGISTER, and the PING of each nsqd. wrk asks for
a Topic that all Brokers have. Prints memory, CPU when nothing changes, latency and CPU of /lookup, and the same while every registry is new and read again.
"""
import argparse, asyncio, json, multiprocessing, os, pathlib, re, resource, socket, statistics, struct, subprocess, sys, time

from tests.compat import build
from tests.support import ROOT
from tests.support.ports import free_port, release

TICK = os.sysconf("SC_CLK_TCK")
PING_SECONDS = 15                                           # of nsqd
UNITS = {"us": 0.001, "ms": 1, "s": 1000}


def address(number):
    return "127.1.%d.%d" % (number // 250, number % 250 + 1)


def names(topics):
    return ["topic-%05d.example.events" % i for i in range(topics)]


def compact(value):
    return json.dumps(value, separators=(",", ":")).encode()


def serve_brokers(count, port, topics, revision, ready):
    """Answers GET /v1/registry/head and GET /v1/registry for each of them. A new `revision` makes all of them new: each has a Topic more."""
    common = b",".join(compact({"name": name, "paused": False, "channels": ["archive"], "stored_messages": 0}) for name in names(topics))

    def answer(number, whole):
        head = {"format": 7, "revision": revision.value, "node_id": number + 1, "ready": True, "publish_ready": True, "consume_ready": True}
        if not whole:
            return [compact(head)]
        more = {"broadcast_address": address(number), "tcp_port": 4150, "http_port": port, "stored_messages": 0, "depth": 0, "in_flight": 0}
        return [compact(dict(head, **more))[:-1] + b',"topics":[{"name":"revision-%d","channels":[]},' % revision.value, common, b"]}"]

    async def serve(number, reader, writer):
        try:
            while True:
                parts = answer(number, (await reader.readuntil(b"\r\n\r\n")).startswith(b"GET /v1/registry "))
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" % sum(map(len, parts)))
                for part in parts:
                    writer.write(part)
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    async def main():
        for number in range(count):
            await asyncio.start_server(lambda r, w, n=number: serve(n, r, w), address(number), port)
        ready.set()
        await asyncio.Event().wait()

    asyncio.run(main())


def register(lookupd, http, count, topics):
    """The same names at nsqlookupd; the connections stay."""
    lines = [b"REGISTER %s archive\n" % name.encode() for name in names(topics)]
    connections = []
    for number in range(count):
        connection = socket.create_connection(("127.0.0.1", lookupd), 60)
        body = compact({"broadcast_address": address(number), "hostname": address(number), "tcp_port": 4150, "http_port": http, "version": "1.3.0"})
        connection.sendall(b"  V1IDENTIFY\n" + struct.pack(">I", len(body)) + body)
        size, = struct.unpack(">I", connection.recv(4, socket.MSG_WAITALL))
        connection.recv(size, socket.MSG_WAITALL)
        for at in range(0, len(lines), 500):        # answers are read in between, so that neither waits for the other
            some = lines[at:at + 500]
            connection.sendall(b"".join(some))
            connection.recv(6 * len(some), socket.MSG_WAITALL)
        connections.append(connection)
    return connections


class Asked:
    """One of both."""

    def __init__(self, name, port, argv):
        self.name, self.port = name, port
        self.process = subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, stdin=subprocess.DEVNULL)

    def cpu(self):
        fields = pathlib.Path("/proc/%d/stat" % self.process.pid).read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / TICK

    def memory(self):
        return int(re.search(r"VmRSS:\s+(\d+)", pathlib.Path("/proc/%d/status" % self.process.pid).read_text())[1]) / 1024

    def get(self, path):
        with socket.create_connection(("127.0.0.1", self.port), 60) as s:
            s.sendall(b"GET %s HTTP/1.0\r\n\r\n" % path.encode())
            return b"".join(iter(lambda: s.recv(1 << 20), b""))

    def load(self, topic, seconds):
        """p50 and p99 in ms, and CPU in us for each request."""
        before = self.cpu()
        out = subprocess.run(["wrk", "-t1", "-c4", "-d%ds" % seconds, "--latency", "http://127.0.0.1:%d/lookup?topic=%s" % (self.port, topic)], capture_output=True,
                             text=True).stdout
        if "Non-2xx" in out or "requests in" not in out:
            sys.exit("Error: %s: %s" % (self.name, out))
        p50, p99 = (float(value) * UNITS[unit] for value, unit in re.findall(r"(?:50|99)%\s+([\d.]+)(us|ms|s)", out))
        return p50, p99, (self.cpu() - before) / int(re.search(r"(\d+) requests in", out)[1]) * 1e6

    def end(self):
        self.process.kill()
        self.process.wait()


def until(what, holds):
    """Seconds that it took."""
    began = time.monotonic()
    while not holds():
        if time.monotonic() > began + 600:
            sys.exit("Error: %s: not within 600 s" % what)
        time.sleep(0.1)
    return time.monotonic() - began


def row(name, *cells):
    print("| %s | %s |" % (name, " | ".join(cells)), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    parser.add_argument("--programs", default=str(ROOT / "build" / "release" / "bin"))
    parser.add_argument("--nsqlookupd", help="built when it is not given")
    parser.add_argument("--brokers", type=int, default=500)
    parser.add_argument("--topics", type=int, default=10000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=5, help="of each load")
    args = parser.parse_args()
    nsqlookupd = args.nsqlookupd or build.nsq_programs()["nsqlookupd"]
    topic, count = names(args.topics)[args.topics // 2], args.brokers
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    tcp, http, port, broker_port = (free_port() for _ in range(4))
    release(tcp, http, port, broker_port)

    revision, ready = multiprocessing.Value("i", 1), multiprocessing.Event()
    crowd = multiprocessing.Process(target=serve_brokers, args=(count, broker_port, args.topics, revision, ready), daemon=True)
    crowd.start()
    ready.wait()
    both = []
    try:
        lookupd = Asked("nsqlookupd", http, [nsqlookupd, "-tcp-address", "127.0.0.1:%d" % tcp, "-http-address", "127.0.0.1:%d" % http])
        both.append(lookupd)
        until("nsqlookupd answers", lambda: reachable(http))
        connections = register(tcp, broker_port, count, args.topics)
        flags = ["--brokers", ",".join("%s:%d" % (address(n), broker_port) for n in range(count)), "--address", "127.0.0.1:%d" % port]
        discovery = Asked("rustqueue-discovery", port, [os.path.join(args.programs, "rustqueue-discovery"), *flags])
        both.insert(0, discovery)
        until("discovery answers", lambda: reachable(port))

        def all_know(number):
            return discovery.get("/lookup?topic=revision-%d" % number).count(b'"node_id"') == count
        print("%d Brokers with %d Topics each; all known %.1f s after the start" % (count, args.topics, until("all Brokers", lambda: all_know(1))), flush=True)

        row("", *(one.name for one in both))
        row("---", *("---" for _ in both))
        before = [one.cpu() for one in both]
        for _ in range(2):
            for connection in connections:
                connection.sendall(b"PING\n")
                connection.recv(6, socket.MSG_WAITALL)
            time.sleep(PING_SECONDS)
        row("CPU when nothing changes, % of a core", *("%.2f" % ((one.cpu() - was) / 2 / PING_SECONDS * 100) for one, was in zip(both, before)))

        def loads(name, prepare):
            found = {one: [] for one in both}
            for i in range(args.rounds):
                for one in both[::-1 if i % 2 else 1]:
                    prepare(one)
                    found[one].append(one.load(topic, args.seconds))
            for at, what in enumerate(("p50, ms", "p99, ms", "CPU of a request, us")):
                row("/lookup%s: %s" % (name, what), *("%.2f" % statistics.median(r[at] for r in found[one]) for one in both))

        loads("", lambda one: None)

        def renew(one):
            if one is discovery:
                until("the last change", lambda: all_know(revision.value))
                revision.value += 1
        loads(" while discovery reads all registries", renew)
        until("the last change", lambda: all_know(revision.value))
        before = discovery.cpu()
        revision.value += 1
        took = until("a change of all", lambda: all_know(revision.value))
        print("a change of all Brokers is known after %.1f s, of which the wait for the next cycle is up to 2 s, and takes %.1f s of CPU" % (took, discovery.cpu() - before))
        row("memory, MiB", *("%.0f" % one.memory() for one in both))
    finally:
        for one in both:
            one.end()
        crowd.kill()


def reachable(port):
    try:
        socket.create_connection(("127.0.0.1", port), 60).close()
        return True
    except OSError:
        return False


if __name__ == "__main__":
    main()
