"""Workers finish a backlog of jobs of 1 KiB on one Broker with a local disk, singly or in batches, directly or through a proxy,
which may have TLS on both hops."""
import contextlib, json, os, resource, shutil, signal, subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from tests.bench import host, run
from tests.bench.rig import Figures, Site
from tests.oncall.authority import Authority
from tests.pull.attributes import Sent, publish_batch
from tests.support.cluster import Cluster
from tests.support.server import Server
from tests.support.waiting import need
from tests.support.workspace import Workspace

RATE, CPU = "per second", "server µs"
FIRST_NUMBER, JOB = 10_000_000, '{"number":%d,"text":"' + "x" * 995 + '"}'  # pull_load_backlog.hpp expects exactly these
KEYED_TOPIC = '[[topics]]\nname = "t"\nhome = 1\nchannels = [{ name = "c", max_running_per_key = 1 }]\n'


class Load(NamedTuple):
    proxied: bool
    batch: int  # 0 for receives without `max`
    workers: int
    jobs: int  # enough for a few seconds
    https: bool = False
    keys: int = 0  # The jobs have so many keys in turn, and each key runs one job at a time.


LOADS = {"single-broker": Load(False, 0, 64, 60_000), "single-proxy": Load(True, 0, 64, 40_000),
         "batch-broker": Load(False, 100, 16, 300_000), "batch-proxy": Load(True, 100, 16, 300_000),
         "batch-https": Load(True, 100, 16, 300_000, https=True)}


@contextlib.contextmanager
def one_broker(server: Path, topics: str = "") -> Iterator[Cluster]:
    """`topics` is the text of its topics file."""
    with Site() as site:
        cluster = Cluster(site.workspace.enter_context(Workspace(server.parent)), brokers=0)
        declared = {"topics_file": site.workspace.file("topics.toml", topics)} if topics else {}
        cluster.brokers = [site.broker(server, {"queue": {"http_consumers": True, **declared}})]
        cluster.broker_list = cluster.brokers[0].address
        cluster.create("t", "c")
        yield cluster


def add_https(cluster: Cluster) -> Server:
    ca = Authority(cluster.workspace)
    certificate, key = ca.issue("node")
    cluster.brokers[0].restart({"security.tls": {"certificate_file": certificate, "private_key_file": key}})
    cluster.add_discovery().wait_healthy()
    return cluster.add_https_proxy(certificate, key, ca.file)


def fill(broker: Server, jobs: int, keys: int = 0) -> None:
    numbers = range(FIRST_NUMBER, FIRST_NUMBER + jobs)
    for first in range(0, jobs, 1000):
        part = numbers[first:first + 1000]
        if keys:
            publish_batch(broker, [Sent((JOB % number).encode(), f"customer-{number % keys}") for number in part], "t")
        else:
            broker.publish("t", (JOB % number for number in part))
    os.sync()


@contextlib.contextmanager
def profiled(servers: Sequence[Server], output: Path) -> Iterator[None]:
    if not shutil.which("perf"):
        raise SystemExit("Error: --perf needs perf, which Debian has in linux-perf")
    pids = ",".join(str(server.process.pid) for server in servers)
    with subprocess.Popen(["perf", "record", "--quiet", "--output", output, "--pid", pids]) as perf:
        try:
            yield
        finally:
            perf.send_signal(signal.SIGINT)


def children_cpu_us() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return 1e6 * (usage.ru_utime + usage.ru_stime)


def drain(servers: dict[str, Server], load: Load, jobs: int) -> Figures:
    """The workers talk to the last server. CPU time is for each job."""
    def cpu_us() -> Figures:
        return {**{f"{name} µs": host.cpu_us(server.process.pid) for name, server in servers.items()}, "client µs": children_cpu_us()}
    argv = [run.OUT / "pull_load", "drain-https" if load.https else "drain", [*servers.values()][-1].http, load.workers, jobs, load.batch]
    before = cpu_us()
    result = json.loads(subprocess.check_output(list(map(str, argv))))
    used = {name: (after - before[name]) / jobs for name, after in cpu_us().items()}
    return {RATE: jobs / result["seconds"], CPU: sum(used[f"{name} µs"] for name in servers), **used,
            "jobs in a receive": jobs / result["receives"]}


def measure(server: Path, load: Load, scale: float, perf: Path | None = None) -> Figures:
    jobs = round(load.jobs * scale)
    with one_broker(server, KEYED_TOPIC if load.keys else "") as cluster:
        broker = cluster.brokers[0]
        servers: dict[str, Server] = {"Broker": broker}
        if load.proxied:
            servers["proxy"] = add_https(cluster) if load.https else cluster.complete().proxy
        fill(broker, jobs, load.keys)
        with profiled([*servers.values()], perf) if perf else contextlib.nullcontext():
            figures = drain(servers, load, jobs)
        need(broker.channel("t", "c")["depth"] == 0, "the Broker still has jobs whose finish it has confirmed")
    return figures
