"""What queue.unsynced_finishes gains a go-nsq consumer with ten messages in flight, and what a power failure then repeats."""
import math, time
from pathlib import Path

from tests.bench import run
from tests.bench.rig import Figures, Rig, serving
from tests.support.program import Program
from tests.support.server import Server
from tests.support.waiting import need

IN_FLIGHT, BODY_BYTES = 10, 100
SETTINGS = (0, 64, 256)  # The second is the default.


def fill(server: Server, count: int) -> None:
    server.create("t", "c")
    with server.connect() as producer:
        for first in range(0, count, 1000):
            producer.mpub("t", [(b"%d 0 " % number).ljust(BODY_BYTES, b"x") for number in range(first, min(first + 1000, count))])


def consuming(rig: Rig, server: Server) -> Program:
    consumer = rig.client("consumer", run.OUT / "life", "backlog", server.tcp_address, IN_FLIGHT, "c", "t")
    return consumer.wait_until("consumes", consumer.output)


def finished_by(consumer: Program) -> list[tuple[int, float]]:
    """Ends it, and returns the number and the time of each message."""
    consumer.stop()
    return [(int(number), float(moment)) for number, _, moment in map(str.split, consumer.output().splitlines())]


def rate(program: Path, unsynced: int | None, scale: float) -> Figures:
    """Without a setting, it measures nsqd."""
    count = math.ceil(300_000 * scale)
    with Rig() as rig:
        server = rig.nsqd(f"-mem-queue-size={count}") if unsynced is None else rig.broker(program, {"queue": {"unsynced_finishes": unsynced}})
        fill(server, count)
        with rig.gp3():
            consumer = consuming(rig, server)
            time.sleep(3 * scale)
            done = finished_by(consumer)
    return {"per second": (len(done) - 1) / (done[-1][1] - done[0][1])}


def repeats(program: Path, unsynced: int) -> Figures:
    """The volume fails first, so the consumer uses all its credit. The last write may survive, so the count varies."""
    count = 50_000
    with Rig(cache=True) as rig:
        server = rig.broker(program, {"queue": {"unsynced_finishes": unsynced}})
        fill(server, count)
        with rig.gp3():
            consumer = consuming(rig, server)
            rig.disk.tell("cut")
            time.sleep(1)
            server.process.kill()
        server.kill()
        numbers = [number for number, _ in finished_by(consumer)]
        need(len(numbers) < count, "the backlog was gone before the power failed")
        rig.disk.power_on()
        with serving(server.start()).connect() as rest:
            left = server.channel("t", "c")["depth"]
            rest.subscribe("t", "c", 2500)
            numbers += [int(body.split()[0]) for body in rest.take(left)]
    need(len(set(numbers)) == count, f"only {len(set(numbers))} of {count} messages came")
    need(len(numbers) - count <= IN_FLIGHT + unsynced, f"{len(numbers) - count} messages came again")
    return {"repeated": len(numbers) - count}
