"""The chart's alerts over series that real programs export. Each case scrapes a real cluster before and after an incident, and promtool
evaluates the rules as if the incident had gone on for 40 minutes: counters keep their pace, ages grow with the clock, and the rest stays."""
import json, pathlib, re, subprocess, sys, tempfile, time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "oncall"))
import stage as oncall
from programs import request, until

SAMPLE = re.compile(r"^(rustqueue_\w+)(?:\{(.*)\})? (\S+)$", re.M)
WITHOUT_OPERATOR = "RustQueueOperatorHasNoLeader"      # fires throughout, since this cluster has none


def rules():
    """The rules as scripts/helm-lint last rendered them."""
    document = next(d for d in (ROOT / "tests" / "helm" / "objects.yaml").read_text().split("\n---\n") if "kind: PrometheusRule" in d)
    return "".join(line[2:] + "\n" for line in document.split("\nspec:\n")[1].splitlines())


def scrape(stage, used):
    """Series -> value, with the labels and the `up` that Prometheus adds."""
    targets = [("brokers", broker.label, broker.name) for broker in stage.brokers] + [("discovery", "d", stage.lookup), ("proxy", "p", stage.proxy)]
    series = {}
    for service, pod, address in targets:
        labels = 'namespace="prod",service="rustqueue-%s",pod="%s"' % (service, pod)
        try:
            text = request(address, "GET", "/metrics")[1].decode()
        except OSError:
            text = None
        series["up{%s}" % labels] = float(text is not None)
        for name, own, value in SAMPLE.findall(text or ""):
            if name in used and "fsync" not in name:      # The disk of a loaded test machine may really be slow.
                series["%s{%s}" % (name, ",".join(filter(None, [labels, own])))] = float(value)
    return series


def values(name, before, after):
    """In promtool's notation, one sample a minute: five before the incident, and 45 of it."""
    metric = name.split("{")[0]
    pace = max(0, after - (before or 0)) if after is not None and metric.endswith("_total") else 60 if after and metric.endswith("_age_seconds") else 0
    return "%s %s" % ("_x5" if before is None else "%.0f+0x4" % before, "stale" if after is None else "%.0f+%.0fx44" % (after, pace))


def judge(before, after, expected, when):
    """None if exactly the expected alerts fire at that time."""
    check = {"expr": 'group by (alertname) (ALERTS{alertstate="firing"})', "eval_time": when,
             "exp_samples": [{"labels": '{alertname="%s"}' % name, "value": 1} for name in [WITHOUT_OPERATOR, *expected]]}
    inputs = [{"series": name, "values": values(name, before.get(name), after.get(name))} for name in sorted({*before, *after})]
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "rules.yaml").write_text(rules())
        pathlib.Path(folder, "test.yaml").write_text(json.dumps({"rule_files": ["rules.yaml"], "evaluation_interval": "1m",
                                                                 "tests": [{"interval": "1m", "input_series": inputs, "promql_expr_test": [check]}]}))
        done = subprocess.run(["promtool", "test", "rules", "test.yaml"], cwd=folder, capture_output=True, text=True, timeout=300)
    return None if done.returncode == 0 else " ".join((done.stdout + done.stderr).split())[:600]


def reports(address, metric):
    until(metric + " is above 0", lambda: re.search(rb"^%s [1-9]" % metric.encode(), request(address, "GET", "/metrics")[1], re.M))


def healthy(stage):
    stage.create("fine", "billing")
    stage.consume("fine", "billing", oncall.finish)
    stage.publish("fine", 30)
    until("all is finished", lambda: sum(stage.depths("fine", "billing")) == 0)


def dead_letters(stage):
    oncall.dead_letters(stage, count=3)


def owners_differ(stage):
    oncall.ttl_on_one_broker(stage)
    reports(stage.lookup, "rustqueue_discovery_topics_owners_differ")


def old_backlog(stage):
    stage.create("unread", "billing")
    stage.brokers[2].publish("unread", ["waiting"])
    reports(stage.brokers[2].name, "rustqueue_oldest_waiting_age_seconds")


def hung_consumer(stage):
    stage.create("hung", "billing")
    stage.brokers[0].publish("hung", ["never finished"])
    consumer = oncall.Consumer(stage.brokers[0], "hung", "billing", oncall.hang, timeout_ms=1000)
    reports(stage.brokers[0].name, "rustqueue_timed_out_messages_total")
    consumer.stop()
    stage.brokers[0].post("/topic/delete?topic=hung")


def restart(stage):
    broker = stage.brokers[0]
    started = request(broker.name, "GET", "/info")[1]["start_time"]
    until("the next second", lambda: time.time() >= started + 1)
    broker.program.kill()
    broker.start()
    broker.wait()
    stage.wait_for_proxy()


def death(stage):
    stage.brokers[2].program.kill()


# An incident stays while the later ones happen. The old backlog is on the Broker that dies, which ends its alert.
CASES = [(healthy, [], "45m"), (dead_letters, ["RustQueueDeadLetters"], "45m"), (hung_consumer, ["RustQueueMessagesTimeOut"], "45m"),
         (restart, ["RustQueueBrokerRestarted"], "10m"), (old_backlog, ["RustQueueBacklogAge"], "45m"),
         (owners_differ, ["RustQueueBacklogAge", "RustQueueOwnersDiffer"], "45m"), (death, ["RustQueueOwnersDiffer", "RustQueueBrokerDown"], "45m")]


def cases(programs):
    used = set(re.findall(r"rustqueue_\w+", rules()))
    with oncall.Stage(programs) as stage:
        for incident, expected, when in CASES:
            before = scrape(stage, used)
            incident(stage)
            yield incident.__name__.replace("_", " "), judge(before, scrape(stage, used), expected, when)
