"""A real rustqueued and its configuration."""
import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Self

from tests.support.program import Word
from tests.support.server import QueueServer
from tests.support.web import get

Config = Mapping[str, Any]

# Maintenance does not start by itself, and the disk is never under pressure.
BASE_CONFIG = {
    "node": {"broadcast_address": "127.0.0.1"},
    "storage": {"maintenance_startup_delay_seconds": 86400, "scrub_interval_seconds": 86400, "min_free_bytes": 0,
                "disk_high_watermark_percent": 100, "disk_low_watermark_percent": 99},
    "queue": {"bootstrap_retention_seconds": 1},
    "shutdown": {"grace_seconds": 5},
}


def merge(base: Config, over: Config | None) -> dict[str, Any]:
    merged = dict(base)
    for key, value in (over or {}).items():
        merged[key] = merge(base[key], value) if isinstance(value, dict) and isinstance(base.get(key), dict) else value
    return merged


def toml(config: Config) -> str:
    def assignments(table: Config) -> str:
        return "".join(f"{key} = {json.dumps(value)}\n" for key, value in table.items())
    sections = {name: table for name, table in config.items() if isinstance(table, dict)}
    top = {key: value for key, value in config.items() if key not in sections}
    return assignments(top) + "".join(f"\n[{name}]\n{assignments(table)}" for name, table in sections.items())


class Broker(QueueServer):
    """Its configuration and its log lie beside `data`. Each start writes the configuration anew."""

    def __init__(self, program: Word, data: Word, config: Config | None = None, *, node: int = 1, level: int | None = None,
                 name: str = "broker", env: Mapping[str, str] | None = None, wrapper: Sequence[Word] = (),
                 host: str = "127.0.0.1", ports: tuple[int, int] | None = None, base: Config = BASE_CONFIG) -> None:
        self.listen_at(host, ports)
        self.data = Path(data).absolute()
        self.data.parent.mkdir(parents=True, exist_ok=True)
        self.config_file = self.data.with_name(f"{name}.toml")
        self.config = merge(base, {"node": {"broadcast_address": host}})
        self.configure(config or {})
        self.configure({"node": {"id": node}, "storage": {"data_path": str(self.data)} | ({"feature_level": level} if level else {}),
                        "network": {"tcp_address": self.tcp_address, "http_address": self.address,
                                    "advertised_tcp_port": self.tcp, "advertised_http_port": self.http}})
        super().__init__(self.data.parent, name, [Path(program).absolute(), "--config", self.config_file],
                         env=env, wrapper=wrapper)

    def configure(self, changes: Config) -> None:
        """They take effect at the next start."""
        self.config = merge(self.config, changes)

    def start(self, wrapper: Sequence[Word] = ()) -> Self:
        self.config_file.write_text(toml(self.config))
        return super().start(wrapper)

    def restart(self, changes: Config | None = None, wrapper: Sequence[Word] = ()) -> Self:
        """Sends SIGKILL if it still runs, and opens the directory again on the same ports."""
        self.kill()
        self.configure(changes or {})
        return self.start(wrapper).wait_ready()

    def stats(self, query: str = "") -> dict[str, Any]:
        """The Topics of /v1/stats by name, each with its Channels by name."""
        return {row["name"]: dict(row, channels={channel["name"]: channel for channel in row["channels"]})
                for row in get(self.address, "/v1/stats" + query)["topics"]}

    def topic(self, name: str) -> Any:
        """Its row of stats(), or None."""
        return self.stats("?topic=" + name).get(name)

    def channel(self, topic: str, name: str) -> Any:
        return self.topic(topic)["channels"][name]

    def drain(self) -> None:
        self.post("/v1/drain", {"enabled": True})
