"""Asks a real Prometheus every query of the Grafana dashboard. It scrapes three Brokers, discovery, the proxy and the operator.

Each program is scraped with the labels that the chart's ServiceMonitors give it, and once more without any, as outside
Kubernetes. One Broker also appears in a second queue, which no panel of the first may count.
"""
import json, math, os, tarfile

import pytest

from tests.cluster.api_server import CORE, Api, enter_own_network
from tests.observe.prometheus import Prometheus
from tests.oncall import incidents as oncall
from tests.support import ROOT
from tests.support.ports import free_port
from tests.support.waiting import until
from tests.support.web import request

pytestmark = pytest.mark.namespaces("--net")

DASHBOARD = json.loads((ROOT / "helm" / "rustqueue" / "dashboards" / "rustqueue.json").read_text())
QUERIES = [(panel["title"], ": ".join(filter(None, (panel["title"], target.get("legendFormat")))), target["expr"])
           for panel in DASHBOARD["panels"] for target in panel.get("targets", [])]
SPACE, QUEUE, MIB = "sales", "shop", 1 << 20
LIMITS = "".join('[[topics]]\nname = "%s"\nmax_backlog_bytes = "8MiB"\noverflow = "%s"\n' % one for one in (("capped", "refuse"), ("ring", "drop_oldest")))
SMALL_SEGMENTS = {"storage": {"max_segment_bytes": 3 * MIB}, "limits": {"max_body_bytes": 2 * MIB}, "queue": {"max_message_bytes": 2 * MIB}}


def prepare(cluster):
    """The first Broker has a backlog of 2024, the second a small volume, and the third has Topics with limits."""
    first, second, third = cluster.brokers
    first.kill()
    with tarfile.open(ROOT / "tests" / "fixtures" / "v7" / "basic" / "one-topic.tar.gz") as archive:
        archive.extractall(cluster.folder / "old")
    first.restart({"storage": {"data_path": "old"}})
    oncall.restart_on_small_volume(cluster, second, SMALL_SEGMENTS)
    third.kill()
    (cluster.folder / "topics.toml").write_text(LIMITS)
    third.restart(wrapper=["env", "RUSTQUEUE_TOPICS_FILE=topics.toml"])
    cluster.proxy.wait_for_brokers(3)
    for broker, topic in ((second, "blobs"), (third, "capped"), (third, "ring")):
        broker.post("/topic/create?topic=" + topic)
        broker.post("/channel/create?topic=%s&channel=resize" % topic)


def start_operator(cluster):
    api = Api(cluster.workspace)
    api.define_kinds()
    api.create(CORE, SPACE)
    api.create("/apis/rustqueue.io/v1alpha1/namespaces/%s/rustqueues" % SPACE, QUEUE, apiVersion="rustqueue.io/v1alpha1", kind="RustQueue", spec={"image": "rustqueue:1"})
    address = "127.0.0.1:%d" % free_port()
    cluster.workspace.run("rustqueue-operator", "--kubeconfig", os.path.join(api.folder, "kubeconfig"), "--namespace", SPACE, "--address", address)
    return address


def targets(cluster, operator):
    ours = [(broker.address, "brokers", broker.name) for broker in cluster.brokers] + [(cluster.lookup, "discovery", "d"), (cluster.proxy.address, "proxy", "p")]
    return [*((address, {"namespace": SPACE, "service": "%s-%s" % (QUEUE, service), "pod": pod}) for address, service, pod in ours),
            *((address, {}) for address, _, _ in ours),
            (cluster.brokers[0].address, {"namespace": SPACE, "service": "other-brokers", "pod": "other-0"}),
            (operator, {"namespace": SPACE, "service": "rustqueue-operator", "pod": "o"})]


def work(cluster, prometheus):
    """Returns what each query must then answer, by panel and legend. The others must answer with any number."""
    _, second, third = cluster.brokers
    cluster.create("failing", "billing", "shipping")
    cluster.create("slow", "billing")
    # A rate shows only what a counter gains after its first scrape.
    assert prometheus.wait_for('count(rustqueue_channel_finished_messages_total{topic="slow"}) == 7')
    with second.connect() as client:
        client.identify(msg_timeout=1000)
        client.subscribe("slow", "billing", 1)
        second.post("/pub?topic=slow", b"x")
        client.message()
        client.fin(client.message()[0])
    oncall.dead_letters(cluster)
    oncall.blocked_channel(cluster)
    for _ in range(12):
        second.post("/pub?topic=blobs", bytes(MIB))
        third.post("/pub?topic=ring", bytes(MIB))
    until("the limit refuses", lambda: request(third.address, "POST", "/pub?topic=capped", bytes(MIB))[0] == 429)
    cluster.ctl("dead-letters", "redrive", "failing", "billing", "--yes")

    def unfinished():
        return sum(channel["depth"] for broker in cluster.brokers for topic in request(broker.address, "GET", "/v1/stats")[1]["topics"] for channel in topic["channels"])

    def positive(count):
        return lambda rows: len(rows) == count and all(value > 0 for _, value in rows)

    def names(topic, least=0):
        return lambda rows: any(labels.get("topic") == topic and value > least for labels, value in rows)

    def total(wanted):
        return lambda rows: sum(value for _, value in rows) == wanted()
    return {"Brokers that accept publishes": total(lambda: 3), "Brokers that discovery lists": total(lambda: 3), "Unfinished messages": total(unfinished),
            "Oldest waiting message": lambda rows: rows[0][1] > 86400, "Fullest disk": positive(1), "New dead letters": lambda rows: 30 <= rows[0][1] <= 60,
            "Messages": positive(1), "Published bytes": positive(3), "Backlog by state: waiting": positive(1), "Backlog by state: deferred": total(lambda: 1),
            "Age of the backlog: {{topic}}/{{channel}}": names("events", 86400), "Publish, 99th percentile": positive(3),
            "fsync of publishes, 99th percentile": positive(3), "fsync of FIN and REQ, 99th percentile": positive(3),
            "Free disk space": lambda rows: len(rows) == 3 and 0 < min(value for _, value in rows) < 64 * MIB, "Disk used": positive(3),
            "Channels that hold disk space": names("blobs", 6 * MIB), "Topic size limits in use": names("capped", 0.9),
            "Refused or dropped at a Topic's limit: {{topic}} refused": names("capped"), "Refused or dropped at a Topic's limit: {{topic}} dropped": names("ring"),
            "Brokers at their limits: blocked Channels": total(lambda: 1), "Dead letters and redeliveries: requeued": positive(1),
            "Dead letters and redeliveries: became dead letters": positive(1), "Dead letters and redeliveries: redriven": positive(1),
            "Backlog of each Channel": names("blobs", 11), "Finishes of each Channel": names("failing"), "Requeues of each Channel": names("failing"),
            "Dead letters of each Channel": names("failing"), "Timeouts of each Channel": names("slow"), "Series left out": total(lambda: 0)}


def answer(prometheus, query, space, queue):
    for name, value in (("$__rate_interval", "5m"), ("$__range", "1h"), ("$namespace", space), ("$queue", queue), ("$topic", ".*"), ("$channel", ".*")):
        query = query.replace(name, value)
    return [(row["metric"], float(row["value"][1])) for row in prometheus.query(query)]


def why_not(prometheus, query, holds, space, queue):
    def is_right():
        rows = answer(prometheus, query, space, queue)
        return rows and all(math.isfinite(value) for _, value in rows) and holds(rows)
    try:
        until("an answer", is_right, 60)
    except AssertionError:
        return "with namespace %r it answers %s" % (space, answer(prometheus, query, space, queue))
    return None


@pytest.fixture(scope="module")
def cluster(shared):
    enter_own_network()
    return oncall.start_cluster(shared, {"metrics": {"detailed_queue_metrics": True}})


@pytest.fixture(scope="module")
def prometheus(shared, cluster):
    prepare(cluster)
    scraped = targets(cluster, start_operator(cluster))
    server = shared.enter_context(Prometheus(shared.folder, scraped))
    assert server.wait_for("sum(up) == %d" % len(scraped)), "it does not scrape every program: " + server.tail()
    return server


@pytest.fixture(scope="module")
def expected(cluster, prometheus):
    return work(cluster, prometheus)


@pytest.mark.usefixtures("expected")
@pytest.mark.parametrize("variable, label, wanted", [("namespace", "namespace", {SPACE, None}),
                                                     ("queue", "service", {QUEUE + "-brokers", "other-brokers"})])
def test_variable(prometheus, variable, label, wanted):
    query = next(one["query"]["query"] for one in DASHBOARD["templating"]["list"] if one["name"] == variable)
    rows = answer(prometheus, query.removeprefix("label_values(").removesuffix(", %s)" % label), SPACE, QUEUE)
    assert {labels.get(label) for labels, _ in rows} == wanted


@pytest.mark.usefixtures("expected")
@pytest.mark.parametrize("variable, wanted", [("topic", "failing"), ("channel", "shipping")])
def test_variable_of_a_team(prometheus, variable, wanted):
    query = next(one["query"]["query"] for one in DASHBOARD["templating"]["list"] if one["name"] == variable)
    rows = answer(prometheus, query.removeprefix("label_values(").removesuffix(", %s)" % variable), SPACE, QUEUE)
    assert wanted in {labels[variable] for labels, _ in rows}


@pytest.mark.parametrize("panel, name, query", QUERIES, ids=[name for _, name, _ in QUERIES])
def test_query(prometheus, expected, panel, name, query):
    holds = expected.get(name) or expected.get(panel) or bool
    assert why_not(prometheus, query, holds, SPACE, QUEUE) is None
    # Outside Kubernetes, Grafana finds no value for the variables, and there is no operator.
    if "rustqueue_operator_" not in query:
        assert why_not(prometheus, query, holds, "", "") is None


def test_every_expectation_belongs_to_a_panel(expected):
    assert set(expected) <= {key for panel, name, _ in QUERIES for key in (panel, name)}
