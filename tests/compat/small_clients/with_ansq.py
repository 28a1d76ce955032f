"""ansq, with the command line that small_clients_test.py describes."""
import asyncio, sys

import ansq

mode, address, topic, *bodies = sys.argv[1:]


async def consume():
    reader = await ansq.create_reader(topic=topic, channel="work", nsqd_tcp_addresses=[address])
    async for message in reader.messages():
        print(f"attempt {message.attempts}: {message.body.decode()}", flush=True)
        await (message.req(0) if message.attempts == 1 or mode == "fail" else message.fin())


async def produce():
    writer = await ansq.create_writer(nsqd_tcp_addresses=[address])
    if mode == "batch":
        assert (await writer.mpub(topic, *bodies[:-1])).body == b"OK"
        del bodies[:-1]
    for body in bodies:
        assert (await writer.pub(topic, body)).body == b"OK"
    await writer.close()


asyncio.run(consume() if mode in ("consume", "fail") else produce())
