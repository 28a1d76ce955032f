"""The servers of peers.py: what each one's acknowledgement of a publish promises, and how it is started on loopback with a fresh directory."""
import contextlib, dataclasses, json, os, pathlib, shutil, socket, subprocess, sys, time
from collections.abc import Callable, Iterator

from tests.bench import run
from tests.support.broker import BASE_CONFIG, Config, merge, toml
from tests.support.ports import free_port, release

SYNCED, WRITTEN, MEMORY = "synced", "written", "in memory"


class Place:
    """A directory, a port, and the processes that use them; the last one started is the server."""

    def __init__(self, directory: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.directory, self.stack = directory, stack
        self.port = self.another_port()

    def another_port(self) -> int:
        port: int = free_port()
        self.stack.callback(release, port)
        return port

    def file(self, name: str, text: str) -> pathlib.Path:
        (self.directory / name).write_text(text)
        return self.directory / name

    def start(self, *argv: object, **env: object) -> None:
        with open(self.directory / "output", "ab") as log:
            self.process = subprocess.Popen(list(map(str, argv)), cwd=self.directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env={**os.environ, **{key: str(value) for key, value in env.items()}})
        self.stack.callback(self.process.wait)
        self.stack.callback(self.process.kill)

    def wait_for(self, port: int) -> None:
        end = time.monotonic() + 120
        while self.process.poll() is None and time.monotonic() < end:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)):
                return
            time.sleep(0.05)
        sys.exit(f"Error: {self.process.args!r} does not start: {(self.directory / 'output').read_text(errors='replace')[-1000:]}")


Start = Callable[[Place], None]


@dataclasses.dataclass(frozen=True)
class Peer:
    name: str
    title: str
    promise: str
    protocol: str
    start: Start
    kind: str = ""

    @contextlib.contextmanager
    def running(self, directory: pathlib.Path) -> Iterator[Place]:
        with contextlib.ExitStack() as stack:
            place = Place(directory, stack)
            self.start(place)
            place.wait_for(place.port)
            yield place


def rustqueued(program: str, mode: str, base: Config = BASE_CONFIG) -> Start:
    def start(at: Place) -> None:
        config = merge(base, {
            "queue": {"publish_ack_mode": mode}, "storage": {"data_path": str(at.directory / "data")},
            "network": {"tcp_address": f"127.0.0.1:{at.port}", "http_address": f"127.0.0.1:{at.another_port()}"}})
        at.start(os.path.abspath(program), "--config", at.file("rustqueued.toml", toml(config)))
    return start


def version(package: str) -> str:
    """Of a server from conda-forge, which scripts/bench has put on PATH."""
    prefix = pathlib.Path(shutil.which(package) or sys.exit(f"Error: {package} is not on PATH; scripts/bench installs it")).parents[1]
    return str(json.loads(next(prefix.glob(f"conda-meta/{package}-*.json")).read_text())["version"])


def nsqd(*flags: str) -> Start:
    return lambda at: at.start(run.OUT / "nsqd", f"-tcp-address=127.0.0.1:{at.port}", f"-http-address=127.0.0.1:{at.another_port()}", *flags)


def nats(setting: str) -> Start:
    return lambda at: at.start(run.OUT / "nats-server", "-c", at.file("nats.conf", f'listen: 127.0.0.1:{at.port}\njetstream {{\nstore_dir: "data"\n{setting}\n}}\n'))


def redis(fsync: str) -> Start:
    return lambda at: at.start("redis-server", "--bind", "127.0.0.1", "--port", at.port, "--save", "", "--appendonly", "yes", "--appendfsync", fsync,
                               "--auto-aof-rewrite-percentage", 0)


def beanstalkd(*flags: str) -> Start:
    return lambda at: at.start("beanstalkd", "-l", "127.0.0.1", "-p", at.port, "-b", at.directory, *flags)


def rabbitmq(at: Place) -> None:
    names = at.another_port()
    at.start("epmd", "-address", "127.0.0.1", "-port", names)       # one that Erlang starts by itself stays for ever
    at.wait_for(names)
    at.start("rabbitmq-server", HOME=at.directory, ERL_EPMD_PORT=names, RABBITMQ_NODENAME="bench@localhost", RABBITMQ_DIST_PORT=at.another_port(),
             RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-kernel inet_dist_use_interface {127,0,0,1}",
             RABBITMQ_CONFIG_FILE=at.file("rabbitmq.conf", f"listeners.tcp.1 = 127.0.0.1:{at.port}\n"),
             RABBITMQ_ENABLED_PLUGINS_FILE=at.file("plugins", "[]."), RABBITMQ_MNESIA_BASE=at.directory, RABBITMQ_LOG_BASE=at.directory,
             RUNNING_UNDER_SYSTEMD="true")                          # then the script becomes the server


def peers(server: str, baseline: str | None) -> list[Peer]:
    return [
        Peer("rustqueued", "rustqueued", SYNCED, "nsq", rustqueued(server, "durable")),
        *([Peer("baseline", "rustqueued, baseline", SYNCED, "nsq", rustqueued(baseline, "durable"))] if baseline else []),
        Peer("nats-always", "NATS JetStream, `sync_interval: always`", SYNCED, "nats", nats("sync_interval: always")),
        Peer("rabbitmq-quorum", "RabbitMQ, quorum queue", SYNCED, "amqp", rabbitmq, "quorum"),
        Peer("rabbitmq-classic", "RabbitMQ, classic queue, persistent", SYNCED + ", or consumed", "amqp", rabbitmq, "classic"),
        Peer("redis-always", "Redis Streams, `appendfsync always`", SYNCED, "redis", redis("always")),
        Peer("beanstalkd-always", "beanstalkd, `-f 0`", SYNCED, "beanstalk", beanstalkd("-f", "0")),
        Peer("nsqd-sync", "nsqd, on disk, `-sync-every 1`", "being synced", "nsq", nsqd("-mem-queue-size=0", "-sync-every=1")),
        Peer("rustqueued-relaxed", "rustqueued, `nsq_relaxed`", WRITTEN, "nsq", rustqueued(server, "nsq_relaxed")),
        Peer("nats", "NATS JetStream", WRITTEN, "nats", nats("")),
        Peer("redis", "Redis Streams, `appendfsync everysec`", WRITTEN, "redis", redis("everysec")),
        Peer("beanstalkd", "beanstalkd, `-F`", WRITTEN, "beanstalk", beanstalkd("-F")),
        Peer("rabbitmq-transient", "RabbitMQ, classic queue, transient", MEMORY, "amqp", rabbitmq, "transient"),
        Peer("nsqd", "nsqd", MEMORY, "nsq", nsqd()),
    ]
