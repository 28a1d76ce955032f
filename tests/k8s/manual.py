"""Pastes a block of the manual into a terminal, beside a real cluster."""
import os, pathlib, shutil, tempfile
from typing import Any

from tests.docs import sandbox
from tests.k8s.cluster_under_test import HELM
from tests.support import ROOT

SECONDS, NAMESPACE = 900, "prod"


def block(page: str, words: str) -> str:
    """The first command block of the page that has these words."""
    return str(next(text for text in sandbox.blocks(page) if words in text))


def clone(test: Any) -> pathlib.Path:
    """What the blocks use of a clone, in a directory where they may leave keys."""
    top = pathlib.Path(test.folder, "clone")
    top.mkdir(exist_ok=True)
    for name in ("helm", "k8s", "version.txt"):
        if not (top / name).exists():
            (top / name).symlink_to(ROOT / name)
    return top


def paste(test: Any, script: str, folder: str = ".") -> str:
    """Returns the screen. `helm` and `rustqueuectl` are those under test."""
    with tempfile.TemporaryDirectory() as programs:
        pathlib.Path(programs, "helm").symlink_to(shutil.which(HELM) or HELM)
        pathlib.Path(programs, "rustqueuectl").symlink_to(pathlib.Path(test.queue.program).resolve())
        return str(sandbox.screen(script, clone(test) / folder, SECONDS, PATH=programs + os.pathsep + os.environ["PATH"]))
