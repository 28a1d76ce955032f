"""Chooses the planted bugs that one commit proves: those that its recent changes can affect, and a tenth of the others.

The proofs test the tests, so the gate can have the rest.
"""
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Collection, Sequence

import catalogue
import rules

EVERY = 10
RECENT_COMMITS = 20  # On main, nothing says where the latest submission began.


def git(*arguments: str) -> str:
    """Nothing if it fails, as in a shallow clone. Only the tenth is left then."""
    done = subprocess.run(["git", *arguments], cwd=catalogue.ROOT, capture_output=True, text=True)
    return done.stdout if done.returncode == 0 else ""


def base_commit() -> str:
    fork = git("merge-base", "HEAD", "origin/main")
    return (fork if fork and fork != git("rev-parse", "HEAD") else git("rev-parse", "--verify", f"HEAD~{RECENT_COMMITS}")).strip()


def catalogue_at(commit: str) -> list[catalogue.Bug]:
    with tempfile.TemporaryDirectory() as folder:
        for name in git("ls-tree", "--name-only", commit, "sim/plants/").split():
            if name.endswith(".toml"):
                pathlib.Path(folder, pathlib.Path(name).name).write_text(git("show", f"{commit}:{name}"))
        return catalogue.read(pathlib.Path(folder))


def choose(bugs: Sequence[catalogue.Bug], before: Sequence[catalogue.Bug], changed_files: Collection[str],
           changed_rules: Collection[str], seed: int) -> list[catalogue.Bug]:
    def is_affected(bug: catalogue.Bug) -> bool:
        named_rules = (name for catch in bug.catches for name in re.findall(r"[A-Z]+\d+", catch.failure))
        return (bug not in before or any(change.file in changed_files for change in bug.changes)
                or any(name in changed_rules for name in named_rules))
    return [bug for number, bug in enumerate(bugs) if (number + seed) % EVERY == 0 or is_affected(bug)]


def for_this_commit(bugs: Sequence[catalogue.Bug], seed: int) -> list[catalogue.Bug]:
    if not (base := base_commit()):
        return choose(bugs, bugs, (), (), seed)
    files = set(git("diff", "--name-only", base).split())
    # A rule is stated in a header, and judged in the source beside it.
    stems = {name.rpartition(".")[0] for name in files}
    changed_rules = {rule.name for rule in rules.read() if rule.place.rpartition(".")[0] in stems}
    return choose(bugs, catalogue_at(base), files, changed_rules, seed)
