"""What life.py, outage.py, cliffs.py and report.py share: servers with their defaults on the model of gp3, official clients, and goals."""
import argparse, contextlib, os, resource, subprocess, sys, tempfile, time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple, Self

from tests.bench import host, run
from tests.bench.cloud_volume import GP3
from tests.compat import build as clients
from tests.support.broker import Broker, Config
from tests.support.nsq_servers import Nsqd
from tests.support.program import Program
from tests.support.server import Server
from tests.support.workspace import Workspace
from tests.volume import device

MISSED = 3  # The exit status of a sound run that missed a goal.
Figures = dict[str, float]


class Goal(NamedTuple):
    what: str
    value: float
    limit: float
    at_least: bool = False
    figures: Figures | None = None  # what the value was derived from

    @property
    def met(self) -> bool:
        return self.value >= self.limit if self.at_least else self.value <= self.limit

    def __str__(self) -> str:
        return f"{'ok  ' if self.met else 'MISS'} {self.what}: {self.value:.3g} (goal: at {'least' if self.at_least else 'most'} {self.limit:g})"


def figures_of(goals: Iterable[Goal]) -> Figures:
    return {key: value for goal in goals for key, value in (goal.figures or {}).items()}


def show(name: str, figures: Mapping[str, float]) -> None:
    print(f"     {name}:", ", ".join(f"{key} {value:{',.0f' if value >= 100 else '.3g'}}" for key, value in figures.items()))


def program(path: str) -> Path:
    if not (os.path.isfile(path) and os.access(path, os.X_OK)):
        raise argparse.ArgumentTypeError(f"{path} is no program")
    return Path(path).absolute()


def parser_with(description: str | None) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", type=program, default=str(run.ROOT / "build/release/bin/rustqueued"),
                        help="the rustqueued to measure; with this option, scripts/bench builds none")
    parser.add_argument("--baseline", type=program, help="another rustqueued to compare it with")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    return parser


def enter(args: argparse.Namespace, build_more: Callable[[], None] = lambda: None) -> None:
    """Builds the tools while there is a network, and starts this program again in namespaces of its own."""
    if why := device.obstacle():
        sys.exit(f"Error: no loop device can be made: {why}")
    if not args.inside:
        device.build(run.OUT)
        run.go_install("life", ".")
        run.go_install("nsqd", "github.com/nsqio/nsq/apps/nsqd")
        clients.python_client()
        build_more()
        os.execvp("unshare", ["unshare", "--net", "--mount", sys.executable, "-u", *sys.orig_argv[1:], "--inside"])
    host.end_on_signals()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    device.run("ip", "link", "set", "lo", "up")


def sleep_until(moment: float) -> None:
    time.sleep(max(0, moment - time.monotonic()))


def serving(server: Server) -> Server:
    return server.wait_ready() if isinstance(server, Nsqd) else server.wait_healthy()


class Site:
    """Servers with their defaults, in a new directory of the machine's own disk."""

    def __init__(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="site-", dir=run.OUT)
        self.workspace = Workspace(run.OUT, Path(folder.name))
        self.workspace.enter_context(folder)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.workspace.close()

    def directory(self, name: str) -> Path:
        return self.workspace.folder / name

    def broker(self, path: Path, config: Config | None = None, **env: str) -> Broker:
        return self.workspace.broker(config, data=self.directory("data"), program=path, base={}, env=env).wait_healthy()

    def nsqd(self, *flags: str) -> Server:
        return serving(self.workspace.enter_context(Nsqd(run.OUT / "nsqd", self.directory("nsqd"), flags)))


class Rig(Site):
    """A new volume, which has no limits outside of gp3(). Logs stay in memory, so that the machine's own disk delays nobody."""

    def __init__(self, latency_us: float = GP3[2], cache: bool = False) -> None:
        """Only a volume with a write cache can lose power."""
        with contextlib.ExitStack() as undo:
            self.workspace = undo.enter_context(Workspace(run.OUT))
            folder = self.workspace.folder
            device.run("mount", "-t", "tmpfs", "tmpfs", folder)
            self.workspace.callback(device.run, "umount", "--lazy", folder)
            self.disk = self.workspace.enter_context(device.Device(run.OUT / "device", folder, 100 << 30, (*GP3[:2], latency_us), cache))
            (self.disk.block / "queue/read_ahead_kb").write_text("128")
            undo.pop_all()

    def directory(self, name: str) -> Path:
        """The Broker's data is at the root of the volume, as in a Pod."""
        place = self.disk.root if name == "data" else self.disk.root / name
        place.mkdir(exist_ok=True)
        (self.workspace.folder / name).symlink_to(place)
        return self.workspace.folder / name

    def client(self, name: str, *argv: object) -> Program:
        return self.workspace.enter_context(Program(self.workspace.folder, name, [*clients.MEMORY_LIMIT, *map(str, argv)]))

    def consumer(self, name: str, library: str, server: Server, channel: str, topics: Sequence[str],
                 reconnect_seconds: float = 60, nice: int = 0) -> Program:
        argv = ([run.OUT / "life", "consume", server.tcp_address, reconnect_seconds] if library == "go-nsq" else
                [*clients.python_client(), run.HERE / "life/consume.py", server.tcp_address])
        return self.client(name, "nice", "-n", nice, *argv, channel, *topics)

    def tool(self, name: str, *arguments: object) -> subprocess.Popen[str]:
        """Starts a program of this folder, and waits until it says that it is ready."""
        process = self.workspace.piped(run.OUT / name, *map(str, arguments), stdin=subprocess.PIPE)
        if not (process.stdout and process.stdout.readline()):
            sys.exit(f"Error: {name} ended with status {process.wait()}")
        return process

    def sync(self) -> None:
        device.run("sync", "--file-system", self.disk.root)

    @contextlib.contextmanager
    def gp3(self) -> Iterator[Figures]:
        """The limits apply within the block. Afterwards the figures hold its duration and what the device did."""
        self.sync()
        self.disk.tell("limit")
        used: Figures = {}
        before = self.counters()
        try:
            yield used
            used.update({key: value - before[key] for key, value in self.counters().items()})
        finally:
            self.disk.tell("free")

    def counters(self) -> Figures:
        stat = dict(zip(host.DISK, map(int, (self.disk.block / "stat").read_text().split())))
        return {"seconds": time.monotonic(), "reads": stat["reads"], "MB read": stat["sectors_read"] * 512e-6,
                "writes": stat["writes"], "MB written": stat["sectors_written"] * 512e-6}

    def remount(self) -> None:
        """As when a Pod is replaced, nothing of the volume stays in the page cache."""
        device.run("umount", self.disk.root)
        device.run("mount", self.disk.path, self.disk.root)

    def forget(self) -> None:
        """Empties the page cache of the files while a server has them open."""
        self.sync()
        for path in self.disk.root.rglob("*"):
            with contextlib.suppress(IsADirectoryError, FileNotFoundError), path.open() as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
