"""What the scripts tell a user whose machine lacks something. The gate's chroots test the machines that have it."""
import pathlib, shutil, subprocess, tempfile, unittest

from tests.support import ROOT

BASIC = "bash sh env awk sed grep dirname uname nproc id rm mkdir cut sort sha256sum flock".split()


class BareMachine(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("scripts", "cmake", "packaging"):
            shutil.copytree(ROOT / folder, self.tree / folder)
        (self.tree / "bin").mkdir()
        for name in BASIC:
            (self.tree / "bin" / name).symlink_to(shutil.which(name))

    def refusal(self, *argv, **variables):
        done = subprocess.run(argv, cwd=self.tree, env={"PATH": str(self.tree / "bin"), "HOME": self.tree, **variables}, capture_output=True, text=True)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r"\AError: ")
        return done.stderr

    def test_without_apt_and_conda_the_libraries_and_the_ways_forward_are_named(self):
        for script in ("run", "setup", "test"):
            self.assertRegex(self.refusal("scripts/" + script), r"(?s)micromamba.*docker compose.*Boost 1\.81.*yaml-cpp 0\.7")

    def test_a_toolchain_that_is_unknown_or_missing_is_named(self):
        self.assertIn('"nix"', self.refusal("scripts/run", RQ_TOOLCHAIN="nix"))
        self.assertIn("micromamba, mamba or conda", self.refusal("scripts/run", RQ_TOOLCHAIN="conda"))

    def test_another_system_is_sent_to_the_containers(self):
        uname = self.tree / "bin/uname"
        uname.unlink()
        uname.write_text("#!/bin/sh\necho Darwin\n")
        uname.chmod(0o755)
        self.assertIn("docker compose up -d", self.refusal("scripts/run"))
        if make := shutil.which("make"):
            self.assertIn("no container engine", self.refusal(make, "-f", ROOT / "Makefile", "test"))

    def test_an_old_compiler_is_named_with_the_ways_forward(self):
        (self.tree / "bin/g++").write_text("#!/bin/sh\necho 12.2.0\n")
        (self.tree / "bin/g++").chmod(0o755)
        said = self.refusal("bash", "-c", ". scripts/lib.sh; install_languages g++", RQ_TOOLCHAIN="system")
        self.assertRegex(said, r"g\+\+ 16 or newer.*micromamba")

    def test_conda_refuses_an_old_glibc_before_it_downloads(self):
        for name, text in (("getconf", "echo glibc 2.17"), ("micromamba", "exit 1")):
            (self.tree / "bin" / name).write_text("#!/bin/sh\n%s\n" % text)
            (self.tree / "bin" / name).chmod(0o755)
        self.assertIn("needs glibc 2.28 or newer, and this machine has glibc 2.17", self.refusal("scripts/run", RQ_TOOLCHAIN="conda"))
