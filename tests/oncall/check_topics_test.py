"""`rustqueuectl check-topics`, `--check-config` and `--dev` agree about a topics file."""
import os, subprocess

import pytest

from tests.support import ROOT
from tests.support.waiting import until

ORDERS = '[[topics]]\nname = "orders"\n'
LIMIT = 'channels = [{ name = "c", max_running_per_key = 1 }]\n'


def run(workspace, *command, **variables):
    path = f"{workspace.programs}:{os.environ['PATH']}"
    done = subprocess.run(command, cwd=workspace.folder, env={**os.environ, "PATH": path, **variables}, text=True, timeout=120,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout


@pytest.mark.parametrize("lines, cause", [
    ("home = 2\n" + LIMIT, None),
    (LIMIT, 'line 2: topics[0] "orders": home is missing'),
    ('home = 1\nschedule = "0 7 * * *"\ntimezone = "Europe/Berlin"\n', 'line 5: topics[0] "orders": unknown key "timezone"')])
def test_every_check_gives_the_same_verdict(workspace, lines, cause):
    path = str(workspace.file("topics.toml", ORDERS + lines))
    for command in (["rustqueuectl", "check-topics", path], ["rustqueued", "--check-config"], ["rustqueued", "--dev", "--check-config"]):
        status, output = run(workspace, *command, RUSTQUEUE_TOPICS_FILE=path)
        assert (status == 0) if cause is None else (status != 0 and cause in output), (command, output)


def test_several_files_are_merged(workspace):
    for name, lines in {"shop": "home = 1\n", "billing": LIMIT, "other": "home = 2\n"}.items():
        workspace.file(name + ".toml", ORDERS + lines)
    assert run(workspace, "rustqueuectl", "check-topics", "billing.toml", "shop.toml") == (0, "valid: 1 entry\n")
    status, output = run(workspace, "rustqueuectl", "check-topics", "shop.toml", "other.toml")
    assert status == 1 and '"orders": other.toml and shop.toml disagree about home' in output
    status, output = run(workspace, "rustqueuectl", "check-topics", "absent.toml")
    assert status == 1 and "absent.toml: No such file" in output


def test_only_strict_fails_on_a_warning(workspace):
    workspace.file("topics.toml", ORDERS + 'overflow = "drop_oldest"\n')
    for flags, wanted in (((), 0), (("--strict",), 1)):
        status, output = run(workspace, "rustqueuectl", "check-topics", "topics.toml", *flags)
        assert status == wanted and "overflow has no effect" in output


def test_a_broker_follows_a_directory(workspace):
    folder = workspace.folder / "topics.d"
    folder.mkdir()
    status, output = run(workspace, "rustqueued", "--check-config", RUSTQUEUE_TOPICS_FILE=str(folder))
    assert status == 1 and "it has no .toml file" in output
    (folder / "shop.toml").symlink_to(workspace.file("linked", ORDERS + 'channels = ["mail"]\n'))
    assert run(workspace, "rustqueued", "--check-config", RUSTQUEUE_TOPICS_FILE=str(folder))[0] == 0
    broker = workspace.broker({"queue": {"topics_file": str(folder)}}).wait_healthy()
    (folder / "billing.toml").write_text(ORDERS + 'channels = ["invoice"]\n')
    until("both Channels exist", lambda: sorted(broker.stats().get("orders", {}).get("channels", ())) == ["invoice", "mail"])


def test_the_file_of_the_shop_is_valid(workspace):
    assert run(workspace, "rustqueuectl", "check-topics", "--strict", ROOT / "examples/shop") == (0, "valid: 1 entry\n")
