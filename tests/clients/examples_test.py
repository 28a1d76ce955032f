"""Runs the TypeScript example, and each README's handler for a 429."""
import json, os, re, shutil, subprocess, sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.clients.drivers import DRIVERS, ENVIRONMENT
from tests.clients.install_test import listing
from tests.clients.rig import Rig
from tests.compat import build
from tests.lint.libraries import typescript_tools
from tests.support import ROOT
from tests.support.program import Program
from tests.support.web import Site
from tests.support.workspace import Workspace

pytestmark = pytest.mark.side_by_side(4)

EXAMPLE = ROOT / "examples/typescript"
ORDERED = '[[topics]]\nname = "webhooks"\nhome = 1\nchannels = [{ name = "sender", max_running_per_key = 1, max_deliveries = 1 }]\n'
GO_MAIN = "func main() { queue, _ := rustqueue.New(rustqueue.Config{}); panic(deliverAll(context.Background(), queue)) }\n"


def link_node_library(folder: Path) -> None:
    (folder / "node_modules").mkdir()
    (folder / "node_modules/rustqueue").symlink_to(ROOT / "clients/typescript")


def compiler() -> list[str | Path]:
    return [typescript_tools() / "tsc", "--strict", "--noEmit", "--module", "nodenext", "--allowImportingTsExtensions", "--skipLibCheck",
            "--typeRoots", typescript_tools().parent / "@types", "--types", "node"]


def test_the_typescript_example_passes_its_tests_and_the_compiler(workspace: Workspace) -> None:
    folder = shutil.copytree(EXAMPLE, workspace.folder / "example")
    link_node_library(folder)
    env = os.environ | {"PATH": f"{workspace.programs}{os.pathsep}{os.environ['PATH']}", "TMPDIR": str(workspace.folder)}
    for command in ([*compiler(), "jobs.test.ts"], ["node", "--test", "jobs.test.ts"]):
        done = subprocess.run([*build.MEMORY_LIMIT, *command], cwd=folder, env=env, text=True, capture_output=True, timeout=600)
        assert done.returncode == 0, done.stdout[-4000:] + done.stderr
    assert re.search(r"pass 5\n", done.stdout)


def test_the_typescript_of_the_guides_passes_the_compiler(workspace: Workspace) -> None:
    folder = shutil.copytree(ROOT / "examples/guides", workspace.folder / "guides", symlinks=True)
    link_node_library(folder)
    done = subprocess.run([*build.MEMORY_LIMIT, *compiler(), "guides.test.ts"], cwd=folder, text=True, capture_output=True, timeout=600)
    assert done.returncode == 0, done.stdout[-4000:] + done.stderr


def readme_worker(language: str, folder: Path) -> list[str | Path]:
    if language == "python":
        (folder / "main.py").write_text(listing("python", "python", "429"))
        return [sys.executable, "-B", "main.py"]
    if language == "typescript":
        link_node_library(folder)
        (folder / "main.mts").write_text(listing("typescript", "ts", "429"))
        return ["node", "main.mts"]
    (folder / "go.mod").write_text((DRIVERS / "go/go.mod").read_text().replace("../../../..", str(ROOT)))
    (folder / "main.go").write_text(listing("go", "go", "StatusTooManyRequests") + GO_MAIN)
    build.go_build(folder, folder / "main", ".")
    return [folder / "main"]


def test_rule_3_the_readme_handles_a_429_without_an_attempt_and_in_order(start: Callable[..., Rig], workspace: Workspace, language: str) -> None:
    """A single failure would make a dead letter. The README's pause of 30 s is shortened by the Broker."""
    rig = start(proxy=False, topics=(), topics_file=workspace.file("topics.toml", ORDERED), max_defer_ms=50)
    asked: list[str] = []

    def answer(method: str, path: str, query: dict[str, str], body: bytes) -> tuple[int, bytes]:
        asked.append(path)
        return 429 if len(asked) <= 3 else 200, b""
    site = Site(answer)
    workspace.callback(site.close)
    jobs = "\n".join(json.dumps({"url": f"http://{site.address}/{name}"}) for name in ("first", "second"))
    rig.broker.post("/mpub?topic=webhooks&key=shop", jobs.encode())
    argv = [*build.MEMORY_LIMIT, *readme_worker(language, workspace.folder)]
    with Program(workspace.folder, "readme", argv, env=ENVIRONMENT | {"RUSTQUEUE_URL": rig.relay.url}) as worker:
        worker.wait_until("has done both jobs", lambda: rig.broker.channel("webhooks", "sender")["depth"] == 0)
    assert asked == ["/first"] * 4 + ["/second"]
    assert [each.query["pause_key"] for each in rig.relay.requests("requeue")] == ["true"] * 3
