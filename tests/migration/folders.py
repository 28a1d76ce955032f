#!/usr/bin/env python3
"""Imports directories that the real nsqd wrote. Each Channel must get exactly what nsqd delivers from a copy of the directory.

    folders.py --server build/dev/bin/rustqueued [--only NAME...]

One line per check, and a last line `N passed, N failed`.
"""
import argparse, contextlib, json, os, pathlib, re, shutil, struct, subprocess, sys, tempfile

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("compat", "fixtures")]
import build, check
from nsqd import Nsqd
from programs import need, until

END = b"the end"
ON_DISK, SMALL_FILES = ("-mem-queue-size=0",), ("-max-bytes-per-file=4096",)


class Place:
    def __init__(self, server, folder, stack):
        self.server, self.folder, self.stack = server, folder, stack
        self.data = folder / "nsq"

    def nsqd(self, *flags, data=None):
        nsqd = Nsqd(build.nsq_programs()["nsqd"], str(data or self.data), flags)
        self.stack.callback(nsqd.kill)
        return nsqd

    def in_its_place(self, *flags):
        """The Broker under nsqd's name."""
        broker = Nsqd(os.path.join(os.path.dirname(self.server), "rustqueue-nsqd"), str(self.data), flags)
        self.stack.callback(broker.kill)
        until("it listens or ends", lambda: "HTTP: listening on" in broker.output() or broker.process.poll() is not None)
        return broker

    def broker(self):
        config = {"storage": {"nsqd_data_path": str(self.data)}, "queue": {"max_delivery_attempts": 0}}
        broker = check.Server(self.server + " --config {config}", self.folder / "imported", 1, 3, config)
        self.stack.callback(broker.kill)
        return broker

    def files(self):
        return {path.name: (path.read_bytes(), path.stat().st_mtime_ns) for path in self.data.iterdir() if path.is_file()}

    def of_a_copy(self):
        shutil.copytree(self.data, self.folder / "copy")
        # nsqd delivers nothing from a queue without metadata, but such a leftover can make it lose what it writes there next.
        for path in list((self.folder / "copy").glob("*.diskqueue.[0-9]*.dat")):
            if not path.with_name(path.name.rsplit(".", 2)[0] + ".meta.dat").exists():
                path.unlink()
        return backlogs(self.nsqd(*ON_DISK, data=self.folder / "copy").wait_ready())


def post(server, target, body=b""):
    status, answer = server.request("POST", target, body)
    need(status == 200, "%s: %d %s" % (target, status, answer))


def topics_of(server):
    return json.loads(server.get("/stats?format=json")[1])["topics"] or []


def backlogs(server):
    """Queue -> (paused, [(body, timestamp, attempts)]). A last publish marks the end, since both servers then deliver in order."""
    found = {}
    for topic in topics_of(server):
        name = topic["topic_name"]
        channels = {channel["channel_name"]: channel["paused"] for channel in topic["channels"] or []} or {"first": False}
        found[name] = (topic["paused"], [])
        for channel in channels:
            post(server, "/channel/create?topic=%s&channel=%s" % (name, channel))
            post(server, "/channel/unpause?topic=%s&channel=%s" % (name, channel))
        post(server, "/topic/unpause?topic=" + name)
        post(server, "/pub?topic=" + name, END)
        for channel, paused in channels.items():
            found[name + ":" + channel] = (paused, until_the_end(server, name, channel))
    return found


def until_the_end(server, topic, channel):
    got, finished = [], set()
    with check.Nsq(server.tcp) as client:
        client.body("IDENTIFY", b'{"output_buffer_timeout":25}')
        client.expect_ok("IDENTIFY")
        client.subscribe(topic, channel, 2500)
        while True:
            message = client.message()
            need(message, "%s:%s stops after %d messages" % (topic, channel, len(got)))
            if message[0] not in finished:      # nsqd refuses a second FIN if two copies of a message were in flight.
                client.fin(message[0])
            finished.add(message[0])
            if message[3] == END:
                return got
            got.append((message[3], message[1], message[2]))


def compare(wanted, got):
    """nsqd may deliver a message twice after a kill. The Broker delivers it once, with the higher attempts."""
    need(sorted(got) == sorted(wanted), "the queues are %s, not %s" % (sorted(got), sorted(wanted)))
    for queue, (paused, messages) in wanted.items():
        once = sorted({message[:2]: message for message in sorted(messages)}.values())
        need(got[queue][0] == paused, "%s: paused is %s" % (queue, got[queue][0]))
        need(sorted(got[queue][1]) == once, "%s: %d messages instead of %d, differing in %s" % (
            queue, len(got[queue][1]), len(once), sorted(set(got[queue][1]) ^ set(once))[:3]))


def publish(server, topic, first, count):
    with check.Nsq(server.tcp) as client:
        for start in range(first, first + count, 100):
            client.mpub(topic, [b"%d\n\0\xff" % n + b"." * (n % 50) for n in range(start, min(start + 100, first + count))])


def traffic(nsqd, count, stack):
    """Leaves finished, in-flight, requeued and deferred messages, pauses, a Topic without a Channel, and ephemeral names."""
    for topic, channels in (("orders.eu", ("fast", "slow", "held", "done")), ("paused", ("c",)), ("idle", ("c",))):
        post(nsqd, "/topic/create?topic=" + topic)
        for channel in channels:
            post(nsqd, "/channel/create?topic=%s&channel=%s" % (topic, channel))
    post(nsqd, "/channel/pause?topic=orders.eu&channel=held")
    publish(nsqd, "paused", 0, 200)
    post(nsqd, "/topic/pause?topic=paused")
    for topic, first, messages in (("paused", 200, 300), ("lonely.diskqueue.meta", 0, 300), ("brief#ephemeral", 0, 10), ("orders.eu", 0, count)):
        publish(nsqd, topic, first, messages)
    for channel, taken in (("fast", count // 2), ("slow", count // 10)):
        client = stack.enter_context(check.Nsq(nsqd.tcp))
        client.subscribe("orders.eu", channel, 2500)
        for n in range(taken):
            message_id = client.message()[0]
            if n % 7 == 0:
                client.req(message_id, 600_000 if n % 2 else 0)
            else:
                client.fin(message_id)
    for n in range(20):
        post(nsqd, "/pub?topic=orders.eu&defer=600000", b"deferred %d" % n)
    post(nsqd, "/channel/empty?topic=orders.eu&channel=done")


def written(place, flags, count, killed=False):
    nsqd = place.nsqd(*flags).wait_ready()
    traffic(nsqd, count, place.stack)
    if killed:
        nsqd.kill()
    else:
        need(nsqd.terminate() == 0, nsqd.tail())


def same_as_nsqd(flags, count, killed=False):
    def run(place):
        written(place, flags, count, killed)
        before, wanted = place.files(), place.of_a_copy()
        broker = place.in_its_place(*flags).wait_ready()
        compare(wanted, backlogs(broker))
        need(place.files() == before, "nsqd's files have changed")
        need(killed or "nsqd_file_damaged" not in broker.output(), broker.output())
        sizes = [len(wanted["orders.eu:" + channel][1]) for channel in ("fast", "slow", "held")]
        need(0 < min(sizes) and (killed or sizes == sorted(set(sizes))), "the Channels are not at different places: %s" % sizes)
        need(killed or any(attempts > 1 for _, _, attempts in wanted["orders.eu:fast"][1]), "no message was tried before")
    return run


def damaged_file(place):
    written(place, (*ON_DISK, *SMALL_FILES), 1000)
    path = sorted(place.data.glob("orders.eu:held.diskqueue.0*.dat"))[2]
    content = path.read_bytes()
    offset = 4 + struct.unpack_from(">I", content)[0]
    path.write_bytes(content[:offset] + b"\xff" + content[offset + 1:])
    wanted, broker = place.of_a_copy(), place.broker().wait_ready()
    compare(wanted, backlogs(broker))
    need(900 < len(wanted["orders.eu:held"][1]) < 1000, "the damage cost nothing, or more than one file")
    need(re.findall(r'nsqd_file_damaged file="(.*?)" offset=(\d+)', broker.output()) == [(str(path), str(offset))], broker.output())


def without_a_broker(place):
    """--import-nsqd into an existing directory, as the root of another volume is."""
    written(place, (), 1000)
    (place.folder / "imported" / "lost+found").mkdir(parents=True)

    def run(*arguments):
        return subprocess.run([place.server, *arguments], env={**os.environ, "RUSTQUEUE_DATA_PATH": str(place.folder / "imported")},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)
    mistyped = run("--import-nsqd", place.folder)
    need(mistyped.returncode == 1 and "no files of nsqd" in mistyped.stderr, mistyped)
    for arguments in (("--import-nsqd", place.data), ("--import-nsqd", place.data), ("--verify", place.folder / "imported")):
        done = run(*arguments)
        need(done.returncode == 0, done)
    broker = check.Server(place.server + " --config {config}", place.folder / "imported", 1, 1)
    place.stack.callback(broker.kill)
    compare(place.of_a_copy(), backlogs(broker.wait_ready()))


def back_and_forward(place):
    """Each server keeps the other out, and nothing that either accepted is lost."""
    nsqd = place.nsqd().wait_ready()
    post(nsqd, "/topic/create?topic=t")
    post(nsqd, "/channel/create?topic=t&channel=c")
    post(nsqd, "/pub?topic=t", b"before")
    early = place.broker()
    need(early.process.wait(check.REFUSE_SECONDS) == 1 and "nsqd or another Broker is using it" in early.output(), early.tail())
    nsqd.terminate()
    broker = place.broker().wait_ready()
    post(broker, "/pub?topic=t", b"to the Broker")
    need(place.nsqd().process.wait(check.REFUSE_SECONDS) == 1, "nsqd started beside the Broker")
    broker.terminate()
    nsqd = place.nsqd().wait_ready()
    post(nsqd, "/pub?topic=t", b"to nsqd again")
    until("nsqd has its old backlog", lambda: topics_of(nsqd)[0]["channels"][0]["depth"] == 2)
    nsqd.terminate()
    place.broker().wait_ready().terminate()
    got = [body for body, _, _ in backlogs(place.broker().wait_ready())["t:c"][1]]
    need(got == [b"before", b"to the Broker", b"to nsqd again"], got)


def no_data_is_left_behind(place):
    """Each name of the Broker refuses a directory in which only the other would find the messages."""
    need(place.in_its_place().wait_ready().terminate() == 0, "the stop failed")
    above = check.Server(place.server + " --config {config}", place.data, 1, 3)
    place.stack.callback(above.kill)
    need(above.process.wait(check.REFUSE_SECONDS) == 1 and "holds the data of rustqueue-nsqd" in above.output(), above.tail())
    place.data /= "rustqueue-data"
    inside = place.in_its_place()
    need(inside.process.poll() == 1 and "holds a Broker's data" in inside.output(), inside.tail())


CHECKS = {
    "no_memory_queue": same_as_nsqd(ON_DISK, 1500),
    "memory_queue_of_10000": same_as_nsqd((), 12_000),
    "small_files": same_as_nsqd(("-mem-queue-size=100", *SMALL_FILES), 1500),
    "killed": same_as_nsqd((*ON_DISK, "-sync-every=130"), 1500, killed=True),
    "killed_with_small_files": same_as_nsqd(("-mem-queue-size=100", *SMALL_FILES), 1500, killed=True),
    **{run.__name__: run for run in (damaged_file, without_a_broker, back_and_forward, no_data_is_left_behind)},
}


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--server", required=True, type=os.path.abspath)
    parser.add_argument("--only", nargs="+", choices=CHECKS, default=list(CHECKS))
    line, failed = parser.parse_args(), 0
    for name in line.only:
        try:
            with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
                CHECKS[name](Place(line.server, pathlib.Path(folder), stack))
            print("ok   " + name, flush=True)
        except (check.Mismatch, OSError, EOFError, subprocess.SubprocessError) as error:
            failed += 1
            print("FAIL %s: %s" % (name, error), flush=True)
    print("%d passed, %d failed" % (len(line.only) - failed, failed))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
