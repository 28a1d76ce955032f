"""Runs the whole setup as root in a Debian 12 that has stand-ins for Docker's packages, and checks what it has changed. It needs root."""
import contextlib, pathlib, shutil, sys, tempfile

from tests.install import chroot
from tests.support import ROOT
from tests.support.waiting import need

DOCKER = {"containerd.io": "Conflicts: containerd, runc\nProvides: containerd, runc\n", "docker-ce": "Depends: containerd.io\n"}


def make_package(system, name, relations="", postinst="true"):
    folder = system.root / "tmp" / name / "DEBIAN"
    folder.mkdir(parents=True)
    (folder / "control").write_text("Package: %s\nVersion: 1\nArchitecture: all\nMaintainer: none\n%sDescription: stand-in\n" % (name, relations))
    (folder / "postinst").write_text("#!/bin/sh\n%s\n" % postinst)
    (folder / "postinst").chmod(0o755)
    system.paste("dpkg-deb --build /tmp/" + name)
    return "/tmp/%s.deb" % name


def installed(system):
    return set(system.paste("dpkg-query -W -f='${db:Status-Status} ${Package}\\n' | sed -n 's/^installed //p'").split())


def enabled(system):
    """What the next boot would start."""
    return {path.name for pattern in ("etc/systemd/system/*.wants/*", "etc/rc2.d/S*") for path in system.root.glob(pattern)}


def whole_setup(system):
    packages, services = installed(system), enabled(system)
    said = system.paste("scripts/setup all", "/src")
    need("chromium-headless-shell" in said and "prometheus" in said, "it does not say what it installs: " + said)
    need(packages <= installed(system), "removed: %s" % (packages - installed(system)))
    need(enabled(system) == services, "enabled: %s" % (enabled(system) - services))
    # In this PID namespace, ss names only the processes that the test has started.
    listening = [line for line in chroot.run(["ss", "--listening", "--tcp", "--udp", "--processes"]).splitlines() if "users:" in line]
    need(not listening, listening)
    system.paste(". scripts/lib.sh; for program in containerd runc prometheus promtool; do $program --version; done", "/src")
    need(not system.paste("scripts/setup all", "/src"), "a second setup has something to do")


def a_conflict_is_refused_by_name(system):
    packages = installed(system)
    said = system.paste("! bash -c '. scripts/lib.sh; install_packages containerd'", "/src")
    need("containerd.io docker-ce" in said.partition("Error: ")[2] and installed(system) == packages, said)


def no_package_may_start_its_service(system):
    package = make_package(system, "daemon", postinst="/usr/sbin/policy-rc.d daemon start; echo policy answers $?")
    need("policy answers 101" in system.paste("scripts/machine/install " + package, "/src"), "the start was permitted")
    need(not (system.root / "usr/sbin/policy-rc.d").exists(), "the policy stays behind")


def main():
    chroot.enter_own_namespaces()
    with tempfile.TemporaryDirectory(prefix="rustqueue-harmless-") as folder:
        with contextlib.closing(chroot.Chroot("bookworm", pathlib.Path(folder))) as system:
            shutil.copytree(ROOT / "scripts", system.root / "src/scripts")
            docker = " ".join(make_package(system, name, relations) for name, relations in DOCKER.items())
            system.paste("apt-get update && apt-get install --yes busybox " + docker)
            return chroot.report((whole_setup, a_conflict_is_refused_by_name, no_package_may_start_its_service), system)


if __name__ == "__main__":
    sys.exit(main())
