"""Publishes jobs to the Topic `homed` and runs them, with the library's defaults. It prints a line for each event."""
import itertools
import os
import threading
import time

import rustqueue

queue = rustqueue.Client("http://rustqueue-proxy:4151")


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def publish():
    for number in itertools.takewhile(lambda _: not os.path.exists("stop"), itertools.count()):
        began = time.monotonic()
        try:
            queue.publish("homed", str(number))
            say("sent", number, time.monotonic() - began)
        except Exception as error:
            say("failed", number, error)
        time.sleep(0.5)
    say("stopped", 0)


def run(job):
    number = int(job.body)
    say("start", number, job.attempts)
    time.sleep(90 if number < 2 else 1)  # Two jobs outlast the wait that a rollout grants other Brokers.
    say("done", number)


threading.Thread(target=publish, daemon=True).start()
queue.worker("homed", "work", run).run()
