"""Drives the Python library, as ../README.md describes. With the option `async`, the handler is a coroutine."""
import asyncio, base64, datetime, hashlib, json, multiprocessing, os, sys, threading, time

import rustqueue


def emit(**fields):
    os.write(1, (json.dumps(fields) + "\n").encode())


def note(event, job, **more):
    emit(event=event, name=job.body.split()[0].decode(), id=job.id, topic=job.topic, attempts=job.attempts, time=time.time(), **more)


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
    return lambda: time.monotonic() < end or action == "await" and not os.path.exists(argument)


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
    elif action == "json":
        job.json()
    elif action == "crash":
        raise KeyboardInterrupt("the job crashed")
    elif action == "fork":
        child = multiprocessing.get_context("fork").Process(target=time.sleep, args=[600])
        child.start()
        time.sleep(0.2)
        child.terminate()
        child.join()
    elif action == "die":
        os._exit(9)
    elif action == "exit":
        sys.exit("the job exited")
    note("done", job)


def handle(job, batch=1):
    note("start", job, batch=batch, seconds_left=job.deadline - time.monotonic())
    action, argument, _ = script(job)
    waiting = waits(action, argument)
    while waiting():
        if job.cancelled.wait(0.02):
            note("cancelled", job)
            raise RuntimeError("cancelled")
    if action == "hang":
        threading.Event().wait()
    conclude(job, action, argument)


async def handle_async(job):
    note("start", job, batch=1, seconds_left=job.deadline - time.monotonic())
    action, argument, _ = script(job)
    waiting = waits(action, argument)
    while waiting() or action == "hang":
        try:
            await asyncio.sleep(0.02)
        except asyncio.CancelledError:
            if action != "hang":
                note("cancelled", job)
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


def work(queue, options):
    limits = {key: options[key] for key in ("concurrency", "timeout", "grace") if key in options}
    script = handle_batch if "size" in options else handle_async if options.get("async") else handle
    handlers = {"script": script, "empty": lambda job: None,
                "generator": generator, "async generator": async_generator, "unawaited": unawaited,
                "returns generator": lambda job: generator(job), "returns async generator": lambda job: async_generator(job),
                "digest": lambda job: emit(event="done", name=hashlib.sha256(job.body).hexdigest(), id=job.id)}
    if "size" in options:
        queue.batch_worker(options["topics"], options["channel"], handlers[options["handler"]], size=options["size"], **limits).run()
    else:
        queue.worker(options["topics"], options["channel"], handlers[options["handler"]], **limits).run()


def call(queue, op, topic, bodies=(), delay=0, value=None, id="", channel=None):
    bodies = [base64.b64decode(body) for body in bodies]
    if op == "publish":
        return queue.publish(topic, bodies[0], delay=delay)
    if op == "publish_dict":
        return queue.publish_many(topic, value)
    if op == "publish_timedelta":
        return queue.publish(topic, bodies[0], delay=datetime.timedelta(seconds=delay))
    if op == "publish_json":
        return queue.publish_json(topic, value)
    if op == "publish_many":
        return queue.publish_many(topic, bodies)
    if op == "publish_in_child":
        if not (child := os.fork()):
            queue.publish(topic, bodies[0])
            os._exit(0)
        return os.waitpid(child, 0)[1]
    return queue.cancel(topic, id, channel=channel).value


def main(mode, options):
    queue = rustqueue.Client(options.get("url"), token=options.get("token"), ca_file=options.get("ca_file"),
                             timeout=options.get("patience", 70))
    if mode == "work":
        return work(queue, options)
    for line in sys.stdin:
        try:
            emit(event="result", value=call(queue, **json.loads(line)))
        except rustqueue.Error as error:
            emit(event="result", error=str(error), status=error.status or 0, code=error.code, value=getattr(error, "ids", []))


try:
    main(sys.argv[1], json.loads(sys.argv[2]))
except (rustqueue.Error, TypeError, ValueError) as error:
    sys.exit(f"fatal: {error}")
