"""The parts of the benchmarks without servers: the disk, the load generator's end, and what counts as a failure."""
import os, signal, subprocess, sys, tempfile, time

import pytest

from tests.bench import host, run
from tests.support import ROOT


def equal(found, wanted):
    if found != wanted:
        raise AssertionError("%r is not %r" % (found, wanted))


MOUNTS = host.mounts_of("""/dev/vda / ext4 rw 0 0
tmpfs /dev/shm tmpfs rw 0 0
/dev/vdb /dev/shm/disk ext4 rw 0 0
/dev/ram0 /ram ext4 rw 0 0
/dev/zram1 /zram ext4 rw 0 0
overlay /over overlay rw,lowerdir=/a,upperdir=/dev/shm/up,workdir=/w 0 0
overlay /over2 overlay rw,lowerdir=/dev/shm,upperdir=/var/up,workdir=/w 0 0
/dev/loop0 /loop ext4 rw 0 0
/dev/loop1 /loop1 ext4 rw 0 0
/dev/vdc /twice ext4 rw 0 0
tmpfs /twice tmpfs rw 0 0
ramfs /with\\040blank ramfs rw 0 0
""")


def test_a_directory_in_memory_is_known_whatever_lies_between():
    backing = {"/dev/loop0": "/dev/shm/image", "/dev/loop1": "/var/image"}.get
    in_memory = {path: host.memory_behind(path, MOUNTS, backing) is not None for path in (
        "/data", "/dev/shm", "/dev/shm/a", "/dev/shmother", "/dev/shm/disk/a", "/ram/a", "/zram", "/over/a", "/over2/a", "/loop", "/loop1", "/twice/a", "/with blank/a")}
    equal([path for path, found in in_memory.items() if found], ["/dev/shm", "/dev/shm/a", "/ram/a", "/zram", "/over/a", "/loop", "/twice/a", "/with blank/a"])


def test_a_data_directory_in_memory_is_refused():
    if host.memory_behind("/dev/shm", host.mounts_of(host.read("/proc/mounts"))) is None:
        pytest.skip("/dev/shm is not in memory here")
    with pytest.raises(SystemExit, match="/dev/shm/data is in memory"):
        host.refuse_memory("/dev/shm/data")


def test_the_generator_is_ended_when_the_disk_is_full_and_when_its_time_is_over():
    with tempfile.TemporaryDirectory() as d:
        with host.Watch(os.getpid(), d, 1 << 60) as watch:
            status, _, _ = host.generate(["sleep", "600"], watch, 300)
            equal((status, "are left on the disk" in watch.full), (-signal.SIGKILL, True))
        with host.Watch(os.getpid(), d, 0) as watch:
            equal(host.generate(["sleep", "60"], watch, 0.2), (None, "", "the generator did not end within 0.2 s"))
            equal(host.generate(["sh", "-c", "echo out; echo err >&2; exit 3"], watch, 30), (3, "out\n", "err"))
            watch.look()
            equal((watch.rss[0] > 1 << 20, watch.full), (True, None))


def test_ctrl_c_ends_the_generator_and_the_program_with_it():
    program = """
import os, sys
from tests.bench import host
host.end_on_signals()
with host.Watch(os.getpid(), ".", 0) as watch:
    host.generate(["sh", "-c", "echo $$ >&2; exec sleep 600"], watch, 500)
"""
    # The generator's stderr is the program's to keep, so its id comes through /proc.
    with subprocess.Popen([sys.executable, "-c", program], cwd=ROOT) as process:
        children, end = "", time.monotonic() + 120
        while not children and time.monotonic() < end:
            for task in os.listdir("/proc/%d/task" % process.pid):
                children += host.read("/proc/%d/task/%s/children" % (process.pid, task)) or ""
            time.sleep(0.02)
        process.send_signal(signal.SIGINT)
        equal(process.wait(120), 130)
    equal((bool(children), [pid for pid in children.split() if os.path.exists("/proc/" + pid)]), (True, []))


def test_only_the_baseline_may_stop_behind_a_delayed_message():
    equal(run.failures({(name, kind): [{"missing": 5}] for name in ("sub", "sub-delayed") for kind in ("rustqueued", "baseline")}),
          ["sub rustqueued", "sub baseline", "sub-delayed rustqueued"])
