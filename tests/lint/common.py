"""What the lint scripts share: the sources of the project."""
import pathlib, re, shutil, subprocess

from tests.support import ROOT

CODE = ("core", "io", "services", "sim", "ledger", "bench", "fuzz", "tests")
CPP = {".h", ".cc", ".cpp"}


def tracked() -> list[str]:
    """Files git knows or would add; everything in the tree when this is no checkout."""
    try:
        out = subprocess.run(["git", "ls-files", "-co", "--exclude-standard", "-z"], cwd=ROOT, check=True, capture_output=True).stdout
        names = [n for n in out.decode().split("\0") if n]
    except (OSError, subprocess.CalledProcessError):
        names = [str(p.relative_to(ROOT)) for p in ROOT.rglob("*") if not {"build", ".git", "data"} & set(p.relative_to(ROOT).parts[:1])]
    return sorted(n for n in set(names) if (ROOT / n).is_file())


def cpp(*tops: str) -> list[str]:
    tops = tops or CODE
    return [n for n in tracked() if n.split("/")[0] in tops and pathlib.Path(n).suffix in CPP]


def text(name: str) -> str:
    return (ROOT / name).read_text(errors="replace")


def findings(command: list[str], folder: pathlib.Path = ROOT) -> list[str]:
    """What a linter prints when it objects."""
    if shutil.which(command[0]) is None:
        return ["no %s: `scripts/setup all` installs it" % command[0]]
    done = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return [] if done.returncode == 0 else done.stdout.strip().splitlines() or ["exit status %d" % done.returncode]


def without_comments(source: str) -> str:
    """The source with comments and the insides of string literals blanked out; line numbers stay."""
    def blank(m: re.Match[str]) -> str:
        s = m.group(0)
        if s.startswith("/"):
            return re.sub(r"[^\n]", " ", s)
        return '""' + "\n" * s.count("\n")
    return re.sub(r'R"([^()\\ ]{0,16})\((?:.|\n)*?\)\1"|//[^\n]*|/\*(?:.|\n)*?\*/|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])+\'', blank, source)
