"""One data directory, from its creation through the kills to its audit."""
import shutil

from tests.fixtures import v7decode
from tests.kill.clients import drain
from tests.kill.ledger import CHANNELS, TOPICS, Ledger
from tests.support.broker import Broker, merge

# Segments are small, so that rounds cross rotations. No message times out, however slow the machine is: otherwise the arrival of
# the next message would not prove that a FIN is durable.
CONFIG = {
    "queue": {"max_message_bytes": 16384, "message_timeout_ms": 60000, "max_delivery_attempts": 1000, "bootstrap_retention_seconds": 86400,
              "unsynced_finishes": 0},  # Only then does the next message prove that a FIN is durable.
    "limits": {"max_body_bytes": 65536},
    "storage": {"max_segment_bytes": 131072},
}


class Life:
    def __init__(self, workspace, draw, messages):
        """`messages` is the most that one producer publishes in one round."""
        self.workspace, self.draw, self.messages, self.data = workspace, draw, messages, workspace.folder / "data"

    def start(self, config=None, program="rustqueued", env=None):
        return Broker(self.workspace.programs / program, self.data, merge(CONFIG, config), env=env)

    def create(self):
        """Begins anew with an empty directory."""
        shutil.rmtree(self.data, ignore_errors=True)
        self.ledger = Ledger()
        with self.start() as broker:
            broker.wait_ready()
            for topic in TOPICS:
                broker.create(topic, *CHANNELS)
            broker.stop()

    def inspect(self):
        """What the clients have found, and K5."""
        assert not self.ledger.findings, "\n".join(self.ledger.findings[:10])
        verify = self.workspace.run("rustqueued", "--verify", self.data)
        assert verify.wait(600) == 0, "K5 --verify: " + verify.tail()
        found = v7decode.decode(str(self.data), 1, None, messages=False)
        wrong = found["violations"] + found["refusals"]
        assert not wrong, f"K5 the decoder: {wrong}"

    def audit(self):
        with self.start() as broker:
            drain(broker.wait_ready(), self.ledger)
            broker.stop()
        self.inspect()
        missing = [(topic, channel, body[:40]) for topic, channel, body in self.ledger.missing()]
        assert not missing, f"K1 {len(missing)} acknowledged messages never came: {missing[:5]}"
        print(sum(map(len, self.ledger.acknowledged.values())), "acknowledged,",
              sum(map(len, self.ledger.finished.values())), "finished for good")
