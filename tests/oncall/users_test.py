"""What an administrator does with users and certificates, on real Brokers."""
import json, ssl, subprocess

import pytest

from tests.oncall.authority import Authority
from tests.support.cluster import Cluster
from tests.support.waiting import until


def run(workspace, program, *words, status=0):
    done = subprocess.run([workspace.programs / program, *words], cwd=workspace.folder, capture_output=True, text=True, check=False)
    assert done.returncode == status, done.stderr
    return done


def test_new_user_replaces_no_file_and_leaves_none_after_an_error(workspace):
    workspace.file("taken.secret", "kept")
    for status, *words in ((1, "taken", "--publish", "t"), (1, "idle"), (2, "../up", "--admin"), (2, "a", "--subscribe", "orders"),
                           (2, "", "--admin"), (2, "a", "--publish", "")):
        assert run(workspace, "rustqueuectl", "new-user", *words, status=status).stdout == ""
    assert {path.name: path.read_text() for path in workspace.folder.iterdir()} == {"taken.secret": "kept"}


def test_pub_falls_back_to_the_token_file(workspace):
    entries = [run(workspace, "rustqueuectl", "new-user", name, "--publish", name).stdout for name in ("shop", "mail")]
    cluster = Cluster(workspace, {"security": {"users_file": workspace.file("users.toml", "".join(entries))}}, 1)
    shop, mail = (str(workspace.folder / name) for name in ("shop.token", "mail.token"))
    assert b"--token-file" in cluster.ctl("pub", "shop", "refused", status=1).stderr
    cluster.ctl("pub", "shop", "one", "--token-file", shop)
    cluster.ctl("pub", "mail", "refused", "--token-file", shop, status=1)
    cluster.ctl("pub", "mail", "one", "--token-file", shop, "--publish-token-file", mail)
    assert {name: topic["published_count"] for name, topic in cluster.brokers[0].stats().items()} == {"shop": 1, "mail": 1}


def test_a_rotation_shows_which_secret_is_in_use(workspace):
    entry = run(workspace, "rustqueuectl", "new-user", "--publish", "t,logs.*", "app", "--admin").stdout
    added = run(workspace, "rustqueuectl", "new-secret", "second").stdout.strip()
    assert {path.stat().st_mode & 0o777 for path in workspace.folder.iterdir()} == {0o600}
    users = workspace.file("users.toml", entry.replace("secrets = [", f'secrets = ["{added}", '))
    cluster = Cluster(workspace, {"security": {"users_file": users}}, 2)
    for broker in cluster.brokers:
        client = workspace.enter_context(broker.connect())
        client.body("AUTH", (workspace.folder / "second").read_bytes())
        assert json.loads(client.frame()[1])["permission_count"] == 2
    command = ("users", "-o", "json", "--token-file", str(workspace.folder / "app.token"))
    secrets = [each for each in json.loads(cluster.ctl(*command).stdout)["credentials"] if each["kind"] == "secret"]
    assert {added.startswith(each["hash_prefix"]): (each["brokers"], each["connections"], bool(each["last_used_at_ms"]))
            for each in secrets} == {True: (2, 2, True), False: (2, 0, False)}
    broker.kill()
    assert json.loads(cluster.ctl(*command, status=1).stdout)["missing_brokers"] == [broker.address]
    run(workspace, "rustqueued", "--check-config", "--config", broker.config_file)
    workspace.file("users.toml", entry + entry)
    assert "the same name" in run(workspace, "rustqueued", "--check-config", "--config", broker.config_file, status=1).stderr


def test_doctor_names_a_certificate_that_nobody_trusts_and_that_expires_soon(workspace):
    certificate, key = Authority(workspace).issue("localhost", days_left=2)
    cluster = Cluster(workspace, {"security.tls": {"certificate_file": certificate, "private_key_file": key}}, 1)
    [broker] = cluster.brokers
    done = cluster.ctl("doctor", "--interval", "1s")
    assert b"the certificate expires at" in done.stdout + done.stderr
    for _ in range(3):
        with broker.connect() as client, pytest.raises(ssl.SSLError):
            client.body("IDENTIFY", b'{"feature_negotiation": true, "tls_v1": true}')
            client.frame()
            ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_socket(client.socket, server_hostname="localhost")
    until("the failures are logged", lambda: broker.output().count("does not trust the CA") == 3)
    assert broker.metric("rustqueue_tls_handshake_failures_total") == 3
    assert b"does not trust the CA" in cluster.ctl("doctor", "--interval", "1s", status=1).stdout


def test_neither_a_burst_nor_the_log_level_hides_a_change(broker):
    for _ in range(60):
        broker.post("/topic/create?topic=t")
    broker.request("PUT", "/config/log_level", b"fatal")
    until("the change of the level is logged", lambda: "/config/log_level" in broker.output())
    assert broker.output().count("admin_change") == 61
