"""The proxy's HTTPS port: its routes, its flags, and clients that fail their handshake."""
import contextlib, random, socket, ssl, subprocess

import pytest

from tests.cluster.credentials_test import FOR_APPLICATIONS, routes
from tests.https.secured import Secured
from tests.oncall.authority import Authority
from tests.support.ports import reachable
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(3)

SPELLINGS = ("/{}", "//{}", "/{}/", "/./{}", "/pub/../{}", "/pub/%2e%2e/{}", "/pub%2f..%2f{}", "/pub%3f/../{}", "/pub;/../{}",
             "/pub#/../{}", "/{}?/pub", "/{}%00", "http://proxy/{}", "https://proxy/pub/../{}", "http://pub/{}?x=/pub")


def raw_status(server, request):
    with server.https_context.wrap_socket(socket.create_connection(("127.0.0.1", server.http), 30), server_hostname="127.0.0.1") as tls:
        tls.sendall(request.encode())
        return int(tls.makefile("rb").readline().split()[1])


def hello():
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="127.0.0.1").do_handshake()
    return outgoing.read()


def test_every_other_route_is_404_however_it_is_spelled(workspace):
    cluster = Secured(workspace, tapped=True)
    others = {(method, path) for method, path in routes() if path not in FOR_APPLICATIONS} | {("GET", "/metrics"), ("GET", "/v1/proxy")}
    assert len(others) > 20
    for method, path in sorted(others):
        encoded = "".join(f"%{ord(each):02x}" for each in path[1:])
        for target in (*(form.format(path[1:]) for form in SPELLINGS), "/" + encoded, path.upper()):
            # The announced body never comes, so the response can't have waited for it.
            request = f"{method} {target} HTTP/1.1\r\nHost: proxy\r\nAuthorization: Bearer {cluster.token}\r\nContent-Length: 9\r\n\r\n"
            assert raw_status(cluster.https, request) == 404, target
    assert b"\x16\x03" not in cluster.second_hop(), "a request has reached the Broker"
    for path in FOR_APPLICATIONS:
        assert cluster.https.request("GET" if path in ("/ping", "/v1/health", "/v1/find") else "POST", path)[0] in (200, 400, 401), path


@pytest.mark.parametrize("victim", ["proxy", "broker"])
def test_silent_clients_and_garbage_cost_bounded_time_and_memory(workspace, victim):
    cluster = Secured(workspace)
    server = cluster.https if victim == "proxy" else cluster.brokers[0]
    cluster.https.post("/pub?topic=orders", b"before")
    before, noise, greeting = server.peak_bytes(), random.Random(1).randbytes(20_000), hello()
    openings = (b"", b"\x16", greeting[:100], greeting, noise, b"\x16" + noise, b"\x16\x03\x01\x40\x00\x01\xff\xff\xff" + noise[:9000])
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(socket.create_connection(("127.0.0.1", server.http), 90)) for _ in range(60 * len(openings))]
        for number, connection in enumerate(connections):
            connection.sendall(openings[number % len(openings)])
        cluster.https.post("/pub?topic=orders", b"meanwhile")
        for connection in connections:
            with contextlib.suppress(ConnectionError):
                while connection.recv(65536):
                    pass
    assert server.peak_bytes() - before < len(connections) * 100_000


def test_plain_http_is_told_to_use_https(workspace):
    cluster = Secured(workspace)
    with socket.create_connection(("127.0.0.1", cluster.https.http), 30) as connection:
        connection.sendall(b"POST /pub?topic=orders HTTP/1.1\r\nHost: proxy\r\nContent-Length: 1\r\n\r\nm")
        response = connection.makefile("rb").read()
    assert response.startswith(b"HTTP/1.1 400") and b"use https://" in response and cluster.total("depth") == 0


def test_doctor_names_failed_handshakes_until_one_succeeds_and_ignores_probes(workspace):
    cluster = Secured(workspace)
    assert all(reachable(cluster.https.http) for _ in range(5)) and cluster.findings() == {}
    distrustful = cluster.proxy.over_tls(Authority(workspace, "other").file, cluster.https.http)
    for _ in range(3):
        with pytest.raises(ssl.SSLCertVerificationError):
            distrustful.get("/ping")
    cluster.plain.post("/pub?topic=orders2", b"plain requests prove nothing")
    detail = until("doctor names the port", lambda: cluster.findings().get("clients_refused"))
    assert "HTTPS port" in detail and "does not trust the CA" in detail
    assert cluster.proxy.metric("rustqueue_proxy_tls_handshake_failures_total") == 3
    assert cluster.proxy.metric("rustqueue_proxy_admits_nobody") == 0
    cluster.https.get("/ping")
    assert "clients_refused" not in cluster.findings()


def test_doctor_names_an_expired_certificate_of_the_proxy(workspace):
    cluster = Secured(workspace)
    https = cluster.add_https_proxy(*cluster.ca.issue("old", days_left=-1), cluster.ca.file)
    with pytest.raises(ssl.SSLCertVerificationError, match="expired"):
        https.get("/ping")
    assert cluster.proxy.address in cluster.findings()["certificate_expired"]


def test_a_missing_certificate_or_a_taken_port_stops_the_start(workspace):
    def error(*flags):
        done = subprocess.run([workspace.programs / "rustqueue-proxy", "--discovery-urls", "127.0.0.1:9", "--tcp-address", "127.0.0.1:0",
                               "--http-address", "127.0.0.1:0", *flags], capture_output=True, text=True, timeout=60)
        assert done.returncode == 1
        return done.stderr + done.stdout
    assert "--https-address requires --tls-cert-file" in error("--https-address", "127.0.0.1:0")
    certificate, key = Authority(workspace).issue("proxy")
    with socket.create_server(("127.0.0.1", 0)) as taken:
        address = "127.0.0.1:%d" % taken.getsockname()[1]
        assert "cannot listen on " + address in error("--https-address", address, "--tls-cert-file", certificate, "--tls-key-file", key)
