#!/usr/bin/env python3
"""Measures a first start on nsqd's directory, with a tenth of the messages and with all. Three Channels each hold every message.

    scale.py --server build/release/bin/rustqueued [--messages 10000000] [--folder DIR]

A message has 100 bytes and takes 750 of DIR, by default the temporary directory. The Broker must stay under 256 MiB, and ten times the
messages may cost twelve times the CPU time. The elapsed time also depends on the disk's other users, so it is only printed.
"""
import argparse, os, pathlib, re, shutil, struct, sys, tempfile, time

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("compat", "fixtures")]
import check
from programs import need, until

CHANNELS, BODY, MIB = ("a", "b", "c"), b"." * 100, 1 << 20
RECORD = struct.Struct(">IqH16s100s")
FILE_MESSAGES, MEMORY_QUEUE, BYTES_PER_MESSAGE = 100 * MIB // RECORD.size, 10_000, 750
SECONDS_MAX = 1800


def write_queues(data, messages):
    """As nsqd leaves them with its defaults: the oldest messages stayed in memory, and its stop appended them."""
    data.mkdir()
    first_ns, numbers = time.time_ns() - 1000 * messages, range(0, messages, FILE_MESSAGES)
    for number, start in enumerate(numbers):
        rotated = ((n + MEMORY_QUEUE) % messages for n in range(start, min(start + FILE_MESSAGES, messages)))
        content = b"".join([RECORD.pack(RECORD.size - 4, first_ns + 1000 * n, 0, b"%016x" % n, BODY) for n in rotated])
        for channel in CHANNELS:
            with open(data / ("t:%s.diskqueue.%06d.dat" % (channel, number)), "wb") as file:
                file.write(content)
                file.flush()
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)     # The import starts with a cold cache at every size.
    for channel in CHANNELS:
        (data / ("t:%s.diskqueue.meta.dat" % channel)).write_text("%d\n0,0\n%d,%d\n" % (messages, len(numbers) - 1, len(content)))


def measure(server, folder, messages):
    """Returns the CPU seconds until the Broker is ready."""
    write_queues(folder / "nsq", messages)
    begun, pings = time.monotonic(), []
    broker = check.Server(server + " --config {config}", folder / "data", 1, 3, {"storage": {"nsqd_data_path": str(folder / "nsq")}})

    def ready():
        need(broker.process.poll() is None, broker.tail())
        asked = time.monotonic()
        try:
            need(broker.get("/ping")[0] == 200, "/ping failed")
        except OSError:
            need(not pings, "/ping stopped answering")
            return False
        pings.append(time.monotonic() - asked)
        return broker.get("/v1/health")[0] == 200
    try:
        until("the Broker is ready", ready, SECONDS_MAX)
        seconds, process = time.monotonic() - begun, pathlib.Path("/proc/%d" % broker.process.pid)
        cpu = sum(map(int, (process / "stat").read_text().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")
        depths = {name: channel["depth"] for name, channel in broker.stats()["t"]["channels"].items()}
        peak = 1024 * int(re.search(r"VmHWM:\s*(\d+)", (process / "status").read_text())[1])
    finally:
        broker.kill()
    print("%d messages: ready after %.1f s, %.1f s of CPU, %d MiB at most, slowest /ping %.2f s" % (messages, seconds, cpu, peak // MIB, max(pings)),
          flush=True)
    need(depths == dict.fromkeys(CHANNELS, messages), "the depths are %s" % depths)
    need(peak < 256 * MIB, "the Broker took more than 256 MiB")
    return cpu


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--server", required=True, type=os.path.abspath)
    parser.add_argument("--messages", type=int, default=10_000_000)
    parser.add_argument("--folder", default=tempfile.gettempdir())
    line, cpu = parser.parse_args(), []
    try:
        need(line.messages >= 100_000, "fewer than 100,000 messages measure only the start")
        need(shutil.disk_usage(line.folder).free > line.messages * BYTES_PER_MESSAGE + 1024 * MIB, "%s has too little space" % line.folder)
        for messages in (line.messages // 10, line.messages):
            with tempfile.TemporaryDirectory(dir=line.folder) as folder:
                cpu.append(measure(line.server, pathlib.Path(folder), messages))
        need(cpu[1] <= 12 * cpu[0], "ten times the messages cost %.1f times the CPU time" % (cpu[1] / cpu[0]))
    except check.Mismatch as error:
        print("FAIL %s\n0 passed, 1 failed" % error)
        return 1
    print("1 passed, 0 failed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
