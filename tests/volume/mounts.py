"""Runs the unittest cases of a script in a mount namespace of their own, so that their mounts go away with the process."""
import argparse, os, pathlib, subprocess, sys, tempfile, unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "fixtures"))
import check as check


class Case(unittest.TestCase):
    program = ""
    no_mounts = ""      # why this machine permits none

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="rustqueue-mounts-")))

    def mount(self, at, *how):
        """A tmpfs, unless `how` has other arguments for mount(8)."""
        if self.no_mounts:
            self.skipTest(self.no_mounts)
        at.mkdir(parents=True, exist_ok=True)
        done = subprocess.run(["mount", *(how or ("-t", "tmpfs", "tmpfs")), at], stderr=subprocess.PIPE, text=True)
        if done.returncode != 0:
            self.skipTest("this machine refuses the mount: " + done.stderr.strip().splitlines()[0])
        self.addCleanup(subprocess.run, ["umount", "--lazy", at], check=True)

    def start(self, data, config=None, before="", env=None, level=1):
        """The configuration and the log lie beside `data`."""
        server = check.Server("%s %s --config {config}" % (before, self.program), str(data), 1, level, config, env=env)
        self.addCleanup(server.kill)
        return server


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if not args.inside:
        namespace = ["unshare", "--mount", *(() if os.geteuid() == 0 else ("--user", "--map-root-user"))]
        probe = subprocess.run([*namespace, "true"], stderr=subprocess.PIPE, text=True)
        if probe.returncode == 0:
            os.execvp("unshare", [*namespace, sys.executable, *sys.argv, "--inside"])
        Case.no_mounts = "no mount namespace can be made here: " + probe.stderr.strip()
    Case.program = os.path.abspath(args.server)
    result = unittest.main(argv=sys.argv[:1], exit=False, verbosity=2).result
    failed, skipped = len(result.failures) + len(result.errors), len(result.skipped)
    print("%d passed, %d failed, %d skipped" % (result.testsRun - failed - skipped, failed, skipped))
    sys.exit(failed > 0)
