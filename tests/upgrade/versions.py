"""The two versions under test."""
import dataclasses, pathlib, subprocess

from tests.support import PREVIOUS_RELEASE, ROOT
from tests.support.broker import merge
from tests.support.waiting import need

LEVELS = (1, 2, 3, 4)  # Those that the previous release opens.


@dataclasses.dataclass(frozen=True)
class Versions:
    old: pathlib.Path  # the folder with the programs of the previous release
    new: pathlib.Path


def old_file(name):
    return output("git", "-C", ROOT, "show", f"{PREVIOUS_RELEASE}:{name}")


def old_files(folder, *paths):
    """Writes these files and folders of the previous release into `folder`."""
    folder.mkdir(exist_ok=True)
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", PREVIOUS_RELEASE, *paths])
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    return folder


def start(workspace, program, level=1, config=None, data="data"):
    config = merge({"limits": {"connection_delivery_inflight_bytes": 100 << 20}}, config)  # Feature level 2 needs this.
    return workspace.broker(config, program=program, data=data, level=level).wait_ready().wait_healthy()


def output(*argv):
    done = subprocess.run(list(map(str, argv)), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    need(done.returncode == 0, "%s: %s" % (" ".join(map(str, argv)), (done.stdout + done.stderr)[-600:]))
    return done.stdout


def nothing_lost(old, new, what):
    need(old, "the released version shows no " + what)
    need(set(old) <= set(new), "%s that are gone: %s" % (what, sorted(set(old) - set(new))))


def shape(value, path=""):
    if isinstance(value, dict):
        return {path + " object"}.union(*(shape(item, path + "." + key) for key, item in value.items()))
    if isinstance(value, list):
        return {path + " array"}.union(*(shape(item, path + "[]") for item in value))
    return {path + " " + ("number" if type(value) in (int, float) else type(value).__name__)}
