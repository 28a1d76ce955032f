"""A Broker with scheduled Topics, whose wall clock each start sets anew."""
import datetime, time
from collections.abc import Mapping
from pathlib import Path

import tzdata

from tests.support.clock import ahead_by
from tests.support.consumer import consume
from tests.support.waiting import until
from tests.support.workspace import Workspace

ZONES = Path(tzdata.__file__).with_name("zoneinfo")


def body_of(tick: float) -> str:
    return datetime.datetime.fromtimestamp(tick, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Clocked:
    def __init__(self, workspace: Workspace, schedules: Mapping[str, str], start: int, level: int = 3) -> None:
        self.folder, self.shift = workspace.folder, start - int(time.time())
        file = self.folder / "topics.toml"
        file.write_text("".join(f'[[topics]]\nname = "{name}"\nhome = 1\nschedule = "{schedule}"\nchannels = ["c"]\n'
                                for name, schedule in schedules.items()))
        self.broker = workspace.broker({"queue": {"topics_file": str(file)}}, level=level, env=self.environment())
        self.broker.wait_healthy()
        until("the schedules are saved", (self.broker.data / "schedules.json").exists)
        until("the Topics exist", lambda: len(self.broker.stats()) == len(schedules))

    def environment(self) -> dict[str, str]:
        """The Broker gets the same zone data as the test."""
        return ahead_by(self.shift, self.folder) | {"TZDIR": str(ZONES)}

    def now(self) -> float:
        return time.time() + self.shift

    def start(self, at: int | None = None) -> None:
        """The clock jumps into that second, or else goes on."""
        if at is not None:
            self.shift = at - int(time.time())
        self.broker.env = self.environment()
        self.broker.start().wait_healthy()

    def next_ticks(self) -> dict[str, int]:
        """By Topic, once every tick that is due has been stored."""
        def caught_up() -> dict[str, int] | None:
            ticks = {name: row["declared"]["next_tick_at_ms"] // 1000 for name, row in self.broker.stats().items()}
            return ticks if min(ticks.values()) > self.now() else None
        ticks: dict[str, int] = until("the due ticks are stored", caught_up)
        return ticks

    def stored_ticks(self, topic: str) -> list[str]:
        messages = consume(self.broker.tcp, topic, "c", self.broker.channel(topic, "c")["depth"], quiet=0.001)
        return [message.body.decode() for message in messages]
