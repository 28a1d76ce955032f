"""The cases that each client library's program has, and how to run them."""
import os, re, subprocess

from tests.compat import build
from tests.support.waiting import need

CONFIG = {"queue": {"bootstrap_retention_seconds": 90}}

COMMON = ["auth-refresh", "deferred-publish", "ephemeral-channel", "fan-out", "heartbeats", "multi-publish",
          "publish-consume-finish", "requeue-with-delay", "sampling", "touch"]
OVER_EVERY_TRANSPORT = {
    "go-nsq": [*COMMON, "graceful-stop", "large-message", "max-in-flight", "publish-async"],
    "pynsq": [*COMMON, "lookup-and-direct", "pipelined-publishes", "requeue-beyond-an-hour"],
    "nsqjs": [*COMMON, "large-message", "many-connections", "max-in-flight", "writer-close"],
    "nsq-j": [*COMMON, "large-message", "max-in-flight"],
}
ONLY_PLAIN = {
    "go-nsq": ["backlog-before-first-channel", "backoff", "channel-empty", "channel-pause", "compression-asked-for",
               "consumer-disconnect-requeues", "message-timeout", "refused-publishes", "requeue-at-once", "topic-pause",
               "two-consumers-share"],
    "pynsq": ["backoff", "compression-asked-for", "message-timeout", "refused-publish"],
    "nsqjs": ["backoff"],
    "nsq-j": [],
}
CASES = {library: names + ONLY_PLAIN[library] for library, names in OVER_EVERY_TRANSPORT.items()}


def run_cases(library, server, names, *flags):
    """The program runs these cases at the same time. Returns the line of each that failed, by its name."""
    # Without --only it runs all that it has, so a case that is missing above gets noticed.
    only = [] if set(names) == set(CASES[library]) else ["--only", ",".join(names)]
    done = subprocess.run([*build.client(library, "cases"), *flags, "--tcp", server.tcp_address, "--http", server.address, *only],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=900,
                          env={**os.environ, "RUSTQUEUE_ADMIN_TOKEN": server.token})
    lines = list(re.finditer(r"^(ok|FAIL) ([\w-]+).*", done.stdout, re.M))
    need(done.returncode in (0, 1) and sorted(line[2] for line in lines) == sorted(names),
         f"{library} ended with status {done.returncode}, and had to run {names}:\n{done.stdout[-3000:]}")
    need(server.process.poll() is None, "the server has ended: " + server.tail())
    return {line[2]: line[0] for line in lines if line[1] == "FAIL"}
