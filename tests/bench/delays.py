"""How many delayed or requeued messages one Channel holds with the default limits, and what each of them costs."""
import contextlib, math, random
from collections.abc import Iterator
from pathlib import Path

from tests.bench import cliffs, host
from tests.bench.rig import Figures, Rig
from tests.gaps.traffic import BODY, Consumer
from tests.support import clock
from tests.support.broker import Broker
from tests.support.client import OK, sized
from tests.support.waiting import need

# What each kind offers: a number that fits, and one that exceeds its limit.
OFFERS = {"alone": (200_000, 12_000_000), "mixed": (200_000, 3_000_000), "retries": (200_000, 1_000_000)}
FIRST_DUE_SECONDS, SPREAD_SECONDS = 86400, 6 * 86400
PRODUCERS, ROUND = 4, 1000
SAMPLE = 100_000  # So many deliveries include several checkpoints.


@contextlib.contextmanager
def costs(rig: Rig, server: Broker) -> Iterator[Figures]:
    def so_far() -> Figures:
        rig.sync()
        return {"us": host.cpu_us(server.process.pid), "bytes": rig.counters()["MB written"] * 1e6}
    used: Figures = {}
    before = so_far()
    yield used
    used.update({key: value - before[key] for key, value in so_far().items()})


def remind(server: Broker, offered: int, mixed: bool) -> int:
    """Publishes delayed messages until one is refused, and returns how many were accepted. A consumer finishes the ordinary ones."""
    draws, consumer, sent, accepted = random.Random(1), Consumer(server, 2 * offered), 0, 0

    def commands(number: int) -> bytes:
        delayed = b"DPUB t %d\n" % (1000 * (FIRST_DUE_SECONDS + draws.random() * SPREAD_SECONDS)) + sized(BODY.pack(number))
        return delayed + b"PUB t\n" + sized(BODY.pack(offered + number)) if mixed else delayed
    with contextlib.ExitStack() as stack:
        producers = [stack.enter_context(server.connect()) for _ in range(PRODUCERS)]
        while accepted == sent < offered:
            numbers = range(sent + 1, min(sent + ROUND, offered) + 1)
            shares = {producer: numbers[place::PRODUCERS] for place, producer in enumerate(producers)}
            for producer, share in shares.items():
                producer.send(b"NOP\n" + b"".join(map(commands, share)))
            for producer, share in shares.items():
                for _ in share:
                    if (answer := producer.frame()) == OK:
                        accepted += 1
                    else:
                        need(answer and b"too many delayed messages" in answer[1], f"DPUB: {answer}")
                    if mixed:
                        producer.expect_ok("PUB")
            sent = numbers[-1]
            consumer.stream.sendall(b"NOP\n")
            consumer.take_until(sent - ROUND if mixed else 0)
    consumer.take_until(sent if mixed else 0)
    consumer.close()
    return accepted


def requeue(server: Broker, offered: int) -> int:
    """Publishes a backlog, and requeues it for an hour until the Channel pauses. Returns how many were requeued."""
    with server.connect() as producer:
        for first in range(1, offered + 1, ROUND):
            producer.mpub("t", [BODY.pack(number) for number in range(first, min(first + ROUND, offered + 1))])
    consumer = Consumer(server, offered, requeue_every=1)
    consumer.take_until_paused()
    consumer.close()
    return int(consumer.count)


def measure(program: Path, kind: str, offered: int) -> Figures:
    with Rig() as rig:
        topics = rig.workspace.file("topics.toml", '[[topics]]\nname = "t"\nmax_defer_seconds = "30d"\n')
        server = rig.broker(program, {"queue": {"topics_file": topics}, **cliffs.NO_MAINTENANCE})
        server.create("t", "c")
        with costs(rig, server) as stored:
            held = requeue(server, offered) if kind == "retries" else remind(server, offered, kind == "mixed")
        need(held < offered or offered < max(OFFERS[kind]), f"all {offered} messages fit, so the offer does not show the capacity")
        peak = server.peak_bytes()
        server.kill()

        # The due times are random, so a fifth more than the sample come due on average.
        sample = min(SAMPLE, held // 2)
        server.env |= clock.ahead_by(FIRST_DUE_SECONDS + math.ceil(SPREAD_SECONDS * 1.2 * sample / held), rig.workspace.folder)
        start = cliffs.cold_start(rig, server, "start after SIGKILL")
        with costs(rig, server) as delivered:
            consumer = Consumer(server, 2 * offered)
            consumer.take_until(sample)
            consumer.stream.sendall(b"RDY 0\n")
            consumer.close()
        left, unfinished = server.channel("t", "c")["depth"], (offered if kind == "retries" else held) - consumer.count
        need(left == unfinished, f"{unfinished} messages are unfinished, but the Channel has {left}")
        return {"offered": offered, "held": held, "start s": start["seconds"], "peak MiB": max(peak, server.peak_bytes()) / 2**20,
                **{f"store {key}": value / held for key, value in stored.items()},
                **{f"deliver {key}": value / consumer.count for key, value in delivered.items()}}
