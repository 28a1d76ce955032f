"""Posts each job to a URL. Replace handle() with your own work.

    pip install -r requirements.txt
    python3 worker.py orders billing http://127.0.0.1:8080/ 127.0.0.1:4161
"""
import argparse
import asyncio
import json
import logging
import signal
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import credentials
import nsq  # type: ignore[import-not-found]

CONCURRENCY = 32  # at least the number of Brokers
# A handler must end within the message timeout of 60 s, and within the 30 s that Kubernetes allows for a shutdown.
HANDLER_SECONDS = 20


def handle(url: str, body: bytes) -> None:
    """A job can come twice. The receiver recognises that by its key."""
    job = json.loads(body)
    request = urllib.request.Request(url, job["text"].encode(), {"Idempotency-Key": job["key"]})
    with urllib.request.urlopen(request, timeout=HANDLER_SECONDS) as response:
        if response.url != url:  # A redirect drops the body, and then looks like a success.
            raise OSError(f"redirected to {response.url}")


async def main(topic: str, channel: str, url: str, lookups: list[str], options: dict[str, Any]) -> None:
    loop, stop = asyncio.get_running_loop(), asyncio.Event()
    threads = ThreadPoolExecutor(CONCURRENCY)  # A blocked event loop would miss the heartbeats.
    running: set[asyncio.Task[None]] = set()

    async def process(message: nsq.Message) -> None:
        try:
            await loop.run_in_executor(threads, handle, url, message.body)
        except Exception as error:
            logging.warning("message %s failed on attempt %d: %r", message.id.decode(), message.attempts, error)
            # The delay doubles from a second to ten minutes. A backoff would hold up the good messages too.
            message.requeue(delay=min(2 ** (message.attempts - 1), 600), backoff=False)
        else:
            message.finish()

    def on_message(message: nsq.Message) -> None:
        message.enable_async()
        task = loop.create_task(process(message))
        running.add(task)
        task.add_done_callback(running.discard)

    for number in (signal.SIGINT, signal.SIGTERM):
        loop.add_signal_handler(number, stop.set)
    # With max_tries=0 the Broker makes a dead letter, where the library would discard the message.
    # With the library's user agent, a success after five failures would look like such a discard.
    reader = nsq.Reader(topic, channel, message_handler=on_message, lookupd_http_addresses=lookups,
                        lookupd_poll_interval=5, max_in_flight=CONCURRENCY, max_tries=0, user_agent="example-worker",
                        **options)
    await stop.wait()
    reader.set_max_in_flight(0)
    await asyncio.sleep(0.5)  # Messages may be on their way.
    while running:
        await asyncio.wait(running)
    reader.close()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Posts each job to a URL.")
    for name in ("topic", "channel", "url"):
        parser.add_argument(name)
    parser.add_argument("lookup_address", nargs="+")
    args, secured = credentials.parse(parser)
    asyncio.run(main(args.topic, args.channel, args.url, args.lookup_address, secured))
