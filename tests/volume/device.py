"""A real file system on a loop device whose store is device.cpp, which can limit it like a cloud volume or lose power.

It needs root, FUSE and loop devices. Every device and mount is its own, and is removed again.
"""
import contextlib
import fcntl
import os
import pathlib
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
LOOP_CTL_ADD, LOOP_CTL_REMOVE = 0x4C80, 0x4C81
MKFS = {"ext4": ("mkfs.ext4", "-q", "-m0", "-E", "nodiscard,assume_storage_prezeroed=1"), "xfs": ("mkfs.xfs", "-q", "-K")}


def run(*command):
    subprocess.run([str(word) for word in command], check=True)


def obstacle():
    """Why this machine cannot make such a device, or an empty string."""
    for path in "/dev/fuse", "/dev/loop-control":
        try:
            os.close(os.open(path, os.O_RDWR))
        except OSError as error:
            return f"{path}: {error.strerror}"
    return "" if os.geteuid() == 0 else "it needs root"


def build(directory):
    program, source = directory / "device", HERE / "device.cpp"
    directory.mkdir(parents=True, exist_ok=True)
    if not program.exists() or program.stat().st_mtime < source.stat().st_mtime:
        run("g++", "-O2", "-std=c++23", source, "-o", program)
    return program


class Device:
    """`limits` are requests per second, bytes per second and microseconds per request. With `cache`, only a flush makes a write durable."""

    def __init__(self, program, folder, size, limits, cache, file_system="ext4"):
        self.root, backing = folder / "volume", folder / "backing"
        self.root.mkdir(exist_ok=True)
        backing.touch()
        with contextlib.ExitStack() as undo:
            self.store = undo.enter_context(subprocess.Popen(
                [str(word) for word in (program, backing, size, *limits, int(cache))], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
            undo.callback(self.store.kill)
            if not self.store.stdout.readline():
                sys.exit("Error: the device did not start")
            undo.callback(run, "umount", "--lazy", backing)
            with contextlib.suppress(PermissionError):  # A real device does not wait for a processor.
                os.sched_setscheduler(self.store.pid, os.SCHED_FIFO, os.sched_param(2))
            control = undo.enter_context(open("/dev/loop-control"))
            number = fcntl.ioctl(control, LOOP_CTL_ADD, 1000 + self.store.pid % 100000)
            undo.callback(remove_loop, control, number)
            self.path, self.block = f"/dev/loop{number}", pathlib.Path(f"/sys/block/loop{number}")
            run("losetup", "--direct-io=on", self.path, backing)
            undo.callback(run, "losetup", "--detach", self.path)
            for name, value in ("scheduler", "none"), ("max_sectors_kb", "256"), ("write_cache", "write back" if cache else "write through"):
                (self.block / "queue" / name).write_text(value)
            run(*MKFS[file_system], self.path)
            run("mount", self.path, self.root)
            undo.callback(lambda: os.path.ismount(self.root) and run("umount", self.root))
            self.undo = undo.pop_all()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.tell("free")
        self.undo.close()

    def tell(self, command):
        print(command, file=self.store.stdin, flush=True)
        return self.store.stdout.readline().strip()

    def power_on(self, snapshot=False):
        """After "cut" and "free", once nobody uses the file system: mounts it from what had reached the store. Returns the lost writes."""
        run("umount", self.root)
        run("blockdev", "--flushbufs", self.path)
        lost = int(self.tell("snapshot" if snapshot else "restore"))
        run("mount", self.path, self.root)
        return lost


def remove_loop(control, number):
    for _ in range(100):  # The kernel lets go of a detached device a little later.
        with contextlib.suppress(OSError):
            fcntl.ioctl(control, LOOP_CTL_REMOVE, number)
            return
        time.sleep(0.05)
    print(f"/dev/loop{number} is left behind", file=sys.stderr)
