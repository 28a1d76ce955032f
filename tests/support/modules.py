"""Python modules from PyPI for one purpose, in a virtual environment of their own."""
import fcntl, hashlib, os, pathlib, shutil, subprocess, sys


def environment(link: str | pathlib.Path, *requirements: str | pathlib.Path, wheels_only: bool = True) -> pathlib.Path:
    """The `bin` of an environment with exactly what the files name. All clones share it in the user's cache, and `link` leads there."""
    link, wanted = pathlib.Path(link), "".join(pathlib.Path(file).read_text() for file in requirements)
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path(os.environ.get("HOME") or link.parent) / ".cache")
    folder = cache.absolute() / "rustqueue-python" / hashlib.sha256((sys.base_prefix + sys.version + wanted).encode()).hexdigest()[:16]
    for each in (link, folder):
        each.parent.mkdir(parents=True, exist_ok=True)
    stamp = folder / "requirements.txt"
    with open(f"{folder}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Stages that run side by side take turns.
        if not stamp.exists():
            shutil.rmtree(folder, ignore_errors=True)
            run(sys.executable, "-m", "venv", str(folder))
            run(str(folder / "bin" / "python"), "-m", "pip", "install", "-q", "--disable-pip-version-check",
                *["--only-binary=:all:"] * wheels_only, *(f"--requirement={file}" for file in requirements))
            stamp.write_text(wanted)
        if link.resolve() != folder.resolve():
            shutil.rmtree(link, ignore_errors=True)
            link.unlink(missing_ok=True)
            link.symlink_to(folder)
    return folder / "bin"


def run(*command: str) -> None:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        sys.exit("Error: %s\n%s" % (" ".join(command), done.stdout[-2000:]))


if __name__ == "__main__":
    print(environment(*sys.argv[1:]) / "python")
