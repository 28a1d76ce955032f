#!/usr/bin/env python3
"""Producers with default settings and no retry logic (go-nsq, pynsq, nsqjs, nsq-j, HTTP) publish through the proxy while their connections rotate and
each Broker is drained and restarted. None may see an error or lose its connection, and every message must be stored exactly once.

    steady.py --programs build/dev/bin [--rotations 20]
    steady.py --programs build/dev/bin --older FOLDER        both mixes with the programs of an earlier release, as they occur in a rollout
"""
import argparse, collections, http.client, os, pathlib, re, shutil, subprocess, sys, tempfile, threading, time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / "fixtures"), str(ROOT / "tests" / "compat")]
import build, check
from programs import get, need, reachable, request, topic_stats, until
from run import Cluster

MEMORY_LIMIT = ["prlimit", "--data=%d" % (4 << 30)]


class Producer:
    def __init__(self, topic):
        self.topic, self.acknowledged, self.errors, self.ending = topic, [], [], False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def wait_for_more(self):
        count = len(self.acknowledged)
        until("%s publishes (errors: %s)" % (self.topic, self.errors[-3:]), lambda: len(self.acknowledged) > count + 5)

    def end(self):
        self.ending = True
        self.thread.join()


class LibraryProducer(Producer):
    def __init__(self, topic, argv, port):
        self.process = subprocess.Popen([*MEMORY_LIMIT, *argv, "--tcp", "127.0.0.1:%d" % port, "--topic", topic], stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        super().__init__(topic)

    def run(self):
        for line in self.process.stdout:
            if line.endswith("\n"):
                (self.acknowledged if line.startswith(self.topic + ".") else self.errors).append(line.strip())

    def end(self):
        self.process.kill()
        self.process.wait()
        super().end()


class HttpProducer(Producer):
    def __init__(self, topic, port):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        super().__init__(topic)

    def run(self):
        while not self.ending:
            body = "%s.%d" % (self.topic, len(self.acknowledged) + len(self.errors))
            try:
                self.connection.request("POST", "/pub?topic=" + self.topic, body)
                text = self.connection.getresponse().read()
            except (OSError, http.client.HTTPException) as e:
                self.connection.close()
                text = repr(e)
            self.acknowledged.append(body) if text == b"OK" else self.errors.append(text)
            time.sleep(0.02)


def client_ports(port):
    """The local ports of all established connections to `port`. Some libraries reconnect without a word, and this shows it."""
    rows = [line.split() for table in ("tcp", "tcp6") if os.path.exists("/proc/net/" + table) for line in open("/proc/net/" + table)]
    return {row[1].split(":")[1] for row in rows if row[2].endswith(":%04X" % port) and row[3] == "01"}


def metric(cluster, name):
    return float(re.search(r"^rustqueue_proxy_%s (\S+)$" % name, get("127.0.0.1:%d" % cluster.proxy_http, "/metrics").decode(), re.M)[1])


def stored(server, topic):
    """Every message that this Broker has for the Topic."""
    if topic_stats(server, topic) is None:
        return []
    bodies = []
    with check.Nsq(server.tcp) as connection:
        connection.send(b"SUB %s audit\nRDY 500\n" % topic.encode())
        need(connection.frame() == (0, b"OK"), "SUB")
        for _ in range(topic_stats(server, topic)["message_count"]):
            frame = connection.frame()
            need(frame is not None and frame[0] == 2, "%s: %r after %d messages" % (topic, frame, len(bodies)))
            bodies.append(frame[1][26:].decode())
            connection.send(b"FIN " + frame[1][10:26] + b"\n")
    return bodies


def restart_each_broker(cluster):
    """As the operator does it: drain, wait until the proxies know, stop, start."""
    for number in sorted(cluster.brokers):
        cluster.brokers[number].post("/v1/drain", b'{"enabled": true}', {"Content-Type": "application/json"})
        until("the proxy drops Broker %d" % number, lambda: metric(cluster, "publish_backends") == len(cluster.brokers) - 1)
        need(cluster.brokers[number].terminate() == 0, "Broker %d ends with a status" % number)
        cluster.start_broker(number)
        until("the proxy lists Broker %d" % number, lambda: metric(cluster, "publish_backends") == len(cluster.brokers))


def run_case(name, brokers_from, proxy_from, rotations, hides_changes):
    """Returns the number of failed checks. A proxy that does not hide changes may show errors, but only once a Broker restarts."""
    python = build.python_client()
    libraries = {"go": [*build.go_client(), "steady"], "python": [*python[:-1], str(ROOT / "tests" / "compat" / "python" / "steady.py")],
                 "node": [*build.node_client(), "steady"], "java": ["env", "JAVA_TOOL_OPTIONS=-Xmx256m", *build.java_client(), "steady"]}
    directory = tempfile.mkdtemp(prefix="rustqueue-steady-")
    cluster, producers = Cluster(os.path.abspath(brokers_from), directory, 3), []
    try:
        for number in cluster.ports:
            cluster.start_broker(number)
        cluster.programs = os.path.abspath(proxy_from)
        cluster.start_discovery(0)
        cluster.proxy = cluster.run("rustqueue-proxy", "--discovery-urls", "http://127.0.0.1:%d" % cluster.discovery_ports[0], "--tcp-address",
                                    "127.0.0.1:%d" % cluster.proxy_tcp, "--http-address", "127.0.0.1:%d" % cluster.proxy_http,
                                    "--tcp-max-connection-age-seconds", "1" if hides_changes else "0")
        cluster.programs = os.path.abspath(brokers_from)
        until("the proxy is ready", lambda: reachable(cluster.proxy_http) and request("127.0.0.1:%d" % cluster.proxy_http, "GET", "/v1/health")[0] == 200
              and metric(cluster, "publish_backends") == 3)
        producers += [LibraryProducer(topic, argv, cluster.proxy_tcp) for topic, argv in libraries.items()]
        producers.append(HttpProducer("http", cluster.proxy_http))
        for producer in producers:
            producer.wait_for_more()
            need(not producer.errors, "%s: %s" % (producer.topic, producer.errors[:3]))
        connections = client_ports(cluster.proxy_tcp)
        restart_each_broker(cluster)
        if hides_changes:
            until("%d rotations a connection" % rotations, lambda: metric(cluster, "tcp_connection_rotations_total") >= rotations * len(libraries))
        for producer in producers:
            if hides_changes or producer.topic in ("go", "http"):    # the others reconnect late or never
                producer.wait_for_more()
        need(not hides_changes or client_ports(cluster.proxy_tcp) == connections, "a producer has reconnected")
        for producer in producers:
            producer.end()
        until("the proxy has no connection", lambda: metric(cluster, "tcp_connections") == 0)
        for producer in producers:
            copies = collections.Counter(body for server in cluster.brokers.values() for body in stored(server, producer.topic))
            missing, duplicates = sum(body not in copies for body in producer.acknowledged), sum(copies.values()) - len(copies)
            summary = "%s, %s: %d acknowledged, %d errors, %d missing, %d duplicates" % (
                name, producer.topic, len(producer.acknowledged), len(producer.errors), missing, duplicates)
            need(missing == 0 and not (hides_changes and (producer.errors or duplicates)), "%s %s" % (summary, producer.errors[:3]))
            print("ok   " + summary, flush=True)
    except (check.Mismatch, OSError) as e:
        print("FAIL %s: %s (logs: %s)" % (name, e, directory), flush=True)
        return 1
    finally:
        for producer in producers:
            producer.end()
        cluster.end()
    shutil.rmtree(directory, ignore_errors=True)
    return 0


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True)
    parser.add_argument("--older", help="a folder with rustqueued, rustqueue-discovery and rustqueue-proxy of e37f51d")
    parser.add_argument("--rotations", type=int, default=20, help="of each connection, on average")
    args = parser.parse_args()
    if args.older:
        cases = [("older Brokers", args.older, args.programs, args.rotations, True), ("older proxy", args.programs, args.older, 0, False)]
    else:
        cases = [("steady", args.programs, args.programs, args.rotations, True)]
    failed = sum(run_case(*case) for case in cases)
    print("%d passed, %d failed" % (len(cases) - failed, failed))
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
