"""Pastes the command blocks of the README and the HTTP reference into a shell, and checks the references against running
programs.

It needs rustqueued, rustqueue-discovery, rustqueue-proxy and rustqueue-console, already built, and curl, jq and openssl.
"""
import contextlib, json, re, shutil, subprocess
from pathlib import Path

import pytest

from tests.docs import sandbox
from tests.support import ROOT
from tests.support.ports import reachable
from tests.support.waiting import until
from tests.support.web import exchange

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)

TOKENS = {name: name + "-secret" for name in ("admin", "publish", "registry", "console")}
READY = {"scripts/run": "serving", "scripts/cluster": "stops everything"}


@pytest.fixture(scope="module")
def tree(shared):
    return sandbox.enter(shared)


@pytest.fixture(autouse=True)
def without_old_data(tree):
    """The journals of earlier tests would fill the small disk."""
    for marker in list(tree.rglob("FORMAT")):
        shutil.rmtree(marker.parent)


def request(port, method, path, headers=None):
    status, body, _ = exchange("127.0.0.1:%d" % port, method, path, headers=headers)
    return status, body.decode()


def has_development_disk_limits(port):
    disk = json.loads(request(port, "GET", "/v1/observe/head")[1])["disk"]
    assert (disk["high_watermark_percent"], disk["low_watermark_percent"], disk["pressure"]) == (100, 99, False), \
        "port %d: %s" % (port, disk)


def has_documented_metric_types(port):
    documented = dict(re.findall(r"^\| `(rustqueue_\w+)` \| (\w+) \|", (ROOT / "docs/reference/metrics.md").read_text(), re.M))
    exported = dict(re.findall(r"^# TYPE (\w+) (\w+)$", request(port, "GET", "/metrics")[1], re.M))
    wrong = {name: kind for name, kind in exported.items() if documented.get(name) != kind}
    assert exported and not wrong, "port %d exports metrics that the reference lacks or gives another type: %s" % (port, wrong)


def run_worker_of_the_readme(tree, *earlier):
    (tree / "worker.py").write_text(sandbox.listing("README.md", "python", "queue.worker"))
    command = re.search(r"`(PYTHONPATH=.*?)`", (ROOT / "README.md").read_text())[1]
    # Handlers run concurrently, so their lines may run together.
    with sandbox.terminal("env " + command, tree, "hello again") as worker:
        until("the worker has the earlier jobs", lambda: all(body in worker.shown() for body in earlier))


def is_private(data):
    """Other machines reach no port, and other users cannot read the messages."""
    listeners = [row.split() for name in ("tcp", "tcp6") for row in Path("/proc/net", name).read_text().splitlines()[1:]]
    assert {row[1].split(":")[0] for row in listeners if row[3] == "0A"} == {"0100007F"}
    assert data.stat().st_mode & 0o077 == 0


def test_quick_start(tree):
    with sandbox.terminal(sandbox.block("README.md", "scripts/run"), tree, READY["scripts/run"]):
        assert sandbox.screen(sandbox.block("README.md", "curl"), tree) == "OK\n"
        run_worker_of_the_readme(tree, "good morning")
        has_development_disk_limits(4151)
        is_private(tree / "data")


def test_cluster_of_the_readme(tree):
    with sandbox.terminal(sandbox.block("README.md", "scripts/cluster"), tree, READY["scripts/cluster"]):
        assert sandbox.screen(sandbox.block("README.md", "curl"), tree) == "OK\n"
        run_worker_of_the_readme(tree, "good morning")
        sandbox.paste("curl -d hello 'http://127.0.0.1:4151/pub?topic=nsq'", tree)
        assert sandbox.paste("examples/consume.py nsq readers --count 1 --lookup 127.0.0.1:4161", tree) == "hello\n"
        has_development_disk_limits(4261)
        for port in (4151, 4161, 4180):
            has_documented_metric_types(port)
        is_private(tree / "cluster/broker-1")


def test_doctor_in_the_readme(tree):
    """A worker leaves out one Broker. The finding is the README's, apart from the age and the line breaks."""
    def comparable(text):
        return " ".join(re.sub(r"\d+ s old", "", text).split())

    promised = re.search(r"^```text\n(warning: .*?)^```$", (ROOT / "README.md").read_text(), re.M | re.S)[1]
    worker = "rustqueuectl consume orders billing --brokers 127.0.0.1:4261,127.0.0.1:4271 -- true"
    doctor = "unset KUBECONFIG KUBERNETES_SERVICE_HOST; HOME=$PWD; rustqueuectl doctor --lookup 127.0.0.1:4161 --grace 1s --interval 1s || true"
    with sandbox.terminal("scripts/cluster", tree, READY["scripts/cluster"]):
        sandbox.paste("seq 40 | curl --data-binary @- 'http://127.0.0.1:4281/mpub?topic=orders'\n"
                      "rustqueuectl channel create orders billing --lookup 127.0.0.1:4161 --wait", tree)
        with subprocess.Popen(worker.split()) as process:
            try:
                until("doctor prints the README's finding", lambda: comparable(promised) in comparable(sandbox.screen(doctor, tree)))
            finally:
                process.kill()


def test_production_limits(tree):
    """The example as it is installed must protect the disk, and the variables that the manual gives must lift that."""
    broker = ("env RUSTQUEUE_DATA_PATH=example-data RUSTQUEUE_STORAGE_MAX_RESERVE_BYTES=2097152 "  # so the free space hardly moves
              "$PROGRAMS/rustqueued --config rustqueued.example.toml")
    with sandbox.terminal(broker, tree, "serving") as shell:
        # 72 MiB are less than 15 % of the disk, and more than the relaxed limits keep free. The next test removes the file.
        (tree / "example-data/filler").write_bytes(bytes(shutil.disk_usage(tree).free - (72 << 20)))
        until("the Broker is under disk pressure", lambda: "disk_pressure_on" in shell.shown())
        disk = json.loads(request(4151, "GET", "/v1/observe/head")[1])["disk"]
        assert (disk["high_watermark_percent"], disk["low_watermark_percent"], disk["min_free_bytes"]) == (
            85, 75, min(disk["total_bytes"] // 10, 10 << 30)), disk
    with sandbox.terminal(broker, tree, "serving", **sandbox.relaxed_disk_limits()):
        has_development_disk_limits(4151)
        assert sandbox.paste("curl -d hello 'http://127.0.0.1:4151/pub?topic=greetings'", tree) == "OK", "the publish failed"


def test_http_reference(tree):
    """Against a Broker with all four tokens: every block works, and each route accepts exactly the tokens in its row."""
    config = "[storage]\ndata_path = 'api-data'\nmin_free_bytes = 0\n[metrics]\ndetailed_queue_metrics = true\n"
    config += "[websocket]\nenabled = true\n[security]\nconsole_management_enabled = true\n"
    config += "console_dead_letters = true\n"
    for name, token in TOKENS.items():
        (tree / (name + ".token")).write_text(token + "\n")
        config += "%s_token_file = '%s.token'\n" % (name, name)
    (tree / "api.toml").write_text(config)
    variables = {name.upper() + "_TOKEN": token for name, token in TOKENS.items()}
    pages = ("docs/reference/http-api.md", "docs/contributing/internal-api.md")
    with sandbox.terminal("$PROGRAMS/rustqueued --config api.toml", tree, "serving"):
        # The last block synchronises the fences, which the others need.
        *others, managed = (block for page in pages for block in sandbox.blocks(page))
        for block in (managed, *others):
            sandbox.screen(block, tree, **variables)
        prices = json.loads(request(4151, "GET", "/v1/stats?topic=prices")[1])["topics"][0]
        assert (prices["delivery_mode"], prices["message_ttl_seconds"], len(prices["channels"])) == ("TTL_DISCARD", 30, 1), prices
        has_documented_metric_types(4151)
        rows = re.findall(r"^\| `([A-Z]+) (/[^`]*)` \| ([a-z ]+) \|", "".join((ROOT / page).read_text() for page in pages), re.M)
        assert len(rows) > 30, "only %d routes were found" % len(rows)
        for method, path, documented in rows:
            for header, prefix in (("Authorization", "Bearer "), ("X-RustQueue-Token", "")):
                statuses = {name: request(4151, method, re.sub(r"\{\w+\}", "x", path), {header: prefix + TOKENS.get(name, "wrong")})[0]
                            for name in (*TOKENS, "none")}
                accepted = {name for name, status in statuses.items() if status != 401}
                wanted = set(statuses) if documented == "none" else set(documented.split(" or "))
                assert accepted == wanted and 405 not in statuses.values(), "%s %s with %s: %s" % (method, path, header, statuses)


def test_the_listed_commands_are_those_of_the_help(tree):
    listed = sandbox.listing("docs/operations/rustqueuectl.md", "text", "doctor")
    assert f"\n\n{listed}\nExamples:" in sandbox.paste("rustqueuectl --help", tree)


def test_example_consumer_over_tls(tree):
    """The example consumer gets a message over TLS and none without."""
    (tree / "tls.toml").write_text("[storage]\ndata_path = 'tls-data'\nmin_free_bytes = 0\n[security.tls]\nrequired = true\n"
                                   "certificate_file = 'certs/node-1.pem'\nprivate_key_file = 'certs/node-1.key'\n")
    sandbox.paste("scripts/dev-certs certs", tree)
    with sandbox.terminal("rustqueued --config tls.toml", tree, "serving"):
        sandbox.paste("curl -d hello 'http://127.0.0.1:4151/pub?topic=tls-test'", tree)
        assert sandbox.paste("examples/consume.py tls-test check --count 1 --tls-ca certs/ca.pem", tree) == "hello\n"
        assert "TLS required" in sandbox.paste("! examples/consume.py tls-test check 2>&1", tree), \
            "a clear-text consumer was not refused"


def test_recipe_with_users(tree):
    """The security page's first recipe works as written, and doctor finds nothing open."""
    sandbox.screen(sandbox.block("docs/operations/security.md", "new-user shop") + sandbox.block("docs/operations/security.md", "certificate()"), tree)
    folder = tree / "credentials"
    (folder / "broker.toml").write_text(sandbox.listing("docs/operations/security.md", "toml", "users_file"))
    servers = sandbox.block("docs/operations/security.md", "--config broker.toml")
    with contextlib.ExitStack() as running:
        for line, ready in zip(re.split(r"(?<!\\)\n", servers.strip()), ("serving", "ready", "brokers"), strict=True):
            running.enter_context(sandbox.terminal(line, folder, ready, **sandbox.relaxed_disk_limits()))
        assert "alice" in sandbox.screen(sandbox.block("docs/operations/security.md", "shop.token"), folder)
        said = sandbox.paste("rustqueuectl doctor --brokers 127.0.0.1:4261 --interval 1s 2>&1", folder)
        assert "security" not in said and "note: these stay in clear text" in said


def test_cluster_on_one_machine(tree):
    first = sandbox.listing("docs/operations/servers.md", "toml", "[node]")
    (tree / "broker-1.toml").write_text(first)
    (tree / "broker-2.toml").write_text(first.replace("id = 1", "id = 2").replace(":426", ":427").replace("broker-1", "broker-2"))
    block = sandbox.block("docs/operations/servers.md", "broker-2.toml")
    with contextlib.ExitStack() as running:
        for line, ready in zip(block.splitlines(), ("serving", "serving", "ready", "brokers"), strict=True):
            running.enter_context(sandbox.terminal(line, tree, ready, **sandbox.relaxed_disk_limits()))
        assert sandbox.paste("curl -d hello 'http://127.0.0.1:4151/pub?topic=greetings'", tree) == "OK"
        assert "hello" in sandbox.paste("examples/consume.py greetings readers --count 1 --lookup 127.0.0.1:4161", tree)


def test_cluster_under_systemd(tree):
    """The cluster page's unit starts discovery, the proxy and the Console with its environment file, and they find the Broker."""
    page = re.sub(r"10\.0\.0\.1:4151[\d.:,]*", "127.0.0.1:4261", (ROOT / "docs/operations/servers.md").read_text())
    page = re.sub(r"10\.0\.1\.\d", "127.0.0.1", page)
    [variables] = re.findall(r"^```ini\n(.*?)^```$", page, re.M | re.S)
    unit = (ROOT / "docs/operations" / "rustqueue@.service").read_text()
    command = re.search(r"^ExecStart=/usr/bin/(.*)", unit, re.M)[1]
    follow = re.findall(r"^discovery_urls = .*", page, re.M)[-1]
    (tree / "member.toml").write_text("[node]\n%s\n[network]\ntcp_address = ':4260'\nhttp_address = ':4261'\n"
                                      "[storage]\ndata_path = 'member-data'\nmin_free_bytes = 0\n" % follow)
    with contextlib.ExitStack() as running:
        running.enter_context(sandbox.terminal("$PROGRAMS/rustqueued --config member.toml", tree, "serving"))
        for name, ready in (("discovery", "ready"), ("proxy", "brokers"), ("console", "serving")):
            assert "`rustqueue@%s`" % name in page, "the page does not start %s" % name
            line = "env %s $PROGRAMS/%s" % (" ".join(variables.split()), command.replace("%i", name))
            running.enter_context(sandbox.terminal(line, tree, ready))
        assert sandbox.paste("curl -d hello 'http://127.0.0.1:4151/pub?topic=greetings'", tree) == "OK", \
            "the proxy took no publish"
        assert "4261" in sandbox.paste("curl --retry 5 http://127.0.0.1:4180/api/v1/snapshot", tree), \
            "the Console lacks the Broker"
        assert [port for port in (4150, 4151, 4161, 4180) if reachable(port, "127.0.0.2")] == [4161], "beyond 127.0.0.1"
