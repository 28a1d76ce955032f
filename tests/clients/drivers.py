"""Starts the programs of drivers/, and reads what they print."""
import base64, collections, functools, json, re, subprocess, sys

from tests.compat import build
from tests.support import ROOT
from tests.support.program import Program

LANGUAGES = ("python", "typescript", "golang")
# Python's calls wait on a thread or on an event loop. Its handlers run on a thread, on the worker's loop or on the caller's.
CLIENT_KINDS = (*LANGUAGES, "python-asyncio")
HANDLER_KINDS = (*CLIENT_KINDS, "python-async")
UNAWAITED = ("typescript", "python-asyncio")  # Elsewhere, calls that run at once have no order.
DRIVERS = ROOT / "tests/clients/drivers"
ENVIRONMENT = {"PYTHONPATH": str(ROOT / "clients/python"), "RUSTQUEUE_URL": "", "RUSTQUEUE_TOKEN": "", "RUSTQUEUE_CA_FILE": ""}
MISSED_RECEIVE = re.compile(
    r"receive failed .*HTTP 503 E_UNAVAILABLE \((no response from \S+ timed out|no Broker has answered)\) \(retrying\)")


@build.one_at_a_time
def go_driver():
    build.go_build(DRIVERS / "go", build.OUT / "go-driver", ".")
    return [str(build.OUT / "go-driver")]


@functools.cache
def command(language):
    if language == "golang":
        return go_driver()
    return ["node", DRIVERS / "driver.mjs"] if language == "typescript" else [sys.executable, "-B", DRIVERS / "driver.py"]


class Driver(Program):
    def __init__(self, folder, name, language, mode, options, env=None):
        options = {"async": language.startswith("python-async"), "asyncio": language == "python-asyncio", **options}
        argv = [*build.MEMORY_LIMIT, *command(language), mode, json.dumps(options)]
        super().__init__(folder, name, argv, subprocess.PIPE, ENVIRONMENT | (env or {}))

    def events(self, kind, name=None):
        lines = self.output().split("\n")[:-1]
        found = (json.loads(line) for line in lines if line.startswith('{"'))
        return [event for event in found if event["event"] == kind and name in (None, event.get("name"))]

    def count(self, kind):
        """How often each job has had this event."""
        return collections.Counter(event["name"] for event in self.events(kind))

    def wait_for(self, kind, count=1, name=None):
        self.wait_until(f"has {count} of the event {kind}", lambda: len(self.events(kind, name)) >= count)
        return self.events(kind, name)

    def warnings(self):
        return "\n".join(line for line in self.output().splitlines() if not line.startswith('{"'))

    def unexplained_warnings(self):
        """On a busy machine, a Broker can miss the proxy's one-second limit for a receive. A worker is right to warn of that."""
        return "\n".join(line for line in self.warnings().splitlines() if not MISSED_RECEIVE.search(line))

    def wait_for_warning(self, text):
        self.wait_until(f"warns of {text!r}", lambda: text in self.warnings())

    def fatal(self):
        """The error with which it must end."""
        assert self.wait() == 1, self.tail()
        assert "fatal: " in self.output(), self.tail()
        return self.output().rpartition("fatal: ")[2]

    def call(self, op, topic="jobs", bodies=(), **more):
        """Returns `value`, with the index and ID of each of its `duplicates`, or for a failure with `error`, `status` and `code`."""
        earlier = len(self.events("result"))
        self.send(op, topic, bodies, **more)
        return self.wait_for("result", earlier + 1)[-1]

    def send(self, op, topic="jobs", bodies=(), **more):
        line = json.dumps({"op": op, "topic": topic, "bodies": [base64.b64encode(body).decode() for body in bodies], **more})
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def value(self, op, topic="jobs", bodies=(), **more):
        result = self.call(op, topic, bodies, **more)
        assert "error" not in result, result
        return result["value"]
