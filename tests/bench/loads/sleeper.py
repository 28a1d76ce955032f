"""A worker whose jobs say how many milliseconds to sleep. After SIGTERM, it prints when each ran. ../ahead.py runs it."""
import json, sys, time

import rustqueue

runs = []


def handle(job):
    began = time.time()
    if milliseconds := job.json()["ms"]:
        time.sleep(milliseconds / 1000)
        runs.append((job.id, began, time.time()))


rustqueue.Client(sys.argv[1]).worker(sys.argv[2], "workers", handle).run()
print(json.dumps(runs))
