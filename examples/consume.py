#!/usr/bin/env python3
"""Prints the messages of a Channel, one per line, and finishes each after it is printed.

This is the smallest useful NSQ consumer and needs only Python's standard library. It has no TLS, AUTH or reconnection: use an
NSQ client library in an application.
"""
import argparse
import asyncio
import json
import struct
import sys
import urllib.error
import urllib.parse
import urllib.request

RESPONSE, ERROR, MESSAGE = 0, 1, 2  # frame types


def owners(lookup: str, topic: str) -> list[str]:
    """The Brokers that have the Topic. Each holds different messages, so a consumer must connect to all of them."""
    try:
        with urllib.request.urlopen(f"http://{lookup}/lookup?topic={urllib.parse.quote(topic)}", timeout=5) as response:
            return [f"{broker['broadcast_address']}:{broker['tcp_port']}" for broker in json.load(response)["producers"]]
    except urllib.error.HTTPError as error:
        if error.code in (404, 503):  # no Broker has the Topic yet, or discovery is starting
            return []
        raise


class Consumer:
    def __init__(self, topic: str, channel: str, count: int | None) -> None:
        self.topic, self.channel, self.left = topic, channel, count

    async def read_from(self, address: str) -> None:
        host, _, port = address.rpartition(":")
        reader, writer = await asyncio.open_connection(host.strip("[]"), int(port))
        writer.write(f"  V2SUB {self.topic} {self.channel}\nRDY 1\n".encode())
        while True:
            size, kind = struct.unpack(">II", await reader.readexactly(8))
            data = await reader.readexactly(size - 4)
            if kind == ERROR:
                raise ConnectionError(f"{address}: {data.decode(errors='replace')}")
            if kind == RESPONSE and data == b"_heartbeat_":
                writer.write(b"NOP\n")
            if kind == RESPONSE and data == b"CLOSE_WAIT":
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
        while True:
            for owner in await asyncio.to_thread(owners, lookup, self.topic) if lookup else [address]:
                if owner not in connections:
                    connections[owner] = asyncio.create_task(self.read_from(owner))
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
    args = parser.parse_args()
    if args.count is not None and args.count < 1:
        parser.error("--count must be at least 1")
    try:
        asyncio.run(Consumer(args.topic, args.channel, args.count).run(args.address, args.lookup))
    except asyncio.IncompleteReadError:
        sys.exit("Error: the Broker closed the connection")
    except (OSError, ValueError) as error:
        sys.exit(f"Error: {error}")
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
