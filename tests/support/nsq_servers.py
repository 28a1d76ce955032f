"""The servers of NSQ. tests/compat/build.py builds them."""
from collections.abc import Sequence
from pathlib import Path

from tests.support.ports import free_port
from tests.support.program import Word
from tests.support.server import QueueServer, Server
from tests.support.waiting import need
from tests.support.web import request


class Nsqd(QueueServer):
    """nsqd, or rustqueue-nsqd with the same command line."""

    def __init__(self, program: Word, data: Word, flags: Sequence[str] = (), wrapper: Sequence[Word] = ()) -> None:
        self.listen_at()
        data = Path(data).absolute()
        data.mkdir(parents=True, exist_ok=True)
        super().__init__(data.parent, data.name, [
            Path(program).absolute(), "-data-path", data, "-tcp-address", self.tcp_address, "-http-address", self.address,
            "-https-address", f"{self.host}:{free_port()}", "-broadcast-address", self.host, *flags], wrapper=wrapper)


class Lookupd(Server):
    def __init__(self, program: Word, directory: Word, name: str = "nsqlookupd") -> None:
        self.listen_at()
        super().__init__(directory, name, [program, "-tcp-address", self.tcp_address, "-http-address", self.address,
                                           "-broadcast-address", self.host])

    def lookup(self, topic: str) -> tuple[list[str], list[int]] | None:
        return lookup(self.address, topic)


def lookup(address: str, topic: str) -> tuple[list[str], list[int]] | None:
    """What /lookup says there: (Channels, ports of producers), or None for an unknown Topic."""
    status, body, headers = request(address, "GET", "/lookup?topic=" + topic)
    need(headers.get("X-NSQ-Content-Type") == "nsq; version=1.0", "/lookup: %d %s" % (status, headers))
    if status == 404:
        need(body.get("message") == "TOPIC_NOT_FOUND", "/lookup: 404 %s" % body)
        return None
    need(status == 200, "/lookup: %d %s" % (status, body))
    return sorted(body["channels"]), [p["tcp_port"] for p in body["producers"]]
