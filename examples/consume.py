#!/usr/bin/env python3
"""Prints the messages of a Channel, one per line, and finishes each after it is printed.

This is a minimal NSQ consumer that needs only Python. It has no AUTH and does not reconnect, so use an
NSQ client library in an application.
"""
from __future__ import annotations

import argparse
import asyncio
import json
import random
import ssl
import struct
import sys
import urllib.error
import urllib.parse
import urllib.request

RESPONSE, ERROR, MESSAGE = 0, 1, 2  # frame types
# RDY has no answer, but a TOUCH of no message has. After that answer, the Broker sends nothing new.
END_OF_TURN = b"RDY 0\nTOUCH 0000000000000000\n"


def owners(lookup: str, topic: str) -> list[str]:
    """The Brokers that have the Topic. Each holds different messages, so a consumer must connect to all of them."""
    try:
        with urllib.request.urlopen(f"http://{lookup}/lookup?topic={urllib.parse.quote(topic)}", timeout=5) as response:
            return [f"{broker['broadcast_address']}:{broker['tcp_port']}" for broker in json.load(response)["producers"]]
    except urllib.error.HTTPError as error:
        if error.code in (404, 503):  # no Broker has the Topic yet, or discovery is starting
            return []
        raise


async def read_frame(reader: asyncio.StreamReader) -> tuple[int, bytes]:
    size, kind = struct.unpack(">II", await reader.readexactly(8))
    data = await reader.readexactly(size - 4)
    if kind == ERROR and not data.startswith(b"E_TOUCH_FAILED"):
        raise ConnectionError(data.decode(errors="replace"))
    return kind, data


async def connect(address: str, tls: ssl.SSLContext | None) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    host, _, port = address.rpartition(":")
    host = host.strip("[]")
    reader, writer = await asyncio.open_connection(host, int(port))
    writer.write(b"  V2")
    if tls:  # NSQ starts in clear text and upgrades after IDENTIFY
        wish = json.dumps({"feature_negotiation": True, "tls_v1": True}).encode()
        writer.write(b"IDENTIFY\n" + struct.pack(">I", len(wish)) + wish)
        _, granted = await read_frame(reader)
        if not json.loads(granted)["tls_v1"]:
            raise ConnectionError(f"{address} does not offer TLS")
        await writer.start_tls(tls, server_hostname=host)
    return reader, writer


class Consumer:
    def __init__(self, topic: str, channel: str, count: int | None, tls: ssl.SSLContext | None) -> None:
        self.topic, self.channel, self.left, self.tls = topic, channel, count, tls

    async def read_from(self, address: str, turn: asyncio.Lock | None) -> None:
        """With --count the owners take turns, because a message that arrives beyond it uses up one of its deliveries."""
        reader, writer = await connect(address, self.tls)
        writer.write(f"SUB {self.topic} {self.channel}\n".encode())
        await read_frame(reader)
        if turn is None:
            return await self.read(reader, writer)
        while True:
            await turn.acquire()
            timer = asyncio.get_running_loop().call_later(0.2, writer.write, END_OF_TURN)
            await self.read(reader, writer)
            if self.left == 0:  # It keeps the turn, so no other owner is asked.
                return timer.cancel()
            turn.release()

    async def read(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Until the end of the turn, or of the count."""
        writer.write(b"RDY 1\n")
        while True:
            kind, data = await read_frame(reader)
            if kind == RESPONSE and data == b"_heartbeat_":
                writer.write(b"NOP\n")
            if (kind == RESPONSE and data == b"CLOSE_WAIT") or (kind == ERROR and self.left != 0):
                return
            if kind == MESSAGE and self.left != 0:
                message_id, body = data[10:26], data[26:]  # after an 8-byte timestamp and a 2-byte attempt count
                sys.stdout.buffer.write(body + b"\n")
                sys.stdout.buffer.flush()
                if self.left is not None:
                    self.left -= 1
                finish = b"FIN " + message_id + b"\n"
                writer.write(b"RDY 0\n" + finish + b"CLS\n" if self.left == 0 else finish)

    async def run(self, address: str, lookup: str | None) -> None:
        """Polls the lookup address once a second, and ends when any connection does."""
        connections: dict[str, asyncio.Task[None]] = {}
        turn = asyncio.Lock() if lookup and self.left else None
        while True:
            found = await asyncio.to_thread(owners, lookup, self.topic) if lookup else [address]
            for owner in random.sample(found, len(found)):
                if owner not in connections:
                    connections[owner] = asyncio.create_task(self.read_from(owner, turn))
            if not connections:
                await asyncio.sleep(1)
                continue
            ended, _ = await asyncio.wait(connections.values(), timeout=1, return_when=asyncio.FIRST_COMPLETED)
            if ended:
                return ended.pop().result()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("topic")
    parser.add_argument("channel", help="created if it is missing; a name that ends in #ephemeral is removed again on exit")
    parser.add_argument("--address", default="127.0.0.1:4150", metavar="HOST:PORT", help="NSQ address of one Broker (%(default)s)")
    parser.add_argument("--lookup", metavar="HOST:PORT", help="HTTP address of discovery or nsqlookupd, instead of --address")
    parser.add_argument("--count", type=int, metavar="N", help="exit after N messages")
    parser.add_argument("--tls-ca", metavar="FILE", help="use TLS, and verify Brokers with the CA certificates in FILE")
    args = parser.parse_args()
    if args.count is not None and args.count < 1:
        parser.error("--count must be at least 1")
    try:
        tls = ssl.create_default_context(cafile=args.tls_ca) if args.tls_ca else None
        asyncio.run(Consumer(args.topic, args.channel, args.count, tls).run(args.address, args.lookup))
    except asyncio.IncompleteReadError:
        sys.exit("Error: the Broker closed the connection")
    except (OSError, ValueError) as error:
        sys.exit(f"Error: {error}")
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
