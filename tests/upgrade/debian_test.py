"""dpkg installs, upgrades, rolls back and purges the package. Each version is packed by its own script, with its own files."""
import re, shutil, subprocess, sys

import pytest

from tests.support import ROOT
from tests.support.ports import reachable
from tests.upgrade.machine import (NAMESPACES, REMOTE, Machine, has_all_jobs, post, publish_jobs, pulls, running_version,
                                   wait_healthy)
from tests.upgrade.versions import old_files

pytestmark = pytest.mark.namespaces(*NAMESPACES)

NEW = (ROOT / "version.txt").read_text().strip()
CONFIG, DATA, UNITS = "/etc/rustqueue/rustqueue.toml", "/var/lib/rustqueue", "/etc/systemd/system"
DROP_IN = UNITS + "/rustqueued.service.d/00-rustqueue-listen-everywhere.conf"
RESTART = "systemctl daemon-reload; systemctl restart rustqueued.service"
PACK = """
import pathlib, sys, debian, libraries
version, architecture, *programs = sys.argv[1:]
contents = {path.name: path.read_bytes() for path in map(pathlib.Path, programs)}
own = {path.name: path.read_bytes() for path in libraries.own_folder(pathlib.Path(programs[0]).parent).iterdir()}
sys.stdout.buffer.write(debian.package(version, architecture, contents, own, {}, "0"))
"""


def pack(tree, programs):
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    return subprocess.check_output([sys.executable, "-B", "-c", PACK, (tree / "version.txt").read_text().strip(), architecture,
                                    programs / "rustqueued", programs / "rustqueue-discovery"], cwd=tree / "scripts/release")


@pytest.fixture(scope="module")
def packages(shared, options):
    if not options.older:
        pytest.skip("it needs --older")
    old = old_files(shared.folder / "old", "scripts/release", "packaging", "docs/operations", "helm", "README.md", "version.txt",
                    "rustqueued.example.toml")
    return {"old.deb": pack(old, options.older.absolute()), "new.deb": pack(ROOT, shared.programs)}


@pytest.fixture
def machine(workspace, packages):
    machine = Machine(workspace)
    for name, content in packages.items():
        machine.path(name).write_bytes(content)
    machine.run("rm -f /etc/dpkg/dpkg.cfg.d/*")  # This machine's options may answer dpkg's questions.
    machine.path("/run/systemd/system").mkdir(parents=True)
    shutil.copy(ROOT / "tests/upgrade/systemctl.py", machine.path("/usr/local/sbin/systemctl"))
    yield machine
    machine.run("systemctl stop rustqueued.service; systemctl stop rustqueue@discovery.service")


def restart(machine):
    machine.run(RESTART)
    wait_healthy()


def start_old(machine, **lines):
    """Installs the previous release, and adds each of `lines` to the section of its name. Returns the version."""
    machine.run("dpkg --install old.deb")
    machine.write("/etc/rustqueue/admin.token", "secret")
    for section, line in lines.items():
        machine.write(CONFIG, machine.path(CONFIG).read_text().replace(f"\n[{section}]\n", f"\n[{section}]\n{line}\n"))
    restart(machine)
    publish_jobs()
    return running_version()


def upgrade(machine, typed=""):
    said = machine.run("dpkg --install new.deb", typed)
    wait_healthy()
    return said


def open_ports():
    """Those that other machines reach."""
    return [port for port in (4150, 4151, 4161) if reachable(port, REMOTE)]


def test_a_new_installation_is_private_and_stays_so(machine):
    machine.run("dpkg --install new.deb")
    assert machine.run("systemctl show --property MainPID --value rustqueued.service") == "0\n", "the package has started the Broker"
    restart(machine)
    publish_jobs()
    upgrade(machine)
    assert open_ports() == [] and pulls() and machine.level(DATA) == 4 and has_all_jobs()
    assert machine.run(f"stat -c '%U %a' {DATA}; find {DATA} -perm /007") == "rustqueue 700\n"


def test_an_unedited_configuration_changes_nothing(machine):
    start_old(machine)
    upgrade(machine)
    assert re.findall(r"^\w+ = .*", machine.path(CONFIG).read_text(), re.M) == [f'data_path = "{DATA}"']
    assert running_version() == NEW and open_ports() == []
    assert pulls() and machine.level(DATA) == 4 and has_all_jobs()


def test_an_edited_configuration_keeps_its_addresses_token_and_level(machine):
    start_old(machine, network='http_address = "0.0.0.0:4151"', storage="feature_level = 1",
              security='admin_token_file = "/etc/rustqueue/admin.token"')
    machine.run(f"sed -i '/^feature_level/d' {CONFIG}")  # Now only the data has the level.
    assert "[default=N]" in upgrade(machine, "\n")
    assert running_version() == NEW and open_ports() == [4151]
    assert (post("/topic/create?topic=new"), post("/topic/create?topic=new", token="secret")) == (401, 200)
    assert machine.level(DATA) == 1 and has_all_jobs()


def test_accepting_the_new_configuration_opens_nothing(machine):
    old = start_old(machine, security='admin_token_file = "/etc/rustqueue/admin.token"')
    assert f"Copy your settings from {CONFIG}.dpkg-old" in upgrade(machine, "Y\n")
    assert running_version() == old and post("/topic/delete?topic=t") == 401
    restart(machine)
    assert open_ports() == [] and has_all_jobs()
    assert "not restarted" not in upgrade(machine), "the file of an earlier upgrade still counts"


def test_a_broker_that_could_not_start_again_keeps_running(machine):
    """Only the unit's variable names the missing file, so a check of the configuration alone would pass."""
    machine.write(UNITS + "/rustqueued.service.d/override.conf", "[Service]\nEnvironmentFile=/etc/rustqueue/broker.env\n")
    machine.write("/etc/rustqueue/broker.env", "RUSTQUEUE_SECURITY_ADMIN_TOKEN_FILE=/etc/rustqueue/admin.token\n")
    old = start_old(machine)
    machine.run("mv /etc/rustqueue/admin.token /etc/rustqueue/moved")
    said = upgrade(machine)
    assert "was not restarted" in said and "admin_token_file" in said and running_version() == old
    machine.run("mv /etc/rustqueue/moved /etc/rustqueue/admin.token")
    restart(machine)
    assert running_version() == NEW and has_all_jobs()


def test_what_the_upgrade_from_0_16_has_kept_lasts_until_a_purge(machine):
    """That upgrade has left a drop-in, and data at level 3 without the marker of a new installation."""
    def is_as_before(version):
        wait_healthy()
        return (running_version(), open_ports(), pulls(), machine.level(DATA)) == (version, [4150, 4151], False, 3)
    machine.write(DROP_IN, "[Service]\nEnvironment=RUSTQUEUE_LISTEN_EVERYWHERE=true\n")
    old = start_old(machine, storage="feature_level = 3")
    machine.run(f"sed -i '/^feature_level = 3/d' {CONFIG}; rm {DATA}/installed-since-0.17")
    restart(machine)
    for package, version in ("new.deb", NEW), ("old.deb", old), ("new.deb", NEW):
        machine.run("dpkg --force-confold --install " + package)
        assert is_as_before(version)
    machine.run("dpkg --remove rustqueue; dpkg --force-confold --install new.deb")
    restart(machine)
    assert is_as_before(NEW) and has_all_jobs()
    machine.run("dpkg --purge rustqueue")
    assert not list(machine.path(UNITS).glob("rustqueue*")) and machine.path(DATA + "/FORMAT").exists()
