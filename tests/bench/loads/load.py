"""Runs one load through a Python library's ordinary calls, and prints the jobs per second. Case in ../libraries.py describes it."""
import asyncio, dataclasses, itertools, json, logging, sys, threading, time, types

import rustqueue

load = types.SimpleNamespace(**json.loads(sys.argv[1]))
VALUE = {"number": 1, "text": "x" * (load.bytes - 22)}
numbers = itertools.count(1)


@dataclasses.dataclass
class Payload:
    number: int
    text: str


class Stopwatch:
    """The first tenth of the jobs warms up."""

    def __init__(self):
        self.counted, self.done = itertools.count(1), threading.Event()

    def count(self):
        number = next(self.counted)
        if number == load.jobs // 10:
            self.began = time.perf_counter()
        elif number == load.jobs:
            print((load.jobs - load.jobs // 10) / (time.perf_counter() - self.began))
            self.done.set()

    def handle(self, value):
        assert value["text"] == VALUE["text"]
        self.count()

    def handle_typed(self, data: Payload) -> None:
        assert data.text == VALUE["text"]
        self.count()


stopwatch = Stopwatch()


def options(number):
    if load.replace:
        return {"unique_id": f"job-{number % load.distinct}", "replace": True, "delay": load.delay}
    if load.unique:
        return {"unique_id": f"job-{number}"}
    return {"key": f"customer-{number % load.distinct}"} if load.keys else {}


def publish_from_threads(publish):
    def call():
        while (number := next(numbers)) <= load.jobs:
            publish(number)
            stopwatch.count()
    threads = [threading.Thread(target=call) for _ in range(load.concurrency)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def ours():
    queue = rustqueue.Client(load.address)
    typed, payload, body = queue.topic(load.topic, Payload) if load.typed else None, Payload(**VALUE), json.dumps(VALUE)
    if load.work == "publish" and typed:
        return publish_from_threads(lambda number: typed.publish(payload, **options(number)))
    if load.work == "publish":
        return publish_from_threads(lambda number: queue.publish_json(load.topic, VALUE, **options(number)))
    queue.publish_many(load.topic, [rustqueue.Message(body, **options(number)) for number in range(load.jobs)])
    if load.work != "handle":
        fail_all(queue)
        return time_passes(queue)
    if typed:
        worker = typed.worker("workers", lambda job: stopwatch.handle_typed(job.data), concurrency=load.concurrency)
    else:
        worker = queue.worker(load.topic, "workers", lambda job: stopwatch.handle(job.json()), concurrency=load.concurrency)
    threading.Thread(target=lambda: (stopwatch.done.wait(), worker.stop()), daemon=True).start()
    worker.run()


def fail_all(queue: rustqueue.Client) -> None:
    def fail(_: rustqueue.Job) -> None:
        raise rustqueue.Permanent("planned")

    def stop_when_all_failed() -> None:
        try:
            while queue.failed(load.topic, "workers", limit=1).total < load.jobs:
                time.sleep(0.02)
        finally:
            worker.stop()

    logging.disable()
    worker = queue.worker(load.topic, "workers", fail, concurrency=load.concurrency)
    threading.Thread(target=stop_when_all_failed, daemon=True).start()
    worker.run()


def pass_failed(queue: rustqueue.Client) -> int:
    seen, after = 0, None
    while True:
        page = queue.failed(load.topic, "workers", after=after, limit=load.page)
        if load.work == "retry":
            seen += queue.retry(load.topic, "workers", page.jobs)
        else:
            seen += sum(json.loads(job.body) == VALUE for job in page.jobs)
        if not (after := page.next):
            return seen


def time_passes(queue: rustqueue.Client) -> None:
    began = time.perf_counter()
    for _ in range(load.passes):
        seen = pass_failed(queue)
        assert seen == load.jobs, f"a pass saw {seen} of {load.jobs} failed jobs"
    print(load.passes * load.jobs / (time.perf_counter() - began))


async def ours_with_asyncio():
    queue = rustqueue.AsyncClient(load.address)

    async def call():
        while (number := next(numbers)) <= load.jobs:
            await queue.publish_json(load.topic, VALUE, **options(number))
            stopwatch.count()

    async def handle(job):
        stopwatch.handle(job.json())

    if load.work == "publish":
        return await asyncio.gather(*(call() for _ in range(load.concurrency)))
    await queue.publish_many(load.topic, [json.dumps(VALUE)] * load.jobs)
    worker = queue.worker(load.topic, "workers", handle, concurrency=load.concurrency)
    threading.Thread(target=lambda: (stopwatch.done.wait(), worker.stop()), daemon=True).start()
    await worker.run()


def dramatiq():
    import dramatiq, dramatiq.brokers.redis, redis
    client = redis.Redis.from_url("redis://" + load.address, max_connections=1000)
    client.flushall()
    broker = dramatiq.brokers.redis.RedisBroker(client=client)
    actor = dramatiq.actor(stopwatch.handle, actor_name="handle", broker=broker)
    if load.work == "publish":
        return publish_from_threads(lambda number: actor.send(VALUE))
    for _ in range(load.jobs):
        actor.send(VALUE)
    broker.emit_after("process_boot")
    worker = dramatiq.Worker(broker, worker_threads=load.concurrency, worker_timeout=100)
    worker.start()
    stopwatch.done.wait()
    worker.stop()


{"rustqueue": ours, "asyncio": lambda: asyncio.run(ours_with_asyncio()), "dramatiq": dramatiq}[load.system]()
