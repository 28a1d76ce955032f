"""A throwaway copy of this Debian system, where a test installs things at their real paths, and what users see of its Broker."""
import json, pathlib, subprocess

import pytest

from tests.install.chroot import PATH
from tests.support.consumer import consume
from tests.support.namespaces import loopback_up, mount
from tests.support.waiting import START_SECONDS, need, until
from tests.support.web import answers, exchange, get

NAMESPACES = ("--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
LOCAL = "127.0.0.1"
REMOTE = "127.0.0.2"  # Only a listener on all interfaces has this address too.
JOBS = [f"job {number}" for number in range(100)]


class Machine:
    """An overlay over /, whose changes stay in memory. The caller's file runs in NAMESPACES."""

    def __init__(self, workspace):
        if pathlib.Path("/proc/self/uid_map").read_text().split()[2] == "1":
            pytest.skip("only root can act as other users")
        loopback_up()
        memory, self.root = workspace.folder / "memory", workspace.folder / "root"
        mount(workspace, memory, "-t", "tmpfs", "-o", "size=16g", "tmpfs")
        for name in ("changes", "work"):
            (memory / name).mkdir()
        mount(workspace, self.root, "-t", "overlay", "-o", f"lowerdir=/,upperdir={memory}/changes,workdir={memory}/work", "overlay")
        mount(workspace, self.path("/run"))
        for name in ("/proc", "/dev"):
            mount(workspace, self.path(name), "--bind", name)

    def path(self, inside):
        return self.root / inside.lstrip("/")

    def write(self, inside, text):
        self.path(inside).parent.mkdir(parents=True, exist_ok=True)
        self.path(inside).write_text(text)

    def run(self, commands, typed=""):
        """Returns what they print."""
        done = subprocess.run(["chroot", self.root, "sh", "-ec", commands], env={"PATH": PATH, "LC_ALL": "C"}, input=typed,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=4 * START_SECONDS)
        need(done.returncode == 0, f"exit status {done.returncode} of {commands}:\n{done.stdout}")
        return done.stdout

    def level(self, data):
        return json.loads(self.path(data + "/COMPATIBILITY").read_text())["active_writer_feature_level"]


def wait_healthy(port=4151):
    until(f"port {port} is healthy", lambda: answers(f"{LOCAL}:{port}", "/v1/health"))


def running_version():
    return get(LOCAL + ":4151", "/v1/observe/head")["node"]["version"]


def post(path, body=b"", token=""):
    """Returns the status."""
    return exchange(LOCAL + ":4151", "POST", path, body, {"Authorization": "Bearer " + token} if token else {})[0]


def publish_jobs():
    assert post("/mpub?topic=t", "\n".join(JOBS).encode()) == 200
    consume(4150, "t", "c", 0, quiet=0.05, finish=False)  # This creates the Channel, and needs no admin token.


def has_all_jobs():
    return sorted(message.body.decode() for message in consume(4150, "t", "c", len(JOBS))) == sorted(JOBS)


def pulls():
    """Whether workers may pull, without taking one of JOBS."""
    assert post("/pub?topic=other", b"job") == 200
    status = post("/v1/receive?topic=other&channel=c&wait=0")
    assert status in (200, 204, 403)
    return status != 403
