"""A wall clock that is ahead, for one program.

libfaketime cannot do this for us. It also moves the deadlines of a monotonic timerfd, so timers fire early, and their deadlines are
invalid on a machine that has been up for less than the shift.
"""
import subprocess
from pathlib import Path


def ahead_by(seconds: int, folder: Path) -> dict[str, str]:
    """The environment for such a program. The library that it preloads is built in `folder`."""
    library = folder / "shifted_clock.so"
    if not library.exists():
        subprocess.run(["g++", "-O2", "-shared", "-fPIC", Path(__file__).with_name("shifted_clock.cpp"), "-o", library], check=True)
    return {"LD_PRELOAD": str(library), "SHIFT_SECONDS": str(seconds)}
