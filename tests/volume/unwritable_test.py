"""A volume that has free bytes and still takes no write, because it has no inode left or is read-only."""
import json, os, subprocess

import pytest

from tests.support.client import ERROR, OK
from tests.support.namespaces import mount
from tests.support.waiting import until

pytestmark = pytest.mark.namespaces("--mount")
CONFIG = {"storage": {"min_free_bytes": 0, "journal_bytes": 4 << 20, "protective_eviction_enabled": True,
                      "disk_pressure_grace_seconds": 0}}


def on_tmpfs(workspace):
    """The configuration and the log stay outside the volume."""
    volume = workspace.folder / "volume"
    mount(workspace, volume, "-t", "tmpfs", "-o", "size=1g,nr_inodes=200", "tmpfs")
    (volume / "data").mkdir()
    (workspace.folder / "data").symlink_to(volume / "data")
    return volume, workspace.broker(CONFIG, level=3).wait_healthy()


def test_without_inodes_publishes_are_refused_and_doctor_says_why(workspace):
    volume, server = on_tmpfs(workspace)
    server.create("t", "c")
    server.publish("t", ["kept"])
    until("the reserve", lambda: any("reserve" in name for name in os.listdir(volume / "data")))
    fillers = [volume / f"filler-{n}" for n in range(os.statvfs(volume).f_ffree)]
    for filler in fillers:
        filler.touch()
    with server.connect() as waiting, server.connect() as other:
        waiting.body("PUB new", b"x")
        server.wait_until("reports disk pressure", lambda: b"disk_pressure" in server.get("/v1/health")[1])
        other.body("PUB t", b"x")
        assert other.frame() == (ERROR, b"E_THROTTLED PUB disk pressure")
        doctor = subprocess.run([workspace.programs / "rustqueuectl", "doctor", "--brokers", server.address, "-o", "json"],
                                capture_output=True, text=True)
        finding, = (each for each in json.loads(doctor.stdout)["findings"] if each["code"] == "disk_pressure")
        assert (doctor.returncode, finding["severity"]) == (1, "critical")
        assert "inodes" in finding["detail"] and "quotas" in finding["detail"]

        for filler in fillers:
            filler.unlink()
        assert waiting.frame() == OK
        server.wait_healthy()
        other.pub("t", b"later")
        other.subscribe("t", "c", 10)
        assert other.take(2) == [b"kept", b"later"]


def test_a_read_only_volume_is_named_and_needs_no_salvage(workspace):
    volume, server = on_tmpfs(workspace)
    server.stop()
    subprocess.run(["mount", "-o", "remount,ro", volume], check=True)
    assert server.start().wait() == 1
    assert "read-only file system" in server.output() and "Mount it for writing" in server.output()
    assert "salvage" not in server.output() and "permission" not in server.output()
