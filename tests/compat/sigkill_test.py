"""SIGKILL while go-nsq publishes. Every acknowledged message is there after the restart."""
import subprocess, time

import pytest

from tests.compat import build
from tests.compat.libraries import CONFIG


@pytest.mark.broker(CONFIG)
def test_sigkill_in_mid_stream(workspace, broker):
    flags = "--tcp", broker.tcp_address, "--ledger", workspace.folder / "ledger"
    publisher = workspace.piped(*build.client("go-nsq", "publish"), *flags)
    assert publisher.stdout.readline() == "ready\n"
    time.sleep(0.7)
    broker.kill()
    assert publisher.communicate(timeout=300)[0].startswith("acknowledged")
    broker.restart()
    subprocess.run([*build.client("go-nsq", "drain"), *flags], stdin=subprocess.DEVNULL, check=True, timeout=600)
