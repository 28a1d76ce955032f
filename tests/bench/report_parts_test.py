"""The parts of report.py that have no command of their own, at small sizes."""
import pytest

from tests.bench import delays, finishes, run
from tests.support import workers
from tests.volume import device

pytestmark = pytest.mark.skip(device.obstacle()) if device.obstacle() else pytest.mark.namespaces("--mount")


@pytest.fixture
def program(options):
    workers.require("--mount")
    device.build(run.OUT)
    run.go_install("life", ".")
    return options.programs / "rustqueued"


@pytest.mark.parametrize("kind", delays.OFFERS)
def test_below_the_limit_all_that_is_offered_is_held(program, kind):
    figures = delays.measure(program, kind, 2500)
    assert figures["held"] == 2500 and figures["store bytes"] > delays.BODY.size


def test_a_power_cut_repeats_no_more_than_the_credit(program):
    assert finishes.repeats(program, 256)["repeated"] <= finishes.IN_FLIGHT + 256


def test_a_consumer_that_waits_for_each_fsync_gets_a_rate(program):
    assert finishes.rate(program, 0, 0.05)["per second"] > 0
