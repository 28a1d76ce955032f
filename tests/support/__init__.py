"""The harness for tests of real processes. README.md has a map of it."""
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The commit of the one release that this tree must work beside. scripts/lib.sh reads the same file.
PREVIOUS_RELEASE = (ROOT / "tests/previous_release.txt").read_text().strip()
PREVIOUS_PROGRAMS = ROOT / "build/released" / PREVIOUS_RELEASE  # build_released of scripts/lib.sh puts them there.
