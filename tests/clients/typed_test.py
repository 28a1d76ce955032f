"""Typed handles tie a Topic to its payload, for the compiler and for the worker."""
import json, os, re, subprocess, sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.clients.drivers import CLIENT_KINDS, DRIVERS, ENVIRONMENT, HANDLER_KINDS
from tests.clients.rig import Rig
from tests.compat import build
from tests.lint.libraries import python_tools, typescript_tools
from tests.support import ROOT
from tests.support.workspace import Workspace

pytestmark = pytest.mark.side_by_side(4)

type Start = Callable[..., Rig]
TOPICS = '[[topics]]\nname = "jobs"\nhome = 1\nunique_seconds = "1h"\nchannels = ["workers"]\n'
ADA, BOB = {"to": "ada", "copies": 1}, {"to": "bob", "copies": 2}

# Exactly the lines that end in "wrong" must be errors.
PROGRAMS = {
    "python": ("main.py", """import dataclasses, rustqueue
@dataclasses.dataclass
class Email:
    to: str
def send(job: rustqueue.TypedJob[Email]) -> str: return job.data.to
def count(job: rustqueue.TypedJob[int]) -> None: ...
emails = rustqueue.Client().topic("emails", Email)
emails.publish(Email("ada"), delay=1)
emails.worker("sender", send, backoff=lambda attempts, error: attempts * 2)
emails.retry("sender", [job for job in emails.failed("sender").jobs if job.data and job.data.to])
emails.publish({"to": "ada"})  # wrong
emails.publish(Email("ada"), dealy=1)  # wrong
emails.publish_many([Email("ada")], unique_id=lambda email: email.id)  # wrong
emails.worker("sender", count)  # wrong
emails.worker("sender", lambda job: job.data.address)  # wrong
def text_of(email: Email) -> str: return email.to
rustqueue.Client().topic("emails", encode=text_of, decode=lambda body: Email(body.decode())).publish(7)  # wrong
async def main() -> None:
    await rustqueue.AsyncClient().topic("emails", Email).publish(7)  # wrong
"""),
    "typescript": ("main.mts", """import { Client, type Topic, type TypedJob } from 'rustqueue';
type Email = { to: string };
const emails: Topic<Email> = new Client().topic<Email>('emails');
await emails.publish({ to: 'ada' }, { delayMs: 1, signal: AbortSignal.timeout(1) });
emails.worker({ channel: 'sender', backoff: (attempts) => attempts * 2 }, (job: TypedJob<Email>) => job.data.to);
await emails.retry((await emails.failed({ channel: 'sender' })).jobs.filter((job) => job.data?.to), { channel: 'sender' });
await emails.publish({ to: 7 }); // wrong
await emails.publishMany([{ address: 'ada' }]); // wrong
await emails.publishMany([{ to: 'ada' }], { uniqueId: (email) => email.id }); // wrong
emails.worker({ channel: 'sender' }, (job) => job.data.address); // wrong
await new Client().topic('numbers', { parse: Number }).publish('7'); // wrong
"""),
    "golang": ("main.go", """package main
import ("context"; rustqueue "rustqueue.example/client")
type Email struct{ To string }
func main() {
	queue, _ := rustqueue.New(rustqueue.Config{})
	ctx, emails := context.Background(), queue.Topic[Email]("emails")
	emails.Publish(ctx, Email{"ada"})
	emails.Work(ctx, rustqueue.WorkConfig{}, func(context.Context, *rustqueue.TypedJob[Email]) error { return nil })
	emails.Publish(ctx, "ada") // wrong
	emails.PublishMany(ctx, []int{7}) // wrong
	emails.Work(ctx, rustqueue.WorkConfig{}, func(context.Context, *rustqueue.TypedJob[int]) error { return nil }) // wrong
	emails.Retry(ctx, "sender", []int{7}) // wrong
}
"""),
}


def checker(language: str, folder: Path) -> list[str | Path]:
    if language == "python":
        return [python_tools() / "mypy", "--strict", "--cache-dir", ROOT / "build/lint/mypy-programs"]
    if language == "typescript":
        (folder / "node_modules").mkdir()
        (folder / "node_modules/rustqueue").symlink_to(ROOT / "clients/typescript")
        return [typescript_tools() / "tsc", "--strict", "--noEmit", "--module", "nodenext"]
    (folder / "go.mod").write_text((DRIVERS / "go/go.mod").read_text().replace("../../../..", str(ROOT)))
    return ["go", "build", "-buildvcs=false", "-o", os.devnull]


def test_rule_20_a_wrong_payload_does_not_pass_the_type_checker(workspace: Workspace, language: str) -> None:
    name, program = PROGRAMS[language]
    workspace.file(name, program)
    done = subprocess.run([*build.MEMORY_LIMIT, *checker(language, workspace.folder), name], cwd=workspace.folder, text=True,
                          capture_output=True, env=os.environ | {"MYPYPATH": str(ROOT / "clients/python"), "GOTOOLCHAIN": "local"})
    refused = {int(line) for line in re.findall(rf"{name}[:(](\d+)", done.stdout + done.stderr)}
    assert refused == {number for number, line in enumerate(program.splitlines(), 1) if line.endswith("wrong")}, done


@pytest.mark.parametrize("language", HANDLER_KINDS)
def test_rule_20_a_handler_gets_the_payload_and_a_bad_body_becomes_a_dead_letter(start: Start) -> None:
    rig = start()
    producer = rig.producer()
    id = producer.value("typed_publish", value=ADA, key="customer-7")
    rig.put("garbled", '{"to":7,"copies":1}', '{"to":"eve","copies":-1}', json.dumps(BOB | {"newer": True}))
    worker = rig.worker(handler="typed")
    letters = rig.dead_letters(3)
    rig.wait_until_empty()
    done = {event["name"]: event for event in worker.events("done")}
    assert {name: event["data"] for name, event in done.items()} == {"ada": ADA, "bob": BOB}
    assert (done["ada"]["id"], done["ada"]["key"]) == (id, "customer-7")
    assert {(letter["cause"], letter["deliveries"]) for letter in letters.values()} == {("rejected", 1)}
    assert letters["garbled"]["error"].startswith("the body is not ")
    assert re.search(r"not a valid payload.*\bto\b.*string", letters['{"to":7,"copies":1}']["error"])
    listed = producer.value("typed_failed", channel="workers")["jobs"]
    assert [job["data"] for job in listed if job["data"]] == [{"to": "eve", "copies": -1}] and len(listed) == 3


@pytest.mark.parametrize("language", CLIENT_KINDS)
def test_rule_20_a_handle_has_the_clients_options(start: Start, workspace: Workspace) -> None:
    rig = start(topics=(), topics_file=workspace.file("topics.toml", TOPICS))
    producer = rig.producer()
    first = producer.value("typed_publish", value=ADA, unique_id="ada", delay=600)
    repeat, second = producer.value("typed_publish_many", value=[ADA, BOB])
    assert repeat == first and {id: json.loads(body) for id, body in rig.waiting().items()} == {first: ADA, second: BOB}
    assert producer.value("typed_details", unique_id="ada", channel="workers")["state"] == "deferred"
    assert producer.value("typed_cancel", unique_id="ada", channel="workers") == "cancelled"
    assert producer.value("typed_status", id=first, channel="workers") == {"workers": "cancelled"}
    assert rig.worker(handler="typed").wait_for("done")[0]["key"] == "bob"


def test_rule_20_python_checks_each_field_of_a_dataclass(workspace: Workspace) -> None:
    broker = workspace.broker({"security": {"open_bodies": True}}).wait_ready()
    done = subprocess.run([sys.executable, "-B", DRIVERS / "payloads.py"], text=True, capture_output=True, timeout=120,
                          env=os.environ | ENVIRONMENT | {"RUSTQUEUE_URL": "http://" + broker.address})
    assert done.returncode == 0, done.stderr[-3000:]
