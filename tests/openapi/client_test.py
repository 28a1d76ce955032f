"""A client that openapi-python-client generates from the description, with the command of the HTTP reference."""
import base64, io, os, pathlib, re, subprocess, sys

from tests.support import ROOT
from tests.support.cluster import Cluster

BODY = "订单 7\n".encode() + bytes(range(256))


def generate(folder):
    [command] = re.findall(r"`(openapi-python-client generate [^`]*)`", (ROOT / "docs/reference/http-api.md").read_text())
    (folder / "docs").symlink_to(ROOT / "docs")
    path = "%s:%s" % (pathlib.Path(sys.executable).parent, os.environ["PATH"])
    done = subprocess.run([*command.split(), "--fail-on-warning"], cwd=folder, env=dict(os.environ, PATH=path), capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return folder / "rust-queue-client"


def test_it_publishes_reads_statistics_and_finds_its_message(workspace, monkeypatch):
    monkeypatch.syspath_prepend(generate(workspace.folder))
    from rust_queue_client import AuthenticatedClient, models, types
    from rust_queue_client.api.messages import find_message, peek_messages
    from rust_queue_client.api.publishing import publish
    from rust_queue_client.api.statistics import get_nsq_statistics, get_statistics

    cluster = Cluster(workspace, brokers=2, admin_token="the-admin").complete()
    cluster.create("orders", "billing")
    proxy, *brokers = (workspace.enter_context(AuthenticatedClient("http://" + server.address, "the-admin", headers={"Accept": "application/json"},
                                                                   httpx_args={"trust_env": False}))
                       for server in (cluster.proxy, *cluster.brokers))

    published = publish.sync_detailed(client=proxy, topic="orders", body=types.File(io.BytesIO(BODY)))
    assert (published.status_code, published.parsed) == (200, "OK")
    message_id = published.headers["X-RustQueue-Message-Id"]

    depths = [get_statistics.sync(client=each, topic="orders").topics[0].channels[0].depth for each in brokers]
    assert sorted(depths) == [0, 1]
    owner = brokers[depths.index(1)]
    [channel] = get_nsq_statistics.sync(client=owner, format_=models.GetNsqStatisticsFormat.JSON).topics[0].channels
    assert (channel.channel_name, channel.depth, channel.outcomes.finished) == ("billing", 1, 0)

    found = find_message.sync(client=owner, topic="orders", id=message_id)
    assert (found.status, [(fate.channel, fate.state) for fate in found.channels]) == ("stored", [("billing", "waiting")])
    [message] = peek_messages.sync(client=owner, topic="orders", scope=models.PeekMessagesScope.LOG, id=message_id).messages
    assert base64.b64decode(message.body_base64) == BODY

    assert peek_messages.sync(client=owner, topic="typo").message == "TOPIC_NOT_FOUND"
    assert peek_messages.sync(client=proxy, topic="orders").message == "E_BROKER_REQUIRED"
