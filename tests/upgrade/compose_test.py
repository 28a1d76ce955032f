"""Today's compose.yaml takes over a volume of the previous release.

The Broker runs as an engine would run it: with the files, the user, the variables and the command of that version's Dockerfile
and service. tests/image/verify.py checks the published ports.
"""
import re, shutil

import pytest

from tests.support import ROOT
from tests.support.ports import reachable
from tests.support.program import Program
from tests.upgrade.machine import NAMESPACES, REMOTE, Machine, has_all_jobs, publish_jobs, pulls, wait_healthy
from tests.upgrade.versions import old_file

pytestmark = pytest.mark.namespaces(*NAMESPACES)


def up(machine, read, programs, shell):
    """`read` returns a file of that version, and `shell` has the variables for `docker compose up`."""
    import yaml  # Only the environment of scripts/upgrade has it.
    text = re.sub(r"(?<!\$)\$\{(\w+):-(.*?)\}", lambda found: shell.get(found[1], found[2]), read("compose.yaml"))
    service, image = yaml.safe_load(text.replace("$$", "$"))["services"]["rustqueue"], read("Dockerfile")
    variables = dict(re.findall(r"^ENV (\w+)=(.*)", image, re.M)) | service["environment"]
    shutil.copy(programs / "rustqueued", machine.path("/usr/local/bin"))
    machine.write("/etc/rustqueue/rustqueue.toml", read("rustqueued.example.toml"))
    command = [*service.get("entrypoint", ["/usr/local/bin/rustqueued"]), *service["command"]]
    return Program(machine.root.parent, "broker", ["chroot", "--userspec=65532:65532", machine.root, *command],
                   env={name: str(value).lower() if isinstance(value, bool) else value for name, value in variables.items()})


# A volume below level 4 stands for one that an older release has created, so it loses the marker of a new installation.
@pytest.mark.parametrize("level, pulling", [(4, True), (3, False), (1, True)])
def test_a_volume_keeps_its_jobs_its_level_and_pulling(versions, workspace, monkeypatch, level, pulling):
    machine, shell = Machine(workspace), {} if pulling else {"RUSTQUEUE_QUEUE_HTTP_CONSUMERS": "false"}
    machine.run("install -d -m 755 -o 65532 -g 65532 /data")
    with monkeypatch.context() as older:
        if level < 4:
            older.setenv("RUSTQUEUE_STORAGE_FEATURE_LEVEL", str(level))
        with up(machine, old_file, versions.old, shell) as broker:
            wait_healthy()
            publish_jobs()
            assert (machine.level("/data"), pulls()) == (level, pulling)
            broker.stop()
    if level < 4:
        machine.path("/data/installed-since-0.17").unlink()
    with up(machine, lambda name: (ROOT / name).read_text(), versions.new, shell) as broker:
        wait_healthy()
        assert (machine.level("/data"), pulls()) == (level, pulling) and has_all_jobs()
        assert reachable(4150, REMOTE) and reachable(4151, REMOTE), "a published port would reach nothing"
        assert machine.path("/data").stat().st_mode & 0o007 == 0, "other users can still read the messages"
        assert "Warning" not in broker.output()
