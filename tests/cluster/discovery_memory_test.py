"""Discovery's peak memory while 500 clients ask for a long answer at the same moment, with 10,000 Topics."""
import contextlib, json, signal, socket, threading

from tests.support.cluster import Discovery
from tests.support.waiting import until
from tests.support.web import Site, get

TOPICS, CLIENTS, PEAK_MIB_MAX = 10000, 500, 64


def stand_in():
    """Serves the registry of a Broker that would take a minute to fill."""
    head = {"format": 7, "revision": 1, "node_id": 1, "ready": True, "publish_ready": True, "consume_ready": True}
    topics = [{"name": "tenant-%06d.orders.events" % n, "paused": False, "channels": ["archive", "billing"], "delivery_mode": "RELIABLE"}
              for n in range(TOPICS)]
    registry = {**head, "broadcast_address": "127.0.0.1", "tcp_port": 4150, "http_port": 4151, "topics": topics}
    bodies = {"/v1/registry/head": json.dumps(head).encode(), "/v1/registry": json.dumps(registry).encode()}
    return Site(lambda method, path, query, body: (200, bodies[path]))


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


def test_long_answers_do_not_multiply_its_memory(workspace):
    broker = workspace.enter_context(contextlib.closing(stand_in()))
    discovery = workspace.enter_context(Discovery(workspace.programs, workspace.folder, "discovery", broker.address)).wait_healthy()
    until("discovery has the Topics", lambda: len(get(discovery.address, "/v1/owners")["topics"]) == TOPICS)
    # /topics is made for each client, so on a slow machine the last ones may be told to come back.
    for path, allowed in (("/v1/owners", {200}), ("/topics", {200, 429})):
        statuses = ask_together(discovery, discovery.http, path)
        assert len(statuses) == CLIENTS and 200 in statuses and set(statuses) <= allowed, path
        print(f"peak after {path}: {discovery.peak_bytes() >> 20} MiB")
    assert discovery.peak_bytes() >> 20 < PEAK_MIB_MAX
