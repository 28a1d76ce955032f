"""Mounts and networks for a file with the mark `namespaces`. Neither function can change those of the machine."""
import fcntl, socket, struct, subprocess
from pathlib import Path

import pytest

from tests.support import workers
from tests.support.program import Word
from tests.support.workspace import Workspace

SIOCSIFFLAGS, IFF_UP = 0x8914, 1


def mount(workspace: Workspace, at: Path, *how: Word) -> None:
    """Mounts a tmpfs, unless `how` has other arguments for mount(8). The case is skipped if the machine refuses."""
    workers.require("--mount")
    if not at.exists():
        at.mkdir(parents=True)
    done = subprocess.run(["mount", *(how or ("-t", "tmpfs", "tmpfs")), at], stderr=subprocess.PIPE, text=True)
    if done.returncode != 0:
        pytest.skip("this machine refuses the mount: " + done.stderr.strip().splitlines()[0])
    workspace.callback(lambda: subprocess.run(["umount", "--lazy", at], check=True))


def loopback_up(*more_addresses: str) -> None:
    workers.require("--net")
    with socket.socket() as handle:
        fcntl.ioctl(handle, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    for address in more_addresses:
        subprocess.run(["ip", "address", "add", address + "/32", "dev", "lo"], check=True)
