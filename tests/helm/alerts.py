"""The alerts under promtool: a healthy cluster raises none, and each trouble exactly its own."""
import json, pathlib, re, subprocess, tempfile
from dataclasses import dataclass, field
from typing import Iterator

import yaml

from tests.helm import chart

OPERATOR, BROKERS, DISCOVERY, PROXY, GATEWAYS = "try-rustqueue-operator", "rustqueue-brokers", "rustqueue-discovery", "rustqueue-proxy", "rustqueue-kodo-publish"
LATER = "x60"   # that many more samples, one every 30 s
WHEN = "20m"
FSYNC = "rustqueue_storage_fsync_duration_seconds_bucket"
READY, PHASE = "rustqueue_operator_queue_ready", "rustqueue_operator_queue_phase"
STALLED, NOT_DUE = "rustqueue_operator_queue_stalled", ',queue="rustqueue",reason="BacklogNotDue"'
SYNC, AVOIDED = "rustqueue_storage_recent_sync_seconds", "rustqueue_proxy_broker_avoided"
EXPIRY, LIFETIME, LACKS_NAME = ("rustqueue_tls_certificate_" + name for name in ("expiry_timestamp_seconds", "lifetime_seconds", "lacks_name"))
DOWN, OF_BROKER = "rustqueue_operator_broker_down", ',queue="rustqueue",broker="rustqueue-1"'
RETAINED = "rustqueue_channel_retained_bytes"
USED, DROPPED, ORDERS = "rustqueue_topic_limit_used_bytes", "rustqueue_topic_limit_dropped_messages_total", ',topic="orders"'


def series(metric: str, service: str, pod: str, extra: str = "", namespace: str = chart.NAMESPACE) -> str:
    return '%s{namespace="%s",service="%s",pod="%s"%s}' % (metric, namespace, service, pod, extra)


def cluster(namespace: str = chart.NAMESPACE) -> dict[str, str]:
    """Two Brokers, two discoveries, a proxy and three Gateways, all well."""
    out = {series("rustqueue_operator_leader", OPERATOR, "op-0"): "1", series("rustqueue_operator_leader", OPERATOR, "op-1"): "0"}
    for pod in ("rustqueue-0", "rustqueue-1"):
        out[series("rustqueue_disk_pressure", BROKERS, pod)] = "0"
        out[series("rustqueue_disk_total_bytes", BROKERS, pod)] = "1000"
        out[series(RETAINED, BROKERS, pod, ',topic="orders",channel="audit"')] = "250"
        out[series("rustqueue_history_shortened_topics", BROKERS, pod)] = "0"
        out[series("rustqueue_topics_file_invalid", BROKERS, pod)] = "0"
        for metric, value in (("rustqueue_topic_limit_bytes", "1000"), (USED, "799"), (DROPPED, "7")):
            out[series(metric, BROKERS, pod, ORDERS)] = value
        for counter in ("rustqueue_storage_errors_total", "rustqueue_protective_evicted_messages_total", "rustqueue_publish_throttled_requests_total",
                        "rustqueue_history_released_bytes_total"):
            out[series(counter, BROKERS, pod)] = "7"
        for bound in ("0.1", "1", "5", "+Inf"):
            out[series(FSYNC, BROKERS, pod, ',le="%s"' % bound)] = "0+100"
    for pod in ("d-0", "d-1"):
        out[series("rustqueue_discovery_source_ready", DISCOVERY, pod)] = out[series("rustqueue_discovery_lookup_ready", DISCOVERY, pod)] = "1"
    out[series("rustqueue_proxy_publish_backends", PROXY, "p-0")] = "2"
    out[series("rustqueue_proxy_producer_ambiguous_failures_total", PROXY, "p-0")] = "3"
    for pod in ("g-0", "g-1", "g-2"):
        out[series("rustqueue_proxy_kodo_gateway", GATEWAYS, pod)] = "1"
        out[series("rustqueue_proxy_publish_backends", GATEWAYS, pod)] = out[series("rustqueue_proxy_broker_backends", GATEWAYS, pod)] = "3"
    return out


@dataclass(frozen=True)
class Trouble:
    name: str
    # Series that are otherwise than in a healthy cluster; without a value they are not there.
    change: dict[str, str | None] = field(default_factory=dict)
    # The alert and the labels that it has beyond its severity.
    raises: tuple[tuple[str, dict[str, str]], ...] = ()


def broker(metric: str, value: str | None, extra: str = "") -> dict[str, str | None]:
    return {series(metric, BROKERS, "rustqueue-1", extra): value}


def of_pod(service: str, pod: str) -> dict[str, str]:
    return {"namespace": chart.NAMESPACE, "service": service, "pod": pod}


def in_phase(phase: str, queue: str = "rustqueue") -> dict[str, str | None]:
    return {series(READY, OPERATOR, "op-0", ',queue="%s"' % queue): "0", series(PHASE, OPERATOR, "op-0", ',queue="%s",phase="%s"' % (queue, phase)): "1"}


ONE = of_pod(BROKERS, "rustqueue-1")
MAIL, MAIL_OF_ONE = ',topic="orders",channel="mail"', {**ONE, "topic": "orders", "channel": "mail"}
TROUBLES = [
    Trouble("all is well"),
    Trouble("nobody leads", {series("rustqueue_operator_leader", OPERATOR, "op-0"): "0"}, (("RustQueueOperatorHasNoLeader", {}),)),
    Trouble("no operator", {series("rustqueue_operator_leader", OPERATOR, "op-0"): None, series("rustqueue_operator_leader", OPERATOR, "op-1"): None}, (("RustQueueOperatorHasNoLeader", {}),)),
    Trouble("no Broker gives metrics", {s: None for s in cluster() if BROKERS in s}, (("RustQueueBrokerMetricsMissing", {"namespace": chart.NAMESPACE, "service": BROKERS}),)),
    Trouble("one Broker is down", broker("up", "0"), (("RustQueueBrokerDown", ONE),)),
    Trouble("a Broker without a Pod, through a change of the leader",
            {series(DOWN, OPERATOR, "op-0", OF_BROKER): "1+0x36 stale _", series(DOWN, OPERATOR, "op-1", OF_BROKER): "_x39 1+0"},
            (("RustQueueBrokerUnavailable", {"namespace": chart.NAMESPACE, "pod": "rustqueue-1"}),)),
    Trouble("a Broker that is back", {series(DOWN, OPERATOR, "op-0", OF_BROKER): "1+0x39 0+0"}),
    Trouble("a Broker restarts", broker("rustqueue_start_time_seconds", "1000+30"), (("RustQueueBrokerRestarted", ONE),)),
    Trouble("a hung disk", broker("rustqueue_storage_stalled", "1"), (("RustQueueBrokerStalled", ONE),)),
    Trouble("one slow disk", {series(SYNC, BROKERS, "rustqueue-0"): "0.002", **broker(SYNC, "0.1")}, (("RustQueueBrokerSlow", ONE),)),
    Trouble("equally slow disks", {series(SYNC, BROKERS, "rustqueue-0"): "0.05", **broker(SYNC, "0.1")}),
    Trouble("a slow disk beside an idle one", {series(SYNC, BROKERS, "rustqueue-0"): "0", **broker(SYNC, "0.1")}),
    Trouble("a slow disk beside one that was fast before it became idle",
            {series(SYNC, BROKERS, "rustqueue-0"): "0.002", **broker(SYNC, "0.1"),
             series("rustqueue_storage_recent_sync_age_seconds", BROKERS, "rustqueue-0"): "300"}),
    Trouble("an empty volume", broker("rustqueue_returned_empty", "1"), (("RustQueueBrokerReturnedEmpty", ONE),)),
    Trouble("timestamps in the future", broker("rustqueue_timestamps_ahead_seconds", "900"), (("RustQueueTimestampsAhead", ONE),)),
    Trouble("a failed rollout", in_phase("RolloutFailed"), (("RustQueueRolloutFailed", {"queue": "rustqueue"}),)),
    Trouble("a Broker that is pending", in_phase("Preflight"), (("RustQueueNotReady", {"queue": "rustqueue"}),)),
    Trouble("a scale-down that waits for a month", {**in_phase("Draining"), series(STALLED, OPERATOR, "op-0", NOT_DUE): "1"},
            (("RustQueueStalled", {"queue": "rustqueue", "reason": "BacklogNotDue"}),)),
    Trouble("a long rollout, and another queue's failed one", {**in_phase("Rolling"), **in_phase("RolloutFailed", "other")}),
    Trouble("an old backlog", broker("rustqueue_oldest_waiting_age_seconds", "1801"), (("RustQueueBacklogAge", ONE),)),
    Trouble("timeouts", broker("rustqueue_timed_out_messages_total", "0+1"), (("RustQueueMessagesTimeOut", ONE),)),
    Trouble("dead letters", broker("rustqueue_dead_letter_messages_total", "0+1"), (("RustQueueDeadLetters", ONE),)),
    Trouble("a full disk", broker("rustqueue_disk_pressure", "1"), (("RustQueueBrokerDiskPressure", ONE),)),
    Trouble("a Channel that holds the disk", broker(RETAINED, "251", MAIL), (("RustQueueChannelHoldsDisk", MAIL_OF_ONE),)),
    Trouble("a Topic near its limit", broker(USED, "800", ORDERS), (("RustQueueTopicNearLimit", {**ONE, "topic": "orders"}),)),
    Trouble("a Topic that drops", broker(DROPPED, "0+1", ORDERS), (("RustQueueTopicDropsMessages", {**ONE, "topic": "orders"}),)),
    Trouble("history deleted for space", broker("rustqueue_history_released_bytes_total", "0+1"), (("RustQueueHistoryReleased", ONE),)),
    Trouble("a shortened history", broker("rustqueue_history_shortened_topics", "1"), (("RustQueueHistoryShortened", ONE),)),
    Trouble("an invalid topics file", broker("rustqueue_topics_file_invalid", "1"), (("RustQueueTopicsFileInvalid", ONE),)),
    Trouble("an invalid users file", broker("rustqueue_users_file_invalid", "1"), (("RustQueueUsersFileInvalid", ONE),)),
    Trouble("nobody is admitted", broker("rustqueue_admits_nobody", "1"), (("RustQueueBrokerAdmitsNobody", ONE),)),
    Trouble("a proxy admits nobody", {series("rustqueue_proxy_admits_nobody", PROXY, "p-0"): "1"}, (("RustQueueProxyAdmitsNobody", of_pod(PROXY, "p-0")),)),
    Trouble("some clients are refused", broker("rustqueue_refuses_some_clients", "1"), (("RustQueueClientsRefused", ONE),)),
    Trouble("a frozen Broker", broker("rustqueue_consume_ready", "0"), (("RustQueueBrokerDeliversNothing", ONE),)),
    Trouble("a declared Topic is missing", broker("rustqueue_declared_topics_not_created", "2"), (("RustQueueTopicsNotCreated", ONE),)),
    Trouble("a home is not running", broker("rustqueue_is_home", "0", ',home="3"'),
            (("RustQueueHomeUnavailable", {"namespace": chart.NAMESPACE, "home": "3"}),)),
    Trouble("a proxy is down", {series("up", PROXY, "p-0"): "0"}, (("RustQueueProxyDown", of_pod(PROXY, "p-0")),)),
    Trouble("a certificate without the Broker's name, and only tunnels", broker(LACKS_NAME, "1")),
    Trouble("a certificate without the Broker's name, and a proxy that ends TLS",
            {**broker(LACKS_NAME, "1"), series("rustqueue_proxy_tls_certificate_expiry_timestamp_seconds", PROXY, "p-0"): str(99 * 86400)},
            (("RustQueueCertificateLacksName", ONE),)),
    Trouble("a certificate for 30 days with 10 left", {**broker(EXPIRY, str(10 * 86400)), **broker(LIFETIME, str(30 * 86400))}),
    Trouble("a certificate for 30 days with 7 left", {**broker(EXPIRY, str(7 * 86400)), **broker(LIFETIME, str(30 * 86400))},
            (("RustQueueCertificateExpiresSoon", ONE),)),
    Trouble("a certificate with 15 days left", broker("rustqueue_tls_certificate_expiry_timestamp_seconds", str(15 * 86400))),
    Trouble("an expired certificate", broker("rustqueue_tls_certificate_expiry_timestamp_seconds", "1"), (("RustQueueCertificateExpired", ONE),)),
    Trouble("a proxy's certificate with a day left", {series("rustqueue_proxy_tls_certificate_expiry_timestamp_seconds", PROXY, "p-0"): "86400"},
            (("RustQueueCertificateExpiresSoon", of_pod(PROXY, "p-0")),)),
    Trouble("owners that differ", {series("rustqueue_discovery_topics_owners_differ", DISCOVERY, "d-0"): "2"}, (("RustQueueOwnersDiffer", {}),)),
    Trouble("the extension has ended", broker("rustqueue_bootstrap_extension_ended", "1"), (("RustQueueBootstrapExtensionEnded", ONE),)),
    Trouble("many gaps", broker("rustqueue_channel_gap_percent", "50", MAIL), (("RustQueueChannelGapsFilling", MAIL_OF_ONE),)),
    Trouble("a blocked key", broker("rustqueue_channel_blocked_keys", "1", MAIL), (("RustQueueKeyBlocked", MAIL_OF_ONE),)),
    Trouble("request IDs are not recorded", broker("rustqueue_unrecorded_requests_total", "0+1"), (("RustQueueUniqueIdsFilling", ONE),)),
    Trouble("unique IDs are refused", broker("rustqueue_unique_ids_refused_total", "0+1"), (("RustQueueUniqueIdsFilling", ONE),)),
    Trouble("a blocked Channel", broker("rustqueue_channel_blocked", "1", MAIL), (("RustQueueChannelBlocked", MAIL_OF_ONE),)),
    Trouble("a storage failure", broker("rustqueue_storage_errors_total", "0+1"), (("RustQueueStorageErrors", ONE),)),
    Trouble("messages dropped for space", broker("rustqueue_protective_evicted_messages_total", "0+1"), (("RustQueueProtectiveEviction", ONE),)),
    Trouble("publishes refused", broker("rustqueue_publish_throttled_requests_total", "0+1"), (("RustQueuePublishThrottling", ONE),)),
    Trouble("a slow disk", {**broker(FSYNC, "0", ',le="0.1"'), **broker(FSYNC, "0", ',le="1"')}, (("RustQueueFsyncP99High", ONE),)),
    Trouble("an answer lost", {series("rustqueue_proxy_producer_ambiguous_failures_total", PROXY, "p-0"): "0+1"}, (("RustQueueAmbiguousPublish", of_pod(PROXY, "p-0")),)),
    Trouble("a discovery without Brokers", {series("rustqueue_discovery_source_ready", DISCOVERY, "d-1"): "0"}, (("RustQueueDiscoverySourceUnavailable", {}),)),
    Trouble("a discovery without the API server", {series("rustqueue_discovery_source_stale", DISCOVERY, "d-1"): "1"}, (("RustQueueDiscoverySourceStale", {}),)),
    Trouble("no discovery", {s: None for s in cluster() if DISCOVERY in s}, (("RustQueueDiscoverySourceUnavailable", {}),)),
    Trouble("lookups that leave out a Broker", {series("rustqueue_discovery_lookup_ready", DISCOVERY, "d-1"): "0"}, (("RustQueueDiscoveryLookupIncomplete", {}),)),
    Trouble("a Broker without an external address", {series("rustqueue_discovery_external_address_missing", DISCOVERY, "d-1", ',broker="b"'): "1"},
            (("RustQueueBrokerWithoutExternalAddress", {"broker": "b"}),)),
    Trouble("a refused Service", {series("rustqueue_operator_queue_external_ready", OPERATOR, "op-0", ',queue="rustqueue"'): "0"},
            (("RustQueueExternalAccessNotReady", {"queue": "rustqueue"}),)),
    Trouble("a retained volume", {series("rustqueue_operator_queue_unread_volume", OPERATOR, "op-0", ',queue="rustqueue"'): "1"},
            (("RustQueueVolumeNotRead", {"queue": "rustqueue"}),)),
    Trouble("a proxy without Brokers", {series("rustqueue_proxy_publish_backends", PROXY, "p-0"): "0"}, (("RustQueueProxyHasNoPublishBackend", {}),)),
    Trouble("an avoided Broker", {series(AVOIDED, PROXY, "p-0", ',broker="b",reason="slow"'): "1"}, (("RustQueueProxyAvoidsBroker", {"broker": "b"}),)),
    Trouble("a Broker that refuses", {series(AVOIDED, PROXY, "p-0", ',broker="b",reason="refused"'): "1"}),
    Trouble("a proxy without discovery", {series("rustqueue_proxy_discovery_stale", PROXY, "p-0"): "1"}, (("RustQueueProxyWithoutDiscovery", {}),)),
    Trouble("a Gateway less", {series("rustqueue_proxy_kodo_gateway", GATEWAYS, "g-2"): None}, (("RustQueueKodoGatewayMetricsMissing", {}),)),
    Trouble("a Gateway with one Broker", {series("rustqueue_proxy_publish_backends", GATEWAYS, "g-2"): "1"}, (("RustQueueKodoGatewayBelowStartupQuorum", {}),)),
    Trouble("K-32: a Gateway that sees two Brokers", {series("rustqueue_proxy_broker_backends", GATEWAYS, "g-2"): "2"}, (("RustQueueKodoStatsInventoryIncomplete", {}),)),
]


def groups(kodo: bool, queue: str = "rustqueue") -> chart.Object:
    profile: chart.Object = {"imagePullPolicy": "Never", "kodoCompatibility": {"enabled": True}} if kodo else {}
    manifests = chart.render({"monitoring": {"prometheusRule": {"enabled": True}}, "queue": {"name": queue, **profile}}, "--show-only", "templates/monitoring.yaml")
    spec: chart.Object = chart.objects(manifests)["PrometheusRule/try-rustqueue"]["spec"]
    return spec


def filled(text: str, labels: dict[str, str]) -> str:
    for name, value in labels.items():
        text = text.replace("{{ $labels.%s }}" % name, value)
    return text


def test_of(trouble: Trouble, rules: list[chart.Object]) -> chart.Object:
    """For promtool: every alert, and what it is expected to say."""
    values = {**cluster(), **trouble.change}
    # The same cluster elsewhere has every trouble at once, and is none of ours.
    elsewhere = {s.replace('"%s"' % chart.NAMESPACE, '"other"'): v for t in TROUBLES for s, v in t.change.items()}
    checks = []
    for rule in rules:
        expected = []
        for name, labels in trouble.raises:
            if name == rule["alert"]:
                said = {k: filled(text, labels) for k, text in rule["annotations"].items()}
                expected.append({"exp_labels": {**rule["labels"], **labels}, "exp_annotations": said})
        checks.append({"eval_time": WHEN, "alertname": rule["alert"], "exp_alerts": expected})
    inputs = [{"series": s, "values": (v if "+" in v else v + "+0") + LATER} for s, v in {**values, **elsewhere}.items() if v is not None]
    return {"interval": "30s", "input_series": inputs, "alert_rule_test": checks}


def promtool(folder: pathlib.Path, *arguments: str) -> str | None:
    done = subprocess.run(["promtool", *arguments], cwd=folder, capture_output=True, text=True)
    return None if done.returncode == 0 else done.stdout + done.stderr


def queries() -> chart.Object:
    """What the dashboard asks Prometheus, as rules."""
    panels = json.loads((chart.CHART / "dashboards" / "rustqueue.json").read_text())["panels"]
    asked = [target["expr"].replace("$__rate_interval", "5m").replace("$__range", "1h") for panel in panels for target in panel["targets"]]
    return {"groups": [{"name": "dashboard", "rules": [{"record": "query:%d" % number, "expr": expr} for number, expr in enumerate(asked)]}]}


def cases() -> Iterator[tuple[str, str | None]]:
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "queries.yaml").write_text(json.dumps(queries()))
        yield "promtool check rules: queries of the dashboard", promtool(folder, "check", "rules", "queries.yaml")
        rules = groups(kodo=True)
        (folder / "rules.yaml").write_text(json.dumps(rules))
        yield "promtool check rules", promtool(folder, "check", "rules", "rules.yaml")
        alerts = rules["groups"][0]["rules"]
        raised = {name for trouble in TROUBLES for name, _ in trouble.raises}
        yield "every alert has a trouble that raises it", ", ".join(sorted(raised ^ {rule["alert"] for rule in alerts})) or None
        phases = {phase for rule in alerts for names in re.findall(r'phase=~?"([^"]+)"', rule["expr"]) for phase in names.split("|")}
        known = set(re.findall(r'"(\w+)"', (chart.ROOT / "core" / "api" / "phase.cc").read_text()))
        yield "every phase in an alert is one that the operator reports", ", ".join(sorted(phases - known)) or None
        for trouble in TROUBLES:
            whole = {"rule_files": ["rules.yaml"], "evaluation_interval": "30s", "tests": [test_of(trouble, alerts)]}
            (folder / "test.yaml").write_text(yaml.safe_dump(whole))
            yield "alerts: " + trouble.name, promtool(folder, "test", "rules", "test.yaml")
        plain = {rule["alert"] for rule in groups(kodo=False)["groups"][0]["rules"]}
        kodo = {rule["alert"] for rule in alerts} - plain
        yield "alerts about Gateways are there only with them", None if len(kodo) == 3 and all("Kodo" in name for name in kodo) else str(kodo)
