#!/usr/bin/env python3
"""A cluster of real processes under traffic of real clients: producers (go-nsq) that know the proxy alone, consumers (go-nsq, pynsq, nsqjs, nsq-j)
that know discovery alone. Meanwhile Brokers are killed, drained, stopped and added, and discovery and proxy restart. At the end every
acknowledged message must have reached every Channel. Then come the programs of NSQ (nsq_programs.py) and the two ledgers (ledgers.py).

    run.py --programs build/dev/bin [--messages N] [--only ledgers]        one line a check, a last line `N passed, N failed`
"""
import argparse, os, pathlib, re, shutil, socket, subprocess, sys, tempfile, threading, time

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path[:0] = [str(ROOT / "tests" / "fixtures"), str(ROOT / "tests" / "compat")]
import build, check, discovery_memory, ledgers, nsq_programs
from programs import Program, get, need, reachable, request, until

CONFIG = {"queue": {"bootstrap_retention_seconds": 600}, "shutdown": {"grace_seconds": 5}}
PRODUCERS = 3


class Cluster:
    def __init__(self, programs, directory, brokers):
        self.programs, self.directory, self.serial = programs, directory, 0
        self.brokers = {}
        # Every address is known from the start: a Broker that is added later is one that did not answer until then.
        self.ports = {n: (check.free_port(None), check.free_port(None)) for n in range(1, brokers + 1)}
        self.discovery_ports = [check.free_port(None), check.free_port(None)]
        self.proxy_tcp, self.proxy_http = check.free_port(None), check.free_port(None)
        self.discoveries, self.proxy = [None, None], None

    def start_broker(self, number):
        tcp, http = self.ports[number]
        config = check.merge(CONFIG, {"node": {"broadcast_address": "127.0.0.1"}})
        check.release(tcp, http)
        server = Broker(os.path.join(self.programs, "rustqueued") + " --config {config}", os.path.join(self.directory, "b%d" % number, "data"), number,
                        config, (tcp, http), "run%d" % self.next())
        self.brokers[number] = server.wait_ready()

    def next(self):
        self.serial += 1
        return self.serial

    def run(self, name, *flags):
        return Program(self.directory, "%s-%d" % (name, self.next()), [os.path.join(self.programs, name), *flags])

    def start_discovery(self, which):
        port = self.discovery_ports[which]
        self.discoveries[which] = self.run("rustqueue-discovery", "--brokers", ",".join("127.0.0.1:%d" % http for _, http in self.ports.values()),
                                           "--address", "127.0.0.1:%d" % port)
        until("discovery answers", lambda: reachable(port) and request("127.0.0.1:%d" % port, "GET", "/v1/health")[0] == 200)

    def start_proxy(self):
        urls = ",".join("http://127.0.0.1:%d" % port for port in self.discovery_ports)
        self.proxy = self.run("rustqueue-proxy", "--discovery-urls", urls, "--tcp-address", "127.0.0.1:%d" % self.proxy_tcp,
                              "--http-address", "127.0.0.1:%d" % self.proxy_http, "--shutdown-grace-seconds", "1",
                              "--tcp-max-connection-age-seconds", "5")
        until("the proxy is ready", lambda: reachable(self.proxy_http) and request("127.0.0.1:%d" % self.proxy_http, "GET", "/v1/health")[0] == 200)

    def lookup(self, topic, which=0):
        return sorted(p["tcp_port"] for p in get("127.0.0.1:%d" % self.discovery_ports[which], "/lookup?topic=" + topic)["producers"])

    def end(self):
        for one in [self.proxy, *self.discoveries, *self.brokers.values()]:
            if one is not None:
                one.kill()


class Broker(check.Server):
    """With ports that it keeps."""

    def __init__(self, command, data, number, config, ports, tag):
        os.makedirs(os.path.dirname(data), exist_ok=True)
        span = iter(ports)
        original, check.free_port = check.free_port, lambda _: next(span)
        try:
            super().__init__(command, data, number, 1, config, tag=tag)
        finally:
            check.free_port = original


class Reader:
    """A consumer that prints what it gets; `bodies` grows until it is ended."""

    def __init__(self, argv, lookup, topic):
        self.bodies, self.other = set(), []
        self.process = subprocess.Popen([*argv, "--lookup", lookup, "--topic", topic, "--count", "0"], stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.thread = threading.Thread(target=self.read, args=(topic + ".",), daemon=True)
        self.thread.start()

    def read(self, prefix):
        for line in self.process.stdout:
            (self.bodies.add if line.startswith(prefix) else self.other.append)(line.strip())

    def end(self):
        self.process.kill()
        self.process.wait()
        self.thread.join()


def taken_port(programs):
    """scripts/cluster has ports of its own. While somebody else listens on one of them it starts nothing, and says which."""
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            other.bind(("127.0.0.1", 4163))
            other.listen()
        except OSError:
            pass    # then somebody else has it
        script = subprocess.Popen([str(ROOT / "scripts" / "cluster")], env={**os.environ, "PROGRAMS": programs}, stdin=subprocess.DEVNULL,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        try:
            _, said = script.communicate(timeout=20)
        except subprocess.TimeoutExpired:
            script.terminate()
            _, said = script.communicate()
    need(script.returncode == 1 and re.fullmatch(r"Error: port \d+ is taken, maybe by .*\n", said), "status %s: %s" % (script.returncode, said[-300:]))


def disturb(cluster, busy, report):
    """One thing after another while there is traffic; each leaves the cluster whole."""
    def kill_a_broker():
        cluster.brokers[1].kill()
        time.sleep(1)
        cluster.start_broker(1)

    def add_a_broker():
        cluster.start_broker(max(cluster.ports))

    def drain_a_broker():
        server = cluster.brokers[2]
        server.post("/v1/drain", b'{"enabled": true}', {"Content-Type": "application/json"})
        until("the drained Broker is no publisher", lambda: server.tcp not in
              [p["tcp_port"] for p in get("127.0.0.1:%d" % cluster.discovery_ports[0], "/v1/publishers")["producers"]])
        need(server.terminate() == 0, "the drained Broker ends with %s: %s" % (server.process.returncode, server.tail()))
        time.sleep(1)
        cluster.start_broker(2)

    def restart_a_discovery():
        need(cluster.discoveries[0].terminate() == 0, "discovery ends with a status")
        cluster.start_discovery(0)

    def kill_the_other_discovery():
        cluster.discoveries[1].kill()
        cluster.start_discovery(1)

    def restart_the_proxy():
        need(cluster.proxy.terminate() == 0, "the proxy ends with a status: %s" % cluster.proxy.output()[-300:])
        cluster.start_proxy()

    for deed in (kill_a_broker, add_a_broker, restart_a_discovery, drain_a_broker, restart_the_proxy, kill_the_other_discovery, kill_a_broker):
        report(deed.__name__.replace("_", "-"), lambda deed=deed: (need(busy(), "the producers have ended before"), deed()))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True)
    parser.add_argument("--messages", type=int, default=12000, help="of each producer")
    parser.add_argument("--only", choices=["ledgers"], help="without the traffic and the programs of NSQ")
    args = parser.parse_args()
    soak = {"rustqueue-ledger": [os.path.join(os.path.abspath(args.programs), "rustqueue-ledger")], "go-ledger": build.go_ledger()}
    go, python = build.go_client(), build.python_client()
    consumers = {} if args.only else {"go": [*go, "lookup"], "python": [*python[:-1], str(ROOT / "tests" / "compat" / "python" / "lookup.py")],
                 "node": [*build.node_client(), "lookup"], "java": [*build.java_client(), "lookup"]}
    counts = [0, 0]

    def report(name, what):
        try:
            what()
            counts[0] += 1
            print("ok   " + name, flush=True)
        except (check.Mismatch, OSError, ValueError, KeyError) as e:
            counts[1] += 1
            print("FAIL %s: %s" % (name, " ".join(str(e).split())[:600]), flush=True)

    directory = tempfile.mkdtemp(prefix="rustqueue-cluster-")
    cluster, readers, producers, tools = Cluster(os.path.abspath(args.programs), directory, 4), {}, {}, None
    try:
        report("scripts/cluster names a port that is taken", lambda: taken_port(cluster.programs))
        report("long answers do not multiply discovery's memory", lambda: discovery_memory.stays_bounded(cluster.programs, directory))
        for number in (1, 2, 3):
            cluster.start_broker(number)
        cluster.start_discovery(0)
        cluster.start_discovery(1)
        cluster.start_proxy()
        topics = [] if args.only else ["orders%d" % i for i in range(PRODUCERS)]
        for i, topic in enumerate(topics):
            ledger = os.path.join(directory, topic + ".ledger")
            producers[topic] = subprocess.Popen([*go, "produce", "--tcp", "127.0.0.1:%d" % cluster.proxy_tcp, "--topic", topic, "--ledger", ledger,
                                                 "--count", str(args.messages)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
            for j, (name, argv) in enumerate(consumers.items()):
                readers[topic, name] = Reader(argv, "127.0.0.1:%d" % cluster.discovery_ports[(i + j) % 2], topic)
        if not args.only:
            disturb(cluster, lambda: all(p.poll() is None for p in producers.values()), report)
        for topic, producer in producers.items():
            said, _ = producer.communicate(timeout=600)
            report("%s published: %s" % (topic, said.strip()), lambda producer=producer, said=said: need(producer.returncode == 0, said))
            with open(os.path.join(directory, topic + ".ledger")) as f:
                acknowledged = set(f.read().split())
            need(len(acknowledged) == args.messages, "%s: %d in the ledger" % (topic, len(acknowledged)))
            for name in consumers:
                reader = readers[topic, name]

                def complete(reader=reader, acknowledged=acknowledged):
                    end = time.monotonic() + 120
                    while not acknowledged <= reader.bodies:
                        missing = sorted(acknowledged - reader.bodies)
                        need(time.monotonic() < end, "%d missing, first %s; it said %s" % (len(missing), missing[:3], reader.other[-3:]))
                        time.sleep(0.1)
                report("%s reached the %s consumer" % (topic, name), complete)
            report("%s is on several Brokers" % topic, lambda topic=topic: need(len(cluster.lookup(topic)) > 1, str(cluster.lookup(topic))))
        if not args.only:
            tools = nsq_programs.World(build.nsq_programs(), directory, "127.0.0.1:%d" % cluster.discovery_ports[0], list(cluster.brokers.values()))
            for case in nsq_programs.CASES:
                report(case.__name__ + " finds all Brokers", lambda case=case: case(tools))
        ledgers.check_all(cluster, directory, soak, go, report)
    finally:
        if tools is not None:
            tools.end()
        for reader in readers.values():
            reader.end()
        for producer in producers.values():
            producer.kill()
            producer.wait()
        cluster.end()
        if counts[1] == 0:
            shutil.rmtree(directory, ignore_errors=True)
        else:
            print("logs: " + directory)
    print("%d passed, %d failed" % tuple(counts))
    return counts[1] > 0


if __name__ == "__main__":
    sys.exit(main())
