"""The chart's alerts over series that real programs export. Each case scrapes a real cluster before and after an incident. The
operator's alerts are in tests/k8s/incidents.py."""
import pathlib, re, sys, time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / "oncall"), str(ROOT / "tests" / "support")]
import stage as oncall
from alert_rules import judge, series_in
from programs import request, until

WITHOUT_OPERATOR = "RustQueueOperatorHasNoLeader"      # fires throughout, since this cluster has none


def scrape(stage):
    targets = [("brokers", broker.label, broker.name) for broker in stage.brokers] + [("discovery", "d", stage.lookup), ("proxy", "p", stage.proxy)]
    series = {}
    for service, pod, address in targets:
        try:
            text = request(address, "GET", "/metrics")[1].decode()
        except OSError:
            text = None
        series |= series_in(text, "rustqueue-" + service, pod)
    return series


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
    with oncall.Stage(programs) as stage:
        for incident, expected, when in CASES:
            before = scrape(stage)
            incident(stage)
            yield incident.__name__.replace("_", " "), judge(before, scrape(stage), [WITHOUT_OPERATOR, *expected], when)
