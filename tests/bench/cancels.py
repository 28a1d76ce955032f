"""The cases of cliffs.py that choose messages by their ids."""
import argparse, concurrent.futures, itertools, json, math, random, re, selectors, socket, statistics, time
from collections.abc import Iterator
from pathlib import Path

from tests.bench.rig import Figures, Goal, Rig, show
from tests.support.server import Server
from tests.support.waiting import need

CALLERS = 16
LETTERS = "?topic=t&channel=c"


def call(server: Server, targets: Iterator[str], body: bytes, seconds: float, callers: int = CALLERS) -> list[tuple[float, bytes]]:
    """Each caller sends one request at a time, until the targets or the time end. Returns each latency with its response."""
    done: list[tuple[float, bytes]] = []
    sent: dict[socket.socket, float] = {}
    end = time.monotonic() + seconds

    def send(connection: socket.socket) -> None:
        if time.monotonic() < end and (target := next(targets, None)):
            sent[connection] = time.monotonic()
            connection.sendall(b"POST %s HTTP/1.1\r\nHost: b\r\nContent-Length: %d\r\n\r\n%s" % (target.encode(), len(body), body))
        else:
            selector.unregister(connection)
            connection.close()
    with selectors.DefaultSelector() as selector:
        for _ in range(callers):
            connection = socket.create_connection(("127.0.0.1", server.http), 60)
            selector.register(connection, selectors.EVENT_READ, connection)
            send(connection)
        while selector.get_map():
            ready = selector.select(60)
            need(ready, "no response for a minute")
            for key, _ in ready:
                response = key.data.recv(65536)
                need(response.startswith(b"HTTP/1.1 200"), f"refused: {response!r}")
                while not response.endswith((b"\r\n\r\nOK", b"]}]}")):
                    response += key.data.recv(65536)
                done.append((time.monotonic() - sent[key.data], response))
                send(key.data)
    return done


def store_letters(server: Server, count: int) -> list[str]:
    ids: list[str] = []
    for left in range(count, 0, -10_000):
        stored = json.loads(server.post("/mpub?topic=t.c.DLQ&ids=true", (b"x" * 200 + b"\n") * min(left, 10_000))[1])
        ids += (f"{int(stored['first_id'], 16) + number:016x}" for number in range(stored["count"]))
    return ids


def redrive_all(server: Server) -> None:
    while json.loads(server.post("/v1/dead-letters/redrive" + LETTERS)[1])["remaining"]:
        pass


def cancel(args: argparse.Namespace) -> Iterator[Goal]:
    with Rig() as rig, concurrent.futures.ThreadPoolExecutor(1) as pool:
        server = rig.broker(args.server)
        server.create("t", "c")
        store_letters(server, math.ceil(300_000 * args.scale))
        with rig.gp3():
            began = time.monotonic()
            published = call(server, itertools.repeat("/pub?topic=t&defer=3600000"), b"x" * 200, 5 * args.scale)
            rates = {"publishes": len(published) / (time.monotonic() - began)}
            ids = re.findall(rb"(?i)message-id: (\w+)", b"".join(response for _, response in published))
            random.Random(1).shuffle(ids)
            targets = ("/topic/cancel?topic=t&id=" + each.decode() for each in ids)
            began = time.monotonic()
            cancelled = call(server, itertools.islice(targets, len(ids) * 3 // 4), b"", 60)
            rates["cancels"] = len(cancelled) / (time.monotonic() - began)
            redrive = pool.submit(redrive_all, server)
            first = list(itertools.islice(targets, 1))
            beside = call(server, itertools.chain(first, itertools.takewhile(lambda _: not redrive.done(), targets)), b"", 60, callers=1)
            redrive.result()
        need(all(b'"result":"cancelled"' in response for _, response in cancelled + beside), "a message was not cancelled")
    show("per second", rates)
    yield Goal(f"the rate of cancels by {CALLERS} callers, of that of their publishes", rates["cancels"] / rates["publishes"], 0.25,
               at_least=True, figures=rates)
    yield Goal(f"seconds of the slowest of {len(beside):,} cancels beside a redrive", max(latency for latency, _ in beside), 1)


def cost_of_cancels(program: Path, singles: int, in_batches: int) -> Figures:
    """Every second message is cancelled, so each one has a record of its own."""
    figures: Figures = {}
    with Rig() as rig:
        server = rig.broker(program)
        for topic, count, batch, callers in ("singles", singles, 1, CALLERS), ("batches", in_batches, 256, 4):
            server.create(topic, "c")
            ids: list[str] = []
            while len(ids) < count:
                stored = json.loads(server.post(f"/mpub?topic={topic}&ids=true", b"x\n" * 2 * min(count - len(ids), 5_000))[1])
                ids += (f"{int(stored['first_id'], 16) + number:016x}" for number in range(0, stored["count"], 2))
            random.Random(1).shuffle(ids)
            targets = [f"/topic/cancel?topic={topic}&id=" + ",".join(ids[first:first + batch]) for first in range(0, count, batch)]
            with rig.gp3() as measured:
                responses = call(server, iter(targets), b"", 1_800, callers)
            need(sum(response.count(b'"result":"cancelled"') for _, response in responses) == count, "a message was not cancelled")
            figures[f"seconds for {topic}"] = measured["seconds"]
        return figures | {"peak bytes": server.peak_bytes()}


def cancellations(args: argparse.Namespace) -> Iterator[Goal]:
    singles, in_batches = math.ceil(20_000 * args.scale), math.ceil(1_000_000 * args.scale)
    rounds = [[cost_of_cancels(program, singles, in_batches) for program in (args.server, args.baseline)] for _ in range(args.rounds)]
    ours, theirs = ({key: statistics.median(run[key] for run in runs) for key in runs[0]} for runs in zip(*rounds))
    show("rustqueued", ours)
    show("baseline", theirs)
    for key in "seconds for singles", "seconds for batches":
        yield Goal(f"{key}, of the baseline's", ours[key] / theirs[key], 1.1)
    yield Goal(f"bytes of peak memory above the baseline's, for each of {singles + in_batches:,} cancellations",
               (ours["peak bytes"] - theirs["peak bytes"]) / (singles + in_batches), 64)


def chosen(args: argparse.Namespace) -> Iterator[Goal]:
    count = 2 * math.ceil(5_000 * args.scale)
    with Rig() as rig:
        server = rig.broker(args.server)
        server.create("t", "c")
        store_letters(server, count)
        with rig.gp3() as of_all:
            redrive_all(server)
        ids = store_letters(server, count)[1::2]
        with rig.gp3() as of_chosen:
            for first in range(0, len(ids), 256):
                server.post("/v1/dead-letters/redrive-ids" + LETTERS + "&id=" + ",".join(ids[first:first + 256]))
        server.kill()
        server.start().wait_ready()
        need(json.loads(server.get("/v1/dead-letters" + LETTERS)[1])["depth"] == count // 2, "a redriven letter is listed again")
    show("seconds", {"all": of_all["seconds"], "chosen": of_chosen["seconds"]})
    yield Goal(f"a redrive of every second one of {count:,} letters, of the time for all", of_chosen["seconds"] / of_all["seconds"], 5)
