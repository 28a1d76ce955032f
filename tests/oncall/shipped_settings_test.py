"""Settings are checked strictly, but whatever we ship or document still loads, and so do the variables that others set."""
import re, subprocess, tomllib
from collections.abc import Mapping
from pathlib import Path

import pytest

from tests.oncall.authority import Authority
from tests.support import ROOT
from tests.support.workspace import Workspace

PAGES = [ROOT / "README.md", *sorted(ROOT.glob("docs/**/*.md")), *sorted(ROOT.glob("examples/*/README.md"))]
LISTINGS = re.compile(r"^```toml\n(.*?)^```$|^cat >\S+\.toml <<'END'\n(.*?)^END$", re.M | re.S)

# The keys and variables of the product statement.
STATEMENT_FILE = """
[websocket]
enabled = false
max_connections = 1024
max_connections_per_topic = 256
frame_inflight_bytes = 134217728
allowed_origins = []
[limits]
node_delivery_inflight_messages = 262144
[metrics]
detailed_queue_metrics = true
max_detailed_series = 1000
[queue]
publish_ack_mode = "write_ack"
relaxed_sync_messages = 2500
relaxed_sync_bytes = 8388608
relaxed_sync_interval_ms = 10
"""
STATEMENT_VARIABLES = {"RUSTQUEUE_" + name: value for name, value in {
    "WEBSOCKET_ENABLED": "true", "WEBSOCKET_MAX_CONNECTIONS": "1024", "WEBSOCKET_MAX_CONNECTIONS_PER_TOPIC": "256",
    "WEBSOCKET_FRAME_INFLIGHT_BYTES": "134217728", "WEBSOCKET_ALLOWED_ORIGINS": "https://a.example,https://b.example",
    "NODE_DELIVERY_INFLIGHT_MESSAGES": "262144", "ENDPOINT_SLICE_TIMEOUT_MS": "1500", "PROXY_MAX_CONNECTIONS": "10000",
    "PROXY_MAX_MESSAGE_BYTES": "1048576", "PROXY_MAX_BODY_BYTES": "67108864", "PROXY_MAX_INFLIGHT_BYTES": "536870912",
    "PROXY_TCP_COMMAND_TIMEOUT_MS": "30000", "PROXY_TCP_MAX_CONNECTION_AGE_SECONDS": "0"}.items()}

# Each program reads its environment, and then ends with these words before it opens a socket.
PROGRAMS = {
    "rustqueued": (["--check-config"], "configuration is valid"),
    "rustqueue-proxy": (["--max-body-bytes", "0"], "--max-body-bytes must be"),
    "rustqueue-discovery": (["--brokers", ","], "contains no Broker address"),
    "rustqueue-console": (["--brokers", ","], "contains no Broker address"),
    "rustqueue-operator": (["crd"], "CustomResourceDefinition"),
    "rustqueuectl": (["topics", "--brokers", "a", "--name", "b"], "cannot be combined"),
}


def run(workspace: Workspace, program: str, flags: list[str], variables: Mapping[str, str]) -> str:
    done = subprocess.run([workspace.programs / program, *flags], env=variables, cwd=workspace.folder, timeout=60,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return done.stdout


def shipped_files() -> dict[str, str]:
    files = {str(path.relative_to(ROOT)): path.read_text() for path in [ROOT / "rustqueued.example.toml", *ROOT.glob("examples/*/topics.toml")]}
    for page in PAGES:
        for number, (listing, pasted) in enumerate(LISTINGS.findall(page.read_text())):
            files[f"{page.relative_to(ROOT)} {number}"] = listing or pasted
    return files | {"the statement": STATEMENT_FILE}


def test_every_file_of_the_manual_and_the_examples_loads(workspace: Workspace) -> None:
    ca = Authority(workspace)
    certificate, key = ca.issue("node")
    users = run(workspace, "rustqueuectl", ["new-user", "shop", "--publish", "orders", "--subscribe", "orders/*", "--admin"], {})
    stand_ins = {"certificate_file": certificate, "private_key_file": key, "client_ca_file": ca.file,
                 "topics_file": workspace.file("none.toml", "topics = []"),
                 "users_file": workspace.file("users.toml", users[users.index("[[users]]"):])}
    token = workspace.file("token", "secret")
    files = shipped_files()
    assert len(files) >= 18
    for name, text in files.items():
        keys = tomllib.loads(text)
        if "topics" in keys or "users" in keys:
            config = f'{"queue.topics_file" if "topics" in keys else "security.users_file"} = "{workspace.file("named.toml", text)}"'
        else:
            config = re.sub(r"(?m)^(\w+_file) = .*", lambda line: f'{line[1]} = "{stand_ins.get(line[1], token)}"', text)
            config = "[node]\n" * config.startswith("discovery_urls") + config
        said = run(workspace, "rustqueued", ["--check-config", "--strict", "--config", workspace.file("c.toml", config)], {})
        assert said == "configuration is valid\n", name


def test_the_topics_of_the_charts_values_load(workspace: Workspace) -> None:
    entries = re.findall(r"(?m)^  #   - (\{name: .*\})$", (ROOT / "helm/rustqueue/values.yaml").read_text())
    assert len(entries) >= 5

    def as_toml(token: re.Match[str]) -> str:
        if token[1]:
            return re.sub("[A-Z]", lambda capital: "_" + capital[0].lower(), token[1]) + " = "
        return token[0] if token[0].isdigit() or token[0].startswith('"') else f'"{token[0]}"'
    tables = [re.sub(r'(\w+): |"[^"]*"|[\w/]+', as_toml, entry) for entry in entries]
    topics = workspace.file("topics.toml", f"topics = [{", ".join(tables)}]")
    assert run(workspace, "rustqueued", ["--check-config", "--strict"], {"RUSTQUEUE_TOPICS_FILE": topics}).endswith("is valid\n")


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_program_starts_among_the_Services_of_a_namespace(workspace: Workspace, program: str) -> None:
    links = {"SERVICE_HOST": "10.96.0.7", "SERVICE_PORT": "4150", "SERVICE_PORT_HTTP": "4151", "PORT": "tcp://10.96.0.7:4150",
             "PORT_4150_TCP": "tcp://10.96.0.7:4150", "PORT_4150_TCP_PROTO": "tcp", "PORT_4150_TCP_PORT": "4150",
             "PORT_4150_TCP_ADDR": "10.96.0.7"}
    services = ["", "PROXY_", "DISCOVERY_", "CONSOLE_", "OPERATOR_METRICS_", "KODO_PUBLISH_", "EXTERNAL_0_", "AUTH_", "PROXY_TLS_"]
    variables = {f"RUSTQUEUE_{service}{link}": value for service in services for link, value in links.items()}
    flags, words = PROGRAMS[program]
    said = run(workspace, program, flags, variables | {"POD_NAME": "rustqueue-0"})
    assert words in said and "RUSTQUEUE_PORT" not in said and "SERVICE_HOST" not in said, said


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_program_starts_with_the_variables_of_the_statement(workspace: Workspace, program: str) -> None:
    flags, words = PROGRAMS[program]
    assert words in run(workspace, program, flags, STATEMENT_VARIABLES)


def names_in(*patterns: str) -> set[str]:
    paths: list[Path] = [path for pattern in patterns for path in ROOT.glob(pattern) if path.is_file()]
    return {name for path in paths for name in re.findall(r"\bRUSTQUEUE_[A-Z_]*[A-Z]\b", path.read_text())}


@pytest.mark.parametrize("program", PROGRAMS)
def test_no_program_refuses_a_variable_that_another_reads_or_the_manual_names(workspace: Workspace, program: str) -> None:
    names = names_in("services/*/*.cc", "core/ctl/**/*.cc", "core/operator/**/*.[ch]*", "core/config/*.[ch]*", "compose.yaml",
                     "helm/rustqueue/templates/*", "scripts/*", "docs/**/*.md", "examples/*/*.*", "clients/*/README.md",
                     "clients/python/rustqueue/*.py", "clients/go/*.go", "clients/typescript/src/*")
    names -= {"RUSTQUEUE_ADMIN_TOKEN_FILE"}  # The manual's example of a near miss.
    assert {"RUSTQUEUE_LOOKUP", "RUSTQUEUE_URL", "RUSTQUEUE_OPERATOR_ADOPT_LEVEL"} <= names
    flags, _ = PROGRAMS[program]
    refused = [name for name in sorted(names) if f"unknown variable {name};" in run(workspace, program, flags, {name: "1"})]
    assert refused == []


@pytest.mark.parametrize("program", [name for name in PROGRAMS if name.startswith("rustqueue-")])
def test_the_table_of_variables_has_those_of_each_servers_flags(program: str) -> None:
    """The operator judges the extra variables of a Pod by that table."""
    table = (ROOT / "core/base/known_variables.cc").read_text()
    [row] = re.findall(r'(?s)\{"%s",\s+"\w+",(.*?)\}' % program, table)
    listed = {"RUSTQUEUE_" + name for name in re.findall(r"\w+", row)}
    assert listed == names_in(f"services/{program}/command_line.cc") | {"RUSTQUEUE_LISTEN_EVERYWHERE"}
