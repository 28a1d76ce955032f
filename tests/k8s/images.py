"""The images of the tests: the product's two, those of the previous release, a Broker for a lower feature level, one with clients and one with Python."""
import os, pathlib, platform, re, struct, subprocess, sys, sysconfig, tempfile

from tests.k8s.kube import need
from tests.support import PREVIOUS_PROGRAMS, PREVIOUS_RELEASE, ROOT

ARCHIVE = ROOT / "k8s" / "images" / "archive.py"
NEWER, CLIENTS = "rustqueue:newer", "localhost/clients:test"
PYTHON = "localhost/python:test"
RENAMED = "rustqueue:renamed"   # the programs of NEWER
MIRROR = "mirror.example/"      # in front of the name of an image
RELEASED = "rustqueue:released"
LEVEL_2 = "rustqueue:level-2"   # NEWER with a Broker that stops at feature level 2


def run(*command):
    subprocess.run([str(part) for part in command], check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)


def with_libraries(*programs):
    """What archive.py takes for all that these programs load. Ours find their libstdc++ from /usr/local/bin."""
    listed = subprocess.run(["ldd", *map(str, programs)], capture_output=True, text=True,
                            env={**os.environ, "LD_LIBRARY_PATH": f"/lib/{platform.machine()}-linux-gnu"}).stdout.split()
    paths = sorted({word for word in listed if word.startswith("/") and not word.endswith(":")})
    return ["%s=%s" % (pathlib.Path(path).resolve(), re.sub("^.*(?=/lib/rustqueue/)", "/usr/local", path)) for path in paths]


class Images:
    def __init__(self, folder, programs, clients):
        self.folder, self.programs, self.clients = pathlib.Path(folder), pathlib.Path(programs).resolve(), [pathlib.Path(c).resolve() for c in clients]
        self.folder.mkdir(parents=True, exist_ok=True)

    def make(self):
        """Archives for the nodes."""
        run(ROOT / "k8s" / "images" / "build", "--programs", self.programs, "--into", self.folder, "--tag", "newer")
        newer, renamed, clients = (self.folder / name for name in ("rustqueue.tar", "renamed.tar", "clients.tar"))
        self.for_two_processors(renamed, newer)
        tools = [pathlib.Path("/usr/bin/curl"), *self.clients, self.programs / "rustqueue-ledger"]
        run(ARCHIVE, clients, CLIENTS, "--base", self.folder.parent / "busybox.tar", *with_libraries(*tools), *("%s=/usr/local/bin/%s" % (tool, tool.name) for tool in tools))
        run(ARCHIVE, self.folder / "mirrored.tar", MIRROR + NEWER, "--base", newer)
        return [newer, self.folder / "rustqueue-operator.tar", renamed, clients, self.folder / "mirrored.tar"]

    def with_python(self):
        """The archive of PYTHON: this interpreter, with our library in /library."""
        python, out = pathlib.Path(sys._base_executable).resolve(), self.folder / "python.tar"
        standard = pathlib.Path(sysconfig.get_path("stdlib")).resolve()
        modules = [path for path in standard.rglob("*.py") if not {"test", "site-packages"}.intersection(path.parts) and path.exists()]
        extensions = list(standard.glob("lib-dynload/*.so"))
        library = ("%s=/library/rustqueue/%s" % (path, path.name) for path in (ROOT / "clients/python/rustqueue").glob("*.py"))
        run(ARCHIVE, out, PYTHON, "--env", "PYTHONPATH=/library", "--link", f"/usr/local/bin/python3={python}",
            *with_libraries(python, *extensions), *library,
            *("%s=%s" % (path.resolve(), path) for path in (python, *modules, *extensions)))
        return out

    def for_two_processors(self, out, base):
        """RENAMED as a release joins it. The other processor comes first, with a program that cannot run here, so a Node has to choose."""
        own, other, program = (self.folder / name for name in ("own.tar", "other.tar", "other-program"))
        program.write_bytes(b"\x7fELF\x02\x01\x01" + bytes(9) + struct.pack("<HH", 2, 183 if platform.machine() == "x86_64" else 62) + bytes(100))
        run(ARCHIVE, own, RENAMED, "--base", base)
        run(ARCHIVE, other, RENAMED, "%s=/usr/local/bin/rustqueued" % program)
        run(ARCHIVE, "--join", out, other, own)

    def for_level_2(self):
        """The archive of LEVEL_2. make() comes first."""
        out, broker = self.folder / "level-2.tar", self.programs / "rustqueued-level-2"
        need(broker.exists(), "%s is missing; scripts/k8s-multi-acceptance builds it" % broker)
        run(ARCHIVE, out, LEVEL_2, "--base", self.folder / "rustqueue.tar", "%s=/usr/local/bin/rustqueued" % broker)
        return out

    def released(self):
        """The archives of RELEASED, with the programs of the previous release."""
        folder, built = self.folder / PREVIOUS_RELEASE, PREVIOUS_PROGRAMS
        archives = [folder / "rustqueue.tar", folder / "rustqueue-operator.tar"]
        if not all(archive.exists() for archive in archives):
            need((built / "rustqueue-operator").exists(), "%s has no programs; scripts/k8s-acceptance builds them" % built)
            # An image also has tools that no Pod runs. Those are of this tree.
            with tempfile.TemporaryDirectory() as top:
                programs = pathlib.Path(top, "bin")
                programs.mkdir()
                pathlib.Path(top, "lib").symlink_to(self.programs.parent / "lib")
                for program in (*self.programs.glob("rustqueue*"), *built.glob("rustqueue*")):
                    (programs / program.name).unlink(missing_ok=True)
                    (programs / program.name).symlink_to(program)
                run(ROOT / "k8s" / "images" / "build", "--programs", programs, "--into", folder, "--tag", "released")
        return archives
