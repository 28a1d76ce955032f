"""gnsq, with the command line that small_clients_test.py describes."""
import sys

import gnsq

mode, address, topic, *words = sys.argv[1:]
bodies = [word.encode() for word in words]


def handle(_consumer, message):
    print(f"attempt {message.attempts}: {bytes(message.body).decode()}", flush=True)
    if message.attempts == 1 or mode == "fail":
        message.requeue(0, backoff=False)


if mode in ("consume", "fail"):
    gnsq.Consumer(topic, "work", address, message_handler=handle).start()
else:
    producer = gnsq.Producer(address)
    producer.start()
    if mode == "batch":
        assert producer.multipublish(topic, bodies[:-1]) == b"OK"
        del bodies[:-1]
    for body in bodies:
        assert producer.publish(topic, body) == b"OK"
    producer.close()
