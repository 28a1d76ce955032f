"""The packaged service keeps its messages through ordinary administration: an edited data_path, and programs run as root."""
import os, re, shutil, subprocess

import pytest

from tests.support import ROOT
from tests.support.namespaces import mount

USER = 4242
AS_USER = "setpriv --reuid %d --regid %d --clear-groups" % (USER, USER)

pytestmark = pytest.mark.namespaces("--mount")


@pytest.fixture
def usual(workspace):
    return workspace.folder / "usual"


def start_by_unit(workspace, data):
    """With the variables of the unit, and `usual` for /var/lib/rustqueue."""
    words = re.search(r"^Environment=(.*)", (ROOT / "docs/operations/rustqueued.service").read_text(), re.M)[1]
    words = words.replace("/var/lib/rustqueue", str(workspace.folder / "usual"))
    return workspace.broker(data=data, env=dict(word.split("=") for word in words.split()))


def publish_and_stop(server, topic="t"):
    server.wait_ready().post("/pub?topic=" + topic, b"m")
    count = server.stats()[topic]["message_count"]
    assert server.terminate() == 0, server.tail()
    return count


def give_to_user(workspace, path):
    workspace.folder.chmod(0o755)
    path.mkdir()
    try:
        os.chown(path, USER, USER)
    except OSError as error:
        pytest.skip("only root can act as another user: %s" % error)
    shutil.copy(workspace.programs / "rustqueued", workspace.folder)       # The clone may be closed to other users.
    workspace.programs = workspace.folder


def assert_all_belongs_to(user, folder):
    assert [path for path in folder.rglob("*") if (path.stat().st_uid, path.stat().st_gid) != (user, user)] == []


def test_data_path_is_followed_but_leaves_no_data_behind(workspace, usual):
    other = workspace.folder / "other"
    publish_and_stop(start_by_unit(workspace, usual))
    for with_old_copy in (False, True):
        if with_old_copy:
            shutil.copytree(usual, other)
        with pytest.raises(AssertionError, match="status 1"):
            (refused := start_by_unit(workspace, other)).wait_ready()
        assert "%s holds a Broker's data" % usual in refused.output()
        assert other.exists() == with_old_copy
    shutil.rmtree(usual)
    assert publish_and_stop(start_by_unit(workspace, other)) == 2


def test_a_broker_and_a_salvage_of_root_leave_files_that_the_service_can_use(workspace, usual):
    give_to_user(workspace, usual)
    token = workspace.folder / "token"
    token.write_text("only root can read this")
    token.chmod(0o600)
    publish_and_stop(workspace.broker({"security": {"admin_token_file": str(token)}}, data=usual))
    assert_all_belongs_to(USER, usual)
    next(usual.glob("topics/*/manifest")).write_text("damaged")
    subprocess.run([workspace.programs / "rustqueued", "--salvage", usual], umask=0o027, stdout=subprocess.DEVNULL, check=True)
    assert_all_belongs_to(USER, usual)
    assert publish_and_stop(workspace.broker(data=usual, wrapper=AS_USER.split())) == 2


def test_a_container_of_root_goes_on_in_a_volume_of_another_user(workspace, usual):
    give_to_user(workspace, usual)
    usual.chmod(0o777)
    without_capabilities = workspace.broker(data=usual, wrapper="setpriv --bounding-set -all --inh-caps -all".split())
    publish_and_stop(without_capabilities)
    assert re.search("data_owner_not_kept.*chown -R %d" % USER, without_capabilities.output())
    publish_and_stop(workspace.broker(data=usual), "another")
    assert_all_belongs_to(0, usual)


def mount_btrfs(workspace, usual, mib):
    image = workspace.folder / "image"
    with image.open("wb") as file:
        file.truncate(mib << 20)
    subprocess.run([shutil.which("mkfs.btrfs", path="/usr/sbin:/sbin"), "--quiet", image], stdout=subprocess.DEVNULL, check=True)
    mount(workspace, usual, "-o", "loop", image)


def test_btrfs_is_told_to_have_no_reserve(workspace, usual):
    mount_btrfs(workspace, usual, 128)
    server = workspace.broker(data=usual).wait_ready()
    assert server.terminate() == 0
    assert re.search("reserve_unavailable.*btrfs copies on write", server.output())


@pytest.mark.parametrize("first_level", [1, 3])
def test_btrfs_overwrites_only_the_journal_in_place(workspace, usual, first_level):
    """The attribute also turns off the checksums of btrfs, so no other file may have it."""
    mount_btrfs(workspace, usual, 1024)
    server = workspace.broker(data=usual, level=first_level).wait_healthy()
    server.publish("t", ["one"])
    server.restart({"storage": {"feature_level": 3}}).wait_healthy().stop()
    rows = subprocess.check_output(["lsattr", "-d", usual, *usual.rglob("*")], text=True).splitlines()
    assert [os.path.basename(row) for row in rows if "C" in row.split()[0]] == ["rustqueue.journal"]
