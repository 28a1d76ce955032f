"""What clang-tidy reads: few and large translation units, the build's flags, and a cache of the units that have passed."""
import hashlib, json, os, pathlib, re, shlex, subprocess, time

from tests.lint.common import text
from tests.support import ROOT

INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+)"', re.M)
# The folders of each group use different namespaces, so clang can read them as one translation unit.
GROUPS = {
    "sim": ("bystanders", "cluster", "console", "drills", "gaps", "operator", "originals", "worker"),
    "tests": ("admin", "console", "ctl", "discovery", "flags", "gateway", "ledger", "load", "migration", "nsq", "operator", "proxy",
              "queue", "storage", "wire"),
}


def unit_of(name):
    """The translation unit in which clang reads a file. The names in anonymous namespaces must be unique within it."""
    top, folder = name.split("/")[0], os.path.dirname(name)
    if top == "fuzz" or folder == "tests/bench":     # Each of these files has an entry point of its own.
        return name
    if top == "core":     # Each of its folders has a namespace of its own.
        return top
    return top if name.split("/")[1] in GROUPS.get(top, ()) else folder


def write_unit(folder, name, members):
    folder.mkdir(exist_ok=True)
    source = folder / (name.replace("/", "-") + ".cxx")
    source.write_text("".join('#include "%s"\n' % member for member in members))
    return source


def flags_of(build):
    """Every folder, definition and standard of the build. The other flags are g++'s own, above all its precompiled headers."""
    words = (word for entry in json.loads((build / "compile_commands.json").read_text()) for word in shlex.split(entry["command"]))
    gcc = subprocess.check_output(["g++", "-print-file-name="], text=True).strip()  # The system's libstdc++ is too old.
    return [f"--gcc-install-dir={gcc}", *sorted({word for word in words if word.startswith(("-I", "-D", "-std="))})]


class Passed:
    """The units in which a tool has found nothing. They are remembered by content, headers included, beside the compiler's cache, so
    another clone finds them too. `settings` is whatever else decides the verdict."""

    def __init__(self, build, tool, settings):
        self.folder = pathlib.Path(os.environ.get("CCACHE_DIR") or build / "ccache").parent / ("rustqueue-" + tool)
        self.settings = settings
        self.folder.mkdir(parents=True, exist_ok=True)
        for stamp in self.folder.iterdir():
            if stamp.stat().st_mtime < time.time() - 30 * 86400:
                stamp.unlink(missing_ok=True)

    def findings(self, members, look):
        """What `look()` finds. It is only called if these files have not passed yet."""
        stamp = self.folder / self.key(members)
        found = [] if stamp.exists() else look()
        if not found:
            stamp.touch()
        return found

    def key(self, names):
        seen, open_ = set(), list(names)
        while open_:
            at = open_.pop()
            if at not in seen and (ROOT / at).is_file():
                seen.add(at)
                open_ += INCLUDE.findall(text(at))
        content = [*self.settings, *(n + "\n" + text(n) for n in sorted(seen))]
        return hashlib.sha256("\0".join(content).replace(str(ROOT), "").encode()).hexdigest()[:32]
