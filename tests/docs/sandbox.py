"""A place to paste the manual's commands: private ports, a small disk, and no process that outlives the test."""
import contextlib, os, pathlib, pty, re, shutil, signal, subprocess, threading

from tests.support import ROOT
from tests.support.namespaces import loopback_up, mount
from tests.support.waiting import need, until

NAMESPACES = ("--map-root-user", "--net", "--mount", "--pid", "--fork", "--kill-child")
SECONDS = 60  # only a failing step waits this long
DISK = "512m"  # holds the journals and reserves of four Brokers


def enter(workspace, *more_programs):
    """Returns the root of a copy of the tree. The caller's file runs in NAMESPACES, so it has its own process and environment."""
    tree = workspace.folder / "tree"
    mount(workspace, tree, "-t", "tmpfs", "-o", "size=" + DISK, "tmpfs")
    loopback_up()
    path = os.pathsep.join(map(str, (workspace.programs, *more_programs, os.environ["PATH"])))
    os.environ.update(PROGRAMS=str(workspace.programs), PATH=path, XDG_STATE_HOME=str(tree / "state"))
    for name in [name for name in os.environ if name.lower().endswith("_proxy") or name.startswith("RUSTQUEUE_") or name == "RUST_LOG"]:
        del os.environ[name]
    for folder in ("scripts", "examples", "packaging"):
        shutil.copytree(ROOT / folder, tree / folder)
    shutil.copytree(ROOT / "clients", tree / "clients", ignore=shutil.ignore_patterns("node_modules"))
    shutil.copy(ROOT / "rustqueued.example.toml", tree)
    # scripts/cluster would build a missing web page with npm. No command here opens it.
    (tree / "build" / "ui").mkdir(parents=True)
    (tree / "build" / "ui" / "index.html").touch()
    return tree


def blocks(page):
    return re.findall(r"^```sh\n(.*?)^```$", (ROOT / page).read_text(), re.M | re.S)


def block(page, words):
    """The one command block that has these words. tests/lint/blocks.py reads the calls, so both arguments must be literals."""
    [found] = [each for each in blocks(page) if words in each]
    return found


def listing(page, language, words):
    """The one file or program on the page that has these words."""
    [found] = [each for each in re.findall(r"(?ms)^```%s\n(.*?)^```$" % language, (ROOT / page).read_text()) if words in each]
    return found


def relaxed_disk_limits():
    """The variables that the manual gives for a nearly full disk."""
    return dict(re.findall(r"(RUSTQUEUE_(?:DISK|MIN_FREE)_\w+)=(\d+)", (ROOT / "docs/reference/configuration.md").read_text()))


def own_etc(workspace):
    """Hides /etc behind one with the manual's hosts, user and folder. The namespace has one user, so `rustqueue` is another name of it."""
    etc = workspace.folder / "etc"
    (etc / "rustqueue").mkdir(parents=True)
    for path in ("/etc/alternatives", "/etc/ld.so.cache"):
        if os.path.exists(path):
            subprocess.run(["cp", "-R", path, etc], check=True)
    (etc / "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
    (etc / "hosts").write_text("127.0.0.1 localhost discovery proxy\n")
    (etc / "passwd").write_text("rustqueue:x:0:0::/:/bin/sh\n")
    (etc / "group").write_text("rustqueue:x:0:\n")
    mount(workspace, pathlib.Path("/etc"), "--bind", etc)


def paste(block, tree, **variables):
    """Runs a test's own commands with a pipe, and returns their output. Any command that fails, and any HTTP error status, fails it."""
    (tree / ".curlrc").write_text("fail\nsilent\nshow-error\n")
    done = subprocess.run(["bash", "-e", "-o", "pipefail", "-c", block], cwd=tree, env={**os.environ, "CURL_HOME": str(tree), **variables},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=SECONDS)
    need(done.returncode == 0, "exit status %d of\n%s%s" % (done.returncode, block, done.stdout[-2000:] + done.stderr))
    return done.stdout


class Terminal:
    """A shell on a terminal of its own, where programs print other things than into a pipe, and ask. Each question gets a yes."""

    def __init__(self, script, folder, variables):
        self.keyboard, secondary = pty.openpty()
        self.process = subprocess.Popen(["setsid", "--ctty", "bash", "-c", script], cwd=folder, env=os.environ | variables,
                                        stdin=secondary, stdout=secondary, stderr=secondary,
                                        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        os.close(secondary)
        self.bytes = b""
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        with contextlib.suppress(OSError):  # The last process has closed the terminal.
            while piece := os.read(self.keyboard, 65536):
                self.bytes += piece
                if self.bytes.endswith(b"[y/N] "):
                    os.write(self.keyboard, b"y\n")

    def shown(self):
        return self.bytes.decode(errors="replace").replace("\r\n", "\n")

    def wait(self, seconds=SECONDS):
        """Returns the exit status. A shell that takes longer is killed."""
        try:
            self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.reader.join(SECONDS)
        os.close(self.keyboard)
        return self.process.wait()


def screen(script, folder, seconds=SECONDS, **variables):
    """What a person sees who pastes the block into a terminal. Each `# prints` comment must be a line of it, and no command may fail,
    nor get an HTTP error status."""
    (folder / ".curlrc").write_text("fail\n")
    shell = Terminal("set -e -o pipefail\n" + script, folder, {"CURL_HOME": str(folder), **variables})
    status, shown = shell.wait(seconds), shell.shown()
    need(status == 0, "exit status %d of\n%s%s" % (status, script, shown[-3000:]))
    lines = iter(shown.splitlines())
    need(all(promised in lines for promised in re.findall(r"# prints (.*)", script)), "%sprinted\n%s" % (script, shown))
    return shown


@contextlib.contextmanager
def terminal(command, folder, ready, status=0, **variables):
    """A command that keeps running. The body starts once it has printed `ready`, and Ctrl-C follows the body."""
    shell = Terminal("exec " + command, folder, variables)
    try:
        with contextlib.suppress(AssertionError):
            until("it starts or ends", lambda: ready in shell.shown() or shell.process.poll() is not None, SECONDS)
        need(ready in shell.shown(), "%s did not start:\n%s" % (command, shell.shown()[-2000:]))
        yield shell
    finally:
        if shell.process.poll() is None:
            os.write(shell.keyboard, b"\x03")
        ended = shell.wait()
    need(ended == status, "exit status %d of %s after Ctrl-C:\n%s" % (ended, command, shell.shown()[-2000:]))
