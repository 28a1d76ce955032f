"""Publishes or handles jobs through a Python library's ordinary calls, and prints the jobs per second. ../libraries.py runs it."""
import asyncio, itertools, json, sys, threading, time, types

load = types.SimpleNamespace(**json.loads(sys.argv[1]))
VALUE = {"number": 1, "text": "x" * (load.bytes - 22)}
numbers = itertools.count(1)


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


stopwatch = Stopwatch()


def options(number):
    if load.unique:
        return {"unique_id": f"job-{number}"}
    return {"key": f"customer-{number % 1000}"} if load.keys else {}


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
    import rustqueue
    queue = rustqueue.Client(load.address)
    if load.work == "publish":
        return publish_from_threads(lambda number: queue.publish_json(load.topic, VALUE, **options(number)))
    queue.publish_many(load.topic, [json.dumps(VALUE)] * load.jobs)
    worker = queue.worker(load.topic, "workers", lambda job: stopwatch.handle(job.json()), concurrency=load.concurrency)
    threading.Thread(target=lambda: (stopwatch.done.wait(), worker.stop()), daemon=True).start()
    worker.run()


async def ours_with_asyncio():
    import rustqueue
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
