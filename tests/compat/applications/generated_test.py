"""Generated applications run on nsqd 1.3.0 and then on rustqueue-nsqd.

What a Channel's consumers get from nsqd they must get from us, and neither server may refuse anything. exceptions.py has the
documented exceptions, and model.py says which deliveries of nsqd are a matter of chance.

    scripts/pytest tests/compat/applications/generated_test.py --seed 17 --rounds 1
"""
import pytest

from tests.compat import build
from tests.compat.applications.comparison import compare
from tests.compat.applications.exceptions import ROWS
from tests.compat.applications.generator import Generator
from tests.support import ROOT

# A seed mostly waits, because nsqd takes up to 5 s to notice the first timeout or delay of a new Channel.
pytestmark = pytest.mark.side_by_side(12)


def pytest_generate_tests(metafunc):
    if "seed" in metafunc.fixturenames:
        options = metafunc.config.option
        metafunc.parametrize("seed", range(options.seed, options.seed + (options.rounds or 36)))


def test_application(workspace, seed):
    compare(workspace, build.nsq_programs()["nsqd"], Generator(seed).application())


def test_each_exception_is_in_the_manual():
    table = (ROOT / "docs/reference/nsqd.md").read_text().partition("## Differences in behaviour")[2]
    assert [row for row in ROWS if f"\n| {row} |" not in table] == []
