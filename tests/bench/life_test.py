"""That life.py would notice a stall, a refusal and a loss, and that wrong use of it and of cliffs.py is explained."""
import math, sys
from types import ModuleType

import pytest

from tests.bench import cliffs, life
from tests.bench.life_record import Account, Publish, apart_from, periods
from tests.bench.rig import Goal


def steady(slow: range) -> list[Publish]:
    """100 publishes per second for a minute, of 1 ms each, or 500 ms."""
    return [Publish(n / 100, n / 100 + (0.5 if n in slow else 0.001), n, "t0", False, "OK") for n in range(6000)]


@pytest.mark.parametrize("first, worst_ms", [(0, 500), (994, 500), (2538, 500), (2600, 1), (3000, 500), (5988, 500)])
def test_a_stall_shows_anywhere_but_in_a_restart(first: int, worst_ms: int) -> None:
    publishes, spans = steady(range(first, first + 12)), apart_from([(25.5, 30)], (0, 60))
    assert max(period.p99_ms for span in spans for period in periods(publishes, span, 10)) == pytest.approx(worst_ms)


def test_restarts_may_overlap_and_outlast_the_run() -> None:
    assert apart_from([(10, 30), (29, 70)], (0, 60)) == [(0, 10)]


def test_a_quick_refusal_is_no_low_latency() -> None:
    assert Publish.parse('7 t0 1.0 1.001 0.000 "E_THROTTLED PUB disk pressure"').latency_ms == math.inf


def test_a_repeat_does_not_make_up_for_a_loss() -> None:
    lines = ["0 t0 1 2 0 OK", "1 t0 1 2 0 OK", '2 t0 1 2 0 "not connected"', "3 t1 1 2 0 OK"]
    account = Account([Publish.parse(line) for line in lines], {"t0"})
    for line in "0 t0 3", "0 t0 4", "2 t0 5":
        account.note(line)
    assert (account.owed, account.repeated) == ({1}, 1)
    with pytest.raises(AssertionError, match="not published to it"):
        account.note("3 t0 6")


def test_what_was_not_measured_meets_no_goal() -> None:
    assert not Goal("", math.nan, 1).met and not Goal("", math.nan, 1, at_least=True).met


@pytest.mark.parametrize("module, argv, words", [
    (life, "--servers baseline", "with --baseline"), (life, "--seconds 9000", "in memory"), (life, "--baseline /", "/ is no program"),
    (cliffs, "steep", "no case steep"), (cliffs, "history", "needs --baseline"), (cliffs, "--scale 0", "--scale is from")])
def test_wrong_use_is_explained(module: ModuleType, argv: str, words: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        module.arguments(["--server", sys.executable, *argv.split()])
    assert words in capsys.readouterr().err
