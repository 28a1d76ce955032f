"""Pastes the command blocks of the README and the HTTP reference into a shell, and checks the references against running
programs.

It needs rustqueued, rustqueue-discovery, rustqueue-proxy and rustqueue-console, already built, and curl, jq and openssl. Three
blocks cannot run here and are only checked for what they name: the tests themselves, the Helm install and the change of an image.
"""
import contextlib, json, re, shutil, subprocess

import pytest

from tests.docs import sandbox
from tests.support import ROOT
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


def names_what_exists(block):
    """Its syntax, the files of this tree that it uses, its chart values and its image tags."""
    subprocess.run(["bash", "-n", "-c", block], check=True)
    for path in re.findall(r"(?<!\S)(?:scripts|k8s|helm)/[\w./-]+", block):
        assert (ROOT / path).exists(), "%s does not exist" % path
    for value in re.findall(r"--set ([\w.]+)=", block):
        schema = json.loads((ROOT / "helm/rustqueue/values.schema.json").read_text())
        for part in value.split("."):
            assert part in schema.get("properties", {}), "the chart has no value %s" % value
            schema = schema["properties"][part]
    version = (ROOT / "version.txt").read_text().strip()
    assert set(re.findall(r":(\d+\.\d+\.\d+)\b", block)) <= {version}, "an image tag is not %s" % version


def test_readme(tree):
    """A block that starts servers keeps running until the next such block. Others must print what their `# prints` comments
    say."""
    seen = []
    with contextlib.ExitStack() as running:
        for block in sandbox.blocks("README.md"):
            command = block.strip()
            if command in READY:
                running.close()
                running.enter_context(sandbox.terminal(command, tree, READY[command]))
                seen.append(command)
            elif "scripts/test" in block or "helm install" in block or "rustqueue-nsqd" in block:  # migration_test.py runs the last.
                names_what_exists(block)
            else:
                promised, printed = re.findall(r"# prints (.*)", block), sandbox.screen(block, tree).splitlines()
                assert printed == promised, "%sprinted %s" % (block, printed)
                seen.append(promised[-1])
                cluster = seen[-2] == "scripts/cluster"
                has_development_disk_limits(4261 if cluster else 4151)
                for port in (4151, 4161, 4180) if cluster else ():
                    has_documented_metric_types(port)
    assert seen == ["scripts/run", "hello", "scripts/cluster", "hello"], \
        "the README no longer reads a message back in both setups: %s" % seen


def test_doctor_in_the_readme(tree):
    """A worker leaves out one Broker. The finding is the README's, apart from the age and the line breaks."""
    def comparable(text):
        return " ".join(re.sub(r"\d+ s old", "", text).split())

    promised = re.search(r"^```text\n(warning: .*?)^```$", (ROOT / "README.md").read_text(), re.M | re.S)[1]
    worker = "rustqueuectl consume orders billing --brokers 127.0.0.1:4261,127.0.0.1:4271 -- true"
    doctor = "rustqueuectl doctor --lookup 127.0.0.1:4161 --grace 1s --interval 1s -o table || true"
    with sandbox.terminal("scripts/cluster", tree, READY["scripts/cluster"]):
        sandbox.paste("seq 40 | curl --data-binary @- 'http://127.0.0.1:4281/mpub?topic=orders'\n"
                      "rustqueuectl channel create orders billing --lookup 127.0.0.1:4161 --wait", tree)
        with subprocess.Popen(worker.split()) as process:
            try:
                until("doctor prints the README's finding", lambda: comparable(promised) in comparable(sandbox.paste(doctor, tree)))
            finally:
                process.kill()


def test_image_change():
    names_what_exists(next(block for block in sandbox.blocks("docs/from-nsqd.md") if "skopeo" in block))


def test_production_limits(tree):
    """The example as it is installed must protect the disk, and the variables that the manual gives must lift that."""
    broker = "env RUSTQUEUE_DATA_PATH=example-data %s $PROGRAMS/rustqueued --config rustqueued.example.toml"
    with sandbox.terminal(broker % "", tree, "disk_pressure_on"):
        disk = json.loads(request(4151, "GET", "/v1/observe/head")[1])["disk"]
        assert (disk["high_watermark_percent"], disk["low_watermark_percent"], disk["min_free_bytes"]) == (85, 75, 10 << 30), disk
    variables = " ".join(re.findall(r"RUSTQUEUE_(?:DISK|MIN_FREE)_\w+=\d+", (ROOT / "docs/reference/configuration.md").read_text()))
    with sandbox.terminal(broker % variables, tree, "serving"):
        has_development_disk_limits(4151)
        assert sandbox.paste("curl -d hello 'http://127.0.0.1:4151/pub?topic=greetings'", tree) == "OK", "the publish failed"


def test_http_reference(tree):
    """Against a Broker with all four tokens: every block works, and each route accepts exactly the tokens in its row."""
    config = "[storage]\ndata_path = 'api-data'\nmin_free_bytes = 0\n[metrics]\ndetailed_queue_metrics = true\n"
    config += "[websocket]\nenabled = true\n[security]\nconsole_management_enabled = true\n"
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
            sandbox.paste(block, tree, **variables)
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
    users, certificates, _, _, _, servers, trial, *_ = sandbox.blocks("docs/security.md")
    sandbox.paste(users + certificates, tree)
    folder = tree / "credentials"
    config = re.search(r"^```toml\n(.*?)^```", (ROOT / "docs/security.md").read_text(), re.M | re.S)[1]
    (folder / "broker.toml").write_text(config + "[storage]\nmin_free_bytes = 0\n")
    with contextlib.ExitStack() as running:
        for line, ready in zip(servers.replace("\\\n", "").splitlines(), ("serving", "ready", "brokers"), strict=True):
            running.enter_context(sandbox.terminal(line, folder, ready))
        assert sandbox.paste(trial, folder).startswith("OK\nhello\nUSER")
        assert "security" not in sandbox.paste("rustqueuectl doctor --brokers 127.0.0.1:4261 --interval 1s 2>&1", folder)


def test_secured_without_kubernetes(tree):
    """With the keys of the security page, a worker with a certificate gets a message, and doctor finds nothing open."""
    keys = re.search(r"^\[security\]\nadmin.*?(?=^```)", (ROOT / "docs/security.md").read_text(), re.M | re.S)[0]
    (tree / "secured.toml").write_text("[storage]\ndata_path = 'secured-data'\nmin_free_bytes = 0\n" + keys.replace("/etc/rustqueue/", "keys/"))
    sandbox.paste("scripts/dev-certs keys", tree)
    for name, token in TOKENS.items():
        (tree / "keys" / (name + ".token")).write_text(token)
    files = {"TOKEN_FILE": "admin.token", "PUBLISH_TOKEN_FILE": "publish.token", "CONSOLE_TOKEN_FILE": "console.token",
             "TLS_CA": "ca.pem", "TLS_CERT": "node-1.pem", "TLS_KEY": "node-1.key"}
    variables = {"RUSTQUEUE_LOOKUP": "127.0.0.1:4161", **{"RUSTQUEUE_" + name: "keys/" + file for name, file in files.items()}}
    discovery = "rustqueue-discovery --brokers 127.0.0.1:4151 --registry-token-file keys/registry.token"
    with sandbox.terminal("rustqueued --config secured.toml", tree, "serving"), sandbox.terminal(discovery, tree, " ready"):
        sandbox.paste("rustqueuectl pub orders hello", tree, **variables)
        assert sandbox.paste("rustqueuectl consume orders billing --count 1 -- cat", tree, **variables) == "hello"
        assert "security" not in sandbox.paste("rustqueuectl doctor --interval 1s 2>&1", tree, **variables)


def test_cluster_on_one_machine(tree):
    first = re.search(r"^\[node\]\n.*?(?=^```)", (ROOT / "docs/operations/cluster.md").read_text(), re.M | re.S)[0] + "min_free_bytes = 0\n"
    (tree / "broker-1.toml").write_text(first)
    (tree / "broker-2.toml").write_text(first.replace("id = 1", "id = 2").replace(":426", ":427").replace("broker-1", "broker-2"))
    block = next(block for block in sandbox.blocks("docs/operations/cluster.md") if "broker-2.toml" in block)
    with contextlib.ExitStack() as running:
        for line, ready in zip(block.splitlines(), ("serving", "serving", "ready", "brokers"), strict=True):
            running.enter_context(sandbox.terminal("$PROGRAMS/" + line, tree, ready))
        assert sandbox.paste("curl -d hello 'http://127.0.0.1:4151/pub?topic=greetings'", tree) == "OK"
        assert "hello" in sandbox.paste("examples/consume.py greetings readers --count 1 --lookup 127.0.0.1:4161", tree)


def test_cluster_under_systemd(tree):
    """The cluster page's unit starts discovery, the proxy and the Console with its environment file, and they find the Broker."""
    page = re.sub(r"10\.0\.0\.1:4151[\d.:,]*", "127.0.0.1:4261", (ROOT / "docs/operations/cluster.md").read_text())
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
