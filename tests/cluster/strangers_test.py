"""Every route of the Broker's sources, on every port and under each kind of security, for clients that must get nothing: one
without credentials, and a web page. credentials_test.py has the clients with wrong or narrow credentials."""
import ssl, subprocess

import pytest

from tests.cluster.credentials_test import ARGUMENTS, GRANTED, TOKENS_OF, UPGRADE, is_refused, routes
from tests.oncall.authority import Authority
from tests.support.cluster import Cluster
from tests.support.ports import free_port
from tests.support.web import Site, exchange

PAGE = "https://app.example"
GUARDS = ("users", "auth_server", "any_certificate", "verified_certificate")


class Secured(Cluster):
    """One Broker with a waiting message, and a proxy. Only the named kind of security is configured."""

    def __init__(self, workspace, kind):
        super().__init__(workspace, brokers=1)
        [self.broker] = self.brokers
        self.broker.create("t", "c")
        self.broker.publish("t", ["private"])
        self.broker.post("/v1/topics/policy?topic=live&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=60")
        self.ca, https_port = Authority(workspace), free_port()
        certificate, key = self.ca.issue("node")
        is_open = kind == "nothing"  # Any other Broker refuses the Console's switches without a console token.
        self.broker.configure({"websocket": {"enabled": True}, "network": {"https_address": f"127.0.0.1:{https_port}"},
                               "security": {"open_bodies": True, "console_dead_letters": is_open, "console_errors": is_open},
                               "security.tls": {"certificate_file": certificate, "private_key_file": key}})
        self.broker.restart(getattr(self, kind)())
        self.add_discovery().wait_healthy()
        proxy_https = self.add_https_proxy(certificate, key, self.ca.file, "--http-origins", PAGE)
        self.ports = {"broker": self.broker, "broker_tls": self.broker.over_tls(self.ca.file),
                      "broker_https": self.broker.over_tls(self.ca.file, https_port), "proxy": self.proxy, "proxy_https": proxy_https}

    def nothing(self):
        return {"security": {"http_origins": [PAGE]}}

    def users(self):
        entry = subprocess.check_output([self.workspace.programs / "rustqueuectl", "new-user", "shop", "--publish", "t"],
                                        cwd=self.folder, text=True)
        return {"security": {"users_file": self.workspace.file("users.toml", entry)}}

    def auth_server(self):
        site = Site(lambda *_: (403, b""))
        self.workspace.callback(site.close)
        return {"security": {"auth_http_addresses": [site.address]}}

    def any_certificate(self):
        return {"security.tls": {"client_auth": "require"}}

    def verified_certificate(self):
        return {"security.tls": {"client_ca_file": self.ca.file, "require_client_certificate": True, "required": False}}

    def state(self):
        return {name: (topic["message_count"], topic["paused"], [(each["depth"], each["paused"]) for each in topic["channels"].values()])
                for name, topic in self.broker.stats().items()}

    def ask(self, port, method, path, headers=None):
        """The status and the body. A refused handshake counts as 403."""
        target = path + (ARGUMENTS.get(path, "delete") if path.endswith("/") else "") + "?topic=t" + "&channel=c" * ("/topic" not in path)
        target += "&id=0001000000000001" * (path in ("/topic/cancel", "/v1/find"))
        try:
            return self.ports[port].request(method, target, b"m" if path.endswith("pub") else None, headers)
        except (ssl.SSLError, ConnectionError):
            assert port == "broker_https"
            return 403, b""


@pytest.fixture(scope="module", params=GUARDS)
def secured(request, shared):
    with shared.part(request.param) as workspace:
        yield Secured(workspace, request.param)


@pytest.fixture(scope="module")
def unsecured(shared):
    return Secured(shared.part("open"), "nothing")


def passed(queue, wanted_routes, headers=None):
    """The requests that were not refused. A port may also lack a route."""
    return [(port, method, path, status) for port in queue.ports for method, path in wanted_routes
            if (status := queue.ask(port, method, path, headers)[0]) not in (401, 403, 404)]


def test_a_stranger_changes_and_reads_nothing_over_http(secured):
    before = secured.state()
    guarded = [route for route in routes() if TOKENS_OF[route][0] in ("publish", "admin") or route[1].startswith("/v1/manage/")]
    assert len(guarded) > 30
    assert passed(secured, guarded) == []
    assert secured.state() == before


@pytest.mark.parametrize("port", ["broker", "proxy"])
def test_a_stranger_neither_publishes_nor_subscribes_over_nsq(secured, port):
    before = secured.state()
    assert all(is_refused(secured.ports[port].connect(), command) for command in GRANTED.values())
    assert secured.state() == before


def test_a_stranger_gets_no_live_feed(secured):
    assert secured.broker.request("GET", "/v1/ws/topics/live", None, UPGRADE | {"Authorization": "Bearer guess"})[0] == 403


def test_a_refusal_names_the_setting_that_admits_the_client(secured):
    if "users_file" in secured.broker.config["security"]:
        return
    for port in ("broker", "proxy"):
        assert b"security.publish_token_file" in secured.ask(port, "POST", "/pub")[1]
        assert b"security.admin_token_file" in secured.ask(port, "POST", "/topic/empty")[1]


def test_a_certificate_admits_its_holder_to_the_https_port(workspace):
    queue = Secured(workspace, "verified_certificate")
    queue.ports["broker_https"].https_context.load_cert_chain(*queue.ca.issue("client"))
    assert [queue.ask("broker_https", "POST", path)[0] for path in ("/pub", "/topic/pause")] == [200, 200]
    assert queue.ports["broker_https"].request("GET", "/v1/ws/topics/live", None, UPGRADE)[0] == 101


def test_a_certificate_does_not_open_the_admin_routes_beside_a_publish_token(workspace):
    queue = Secured(workspace, "verified_certificate")
    queue.broker.restart({"security": {"publish_token_file": workspace.file("publish.token", "the producer")}})
    queue.ports["broker_https"].https_context.load_cert_chain(*queue.ca.issue("client"))
    assert [queue.ask("broker_https", "POST", path)[0] for path in ("/pub", "/topic/pause")] == [401, 401]


@pytest.mark.parametrize("origin", ["https://other.example", "http://app.example", "null"])
def test_a_foreign_page_gets_nothing(unsecured, origin):
    before = unsecured.state()
    for_servers = [route for route in routes() if route[1] not in ("/lookup", "/v1/ws/topics/")]
    probes = {(port, "GET", path, 200) for port in ("proxy", "proxy_https") for path in ("/ping", "/v1/health", "/metrics")}
    assert set(passed(unsecured, for_servers, {"Origin": origin})) <= probes  # The proxy answers these by itself.
    assert unsecured.state() == before
    assert b"security.http_origins" in unsecured.ask("broker", "POST", "/pub", {"Origin": origin})[1]


def test_a_listed_page_publishes_on_every_port(unsecured):
    assert {unsecured.ask(port, "POST", "/pub", {"Origin": PAGE})[0] for port in unsecured.ports} == {200}


@pytest.mark.parametrize("port", ["broker", "broker_tls", "broker_https", "proxy"])
@pytest.mark.parametrize("path", ["/v1/peek", "/v1/dead-letters", "/v1/manage/dead-letters", "/v1/manage/blocked-keys"])
def test_bodies_and_errors_are_not_shown_under_a_foreign_host(unsecured, port, path):
    def status(host, **more):
        return unsecured.ask(port, "GET", path, {"Host": host, **more})[0]
    assert status("rebound.example:4151") == status("rebound.example", **{"X-Forwarded-Host": "localhost"}) == 403
    assert 403 not in {status(host) for host in ("127.0.0.1:4151", "[::1]:4151", "localhost", "broker-1:4151", "app.example")}


@pytest.mark.parametrize("host", ["rustqueue-proxy.prod.svc.cluster.local:4151", "queue.shop.example", "localhost:8080"])
@pytest.mark.parametrize("port", ["broker", "broker_tls", "broker_https", "proxy", "proxy_https"])
def test_workers_work_under_the_name_of_a_service_an_ingress_or_a_port_forward(unsecured, port, host):
    server = unsecured.ports[port]

    def post(target, body=None):
        return exchange(server.address, "POST", f"{target}topic={port}", body, {"Host": host}, context=server.https_context)
    assert post("/pub?", b"job")[0] == 200
    status, body, headers = post("/v1/receive?channel=c&")
    assert (status, body) == (200, b"job")
    assert post(f"/v1/finish?channel=c&receipt={headers['X-RustQueue-Receipt']}&")[0] == 200
