"""Installs a release in bare chroots by pasting the blocks of docs/install.md, and uses what was installed.

    python3 -m tests.install.run [--assets build/assets] [--only NAME...]

It needs root, debootstrap and qemu-user, and the assets of scripts/package: both archives and the Debian package.
"""
import argparse, contextlib, os, pathlib, platform, re, shlex, shutil, subprocess, sys, tarfile, tempfile, time, urllib.request

from tests.install import chroot
from tests.support import ROOT
from tests.support.broker import Broker
from tests.support.client import Nsq
from tests.support.consumer import consume
from tests.support.ports import free_port
from tests.support.report import Report
from tests.support.waiting import need

VERSION = (ROOT / "version.txt").read_text().strip()
BLOCKS = dict(re.findall(r"^## (.*?)\n.*?^```sh\n(.*?)^```$", (ROOT / "docs/install.md").read_text(), re.M | re.S))
INSIDE = "RUSTQUEUE_INSTALL_TEST"


def survives_sigkill(broker, folder):
    bodies = [b"message %d" % i for i in range(1000)]
    *wrapper, program = shlex.split(broker)
    with Broker(program, folder / "data", wrapper=wrapper) as server:
        server.wait_ready()
        with Nsq(server.tcp) as producer:
            for at in range(0, len(bodies), 10):
                producer.mpub("t", bodies[at:at + 10])
        server.restart(wrapper=wrapper)
        got = [message.body for message in consume(server.tcp, "t", "c", len(bodies))]
        missing = set(bodies).difference(got)
        need(not missing, "%d of %d messages are missing" % (len(missing), len(bodies)))


def finds_its_page(console):
    port = free_port()
    process = subprocess.Popen([*console.split(), "--brokers", "127.0.0.1:%d" % free_port(), "--address", "127.0.0.1:%d" % port],
                               stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        deadline, page = time.monotonic() + 60, ""
        while "<script" not in page:
            need(process.poll() is None and time.monotonic() < deadline, "the Console serves no page: " + page[:200])
            with contextlib.suppress(OSError):
                page = urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:%d/" % port, timeout=10).read().decode()
            time.sleep(0.05)
    finally:
        process.kill()
        process.wait()


def use(system, programs, folder, user="root"):
    (folder / "work").mkdir(mode=0o777)
    (folder / "work").chmod(0o777)
    system.share(folder / "work")
    inside = "chroot --userspec=%s %s %s/" % (user, system.root, programs)
    survives_sigkill(inside + "rustqueued", folder / "work")
    finds_its_page(inside + "rustqueue-console")
    system.screen(BLOCKS["First run"], offline=True)


def archive(suite):
    def install(assets, folder):
        with contextlib.closing(chroot.Chroot(suite, folder)) as system:
            system.share(assets)
            system.screen(BLOCKS["Archive"], assets, offline=True)
            use(system, "/opt/rustqueue/bin", folder)
    return install


def debian_package(assets, folder):
    with contextlib.closing(chroot.Chroot("bookworm", folder)) as system:
        system.share(assets)
        system.screen(BLOCKS["Debian package"], assets)
        unit = (system.root / "lib/systemd/system/rustqueued.service").read_text()
        need("ExecStart=/usr/bin/rustqueued --config /etc/rustqueue/rustqueue.toml" in unit and "User=rustqueue" in unit, unit)
        need(system.paste("stat -c '%U %a' /var/lib/rustqueue").split() == ["rustqueue", "700"], "the data directory is not the Broker's alone")
        use(system, "/usr/bin", folder, "rustqueue")
        system.paste("touch /var/lib/rustqueue/FORMAT; dpkg --purge rustqueue; test -e /var/lib/rustqueue/FORMAT; test ! -e /usr/bin/rustqueued")


def source(_, folder):
    """The compiler's cache of this machine saves the compiling where the same sources were compiled before."""
    with contextlib.closing(chroot.Chroot("bookworm", folder)) as system:
        chroot.run(["git", "clone", "--quiet", ROOT.as_uri(), system.root / "src"])
        shutil.copy(shutil.which("micromamba"), system.root / "usr/local/bin")
        cache = pathlib.Path(os.environ.get("CCACHE_DIR", folder / "ccache"))
        cache.mkdir(exist_ok=True)
        system.share(cache)
        ccache = {name: value for name, value in os.environ.items() if name.startswith("CCACHE_")} | {"CCACHE_BASEDIR": "/src"}
        system.screen(BLOCKS["From source"], "/src", CMAKE_BUILD_PARALLEL_LEVEL=str(os.cpu_count()), **ccache)
        system.paste("rm -r /src /root/.cache/rustqueue")
        use(system, "/usr/local/bin", folder)


def aarch64(assets, folder):
    """The folder of libc6-arm64-cross has only the C library."""
    with tarfile.open(assets / ("rustqueue-%s-linux-aarch64.tar.gz" % VERSION)) as tar:
        tar.extractall(folder)
    emulator = "" if platform.machine() == "aarch64" else "qemu-aarch64 -L /usr/aarch64-linux-gnu "
    programs = folder / ("rustqueue-" + VERSION) / "bin"
    for program in programs.iterdir():
        printed = chroot.run([*emulator.split(), program, "--version"])
        expected = f"nsqd v1.3.0 (built w/rustqueue{VERSION})" if program.name == "rustqueue-nsqd" else f"{program.name} {VERSION}"
        need(printed.strip() == expected, "%s --version printed %r" % (program.name, printed))
    survives_sigkill("%s%s/rustqueued" % (emulator, programs), folder)
    finds_its_page("%s%s/rustqueue-console" % (emulator, programs))


CHECKS = {"archive-debian-12": archive("bookworm"), "archive-debian-13": archive("trixie"), "debian-package": debian_package, "source": source, "aarch64": aarch64}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--assets", type=pathlib.Path, default=ROOT / "build" / "assets")
    parser.add_argument("--only", nargs="+", choices=CHECKS, default=list(CHECKS))
    args = parser.parse_args()
    if INSIDE not in os.environ:
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, *sys.orig_argv[1:]], {**os.environ, INSIDE: "1"})
    report = Report()
    for name in args.only:
        with tempfile.TemporaryDirectory(prefix="rustqueue-install-") as folder:
            report.run(name, CHECKS[name], args.assets.resolve(), pathlib.Path(folder))
    report.end()


if __name__ == "__main__":
    sys.exit(main())
