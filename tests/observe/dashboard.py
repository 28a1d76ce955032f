#!/usr/bin/env python3
"""Asks a real Prometheus every query of the Grafana dashboard. It scrapes three Brokers, discovery, the proxy and the operator.

    dashboard.py --programs build/dev/bin        after `k8s/cluster/build kubernetes`; one line a query, a last line `N passed, N failed`

Each program is scraped with the labels that the chart's ServiceMonitors give it, and once more without any, as outside Kubernetes. One Broker
also appears in a second queue, which no panel of the first may count.
"""
import argparse, json, math, os, pathlib, sys, tarfile

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path[:0] = [str(HERE), str(ROOT / "tests" / "oncall"), str(ROOT / "tests" / "cluster")]
import stage as oncall
import kubernetes
from programs import request, until
from prometheus import Prometheus
from stage import check

DASHBOARD = json.loads((ROOT / "helm" / "rustqueue" / "dashboards" / "rustqueue.json").read_text())
SPACE, QUEUE, MIB = "sales", "shop", 1 << 20
LIMITS = "".join('[[topics]]\nname = "%s"\nmax_backlog_bytes = "8MiB"\noverflow = "%s"\n' % one for one in (("capped", "refuse"), ("ring", "drop_oldest")))
SMALL_SEGMENTS = {"storage": {"max_segment_bytes": 3 * MIB}, "limits": {"max_body_bytes": 2 * MIB}, "queue": {"max_message_bytes": 2 * MIB}}


def prepare(stage):
    """The first Broker has a backlog of 2024, the second a small volume, and the third has Topics with limits."""
    first, second, third = stage.brokers
    first.program.kill()
    with tarfile.open(ROOT / "tests" / "fixtures" / "v7" / "basic" / "one-topic.tar.gz") as archive:
        archive.extractall(stage.directory / "old")
    first.config = check.merge(first.config, {"storage": {"data_path": "old"}})
    first.start()
    oncall.restart_on_small_volume(stage, second, SMALL_SEGMENTS)
    third.program.kill()
    (stage.directory / "topics.toml").write_text(LIMITS)
    third.start(["env", "RUSTQUEUE_TOPICS_FILE=topics.toml"])
    for broker in stage.brokers:
        broker.wait()
    stage.wait_for_proxy()
    for broker, topic in ((second, "blobs"), (third, "capped"), (third, "ring")):
        broker.post("/topic/create?topic=" + topic)
        broker.post("/channel/create?topic=%s&channel=resize" % topic)


def start_operator(stage, api):
    api.begin()
    api.define_kinds()
    api.create(kubernetes.CORE, SPACE)
    api.create("/apis/rustqueue.io/v1alpha1/namespaces/%s/rustqueues" % SPACE, QUEUE, apiVersion="rustqueue.io/v1alpha1", kind="RustQueue", spec={"image": "rustqueue:1"})
    address = "127.0.0.1:%d" % check.free_port(None)
    stage.start("operator", "rustqueue-operator", "--kubeconfig", os.path.join(api.folder, "kubeconfig"), "--namespace", SPACE, "--address", address)
    return address


def targets(stage, operator):
    ours = [(broker.name, "brokers", broker.label) for broker in stage.brokers] + [(stage.lookup, "discovery", "d"), (stage.proxy, "proxy", "p")]
    return [*((address, {"namespace": SPACE, "service": "%s-%s" % (QUEUE, service), "pod": pod}) for address, service, pod in ours),
            *((address, {}) for address, _, _ in ours),
            (stage.brokers[0].name, {"namespace": SPACE, "service": "other-brokers", "pod": "other-0"}),
            (operator, {"namespace": SPACE, "service": "rustqueue-operator", "pod": "o"})]


def work(stage):
    """Returns what each query must then answer, by panel and legend. The others must answer with any number."""
    _, second, third = stage.brokers
    oncall.dead_letters(stage)
    oncall.blocked_channel(stage)
    for _ in range(12):
        second.post("/pub?topic=blobs", bytes(MIB))
        third.post("/pub?topic=ring", bytes(MIB))
    until("the limit refuses", lambda: request(third.name, "POST", "/pub?topic=capped", bytes(MIB))[0] == 429)
    stage.ctl("dead-letters", "redrive", "failing", "billing", "--yes")

    def unfinished():
        return sum(channel["depth"] for broker in stage.brokers for topic in request(broker.name, "GET", "/v1/stats")[1]["topics"] for channel in topic["channels"])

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
            "Dead letters and redeliveries: became dead letters": positive(1), "Dead letters and redeliveries: redriven": positive(1)}


def answer(prometheus, query, space, queue):
    for name, value in (("$__rate_interval", "5m"), ("$__range", "1h"), ("$namespace", space), ("$queue", queue)):
        query = query.replace(name, value)
    return [(row["metric"], float(row["value"][1])) for row in prometheus.query(query)]


def why_not(prometheus, query, holds, space, queue):
    def is_right():
        rows = answer(prometheus, query, space, queue)
        return rows and all(math.isfinite(value) for _, value in rows) and holds(rows)
    try:
        until("an answer", is_right, 60)
    except check.Mismatch:
        return "with namespace %r it answers %s" % (space, answer(prometheus, query, space, queue))
    return None


def cases(prometheus, expected):
    for variable, label, wanted in (("namespace", "namespace", {SPACE, None}), ("queue", "service", {QUEUE + "-brokers", "other-brokers"})):
        query = next(one["query"]["query"] for one in DASHBOARD["templating"]["list"] if one["name"] == variable)
        found = {labels.get(label) for labels, _ in answer(prometheus, query.removeprefix("label_values(").removesuffix(", %s)" % label), SPACE, QUEUE)}
        yield "variable " + variable, None if found == wanted else str(found)
    unused = set(expected)
    for panel in DASHBOARD["panels"]:
        for target in panel.get("targets", []):
            name = "%s: %s" % (panel["title"], target["legendFormat"]) if target.get("legendFormat") else panel["title"]
            holds = expected.get(name) or expected.get(panel["title"]) or bool
            unused -= {name, panel["title"]}
            why = why_not(prometheus, target["expr"], holds, SPACE, QUEUE)
            # Outside Kubernetes, Grafana finds no value for the variables, and there is no operator.
            yield name, why or (None if "rustqueue_operator_" in target["expr"] else why_not(prometheus, target["expr"], holds, "", ""))
    yield "every expectation belongs to a panel", ", ".join(sorted(unused)) or None


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--programs", required=True)
    args = parser.parse_args()
    kubernetes.enter_own_network()
    passed = failed = 0
    with oncall.Stage(args.programs) as stage:
        api, prometheus = kubernetes.Api(str(stage.directory / "api")), None
        try:
            prepare(stage)
            scraped = targets(stage, start_operator(stage, api))
            prometheus = Prometheus(str(stage.directory), scraped, check.free_port(None))
            if prometheus.wait_for("sum(up) == %d" % len(scraped)) is None:
                raise check.Mismatch("Prometheus does not scrape every program: " + prometheus.tail())
            for name, why in cases(prometheus, work(stage)):
                passed, failed = passed + (why is None), failed + (why is not None)
                print("ok   " + name if why is None else "FAIL %s: %s" % (name, why), flush=True)
        finally:
            if prometheus is not None:
                prometheus.end()
            api.stop()
    print("%d passed, %d failed" % (passed, failed))
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
