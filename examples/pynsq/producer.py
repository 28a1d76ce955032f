"""Publishes each line of standard input as a job, through the proxy or to a single Broker.

    pip install -r requirements.txt
    echo hello | python3 producer.py orders 127.0.0.1:4150
"""
import argparse
import asyncio
import json
import logging
import re
import sys
import time
import uuid
from typing import Any

import credentials
import nsq  # type: ignore[import-not-found]

PATIENCE_SECONDS = 120
RESPONSE_SECONDS = 70  # The proxy gives up on a silent Broker after 60 s.
PERMANENT = re.compile("E_BAD_|E_INVALID|E_UNAUTHORIZED|E_AUTH_FIRST")  # No retry cures these errors.


class PublishError(Exception):
    pass


async def attempt(writer: nsq.Writer, topic: str, body: bytes) -> object:
    """Returns b"OK" or an error. Without a callback, pynsq would only log the error."""
    responses: asyncio.Queue[object] = asyncio.Queue()
    writer.pub(topic, body, lambda _connection, response: responses.put_nowait(response))
    try:
        return await asyncio.wait_for(responses.get(), RESPONSE_SECONDS)
    except TimeoutError as error:
        return error


async def publish(writer: nsq.Writer, topic: str, body: bytes) -> None:
    """Await one at a time for each Writer, because pynsq gives one publish's error to all that are pending."""
    deadline, pause = time.monotonic() + PATIENCE_SECONDS, 0.1
    while (response := await attempt(writer, topic, body)) != b"OK":
        if PERMANENT.search(repr(response)) or time.monotonic() > deadline:
            raise PublishError(repr(response))
        if pause > 0.1:  # The first attempt may precede the connection.
            logging.warning("publishing again in %.1f s: %r", pause, response)
        await asyncio.sleep(pause)
        pause = min(2 * pause, 3)


async def main(topic: str, address: str, options: dict[str, Any]) -> None:
    writer = nsq.Writer([address], reconnect_interval=1, **options)
    # A blocked event loop would miss the heartbeats.
    while line := await asyncio.to_thread(sys.stdin.readline):
        # A retry can store the job twice, so every attempt has the same key. Prefer one of your own, such as an order number.
        job = {"key": uuid.uuid4().hex, "text": line.rstrip("\n")}
        await publish(writer, topic, json.dumps(job).encode())


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Publishes each line of standard input as a job.")
    parser.add_argument("topic")
    parser.add_argument("address", help="HOST:PORT of the proxy or of a Broker")
    args, secured = credentials.parse(parser)
    try:
        asyncio.run(main(args.topic, args.address, secured))
    except PublishError as failure:
        sys.exit(str(failure))
