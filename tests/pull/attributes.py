"""Publishing and listing messages that have a key or a trace context."""
import base64, json, urllib.parse
from typing import NamedTuple

from tests.fixtures.v7envelope import HEADER, MARKER
from tests.support.client import batch
from tests.support.web import get

TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
KEYS = ("two words", ' "quoted" \\ \'too\' ', "Zoë Müller 客户", "<img src=x onerror=alert(1)>&amp;", "a+b=c&d%20e#f", "é" * 64)


class Sent(NamedTuple):
    body: bytes
    key: str = ""
    traceparent: str = ""


EMPTY_ENVELOPE = HEADER.pack(MARKER, 0, 0)
LOOKALIKES = (MARKER, MARKER + b"and more" * 3, EMPTY_ENVELOPE + MARKER + b"an exact envelope")
# The fixtures of level 4 have exactly these.
SAMPLES = [*(Sent(b"job %d" % number, key, TRACE * (number % 2)) for number, key in enumerate(KEYS)),
           Sent(b"traced", "", TRACE), Sent(b"plain"), Sent(bytes(range(256)), "binary"),
           *map(Sent, LOOKALIKES), Sent(LOOKALIKES[-1] + b" with a key", "customer-42", TRACE)]


def sent_as(jobs):
    return [Sent(job.body, job.key, job.traceparent) for job in jobs]


def target(route, topic="orders", **query):
    return f"/{route}?" + urllib.parse.urlencode({"topic": topic, **{name: value for name, value in query.items() if value}})


def publish(server, message, topic="orders", want=200, **query):
    return server.post(target("pub", topic, key=message.key, traceparent=message.traceparent, **query), message.body, want=want)


def framed(messages):
    """The body of /mpub?binary=attributes."""
    def short(text):
        return bytes([len(raw := text.encode())]) + raw
    return bytes(4) + batch([short(each.key) + short(each.traceparent) + each.body for each in messages])


def publish_batch(server, messages, topic="orders", want=200):
    return server.post(target("mpub", topic, binary="attributes"), framed(messages), want=want)


def listed(server, route, **query):
    """The messages of v1/peek or v1/dead-letters."""
    rows = get(server.address, target(route, **{"channel": "billing", "limit": 1000, "body_bytes": 1 << 20, **query}))["messages"]
    found = [Sent(base64.b64decode(row["body_base64"]), row.get("key", ""), row.get("traceparent", "")) for row in rows]
    assert [row["size"] for row in rows] == [len(each.body) for each in found], json.dumps(rows)[:1000]
    return found
