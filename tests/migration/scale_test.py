"""Measures a first start on nsqd's directory, with a tenth of the messages and with all. Three Channels each hold every message.

    scripts/pytest tests/migration/scale_test.py --programs build/release/bin [--messages 10000000]

A message has 100 bytes and takes 750 of TMPDIR. The Broker must stay under 256 MiB, and ten times the
messages may cost twelve times the CPU time. The elapsed time also depends on the disk's other users, so it is only printed.
"""
import shutil, tempfile, time

import pytest

from tests.migration.queue_files import write_queues
from tests.support.waiting import until
from tests.support.workspace import Workspace

CHANNELS, MIB = ("a", "b", "c"), 1 << 20
BYTES_PER_MESSAGE, SECONDS_MAX = 750, 1800


def measure(workspace, messages):
    """Returns the CPU seconds until the Broker is ready."""
    folder = workspace.folder
    write_queues(folder / "nsq", messages, CHANNELS)
    begun, pings = time.monotonic(), []
    broker = workspace.broker({"storage": {"nsqd_data_path": str(folder / "nsq")}}, level=3)

    def ready():
        assert broker.process.poll() is None, broker.tail()
        asked = time.monotonic()
        try:
            assert broker.get("/ping")[0] == 200, "/ping failed"
        except OSError:
            assert not pings, "/ping stopped answering"
            return False
        pings.append(time.monotonic() - asked)
        return broker.get("/v1/health")[0] == 200
    until("the Broker is ready", ready, SECONDS_MAX)
    seconds, cpu = time.monotonic() - begun, broker.cpu_seconds()
    depths = {name: channel["depth"] for name, channel in broker.stats()["t"]["channels"].items()}
    peak = broker.peak_bytes()
    print("%d messages: ready after %.1f s, %.1f s of CPU, %d MiB at most, slowest /ping %.2f s" % (messages, seconds, cpu, peak // MIB, max(pings)),
          flush=True)
    assert depths == dict.fromkeys(CHANNELS, messages), "the depths are %s" % depths
    assert peak < 256 * MIB, "the Broker took more than 256 MiB"
    return cpu


@pytest.mark.gate
def test_an_import_takes_linear_time_and_bounded_memory(options):
    most, cpu = options.messages or 10_000_000, []
    assert most >= 100_000, "fewer messages measure only the start"
    assert shutil.disk_usage(tempfile.gettempdir()).free > most * BYTES_PER_MESSAGE + 1024 * MIB, "TMPDIR has too little space"
    for messages in (most // 10, most):
        with Workspace(options.programs) as workspace:
            cpu.append(measure(workspace, messages))
    assert cpu[1] <= 12 * cpu[0]
