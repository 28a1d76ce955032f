"""The words in which an application is written. Its printed form is Python, so a failure can be pasted into a case."""
from dataclasses import dataclass
from typing import Literal, NamedTuple

DEFAULT_QUEUE = 10_000  # No application fills a queue of this size.

# What a handler does with a bad message. Each finishes the good ones.
Handler = Literal["finishes", "fails once", "always fails", "stalls once"]


class Place(NamedTuple):
    """A Channel, or with an empty `channel` the Topic itself."""
    topic: str
    channel: str = ""


@dataclass(frozen=True)
class Send:
    """Messages have numbers, which are unique in an application."""
    producer: int
    topic: str
    command: Literal["PUB", "MPUB", "DPUB", "/mpub"]
    numbers: range
    bad: tuple[int, ...] = ()
    size: int = 0
    reconnect: bool = False

    def bodies(self) -> list[bytes]:
        return [(b"%d %s " % (n, b"bad" if n in self.bad else b"good")).ljust(self.size, b".") for n in self.numbers]


@dataclass(frozen=True)
class Publish:
    """Different producers send at the same time."""
    sends: tuple[Send, ...]


@dataclass(frozen=True)
class Join:
    consumer: int
    place: Place
    rdy: int
    handler: Handler = "finishes"
    delay_ms: int = 0  # of its REQ
    hung: bool = False  # It answers no message at all.


@dataclass(frozen=True)
class Ready:
    consumer: int
    rdy: int


@dataclass(frozen=True)
class Leave:
    """The connection closes, whatever is in flight."""
    consumer: int


@dataclass(frozen=True)
class Admin:
    action: Literal["create", "pause", "unpause", "empty", "delete"]
    place: Place


@dataclass(frozen=True)
class CatchUp:
    """The application waits until its working consumers have handled everything. Other steps do not wait for them."""


Step = Publish | Join | Ready | Leave | Admin | CatchUp


@dataclass(frozen=True)
class Application:
    queue_size: int  # -mem-queue-size
    steps: list[Step]

    def __str__(self) -> str:
        lines = "".join(f"    {step},  # {index}\n" for index, step in enumerate(self.steps))
        return f"Application({self.queue_size}, [\n{lines}])"


def ephemeral(name: str) -> bool:
    return name.endswith("#ephemeral")


def can_overflow(place: Place, queue_size: int) -> bool:
    return queue_size < DEFAULT_QUEUE and any(map(ephemeral, place))
