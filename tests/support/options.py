"""The command-line options of the tests. Where a size has no default here, each test has its own."""
import shlex
from pathlib import Path

import pytest

from tests.support import ROOT


def absolute(text: str) -> Path:
    return Path(text).absolute()


def pytest_addoption(parser: pytest.Parser) -> None:
    add = parser.getgroup("RustQueue").addoption
    add("--programs", type=absolute, default=ROOT / "build/dev/bin", help="the folder of the programs under test (build/dev/bin)")
    add("--older", type=absolute, help="the folder of the previous release's programs, for rollbacks and mixed clusters")
    add("--keep", action="store_true", help="keep the data and the logs of cases that pass, too")
    add("--seed", type=int, default=1, help="kill, power loss, applications, schedules: the seed of the random draws (1)")
    add("--rounds", type=int, help="kill, power loss, flood, applications, schedules: how many kills, cuts, measurements or draws")
    add("--messages", type=int, help="kill, cluster, scale, throughput: how many messages")
    add("--level", type=int, default=4, help="power loss: the storage feature level (4)")
    add("--snapshots", action="store_true", help="power loss: keep unflushed writes, as a snapshot of the volume does")
    add("--seeds", default="1..40", help="disks: the simulator's seeds (1..40)")
    add("--profile", default="strict", help="fixtures: `reference` expects the behaviour of the reference implementation")
    add("--full", action="store_true", help="gaps: the sizes of the release gate; sick Broker: faults of five minutes")
    add("--nsqd", type=absolute, help="clients: test this nsqd, which shows that the cases are right")
    add("--as-nsqd", action="store_true", help="clients: test rustqueue-nsqd")
    add("--letters", type=int, default=100_000, help="on-call scale: how many dead letters (100000)")
    add("--rotations", type=int, default=20, help="steady producers: rotations of each connection (20)")
    add("--flood-rate", type=int, default=0, help="flood: publishes per second; 0 sends each as soon as the last is refused")
    add("--write-timeout", type=float, default=3, help="gateway: Kodo's write deadline in seconds (3)")
    add("--pictures", help="ui: a folder for a picture of each page")


def pytest_report_header(config: pytest.Config) -> str:
    return "again with: scripts/pytest " + shlex.join(config.invocation_params.args)
