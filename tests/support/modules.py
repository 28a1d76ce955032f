"""Python modules from PyPI for one purpose, in a virtual environment of their own."""
import fcntl, pathlib, shutil, subprocess, sys


def environment(folder: str | pathlib.Path, *requirements: str | pathlib.Path) -> pathlib.Path:
    """The `bin` of `folder`, which holds exactly what the files name. It is made anew when they change."""
    folder, wanted = pathlib.Path(folder), "".join(pathlib.Path(file).read_text() for file in requirements)
    folder.parent.mkdir(parents=True, exist_ok=True)
    stamp = folder / "requirements.txt"
    with open(f"{folder}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Stages that run side by side take turns.
        if not stamp.exists() or stamp.read_text() != wanted:
            shutil.rmtree(folder, ignore_errors=True)
            run(sys.executable, "-m", "venv", str(folder))
            run(str(folder / "bin" / "python"), "-m", "pip", "install", "-q", "--disable-pip-version-check",
                "--only-binary", ":all:", *(f"--requirement={file}" for file in requirements))
            stamp.write_text(wanted)
    return folder / "bin"


def run(*command: str) -> None:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        sys.exit("Error: %s\n%s" % (" ".join(command), done.stdout[-2000:]))


if __name__ == "__main__":
    print(environment(*sys.argv[1:]) / "python")
