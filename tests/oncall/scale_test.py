"""Time and memory of peek into a large backlog and of a large redrive, through rustqueuectl on one Broker, while another Topic
flows.

    scripts/pytest tests/oncall/scale_test.py --programs build/release/bin [--messages 10000000] [--letters 100000]

It prints a table. It fails if a result is wrong, if memory grows beyond a bound, or if the other Topic loses a message.
"""
import json, os, pathlib, re, subprocess, threading, time

import pytest

from tests.oncall import incidents
from tests.support.consumer import finish
from tests.support.waiting import until

BODY, BATCH = "x" * 100, 10_000
COMMAND_MIB_MAX, BROKER_GROWTH_MIB_MAX = 64, 128


def memory_mib(pid, field):
    found = re.search(field + r":\s+(\d+) kB", pathlib.Path("/proc/%d/status" % pid).read_text())
    return int(found[1]) / 1024 if found else 0


def cpu_seconds(broker):
    """Of the commands that have ended, and of the Broker."""
    fields, own = pathlib.Path("/proc/%d/stat" % broker).read_text().rsplit(")", 1)[1].split(), os.times()
    return own.children_user + own.children_system, (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Bystander(threading.Thread):
    """Publishes to another Topic, one message at a time, and records how long each took."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        cluster.create("other", "billing")
        self.broker, self.consumer = cluster.brokers[0], cluster.consume("other", "billing", finish)[0]
        self.seconds, self.done = [], threading.Event()
        self.start()

    def run(self):
        while not self.done.wait(0.002):
            begun = time.monotonic()
            self.broker.publish("other", ["x"])
            self.seconds.append(time.monotonic() - begun)


def fill(broker, topic, count):
    for at in range(0, count, BATCH):
        broker.publish(topic, [BODY] * min(BATCH, count - at))


def measure(cluster, bystander, label, *arguments):
    broker, first, output = cluster.brokers[0].process.pid, len(bystander.seconds), cluster.folder / "output"
    before, begun, command_peak, broker_peak = memory_mib(broker, "VmRSS"), time.monotonic(), 0, 0
    cpu_before = cpu_seconds(broker)
    with open(output, "wb") as out, subprocess.Popen(cluster.command_line(*arguments, "-o", "json"), stdout=out, stderr=subprocess.DEVNULL, env=cluster.environment) as process:
        while process.poll() is None:
            command_peak, broker_peak = max(command_peak, memory_mib(process.pid, "VmHWM")), max(broker_peak, memory_mib(broker, "VmRSS"))
            time.sleep(0.01)
    seconds, others = time.monotonic() - begun, bystander.seconds[first:]
    assert process.returncode == 0, "%s: exit status %d" % (label, process.returncode)
    assert command_peak < COMMAND_MIB_MAX and broker_peak - before < BROKER_GROWTH_MIB_MAX, \
        "%s: %d and %d MiB" % (label, command_peak, broker_peak)
    cpu = [after - earlier for after, earlier in zip(cpu_seconds(broker), cpu_before)]
    print("| %s | %.2f | %.2f + %.2f | %.0f | %.0f to %.0f | %d, slowest %.0f ms |" % (label, seconds, *cpu, command_peak, before, broker_peak, len(others), 1000 * max(others, default=0)), flush=True)
    return json.loads(output.read_text())


@pytest.mark.gate
def test_peek_and_redrive_take_bounded_memory(workspace, options):
    backlog = options.messages or 10_000_000
    cluster = incidents.start_cluster(workspace, {"queue": {"max_ack_gap": 65536}}, brokers=1)
    broker = cluster.brokers[0]
    cluster.create("deep", "billing")
    cluster.create("orders", "billing", "shipping")
    fill(broker, "deep", backlog - 1)
    broker.post("/pub?topic=deep&defer=3600000", b"last")
    last = json.loads(cluster.ctl("peek", "deep", "billing", "--state", "deferred", "-o", "json").stdout)["messages"][0]["id"]
    fill(broker, "orders.billing.DLQ", options.letters)
    bystander = Bystander(cluster)
    print("| Command | Time (s) | CPU of command + Broker (s) | Peak RSS of the command (MiB) | RSS of the Broker (MiB) | Publishes to another Topic |\n" + "| --- " * 6 + "|")
    page = measure(cluster, bystander, "`peek`", "peek", "deep", "billing")
    assert (len(page["messages"]), page["depth"]) == (20, backlog), "peek"
    for label, flags in (("`peek --id` of the newest message", ("--id", last)), ("`peek --state deferred`, which is only the newest", ("--state", "deferred"))):
        assert [row["body"] for row in measure(cluster, bystander, label, "peek", "deep", "billing", *flags)["messages"]] == ["last"], \
            label
    assert len(measure(cluster, bystander, "`dead-letters list --all`", "dead-letters", "list", "orders", "billing", "--all")["messages"]) == options.letters, \
        "list"
    assert measure(cluster, bystander, "`dead-letters redrive`", "dead-letters", "redrive", "orders", "billing")["messages"] == options.letters, \
        "redrive"
    assert (cluster.depths("orders", "billing"), cluster.depths("orders", "shipping")) == ([options.letters], [0]), \
        "the letters did not reach only their Channel"
    bystander.done.set()
    bystander.join()
    until("the other Topic has delivered everything", lambda: len(bystander.consumer.bodies) == len(bystander.seconds))
