"""Bare Debian systems in chroots. The caller must be root in a mount namespace of its own."""
import os, pathlib, re, shutil, subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
BASES = ROOT / "build" / "install"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
SECONDS = 3600
TRUSTED = "/etc/host-certificates.crt"     # npm trusts what this machine trusts, such as the certificate of a mirror


def need(condition, what):
    if not condition:
        raise AssertionError(what)


def run(argv, **more):
    done = subprocess.run(list(map(str, argv)), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=SECONDS, **more)
    need(done.returncode == 0, "exit status %d of %s:\n%s" % (done.returncode, argv[-1], done.stdout[-2000:]))
    return done.stdout


def base(suite):
    """Debian's minimal system, which is made once."""
    folder = BASES / suite
    if not (folder / "made").exists():
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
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
        for name in ("/proc", "/dev"):
            self.share(pathlib.Path(name))
        # The packages come from where this machine gets them.
        shutil.copytree("/etc/apt/apt.conf.d", self.root / "etc/apt/apt.conf.d", dirs_exist_ok=True)
        for name in ("etc/resolv.conf", "etc/hosts"):
            shutil.copy("/" + name, self.root / name)
        shutil.copy("/etc/ssl/certs/ca-certificates.crt", self.root / TRUSTED.lstrip("/"))

    def share(self, folder):
        inside = self.root / folder.relative_to("/")
        inside.mkdir(parents=True, exist_ok=True)
        run(["mount", "--bind", folder, inside])

    def close(self):
        run(["umount", "--recursive", "--lazy", self.memory])

    def paste(self, block, folder="/", offline=False, **variables):
        """Runs a block of the manual whole. Offline, it has only a loopback interface of its own."""
        environment = {name: value for name, value in os.environ.items() if re.fullmatch(r"(?i).*_proxy|npm_config_.*", name) and not offline}
        environment |= {"PATH": PATH, "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive", "NODE_EXTRA_CA_CERTS": TRUSTED, **variables}
        apart = ["unshare", "--net", "--pid", "--fork", "--kill-child", "sh", "-c", 'ip link set lo up && exec timeout 120 "$@"', "-"] if offline else []
        return run([*apart, "chroot", self.root, "bash", "-e", "-o", "pipefail", "-c", "cd %s\n%s" % (folder, block)], env=environment)
