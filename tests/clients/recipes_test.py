"""Runs examples/recipes with the real frameworks."""
import functools, json, re, subprocess

import pytest

from tests.clients.rig import Rig
from tests.compat import build
from tests.support import ROOT, modules, postgres
from tests.support.ports import free_port
from tests.support.program import Program
from tests.support.waiting import until
from tests.support.web import exchange

pytestmark = pytest.mark.side_by_side(4)

RECIPES = ROOT / "examples/recipes"
SQL = """import json, psycopg, sys
cursor = psycopg.connect(autocommit=True).execute(sys.argv[1])
print(json.dumps(cursor.description and [row[0] for row in cursor]))"""


@functools.cache
def python():
    return modules.environment(build.OUT / "recipes-venv", RECIPES / "requirements.txt") / "python"


class Recipe(Rig):
    def __init__(self, workspace, topic, channel, **settings):
        python()
        super().__init__(workspace, "python", proxy=False, topics=(), **settings)
        self.create(topic, channel)
        self.names, self.env = (topic, channel), {"RUSTQUEUE_URL": "http://" + self.broker.address, "PYTHONPATH": f"{RECIPES}:{self.folder}"}

    def add_postgres(self):
        self.env |= {"PGHOST": self.workspace.enter_context(postgres.server(self.folder)), "PGUSER": postgres.USER, "PGDATABASE": "postgres"}

    def sql(self, statement):
        return json.loads(subprocess.check_output([python(), "-c", SQL, statement], env=self.env))

    def run(self, *arguments, **env):
        argv = [*build.MEMORY_LIMIT, python(), "-B", *arguments]
        self.drivers.append(Program(self.folder, f"recipe-{len(self.drivers)}", argv, env=self.env | env))
        return self.workspace.enter_context(self.drivers[-1])

    def count(self, field):
        return self.broker.channel(*self.names)[field]


def test_fastapi_handles_jobs_on_its_own_pool_and_a_refused_row_blocks_no_other(workspace):
    rig = Recipe(workspace, "invoices", "billing", topics_file=str(RECIPES / "topics.toml"))
    rig.create("invoices", "audit")
    rig.add_postgres()
    port = free_port()
    web = rig.run("-m", "uvicorn", "web:app", "--port", str(port))
    web.wait_until("serves", lambda: "Uvicorn running" in web.output())

    def order(query):
        assert exchange(f"127.0.0.1:{port}", "POST", "/orders?" + query)[0] == 200

    def uninvoiced():
        return rig.sql("SELECT id FROM orders WHERE invoiced_at IS NULL ORDER BY id")

    def published():
        """The keys and the orders of the jobs that were stored since the last call."""
        jobs, names = [], "?topic=invoices&channel=audit"
        while batch := rig.broker.post(f"/v1/receive{names}&max=100&wait=0", want=None)[1]:
            jobs += (messages := json.loads(batch)["messages"])
            rig.broker.post(f"/v1/finish{names}&receipts=" + ",".join(job["receipt"] for job in messages))
        return [(job["key"], json.loads(job["body"])["order"]) for job in sorted(jobs, key=lambda job: job["id"])]
    order("customer=acme&invoice_in=1e9")
    order("customer=" + "x" * 200)
    for number in range(20):
        order("customer=" + ("acme" if number % 2 else "globex"))
    until("the others are invoiced", lambda: uninvoiced() == [1, 2])
    until("their rows are gone", lambda: rig.sql("SELECT count(*) FROM outbox") == [2])
    too_late, too_long = rig.sql("SELECT error FROM outbox ORDER BY id")
    assert "max_defer_seconds" in too_late and "128" in too_long
    assert [number for key, number in published() if key == "acme"] == list(range(4, 23, 2))

    # An import for one customer goes in batches. A foreign key makes the relay fail after it has published the first one.
    rig.sql("CREATE TABLE pins (id bigint REFERENCES outbox)")
    rig.sql("""WITH added AS (INSERT INTO outbox (topic, unique_id, body, key, due_at)
               SELECT 'invoices', 'import-' || n, json_build_object('order', n), 'bulk', now() FROM generate_series(1000, 3999) n RETURNING id)
               INSERT INTO pins SELECT min(id) FROM added""")
    web.wait_until("has failed twice", lambda: web.output().count("will try again") >= 2)
    rig.sql("LOCK outbox; DROP TABLE pins")  # The relay locks them in this order, and the other one can deadlock.
    until("it is published", lambda: rig.sql("SELECT count(*) FROM outbox") == [2])
    assert published() == [("bulk", number) for number in range(1000, 4000)]

    rig.broker.kill()
    order("customer=acme")
    assert exchange(f"127.0.0.1:{port}", "GET", "/healthz")[0] == 200
    rig.broker.start().wait_ready()
    until("the outage has lost nothing", lambda: uninvoiced() == [1, 2])
    web.terminate()
    assert "Application shutdown complete" in web.output()


def test_django_survives_the_loss_of_its_connections(workspace):
    rig = Recipe(workspace, "departures", "accounts", deliveries=2)
    rig.add_postgres()
    workspace.file("settings.py", """SECRET_KEY = "test"
INSTALLED_APPS = ["django.contrib.contenttypes", "django.contrib.auth"]
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}}
""")
    rig.env["DJANGO_SETTINGS_MODULE"] = "settings"
    users = "from django.contrib.auth.models import User; [User.objects.create(username=n) for n in range(40)]"
    assert rig.run("-m", "django", "migrate").wait() == rig.run("-m", "django", "shell", "-c", users).wait() == 0
    rig.run(RECIPES / "django_worker.py")
    for first in 1, 21:
        rig.put(*(json.dumps({"user": user}) for user in range(first, first + 20)), topic="departures")
        until("they are handled", lambda: rig.count("depth") == 0)
        rig.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")
    assert rig.sql("SELECT id FROM auth_user WHERE is_active") == [] and rig.count("requeue_count") == 0


def test_a_job_that_holds_the_gil_keeps_its_lease_and_can_be_stopped(workspace):
    rig = Recipe(workspace, "searches", "searcher", deliveries=1, message_timeout_ms=4500)
    rig.put(json.dumps({"pattern": "(a+)+$", "text": "a" * 100 + "b"}), json.dumps({"pattern": "b", "text": "abc"}), "{", topic="searches")
    worker = rig.run(RECIPES / "cpu_worker.py", TIMEOUT="10")
    until("all are over", lambda: rig.count("depth") == 0)
    worker.stop()
    assert rig.count("timeout_count") == 0
    assert re.search("(?m)^found$", worker.output()) and "timed out after 10 s" in worker.output() and "not JSON" in worker.output()


def test_the_example_worker_answers_its_liveness_probe(workspace):
    address = f"127.0.0.1:{free_port()}"
    rig = Recipe(workspace, "orders", "billing")
    rig.put('{"text": "hello"}', topic="orders")
    worker = rig.run(ROOT / "examples/python/worker.py", "orders", "billing", rig.env["RUSTQUEUE_URL"], HEALTH_ADDRESS=address)
    worker.wait_until("works", lambda: "done: hello" in worker.output())
    assert exchange(address, "GET", "/")[0] == 200


def test_a_trace_continues_in_the_handler(workspace):
    worker = Recipe(workspace, "emails", "sender").run(RECIPES / "traced.py")
    worker.wait_until("has printed both spans", lambda: worker.output().count("\n}\n") == 2)
    sent, processed = map(json.loads, re.findall(r"(?ms)^\{$.*?^\}$", worker.output()))
    assert (processed["context"]["trace_id"], processed["parent_id"]) == (sent["context"]["trace_id"], sent["context"]["span_id"])
