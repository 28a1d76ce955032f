"""Runs examples/kubernetes on three Brokers and a real Prometheus: the worker's arguments, KEDA's query and the alerts' rules.

The test stands in for KEDA and the kubelet. It computes the number of Pods as they do, and starts and ends the processes.
tests/helm checks the same files against the schemas of their kinds.
"""
import json, math, signal, subprocess, threading

import pytest, yaml

from tests.observe.prometheus import Prometheus
from tests.support import ROOT
from tests.support.cluster import Cluster
from tests.support.waiting import until
from tests.support.web import Site

pytestmark = pytest.mark.steps

EXAMPLE = ROOT / "examples" / "kubernetes"
DEPLOYMENT, SCALER = yaml.safe_load_all((EXAMPLE / "worker.yaml").read_text())
RULES = yaml.safe_load((EXAMPLE / "alerts.yaml").read_text())["spec"]["groups"][0]["rules"]
[CONTAINER], [TRIGGER] = DEPLOYMENT["spec"]["template"]["spec"]["containers"], SCALER["spec"]["triggers"]


class Team:
    def __init__(self, workspace):
        config = {"metrics": {"detailed_queue_metrics": True}, "queue": {"max_delivery_attempts": 2}}
        self.workspace, self.cluster = workspace, Cluster(workspace, config)
        self.cluster.add_discovery().wait_healthy()
        labels = {"namespace": "prod", "service": "rustqueue-brokers"}
        self.prometheus = workspace.enter_context(Prometheus(workspace.folder, [(one.address, labels) for one in self.cluster.brokers]))
        assert self.prometheus.wait_for("sum(up) == 3"), self.prometheus.tail()
        self.pods, self.calls, self.released = [], [], threading.Event()
        self.function = Site(self.bill)
        workspace.callback(self.function.close)
        workspace.callback(self.released.set)

    def bill(self, _method, _path, _query, body):
        self.calls.append(body.decode())
        self.released.wait()
        return 500 if body == b"poison" else 200, b"", "text/plain"

    def wanted_pods(self):
        rows = self.prometheus.query(TRIGGER["metadata"]["query"])
        pods = math.ceil(float(rows[0]["value"][1]) / float(TRIGGER["metadata"]["threshold"])) if rows else None
        return pods if pods is None else min(max(pods, SCALER["spec"]["minReplicaCount"]), SCALER["spec"]["maxReplicaCount"])

    def start_pod(self):
        arguments = [word.replace("rustqueue-discovery:4161", self.cluster.lookup).replace("127.0.0.1:8080", self.function.address)
                     for word in CONTAINER["args"]]
        program = CONTAINER["command"][0].removeprefix("/usr/local/bin/")
        self.pods.append(self.workspace.run(program, *arguments, name="pod-%d" % len(self.pods)))

    def alerts(self):
        return {rule["alert"] for rule in RULES if self.prometheus.query(rule["expr"])}


@pytest.fixture(scope="module")
def team(shared):
    return Team(shared)


def test_a_channel_without_series_is_no_empty_channel(team):
    assert team.wanted_pods() is None and TRIGGER["metadata"]["ignoreNullValues"] == "false"
    assert team.alerts() == {"BillingIsNotWatched"}


def test_pods_follow_the_backlog_and_no_job_runs_twice(team):
    team.cluster.create("orders", "billing", "shipping")
    for _ in range(60):
        team.cluster.brokers[0].post("/pub?topic=orders&defer=3600000", b"later")
    jobs = team.cluster.publish("orders", 250)
    until("Prometheus has seen all", lambda: team.prometheus.query('sum(rustqueue_channel_depth{channel="billing"}) == 310'))
    assert team.wanted_pods() == 3
    until("jobs wait, and none is finished", lambda: team.alerts() == {"BillingIsStuck"})
    for _ in range(3):
        team.start_pod()
    until("each Pod runs 8 jobs", lambda: len(team.calls) == 24)
    for pod in team.pods[1:]:  # They are scaled away in the middle of their jobs.
        pod.process.send_signal(signal.SIGTERM)
    team.released.set()
    until("those Pods have ended", lambda: all(pod.process.poll() is not None for pod in team.pods[1:]))
    until("the finishes are counted", lambda: team.prometheus.query("sum(rustqueue_channel_finished_messages_total) == 250"))
    assert sorted(team.calls) == sorted(jobs)
    assert team.wanted_pods() == 1 and team.alerts() == set()
    until("the delayed jobs have no age", lambda: team.prometheus.query('max(rustqueue_channel_oldest_waiting_age_seconds{channel="billing"}) == 0'))


def test_a_failing_function_raises_the_alerts(team):
    team.cluster.brokers[1].publish("orders", ["poison"] * 40)
    until("both alerts hold", lambda: team.alerts() == {"BillingFails", "BillingHasNewDeadLetters"})


# One sample a minute for an hour: the age of the oldest waiting job, the finished jobs, and the alerts that ever fire.
@pytest.mark.parametrize("ages, finished, expected", [
    ("0x60", "7x60", []),
    ("0 30 " * 30, "0+100x60", []),
    ("0x9 0+60x14 0x35", "0x24 1x35", ["BillingIsLate"]),
    ("0+60x60", "0+100x60", ["BillingIsLate"]),
    ("0x9 0+60x50", "0+100x9 900x50", ["BillingIsLate", "BillingIsStuck"]),
    ("0+60x60", "0+100x29 0+100x30", ["BillingIsLate"]),
    ("_x60", "0+100x60", ["BillingIsNotWatched"]),
], ids=["idle", "busy", "a job of 15 minutes", "too few workers", "workers stop", "a Broker restarts", "no room for the age"])
def test_the_alerts_wait_for_as_long_as_they_should(tmp_path, ages, finished, expected):
    labels = '{namespace="prod",topic="orders",channel="billing"}'
    series = [{"series": "rustqueue_channel_oldest_waiting_age_seconds" + labels, "values": ages.strip()},
              {"series": "rustqueue_channel_finished_messages_total" + labels, "values": finished}]
    check = {"expr": 'group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))', "eval_time": "59m",
             "exp_samples": [{"labels": '{alertname="%s"}' % name, "value": 1} for name in expected]}
    (tmp_path / "rules.yaml").write_text(json.dumps({"groups": [{"name": "billing", "rules": RULES}]}))
    (tmp_path / "test.yaml").write_text(json.dumps({"rule_files": ["rules.yaml"],
                                                    "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": [check]}]}))
    done = subprocess.run(["promtool", "test", "rules", "test.yaml"], cwd=tmp_path, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
