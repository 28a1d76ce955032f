#!/usr/bin/env python3
"""go-nsq, pynsq, nsqjs and nsq-j publish with several messages in flight, straight to a Broker and through the proxy, and some of those messages are
refused, for each reason in turn. Every message that a library reported as successful must be stored.

    refusals.py --programs build/dev/bin
    refusals.py --programs build/dev/bin --older FOLDER        both mixes with the programs of an earlier release

Each library runs as one process that reads orders, a line each: `PRODUCER ADDRESS OPTIONS TOPIC:BODY:SIZE...`. It makes a producer for each new name,
keeps eight publishes in flight, pads each body with blanks to its size, and prints `BODY ok` or `BODY error TEXT` as the library reports it.
"""
import argparse, contextlib, dataclasses, json, os, pathlib, shutil, struct, subprocess, sys, tempfile, threading, time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / "fixtures"), str(ROOT / "tests" / "compat")]
import build, check, web
from programs import Program, need, reachable, request, until
from steady import MEMORY_LIMIT, stored

MIB = 1 << 20
BUDGET = 10 * MIB       # close to the least that the Broker accepts
HELD = 1_000_000        # by each stalled upload
# The code, and the Topic and size of a message that gets it.
REFUSED = {"throttled": ("E_THROTTLED", "t", 600_000), "fenced": ("E_PUB_FAILED", "gone", 1), "too many Topics": ("E_PUB_RETRY", "another", 1),
           "too large": ("E_BAD_MESSAGE", "t", MIB + 1), "bad name": ("E_BAD_TOPIC", "bad!name", 1)}
GRANT = {"ttl": 3600, "identity": "test", "authorizations": [{"topic": ".*", "channels": [".*"], "permissions": ["publish"]}]}


class Library:
    def __init__(self, name, argv):
        self.name, self.reports = name, {}
        self.process = subprocess.Popen([*MEMORY_LIMIT, *argv], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()

    def read(self):
        for line in self.process.stdout:
            body, _, report = line.strip().partition(" ")
            self.reports[body] = report

    def end(self):
        self.process.kill()
        self.process.wait()
        self.thread.join()


class Queue:
    """One Broker with the Topic `t`, discovery and a proxy."""

    def __init__(self, stack, directory, brokers_from, proxy_from, auth=None):
        os.makedirs(directory)
        self.stack, self.directory, self.brokers_from, self.auth = stack, directory, brokers_from, auth
        token = os.path.join(directory, "token")
        pathlib.Path(token).write_text("console")
        security = {"console_token_file": token, "console_management_enabled": True, "auth_http_addresses": [auth] if auth else []}
        self.broker = self.start_broker("first", {"security": security})
        fences = json.dumps({"topics": {"gone": int(time.time() + 3600) * 1000}})
        until("the Broker is fenced", lambda: self.broker.post("/v1/manage/fences/sync", fences, {"Content-Type": "application/json",
                                                                                                  "X-RustQueue-Token": "console"}, None)[0] == 200)
        self.broker.post("/topic/create?topic=t")
        lookup, self.proxy_tcp, self.proxy_http = (check.free_port(None) for _ in range(3))
        for name, *flags in (("rustqueue-discovery", "--brokers", "127.0.0.1:%d" % self.broker.http, "--address", "127.0.0.1:%d" % lookup,
                              "--registry-token-file", token),
                             ("rustqueue-proxy", "--discovery-urls", "http://127.0.0.1:%d" % lookup, "--tcp-address", "127.0.0.1:%d" % self.proxy_tcp,
                              "--http-address", "127.0.0.1:%d" % self.proxy_http)):
            stack.callback(Program(directory, name, [os.path.join(proxy_from, name), *flags]).kill)

    def start_broker(self, tag, more):
        config = {"queue": {"max_topics": 1, "max_message_bytes": MIB, "bootstrap_retention_seconds": 3600},
                  "limits": {"max_body_bytes": MIB, "node_publish_inflight_bytes": BUDGET, "connection_publish_inflight_bytes": BUDGET}, **more}
        broker = check.Server(os.path.join(self.brokers_from, "rustqueued") + " --config {config}", os.path.join(self.directory, "data"), 1, 1, config, tag=tag)
        self.stack.callback(broker.kill)
        return broker.wait_ready()

    def wait_for_proxy(self):
        until("the proxy is ready", lambda: reachable(self.proxy_http) and request("127.0.0.1:%d" % self.proxy_http, "GET", "/v1/health")[0] == 200)

    def hold_budget(self):
        """Stalled uploads take all of the budget that large messages may use. Small ones still pass."""
        for size in [HELD] * 8 + [REFUSED["throttled"][2]]:
            upload = self.stack.enter_context(check.Nsq(self.broker.tcp))
            for line, body in [("IDENTIFY", b'{"heartbeat_interval": 60000}')] + [("AUTH", b"secret")] * bool(self.auth):
                upload.body(line, body)
                need(upload.frame()[0] == 0, line)
            upload.send(b"PUB t\n" + struct.pack(">I", size))

    def stored_after_a_crash(self):
        self.broker.kill()
        return {body.rstrip() for body in stored(self.start_broker("second", {}), "t")}


@dataclasses.dataclass
class Producer:
    library: Library
    queue: Queue
    route: str          # direct or proxy
    options: str        # that pynsq's program knows
    reason: str
    code: str | None    # None: the connection fails without a frame
    bodies: list = dataclasses.field(default_factory=list)

    def order(self, messages):
        """Pairs of Topic and size."""
        port = self.queue.proxy_tcp if self.route == "proxy" else self.queue.broker.tcp
        words = ["%x" % id(self), "127.0.0.1:%d" % port, self.options]
        for topic, size in messages:
            self.bodies.append("%s.%d" % (words[0], len(self.bodies)))
            words.append("%s:%s:%d" % (topic, self.bodies[-1], size))
        print(*words, file=self.library.process.stdin, flush=True)

    def reports(self):
        until("%s reports on each publish" % self, lambda: all(body in self.library.reports for body in self.bodies))
        return {body: self.library.reports[body] for body in self.bodies}

    def judge(self, kept):
        reports = self.reports()
        errors = [report for report in reports.values() if report != "ok"]
        missing = [body for body, report in reports.items() if report == "ok" and body not in kept]
        need(not missing, "%d of %d successful messages are not stored" % (len(missing), len(reports) - len(errors)))
        need(errors, "nothing was refused")
        # nsq-j does not pass the Broker's text on, and the others check names themselves.
        hidden = self.code is None or self.library.name == "nsq-j" or (self.reason == "bad name" and self.library.name != "go-nsq")
        need(hidden or any(self.code in error for error in errors), "no %s among %s" % (self.code, sorted(set(errors))))

    def __str__(self):
        return "%s (%s, %s), %s" % (self.library.name, self.route, self.options, self.reason)


def plan(libraries, busy, secured, draining, dying):
    producers = []
    for library in libraries:
        for route in ("direct", "proxy"):
            producers += [Producer(library, busy, route, "default", reason, code) for reason, (code, _, _) in REFUSED.items()]
            producers += [Producer(library, draining, route, "default", "draining", "E_DRAINING"),
                          Producer(library, dying, route, "default", "no Broker", "E_NO_BROKER" if route == "proxy" else None)]
            if library.name == "pynsq":     # compression and AUTH make a tunnel
                producers += [Producer(library, queue, route, options, "throttled", "E_THROTTLED")
                              for queue, options in ((busy, "renamed"), (busy, "renamed,deflate"), (secured, "auth"), (secured, "renamed,auth"))]
    return producers


def run_case(name, brokers_from, proxy_from, promised):
    """Returns a pair of counts. `promised` selects the producers that these programs have to keep safe."""
    python = build.python_client()
    commands = {"go-nsq": [*build.go_client(), "windows"], "pynsq": [*python[:-1], str(ROOT / "tests" / "compat" / "python" / "windows.py")],
                "nsqjs": [*build.node_client(), "windows"], "nsq-j": ["env", "JAVA_TOOL_OPTIONS=-Xmx256m", *build.java_client(), "windows"]}
    directory, passed, failed = tempfile.mkdtemp(prefix="rustqueue-refusals-"), 0, 0
    with contextlib.ExitStack() as stack:
        libraries = [Library(*item) for item in commands.items()]
        for library in libraries:
            stack.callback(library.end)
        auth = stack.enter_context(contextlib.closing(web.Site(lambda *_: (200, json.dumps(GRANT).encode()))))
        busy, secured, draining, dying = queues = [Queue(stack, os.path.join(directory, role), brokers_from, proxy_from, auth.address if role == "secured" else None)
                                                   for role in ("busy", "secured", "draining", "dying")]
        for queue in queues:
            queue.wait_for_proxy()
        producers = [producer for producer in plan(libraries, *queues) if promised(producer)]
        for producer in producers:
            producer.order([("t", 1)])
        for producer in producers:
            need(set(producer.reports().values()) == {"ok"}, "%s: %s" % (producer, producer.reports()))
        busy.hold_budget()
        secured.hold_budget()
        draining.broker.post("/v1/drain", b'{"enabled": true}', {"Content-Type": "application/json"})
        dying.broker.kill()
        for producer in producers:
            refused = REFUSED[producer.reason][1:] if producer.reason in REFUSED else ("t", 1)
            producer.order([refused if i % 4 == 2 else ("t", 1) for i in range(24)])
        for producer in producers:
            producer.reports()
        kept = {queue: queue.stored_after_a_crash() for queue in queues}
        for producer in producers:
            try:
                producer.judge(kept[producer.queue])
                passed += 1
                print("ok   %s%s" % (name, producer), flush=True)
            except check.Mismatch as e:
                failed += 1
                print("FAIL %s%s: %s (logs: %s)" % (name, producer, e, directory), flush=True)
    if not failed:
        shutil.rmtree(directory, ignore_errors=True)
    return passed, failed


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True, type=os.path.abspath)
    parser.add_argument("--older", type=os.path.abspath, help="a folder with rustqueued, rustqueue-discovery and rustqueue-proxy of 7302b03")
    args = parser.parse_args()

    # pynsq is safe only if the program that writes its responses is new: the proxy, or the Broker in a tunnel. An older proxy passes on no verdict.
    def with_older_brokers(producer):
        return producer.route == "proxy" and producer.options in ("default", "renamed")

    def with_older_proxy(producer):
        return producer.route == "proxy" and (producer.library.name != "pynsq" or producer.options in ("auth", "renamed,deflate"))

    cases = [("", args.programs, args.programs, lambda _: True)]
    if args.older:
        cases = [("older Broker: ", args.older, args.programs, with_older_brokers), ("older proxy: ", args.programs, args.older, with_older_proxy)]
    passed, failed = map(sum, zip(*(run_case(*case) for case in cases)))
    print("%d passed, %d failed" % (passed, failed))
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
