"""Drives the Python library, as ../README.md describes.

With the option `async`, the handler is a coroutine. With `asyncio`, the client is an AsyncClient too.
"""
import asyncio, base64, concurrent.futures, contextlib, contextvars, dataclasses, datetime, gc, hashlib, json, logging, multiprocessing
import os, pickle, signal, sys, threading, time, weakref
from typing import Any

import rustqueue

TENANT = contextvars.ContextVar("tenant", default=None)
POOL = concurrent.futures.ThreadPoolExecutor()


@dataclasses.dataclass
class Email:
    to: str
    copies: int


class Unprintable(rustqueue.Permanent):
    def __str__(self):
        raise RuntimeError("no text")


class Fields(logging.Formatter):
    def format(self, record):
        fields = [f"{name}={value}" for name, value in vars(record).items() if name.startswith("job_")]
        return " ".join([f"level={record.levelname}", *fields, super().format(record)])


def emit(**fields):
    os.write(1, (json.dumps(fields) + "\n").encode())


def note(event, job, **more):
    emit(event=event, name=job.body.split()[0].decode(), id=job.id, topic=job.topic, attempts=job.attempts, time=time.time(), **more)


def note_start(job, batch):
    job = pickle.loads(pickle.dumps(job))
    note("start", job, batch=batch, seconds_left=job.deadline - time.monotonic(), key=job.key, traceparent=job.traceparent,
         published_at=job.published_at.timestamp(), last_attempt=job.last_attempt, tenant=TENANT.get())
    TENANT.set(job.id)


def script(job):
    """Returns the action, its argument, and whether a failure escapes from a batch."""
    words = job.body.decode().split()[1:]
    if words[:1] == ["once"]:
        words = words[1:] if job.attempts == 1 else []
    escapes = words[:1] == ["all"]
    action, argument, *_ = *words[escapes:], "", ""
    return action, argument, escapes


def waits(action, argument):
    """Returns a function that says whether the handler still has to wait."""
    end = time.monotonic() + float(argument) if action == "sleep" else 0
    return lambda: time.monotonic() < end or action in ("await", "obey", "freeze") and not os.path.exists(argument)


def conclude(job, action, argument):
    if action == "block":
        time.sleep(float(argument))
    elif action == "fail":
        raise RuntimeError("the job asked to fail: é")
    elif action == "permanent":
        raise rustqueue.Permanent("the job is hopeless")
    elif action == "mixed":
        raise ExceptionGroup("the commit failed", [rustqueue.Permanent("the job is hopeless"), RuntimeError("no database")])
    elif action == "retry":
        raise rustqueue.RetryAfter(float(argument))
    elif action == "caused":
        raise rustqueue.RetryAfter(float(argument), "try later") from OSError("the disk is full")
    elif action == "doomed":
        raise rustqueue.Permanent("the job is hopeless") from OSError("the disk is full")
    elif action == "snooze" and not os.path.exists("go"):
        raise rustqueue.Snooze(float(argument))
    elif action == "throttled":
        raise rustqueue.RetryAfter(float(argument), pause_key=True)
    elif action == "backoff" and not os.path.exists("go"):
        raise rustqueue.Snooze(float(argument), pause_key=True)
    elif action == "unprintable":
        raise Unprintable()
    elif action == "hoard":
        gc.disable()
        hoard = set()
        weakref.finalize(hoard, emit, event="freed")
        raise RuntimeError("the job asked to fail")
    elif action == "pool":
        POOL.submit(time.sleep, 3600).result()
    elif action == "json":
        job.json()
    elif action == "crash":
        raise KeyboardInterrupt("the job crashed")
    elif action == "fork":
        for delay in [0] * 10 + [0.2]:  # before the child has run, and while it's in code that ignores Python's handlers
            child = multiprocessing.get_context("fork").Process(target=sum, args=[range(10**11)])
            child.start()
            time.sleep(delay)
            child.terminate()
            child.join()
    elif action == "die":
        os._exit(9)
    elif action == "exit":
        sys.exit("the job exited")
    note("done", job)


def handle(job, batch=1):
    note_start(job, batch)
    action, argument, _ = script(job)
    if action == "freeze":
        os.kill(os.getpid(), signal.SIGSTOP)
    waiting = waits(action, argument)
    while waiting():
        if job.cancelled.wait(0.02):
            note("cancelled", job)
            if action == "obey":
                return
            raise RuntimeError("cancelled")
    if action == "hang":
        threading.Event().wait()
    conclude(job, action, argument)


async def handle_async(job):
    note_start(job, 1)
    action, argument, _ = script(job)
    if action == "pool":
        await asyncio.to_thread(time.sleep, 3600)
    waiting = waits(action, argument)
    while waiting() or action == "hang":
        try:
            await asyncio.sleep(0.02)
        except asyncio.CancelledError:
            if action != "hang":
                note("cancelled", job)
                if action == "obey":
                    return
                raise
    conclude(job, action, argument)


def handle_batch(jobs):
    failures = {}
    for job in jobs:
        action, _, escapes = script(job)
        try:
            handle(job, len(jobs))
            failures[job.id] = None
        except Exception as error:
            if escapes:
                raise
            failures[job.id] = error
        if action == "stranger":
            failures["no such ID"] = RuntimeError("who?")
    return failures


def generator(job):
    yield


async def async_generator(job):
    yield


async def unawaited(job):
    return handle_async(job)


def on_error(job, error):
    note("error", job, text=str(error))
    raise RuntimeError("the hook failed")


def handle_typed(job: rustqueue.TypedJob[Email]) -> None:
    job = pickle.loads(pickle.dumps(job))
    if job.data.copies < 0:
        raise rustqueue.Permanent("too few copies")
    emit(event="done", name=job.data.to, id=job.id, key=job.key, data=dataclasses.asdict(job.data))


async def handle_typed_async(job: rustqueue.TypedJob[Email]) -> None:
    handle_typed(job)


def backoff_of(delays: list[float]) -> Any:
    def backoff(attempts: int, error: BaseException) -> float:
        emit(event="backoff", attempts=attempts, text=str(error))
        return delays[attempts - 1]
    return backoff


def watch_health(worker):
    last = False
    while True:
        if worker.healthy != last:
            last = not last
            emit(event="health", healthy=last)
        time.sleep(0.01)


def make_worker(queue, options):
    settings = {key: options[key] for key in ("concurrency", "timeout", "grace", "size") if key in options}
    if "backoff" in options:
        settings["backoff"] = backoff_of(options["backoff"])
    if options["handler"] == "typed":
        handler = handle_typed_async if options.get("async") else handle_typed
        return queue.topic(options["topics"][0], Email).worker(options["channel"], handler, **settings)
    script = handle_batch if "size" in options else handle_async if options.get("async") else handle
    handlers = {"script": script, "empty": lambda job: None,
                "generator": generator, "async generator": async_generator, "unawaited": unawaited,
                "returns generator": lambda job: generator(job), "returns async generator": lambda job: async_generator(job),
                "digest": lambda job: emit(event="done", name=hashlib.sha256(job.body).hexdigest(), id=job.id)}
    make = queue.batch_worker if "size" in options else queue.worker
    worker = make(options["topics"], options["channel"], handlers[options["handler"]],
                  on_error=on_error if options.get("on_error") else None, **settings)
    if options.get("health"):
        threading.Thread(target=watch_health, args=[worker], daemon=True).start()
    return worker


async def work_async(worker):
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, asyncio.current_task().cancel)
    try:
        with contextlib.suppress(asyncio.CancelledError):
            await worker.run()
    except rustqueue.Error as error:
        print(f"fatal: {error}", file=sys.stderr)  # A stuck task would keep asyncio.run from raising it.
        raise


def success(value):
    ids = enumerate(value if isinstance(value, list) else [value])
    return {"value": value, "duplicates": [[index, id] for index, id in ids if isinstance(id, rustqueue.JobId) and id.duplicate]}


def failure(error):
    return {"error": str(error), "status": error.status or 0, "code": error.code, "value": getattr(error, "ids", [])}


def publish_at_once(queue, jobs, callers):
    def publish(job):
        try:
            return success(queue.publish(**job))
        except rustqueue.Error as error:
            return failure(error)
    with concurrent.futures.ThreadPoolExecutor(callers) as pool:
        return list(pool.map(publish, jobs))


async def publish_at_once_async(queue, jobs, callers):
    async def publish(job):
        async with slots:
            try:
                return success(await queue.publish(**job))
            except rustqueue.Error as error:
                return failure(error)
    slots = asyncio.Semaphore(callers)
    return await asyncio.gather(*map(publish, jobs))


async def abandon(queue, topic, bodies):
    """Returns whether the loop's pool still has a free thread while the publishes wait."""
    tasks = [asyncio.create_task(queue.publish(topic, body)) for body in bodies]
    await asyncio.sleep(0.5)
    free = await asyncio.wait_for(asyncio.to_thread(bool, True), 5)
    for task in tasks:
        task.cancel()
    return free


async def cancel_every_other(queue, topic, bodies):
    """Returns the IDs of the remaining publishes."""
    tasks = [asyncio.create_task(queue.publish(topic, body)) for body in bodies]
    await asyncio.sleep(0.5)
    for task in tasks[1::2]:
        task.cancel()
    await asyncio.wait(tasks[1::2])
    emit(event="cancelled")
    return await asyncio.gather(*tasks[::2])


async def result_of(call: Any) -> Any:
    return await call if asyncio.iscoroutine(call) else call


async def call_typed(emails: Any, op: str, channel: str, id: str | None, value: Any, **options: Any) -> Any:
    if op == "publish":
        return await result_of(emails.publish(Email(**value), **options))
    if op == "publish_many":
        items = [Email(**each) for each in value]
        return await result_of(emails.publish_many(items, key=lambda email: email.to, unique_id=lambda email: email.to))
    if op in ("status", "cancel"):
        return await result_of(getattr(emails, op)(id, channel=channel, **options))
    if op == "details":
        return await result_of(emails.details(channel, id, **options))
    if op in ("retry", "discard"):
        return await result_of(getattr(emails, op)(channel, value, **options))
    if op == "failed":
        page = dataclasses.asdict(await result_of(emails.failed(channel, **options)))
        for job in page["jobs"]:
            job |= {"failed_at": job["failed_at"].timestamp(), "body": job["body"][:100].decode()}
        return page
    after, count, retried = None, 0, 0
    while True:  # The op is "sweep".
        page = await result_of(emails.failed(channel, after=after, limit=1000))
        count += len(page.jobs)
        retried += await result_of(emails.retry(channel, [job for job in page.jobs if job.body.endswith(value.encode())]))
        if not (after := page.next):
            return [count, retried]


def call(queue, op, topic, bodies=(), delay=0, value=None, id=None, channel=None, keys=None, unique_ids=None, jobs=(), callers=0,
         **attributes):
    bodies = [base64.b64decode(body) for body in bodies]
    if op.startswith("typed_"):
        return call_typed(queue.topic(topic, Email), op.removeprefix("typed_"), channel, id, value, **attributes, **({"delay": delay} if delay else {}))
    if op == "publish":
        return queue.publish(topic, bodies[0], delay=delay, **attributes)
    if op == "publish_dict":
        return queue.publish_many(topic, value)
    if op == "publish_timedelta":
        return queue.publish(topic, bodies[0], delay=datetime.timedelta(seconds=delay))
    if op == "publish_json":
        return queue.publish_json(topic, value, delay=delay, **attributes)
    if op == "publish_many" and unique_ids:
        messages = [rustqueue.Message(body, unique_id=unique_id) for body, unique_id in zip(bodies, unique_ids)]
        return queue.publish_many(topic, messages, delay=delay, **attributes)
    if op == "publish_many":
        return queue.publish_many(topic, list(map(rustqueue.Message, bodies, keys)) if keys else bodies, delay=delay, **attributes)
    if op == "publish_at_once":
        return (publish_at_once if isinstance(queue, rustqueue.Client) else publish_at_once_async)(queue, jobs, callers or len(jobs))
    if op == "publish_in_child":
        if not (child := os.fork()):
            queue.publish(topic, bodies[0])
            os._exit(0)
        return os.waitpid(child, 0)[1]
    if op == "publish_with_new_clients":
        return [rustqueue.Client(queue.url).publish(topic, body) for body in bodies]
    if op == "abandon":
        return abandon(queue, topic, bodies)
    if op == "cancel_every_other":
        return cancel_every_other(queue, topic, bodies)
    if op == "close":
        return queue.close()
    return getattr(queue, op)(topic, id, channel=channel, **attributes)


def main(mode, options):
    logging.basicConfig()
    logging.root.handlers[0].setFormatter(Fields())
    kind = rustqueue.AsyncClient if options.get("asyncio") else rustqueue.Client
    queue = kind(options.get("url"), token=options.get("token"), ca_file=options.get("ca_file"),
                 timeout=options.get("patience", 70), name=options.get("name"))
    if mode == "work":
        TENANT.set(options.get("tenant"))
        worker = make_worker(queue, options)
        return asyncio.run(work_async(worker)) if options.get("asyncio") else worker.run()
    for line in sys.stdin:
        try:
            value = call(queue, **json.loads(line))
            emit(event="result", **success(asyncio.run(value) if asyncio.iscoroutine(value) else value))
        except rustqueue.Error as error:
            emit(event="result", **failure(error))


try:
    main(sys.argv[1], json.loads(sys.argv[2]))
except (rustqueue.Error, TypeError, ValueError) as error:
    sys.exit(f"fatal: {error}")
