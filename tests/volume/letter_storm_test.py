"""Cuts the power of a real file system, or kills the Broker, while batches of dead letters move."""
import random, time

import pytest

from tests.support import ROOT, letter_storm, workers
from tests.support.broker import merge
from tests.volume import device
from tests.volume.power_loss_test import CONFIG

pytestmark = pytest.mark.skip(device.obstacle()) if device.obstacle() else pytest.mark.namespaces("--mount")


@pytest.mark.parametrize("level", [1, 3])
def test_crashes_in_a_storm(workspace, options, level):
    workers.require("--mount")
    rounds, draws = options.rounds or 6, random.Random(options.seed)
    with device.Device(device.build(ROOT / "build" / "bench"), workspace.folder, 4 << 30, (1e5, 1e9, 3000), True, "ext4") as disk:
        (disk.root / "data").mkdir()
        (workspace.folder / "data").symlink_to(disk.root / "data")
        server = workspace.broker(merge(CONFIG, letter_storm.STORMY), level=level)
        try:
            letter_storm.fill(server.wait_ready().wait_healthy(), 3000 * rounds)
            for number in range(rounds):
                cuts = number % 3 < 2
                disk.tell("limit")
                letter_storm.rage(server, 500)
                time.sleep(draws.uniform(0, 0.03))
                if cuts:
                    disk.tell("cut")
                server.process.kill()
                disk.tell("free")
                server.kill()
                if cuts:
                    disk.power_on(False)
                server.restart().wait_healthy()
            letter_storm.audit(server, 3000 * rounds, rounds)
        finally:
            server.process.kill()
            disk.tell("free")
            server.kill()
