#!/usr/bin/env python3
"""The packaged service keeps its messages through ordinary administration: an edited data_path, an upgrade, and programs run as root.

    service.py --server build/dev/bin/rustqueued
"""
import os, pathlib, re, shutil, subprocess

import mounts
from mounts import ROOT

USER = 4242
AS_USER = "setpriv --reuid %d --regid %d --clear-groups" % (USER, USER)


class Service(mounts.Case):
    def setUp(self):
        super().setUp()
        self.usual, self.other = self.folder / "usual", self.folder / "other"

    def start_by_unit(self, data):
        """With the variables of the unit, and `usual` for /var/lib/rustqueue."""
        words = re.search(r"^Environment=(.*)", (ROOT / "docs/operations/rustqueued.service").read_text(), re.M)[1]
        return self.start(data, env=dict(word.split("=") for word in words.replace("/var/lib/rustqueue", str(self.usual)).split()))

    def publish_and_stop(self, server, topic="t"):
        server.wait_ready().post("/pub?topic=" + topic, b"m")
        count = server.stats()[topic]["message_count"]
        self.assertEqual(server.terminate(), 0, server.tail())
        return count

    def give_to_user(self, path):
        self.folder.chmod(0o755)
        path.mkdir()
        try:
            os.chown(path, USER, USER)
        except OSError as error:
            self.skipTest("only root can act as another user: %s" % error)
        self.program = shutil.copy(self.program, self.folder)       # The clone may be closed to other users.

    def assert_all_belongs_to(self, user, folder):
        self.assertEqual([path for path in folder.rglob("*") if (path.stat().st_uid, path.stat().st_gid) != (user, user)], [])

    def test_data_path_is_followed_but_leaves_no_data_behind(self):
        self.publish_and_stop(self.start_by_unit(self.usual))
        for with_old_copy in (False, True):
            if with_old_copy:
                shutil.copytree(self.usual, self.other)
            with self.assertRaisesRegex(mounts.check.Mismatch, "status 1"):
                (refused := self.start_by_unit(self.other)).wait_ready()
            self.assertIn("%s holds a Broker's data" % self.usual, refused.output())
            self.assertEqual(self.other.exists(), with_old_copy)
        shutil.rmtree(self.usual)
        self.assertEqual(self.publish_and_stop(self.start_by_unit(self.other)), 2)

    def test_a_package_upgrade_keeps_a_broker_where_its_messages_are(self):
        root = self.folder / "etc"
        (root / "rustqueue").mkdir(parents=True)
        (root / "passwd").write_text("rustqueue:x:%d:%d::/:/bin/false\n" % (USER, USER))
        self.mount(pathlib.Path("/var/lib"))
        self.mount(pathlib.Path("/run"))
        self.mount(pathlib.Path("/etc"), "--bind", root)
        pathlib.Path("/var/lib/rustqueue").mkdir()
        pin = root / "systemd/system/rustqueued.service.d/00-data-path.conf"

        def upgrade(line):
            (root / "rustqueue/rustqueue.toml").write_text('[storage]\n# data_path = "/data"\n%s\n' % line)
            said = subprocess.run(["sh", ROOT / "packaging/debian/postinst", "configure", "0.10.1"], stderr=subprocess.PIPE, text=True, check=True)
            self.assertEqual("Warning" in said.stderr, pin.exists(), said.stderr)
            return pin.exists()

        self.assertFalse(upgrade('data_path = "/srv/queue"'), "there are no messages to stay with")
        pathlib.Path("/var/lib/rustqueue/FORMAT").touch()
        for line in ('data_path = "/var/lib/rustqueue"', "data_path='/var/lib/rustqueue/' # as packaged", ""):
            self.assertFalse(upgrade(line), line)
        self.assertTrue(upgrade('data_path = "/srv/queue"'))
        self.assertIn("[Service]\nEnvironment=RUSTQUEUE_DATA_PATH=/var/lib/rustqueue\n", pin.read_text())

    def test_a_broker_and_a_salvage_of_root_leave_files_that_the_service_can_use(self):
        self.give_to_user(self.usual)
        token = self.folder / "token"
        token.write_text("only root can read this")
        token.chmod(0o600)
        self.publish_and_stop(self.start(self.usual, {"security": {"admin_token_file": str(token)}}))
        self.assert_all_belongs_to(USER, self.usual)
        next(self.usual.glob("topics/*/manifest")).write_text("damaged")
        subprocess.run([self.program, "--salvage", self.usual], umask=0o027, stdout=subprocess.DEVNULL, check=True)
        self.assert_all_belongs_to(USER, self.usual)
        self.assertEqual(self.publish_and_stop(self.start(self.usual, before=AS_USER)), 2)

    def test_a_container_of_root_goes_on_in_a_volume_of_another_user(self):
        self.give_to_user(self.usual)
        self.usual.chmod(0o777)
        without_capabilities = self.start(self.usual, before="setpriv --bounding-set -all --inh-caps -all")
        self.publish_and_stop(without_capabilities)
        self.assertRegex(without_capabilities.output(), "data_owner_not_kept.*chown -R %d" % USER)
        self.publish_and_stop(self.start(self.usual), "another")
        self.assert_all_belongs_to(0, self.usual)

    def test_btrfs_is_told_to_have_no_reserve(self):
        image = self.folder / "image"
        with image.open("wb") as file:
            file.truncate(128 << 20)
        subprocess.run([shutil.which("mkfs.btrfs", path="/usr/sbin:/sbin"), "--quiet", image], stdout=subprocess.DEVNULL, check=True)
        self.mount(self.usual, "-o", "loop", image)
        server = self.start(self.usual).wait_ready()
        self.assertEqual(server.terminate(), 0)
        self.assertRegex(server.output(), "reserve_unavailable.*btrfs copies on write")


mounts.main()
