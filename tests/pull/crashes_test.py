"""After anything but a clean restart, running jobs are delivered again and their receipts no longer count."""
import subprocess

import pytest

from tests.pull.calls import report
from tests.pull.lost_leases import CONFIG, all_return_and_no_receipt_counts, take_restored_and_new_jobs
from tests.support import ROOT, workers
from tests.volume import device

pytestmark = [pytest.mark.side_by_side(3), pytest.mark.namespaces("--mount")]

DAMAGE = {"flipped": lambda saved: saved[:100] + bytes([saved[100] ^ 1]) + saved[101:], "truncated": lambda saved: saved[:-20],
          "zeroed": lambda saved: bytes(len(saved)), "empty": lambda _: b""}


@pytest.fixture
def broker(workspace):
    return workspace.broker(CONFIG, level=3).wait_healthy()


def lease_file(broker):
    return broker.data / "http-workers.leases"


@pytest.mark.parametrize("level", [1, 3])
def test_sigkill(workspace, level):
    broker = workspace.broker(CONFIG, level=level).wait_healthy()
    jobs = take_restored_and_new_jobs(broker)
    all_return_and_no_receipt_counts(broker.restart().wait_healthy(), jobs)


@pytest.mark.skipif(bool(device.obstacle()), reason="no loop device can be made")
def test_power_cut(workspace):
    workers.require("--mount")
    with device.Device(device.build(ROOT / "build/bench"), workspace.folder, 4 << 30, (1e5, 1e9, 200), True) as disk:
        (workspace.folder / "data").symlink_to(disk.root)  # The configuration and the log stay outside.
        broker = workspace.broker(CONFIG, level=3)
        try:
            jobs = take_restored_and_new_jobs(broker.wait_healthy())
            disk.tell("cut")
            broker.process.kill()
            disk.tell("free")
            broker.kill()
            disk.power_on()
            all_return_and_no_receipt_counts(broker.start().wait_healthy(), jobs)
        finally:
            broker.kill()


def test_salvage_of_the_checkpoint(workspace, broker):
    jobs = take_restored_and_new_jobs(broker)
    broker.stop()
    (broker.data / "topics" / b"orders".hex() / "channels" / f"{b'billing'.hex()}.checkpoint").write_bytes(bytes(100))
    subprocess.run([workspace.programs / "rustqueued", "--salvage", broker.data], check=True, stdout=subprocess.DEVNULL)
    all_return_and_no_receipt_counts(broker.start().wait_healthy(), jobs)


@pytest.mark.parametrize("damage", DAMAGE)
def test_damaged_lease_file(broker, damage):
    jobs = take_restored_and_new_jobs(broker)
    broker.stop()
    lease_file(broker).write_bytes(DAMAGE[damage](lease_file(broker).read_bytes()))
    all_return_and_no_receipt_counts(broker.start().wait_healthy(), jobs)


def test_lease_file_of_an_earlier_stop(broker):
    jobs = take_restored_and_new_jobs(broker)
    broker.stop()
    stale = lease_file(broker).read_bytes()
    assert set(report(broker.start().wait_healthy(), "extend", jobs)) == {200}
    broker.stop()
    lease_file(broker).write_bytes(stale)
    all_return_and_no_receipt_counts(broker.start().wait_healthy(), jobs)
