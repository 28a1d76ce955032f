"""Measures peek in a large backlog, its rewind, a large redrive and a large topics file, while another Topic is published to.

    python3 -m tests.bench.on_call [--backlog 10000000] [--letters 100000] [--entries 10000]

For each action it prints the time, the growth of the Broker's peak resident memory, and the latency of the other Topic's publishes
meanwhile. The backlog has messages of 100 B, and the letters 1 KiB. It fails if a result is wrong.
"""
import argparse, http.client, json, os, pathlib, statistics, subprocess, sys, tempfile, threading, time
from typing import Any, Callable

from tests.bench import host, run

TOKEN = "on-call"
HISTORY = '[[topics]]\nname = "deep"\nkeep_finished_seconds = "24h"\n'


class Api:
    def __init__(self, port: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=300)

    def call(self, method: str, target: str, body: bytes | None = None) -> Any:
        self.connection.request(method, target, body, {"Authorization": "Bearer " + TOKEN})
        response = self.connection.getresponse()
        text = response.read()
        if response.status != 200:
            sys.exit("Error: %s returned %d %r" % (target, response.status, text))
        return json.loads(text) if text.startswith(b"{") else None

    def fill(self, topic: str, messages: int, size: int, batch: int) -> None:
        for done in range(0, messages, batch):
            self.call("POST", "/mpub?topic=" + topic, (b"x" * size + b"\n") * min(batch, messages - done))


def measure(server: run.Process, name: str, action: Callable[[], bool], repeat: int = 1) -> None:
    """Prints one row. The time is the mean of `repeat` runs."""
    latencies: list[float] = []
    over = threading.Event()

    def publish() -> None:
        api = Api(server.http)
        while not latencies or not over.wait(0.002):
            began = time.monotonic()
            api.call("POST", "/pub?topic=other", b"x")
            latencies.append(1000 * (time.monotonic() - began))

    pid = server.process.pid
    with open("/proc/%d/clear_refs" % pid, "w") as peak:
        peak.write("5")  # resets VmHWM
    before = host.memory_bytes(pid, "VmRSS")
    publisher = threading.Thread(target=publish, daemon=True)
    publisher.start()
    began = time.monotonic()
    right = all(action() for _ in range(repeat))
    took_ms = 1000 * (time.monotonic() - began) / repeat
    over.set()
    publisher.join()
    if not right:
        sys.exit("Error: wrong result of: " + name)
    growth = (host.memory_bytes(pid, "VmHWM") - before) / 2**20
    print("| %s | %.1f | %.1f | %.1f | %.1f |" % (name, took_ms, growth, statistics.median(latencies), max(latencies)), flush=True)


def measure_all(server: run.Process, backlog: int, letters: int) -> None:
    api = Api(server.http)
    for topic, channel in (("deep", "c"), ("orders", "billing"), ("orders", "shipping"), ("other", "c")):
        api.call("POST", "/topic/create?topic=" + topic)
        api.call("POST", "/channel/create?topic=%s&channel=%s" % (topic, channel))
    api.fill("deep", backlog, 100, 10_000)
    api.fill("orders.billing.DLQ", letters, 1024, 1_000)

    def peek(query: str) -> list[dict[str, Any]]:
        return api.call("GET", "/v1/peek?topic=deep&channel=c&" + query)["messages"]

    def redrive() -> bool:
        target = "/v1/dead-letters/redrive?topic=orders&channel=billing"
        answer = api.call("POST", target)
        while answer["remaining"]:
            answer = api.call("POST", target + "&tail=" + answer["tail"])
        return [channel["depth"] for channel in api.call("GET", "/v1/stats?topic=orders")["topics"][0]["channels"]] == [letters, 0]

    # Each run looks somewhere else, so that it does not find its metadata pages in the cache.
    places = [1 + backlog * i // 41 for i in range(40)]
    first_id = int(peek("limit=1")[0]["id"], 16)
    print("| Action | Time (ms) | Peak RSS growth (MiB) | Other Topic's publish, p50 (ms) | Maximum (ms) |\n| --- | --- | --- | --- | --- |")
    measure(server, "Nothing", lambda: time.sleep(1) is None)
    measure(server, "Peek at 20 messages", lambda: len(peek("from=%d" % places.pop())) == 20, 20)
    measure(server, "Peek by ID", lambda: len(peek("id=%016x" % (first_id + places.pop()))) == 1, 20)
    measure(server, "Peek for messages in flight", lambda: not peek("state=in_flight"), 20)
    measure(server, "Redrive", redrive)
    api.call("POST", "/channel/empty?topic=deep&channel=c")
    measure(server, "Rewind", lambda: api.call("POST", "/v1/channels/rewind?topic=deep&channel=c&since_ms=0")["finished"] == backlog)


def measure_topics_file(server: run.Process, program: str, file: pathlib.Path, entries: int) -> None:
    """The Broker looks at the file once a second and applies it after two equal readings, so a change takes up to two seconds more."""
    api = Api(server.http)

    def in_force() -> int:
        return int(api.call("GET", "/v1/capabilities")["process"]["topics_crc32c"])

    def wait(done: Callable[[], bool]) -> bool:
        deadline = time.monotonic() + 300
        while not done() and time.monotonic() < deadline:
            time.sleep(0.05)
        return done()

    before = in_force()
    entry = '[[topics]]\nname = "t%d.*"\nmax_backlog_bytes = "1GiB"\nchannels = [{ name = "c", max_deliveries = 5 }]\n'
    file.write_text(HISTORY + "".join(entry % i for i in range(entries)))
    measure(server, "Change the topics file to %d prefixes" % entries, lambda: wait(lambda: in_force() != before))
    measure(server, "Nothing, with that file", lambda: time.sleep(3) is None)
    check = [program, "--check-config"]
    environment = dict(os.environ, RUSTQUEUE_TOPICS_FILE=str(file))
    measure(server, "Load it with --check-config", lambda: subprocess.run(check, env=environment, capture_output=True).returncode == 0)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench on-call", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--backlog", type=int, default=10_000_000, help="messages to peek into, at least 1,000 (%(default)s)")
    parser.add_argument("--letters", type=int, default=100_000, help="dead letters to redrive (%(default)s)")
    parser.add_argument("--entries", type=int, default=10_000, help="of the topics file (%(default)s)")
    parser.add_argument("--server", default=str(run.ROOT / "build/release/bin/rustqueued"))
    parser.add_argument("--dir", default=str(run.OUT), help="where the data directory is made; it needs 2 GB (%(default)s)")
    args = parser.parse_args()
    if args.backlog < 1_000 or args.letters < 1:
        parser.error("--backlog is at least 1000, and --letters at least 1")
    host.end_on_signals()
    os.makedirs(args.dir, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="on-call-", dir=args.dir) as root:
        token_file = os.path.join(root, "admin.token")
        with open(token_file, "w") as token:
            token.write(TOKEN)
        topics_file = pathlib.Path(root, "topics.toml").resolve()
        topics_file.write_text(HISTORY)
        config = {"security": {"admin_token_file": token_file}, "queue": {"topics_file": str(topics_file)}}
        server = run.Process("rustqueued", args, os.path.join(root, "broker"), config=config)
        try:
            measure_all(server, args.backlog, args.letters)
            measure_topics_file(server, args.server, topics_file, args.entries)
        finally:
            server.stop()


if __name__ == "__main__":
    main()
