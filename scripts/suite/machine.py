"""What stages need of the machine and scripts/setup cannot install. Each function returns what is lacking, or nothing."""
import functools
import itertools
import os
import pathlib
import platform
import shutil
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]


def system() -> dict[str, str]:
    try:
        return platform.freedesktop_os_release()
    except OSError:
        return {}


def apt() -> str:
    return "" if os.environ.get("RQ_TOOLCHAIN", "apt") == "apt" else "the packages come only from apt, which this clone does not use"


def debian() -> str:
    return apt() or ("" if system().get("ID") == "debian" else "the browser's package exists only in Debian")


def debian_12() -> str:
    return apt() or ("" if system().get("VERSION_CODENAME") == "bookworm" else "the tools and libraries must be those of Debian 12")


def namespaces() -> str:
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    tried = subprocess.run(["env", "unshare", *user, "--net", "--mount", "true"], capture_output=True, text=True)
    return f"this machine does not permit namespaces ({tried.stderr.strip()})" if tried.returncode else ""


def root() -> str:
    return namespaces() if os.geteuid() == 0 else "only root can make the chroots and mounts"


def micromamba() -> str:
    return "" if shutil.which("micromamba") else "micromamba is not on PATH"


def nodes() -> str:
    """Each Node of k8s/cluster mounts its own /var and /run. Without root, the tests skip the Nodes by themselves."""
    if os.geteuid() != 0:
        return ""
    cache = os.environ.get("K8S_DIR") or os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    for folder in (ROOT, pathlib.Path(cache).resolve()):
        if folder.is_relative_to("/var") or folder.is_relative_to("/run"):
            remedy = "move the clone" if folder == ROOT else "set K8S_DIR"
            return f"{folder} is under /var or /run, which a Kubernetes Node cannot see; {remedy}"
    return debian_12()


# A need of a stage is a group of scripts/machine/packages.sh, or one of CONDITIONS. A group that is not listed here needs apt.
CONDITIONS = {"debian-12": (debian_12,), "namespaces": (namespaces,), "micromamba": (micromamba,)}
GROUPS = {"lint": (), "llvm": (debian_12,), "browser": (debian,), "images": (debian_12,), "chroots": (apt, root),
          "nodes": (apt, namespaces, nodes)}


@functools.cache
def installable(group: str) -> str:
    script = '. scripts/lib.sh; may_be_root || missing_packages $(packages_of "$0")'
    missing = subprocess.run(["bash", "-c", script, group], cwd=ROOT, stdout=subprocess.PIPE, text=True).stdout
    return "packages are missing, which root can install with `scripts/setup all`" if missing else ""


def obstacle(needs: str) -> str:
    """Why this machine cannot give a stage what it needs, or nothing."""
    checks = (check for need in needs.split() for check in CONDITIONS.get(need) or GROUPS.get(need, (apt,)))
    groups = (need for need in needs.split() if need not in (*CONDITIONS, "lint"))
    return next(filter(None, itertools.chain((check() for check in checks), map(installable, groups))), "")
