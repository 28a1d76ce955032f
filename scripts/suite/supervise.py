#!/usr/bin/env python3
"""Runs a command, and fails it if it leaves a process behind.  supervise.py NICENESS COMMAND...

This process is a subreaper, so every orphan of the command becomes its child, also one that has detached itself. What is still alive
shortly after the command has ended is named and killed. SIGINT and SIGTERM interrupt the command, which then has time to clean up.
"""
import contextlib
import ctypes
import os
import pathlib
import signal
import subprocess
import sys
import time

PR_SET_CHILD_SUBREAPER = 36
EXIT_SECONDS = float(os.environ.get("SUPERVISE_EXIT_SECONDS", "20"))  # for a process that has been told to end and is on its way
CLEAN_UP_SECONDS = 60


def children() -> dict[int, str]:
    """The command line of each child, by process id."""
    found = {}
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if int((process / "stat").read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                found[int(process.name)] = (process / "cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")[:200]
    return found


def no_child_within(seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while True:
        try:
            while os.waitpid(-1, os.WNOHANG)[0] != 0:
                pass
        except ChildProcessError:
            return True
        if time.monotonic() >= deadline:
            return False
        time.sleep(0.05)


def kill_children() -> None:
    for pid in children():
        os.kill(pid, signal.SIGKILL)


def set_priority(niceness: int) -> None:
    # Only a privileged process may raise its priority.
    with contextlib.suppress(PermissionError):
        os.nice(niceness)
    # Where the kernel shares the CPU among sessions, the niceness of a process counts only within its session.
    if niceness and os.getsid(0) == os.getpid():
        with contextlib.suppress(OSError):
            pathlib.Path("/proc/self/autogroup").write_text(str(niceness))


def main() -> int:
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        sys.exit("Error: the kernel refuses to make this process a subreaper")
    set_priority(int(sys.argv[1]))
    # The command inherits an ignored signal, but not a handler.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    command = subprocess.Popen(sys.argv[2:], process_group=0, close_fds=False)

    def interrupt(*_: object) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(command.pid, signal.SIGINT)
        signal.alarm(CLEAN_UP_SECONDS)

    signal.signal(signal.SIGINT, interrupt)
    signal.signal(signal.SIGTERM, interrupt)
    signal.signal(signal.SIGALRM, lambda *_: kill_children())
    pid, status = 0, 0
    while pid != command.pid:
        pid, status = os.wait()
    if no_child_within(EXIT_SECONDS):
        return 0 if status == 0 else 1
    for line in children().values():
        print("FAIL left running: " + line, flush=True)
    # The children of a killed process are orphans in their turn.
    while not no_child_within(0.1):
        kill_children()
    return 1


if __name__ == "__main__":
    sys.exit(main())
