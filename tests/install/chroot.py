"""Bare Debian systems in chroots. The caller must be root in a mount namespace of its own."""
import fcntl, os, pathlib, re, shlex, shutil, subprocess, sys

from tests.docs import sandbox
from tests.support import ROOT
from tests.support.report import Report
from tests.support.waiting import need

BASES = ROOT / "build" / "install"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
SECONDS, OFFLINE_SECONDS = 3600, 120
TRUSTED = "/etc/host-certificates.crt"     # npm, pip and conda trust what this machine trusts, such as the certificate of a mirror


def run(argv, **more):
    done = subprocess.run(list(map(str, argv)), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=SECONDS, **more)
    need(done.returncode == 0, "exit status %d of %s:\n%s" % (done.returncode, argv[-1], done.stdout[-2000:]))
    return done.stdout


def enter_own_namespaces():
    """Runs this program again, so that its mounts and processes end with it."""
    if os.geteuid() != 0:
        sys.exit("Error: chroots need root")
    if "RUSTQUEUE_OWN_NAMESPACES" not in os.environ:
        # The shell stays the first process, and reaps the orphans.
        os.execvpe("unshare", ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "-c", '"$@"; exit', "-",
                               sys.executable, *sys.orig_argv[1:]], {**os.environ, "RUSTQUEUE_OWN_NAMESPACES": "1"})


def report(checks, *arguments):
    """Runs each check, and ends the program."""
    results = Report()
    for check in checks:
        results.run(check.__name__.replace("_", " "), check, *arguments)
    results.end()


def use_host_mirrors(root):
    """The packages come from where this machine gets them."""
    shutil.copytree("/etc/apt/apt.conf.d", root / "etc/apt/apt.conf.d", dirs_exist_ok=True)
    for name in ("etc/resolv.conf", "etc/hosts"):
        shutil.copy("/" + name, root / name)
    shutil.copy("/etc/ssl/certs/ca-certificates.crt", root / TRUSTED.lstrip("/"))
    # Debian's installer and its images enable the security archive, and debootstrap does not. Only that archive has clang-tidy 22.
    _, mirror, suite = (root / "etc/apt/sources.list").read_text().split()[:3]
    if suite == "bookworm":
        (root / "etc/apt/sources.list.d/security.list").write_text(f"deb {mirror}-security {suite}-security main\n")


def base(suite):
    """Debian's minimal system, which is made once."""
    folder = BASES / suite
    BASES.mkdir(parents=True, exist_ok=True)
    with open(BASES / (suite + ".lock"), "w") as lock:  # Stages that run side by side take turns.
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "made").exists():
            shutil.rmtree(folder, ignore_errors=True)
            run(["debootstrap", "--variant=minbase", suite, folder])
            (folder / "made").touch()
    return folder


class Chroot:
    def __init__(self, suite, folder):
        # In memory, because unpacking and removing a compiler and Node.js takes minutes on a disk.
        self.memory = folder = folder / "system"
        folder.mkdir()
        run(["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", folder])
        self.root = folder / "root"
        for name in ("root", "changes", "overlay"):
            (folder / name).mkdir()
        run(["mount", "-t", "overlay", "-o", "lowerdir=%s,upperdir=%s,workdir=%s" % (base(suite), folder / "changes", folder / "overlay"), "overlay", self.root])
        for name in ("/proc", "/dev", "/dev/pts"):
            self.share(pathlib.Path(name))
        run(["mount", "-t", "tmpfs", "tmpfs", self.root / "dev/shm"])
        use_host_mirrors(self.root)

    @staticmethod
    def environment(offline=False):
        proxies = {name: value for name, value in os.environ.items() if re.fullmatch(r"(?i).*_proxy|npm_config_.*", name) and not offline}
        trust = dict.fromkeys(("NODE_EXTRA_CA_CERTS", "PIP_CERT", "CONDA_SSL_VERIFY", "MAMBA_SSL_VERIFY"), TRUSTED)
        return {**proxies, **trust, "PATH": PATH, "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive"}

    def share(self, folder, place=None):
        inside = self.root / str(place or folder).lstrip("/")
        inside.mkdir(parents=True, exist_ok=True)
        run(["mount", "--bind", folder, inside])

    def close(self):
        run(["umount", "--recursive", "--lazy", self.memory])

    def shell(self, commands, folder):
        return ["chroot", str(self.root), "bash", "-e", "-o", "pipefail", "-c", "cd %s\n%s" % (folder, commands)]

    def paste(self, commands, folder="/"):
        """Runs a test's own commands with a pipe, and returns their output."""
        return run(self.shell(commands, folder), env=self.environment())

    def screen(self, block, folder="/", offline=False, **variables):
        """Pastes a block of the manual into a terminal, as sandbox.screen does. Offline, it has only a loopback interface of its own."""
        apart = ["unshare", "--net", "--pid", "--fork", "--kill-child", "sh", "-c", 'ip link set lo up && exec "$@"', "-"] if offline else []
        # A failure prints the script, so the variables are in a file. The URL of a proxy may have a password.
        (self.memory / "environment").write_text("\0".join(map("=".join, (self.environment(offline) | variables).items())))
        script = 'mapfile -d "" variables <environment\nexec env -i "${variables[@]}" ' + shlex.join(apart + self.shell(block, folder))
        return sandbox.screen(script, self.memory, OFFLINE_SECONDS if offline else SECONDS)
