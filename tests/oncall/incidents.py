"""The incidents that an engineer on call meets. The tests of `rustqueuectl doctor`, the Console and the alerts share them.

Each incident has a Topic of its own, so they can stand side by side. They are found once their backlog is older than the grace
period.
"""
import shutil, subprocess

import pytest

from tests.support.broker import merge
from tests.support.cluster import Cluster, Discovery, Proxy
from tests.support.consumer import Consumer, finish, hang, requeue
from tests.support.waiting import until
from tests.support.web import request

TOKEN, CONSOLE_TOKEN = "the admin", "the console"
ATTEMPTS, ACK_WINDOW = 16, 500
OWN_MOUNTS = ["unshare", "--map-root-user", "--mount"]


def start_cluster(workspace, config=None, brokers=3):
    """A cluster with the tokens and the limits that the incidents need."""
    workspace.file("console.token", CONSOLE_TOKEN + "\n")
    workspace.file("topics.toml", "topics = []\n")
    limits = {"queue": {"topics_file": "topics.toml", "max_delivery_attempts": ATTEMPTS, "max_ack_gap": ACK_WINDOW}}
    return Cluster(workspace, merge(limits, config), brokers, admin_token=TOKEN).complete()


def healthy_traffic(cluster):
    """Producers and consumers that keep up, with a few retries and delays. It must get no diagnosis."""
    cluster.create("healthy", "billing", "shipping")
    retried = set()

    def retry_some(message_id, body):
        if body.endswith(b"00") and message_id not in retried:
            retried.add(message_id)
            return b"REQ %s 200\n" % message_id
        return finish(message_id, body)
    cluster.consume("healthy", "billing", retry_some)
    consumers = cluster.consume("healthy", "shipping", finish)
    cluster.keep_publishing("healthy")
    until("messages flow", lambda: all(consumer.bodies for consumer in consumers))
    return consumers


# ---- incidents of Topics and Channels; each returns the (code, subject) of its diagnosis

def hung_consumer(cluster, topic="hung", ready=200):
    """A consumer with room for everything that never answers. Its messages become dead letters after 15 timeouts of 3 s."""
    cluster.create(topic, "billing")
    cluster.publish(topic, 30)
    cluster.consume(topic, "billing", hang, ready=ready, timeout_ms=3000)
    until("a timeout", lambda: cluster.brokers[0].topic(topic)["channels"]["billing"]["timeout_count"] > 0)
    return "consumers_hung", topic + "/billing"


def hung_consumer_with_backlog(cluster):
    return hung_consumer(cluster, "hung-backlog", ready=5)


def silent_consumer(cluster, topic="silent", ready=200):
    """A consumer that never answers, and whose first timeout is 15 minutes away."""
    cluster.create(topic, "billing")
    cluster.publish(topic, 30)
    cluster.consume(topic, "billing", hang, ready=ready, timeout_ms=900000)
    return "consumers_hung", topic + "/billing"


def silent_consumer_with_backlog(cluster):
    return silent_consumer(cluster, "silent-backlog", ready=2)


def failing_handler(cluster):
    """Every message is requeued for ten minutes."""
    cluster.create("requeued", "billing")
    cluster.publish("requeued", 30)
    cluster.consume("requeued", "billing", lambda message_id, body: b"REQ %s 600000\n" % message_id)
    return "consumers_requeue", "requeued/billing"


def paused_topic(cluster):
    cluster.create("paused", "billing")
    cluster.consume("paused", "billing", finish)
    for broker in cluster.brokers:
        broker.post("/topic/pause?topic=paused")
    cluster.publish("paused", 30)
    return "paused", "paused/billing"


def dead_letters(cluster, topic="failing", count=30):
    """The Channel billing fails on every message until all are dead letters. The Channel shipping finishes them."""
    cluster.create(topic, "billing", "shipping")
    consumers = cluster.consume(topic, "billing", requeue) + cluster.consume(topic, "shipping", finish)
    cluster.publish(topic, count)
    until("all are dead letters", lambda: sum(cluster.depths(topic, "billing") + cluster.depths(topic, "shipping")) == 0)
    for consumer in consumers:
        consumer.stop()
    return "dead_letters", topic + "/billing"


def blocked_channel(cluster, topic="blocked"):
    """One message is requeued for an hour, and the ack window behind it fills up."""
    broker = cluster.brokers[0]
    cluster.create(topic, "billing")
    cluster.consume(topic, "billing", lambda message_id, body: b"REQ %s 3600000\n" % message_id if body == b"poison" else finish(message_id, body))
    broker.publish(topic, ["poison"] + ["fine"] * (ACK_WINDOW + 100))
    until("the Channel is blocked", lambda: broker.topic(topic)["channels"]["billing"].get("blocked_by_ack_window"))
    return "channel_blocked", topic + "/billing"


def misspelt_topic(cluster):
    cluster.publish("ordres", 30)
    return "no_channel", "ordres"


def paused_on_one_broker(cluster):
    cluster.create("half-paused", "billing")
    cluster.consume("half-paused", "billing", finish)
    cluster.brokers[0].post("/channel/pause?topic=half-paused&channel=billing")
    cluster.publish("half-paused", 30)
    return "owners_differ", "half-paused/billing"


def ttl_on_one_broker(cluster):
    cluster.create("half-ttl", "billing")
    cluster.brokers[0].post("/v1/topics/policy?topic=half-ttl&delivery_mode=TTL_DISCARD&message_ttl_seconds=3600")
    return "owners_differ", "half-ttl"


def growing_backlog(cluster):
    """Consumers that finish five messages a second each, behind producers that publish fifty."""
    cluster.create("growing", "billing")
    cluster.publish("growing", 300)
    cluster.consume("growing", "billing", lambda message_id, body: None if cluster.ending.wait(0.2) else finish(message_id, body), ready=1)
    cluster.keep_publishing("growing")
    return "backlog_growing", "growing/billing"


def abandoned_channel(cluster):
    cluster.create("abandoned", "billing")
    cluster.keep_publishing("abandoned", per_second=10)
    return "no_consumer", "abandoned/billing"


def unread_owner(cluster):
    cluster.create("unread", "billing")
    cluster.publish("unread", 30)
    for broker in cluster.brokers[:2]:
        Consumer(broker, "unread", "billing", finish)
    return "owner_unread", "unread/billing"


def too_little_rdy(cluster):
    """What a max_in_flight of 2 comes to."""
    cluster.create("unready", "billing")
    cluster.publish("unready", 30)
    for broker, ready in zip(cluster.brokers, (1, 1, 0)):
        Consumer(broker, "unready", "billing", finish, ready=ready)
    return "owner_unready", "unready/billing"


def proxied_consumer(cluster):
    """The proxy admits a consumer only while it knows a single Broker, as before a scale-up."""
    cluster.create("proxied", "billing")
    programs, folder = cluster.workspace.programs, cluster.folder / "before-scale-up"
    folder.mkdir()
    discovery = cluster.workspace.enter_context(Discovery(programs, folder, "discovery", cluster.brokers[0].address))
    proxy = cluster.workspace.enter_context(Proxy(programs, folder, [discovery]))
    proxy.wait_for_brokers(1)
    Consumer(proxy, "proxied", "billing", finish)
    return "consumer_via_proxy", "proxied/billing"


def dropping_topic(cluster):
    cluster.declare("dropping", 'max_backlog_bytes = "8MiB"\noverflow = "drop_oldest"\nchannels = [{ name = "billing" }]')
    broker = cluster.brokers[1]
    while not broker.topic("dropping")["declared"]["dropped_messages"]:
        broker.publish("dropping", ["x" * 100_000] * 5)
    return "topic_dropping", "dropping"


CHANNEL_INCIDENTS = [unread_owner, too_little_rdy, proxied_consumer,
                     dead_letters, blocked_channel, misspelt_topic, paused_on_one_broker, ttl_on_one_broker, growing_backlog, abandoned_channel,
                     silent_consumer, silent_consumer_with_backlog, failing_handler, paused_topic, hung_consumer, hung_consumer_with_backlog]


# ---- incidents of Brokers, which disturb the others: stage them last


def restart_on_small_volume(cluster, broker, config):
    """The Broker starts anew on a volume of 64 MiB, which only it sees."""
    volume = cluster.folder / "volume"
    volume.mkdir()
    mounted = [*OWN_MOUNTS, "sh", "-c", 'mount -t tmpfs -o size=64m tmpfs "$0" && exec "$@"', str(volume)]
    if not shutil.which("unshare") or subprocess.run([*mounted, "true"], stderr=subprocess.DEVNULL).returncode != 0:
        pytest.skip("this machine does not permit user and mount namespaces")
    broker.restart(merge({"storage": {"data_path": "volume/data"}}, config), mounted)


def filling_disk(cluster):
    """The Topic blobs fills three quarters of a small volume with a few messages, and `tiny` has many."""
    broker = cluster.brokers[0]
    restart_on_small_volume(cluster, broker, {"storage": {"disk_high_watermark_percent": 85, "disk_low_watermark_percent": 75}, "queue": {"bootstrap_retention_seconds": 90}})
    until("it has its reserve of 16 MiB", lambda: request(broker.address, "GET", "/v1/stats")[1]["disk_available_bytes"] <= 48 << 20)
    cluster.create("blobs", "resize")
    broker.publish("tiny", ["x"] * 1000)
    for _ in range(34):
        broker.post("/pub?topic=blobs", bytes(1 << 20))
    return "disk_filling", broker.address


def full_disk(cluster):
    """It follows filling_disk."""
    broker = cluster.brokers[0]
    until("it refuses publishes", lambda: request(broker.address, "POST", "/pub?topic=blobs", bytes(1 << 20))[0] == 429)
    return "disk_pressure", broker.address


def frozen_broker(cluster):
    broker = cluster.brokers[1]
    broker.post("/v1/drain", {"enabled": True, "freeze_deliveries": True})
    return "broker_frozen", broker.address


def killed_broker(cluster):
    """The Broker that holds all waiting messages of stranded/billing dies."""
    broker = cluster.brokers[2]
    cluster.create("stranded", "billing")
    broker.publish("stranded", ["waiting"] * 4465)
    broker.kill()
    return "broker_unreachable", broker.address


def stale_fences(cluster):
    """A Broker restarts with Console management enabled, and no Console sends it the fences. Its disk is short too."""
    broker = cluster.brokers[0]
    broker.restart({"security": {"console_management_enabled": True, "console_token_file": "console.token"},
                    "storage": {"min_free_bytes": 1 << 60}})
    return "broker_fences_stale", broker.address


BROKER_INCIDENTS = [frozen_broker, killed_broker, stale_fences]
