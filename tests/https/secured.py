"""A cluster whose Brokers and proxy have certificates, and a record of what passes between them."""
import contextlib, json, socket, subprocess, threading

from tests.oncall.authority import Authority
from tests.pull.jobs import CONFIG
from tests.support.broker import merge
from tests.support.cluster import Cluster
from tests.support.ports import free_port


def tls_config(certificate, key):
    return {"security.tls": {"certificate_file": certificate, "private_key_file": key}}


class Wiretap:
    """Passes connections on to a port, and keeps every byte."""

    def __init__(self, workspace, port):
        self.target, self.seen = port, bytearray()
        self.listener = workspace.enter_context(socket.create_server(("127.0.0.1", 0)))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.connect, args=(self.listener.accept()[0],), daemon=True).start()

    def connect(self, near):
        with near, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as far:
            back = threading.Thread(target=self.carry, args=(far, near), daemon=True)
            back.start()
            self.carry(near, far)
            back.join()

    def carry(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                self.seen += data
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_WR)


class Secured(Cluster):
    """The user `shop` has every grant for the Topics that begin with "orders". `https` and `plain` present its token to the proxy.

    `certificates` has one entry for each Broker: the keywords of Authority.issue(), "stranger" for another CA, or None."""

    def __init__(self, workspace, certificates=({},), config=None, tapped=False, flags=(), programs=None):
        super().__init__(workspace, brokers=0)
        self.ca, self.taps = Authority(workspace), []
        entry = subprocess.check_output([workspace.programs / "rustqueuectl", "new-user", "shop", "--admin", "--publish", "orders*",
                                         "--subscribe", "orders*/*"], cwd=self.folder, text=True)
        self.token = (self.folder / "shop.token").read_text().strip()
        config = merge(merge(CONFIG, {"security": {"users_file": workspace.file("users.toml", entry)}}), config)
        for node, certificate in enumerate(certificates, 1):
            self.add_broker(node, merge(config, self.issue(node, certificate)), tapped, programs or workspace.programs)
        self.broker_list = ",".join(broker.address for broker in self.brokers)
        self.create("orders", "billing")
        self.add_discovery().wait_healthy()
        self.https = self.add_https_proxy(*self.ca.issue("proxy"), self.ca.file, *flags)
        self.plain = self.proxy
        self.https.token = self.plain.token = self.token

    def issue(self, node, certificate):
        if certificate == "stranger":
            return tls_config(*Authority(self.workspace, "stranger").issue(f"broker-{node}"))
        return {} if certificate is None else tls_config(*self.ca.issue(f"broker-{node}", **certificate))

    def add_broker(self, node, config, tapped, programs):
        ports = free_port(), free_port()
        broker = self.workspace.broker(config, data=f"data-{node}", name=f"broker-{node}", node=node, ports=ports,
                                       program=programs / "rustqueued").wait_ready()
        if tapped:
            self.taps.append(Wiretap(self.workspace, broker.http))
            broker.restart({"network": {"advertised_http_port": self.taps[-1].port}})
        broker.token = self.token
        self.brokers.append(broker)

    def second_hop(self):
        return b"".join(tap.seen for tap in self.taps)

    def findings(self):
        """The details of `doctor`'s findings, by their code."""
        done = self.ctl("doctor", "--interval", "1s", "-o", "json", "--proxies", self.proxy.address, "--token-file",
                        str(self.folder / "shop.token"), status=None)
        return {one["code"]: one["detail"] for one in json.loads(done.stdout)["findings"]}

    def total(self, field):
        return sum(broker.channel("orders", "billing")[field] for broker in self.brokers)
