#!/usr/bin/env python3
"""Follows the orders of tests/cluster/refusals_test.py on its standard input with pynsq."""
import asyncio, logging, sys

import nsq
import tornado.ioloop

asyncio.set_event_loop(asyncio.new_event_loop())  # This tornado expects that there is one.
logging.disable(logging.CRITICAL)
IN_FLIGHT = 8
SETTINGS = {"renamed": {"user_agent": "billing/2"}, "deflate": {"deflate": True}, "auth": {"auth_secret": b"secret"}}


async def follow(writer, new, messages):
    def publish_next():
        if not messages:
            return
        topic, name, size = messages.pop(0).split(":")

        def done(_, reply):
            print(name, "ok" if reply == b"OK" else "error %r" % reply, flush=True)
            asyncio.get_event_loop().call_soon(publish_next)
        writer.pub(topic, name.ljust(int(size)).encode(), done)

    while new and not writer.conns:     # the Writer connects in the background
        await asyncio.sleep(0.01)
    for _ in range(IN_FLIGHT):
        publish_next()


async def main():
    writers, tasks = {}, []
    while line := await asyncio.get_event_loop().run_in_executor(None, sys.stdin.readline):
        name, address, options, *messages = line.split()
        if new := name not in writers:
            settings = {key: value for option in options.split(",") for key, value in SETTINGS.get(option, {}).items()}
            writers[name] = nsq.Writer([address], **settings)
        tasks.append(asyncio.ensure_future(follow(writers[name], new, messages)))


if __name__ == "__main__":
    tornado.ioloop.IOLoop.current().run_sync(main)
