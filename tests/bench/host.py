"""The machine under a measured run: what a process has used, and a watch on the server and its disk."""
import contextlib, os, pathlib, re, signal, subprocess, sys, threading, time

SAMPLE_SECONDS = 1
# /proc/diskstats, after the name of the device; sectors have 512 bytes.
DISK = ("reads", "reads_merged", "sectors_read", "ms_reading", "writes", "writes_merged", "sectors_written", "ms_writing", "in_flight", "ms_busy", "ms_weighted",
        "discards", "discards_merged", "sectors_discarded", "ms_discarding", "flushes", "ms_flushing")


def end_on_signals():
    """The first Ctrl-C, SIGTERM or hang-up unwinds, so that servers are stopped and directories removed; later ones must not cut that short."""
    def end(number, _):
        for each in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(each, signal.SIG_IGN)
        sys.exit(128 + number)
    for each in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(each, end)


def read(path):
    try:
        return pathlib.Path(path).read_text()
    except OSError:
        return None


def unescape(text):
    """A path in /proc/mounts."""
    return re.sub(r"\\([0-7]{3})", lambda m: chr(int(m[1], 8)), text)


def mounts_of(text):
    """(device, mount point, file system, options) of each line of /proc/mounts."""
    return [tuple(unescape(word) for word in line.split()[:4]) for line in text.splitlines() if len(line.split()) >= 4]


def mount_of(path, mounts):
    inside = [m for m in mounts if (path.rstrip("/") + "/").startswith(m[1].rstrip("/") + "/")]
    return max(enumerate(inside), key=lambda m: (len(m[1][1]), m[0]))[1] if inside else None  # of two at one place the later covers the first


def memory_behind(path, mounts, backing=lambda device: None, depth=4):
    """What keeps a directory in memory, where a barrier costs nothing; None when a device does. `backing` gives the file behind a loop device."""
    mount = mount_of(path, mounts)
    if mount is None or depth == 0:
        return None
    device, point, kind, options = mount
    if kind in ("tmpfs", "ramfs", "devtmpfs", "rootfs"):
        return "%s on %s" % (kind, point)
    if re.fullmatch(r"/dev/z?ram\d+", device):
        return "%s on %s" % (device, point)
    below = re.search(r"(?:^|,)upperdir=([^,]+)", options)[1] if kind == "overlay" and "upperdir=" in options else backing(device)
    return memory_behind(below, mounts, backing, depth - 1) if below else None


def loop_file(device):
    text = read("/sys/block/%s/loop/backing_file" % os.path.basename(device)) if device.startswith("/dev/loop") else None
    return text.strip() if text else None


def refuse_memory(directory):
    found = memory_behind(os.path.realpath(directory), mounts_of(read("/proc/mounts") or ""), loop_file)
    if found:
        sys.exit("Error: %s is in memory (%s), where a barrier costs nothing; --dir names another place" % (directory, found))


def process_counters(pid):
    """/proc/PID/io: `write_bytes` is what went towards the device."""
    text = read("/proc/%d/io" % pid)
    return {k: int(v) for k, v in (line.split(": ") for line in text.splitlines())} if text else None


def cpu_us(pid):
    """Of all its threads, by the clock of clock_getcpuclockid(3): /proc counts in steps of 10 ms."""
    return time.clock_gettime_ns(~pid << 3 | 2) // 1000


def user_and_system_ticks(pid):
    """Samples of the kernel, which are good for the ratio of the two."""
    with open("/proc/%d/stat" % pid) as f:
        return [int(field) for field in f.read().rsplit(")", 1)[1].split()[11:13]]


def memory_bytes(pid, key):
    with open("/proc/%d/status" % pid) as f:
        return next(int(line.split()[1]) * 1024 for line in f if line.startswith(key + ":"))


def size_bytes(directory):
    total = 0
    for where, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(OSError):
                total += os.lstat(os.path.join(where, name)).st_blocks * 512
    return total


class Watch:
    """Looks once a second at the server's resident memory and at the disk. Ends the generator when the disk must not take more."""

    def __init__(self, server, directory, free_bytes):
        self.server, self.directory, self.free_bytes = server, directory, free_bytes
        self.generator, self.full = None, None
        self.rss = []
        self.stop, self.lock = threading.Event(), threading.Lock()
        self.thread = threading.Thread(target=self.work, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stop.set()
        self.thread.join()

    def work(self):
        while not self.stop.wait(SAMPLE_SECONDS):
            self.look()

    def look(self):
        with self.lock:
            with contextlib.suppress(OSError, StopIteration):  # a server that has ended has no memory
                self.rss.append(memory_bytes(self.server, "VmRSS"))
            self.check_disk()

    def check_disk(self):
        left = os.statvfs(self.directory)
        if left.f_bavail * left.f_frsize < self.free_bytes:
            self.full = "less than %d bytes are left on the disk" % self.free_bytes
        if self.full and self.generator:
            self.generator.kill()


def generate(argv, watch, seconds):
    """Runs the generator: (exit status, stdout, stderr). It never outlives this."""
    process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    try:
        with watch.lock:
            watch.generator = process
        out, err = process.communicate(timeout=seconds)
        return process.returncode, out, err.strip()
    except subprocess.TimeoutExpired:
        return None, "", "the generator did not end within %g s" % seconds
    finally:
        process.kill()
        with process:
            pass
