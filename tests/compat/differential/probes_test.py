"""Sends raw bytes to this Broker and to nsqd 1.3.0, and compares the answers frame by frame and header by header.

differences.py lists what is meant to differ. Any other difference fails.
"""
import pytest

from tests.compat import build
from tests.compat.differential import differences, pairs, registry
from tests.compat.differential import tcp_probes, flow_probes, http_probes, stats_probes, small_probes  # noqa: F401  They register.

NAMES = [name for name, _, _ in registry.PROBES]
assert len(NAMES) == len(set(NAMES)), [name for name in NAMES if NAMES.count(name) > 1]
assert set(differences.PROBES) <= set(NAMES)


@pytest.fixture(scope="module")
def transcripts(shared, selected):
    wanted, found = {each["probe"] for each in selected}, {}
    programs = shared.programs / "rustqueued", build.nsq_programs()["nsqd"]
    for name, (config, flags) in pairs.configurations(shared.folder).items():
        if probes := [(probe, run) for probe, server, run in registry.PROBES if server == name and probe in wanted]:
            found |= pairs.run_pair(name, *programs, shared.folder, config, flags, probes)
    return found


@pytest.mark.parametrize("probe", NAMES)
def test_probe(transcripts, probe):
    """nsqd's goroutines may answer one way or another, and one of its answers must fit. The Broker's must always be the same."""
    theirs, ours = transcripts[probe][-1]
    if probe in differences.PROBES:
        assert ours != theirs, "it answers as nsqd does, but differences.py lists it"
        assert ours == differences.PROBES[probe][2]
    else:
        assert ours == theirs
    for _, earlier in transcripts[probe]:
        assert earlier == ours
