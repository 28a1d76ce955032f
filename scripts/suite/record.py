"""Which stages of the gate have passed on a commit, so that the gate can be finished in parts."""
import hashlib
import os
import pathlib
import subprocess

# Variables that change what a stage proves. A pass counts only for a run with the same values.
SETTINGS = ("RQ_WERROR", "RQ_TOOLCHAIN", "CXX", "SIM_", "SOAK_", "FUZZ_", "HELM=", "IPV6=", "PYTEST_ADDOPTS", "GTEST_", "RC_PARAMS",
            "K8S_FROM_SOURCE")


def clean_commit(tree: pathlib.Path) -> str:
    """Empty if the tree differs from its commit, or has none."""
    status, head = (subprocess.run(["git", "-C", str(tree), *words], capture_output=True, text=True)
                    for words in (["status", "--porcelain", "--untracked-files=normal"], ["rev-parse", "HEAD"]))
    return "" if status.returncode or status.stdout or head.returncode else head.stdout.strip()


class Record:
    """It has one file for each stage, with the number of its tests."""

    def __init__(self, tree: pathlib.Path, folder: pathlib.Path) -> None:
        self.tree, self.commit = tree, clean_commit(tree)
        settings = sorted(each for each in map("=".join, os.environ.items()) if each.startswith(SETTINGS))
        self.folder = folder / f"{self.commit}-{hashlib.sha256(repr(settings).encode()).hexdigest()[:8]}"

    def passed(self, stage: str) -> int | None:
        try:
            return int((self.folder / stage).read_text())
        except (FileNotFoundError, ValueError):
            return None

    def forget(self, stage: str) -> None:
        (self.folder / stage).unlink(missing_ok=True)

    def add(self, stage: str, tests: int) -> None:
        if self.commit and clean_commit(self.tree) != self.commit:
            print("== the tree has changed, so no further stage is recorded", flush=True)
            self.commit = ""
        if self.commit:
            self.folder.mkdir(parents=True, exist_ok=True)
            (self.folder / stage).write_text(f"{tests}\n")
