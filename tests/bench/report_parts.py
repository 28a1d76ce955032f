"""What report.py measures. Each part starts its own servers, and returns its figures and its goals."""
import argparse, contextlib, dataclasses, math
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from tests.bench import cliffs, cloud_volume, delays, finishes, host, life, outage, peer_servers, peers, pull, run, transports
from tests.bench.rig import Figures, Goal, Rig, Site, figures_of
from tests.support.server import Server
from tests.support.waiting import need

Outcome = tuple[Figures, list[Goal]]


class Sizes(NamedTuple):
    scale: float
    rounds: int
    peer_seconds: float
    volume_seconds: float
    life_seconds: float
    life_topics: int
    life_rate: int
    outage_seconds: float


FULL, SHORT = Sizes(1, 3, 1.5, 15, 600, 1000, 1000, 120), Sizes(0.01, 1, 0.2, 0.3, 6, 20, 200, 4)
SERVERS = ("rustqueued", "nsqd")
PEERS = {"rustqueued": "RustQueue", "nats-always": "NATS JetStream", "rabbitmq-quorum": "RabbitMQ", "redis-always": "Redis Streams",
         "beanstalkd-always": "beanstalkd", "nsqd": "nsqd"}
# A work of run.py, its disk, and the share of its messages that takes a second or two. None repeats a work of peers.py.
WORKS = (("pub-1", "gp3", 0.25), ("pub-16", "local", 0.5), ("pub-64", "local", 0.5), ("pub-64", "gp3", 0.4), ("mpub-1k", "local", 1))
# Topics x Channels, messages per second, and the server.
VOLUMES = (*((shape, rate, name) for shape, rate in (("1x1", 10_000), ("500x2", 2000), ("500x2", 10_000), ("50x3", 2000))
             for name in ("rustqueued", "redis-always")), ("50x3", 2000, "level1"))
CLIFFS = ("consumers", "collect", "drain", "crash", "stop", "due", "deflate", "reconnect", "large", "cancel")
OUTAGES = {"rustqueued": "RustQueue", "letters": "RustQueue with dead letters", "nsqd": "`nsqd`"}


def servers(program: Path) -> dict[str, peer_servers.Peer]:
    known = {peer.name: peer for peer in peer_servers.peers(str(program), None)}
    return known | {name: dataclasses.replace(known["rustqueued"], start=peer_servers.rustqueued(str(program), "durable", config))
                    for name, config in (("rustqueued", {}), ("level1", {"storage": {"feature_level": 1}}))}


def build(program: Path) -> None:
    peers.build([servers(program)[name] for name in PEERS])
    cliffs.build_programs()
    outage.build_programs()
    pull.build_programs()


def load(server: Server, arguments: list[str | int], scale: float) -> Figures:
    figures = run.qload(arguments, server, scale)
    need("error" not in figures and figures.get("missing", 0) <= 0, f"qload failed: {figures}")
    del figures["mode"]
    return figures


def life_of(program: Path, sizes: Sizes, name: str) -> Outcome:
    args = life.arguments([f"--server={program}", f"--seconds={sizes.life_seconds}", f"--topics={sizes.life_topics}",
                           f"--rate={sizes.life_rate}", "--timeline", *(["--without-pynsq"] if sizes == SHORT else [])])
    figures = life.measure(args, name)
    return figures, life.goals_of(figures) if name == "rustqueued" else []


def outage_of(program: Path, sizes: Sizes, name: str) -> Outcome:
    return outage.measure(outage.arguments([f"--server={program}", f"--seconds={sizes.outage_seconds}"]), name), []


def outcome_of(goals: list[Goal]) -> Outcome:
    return figures_of(goals), goals


def cliff(program: Path, sizes: Sizes, case: str) -> Outcome:
    args = cliffs.arguments([f"--server={program}", f"--scale={sizes.scale}", f"--rounds={sizes.rounds}"])
    return outcome_of(list(cliffs.CASES[case](args)))


def pulling(program: Path, sizes: Sizes, case: str) -> Outcome:
    return outcome_of(list(pull.CASES[case](argparse.Namespace(server=program, scale=sizes.scale, rounds=sizes.rounds))))


def throughput(program: Path, name: str, work_name: str, disk: str, scale: float) -> Outcome:
    work = next(work for work in run.WORK if work.name == work_name)
    with Rig() if disk == "gp3" else Site() as site:
        server = site.nsqd() if name == "nsqd" else site.broker(program)
        with site.gp3() if isinstance(site, Rig) else contextlib.nullcontext():
            return load(server, work.load, scale), []


def peer(server: peer_servers.Peer, seconds: float) -> Outcome:
    with Site() as site, server.running(site.workspace.folder) as at:
        return peers.measure(server, at, seconds), []


def volume(server: peer_servers.Peer, shape: str, rate: int, seconds: float) -> Outcome:
    with Site() as site:
        figures = cloud_volume.measure(argparse.Namespace(seconds=seconds, rdy=200), site.workspace.folder, server, shape, rate)
    need(figures, "open_load failed")
    return {key: math.inf if value > 1e99 else value for key, value in figures.items()}, []


def memory(program: Path, scale: float) -> Outcome:
    with Site() as site:
        server = site.broker(program)
        server.create("bench", "c")
        figures, stored = {"empty MiB": host.memory_bytes(server.process.pid, "VmRSS") / 2**20}, 0
        for step, count in ("small", 3_200_000), ("large", 6_400_000):
            filled = load(server, run.mpub(8, 200, 100, count), scale)
            stored += int(filled["messages"])
            figures |= {step: stored, f"{step} MiB": filled["rss_kb"] / 1024}
        load(server, ["sub", "--channel", "c", "--conns", "4", "--rdy", "256", "--count", stored], 1)
        return figures | {"peak MiB": server.peak_bytes() / 2**20}, []


def transport_costs(program: Path, scale: float) -> Outcome:
    with Site() as site:
        keys, figures = site.directory("certificates"), {}
        run.run([run.ROOT / "scripts/dev-certs", keys])
        server = site.broker(program, {"security.tls": {"certificate_file": f"{keys}/node-1.pem", "private_key_file": f"{keys}/node-1.key"}})
        server.create("bench", "c")
        transports.load(server, "plain", "mpub", transports.WARM_UP)
        for transport in transports.TRANSPORTS:
            for work, thousands in ("pub", 8), ("mpub", 32):
                count, before = 1024 * math.ceil(thousands * scale), host.cpu_us(server.process.pid)
                transports.load(server, transport, work, count)
                figures[f"{transport} {work}"] = (host.cpu_us(server.process.pid) - before) / count
        return figures, []


def without_goals(measure: Callable[..., Figures], *arguments: object) -> Callable[[], Outcome]:
    return lambda: (measure(*arguments), [])


def parts(program: Path, sizes: Sizes) -> dict[str, Callable[[], Outcome]]:
    """In the order of the run. Servers take turns as A B, B A, so that a drift of the machine favours none."""
    known = servers(program)
    plan = {f"life-{name}": partial(life_of, program, sizes, name) for name in SERVERS}
    plan |= {f"outage-{name}": partial(outage_of, program, sizes, name) for name in OUTAGES}
    plan |= {f"cliffs-{case}": partial(cliff, program, sizes, case) for case in CLIFFS}
    plan |= {f"pull-{case}": partial(pulling, program, sizes, case) for case in pull.CASES}
    plan |= {f"delays-{kind}-{offered}": without_goals(delays.measure, program, kind, math.ceil(offered * sizes.scale))
             for kind, offers in delays.OFFERS.items() for offered in offers}
    plan |= {f"finishes-crash-{unsynced}": without_goals(finishes.repeats, program, unsynced) for unsynced in finishes.SETTINGS}
    for number in range(1, sizes.rounds + 1):
        turn = 1 if number % 2 else -1
        plan |= {f"throughput-{work}-{disk}-{name}.{number}": partial(throughput, program, name, work, disk, share * sizes.scale)
                 for work, disk, share in WORKS for name in SERVERS[::turn]}
        plan |= {f"peers-{name}.{number}": partial(peer, known[name], sizes.peer_seconds) for name in list(PEERS)[::turn]}
        plan |= {f"finishes-rate-{name}.{number}": without_goals(finishes.rate, program, unsynced, sizes.scale)
                 for name, unsynced in [*((str(each), each) for each in finishes.SETTINGS), ("nsqd", None)][::turn]}
    plan |= {f"volume-{shape}-{rate}-{name}": partial(volume, known[name], shape, rate, sizes.volume_seconds) for shape, rate, name in VOLUMES}
    return {**plan, "memory": partial(memory, program, sizes.scale), "transports": partial(transport_costs, program, sizes.scale)}
