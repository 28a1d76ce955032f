"""No setting seems to work and does not without a warning, and every refusal names its key."""
import json, re, shutil, subprocess

import pytest

from tests.oncall.authority import Authority
from tests.support.client import batch, sized
from tests.support.cluster import Cluster
from tests.support.consumer import consume


def check_config(workspace, config="", **variables):
    return subprocess.run([workspace.programs / "rustqueued", "--check-config", "--config", workspace.file("c.toml", config)],
                          env=variables, capture_output=True, text=True, timeout=120)


@pytest.mark.parametrize("stray, meant", [
    ("REGISTRY_TOKEN_FILE", "SECURITY_REGISTRY_TOKEN_FILE"),
    ("CONSOLE_TOKEN_FILE", "SECURITY_CONSOLE_TOKEN_FILE"),
    ("DISCOVERY_URLS", "BROKER_DISCOVERY_URLS"), ("BIND", "TCP_ADDRESS"), ("TOKEN_FILE", "SECURITY_ADMIN_TOKEN_FILE"),
    ("PUBLISH_TOKEN_FILE", "SECURITY_PUBLISH_TOKEN_FILE"), ("TLS_CERT", "SECURITY_TLS_CERTIFICATE_FILE"),
    ("TLS_KEY", "SECURITY_TLS_PRIVATE_KEY_FILE"), ("AUTH_SECRET_FILE", "SECURITY_AUTH_HTTP_ADDRESSES")])
def test_a_Broker_warns_of_another_programs_variable_that_looks_like_its_own(workspace, stray, meant):
    done = check_config(workspace, **{"RUSTQUEUE_" + stray: "x"})
    assert done.returncode == 0 and re.search(f"RUSTQUEUE_{stray} .*did you mean RUSTQUEUE_{meant}[?]", done.stderr), done


def test_a_check_says_that_it_has_read_no_file(workspace):
    done = subprocess.run([workspace.programs / "rustqueued", "--check-config", "--strict"], env={}, capture_output=True, text=True)
    assert done.returncode == 0 and "no configuration file was read" in done.stderr, done
    assert check_config(workspace).stderr == ""


def test_discovery_names_each_Broker_that_no_external_address_matches(workspace):
    cluster = Cluster(workspace, brokers=2)
    right, wrong = cluster.brokers
    file = workspace.file("external", f"{right.tcp_address} a.example:4150\n{wrong.address} b.example:4150\n")
    discovery = cluster.add_discovery("--external-address", "127.0.0.1:0", "--external-brokers-file", str(file))
    discovery.wait_until("warns", lambda: "external_address_missing" in discovery.output())
    (line,) = [line for line in discovery.output().splitlines() if "external_address_missing" in line]
    assert wrong.tcp_address in line


def test_the_warning_ends_when_the_Brokers_own_key_is_set(workspace):
    shared = {"RUSTQUEUE_DISCOVERY_URLS": "127.0.0.1:1", "RUSTQUEUE_CONSOLE_TOKEN_FILE": workspace.file("token", "x")}
    assert "DISCOVERY_URLS" in check_config(workspace, "node.discovery_urls = []", **shared).stderr
    assert check_config(workspace, 'node.discovery_urls = ["127.0.0.1:1"]', **shared,
                        RUSTQUEUE_SECURITY_CONSOLE_TOKEN_FILE=shared["RUSTQUEUE_CONSOLE_TOKEN_FILE"]).stderr == ""


def test_the_variables_of_the_client_libraries_cause_no_warning(workspace):
    assert check_config(workspace, "", RUSTQUEUE_URL="https://queue:4152", RUSTQUEUE_CA_FILE="ca.pem").stderr == ""


# Each command line is wrong in a way that ends the program after it has read its environment, and before it opens a socket.
ENDING = {"proxy": ["--max-connections", "0"], "discovery": ["--brokers", ","], "console": ["--brokers", ","], "operator": ["crd"]}


@pytest.mark.parametrize("program, variables, warning", [
    ("proxy", {"SECURITY_PUBLISH_TOKEN_FILE": "x"}, "RUSTQUEUE_SECURITY_PUBLISH_TOKEN_FILE has no effect on rustqueue-proxy"),
    ("proxy", {"HTTP_ADDRESS": "127.0.0.1:1"}, "did you mean RUSTQUEUE_PROXY_HTTP_ADDRESS?"),
    ("proxy", {"BROKER_DISCOVERY_URLS": "x"}, "did you mean RUSTQUEUE_DISCOVERY_URLS?"),
    ("proxy", {"HTTP_ADDRESS": "x", "PROXY_HTTP_ADDRESS": "127.0.0.1:0", "DATA_PATH": "x", "PROXY_PORT": "tcp://127.0.0.1:1"}, ""),
    ("discovery", {"SECURITY_REGISTRY_TOKEN_FILE": "x"}, "did you mean RUSTQUEUE_REGISTRY_TOKEN_FILE?"),
    ("discovery", {"DISCOVERY_URLS": "x", "DISCOVERY_SERVICE_HOST": "x", "CONSOLE_BROKERS": "x"}, ""),
    ("console", {"CONSOLE_COLOUR": "x"}, "RUSTQUEUE_CONSOLE_COLOUR has no effect on rustqueue-console")])
def test_the_other_servers_warn_too(workspace, program, variables, warning):
    said = subprocess.run([workspace.programs / ("rustqueue-" + program), *ENDING[program]], capture_output=True, text=True, timeout=60,
                          env={"RUSTQUEUE_" + name: value for name, value in variables.items()}).stderr
    assert warning in said and said.count("Warning:") == bool(warning), said


@pytest.mark.parametrize("program, name, advice", [
    ("proxy", "PROXY_MAX_BODY_BYTE", "did you mean RUSTQUEUE_PROXY_MAX_BODY_BYTES?"),
    ("proxy", "DISCOVERY_URL", "did you mean RUSTQUEUE_DISCOVERY_URLS?"),
    ("proxy", "TLS_CERT_FILE", "did you mean RUSTQUEUE_PROXY_TLS_CERT_FILE?"),
    ("discovery", "REGISTRY_TOKEN", "did you mean RUSTQUEUE_REGISTRY_TOKEN_FILE?"),
    ("console", "CONSOLE_PASSWORD", "rustqueue-console has no such security setting"),
    ("console", "CONSOLE_MANAGEMENT_USER", "did you mean RUSTQUEUE_CONSOLE_MANAGEMENT_USERS?"),
    ("operator", "CLUSTER_READ", "did you mean RUSTQUEUE_OPERATOR_CLUSTER_READ?")])
def test_the_other_servers_refuse_a_near_miss(workspace, program, name, advice):
    done = subprocess.run([workspace.programs / ("rustqueue-" + program), *ENDING[program]], capture_output=True, text=True,
                          timeout=60, env={"RUSTQUEUE_" + name: "hunter2"})
    assert done.returncode == 2 and f"unknown variable RUSTQUEUE_{name}; {advice}" in done.stderr, done
    assert "hunter2" not in done.stderr


def test_a_proxy_refuses_an_origin_that_no_browser_would_send(workspace):
    done = subprocess.run([workspace.programs / "rustqueue-proxy"], capture_output=True, text=True, timeout=60,
                          env={"RUSTQUEUE_PROXY_HTTP_ORIGINS": "https://app.example, app.example"})
    assert done.returncode == 1 and '--http-origins: "app.example" is not an origin' in done.stderr


def test_a_CA_that_verifies_nobody_is_refused_unless_the_file_says_so(workspace):
    ca = Authority(workspace)
    certificate, key = ca.issue("node")
    tls = f'[security.tls]\ncertificate_file = "{certificate}"\nprivate_key_file = "{key}"\nclient_ca_file = "{ca.file}"\n'
    for policy in "", 'client_auth = "request"', 'client_auth = "require"':
        done = check_config(workspace, tls + policy)
        assert done.returncode == 1 and "c.toml: line 4: security.tls.client_ca_file is set, but" in done.stderr, done
    as_the_operator = "require_client_certificate = false\n"
    for policy in 'client_auth = "require-verify"', 'client_auth = "none"', as_the_operator:
        done = check_config(workspace, tls + policy)
        assert (done.returncode, done.stderr) == (0, ""), policy
    done = check_config(workspace, tls + as_the_operator + 'client_auth = "require"')
    assert done.returncode == 0 and "Warning: security.tls.client_ca_file is set, but" in done.stderr, done
    assert check_config(workspace, tls, RUSTQUEUE_SECURITY_AUTH_HTTP_ADDRESSES="https://127.0.0.1:1").returncode == 0


def test_what_rustqueue_nsqd_prints_for_such_a_CA_loads(workspace):
    ca = Authority(workspace)
    certificate, key = ca.issue("node")
    for policy in [], ["-tls-client-auth-policy=require"]:
        printed = subprocess.check_output([workspace.programs / "rustqueue-nsqd", "-tls-cert", certificate, "-tls-key", key,
                                           "-tls-root-ca-file", ca.file, *policy, "--print-config"], cwd=workspace.folder, text=True)
        assert check_config(workspace, printed).returncode == 0, printed


def test_a_publish_token_closes_the_admin_routes_and_the_check_says_so(workspace):
    token = workspace.file("token", "the producer")
    done = check_config(workspace, f'security.publish_token_file = "{token}"')
    assert done.returncode == 0 and "until you set security.admin_token_file" in done.stderr, done
    done = check_config(workspace, f'security.publish_token_file = "{token}"\nsecurity.console_dead_letters = true')
    assert done.returncode == 1 and "line 2: security.console_dead_letters needs security.console_token_file" in done.stderr, done

    cluster = Cluster(workspace, {"security": {"publish_token_file": token}}, brokers=1).complete()
    assert cluster.proxy.request("POST", "/pub?topic=t", b"http", {"Authorization": "Bearer the producer"})[0] == 200
    with cluster.proxy.connect() as client:
        client.pub("t", b"nsq")
    for server in cluster.proxy, cluster.brokers[0]:
        status, body = server.request("POST", "/topic/delete?topic=t")
        assert status == 401 and b"security.admin_token_file" in body, body
    assert sorted(message.body for message in consume(cluster.brokers[0].tcp, "t", "c", 2)) == [b"http", b"nsq"]


@pytest.mark.parametrize("address, warning", [
    ("localhost:4150", "has a port"), ("[::1]:4150", "has a port"), ("http://localhost", "has a scheme"), ("0.0.0.0", "to listen on"),
    ("a.test,b.test", "neither"), ("queue_1.test", ""), ("fd00::1", ""), ("[::1]", "")])
def test_a_broadcast_address_that_nobody_can_dial_gets_a_warning(workspace, address, warning):
    done = check_config(workspace, RUSTQUEUE_BROADCAST_ADDRESS=address)
    assert done.returncode == 0 and warning in done.stderr and ("node.broadcast_address" in done.stderr) == bool(warning), done


def test_what_an_env_file_leaves_around_a_broadcast_address_is_removed(workspace):
    broker = workspace.broker(env={"RUSTQUEUE_BROADCAST_ADDRESS": ' "queue.test"\r'}).wait_ready()
    assert json.loads(broker.get("/info")[1])["broadcast_address"] == "queue.test"


def test_doctor_warns_of_open_Brokers_of_those_that_follow_nobody_and_of_their_doubts(workspace):
    cluster = Cluster(workspace, brokers=2)
    follower, other = cluster.brokers
    other.restart({"security": {"publish_token_file": workspace.file("token", "secret")}})  # It follows no poll without a token.
    discovery = cluster.add_discovery().wait_healthy()
    follower.restart({"node": {"discovery_urls": [discovery.address], "broadcast_address": "localhost:4150"}})
    said = cluster.ctl("doctor", "--interval", "1s").stderr.decode()
    assert "can publish, consume and delete" in said and f"no discovery is followed by {other.address}, so" in said, said
    assert f'{follower.address}: node.broadcast_address "localhost:4150" has a port' in said, said


def test_find_takes_the_console_token_without_an_admin_token(workspace):
    token = workspace.file("token", "the console")
    cluster = Cluster(workspace, {"security": {"console_token_file": token}}, brokers=1)
    broker = cluster.brokers[0]
    broker.publish("t", ["x"])
    wanted = json.loads(broker.get("/v1/peek?topic=t")[1])["messages"][0]["id"]
    assert broker.get("/v1/find?topic=t&id=" + wanted)[0] == 401
    assert broker.request("GET", "/v1/find?topic=t&id=" + wanted, headers={"Authorization": "Bearer the console"})[0] == 200
    cluster.ctl("find", "t", "--id", wanted, "--console-token-file", token)


def test_unset_limits_follow_the_largest_message(workspace):
    assert check_config(workspace, "storage.feature_level = 2").returncode == 0
    broker = workspace.broker({"queue": {"max_message_bytes": "100MiB"}}, level=3).wait_ready()
    with broker.connect() as client:
        client.pub("t", bytes(100 << 20))
    assert broker.topic("t")["published_count"] == 1


def test_limits_that_are_set_too_low_are_named_together(workspace):
    low = {"queue.max_message_bytes": 100 << 20, "storage.feature_level": 1, "limits.max_body_bytes": 64 << 20,
           "limits.connection_publish_inflight_bytes": 80 << 20, "limits.connection_delivery_inflight_bytes": 32 << 20,
           "storage.max_segment_bytes": 100 << 20}
    refused = check_config(workspace, "".join("%s = %s\n" % each for each in low.items()))
    advice = dict(re.findall(r"([\w.]+) = (\d+)", refused.stderr))
    assert refused.returncode == 1 and len(advice) == 5, refused
    assert check_config(workspace, "".join("%s = %s\n" % each for each in (low | advice).items())).returncode == 0


@pytest.mark.parametrize("key", ["min_free_bytes", "disk_high_watermark_percent"])
def test_disk_pressure_names_its_key(workspace, key):
    settings = {"min_free_bytes": 2 * shutil.disk_usage(workspace.folder).total} if key == "min_free_bytes" else {
        "disk_high_watermark_percent": 1, "disk_low_watermark_percent": 0}
    broker = workspace.broker({"storage": settings}).wait_ready()
    assert b"disk pressure (storage.%s)" % key.encode() in broker.post("/pub?topic=t", b"x", want=429)[1]
    broker.wait_until("logs it", lambda: re.search("disk_pressure_on .*key=storage." + key, broker.output()))


def test_the_log_names_the_key_behind_each_refusal(workspace):
    broker = workspace.broker({
        "queue": {"max_message_bytes": 100, "max_topics": 1}, "security": {"admin_token_file": workspace.file("token", "x")},
        "limits": {"max_body_bytes": 150, "max_channel_consumers": 1}}).wait_ready()
    holder = workspace.enter_context(broker.connect())
    holder.subscribe("t", "c")

    def identify(**fields):
        return b"IDENTIFY\n" + sized(json.dumps(fields).encode())

    def keys():
        return re.findall(r"refused_by_setting key=(\S+)", broker.output())
    refusals = [
        (b"PUB t\n" + sized(bytes(101)), "queue.max_message_bytes"), (("POST", "/pub?topic=t", bytes(101)), "queue.max_message_bytes"),
        (b"MPUB t\n" + sized(batch([bytes(90)] * 2)), "limits.max_body_bytes"), (("POST", "/mpub?topic=t", b"x\n" * 90), "limits.max_body_bytes"),
        (b"PUB u\n" + sized(b"x"), "queue.max_topics"), (b"DPUB t 9999999\n" + sized(b"x"), "queue.max_defer_ms"),
        (b"SUB t c\n", "limits.max_channel_consumers"), (b"SUB t d\nRDY 9999\n", "limits.max_rdy_count"),
        (identify(heartbeat_interval=99999), "limits.max_heartbeat_interval_ms"), (identify(msg_timeout=9999999), "queue.max_message_timeout_ms"),
        (identify(output_buffer_size=999999), "limits.max_output_buffer_size"),
        (identify(output_buffer_timeout=1), "limits.min_output_buffer_timeout_ms"), (b"AUTH\n" + sized(b"x"), "security.auth_http_addresses"),
        (("POST", "/topic/delete?topic=t"), "security.admin_token_file"), (("GET", "/v1/ws/topics/t"), "websocket.enabled")]
    for count, (request, key) in enumerate(refusals):
        with broker.connect() as client:
            client.send(request) if isinstance(request, bytes) else broker.request(*request)
            broker.wait_until("names " + key, lambda count=count: len(keys()) > count)
        assert key in keys()[count].split(","), request


def test_the_proxy_takes_discovery_as_Brokers_do_and_names_its_flags(workspace):
    cluster = Cluster(workspace, brokers=1)
    discovery = cluster.add_discovery().wait_healthy()
    proxy = cluster.add_proxy("--max-body-bytes", "100")
    proxy.kill()
    proxy.argv[proxy.argv.index("--discovery-urls") + 1] = discovery.address
    proxy.start().wait_for_brokers(1)
    proxy.publish("t", ["x"])
    assert len(consume(cluster.brokers[0].tcp, "t", "c", 1)) == 1
    assert b"--max-body-bytes" in proxy.post("/pub?topic=t", bytes(101), want=413)[1]


def test_the_ledger_says_where_its_default_addresses_lead(workspace):
    def said(*flags):
        """The rate is refused, so nothing is dialled."""
        return subprocess.run([workspace.programs / "rustqueue-ledger", "--rate", "-1", *flags], capture_output=True, text=True, timeout=60).stderr
    assert re.search("neither --tcp nor --publish is set, .* for 24h", said())
    assert "Warning" not in said("--lookup", "127.0.0.1:1", "--publish", "127.0.0.1:1")
