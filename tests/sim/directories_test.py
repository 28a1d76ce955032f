"""What seeds leave on the simulator's disks, read by a decoder that shares nothing with the Broker.

Each seed exports two moments: one in the middle of the faults, as a SIGKILL leaves it, and the end. Flipped bits are switched
off, because no writer causes them.
"""
import pytest

from tests.fixtures import v7decode


def pytest_generate_tests(metafunc):
    first, _, last = metafunc.config.option.seeds.partition("..")
    metafunc.parametrize("seed", range(int(first), int(last or first) + 1), scope="module")


@pytest.fixture(scope="module")
def exported(shared, seed):
    folder = shared.folder / str(seed)
    simulator = shared.run("rustqueue-sim", "--seeds", f"{seed}..{seed}", "--set", "rot_ms=0", "--export", folder)
    assert simulator.wait(3600) == 0, simulator.output()[-2000:]
    return folder


@pytest.mark.parametrize("moment", ["safety", "end"])
def test_no_rule_for_writers_is_broken(exported, moment):
    [data] = exported.glob(f"*{moment}/data")
    found = v7decode.decode(str(data), None, None, messages=False)
    assert found["violations"] + found["refusals"] == []
