"""`doctor` names a Broker or a proxy that passes its health checks and turns new clients away, and tells that from a client's own fault."""
import contextlib, hashlib, json, socket, ssl

import pytest

from tests.oncall.authority import Authority
from tests.support.client import MAGIC, OK, RESPONSE, Nsq, sized
from tests.support.cluster import Cluster
from tests.support.waiting import until

pytestmark = pytest.mark.side_by_side(4)


def with_tls(workspace, ca, broker=None, proxy=None, proxy_trusts=None):
    certificate, key = ca.issue("broker", **broker or {})
    cluster = Cluster(workspace, {"security.tls": {"certificate_file": certificate, "private_key_file": key, "required": True}}, brokers=1)
    cluster.add_discovery().wait_healthy()
    certificate, key = ca.issue("proxy", **proxy or {})
    cluster.add_proxy("--tls-cert-file", certificate, "--tls-key-file", key, "--broker-ca-file", (proxy_trusts or ca).file).wait_for_brokers(1)
    return cluster


def publishes_with_tls(port, ca, seconds=30):
    with contextlib.suppress(OSError, EOFError), Nsq(port) as client:
        client.body("IDENTIFY", b'{"feature_negotiation":true,"tls_v1":true}')
        if (client.frame(seconds) or [None])[0] != RESPONSE:
            return False
        client.socket = ssl.create_default_context(cafile=ca.file).wrap_socket(client.socket, server_hostname="127.0.0.1")
        client.body("PUB t#ephemeral", b"m")
        return [client.frame(seconds), client.frame(seconds)] == [OK, OK]
    return False


def doctor(cluster, *flags):
    """The findings by their subject and code, and the warnings."""
    done = cluster.ctl("doctor", "--interval", "1s", "-o", "json", *flags, status=None)
    findings = {(one["subject"], one["code"]): one for one in json.loads(done.stdout)["findings"]}
    assert done.returncode == (1 if findings else 0)
    return findings, done.stderr.decode()


def of_proxy(cluster):
    return doctor(cluster, "--proxies", cluster.proxy.address)


def is_served(port):
    with contextlib.suppress(OSError, EOFError), Nsq(port) as client:
        client.pub("t#ephemeral", b"m")
        return True
    return False


@pytest.mark.parametrize("victim", ["broker", "proxy"])
def test_a_leak_of_connections_is_named_with_its_host(workspace, victim):
    cluster = Cluster(workspace, {"limits": {"max_connections": 20 if victim == "broker" else 99}}, brokers=1)
    cluster.add_discovery().wait_healthy()
    cluster.add_proxy("--max-connections", "20").wait_for_brokers(1)
    server, subject = (cluster.brokers[0], cluster.brokers[0].address) if victim == "broker" else (cluster.proxy, "proxy")
    with contextlib.ExitStack() as leaked:
        for _ in range(20):
            connection = leaked.enter_context(socket.create_connection(("127.0.0.1", server.tcp), 30, ("127.0.0.77", 0)))
            connection.sendall(MAGIC + b"PUB t#ephemeral\n" + sized(b"m"))
            assert connection.recv(99).endswith(b"OK")
        assert not any(is_served(server.tcp) for _ in range(3)) and server.get("/v1/health")[0] == 200
        finding = of_proxy(cluster)[0][subject, "admits_nobody"]
        assert finding["severity"] == "critical" and "127.0.0.77 holds 20 of them" in finding["detail"]
        assert server.metric("rustqueue_admits_nobody" if victim == "broker" else "rustqueue_proxy_admits_nobody") == 1
        server.wait_until("logs the holder", lambda: 'holder="127.0.0.77" holds=20' in server.output())
    until("the finding ends before another client comes", lambda: of_proxy(cluster)[0] == {})
    assert is_served(server.tcp)


@pytest.mark.parametrize("days_old, days_left, named", [(300, 5, True), (20, 10, False), (25, 5, True)])
def test_the_certificate_of_a_proxy_is_named_before_it_expires(workspace, days_old, days_left, named):
    ca = Authority(workspace)
    cluster = with_tls(workspace, ca, proxy={"days_old": days_old, "days_left": days_left})
    assert publishes_with_tls(cluster.proxy.tcp, ca)
    findings, warnings = of_proxy(cluster)
    assert findings == {} and (f"proxy {cluster.proxy.address}: the certificate expires at" in warnings) == named
    assert ("certificate_expires_soon" in cluster.proxy.output()) == named


def test_the_expired_certificate_of_a_proxy_is_an_outage(workspace):
    ca = Authority(workspace)
    cluster = with_tls(workspace, ca, proxy={"days_left": -1})
    assert not publishes_with_tls(cluster.proxy.tcp, ca)
    finding = of_proxy(cluster)[0]["proxy", "certificate_expired"]
    assert finding["severity"] == "critical" and cluster.proxy.address in finding["detail"]
    assert "certificate_expired" in cluster.proxy.output()


def test_a_proxy_that_distrusts_the_Brokers_is_an_outage(workspace):
    ca = Authority(workspace)
    cluster = with_tls(workspace, ca, proxy_trusts=Authority(workspace, "other"))

    def finding():
        assert not publishes_with_tls(cluster.proxy.tcp, ca, seconds=1)
        return of_proxy(cluster)[0].get(("proxy", "admits_nobody"))
    assert "not signed by a trusted CA" in until("doctor names the proxy", finding)["detail"]


def test_a_certificate_without_the_broadcast_address_is_a_finding_only_while_a_proxy_ends_TLS(workspace):
    cluster = with_tls(workspace, Authority(workspace), broker={"names": "DNS:elsewhere"})
    assert doctor(cluster)[0] == {}
    finding = of_proxy(cluster)[0][cluster.brokers[0].address, "certificate_lacks_name"]
    assert finding["severity"] == "critical" and "127.0.0.1" in finding["detail"]


def test_a_revoked_service_on_three_hosts_is_only_a_warning(workspace):
    users = f'[[users]]\nname = "shop"\nsecrets = ["sha256:{hashlib.sha256(b"right").hexdigest()}"]\npublish = ["t*"]\n'
    cluster = Cluster(workspace, {"security": {"users_file": workspace.file("users.toml", users)}}, brokers=1).complete()
    with cluster.brokers[0].connect() as member:
        member.body("AUTH", b"right")
        assert member.frame()[0] == RESPONSE
        for host in range(10, 13):
            with socket.create_connection(("127.0.0.1", cluster.proxy.tcp), 30, (f"127.0.0.{host}", 0)) as revoked:
                revoked.sendall(MAGIC + b"IDENTIFY\n" + sized(b"{}") + b"AUTH\n" + sized(b"revoked"))
                assert b"E_UNAUTHORIZED" in revoked.makefile("rb").read()
        findings = of_proxy(cluster)[0]
        assert {key: one["severity"] for key, one in findings.items()} == {
            (cluster.brokers[0].address, "clients_refused"): "warning", ("proxy", "clients_refused"): "warning"}
        assert "127.0.0.12" in findings["proxy", "clients_refused"]["detail"]
        assert cluster.brokers[0].metric("rustqueue_admits_nobody") == cluster.proxy.metric("rustqueue_proxy_admits_nobody") == 0


def test_HTTP_publishes_with_a_revoked_token_are_a_warning(workspace):
    users = f'[[users]]\nname = "shop"\ntokens = ["sha256:{hashlib.sha256(b"right").hexdigest()}"]\npublish = ["t*"]\n'
    cluster = Cluster(workspace, {"security": {"users_file": workspace.file("users.toml", users)}}, brokers=1).complete()
    for _ in range(3):
        cluster.proxy.post("/pub?topic=t%23ephemeral", b"m", {"Authorization": "Bearer revoked"}, want=401)
    finding = doctor(cluster)[0][cluster.brokers[0].address, "clients_refused"]
    assert finding["severity"] == "warning" and "HTTP publish" in finding["detail"]
    cluster.proxy.post("/pub?topic=t%23ephemeral", b"m", {"Authorization": "Bearer right"})
    assert doctor(cluster)[0] == {}
