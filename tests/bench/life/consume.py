"""What consume.go does, with pynsq at its defaults.  consume.py ADDRESS CHANNEL TOPIC..."""
import asyncio, functools, logging, os, sys, time

import nsq

asyncio.set_event_loop(asyncio.new_event_loop())  # This tornado expects that there is one.


def handle(topic: str, message: nsq.Message) -> bool:
    serial, retry_ms, _ = message.body.split(b" ", 2)
    if int(retry_ms) and message.attempts == 1:
        message.requeue(time_ms=int(retry_ms), backoff=False)
    else:
        os.write(sys.stdout.fileno(), f"{int(serial)} {topic} {time.monotonic():.6f}\n".encode())
    return True


logging.disable()
address, channel, *topics = sys.argv[1:]
for name in topics:
    nsq.Reader(topic=name, channel=channel, nsqd_tcp_addresses=[address], message_handler=functools.partial(handle, name))
nsq.run()
