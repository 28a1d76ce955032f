"""Finished messages do not fill a volume: more than it holds passes through it, at the default settings."""
import argparse, shutil, time

import pytest

from tests.support.client import OK
from tests.support.server import Server
from tests.support.workspace import Workspace
from tests.volume.small_machine_test import MIB, started, volume

pytestmark = [pytest.mark.gate, pytest.mark.namespaces("--mount"), pytest.mark.side_by_side(2)]
TOPICS, BODY_BYTES, SECONDS = 20, 65536, 600
RATE = 3 * MIB // BODY_BYTES


def start(workspace: Workspace, program: str) -> Server:
    if program == "rustqueue-nsqd":
        return started(workspace).wait_healthy()
    # The default of 10 GiB refuses every publish on such a volume. This is the value of the install page.
    return workspace.broker({"storage": {"min_free_bytes": 64 * MIB}}, data="nsq", level=3, base={}).wait_healthy()


@pytest.mark.parametrize("program", ["rustqueued", "rustqueue-nsqd"])
def test_topics_whose_consumers_keep_up_are_never_refused(workspace: Workspace, options: argparse.Namespace, program: str) -> None:
    data = volume(workspace, 1024)
    server = start(workspace, program)
    producer, *consumers = (workspace.enter_context(server.connect()) for _ in range(1 + TOPICS))
    for number, consumer in enumerate(consumers):
        consumer.subscribe(f"t{number}", "c", 1)
    count, began, peak = options.messages or RATE * SECONDS, time.monotonic(), 0
    for number in range(count):
        # The rate is part of the case, because the bootstrap window keeps the last 90 s of any traffic.
        time.sleep(max(0, began + number / RATE - time.monotonic()))
        body = (b"%d" % number).ljust(BODY_BYTES)
        producer.body(f"PUB t{number % TOPICS}", body)
        answer, peak = producer.frame(), max(peak, shutil.disk_usage(data).used)
        assert answer == OK, f"{answer} after {number * BODY_BYTES // MIB} MiB, with up to {peak // MIB} MiB in use"
        assert consumers[number % TOPICS].take(1) == [body]
    print(f"note: {program} carried {count * BODY_BYTES // MIB} MiB in {time.monotonic() - began:.0f} s, and used up to {peak // MIB} MiB")
