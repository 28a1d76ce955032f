"""A Broker with one Topic and one Channel, and a client that is fast enough for millions of numbered messages."""
import os, pathlib, re, socket, struct, subprocess, sys, time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "fixtures"))
import check

HOUR_MS = 3_600_000
BODY_BYTES = 32
MESSAGE = struct.Struct(">18x16sQ%dx" % (BODY_BYTES - 8))  # a message frame: its id, and the number in its body
ITEM = struct.Struct(">IQ%dx" % (BODY_BYTES - 8))
HEARTBEAT = struct.pack(">II", 15, 0) + b"_heartbeat_"


class Failed(Exception):
    pass


def need(condition, what):
    if not condition:
        raise Failed(what)


class Broker:
    """Its configuration sets max_ack_gap as every released example does. Message 0 is the deferred one; the others count from 1."""

    def __init__(self, folder):
        os.makedirs(folder)
        self.data, self.server, self.published = os.path.join(folder, "data"), None, 0

    def start(self, program):
        config = {"queue": {"max_ack_gap": 65536}}
        self.server = check.Server("%s --config {config}" % program, self.data, 1, 1, config).wait_ready()
        deadline = time.monotonic() + 120
        while self.server.get("/v1/health")[0] != 200:
            need(time.monotonic() < deadline, "the directory does not open: " + self.server.tail())
            time.sleep(0.02)
        self.server.post("/topic/create?topic=t")
        self.server.post("/channel/create?topic=t&channel=c")
        return self

    def kill(self):
        if self.server:
            self.server.kill()

    def stop(self):
        need(self.server.terminate() == 0, "no clean stop: " + self.server.tail())

    def channel(self):
        return self.server.stats()["t"]["channels"]["c"]

    def offline(self, program, flag):
        done = subprocess.run([program, flag, self.data], capture_output=True, text=True)
        need(done.returncode == 0, flag + ": " + (done.stdout + done.stderr)[-400:])
        return done.stdout

    def checkpoint_bytes(self):
        return os.path.getsize(os.path.join(self.data, "topics", "74", "channels", "63.checkpoint"))

    def proc(self, name):
        return pathlib.Path("/proc/%d/%s" % (self.server.process.pid, name)).read_text()

    def peak_bytes(self):
        return 1024 * int(re.search(r"VmHWM:\s*(\d+)", self.proc("status"))[1])

    def written_bytes(self):
        return int(re.search(r"wchar: (\d+)", self.proc("io"))[1])

    def cpu_seconds(self):
        return sum(map(int, self.proc("stat").rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")

    def connect(self):
        stream = socket.create_connection(("127.0.0.1", self.server.tcp), 60)
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        stream.sendall(b"  V2")
        return stream

    def defer_one(self):
        with self.connect() as stream:
            call(stream, b"DPUB t %d\n" % HOUR_MS, bytes(BODY_BYTES))

    def publish(self, count):
        end = self.published + count
        with self.connect() as stream:
            while self.published < end:
                numbers = range(self.published + 1, min(self.published + 10_000, end) + 1)
                call(stream, b"MPUB t\n", struct.pack(">I", len(numbers)) + b"".join([ITEM.pack(BODY_BYTES, n) for n in numbers]))
                self.published = numbers[-1]


def call(stream, line, body=None):
    stream.sendall(line if body is None else line + struct.pack(">I", len(body)) + body)
    answer = HEARTBEAT[4:]
    with stream.makefile("rb", buffering=0) as frames:
        while answer == HEARTBEAT[4:]:
            answer = frames.read(int.from_bytes(frames.read(4), "big"))
    need(answer[4:] == b"OK", "%r: %r" % (line, answer))


class Consumer:
    """Requeues every `requeue_every`-th message for an hour and finishes the others. `seen[n]` counts the deliveries of number n."""

    def __init__(self, broker, total, requeue_every=0):
        self.broker, self.requeue_every = broker, requeue_every or total + 1
        self.seen, self.count, self.buffer = bytearray(total + 1), 0, b""
        self.stream = broker.connect()
        call(self.stream, b"SUB t c\n")
        self.stream.sendall(b"RDY 2500\n")

    def take(self, quiet_seconds):
        """Answers what one read brings. False if nothing came in time."""
        self.stream.sendall(b"NOP\n")
        self.stream.settimeout(quiet_seconds)
        try:
            more = self.stream.recv(1 << 20)
        except TimeoutError:
            return False
        need(more, "the Broker closed the connection: " + self.broker.server.tail())
        self.buffer = (self.buffer + more).replace(HEARTBEAT, b"")
        whole = len(self.buffer) - len(self.buffer) % MESSAGE.size
        answers, seen, every = [], self.seen, self.requeue_every
        for id_, number in MESSAGE.iter_unpack(self.buffer[:whole]):
            seen[number] += 1
            answers.append(b"FIN %s\n" % id_ if number % every else b"REQ %s %d\n" % (id_, HOUR_MS))
        self.buffer = self.buffer[whole:]
        self.count += len(answers)
        self.stream.settimeout(60)
        self.stream.sendall(b"".join(answers))
        return True

    def take_until(self, count):
        while self.count < count:
            need(self.take(30), "delivery stopped after %d of %d messages" % (self.count, count))

    def take_until_paused(self):
        """Until the Broker says that it has nothing more for this consumer."""
        while self.take(0.1) or not self.paused():
            pass

    def paused(self):
        stats = self.broker.server.get("/stats?format=json&topic=t")[1]
        channel = self.broker.channel()
        waiting = channel["depth"] - channel["deferred_count"]
        return channel["in_flight_count"] == 0 and (waiting == 0 or b'"blocked_by_ack_window":true' in stats)

    def close(self):
        """Returns once every answer is durable: the Broker confirms a pause only after the commands before it."""
        while self.broker.channel()["in_flight_count"] > 0:
            self.take(0.01)
        self.stream.close()
        self.broker.server.post("/channel/pause?topic=t&channel=c")
        self.broker.server.post("/channel/unpause?topic=t&channel=c")
