"""Follows the README as an ordinary user of a bare system, in a clone of the last commit.

The caches are empty, and micromamba is on PATH.

    python3 -m tests.install.newcomer debian-12|debian-13|conda [--simulator build/dev/bin/rustqueue-sim] [--home FOLDER]

On Debian the user's sudo asks for a password. With `conda` there is no sudo. The times are
printed and not judged. --home keeps the user's files, and with them the caches of a second run. The test itself needs root.
"""
import argparse, contextlib, os, pathlib, pty, re, select, shutil, signal, sys, tempfile, time

from tests.docs import sandbox
from tests.install import chroot
from tests.support import ROOT
from tests.support.waiting import need

SYSTEMS = {"debian-12": "bookworm", "debian-13": "trixie", "conda": "trixie"}
USER, PASSWORD, HOME = "newcomer", "only in this chroot", "/var/newcomer"
# Versions of Snappy compress the same bytes differently, so the Broker's clients use no compression here.
HASHED = {"--set layers=0": "1..40", "--liveness": "1..10", "--cluster": "1..10", "--console": "1..10", "--operator": "1..5"}


class Terminal:
    """A command of the user, who types the password whenever sudo asks for it."""

    def __init__(self, system, command, folder=HOME + "/rustqueue"):
        self.command, self.printed, self.passwords = command, "", 0
        environment = system.environment() | {"HOME": HOME, "PATH": "/usr/local/bin:/usr/bin:/bin", "TERM": "dumb"}
        self.pid, self.screen = pty.fork()
        if self.pid == 0:
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            os.execve(shutil.which("chroot"), ["chroot", "--userspec=" + USER, system.root, "bash", "-ec", "cd %s\n%s" % (folder, command)],
                      environment)

    def read(self):
        need(select.select([self.screen], [], [], chroot.SECONDS)[0], "%s hangs:\n%s" % (self.command, self.printed[-3000:]))
        try:
            self.printed += os.read(self.screen, 65536).decode(errors="replace").replace("\r", "")
        except OSError:  # The command has closed the terminal.
            return False
        if self.printed.count("[sudo] password") > self.passwords:
            self.passwords += 1
            os.write(self.screen, PASSWORD.encode() + b"\n")
        return True

    def wait_for(self, text):
        while text not in self.printed:
            need(self.read(), "%s ended without %r:\n%s" % (self.command, text, self.printed[-6000:]))

    def finish(self, typed=b""):
        os.write(self.screen, typed)
        while self.read():
            pass
        status = os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        os.close(self.screen)
        self.printed = re.sub(r"\x1b\[K(   building: [^\x1b\n]*)?", "", self.printed)
        need(status == 0, "exit status %d of %s:\n%s" % (status, self.command, self.printed[-12000:]))
        return self.printed


def prepare(system, args, home):
    system.share(home, HOME)
    system.paste("apt-get update && apt-get install --yes --no-install-recommends git %s" % ("" if args.system == "conda" else "sudo"))
    system.paste("useradd --home-dir %s --groups sudo %s && echo '%s:%s' | chpasswd" % (HOME, USER, USER, PASSWORD))
    shutil.copy(shutil.which("micromamba"), system.root / "usr/local/bin")
    chroot.run(["git", "clone", "--quiet", "--bare", "--depth=1", ROOT.as_uri(), system.root / "srv/rustqueue.git"])
    system.paste("chown -R %s: %s && chown -R %s: /srv/rustqueue.git" % (USER, HOME, USER))
    Terminal(system, "rm -rf rustqueue && git clone file:///srv/rustqueue.git", HOME).finish()


def quick_start(system, args):
    start, use = (sandbox.block("README.md", words) for words in ("scripts/run", "curl"))
    began, first = time.monotonic(), Terminal(system, "exec " + start)
    first.wait_for("serving")
    try:
        advice = "".join(re.findall(r"export PATH=.*\n", first.printed))
        printed = Terminal(system, advice + use).finish()
    finally:
        first.finish(typed=b"\x03")
    need(printed.split() == ["OK"], printed)
    need(args.system == "conda" or first.passwords, "sudo never asked for the password")
    return "%d s" % (time.monotonic() - began)


def test_command(system, _):
    began, printed = time.monotonic(), Terminal(system, "scripts/test").finish()
    print("".join("    " + line + "\n" for line in printed.splitlines()), end="")
    need("Left out" in printed and re.search(r"^\d{4,} passed, 0 failed\n\Z", printed, re.M), "the summary is missing")
    need(not Terminal(system, "scripts/setup").finish(), "a second setup has something to do")
    return "%d s" % (time.monotonic() - began)


def no_warnings(system, _):
    warnings = Terminal(system, "cat build/*/warnings.log").finish()
    need(not warnings, warnings[:6000])
    return Terminal(system, ". scripts/lib.sh; c++ --version").finish().splitlines()[0]


def same_trace_hashes(system, args):
    count = 0
    for mode, seeds in HASHED.items():
        arguments = "%s --seeds %s --hashes" % (mode, seeds)
        outputs = chroot.run([args.simulator, *arguments.split()]), Terminal(system, "build/dev/bin/rustqueue-sim " + arguments).finish()
        here, there = (re.findall(r".* hash .*", output) for output in outputs)
        need(here and here == there, "%s: %s" % (arguments, sorted(set(here) ^ set(there))[:6]))
        count += len(here)
    return "%d seeds" % count


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("system", choices=SYSTEMS)
    parser.add_argument("--simulator", default=ROOT / "build/dev/bin/rustqueue-sim")
    parser.add_argument("--home", type=pathlib.Path)
    args = parser.parse_args()
    chroot.enter_own_namespaces()
    with tempfile.TemporaryDirectory(prefix="rustqueue-newcomer-") as folder:
        home = args.home or pathlib.Path(folder, "home")
        home.mkdir(exist_ok=True)
        with contextlib.closing(chroot.Chroot(SYSTEMS[args.system], pathlib.Path(folder))) as system:
            prepare(system, args, home)
            return chroot.report((quick_start, test_command, no_warnings, same_trace_hashes), system, args)


if __name__ == "__main__":
    sys.exit(main())
