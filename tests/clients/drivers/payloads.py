"""Sends dataclasses with every supported kind of field through the Broker at RUSTQUEUE_URL, and also bodies that don't fit them."""
import dataclasses, enum, json, uuid
from collections.abc import Callable
from datetime import UTC, date, datetime
from decimal import Decimal
from typing import Any, Literal

import rustqueue


class Speed(enum.Enum):
    FAST = "fast"


@dataclasses.dataclass(frozen=True)
class Item:
    price: Decimal
    parts: tuple[Item, ...] = ()


@dataclasses.dataclass
class Order:
    id: uuid.UUID
    count: int
    weight: float
    at: datetime
    day: date
    speed: Speed
    kind: Literal["new", "repeat"]
    items: list[Item]
    labels: dict[str, bool]
    extra: Any
    note: str | None = None


@dataclasses.dataclass
class Unsupported:
    tags: set[str]


def refusal(call: Callable[[], object]) -> str:
    try:
        call()
    except TypeError as error:
        return str(error)
    return ""


ORDER = Order(uuid.uuid4(), 2, 3.0, datetime.now(UTC), date(2027, 1, 2), Speed.FAST, "new",
              [Item(Decimal("0.10"), (Item(Decimal(1)),))], {"gift": True}, {"any": [1]})
FAULTS: dict[str, dict[str, object]] = {
    "Order.count must be an integer, not a boolean": {"count": True},
    "Order.id is not a valid UUID": {"id": "private"},
    "Order.speed is not a valid Speed": {"speed": "private"},
    "Order.kind is not a valid typing.Literal['new', 'repeat']": {"kind": "private"},
    "Order.items[0].parts[0].price is missing": {"items": [{"price": "1", "parts": [{}]}]},
    "Order.items[0].price is not a valid Decimal": {"items": [{"price": "private"}]},
    "Order.labels[…] must be a boolean, not null": {"labels": {"private": None}},
    "Order.note must be a string, not an array, or Order.note must be null, not an array": {"note": []},
}

queue = rustqueue.Client()
orders, errors = queue.topic("orders", Order), []
orders.publish(ORDER)


def handle(job: rustqueue.TypedJob[Order]) -> None:
    assert job.data == ORDER
    if json.loads(job.body).get("last"):
        worker.stop()
    else:
        changes = [*FAULTS.values(), {"weight": 3, "last": True}]
        queue.publish_many("orders", [json.dumps(json.loads(job.body) | change) for change in changes])


worker = orders.worker("billing", handle, concurrency=1, on_error=lambda _, error: errors.append(str(error)))
worker.run()
assert errors == ["the body is not a valid payload: " + fault for fault in FAULTS], errors

numbers = queue.topic("numbers", encode=str, decode=int)
numbers.publish(7)
received: list[int] = []
counter = numbers.worker("counter", lambda job: (received.append(job.data), counter.stop()))
counter.run()
assert received == [7]

assert "must be Order, not dict" in refusal(lambda: orders.publish({}))
assert "set[str]" in refusal(lambda: queue.topic("a", Unsupported))
assert "must be a dataclass" in refusal(lambda: queue.topic("a", dict))
assert "both of the functions" in refusal(lambda: queue.topic("a", encode=str))
assert "takes job IDs" in refusal(lambda: orders.retry("billing", [7]))
assert "backoff must be" in refusal(lambda: orders.worker("billing", handle, backoff=5))
