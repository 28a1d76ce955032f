"""go-nsq, pynsq, nsqjs and HTTP producers without retries publish through the proxy to Brokers with TLS and users. They see no error
while their Topic is full on one Broker, connections rotate, Brokers restart, and a certificate, a secret and a token are replaced."""
import hashlib, json, subprocess

from tests.cluster.steady import HttpProducer, LibraryProducer, client_ports, metric, restart_each_broker
from tests.compat import build
from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.waiting import until


def users(*generations):
    def hashes(kind):
        return json.dumps(["sha256:" + hashlib.sha256(f"{kind}-{each}".encode()).hexdigest() for each in generations])
    return f'[[users]]\nname = "shop"\nsecrets = {hashes("secret")}\ntokens = {hashes("token")}\npublish = ["*"]\n'


def bearer(generation):
    return {"Authorization": "Bearer token-" + generation}


def test_secured_producers_see_no_planned_change(workspace):
    keys = workspace.folder / "keys"
    subprocess.run([ROOT / "scripts/dev-certs", keys], check=True)
    ca, certificate, key = (str(keys / name) for name in ("ca.pem", "node-1.pem", "node-1.key"))
    topics = workspace.file("topics.toml", '[[topics]]\nname = "jobs"\nmax_backlog_bytes = "8MiB"\nchannels = ["work"]\n')
    cluster = Cluster(workspace, {"queue": {"topics_file": topics}, "security": {"users_file": workspace.file("users.toml", users("old"))},
                                  "security.tls": {"certificate_file": certificate, "private_key_file": key, "required": True}},
                      admin_token="the-admin")
    cluster.add_discovery().wait_healthy()
    proxy = cluster.add_proxy("--tcp-max-connection-age-seconds", "1", "--tls-cert-file", certificate, "--tls-key-file", key, "--broker-ca-file", ca)
    proxy.wait_for_brokers(3)
    for size in (1 << 20, 32_000, 1_000, 1):
        while cluster.brokers[0].post("/pub?topic=jobs", b"x" * size, bearer("old"), want=None)[0] == 200:
            pass
    filled = sum(cluster.depths("jobs", "work"))

    def start(generation):
        flags = ["--tls-ca", ca, "--auth-secret", "secret-" + generation]
        started = [LibraryProducer("jobs", [*build.client(library, "steady"), *flags], proxy.tcp) for library in ("go-nsq", "pynsq", "nsqjs")]
        started.append(HttpProducer("jobs", proxy.http, bearer(generation)))
        for producer in started:
            workspace.callback(producer.end)
        for producer in started:
            producer.wait_for_more()
        return started

    def change_users(generations, shown, status):
        workspace.file("users.toml", users(*generations))
        for broker in cluster.brokers:
            until("the Broker has read the file", lambda broker=broker: broker.post("/pub?topic=probe", b"m", bearer(shown), want=None)[0] == status)

    old = start("old")
    connections = client_ports(proxy.tcp)
    expiry = metric(cluster, "tls_certificate_expiry_timestamp_seconds")
    subprocess.run("openssl x509 -x509toreq -in node-1.pem -key node-1.key -copy_extensions copy"
                   " | openssl x509 -req -CA ca.pem -CAkey ca.key -copy_extensions copy -days 900 -out new.pem && mv new.pem node-1.pem",
                   shell=True, cwd=keys, check=True)
    restart_each_broker(cluster)
    until("the proxy shows the new certificate", lambda: metric(cluster, "tls_certificate_expiry_timestamp_seconds") > expiry)
    assert client_ports(proxy.tcp) == connections, "a producer has reconnected"

    change_users(("old", "new"), "new", 200)
    new = start("new")
    for producer in old:
        producer.end()
    change_users(("new",), "old", 401)
    for producer in new:
        producer.wait_for_more()
        producer.end()

    assert [producer.errors[:3] for producer in old + new] == [[]] * 8
    assert metric(cluster, "tcp_connection_rotations_total") > 0 and metric(cluster, "producer_retries_total") > 0
    assert sum(cluster.depths("jobs", "work")) - filled >= sum(len(producer.acknowledged) for producer in old + new)
