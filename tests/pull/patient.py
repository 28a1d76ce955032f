"""Workers that outlast an outage. They keep extending their leases, and repeat a finish until it gets 200 or 410."""
import contextlib, threading, time

from tests.pull import calls


class PatientWorkers:
    """A job's body is `NAME SECONDS`. A job whose name begins with "long" also runs until `released` is set."""

    def __init__(self, workspace, server, channel, loops, lease_ms, batch=0):
        self.server, self.channel, self.lease_ms, self.batch = server, channel, lease_ms, batch
        self.started, self.finished, self.lost = [], [], []
        self.released, self.ending = threading.Event(), threading.Event()
        workspace.callback(self.ending.set)
        for _ in range(loops):
            threading.Thread(target=self.loop, daemon=True).start()

    def loop(self):
        options = {"max": self.batch} if self.batch else {}
        while not self.ending.is_set():
            try:
                jobs = calls.receive(self.server, channel=self.channel, lease=self.lease_ms, **options)
            except OSError:
                self.ending.wait(0.2)
                continue
            if jobs:
                self.started += jobs
                self.run(jobs)
                self.finish(jobs)

    def report(self, route, jobs):
        """Returns the jobs that got 410, or None if the request has to be repeated."""
        with contextlib.suppress(OSError):
            statuses = (calls.report(self.server, route, jobs, channel=self.channel) if self.batch else
                        [calls.report_one(self.server, route, jobs[0], channel=self.channel)])
            if set(statuses) <= {200, 410}:
                return [job for job, status in zip(jobs, statuses, strict=True) if status == 410]
        return None

    def run(self, jobs):
        end = time.monotonic() + max(float(job.body.split()[1]) for job in jobs)
        held = any(job.body.startswith(b"long") for job in jobs)
        while (time.monotonic() < end or held and not self.released.is_set()) and not self.ending.wait(1):
            self.lost += self.report("extend", jobs) or []

    def finish(self, jobs):
        """A repeated finish may get 410 because the first one succeeded, so only a 410 at the first try means a lost lease."""
        over = self.report("finish", jobs)
        self.lost += over or []
        while over is None and not self.ending.wait(0.5):
            over = self.report("finish", jobs)
        self.finished += jobs
