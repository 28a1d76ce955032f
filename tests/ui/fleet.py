"""Three Brokers behind the proxy, a Console that may retry jobs, and worker processes of the Python library."""
import json, os, subprocess, sys, urllib.parse

from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import get
from tests.ui.world import PAGE, TOKEN, Console

# A job's body tells the handler what to do. Once the file `fixed` exists, no job fails.
WORKER = """import os, sys, time, rustqueue
url, topic, concurrency, *pace = sys.argv[1:]

def handle(job):
    verb, _, rest = (pace[0] if pace else job.body.decode()).partition(" ")
    if verb in ("sleep", "crash"):
        time.sleep(float(rest))
    if verb == "crash":
        os._exit(1)
    if verb != "sleep" and verb != "finish" and not os.path.exists("fixed"):
        raise rustqueue.RetryAfter(600, rest) if verb == "later" else rustqueue.Permanent(rest or "no report today")
    with open("finished", "a") as file:
        print(job.body.decode(), file=file)

rustqueue.Client(url).worker(topic, "sender", handle, concurrency=int(concurrency)).run()
"""
ADDRESS = "#topics?topic=emails&channel=sender"
ORDERED = '[[topics]]\nname = "emails"\nhome = 1\nchannels = [{ name = "sender", max_running_per_key = 1 }]\n'
LEASE_SECONDS = 15


class World:
    def __init__(self, workspace, topics="", errors=True, refresh_seconds=2):
        self.workspace, self.page, self.token = workspace, PAGE, workspace.file("token", TOKEN)
        queue = {"http_consumers": True, "message_timeout_ms": LEASE_SECONDS * 1000, **({"topics_file": workspace.file("shop.toml", topics)} if topics else {})}
        security = {"console_token_file": self.token, "console_dead_letters": True, "console_errors": errors}
        self.cluster = Cluster(workspace, {"queue": queue, "security": security}, admin_token="admin-token")
        self.cluster.add_discovery("--registry-token-file", self.token).wait_healthy()
        self.cluster.add_proxy().wait_for_brokers(3)
        self.brokers = self.cluster.brokers
        if not topics:
            self.cluster.create("emails", "sender")
        self.console = self.start_console("--dead-letters", refresh_seconds=refresh_seconds)
        self.url = self.console.url

    def start_console(self, *flags, **options):
        return Console(self, "--name", "shop", "--brokers", self.cluster.broker_list, "--grace-seconds", "3", *flags, **options)

    def start_worker(self, always=None, concurrency=1, topic="emails"):
        """With `always`, it does that for every job, whatever the body says."""
        argv = [sys.executable, "-c", WORKER, "http://" + self.cluster.proxy.address, topic, str(concurrency), *([always] if always else [])]
        process = subprocess.Popen(argv, cwd=self.workspace.folder, env={**os.environ, "PYTHONPATH": str(ROOT / "clients" / "python")})
        self.workspace.callback(process.wait)
        self.workspace.callback(process.kill)
        return process

    def publish(self, body, broker=0, **query):
        """Returns the job's ID."""
        target = "/pub?" + urllib.parse.urlencode({"topic": "emails", "ids": "true", **query}, quote_via=urllib.parse.quote)
        return json.loads(self.brokers[broker].post(target, body.encode())[1])["first_id"]

    def fail(self, *errors):
        """A worker must be running. The jobs fail in this order, on one Broker after the other."""
        jobs = []
        for number, error in enumerate(errors):
            jobs.append(self.publish("reject " + error, number % 3))
            until("the job has failed", lambda: self.failed("&id=" + jobs[-1])["jobs"])
        return jobs

    def block(self, key, error, behind):
        """Returns the ID of the job that fails, and then asks to wait for ten minutes."""
        job = self.publish("later " + error, key=key)
        for number in range(behind):
            self.publish(f"finish {key[:4]} {number}", key=key)
        return job

    def fix(self):
        self.workspace.file("fixed", "")

    def finished(self):
        """The bodies of the jobs that have succeeded, in that order."""
        file = self.workspace.folder / "finished"
        return file.read_text().splitlines() if file.exists() else []

    def failed(self, more=""):
        return get(self.console.address, "/api/v1/management/dead-letters?topic=emails&channel=sender" + more)

    def live(self):
        return get(self.console.address, "/api/v1/clients?topic=emails&channel=sender")

    def snapshot(self):
        return get(self.console.address, "/api/v1/snapshot")

    def doctor(self):
        done = self.cluster.ctl("doctor", "--grace", "3s", "--console-token-file", self.token, status=None)
        assert done.stdout, done.stderr
        return done.stdout.decode()
