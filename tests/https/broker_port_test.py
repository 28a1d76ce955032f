"""TLS on a Broker's HTTP port grants exactly what plain HTTP does, under each kind of security."""
import json, socket, ssl, subprocess

import pytest

from tests.cluster.credentials_test import ARGUMENTS, UPGRADE, routes
from tests.https.secured import tls_config
from tests.oncall.authority import Authority
from tests.support.broker import merge
from tests.support.ports import free_port
from tests.support.web import Site, exchange

pytestmark = pytest.mark.side_by_side(3)

TOKENS = ("admin", "publish", "registry", "console")
GRANTS = json.dumps({"ttl": 60, "authorizations": [{"topic": ".*", "channels": [".*"], "permissions": ["subscribe"]}]}).encode()


class Setup:
    def __init__(self, workspace, kind):
        self.ca, self.https_port, self.questions = Authority(workspace), free_port(), []
        self.workspace, self.tokens = workspace, [None, "wrong", *(name + "-password" for name in TOKENS)]
        self.config = merge(tls_config(*self.ca.issue("broker")), {"websocket": {"enabled": True}, "queue": {"http_consumers": True},
                                                                   "network": {"https_address": f"127.0.0.1:{self.https_port}"}})
        self.config = merge(self.config, getattr(self, kind)())

    def start(self, name):
        broker = self.workspace.broker(self.config, data=name, name=name)
        return broker.wait_until("is ready", lambda: "serving" in broker.output())  # Its health check may be refused too.

    def nothing(self):
        return {}

    def token_files(self):
        return {"security": {name + "_token_file": self.workspace.file(name + ".token", name + "-password") for name in TOKENS}}

    def users(self):
        entry = subprocess.check_output([self.workspace.programs / "rustqueuectl", "new-user", "shop", "--publish", "t", "--subscribe", "t/*"],
                                        cwd=self.workspace.folder, text=True)
        self.tokens.append((self.workspace.folder / "shop.token").read_text())
        return {"security": {"users_file": self.workspace.file("users.toml", entry)}}

    def auth_server(self):
        def answer(method, path, query, body):
            self.questions.append(query)
            return (200, GRANTS) if query["tls"] == "true" else (403, b"")
        site = Site(answer)
        self.workspace.callback(site.close)
        return {"security": {"auth_http_addresses": [site.address]}}

    def mutual_tls(self):
        return {"security.tls": {"client_ca_file": self.ca.file, "client_auth": "require-verify", "required": True}}

    def required_for_http(self):
        return merge(self.mutual_tls(), {"security.tls": {"required_for_http": True}})


def statuses(setup, server):
    """Of every route with every credential. The routes change the Broker, so each transport needs a new one."""
    found = {}
    for method, path in routes():
        target = path + (ARGUMENTS.get(path, "delete") if path.endswith("/") else "") + "?topic=t" + "&channel=c" * ("/topic" not in path)
        target += "&wait=0" * (path in ("/v1/receive", "/v1/waiting"))
        for token in setup.tokens:
            status, _, headers = exchange(server.address, method, target, b"m" if path.endswith("pub") else None,
                                          {"Authorization": "Bearer " + token} if token else {}, context=server.https_context)
            assert (headers["WWW-Authenticate"] == "Bearer") == (status == 401)
            found[method, path, token] = status
    return found


@pytest.mark.parametrize("kind", ["nothing", "token_files", "users", "auth_server", "mutual_tls", "required_for_http"])
def test_every_route_responds_alike(workspace, kind):
    setup = Setup(workspace, kind)
    with setup.start("plain") as broker:
        plain = statuses(setup, broker)
    assert statuses(setup, setup.start("secured").over_tls(setup.ca.file)) == plain
    assert (set(plain.values()) == {403}) == (kind == "required_for_http")
    assert (401 in plain.values()) == (kind not in ("nothing", "required_for_http"))


def test_required_for_http_admits_a_client_certificate_only_on_the_https_port(workspace):
    setup = Setup(workspace, "required_for_http")
    broker = setup.start("broker")
    http_port, https_port = broker.over_tls(setup.ca.file), broker.over_tls(setup.ca.file, setup.https_port)
    with pytest.raises(OSError):
        https_port.get("/ping")
    for server in (http_port, https_port):
        server.https_context.load_cert_chain(*setup.ca.issue("client"))
    assert https_port.get("/ping")[0] == 200 and b"TLS_REQUIRED" in http_port.get("/ping")[1]


def test_a_live_feed_counts_as_tls_only_on_the_https_port(workspace):
    setup = Setup(workspace, "auth_server")
    setup.config["security"]["admin_token_file"] = workspace.file("admin.token", "admin")
    broker = setup.start("broker")
    broker.token = "admin"
    broker.post("/v1/topics/policy?topic=t&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=60")

    def status(port):
        return broker.over_tls(setup.ca.file, port).request("GET", "/v1/ws/topics/t", None, UPGRADE | {"Authorization": "Bearer s"})[0]
    assert [status(broker.http), status(setup.https_port)] == [403, 101]
    assert [question["tls"] for question in setup.questions] == ["false", "true"]


def test_a_broker_without_a_certificate_fails_the_handshake_at_once(workspace):
    broker = workspace.broker().wait_ready()
    with socket.create_connection(("127.0.0.1", broker.http), 10) as connection, pytest.raises(ssl.SSLError, match="WRONG_VERSION"):
        ssl.create_default_context().wrap_socket(connection, server_hostname="127.0.0.1")
