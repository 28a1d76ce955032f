"""A worker whose jobs compute for a long time. Each gets a process, which uses a core of its own and can be stopped."""
import concurrent.futures
import multiprocessing
import os
import re
import signal

import rustqueue


def search(job: rustqueue.Job) -> None:
    """A regular expression holds the GIL for as long as it runs."""
    query = job.json()
    print("found" if re.search(query["pattern"], query["text"]) else "not found", flush=True)


def handle(job: rustqueue.Job) -> None:
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("forkserver")) as pool:
        child = pool.submit(os.getpid).result()
        result = pool.submit(search, job)
        while concurrent.futures.wait([result], timeout=0.1).not_done:
            if job.cancelled.is_set():
                os.kill(child, signal.SIGKILL)
                return
        result.result()


if __name__ == "__main__":
    rustqueue.Client().worker("searches", "searcher", handle, concurrency=2, timeout=float(os.environ.get("TIMEOUT", 600))).run()
