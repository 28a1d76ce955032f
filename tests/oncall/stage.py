"""A real cluster on loopback, and the incidents that an engineer on call meets there. The tests of `rustqueuectl doctor` and of the Console's
diagnoses stage the same ones.

    with Stage("build/dev/bin") as stage:                 # three Brokers with an admin token, discovery and the proxy
        healthy_traffic(stage)
        expected = [incident(stage) for incident in CHANNEL_INCIDENTS]      # (code, subject) of each diagnosis
        stage.start_console("--static-dir", "build/ui")   # returns its URL

Each incident has a Topic of its own, so they can stand side by side. They are found once their backlog is older than the grace period.
"""
import json, os, pathlib, shutil, socket, struct, subprocess, sys, tempfile, threading

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / "fixtures"), str(ROOT / "tests" / "compat")]
import check
from programs import Program, need, request, until

TOKEN, CONSOLE_TOKEN = "the admin", "the console"
ATTEMPTS, ACK_WINDOW = 16, 500
OWN_MOUNTS = ["unshare", "--map-root-user", "--mount"]


def answers(address, path="/v1/health"):
    try:
        return request(address, "GET", path)[0] == 200
    except OSError:
        return False


class Broker:
    def __init__(self, stage, number, config):
        self.stage, self.label, self.tcp = stage, "broker-%d" % number, check.free_port(None)
        self.name = "127.0.0.1:%d" % check.free_port(None)      # its HTTP address, which is how the tools name it
        self.config = check.merge(check.merge(check.BASE_CONFIG, {
            "node": {"id": number}, "storage": {"data_path": self.label}, "security": {"admin_token_file": "admin.token"},
            "network": {"tcp_address": "127.0.0.1:%d" % self.tcp, "http_address": self.name},
            "queue": {"topics_file": "topics.toml", "max_delivery_attempts": ATTEMPTS, "max_ack_gap": ACK_WINDOW}}), config)
        self.program = None

    def start(self, wrapper=()):
        (self.stage.directory / (self.label + ".toml")).write_text(check.toml(self.config))
        self.program = self.stage.start(self.label, "rustqueued", "--config", self.label + ".toml", wrapper=wrapper)

    def wait(self):
        until(self.label + " serves", lambda: answers(self.name, "/v1/stats"))

    def post(self, path, body=None):
        headers = {"Authorization": "Bearer " + TOKEN, "Content-Type": "application/json"}
        status, answer, _ = request(self.name, "POST", path, body, headers)
        need(status == 200, "POST %s: %d %s" % (path, status, answer))
        return answer

    def publish(self, topic, bodies):
        self.post("/mpub?topic=" + topic, "\n".join(bodies).encode())

    def topic(self, name):
        """Its row of /v1/stats with the Channels by name, or None."""
        for row in request(self.name, "GET", "/v1/stats?topic=" + name)[1]["topics"]:
            return dict(row, channels={channel["name"]: channel for channel in row["channels"]})
        return None


class Consumer(threading.Thread):
    """One connection. `handle(id, body)` returns the command to send for a message, or nothing to let it time out."""

    def __init__(self, broker, topic, channel, handle, ready=50, timeout_ms=60000):
        super().__init__(daemon=True)
        self.handle, self.bodies, self.connection = handle, [], check.Nsq(broker.tcp)
        identity = json.dumps({"client_id": "worker", "hostname": "worker-host", "msg_timeout": timeout_ms}).encode()
        self.connection.send(b"IDENTIFY\n" + struct.pack(">I", len(identity)) + identity + b"SUB %s %s\n" % (topic.encode(), channel.encode()))
        need([self.connection.frame(), self.connection.frame()] == [(0, b"OK")] * 2, "SUB %s %s" % (topic, channel))
        self.connection.send(b"RDY %d\n" % ready)
        self.start()

    def run(self):
        try:
            while True:
                frame = self.connection.frame()
                if frame and frame[0] == 2:
                    self.bodies.append(frame[1][26:])
                    self.connection.send(self.handle(frame[1][10:26], frame[1][26:]) or b"")
        except (OSError, EOFError):
            self.connection.close()

    def stop(self):
        try:
            self.connection.socket.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass
        self.join()


def finish(message_id, body):
    return b"FIN %s\n" % message_id


def requeue(message_id, body):
    return b"REQ %s 0\n" % message_id


def hang(message_id, body):
    return None


class Stage:
    def __init__(self, programs, config=None, brokers=3):
        self.programs, self.directory = pathlib.Path(programs).resolve(), pathlib.Path(tempfile.mkdtemp(prefix="rustqueue-oncall-"))
        self.running, self.consumers, self.ending = [], [], threading.Event()
        self.lookup, self.proxy = ("127.0.0.1:%d" % check.free_port(None) for _ in range(2))
        self.brokers = [Broker(self, number, config) for number in range(1, brokers + 1)]
        self.broker_list = ",".join(broker.name for broker in self.brokers)
        self.token_file = self.directory / "state" / "rustqueue" / "admin.token"       # where rustqueuectl looks for it
        self.environment = dict(os.environ, XDG_STATE_HOME=str(self.directory / "state"))
        self.keep_logs = False

    def __enter__(self):
        try:
            self.token_file.parent.mkdir(parents=True)
            for path in (self.token_file, self.directory / "admin.token"):
                path.write_text(TOKEN + "\n")
            (self.directory / "console.token").write_text(CONSOLE_TOKEN + "\n")
            for broker in self.brokers:
                broker.start()
            for broker in self.brokers:
                broker.wait()
            self.start("discovery", "rustqueue-discovery", "--brokers", self.broker_list, "--address", self.lookup)
            self.start("proxy", "rustqueue-proxy", "--discovery-urls", "http://" + self.lookup, "--http-address", self.proxy,
                       "--tcp-address", "127.0.0.1:%d" % check.free_port(None))
            self.wait_for_proxy()
        except BaseException:
            self.__exit__(True)
            raise
        return self

    def __exit__(self, failure, *_):
        self.ending.set()
        for program in self.running:
            program.kill()
        if failure or self.keep_logs:
            print("logs: %s" % self.directory, flush=True)
        else:
            shutil.rmtree(self.directory, ignore_errors=True)

    def start(self, label, program, *arguments, wrapper=()):
        self.running.append(Program(self.directory, label, [*wrapper, str(self.programs / program), *arguments]))
        return self.running[-1]

    def start_console(self, *arguments, label="console"):
        address = "127.0.0.1:%d" % check.free_port(None)
        self.start(label, "rustqueue-console", "--brokers", self.broker_list, "--address", address, "--token-file", "console.token", *arguments)
        until("the Console serves", lambda: listens(address))
        return "http://" + address

    def wait_for_proxy(self):
        until("the proxy knows every Broker", lambda: answers(self.proxy) and request(self.proxy, "GET", "/v1/health")[1]["brokers"] == len(self.brokers))

    def command_line(self, *arguments):
        place = [] if "--brokers" in arguments or "--lookup" in arguments else ["--brokers", self.broker_list]
        return [str(self.programs / "rustqueuectl"), *place, *arguments]

    def ctl(self, *arguments, status=0, stdin=b""):
        """Runs rustqueuectl, with --brokers unless the arguments name the cluster. `status` None accepts any."""
        done = subprocess.run(self.command_line(*arguments), input=stdin, capture_output=True, env=self.environment, timeout=600)
        need(status is None or done.returncode == status, "%s: %d %r %r" % (" ".join(arguments), done.returncode, done.stdout[-400:], done.stderr[-400:]))
        return done

    def create(self, topic, *channels):
        for broker in self.brokers:
            broker.post("/topic/create?topic=" + topic)
            for channel in channels:
                broker.post("/channel/create?topic=%s&channel=%s" % (topic, channel))

    def declare(self, topic, settings):
        """Adds an entry to the topics file of all Brokers, and waits until it is in force."""
        with open(self.directory / "topics.toml", "a") as file:
            file.write('[[topics]]\nname = "%s"\n%s\n' % (topic, settings))
        until("the Brokers have " + topic, lambda: all((broker.topic(topic) or {}).get("channels") for broker in self.brokers))

    def publish(self, topic, count):
        """Spreads messages over the Brokers, and returns their bodies."""
        bodies = ["%s-%d" % (topic, i) for i in range(count)]
        for i, broker in enumerate(self.brokers):
            broker.publish(topic, bodies[i::len(self.brokers)])
        return bodies

    def keep_publishing(self, topic, per_second=50):
        """Through the proxy, until the stage ends. Returns the list of acknowledged bodies, which grows."""
        acknowledged = []

        def run():
            for i in range(600 * per_second):
                if self.ending.wait(1 / per_second):
                    return
                try:
                    if request(self.proxy, "POST", "/pub?topic=" + topic, b"%d" % i)[0] == 200:
                        acknowledged.append(b"%d" % i)
                except OSError:
                    pass
        threading.Thread(target=run, daemon=True).start()
        return acknowledged

    def consume(self, topic, channel, handle, **options):
        started = [Consumer(broker, topic, channel, handle, **options) for broker in self.brokers]
        self.consumers += started
        return started

    def depths(self, topic, channel):
        return [broker.topic(topic)["channels"][channel]["depth"] for broker in self.brokers]


def listens(address):
    try:
        request(address, "GET", "/ping")
        return True
    except OSError:
        return False


def healthy_traffic(stage):
    """Producers and consumers that keep up, with a few retries and delays. It must get no diagnosis."""
    stage.create("healthy", "billing", "shipping")
    retried = set()

    def retry_some(message_id, body):
        if body.endswith(b"00") and message_id not in retried:
            retried.add(message_id)
            return b"REQ %s 200\n" % message_id
        return finish(message_id, body)
    stage.consume("healthy", "billing", retry_some)
    consumers = stage.consume("healthy", "shipping", finish)
    stage.keep_publishing("healthy")
    until("messages flow", lambda: all(consumer.bodies for consumer in consumers))
    return consumers


# ---- incidents of Topics and Channels; each returns the (code, subject) of its diagnosis

def hung_consumer(stage, topic="hung", ready=200):
    """A consumer with room for everything that never answers. Its messages become dead letters after 15 timeouts of 3 s."""
    stage.create(topic, "billing")
    stage.publish(topic, 30)
    stage.consume(topic, "billing", hang, ready=ready, timeout_ms=3000)
    until("a timeout", lambda: stage.brokers[0].topic(topic)["channels"]["billing"]["timeout_count"] > 0)
    return "consumers_hung", topic + "/billing"


def hung_consumer_with_backlog(stage):
    return hung_consumer(stage, "hung-backlog", ready=5)


def silent_consumer(stage, topic="silent", ready=200):
    """A consumer that never answers, and whose first timeout is 15 minutes away."""
    stage.create(topic, "billing")
    stage.publish(topic, 30)
    stage.consume(topic, "billing", hang, ready=ready, timeout_ms=900000)
    return "consumers_hung", topic + "/billing"


def silent_consumer_with_backlog(stage):
    return silent_consumer(stage, "silent-backlog", ready=2)


def failing_handler(stage):
    """Every message is requeued for ten minutes."""
    stage.create("requeued", "billing")
    stage.publish("requeued", 30)
    stage.consume("requeued", "billing", lambda message_id, body: b"REQ %s 600000\n" % message_id)
    return "consumers_requeue", "requeued/billing"


def paused_topic(stage):
    stage.create("paused", "billing")
    stage.consume("paused", "billing", finish)
    for broker in stage.brokers:
        broker.post("/topic/pause?topic=paused")
    stage.publish("paused", 30)
    return "paused", "paused/billing"


def dead_letters(stage, topic="failing", count=30):
    """The Channel billing fails on every message until all are dead letters. The Channel shipping finishes them."""
    stage.create(topic, "billing", "shipping")
    consumers = stage.consume(topic, "billing", requeue) + stage.consume(topic, "shipping", finish)
    stage.publish(topic, count)
    until("all are dead letters", lambda: sum(stage.depths(topic, "billing") + stage.depths(topic, "shipping")) == 0)
    for consumer in consumers:
        consumer.stop()
    return "dead_letters", topic + "/billing"


def blocked_channel(stage, topic="blocked"):
    """One message is requeued for an hour, and the ack window behind it fills up."""
    broker = stage.brokers[0]
    stage.create(topic, "billing")
    stage.consume(topic, "billing", lambda message_id, body: b"REQ %s 3600000\n" % message_id if body == b"poison" else finish(message_id, body))
    broker.publish(topic, ["poison"] + ["fine"] * (ACK_WINDOW + 100))
    until("the Channel is blocked", lambda: broker.topic(topic)["channels"]["billing"].get("blocked_by_ack_window"))
    return "channel_blocked", topic + "/billing"


def misspelt_topic(stage):
    stage.publish("ordres", 30)
    return "no_channel", "ordres"


def paused_on_one_broker(stage):
    stage.create("half-paused", "billing")
    stage.consume("half-paused", "billing", finish)
    stage.brokers[0].post("/channel/pause?topic=half-paused&channel=billing")
    stage.publish("half-paused", 30)
    return "owners_differ", "half-paused/billing"


def ttl_on_one_broker(stage):
    stage.create("half-ttl", "billing")
    stage.brokers[0].post("/v1/topics/policy?topic=half-ttl&delivery_mode=TTL_DISCARD&message_ttl_seconds=3600")
    return "owners_differ", "half-ttl"


def growing_backlog(stage):
    """Consumers that finish five messages a second each, behind producers that publish fifty."""
    stage.create("growing", "billing")
    stage.publish("growing", 300)
    stage.consume("growing", "billing", lambda message_id, body: None if stage.ending.wait(0.2) else finish(message_id, body), ready=1)
    stage.keep_publishing("growing")
    return "backlog_growing", "growing/billing"


def abandoned_channel(stage):
    stage.create("abandoned", "billing")
    stage.keep_publishing("abandoned", per_second=10)
    return "no_consumer", "abandoned/billing"


CHANNEL_INCIDENTS = [dead_letters, blocked_channel, misspelt_topic, paused_on_one_broker, ttl_on_one_broker, growing_backlog, abandoned_channel,
                     silent_consumer, silent_consumer_with_backlog, failing_handler, paused_topic, hung_consumer, hung_consumer_with_backlog]


# ---- incidents of Brokers, which disturb the others: stage them last

class Skipped(Exception):
    """This machine cannot stage the incident."""


def restart_on_small_volume(stage, broker, config):
    """The Broker starts anew on a volume of 64 MiB, which only it sees."""
    volume = stage.directory / "volume"
    volume.mkdir()
    mounted = [*OWN_MOUNTS, "sh", "-c", 'mount -t tmpfs -o size=64m tmpfs "$0" && exec "$@"', str(volume)]
    if not shutil.which("unshare") or subprocess.run([*mounted, "true"], stderr=subprocess.DEVNULL).returncode != 0:
        raise Skipped("this machine does not permit user and mount namespaces")
    broker.program.kill()
    broker.config = check.merge(check.merge(broker.config, {"storage": {"data_path": "volume/data"}}), config)
    broker.start(mounted)
    broker.wait()


def filling_disk(stage):
    """The Topic blobs fills three quarters of a small volume with a few messages, and `tiny` has many."""
    broker = stage.brokers[0]
    restart_on_small_volume(stage, broker, {"storage": {"disk_high_watermark_percent": 85, "disk_low_watermark_percent": 75}, "queue": {"bootstrap_retention_seconds": 90}})
    until("it has its reserve of 16 MiB", lambda: request(broker.name, "GET", "/v1/stats")[1]["disk_available_bytes"] <= 48 << 20)
    stage.create("blobs", "resize")
    broker.publish("tiny", ["x"] * 1000)
    for _ in range(34):
        broker.post("/pub?topic=blobs", bytes(1 << 20))
    return "disk_filling", broker.name


def full_disk(stage):
    """It follows filling_disk."""
    broker = stage.brokers[0]
    until("it refuses publishes", lambda: request(broker.name, "POST", "/pub?topic=blobs", bytes(1 << 20))[0] == 429)
    return "disk_pressure", broker.name


def frozen_broker(stage):
    broker = stage.brokers[1]
    broker.post("/v1/drain", {"enabled": True, "freeze_deliveries": True})
    return "broker_frozen", broker.name


def killed_broker(stage):
    """The Broker that holds all waiting messages of stranded/billing dies."""
    broker = stage.brokers[2]
    stage.create("stranded", "billing")
    broker.publish("stranded", ["waiting"] * 4465)
    broker.program.kill()
    return "broker_unreachable", broker.name


def stale_fences(stage):
    """A Broker restarts with Console management enabled, and no Console sends it the fences."""
    broker = stage.brokers[0]
    broker.program.kill()
    broker.config = check.merge(broker.config, {"security": {"console_management_enabled": True, "console_token_file": "console.token"}})
    broker.start()
    broker.wait()
    return "broker_fences_stale", broker.name


BROKER_INCIDENTS = [frozen_broker, killed_broker, stale_fences]
