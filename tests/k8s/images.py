"""The images of the tests: the product's two, an older one that writes storage level 1 only, and one with clients."""
import pathlib, subprocess, tempfile

from kube import need

ROOT = pathlib.Path(__file__).resolve().parents[2]
ARCHIVE = ROOT / "k8s" / "images" / "archive.py"
OLDER, NEWER, CLIENTS = "rustqueue:older", "rustqueue:newer", "localhost/clients:test"
MIRROR = "mirror.example/"      # in front of the name of an image
RELEASE, RELEASED = "e37f51d", "rustqueue:released"

# What an image can do is asked of its program. This one says what a release said that could not write level 2 yet.
OLDER_PROGRAM = """#!/bin/busybox sh
[ "$1" = --capabilities-output ] || exec rustqueued-itself "$@"
rustqueued-itself "$1" /dev/stdout | /bin/busybox sed 's/"maximum_\\(reader\\|writer\\)_feature_level":3/"maximum_\\1_feature_level":1/g' >"$2"
"""


def run(*command):
    subprocess.run([str(part) for part in command], check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)


def with_libraries(*programs):
    """What archive.py takes for programs and all that they load."""
    listed = subprocess.run(["ldd", *map(str, programs)], capture_output=True, text=True).stdout.split()
    paths = sorted({word for word in listed if word.startswith("/") and not word.endswith(":")})
    return ["%s=%s" % (pathlib.Path(path).resolve(), path) for path in paths]


class Images:
    def __init__(self, folder, programs, clients):
        self.folder, self.programs, self.clients = pathlib.Path(folder), pathlib.Path(programs).resolve(), [pathlib.Path(c).resolve() for c in clients]
        self.folder.mkdir(parents=True, exist_ok=True)

    def make(self):
        """Archives for the nodes."""
        run(ROOT / "k8s" / "images" / "build", "--programs", self.programs, "--into", self.folder, "--tag", "newer")
        newer, older, clients = (self.folder / name for name in ("rustqueue.tar", "older.tar", "clients.tar"))
        program, itself = self.folder / "older-rustqueued", self.folder / "rustqueued"
        program.write_text(OLDER_PROGRAM)
        run("strip", "-o", itself, self.programs / "rustqueued")
        run(ARCHIVE, older, OLDER, "--base", newer, "/bin/busybox=/bin/busybox", "%s=/usr/local/bin/rustqueued" % program, "%s=/usr/local/bin/rustqueued-itself" % itself)
        tools = [pathlib.Path("/usr/bin/curl"), *self.clients, self.programs / "rustqueue-ledger"]
        run(ARCHIVE, clients, CLIENTS, "--base", self.folder.parent / "busybox.tar", *with_libraries(*tools), *("%s=/usr/local/bin/%s" % (tool, tool.name) for tool in tools))
        run(ARCHIVE, self.folder / "mirrored.tar", MIRROR + NEWER, "--base", newer)
        return [newer, self.folder / "rustqueue-operator.tar", older, clients, self.folder / "mirrored.tar"]

    def released(self):
        """Archives with the programs of RELEASE, which build_released of scripts/lib.sh makes."""
        folder, built = self.folder / RELEASE, ROOT / "build" / "released" / RELEASE
        archives = [folder / "rustqueue.tar", folder / "rustqueue-operator.tar"]
        if not all(archive.exists() for archive in archives):
            need((built / "rustqueue-operator").exists(), "%s has no programs; scripts/k8s-multi-acceptance builds them" % built)
            # An image also has tools that no Pod runs. Those are of this tree.
            with tempfile.TemporaryDirectory() as programs:
                for program in (*self.programs.glob("rustqueue*"), *built.glob("rustqueue*")):
                    (pathlib.Path(programs) / program.name).unlink(missing_ok=True)
                    (pathlib.Path(programs) / program.name).symlink_to(program)
                run(ROOT / "k8s" / "images" / "build", "--programs", programs, "--into", folder, "--tag", "released")
        return archives
