"""Brokers under traffic and a Console in front of them, for the tests of its web page; or, by hand, something to look at:

    python3 -m tests.ui.world --programs build/dev/bin [--page build/ui] [--address 127.0.0.1:4180]        until Ctrl-C
"""
import argparse, contextlib, os, signal, threading

from tests.support import ROOT
from tests.support.client import Nsq
from tests.support.cluster import Cluster
from tests.support.ports import free_port
from tests.support.program import Program
from tests.support.web import answers
from tests.support.workspace import Workspace

TOKEN = "console-token-of-the-test"
LONG = "W" * 64      # the longest name there is, in the widest letter
PAGE = ROOT / "build" / "ui"


class Traffic:
    """Threads that publish and consume until they are told to end; one that loses its Broker connects again."""

    def __init__(self):
        self.ended = threading.Event()
        self.threads = []

    def run(self, what, *args):
        def body():
            while not self.ended.is_set():
                try:
                    what(*args)
                except (OSError, EOFError, AssertionError):
                    self.ended.wait(0.2)
        self.threads.append(threading.Thread(target=body, daemon=True))
        self.threads[-1].start()

    def produce(self, server, topic, per_second):
        with Nsq(server.tcp) as client:
            while not self.ended.wait(0.1):
                client.mpub(topic, [b"x" * 200] * max(1, per_second // 10))

    def consume(self, server, topic, channel, rdy, seconds=0.0):
        """Takes messages, `seconds` for each; with RDY 0 it is only connected."""
        with Nsq(server.tcp) as client:
            client.subscribe(topic, channel, rdy)
            while not self.ended.is_set():
                message = client.message(0.5)
                if message is not None and not self.ended.wait(seconds):
                    client.fin(message[0])

    def end(self):
        self.ended.set()
        for thread in self.threads:
            thread.join(30)


class Console(Program):
    """`where` are the flags that name its Brokers."""

    def __init__(self, world, *where, base="", address=None, refresh_seconds=2):
        self.address, workspace = address or "127.0.0.1:%d" % free_port(), world.workspace
        self.url = "http://%s%s/" % (self.address, base)
        super().__init__(workspace.folder, "console-" + self.address.split(":")[-1], [
            workspace.programs / "rustqueue-console", *where, "--address", self.address, "--token-file", world.token,
            "--static-dir", world.page, "--poll-seconds", "1", "--catalog-refresh-seconds", str(refresh_seconds),
            *(["--base-path", base] if base else [])])
        workspace.enter_context(self).wait_until("is ready", lambda: answers(self.address, base + "/api/v1/snapshot?catalog="))


class World:
    def __init__(self, workspace, page=PAGE, address=None):
        self.workspace, self.page, self.token = workspace, os.path.abspath(page), workspace.file("token", TOKEN)
        cluster = Cluster(workspace, {"security": {"console_management_enabled": True, "console_token_file": self.token},
                                      "limits": {"heartbeat_interval_ms": 4000}})
        self.brokers, self.traffic = cluster.brokers, Traffic()
        workspace.callback(self.traffic.end)
        for broker in self.brokers:
            broker.post("/v1/manage/fences/sync", {}, {"Authorization": "Bearer " + TOKEN})
        self.fill()
        self.listed = ("--name", "shop", "--brokers", cluster.broker_list)
        self.console = Console(self, *self.listed, address=address)
        self.url = self.console.url

    def fill(self):
        """A Topic for each thing that a person may want to find."""
        first, second, third = self.brokers
        for server in self.brokers:
            for topic, channel in (("orders", "billing"), ("orders", "shipping"), ("orders", "audit"), ("clicks", "stats"), ("mails", "sender")):
                server.post("/topic/create?topic=" + topic)
                server.post("/channel/create?topic=%s&channel=%s" % (topic, channel))
            self.traffic.run(self.traffic.produce, server, "orders", 60)
            self.traffic.run(self.traffic.consume, server, "orders", "shipping", 100)
            self.traffic.run(self.traffic.consume, server, "orders", "billing", 2, 0.05)
        self.traffic.run(self.traffic.produce, first, "clicks", 200)
        self.traffic.run(self.traffic.consume, first, "clicks", "stats", 200)
        for topic, channel in ((LONG, LONG), ("reports", "nightly"), ("signals", "live#ephemeral")):
            second.post("/topic/create?topic=" + topic)
            second.post("/channel/create?topic=%s&channel=%s" % (topic, channel.replace("#", "%23")))
        second.post("/channel/pause?topic=reports&channel=nightly")
        self.traffic.run(self.traffic.consume, second, "mails", "sender", 0)
        for topic, count in ((LONG, 700), ("reports", 2500), ("mails", 400)):
            with Nsq(second.tcp) as client:
                client.mpub(topic, [b"y" * 1000] * count)
        with Nsq(third.tcp) as client:
            for _ in range(20):
                client.pub("mails", b"later", 3_500_000)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True)
    parser.add_argument("--page", default=PAGE)
    parser.add_argument("--address", default="127.0.0.1:4180")
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with Workspace(args.programs) as workspace, contextlib.suppress(KeyboardInterrupt):
        world = World(workspace, args.page, args.address)
        print(world.url, flush=True)
        world.console.process.wait()


if __name__ == "__main__":
    main()
