"""Where each program listens if nobody has told it. The file has a network of its own, so every listener in it is theirs."""
import ipaddress, json, struct
from pathlib import Path

import pytest

from tests.support import ROOT
from tests.support.namespaces import loopback_up
from tests.support.program import Program

pytestmark = pytest.mark.namespaces("--net")

EVERYWHERE = "RUSTQUEUE_LISTEN_EVERYWHERE"
NOBODY = "127.0.0.1:9"
KODO = ["--kodo-compatibility-enabled", "--kodo-gateway-ordinal", "0", "--max-message-bytes", "100MiB", "--max-body-bytes", "128MiB"]
KUBECONFIG = {"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
              "clusters": [{"name": "c", "cluster": {"server": "http://" + NOBODY}}], "users": [{"name": "c", "user": {}}]}
# The command line, the ports, and the setting that the log must name.
SERVERS = {
    "broker": (["rustqueued"], {4150, 4151}, "network.tcp_address"),
    "example": (["rustqueued", "--config", ROOT / "rustqueued.example.toml"], {4150, 4151}, "network.tcp_address"),
    "proxy": (["rustqueue-proxy", "--discovery-urls", NOBODY], {4150, 4151}, "--tcp-address :4150 and --http-address :4151"),
    "gateway": (["rustqueue-proxy", "--discovery-urls", NOBODY, *KODO], {4150, 4151, 4154, 4155, 4160}, "--http-address :4151"),
    "discovery": (["rustqueue-discovery", "--brokers", NOBODY], {4161}, "--address :4161"),
    "console": (["rustqueue-console", "--brokers", NOBODY], {4180}, "--address :4180"),
    "operator": (["rustqueue-operator", "--kubeconfig", "kubeconfig"], {8080}, "--address :8080"),
}


def listeners():
    """Port -> address. The kernel prints an address as words of the machine's byte order."""
    def address(text):
        return ipaddress.ip_address(b"".join(struct.pack("=I", int(text[at:at + 8], 16)) for at in range(0, len(text), 8)))
    rows = [line.split() for table in Path("/proc/self/net").glob("tcp*") for line in table.read_text().splitlines()[1:]]
    return {int(row[1][-4:], 16): address(row[1][:-5]) for row in rows if row[3] == "0A"}


def launch(workspace, name, *flags, **variables):
    loopback_up()
    workspace.file("kubeconfig", json.dumps(KUBECONFIG))
    program, *words = SERVERS[name][0]
    return workspace.enter_context(Program(workspace.folder, name, [workspace.programs / program, *words, *flags],
                                           env={"RUSTQUEUE_DATA_PATH": "data", **variables}))


def start(workspace, name, *flags, **variables):
    server = launch(workspace, name, *flags, **variables)
    return server.wait_until("serves", lambda: set(listeners()) == SERVERS[name][1] and "serving" in server.output())


def notes(server):
    return [line for line in server.output().splitlines() if "listens_on_loopback" in line]


@pytest.mark.parametrize("name", SERVERS)
def test_only_this_machine_can_connect_and_the_log_says_how_to_admit_others(workspace, name):
    [note] = notes(start(workspace, name))
    assert set(map(str, listeners().values())) == {"127.0.0.1"}
    assert "info" in note.lower() and SERVERS[name][2] in note


@pytest.mark.parametrize("name", SERVERS)
def test_the_variable_of_the_images_opens_every_port(workspace, name):
    server = start(workspace, name, **{EVERYWHERE: "true"})
    assert all(address.is_unspecified for address in listeners().values())
    assert notes(server) == [] and EVERYWHERE not in server.output()


@pytest.mark.parametrize("name", SERVERS)
def test_a_misspelt_value_stops_the_start(workspace, name):
    server = launch(workspace, name, **{EVERYWHERE: "yes"})
    assert server.wait() != 0 and EVERYWHERE + ": must be true or false" in server.output()


def test_an_address_that_somebody_has_set_stays(workspace):
    start(workspace, "proxy", RUSTQUEUE_PROXY_HTTP_ADDRESS="127.0.0.1:4151", **{EVERYWHERE: "true"})
    assert listeners()[4150].is_unspecified and listeners()[4151].is_loopback


def test_the_log_names_only_the_addresses_that_nobody_has_set(workspace):
    [note] = notes(start(workspace, "proxy", "--http-address", ":4151"))
    assert listeners()[4150].is_loopback and listeners()[4151].is_unspecified
    assert "--tcp-address" in note and "--http-address" not in note
