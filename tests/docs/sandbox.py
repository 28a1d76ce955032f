"""A place to paste the manual's commands: private ports, a small disk, and no process that outlives the test."""
import contextlib, os, pathlib, pty, re, shutil, signal, subprocess, tempfile, time

from tests.support import ROOT
from tests.support.namespaces import loopback_up, mount
from tests.support.waiting import need

NAMESPACES = ("--map-root-user", "--net", "--mount", "--pid", "--fork", "--kill-child")
SECONDS = 60  # only a failing step waits this long
DISK = "512m"  # holds the journals and reserves of four Brokers, far below the 10 GiB that production limits keep free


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
    shutil.copy(ROOT / "rustqueued.example.toml", tree)
    # scripts/cluster would build a missing web page with npm. No command here opens it.
    (tree / "build" / "ui").mkdir(parents=True)
    (tree / "build" / "ui" / "index.html").touch()
    return tree


def blocks(page):
    return re.findall(r"^```sh\n(.*?)^```$", (ROOT / page).read_text(), re.M | re.S)


def paste(block, tree, **variables):
    """Runs a block whole and returns its output. Any command that fails, and any HTTP error status, fails the block."""
    (tree / ".curlrc").write_text("fail\nsilent\nshow-error\n")
    done = subprocess.run(["bash", "-e", "-o", "pipefail", "-c", block], cwd=tree, env={**os.environ, "CURL_HOME": str(tree), **variables},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=SECONDS)
    need(done.returncode == 0, "exit status %d of\n%s%s" % (done.returncode, block, done.stderr))
    return done.stdout


def screen(script, tree, seconds=SECONDS):
    """What a person sees who pastes the script into a terminal, where programs print other things than into a pipe."""
    main, secondary = pty.openpty()
    shown = b""
    with subprocess.Popen(["timeout", str(seconds), "bash", "-c", script], cwd=tree, stdin=subprocess.DEVNULL, stdout=secondary,
                          stderr=secondary):
        os.close(secondary)
        with contextlib.suppress(OSError):  # The last process has closed the terminal.
            while piece := os.read(main, 65536):
                shown += piece
    os.close(main)
    return shown.decode().replace("\r\n", "\n")


@contextlib.contextmanager
def terminal(command, tree, ready):
    """A command that keeps running. The body starts once it has printed `ready`, and Ctrl-C follows the body."""
    with tempfile.NamedTemporaryFile("a+") as output:
        process = subprocess.Popen(["bash", "-c", "exec " + command], cwd=tree, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                   start_new_session=True, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        printed = pathlib.Path(output.name).read_text
        try:
            deadline = time.monotonic() + SECONDS
            while ready not in printed():
                need(process.poll() is None and time.monotonic() < deadline, "%s did not start:\n%s" % (command, printed()[-2000:]))
                time.sleep(0.05)
            yield
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGINT)
            process.wait(SECONDS)
        need(process.returncode == 0, "exit status %d of %s after Ctrl-C:\n%s" % (process.returncode, command, printed()[-2000:]))
