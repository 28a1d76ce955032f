"""Real Brokers, discovery and the proxy on loopback."""
import contextlib, os, subprocess, threading
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Self

from tests.support.broker import Config, merge
from tests.support.consumer import Consumer, Handler
from tests.support.ports import free_port
from tests.support.server import Server
from tests.support.waiting import need, until
from tests.support.web import get
from tests.support.workspace import Workspace


class Discovery(Server):
    def __init__(self, programs: Path, folder: Path, name: str, brokers: str, *flags: str) -> None:
        self.listen_at()
        super().__init__(folder, name, [programs / "rustqueue-discovery", "--brokers", brokers,
                                        "--address", self.address, *flags])

    def listed(self, path: str) -> list[int]:
        """The NSQ ports of the Brokers that this route names."""
        return sorted(producer["tcp_port"] for producer in get(self.address, path)["producers"])


class Proxy(Server):
    def __init__(self, programs: Path, folder: Path, discoveries: Sequence[Discovery], *flags: str) -> None:
        self.listen_at()
        urls = ",".join("http://" + discovery.address for discovery in discoveries)
        super().__init__(folder, "proxy", [programs / "rustqueue-proxy", "--discovery-urls", urls,
                                           "--tcp-address", self.tcp_address, "--http-address", self.address, *flags])

    def wait_for_brokers(self, count: int) -> None:
        self.wait_healthy().wait_until(f"has {count} Brokers", lambda: self.metric("rustqueue_proxy_publish_backends") == count)


class Cluster:
    """It begins with only its Brokers, which get `config` and `options`. complete() adds the usual discovery and proxy."""

    def __init__(self, workspace: Workspace, config: Config | None = None, brokers: int = 3, admin_token: str = "",
                 **options: Any) -> None:
        self.workspace, self.folder = workspace, workspace.folder
        self.environment = dict(os.environ, XDG_STATE_HOME=str(self.folder / "state"))  # rustqueuectl finds the token there.
        if admin_token:
            path = workspace.file("state/rustqueue/admin.token", admin_token + "\n")
            config = merge({"security": {"admin_token_file": path}}, config)
        self.brokers = [workspace.broker(config, data=f"broker-{node}", name=f"broker-{node}", node=node, **options)
                        for node in range(1, brokers + 1)]
        for broker in self.brokers:
            broker.token = admin_token
            broker.wait_ready()
        self.broker_list = ",".join(broker.address for broker in self.brokers)
        self.discoveries: list[Discovery] = []
        self.ending = threading.Event()
        workspace.callback(self.ending.set)

    def add_discovery(self, *flags: str, programs: Path | None = None) -> Discovery:
        name = f"discovery-{len(self.discoveries) + 1}"
        discovery = Discovery(programs or self.workspace.programs, self.folder, name, self.broker_list, *flags)
        self.discoveries.append(self.workspace.enter_context(discovery))
        return discovery

    def add_proxy(self, *flags: str, programs: Path | None = None) -> Proxy:
        self.proxy = Proxy(programs or self.workspace.programs, self.folder, self.discoveries, *flags)
        return self.workspace.enter_context(self.proxy)

    def add_https_proxy(self, certificate: str, key: str, ca_file: str, *flags: str, broker_ca_file: str = "") -> Proxy:
        """Returns its HTTPS port, as a client that trusts `ca_file` sees it. `proxy` is its plain one."""
        port = free_port()
        self.add_proxy("--https-address", f"127.0.0.1:{port}", "--tls-cert-file", certificate, "--tls-key-file", key,
                       "--broker-ca-file", broker_ca_file or ca_file, *flags).wait_for_brokers(len(self.brokers))
        return self.proxy.over_tls(ca_file, port)

    def complete(self) -> Self:
        self.add_discovery().wait_healthy()
        self.add_proxy().wait_for_brokers(len(self.brokers))
        return self

    @property
    def lookup(self) -> str:
        return self.discoveries[0].address

    def command_line(self, *arguments: str) -> list[str]:
        """That of rustqueuectl, with --brokers unless the arguments name the cluster."""
        place = [] if "--brokers" in arguments or "--lookup" in arguments else ["--brokers", self.broker_list]
        return [str(self.workspace.programs / "rustqueuectl"), *place, *arguments]

    def ctl(self, *arguments: str, status: int | None = 0, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        """Runs rustqueuectl, which must end with `status` unless that is None."""
        done = subprocess.run(self.command_line(*arguments), input=stdin, capture_output=True, env=self.environment, timeout=600)
        need(status in (None, done.returncode), f"{arguments}: {done.returncode} {done.stdout[-400:]!r} {done.stderr[-400:]!r}")
        return done

    def create(self, topic: str, *channels: str) -> None:
        for broker in self.brokers:
            broker.create(topic, *channels)

    def add_entry(self, entry: str) -> None:
        file = self.folder / self.brokers[0].config["queue"]["topics_file"]
        file.write_text(file.read_text().removeprefix("topics = []\n") + entry)

    def declare(self, topic: str, settings: str) -> None:
        """Adds an entry with Channels to the configured `queue.topics_file`, and waits until it is in force."""
        self.add_entry(f'[[topics]]\nname = "{topic}"\n{settings}\n')
        until("the Brokers have " + topic, lambda: all((broker.topic(topic) or {}).get("channels") for broker in self.brokers))

    def publish(self, topic: str, count: int) -> list[str]:
        """Spreads messages over the Brokers, and returns their bodies."""
        bodies = [f"{topic}-{number}" for number in range(count)]
        for index, broker in enumerate(self.brokers[:count]):
            broker.publish(topic, bodies[index::len(self.brokers)])
        return bodies

    def keep_publishing(self, topic: str, per_second: int = 50) -> None:
        """Through the proxy, until the cluster ends or for about ten minutes."""
        def run() -> None:
            for number in range(600 * per_second):
                if self.ending.wait(1 / per_second):
                    return
                with contextlib.suppress(OSError):
                    self.proxy.post("/pub?topic=" + topic, b"%d" % number, want=None)
        threading.Thread(target=run, daemon=True).start()

    def consume(self, topic: str, channel: str, handle: Handler, **options: int) -> list[Consumer]:
        return [Consumer(broker, topic, channel, handle, **options) for broker in self.brokers]

    def depths(self, topic: str, channel: str) -> list[int]:
        return [broker.channel(topic, channel)["depth"] for broker in self.brokers]
