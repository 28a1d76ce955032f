"""A worker chooses its own retry delays without hiding the errors."""
from collections.abc import Callable

import pytest

from tests.clients.drivers import HANDLER_KINDS
from tests.clients.rig import Rig

pytestmark = [pytest.mark.side_by_side(4), pytest.mark.parametrize("language", HANDLER_KINDS)]

type Start = Callable[..., Rig]


def test_rule_21_backoff_sets_the_delay_of_ordinary_failures(start: Start) -> None:
    """The driver's function fails at the third attempt."""
    rig = start(deliveries=3, proxy=False)
    rig.put("fails fail", "hopeless permanent", "later once retry 0.3")
    worker = rig.worker(backoff=[0.05, -1], on_error=True)
    assert "the job asked to fail" in rig.dead_letters(2)["fails"]["error"]
    rig.wait_until_empty()
    assert [(each["attempts"], each["text"]) for each in worker.events("backoff")] == [(n, "the job asked to fail: é") for n in (1, 2, 3)]
    id = worker.events("start", "fails")[0]["id"]
    delays = [int(each.query.get("defer", 0)) for each in rig.relay.requests("requeue") if each.receipts[0].startswith(id)]
    assert delays[:2] == [50, 0] and 3200 <= delays[2] <= 4800
    assert len(worker.wait_for("error", 3, "fails")) == 3
    assert f'job {id} of "jobs" failed on attempt 1: ' in worker.warnings() and worker.warnings().count("gets the default delay") == 1


def test_rule_21_a_cause_reaches_the_log_and_the_dead_letter(start: Start) -> None:
    rig = start(deliveries=2, proxy=False)
    rig.put("later caused 0.01")
    worker = rig.worker()
    rig.dead_letters(1)
    first_attempt = worker.warnings().partition("failed permanently")[0]
    assert "failed on attempt 1" in first_attempt and "the disk is full" in first_attempt
    rig.put("hopeless doomed")
    letters = rig.dead_letters(2)
    for name, message in {"later": "try later", "hopeless": "the job is hopeless"}.items():
        assert letters[name]["error"].startswith(message) and "the disk is full" in letters[name]["error"]
