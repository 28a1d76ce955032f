"""`consume --post` beside a Broker of the previous release."""
import base64, json
from email.message import Message

from tests.oncall.functions import Function
from tests.support.waiting import until
from tests.support.workspace import Workspace
from tests.upgrade.versions import Versions, start

CONFIG = {"queue": {"max_delivery_attempts": 2}, "security": {"open_bodies": True}}  # That allows one delivery.


def test_an_outage_costs_no_attempt_and_a_poisonous_job_becomes_a_dead_letter(workspace: Workspace, versions: Versions) -> None:
    broker = start(workspace, versions.old / "rustqueued", config=CONFIG)
    broker.create("invoices", "c")
    broker.publish("invoices", ["poison", "first", "second"])
    refused: list[bytes] = []
    done: list[bytes] = []

    def answer(_: Message, body: bytes) -> int:
        is_refused = len(refused) < 9 or body == b"poison"
        (refused if is_refused else done).append(body)
        return 502 if is_refused else 200

    def has_dead_letter() -> bool:
        broker.publish("invoices", ["more"])
        return b"invoices.c.DLQ" in broker.get("/stats?format=json")[1]
    with Function(answer) as function:
        workspace.run("rustqueuectl", "--brokers", broker.address, "consume", "invoices", "c", "--post", function.url)
        until("the outage is over", lambda: sorted(done) == [b"first", b"second"])
        until("the poisonous job is a dead letter", has_dead_letter, 90)
        until("nothing else is left", lambda: broker.channel("invoices", "c")["depth"] == 0)
    [letter] = json.loads(broker.get("/v1/dead-letters?topic=invoices&channel=c")[1])["messages"]
    assert base64.b64decode(letter["body_base64"]) == b"poison"
