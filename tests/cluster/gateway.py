#!/usr/bin/env python3
"""The Kodo Gateway's acceptance, with go-nsq against real processes: the largest publish, one failover, the statistics shards and a drain. Then it
measures the largest publish against Kodo's write deadline, and the Gateway's memory while its budget is full.

    gateway.py --programs build/release/bin [--write-timeout 3]

A Gateway's HTTP ports are fixed, so each one gets a loopback address of its own.
"""
import argparse, hashlib, http.server, json, os, pathlib, re, shutil, socket, struct, subprocess, sys, tempfile, threading, time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / "fixtures"), str(ROOT / "tests" / "compat")]
import build, check
from programs import Program, get, need, request, topic_stats, until

MIB = 1 << 20
LARGEST = 104857500
STATS_PORTS, METRICS_PORT = (4151, 4154, 4155), 4160
PROFILE = {"storage": {"max_segment_bytes": 256 * MIB}, "queue": {"bootstrap_retention_seconds": 180, "max_message_bytes": 100 * MIB},
           "limits": {"max_body_bytes": 128 * MIB, "node_publish_inflight_bytes": 1024 * MIB, "connection_publish_inflight_bytes": 160 * MIB,
                      "node_delivery_inflight_bytes": 512 * MIB, "connection_delivery_inflight_bytes": 128 * MIB}}


def answers(address):
    try:
        return request(address, "GET", "/ping")[0] == 200
    except OSError:
        return False


class Gateway(Program):
    def __init__(self, programs, directory, ordinal, discovery, budget):
        self.host = "127.%d.%d.%d" % (1 + os.getpid() // 250 % 250, 1 + os.getpid() % 250, 1 + ordinal)
        self.tcp = self.host + ":4150"
        super().__init__(directory, "gateway-%d" % ordinal, [
            os.path.join(programs, "rustqueue-proxy"), "--kodo-compatibility-enabled", "--kodo-gateway-ordinal", str(ordinal), "--discovery-urls",
            "http://" + discovery, "--tcp-address", self.tcp, "--http-address", self.host + ":4151", "--max-message-bytes", str(100 * MIB),
            "--max-body-bytes", str(128 * MIB), "--max-inflight-bytes", str(budget), "--tcp-max-connection-age-seconds", "0"])

    def wait_for_brokers(self):
        until("the Gateway answers", lambda: self.process.poll() is not None or answers("%s:%d" % (self.host, METRICS_PORT)))
        need(self.process.poll() is None, self.output()[-300:])
        until("the Gateway knows all Brokers", lambda: self.metric("broker_backends") == 3)

    def metric(self, name):
        return float(re.search(r"^rustqueue_proxy_%s (\S+)$" % name, get("%s:%d" % (self.host, METRICS_PORT), "/metrics").decode(), re.M)[1])

    def hold(self, size, sent):
        """A connection that announces a body of `size` bytes and stops after `sent` of them."""
        before = self.metric("gateway_budget_bytes")
        connection = socket.create_connection((self.host, 4150), 60)
        connection.sendall(b"  V2PUB held\n" + struct.pack(">I", size) + bytes(sent))
        until("%d bytes are charged" % size, lambda: self.metric("gateway_budget_bytes") == before + size)
        return connection

    def peak_mib(self):
        return int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path("/proc/%d/status" % self.process.pid).read_text())[1]) / 1024


class KodoCluster:
    """Three Brokers under the Kodo profile, and discovery in Kodo mode at `lookup`. add_gateway() starts the Gateways."""

    def __init__(self, programs, directory):
        self.programs, self.directory, self.brokers, self.gateways, self.discovery = programs, directory, [], [], None

    def start(self):
        for node in (1, 2, 3):
            os.makedirs(os.path.join(self.directory, "b%d" % node))
            self.brokers.append(check.Server(os.path.join(self.programs, "rustqueued") + " --config {config}",
                                             os.path.join(self.directory, "b%d" % node, "data"), node, 2, PROFILE))
            self.brokers[-1].wait_ready()
        self.lookup = "127.0.0.1:%d" % check.free_port(None)
        first = self.add_gateway(self.lookup, 512 * MIB)
        self.discovery = Program(self.directory, "discovery", [
            os.path.join(self.programs, "rustqueue-discovery"), "--brokers", ",".join("127.0.0.1:%d" % b.http for b in self.brokers), "--address",
            self.lookup, "--kodo-compatibility-enabled", "--kodo-gateway-address", first.host])
        first.wait_for_brokers()
        return self

    def add_gateway(self, discovery, budget):
        self.gateways.append(Gateway(self.programs, self.directory, len(self.gateways), discovery, budget))
        return self.gateways[-1]

    def counts(self):
        return [(topic_stats(broker, "events") or {"message_count": 0})["message_count"] for broker in self.brokers]

    def end(self):
        for program in [*self.gateways, self.discovery, *self.brokers]:
            if program is not None:
                program.kill()


def discovery_without_publishers(lookup):
    """Passes on what `lookup` says, but lists no Broker that accepts publishes. Returns its address."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            document = dict(get(lookup, self.path), revision=1)
            body = json.dumps(dict(document, producers=[]) if self.path == "/v1/publishers" else document).encode()
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return "127.0.0.1:%d" % server.server_address[1]


class Kodo:
    """The stand-in, with one go-nsq producer for each address. Its connections last from one publish to the next."""

    def __init__(self, addresses, write_timeout):
        self.process = subprocess.Popen([*build.kodo_standin(), "session", "--write-timeout", "%ss" % write_timeout, *addresses], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)

    def publish(self, first, size, delay_ms=0):
        print(first, size, delay_ms, file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())

    def end(self):
        self.process.kill()
        self.process.wait()


def accept(cluster, ordered, kodo, alone, passed):
    small, large, empty = ordered
    stats = ["%s:%d" % (gateway.host, port) for gateway, port in zip(ordered[1:] + ordered[2:], STATS_PORTS)]

    def shard_counts():
        return [sum(topic["message_count"] for topic in get(address, "/stats?format=json&topic=events")["topics"]) for address in stats]

    statuses = [request("%s:%d" % (gateway.host, port), "POST", "/pub?topic=events", b"m")[0] for gateway, port in zip(ordered, STATS_PORTS)]
    passed("HTTP publishes get 404", statuses == [404] * 3, statuses)
    with small.hold(40 * MIB, 1):
        result = kodo.publish(0, LARGEST)
    passed("the largest publish fails over once", (result["error"], result["failovers"], result["node"]) == ("", 1, large.tcp), result)
    counts = cluster.counts()
    passed("one Broker owns it, and the shards say so", sum(counts) == 1 and shard_counts() == counts, (counts, shard_counts()))
    owner = cluster.brokers[counts.index(1)]
    with socket.create_connection(("127.0.0.1", owner.tcp), 60) as connection, connection.makefile("rb") as stream:
        connection.sendall(b"  V2SUB events workers\nRDY 1\n")
        body = [stream.read(struct.unpack(">I", stream.read(4))[0]) for _ in range(2)][1][30:]
    passed("it is delivered unchanged", hashlib.sha256(body).hexdigest() == result["sha256"], len(body))
    result = alone.publish(0, 10)
    passed("a Gateway without publishers gives a connection error and still serves its shard",
           result["connection_error"] and empty.metric("publish_backends") == 0 and shard_counts() == counts, result)
    owner.post("/v1/drain", b'{"enabled": true}', {"Content-Type": "application/json"})
    result = kodo.publish(1, 10)
    moved = large.metric("producer_retries_total") + large.metric("tcp_connection_rotations_total")     # discovery may have been faster
    passed("the same connection follows a drain", (result["error"], result["failovers"]) == ("", 0) and moved > 0
           and sorted(cluster.counts()) == [0, 1, 1], (result, cluster.counts()))
    result = kodo.publish(1, 10, 10)
    passed("and takes a deferred publish", result["error"] == "" and sum(cluster.counts()) == sum(shard_counts()) == 3, (result, cluster.counts()))


def measure(gateway, kodo, write_timeout, passed):
    results = [kodo.publish(1, LARGEST) for _ in range(3)]
    passed("the largest publish is acknowledged after %s s (write deadline %s s)" % (", ".join("%.2f" % r["seconds"] for r in results), write_timeout),
           all((r["error"], r["failovers"]) == ("", 0) for r in results), results)
    passed("with one copy of its body: peak RSS %.0f MiB" % gateway.peak_mib(), gateway.peak_mib() < 150, "")
    held = []
    while (room := 512 * MIB - int(gateway.metric("gateway_budget_bytes"))) > 0:
        size = min(room, 100 * MIB)
        held.append(gateway.hold(size, size - 1))
    time.sleep(1)       # for the bytes that are still in the sockets
    passed("peak RSS with the budget of 512 MiB full: %.0f MiB" % gateway.peak_mib(), 500 < gateway.peak_mib() < 640, "")
    for connection in held:
        connection.close()
    until("the budget is free again", lambda: gateway.metric("gateway_budget_bytes") < MIB)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True)
    parser.add_argument("--write-timeout", type=float, default=3, help="Kodo's write deadline in seconds; raise it on a loaded machine")
    args = parser.parse_args()
    directory = tempfile.mkdtemp(prefix="rustqueue-gateway-")
    cluster, clients, checks = KodoCluster(os.path.abspath(args.programs), directory), [], []

    def passed(name, holds, detail):
        need(holds, "%s: %s" % (name, detail))
        checks.append(name)
        print("ok   " + name, flush=True)

    try:
        large = cluster.start().gateways[0]
        ordered = [cluster.add_gateway(cluster.lookup, 136 * MIB), large, cluster.add_gateway(discovery_without_publishers(cluster.lookup), 512 * MIB)]
        for gateway in ordered:
            gateway.wait_for_brokers()
        clients += [Kodo([gateway.tcp for gateway in ordered], args.write_timeout), Kodo([ordered[2].tcp], args.write_timeout)]
        accept(cluster, ordered, *clients, passed)
        measure(large, clients[0], args.write_timeout, passed)
    except (check.Mismatch, OSError) as e:
        print("FAIL %s (logs: %s)\n%d passed, 1 failed" % (e, directory, len(checks)))
        return 1
    finally:
        for client in clients:
            client.end()
        cluster.end()
    shutil.rmtree(directory, ignore_errors=True)
    print("%d passed, 0 failed" % len(checks))
    return 0


if __name__ == "__main__":
    sys.exit(main())
