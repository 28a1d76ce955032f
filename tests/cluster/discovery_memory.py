"""Discovery's peak memory while 500 clients ask for a long answer at the same moment, with 10,000 Topics."""
import http.server, json, os, re, signal, socket, threading

import check
from programs import Program, get, need, reachable, request, until

TOPICS, CLIENTS, PEAK_MIB_MAX = 10000, 500, 64


def stand_in():
    """Serves the registry of a Broker that would take a minute to fill."""
    head = {"format": 7, "revision": 1, "node_id": 1, "ready": True, "publish_ready": True, "consume_ready": True}
    topics = [{"name": "tenant-%06d.orders.events" % n, "paused": False, "channels": ["archive", "billing"], "delivery_mode": "RELIABLE"}
              for n in range(TOPICS)]
    registry = {**head, "broadcast_address": "127.0.0.1", "tcp_port": 4150, "http_port": 4151, "channel_pauses": True, "topics": topics}
    bodies = {"/v1/registry/head": json.dumps(head).encode(), "/v1/registry": json.dumps(registry).encode()}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = bodies[self.path]
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n" % len(body) + body)

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def ask_together(discovery, port, path):
    """The status of each answer. One with 200 must be whole."""
    clients = [socket.create_connection(("127.0.0.1", port), timeout=120) for _ in range(CLIENTS)]
    discovery.process.send_signal(signal.SIGSTOP)
    for client in clients:
        client.sendall(b"GET %s HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n" % path.encode())
    discovery.process.send_signal(signal.SIGCONT)
    statuses = []

    def read(client):
        with client, client.makefile("rb") as stream:
            answer = stream.read()
        whole = b"tenant-%06d" % (TOPICS - 1) in answer[-200:] and answer.endswith(b"]}")
        statuses.append(int(answer[9:12]) if whole or not answer.startswith(b"HTTP/1.1 200") else 0)

    readers = [threading.Thread(target=read, args=(client,)) for client in clients]
    for reader in readers:
        reader.start()
    for reader in readers:
        reader.join()
    return statuses


def peak_mib(programs, directory):
    broker, port = stand_in(), check.free_port(None)
    address = "127.0.0.1:%d" % port
    discovery = Program(directory, "discovery-memory", [os.path.join(programs, "rustqueue-discovery"), "--address", address,
                                                        "--brokers", "127.0.0.1:%d" % broker.server_port])
    try:
        until("discovery answers", lambda: reachable(port) and request(address, "GET", "/v1/health")[0] == 200)
        until("discovery has the Topics", lambda: len(get(address, "/v1/owners")["topics"]) == TOPICS)
        peaks = {}
        # /topics is made for each client, so on a slow machine the last ones may be told to come back.
        for path, allowed in (("/v1/owners", {200}), ("/topics", {200, 429})):
            statuses = ask_together(discovery, port, path)
            need(len(statuses) == CLIENTS and 200 in statuses and set(statuses) <= allowed, "%s: %s" % (path, sorted(set(statuses))))
            with open("/proc/%d/status" % discovery.process.pid) as status:
                peaks[path] = int(re.search(r"VmHWM:\s*(\d+)", status.read())[1]) // 1024
        return peaks
    finally:
        discovery.kill()
        broker.shutdown()
        broker.server_close()


def stays_bounded(programs, directory):
    peaks = peak_mib(programs, directory)
    print("     peak of discovery in MiB: %s" % peaks, flush=True)
    need(max(peaks.values()) < PEAK_MIB_MAX, "the peak of discovery in MiB: %s" % peaks)
