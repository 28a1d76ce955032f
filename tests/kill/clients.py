"""Producers and consumers in threads, which tell the ledger what they see until the Broker is gone."""
import random, threading, time

from tests.kill.ledger import CHANNELS, TOPICS
from tests.support.client import Nsq, batch

GONE = (OSError, EOFError)


def publish(port, ledger, stop, topic, name, seed, limit):
    """PUB, MPUB and DPUB with a few commands in flight; ends when the process is gone or `limit` messages went out."""
    draw, count, waiting = random.Random(seed), 0, []
    try:
        with Nsq(port) as c:
            while (count < limit and not stop.is_set()) or waiting:
                if count < limit and not stop.is_set() and len(waiting) < 6:
                    kind = draw.choice(("PUB", "PUB", "MPUB", "DPUB"))
                    bodies = []
                    for _ in range(draw.randint(1, 12) if kind == "MPUB" else 1):
                        fill = draw.choice((0, 0, 0, 20, 20, 200, 400, 900, 900, 900, 900, 6000))
                        bodies.append(("%s.%d " % (name, count)).encode() + b"x" * draw.randint(0, fill))
                        count += 1
                    ledger.attempt(topic, bodies)
                    if kind == "MPUB":
                        c.body("MPUB %s" % topic, batch(bodies))
                    elif kind == "DPUB":
                        c.body("DPUB %s %d" % (topic, draw.randint(1, 400)), bodies[0])
                    else:
                        c.body("PUB %s" % topic, bodies[0])
                    waiting.append(bodies)
                    time.sleep(draw.uniform(0, 0.006))      # so that publishing lasts until the kill
                    continue
                frame = c.frame(120)
                if ledger.stopping and frame[0] == 1 and frame[1].startswith(b"E_DRAINING "):
                    return                                  # refused by a Broker that was told to stop
                if frame != (0, b"OK"):
                    ledger.find("K1 %s: publish answered %s" % (topic, frame))
                    return
                ledger.acknowledge(topic, waiting.pop(0))
    except GONE:
        pass


def consume_one_by_one(port, ledger, stop, topic, channel):
    """RDY 1: the arrival of a message proves that the FIN before it is durable."""
    before = None
    try:
        with Nsq(port) as c:
            c.subscribe(topic, channel, 1)
            while not stop.is_set():
                m = c.message(0.2)
                if m is None:
                    continue
                ledger.deliver(topic, channel, m)
                if before:
                    ledger.finish(topic, channel, before)
                c.fin(m.id)
                before = m.id
    except GONE:
        pass
    except AssertionError as e:
        ledger.find("K3 %s/%s: %s" % (topic, channel, e))


def consume_many(port, ledger, stop, topic, channel, seed):
    """RDY 40: finishes most, requeues some, and leaves some without an answer."""
    draw = random.Random(seed)
    try:
        with Nsq(port) as c:
            c.identify(user_agent="test-worker")  # Without a name, a late FIN would make a dead letter.
            c.subscribe(topic, channel, 40)
            while not stop.is_set():
                m = c.message(0.2)
                if m is None:
                    continue
                ledger.deliver(topic, channel, m)
                chance = draw.random()
                if chance < 0.86:
                    c.fin(m.id)
                elif chance < 0.95:
                    c.req(m.id, draw.choice((0, 0, 50, 300)))
                elif chance < 0.97:
                    c.send(b"TOUCH %s\n" % m.id.encode())
                    c.fin(m.id)
    except GONE:
        pass
    except AssertionError as e:
        if "E_FIN_FAILED" not in str(e):
            ledger.find("K3 %s/%s: %s" % (topic, channel, e))


def traffic(port, ledger, number, draw, limit):
    stop, threads = threading.Event(), []

    def go(function, *args):
        threads.append(threading.Thread(target=function, args=args, daemon=True))
        threads[-1].start()
    for t in TOPICS:
        for p in range(2):
            go(publish, port, ledger, stop, t, "%s.%d.%d" % (t, number, p), draw.getrandbits(64), limit)
        go(consume_one_by_one, port, ledger, stop, t, CHANNELS[0])
        go(consume_many, port, ledger, stop, t, CHANNELS[1], draw.getrandbits(64))
    return stop, threads


def join(threads):
    for t in threads:
        t.join(180)
        if t.is_alive():
            raise AssertionError("a client did not end")


def drain(server, ledger):
    """Consumes until every acknowledged message was seen on every Channel and nothing is left."""
    stop, threads = threading.Event(), []
    for t in TOPICS:
        for c in CHANNELS:
            threads.append(threading.Thread(target=consume_one_by_one, args=(server.tcp, ledger, stop, t, c), daemon=True))
            threads[-1].start()
    end, empty = time.monotonic() + 600, None
    while True:
        left = sum(c["depth"] for t in server.stats().values() for c in t["channels"].values())
        empty = None if left else empty or time.monotonic()
        if empty and (not ledger.missing() or time.monotonic() - empty > 3):
            break
        if time.monotonic() > end:
            ledger.find("K1 not drained within 600 s: depth %d" % left)
            break
        time.sleep(0.1)
    stop.set()
    join(threads)
