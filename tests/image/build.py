"""Builds every Dockerfile with Buildah, which needs no daemon, and uses the results. It needs root.

    python3 -m tests.image.build [--only compose cluster_images toolchain]

No registry is asked: Debian 12's minimal system stands in for the base images. The services of compose.yaml run in a chroot of the
image, as its user, on a read-only root.
"""
import argparse, contextlib, json, os, pathlib, re, shutil, subprocess, sys, tarfile, tempfile, time, urllib.request

from tests.image import verify
from tests.install import chroot
from tests.install.chroot import run
from tests.support import ROOT
from tests.support.consumer import consume
from tests.support.ports import free_port
from tests.support.waiting import START_SECONDS, STOP_SECONDS, need

VERSION = (ROOT / "version.txt").read_text().strip()


class Builder:
    """Buildah with a store of its own."""

    def __init__(self, folder):
        self.folder = folder
        self.cache = pathlib.Path(os.environ.get("CCACHE_DIR", folder / "ccache"))
        self.cache.mkdir(parents=True, exist_ok=True)
        base = self("from", "scratch")
        root = pathlib.Path(self("mount", base))
        run(["cp", "-aT", chroot.base("bookworm"), root])
        chroot.use_host_mirrors(root)
        self("config", *("--env=%s=%s" % each for each in (chroot.Chroot.environment() | {"CCACHE_DIR": "/var/cache/ccache"}).items()), base)
        self("commit", "--quiet", base, "base")
        shutil.copy(shutil.which("micromamba"), root / "usr/bin")
        self("commit", "--quiet", base, "mambaorg/micromamba:2")

    def __call__(self, *arguments):
        return run(["buildah", "--root", self.folder / "store", "--runroot", self.folder / "run", "--storage-driver", "overlay",
                    "--log-level", "error", *arguments], env={**os.environ, "BUILDAH_ISOLATION": "chroot"}).strip()

    def build(self, file):
        """Returns a container of the image."""
        self("tag", "base", *re.findall(r"^FROM (debian:\S+)", (ROOT / file).read_text(), re.M))
        self("build", "--pull-never", "--volume", "%s:/var/cache/ccache" % self.cache, "--file", ROOT / file, "--tag", "result", ROOT)
        return self("from", "--pull-never", "result")


@contextlib.contextmanager
def running(root, argv, variables=()):
    process = subprocess.Popen(["chroot", "--userspec=65532:65532", root, *argv], env={"PATH": chroot.PATH, **dict(variables)},
                               stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    try:
        yield
    finally:
        process.terminate()
        need(process.wait(STOP_SECONDS) == 0, "exit status %d of %s" % (process.returncode, argv))


def wait_for(port, path, text=""):
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError), urllib.request.urlopen("http://127.0.0.1:%d%s" % (port, path), timeout=5) as response:
            if text in response.read().decode():
                return
        time.sleep(0.1)
    need(False, "%s never showed %r" % (path, text))


def compose(builder):
    """A new volume gets level 4 and keeps it, and a volume of level 1 keeps that."""
    root = pathlib.Path(builder("mount", builder.build("Dockerfile")))
    run(["mount", "-o", "bind,ro", root, root])
    for name in ("proc", "dev"):
        run(["mount", "--bind", "/" + name, root / name])
    services = verify.compose_file()["services"]
    tcp, http, page = (free_port() for _ in range(3))
    broker = ["rustqueued", *services["rustqueue"]["command"]]
    console = [word.replace("rustqueue:4151", "127.0.0.1:%d" % http)
               for word in services["console"]["entrypoint"] + services["console"]["command"]]
    console += ["--address", "127.0.0.1:%d" % page]
    variables = {name: re.sub(r"\$\{\w+:-(.*)\}", r"\1", value) for name, value in services["rustqueue"]["environment"].items()}
    variables |= {"RUSTQUEUE_TCP_ADDRESS": "127.0.0.1:%d" % tcp, "RUSTQUEUE_HTTP_ADDRESS": "127.0.0.1:%d" % http}
    for level in 4, 1:
        run(["mount", "-t", "tmpfs", "-o", "uid=65532,gid=65532,size=512m", "tmpfs", root / "data"])
        with running(root, broker, variables | ({"RUSTQUEUE_STORAGE_FEATURE_LEVEL": "1"} if level == 1 else {})):
            wait_for(http, "/v1/health")
            run(["chroot", root, "curl", "-fsS", "-d", "hello", "http://127.0.0.1:%d/pub?topic=greetings" % http])
        with running(root, broker, variables), running(root, console):
            wait_for(http, "/v1/health")
            wait_for(page, "/", "<script")
            wait_for(page, "/api/v1/snapshot", "greetings")
            need(len(consume(tcp, "greetings", "readers", 1)) == 1, "the message is gone")
        stored = json.loads((root / "data/COMPATIBILITY").read_text())["active_writer_feature_level"]
        need(stored == level, "level %d instead of %d" % (stored, level))
    run(["mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", root / "dev/shm"])
    with running(root, ["rustqueued", "--dev"], {name: value for name, value in variables.items() if name.endswith("_ADDRESS")}):
        wait_for(http, "/v1/health")
    need(not list((root / "dev/shm").iterdir()), "--dev has left its directory")
    need(VERSION in run(["chroot", root, "rustqueue-nsqd", "--version"]), "the version of rustqueue-nsqd")


def cluster_images(builder):
    root = pathlib.Path(builder("mount", builder.build("k8s/images/Dockerfile")))
    for name, program in ("rustqueue", "rustqueued"), ("rustqueue-operator", "rustqueue-operator"):
        with tarfile.open(root / (name + ".tar")) as tar:
            need("%s:%s" % (name, VERSION) in tar.extractfile("index.json").read().decode(), "the tag of " + name)
        container = builder("from", "--quiet", "oci-archive:%s/%s.tar" % (root, name))
        need(builder("run", container, "/usr/local/bin/" + program, "--version").split() == [program, VERSION], "the version of " + program)
        variables = json.loads(builder("inspect", container))["OCIv1"]["config"]["Env"]
        need("RUSTQUEUE_LISTEN_EVERYWHERE=true" in variables, "%s listens only on loopback" % name)


def toolchain(builder):
    """A user without a name or sudo, as under scripts/container, finds everything installed."""
    container, clone = builder.build("packaging/toolchain.Dockerfile"), builder.folder / "clone"
    run(["git", "clone", "--quiet", "--depth=1", ROOT.as_uri(), clone])
    run(["chown", "-R", "501:20", clone])
    said = builder("run", "--user", "501:20", "--volume", "%s:/src" % clone, container, "bash", "-c",
                   "scripts/setup test lint llvm go && cmake --preset dev && scripts/check --static")
    need(said.endswith(" 0 failed, 0 skipped"), said[-2000:])


def main():
    checks = {each.__name__: each for each in (compose, cluster_images, toolchain)}
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--only", nargs="+", choices=checks, default=list(checks))
    args = parser.parse_args()
    chroot.enter_own_namespaces()
    with tempfile.TemporaryDirectory(prefix="rustqueue-image-") as folder:
        run(["mount", "-t", "tmpfs", "tmpfs", folder])
        try:
            return chroot.report([checks[name] for name in args.only], Builder(pathlib.Path(folder)))
        finally:
            run(["umount", "--lazy", folder])


if __name__ == "__main__":
    sys.exit(main())
