"""The two versions under test."""
import dataclasses, pathlib, subprocess

from tests.support import ROOT
from tests.support.broker import merge
from tests.support.waiting import need


@dataclasses.dataclass(frozen=True)
class Versions:
    commit: str
    old: pathlib.Path  # the folder with the programs of that commit
    new: pathlib.Path
    simulator: pathlib.Path

    def old_file(self, name):
        return output("git", "-C", ROOT, "show", "%s:%s" % (self.commit, name))

    @property
    def levels(self):
        """The feature levels that the old version writes."""
        files = output("git", "-C", ROOT, "ls-tree", "-r", "--name-only", self.commit, "core/storage").split()
        return (1, 2, 3) if any(name.endswith("/journal.h") for name in files) else (1, 2)

    def had(self, program):
        return (self.old / program).exists()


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
