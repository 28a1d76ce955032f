"""Writes a large backlog of Topic t in nsqd's files, much faster than nsqd would."""
import os, struct, time

BODY, RECORD = b"." * 100, struct.Struct(">IqH16s100s")
FILE_MESSAGES, MEMORY_QUEUE = (100 << 20) // RECORD.size, 10_000


def write_queues(data, messages, channels):
    """As nsqd leaves them with its defaults: the oldest messages stayed in memory, and its stop appended them."""
    data.mkdir(exist_ok=True)
    first_ns, numbers = time.time_ns() - 1000 * messages, range(0, messages, FILE_MESSAGES)
    for number, start in enumerate(numbers):
        rotated = ((n + MEMORY_QUEUE) % messages for n in range(start, min(start + FILE_MESSAGES, messages)))
        content = b"".join([RECORD.pack(RECORD.size - 4, first_ns + 1000 * n, 0, b"%016x" % n, BODY) for n in rotated])
        for channel in channels:
            with open(data / ("t:%s.diskqueue.%06d.dat" % (channel, number)), "wb") as file:
                file.write(content)
                file.flush()
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)     # The import starts with a cold cache at every size.
    for channel in channels:
        (data / ("t:%s.diskqueue.meta.dat" % channel)).write_text("%d\n0,0\n%d,%d\n" % (messages, len(numbers) - 1, len(content)))
