"""Values that are refused before anything is installed, and what is said; and files as people save them."""
import pathlib, tempfile
from typing import Iterator

from tests.helm import chart

DIGEST = "rustqueue@sha256:" + 64 * "0"
KODO = {"enabled": True}
CLEANUP = "queue.kodoCompatibility.cleanupEnabled is disabled until cluster-wide atomic deletion is available"
PINNED = "queue.kodoCompatibility.enabled requires queue.image pinned by @sha256, or queue.imagePullPolicy=Never for a preloaded local image"
DURABLE = "queue.kodoCompatibility.enabled requires queue.publishAckMode=durable"
NAMELESS = "console.management.users requires console.management.userHeader, the header in which a proxy names them"
UNKNOWN = 'queue.brokerConfig has the unknown key "%s".%s To remove a key, use --reset-then-reuse-values and set it to null'
HOMELESS = " needs a home for the Topic, such as home: 1"
OUTSIDE = {"enabled": True, "sourceRanges": ["203.0.113.0/24"]}
BYPASSED = "queue.externalAccess.sourceRanges requires queue.networkPolicy.enabled and externalTrafficPolicy=Local, because node ports bypass the ranges of a Service"
SWITCH = {"requireCredentials": True, "clientTlsSecretName": "tls"}
VERIFIED = {**SWITCH, "clientTls": {"clientAuth": "require-verify"}}

# OP-99: the texts about queues are promised word for word.
TEMPLATES: list[tuple[chart.Object, str]] = [
    ({"queue": {"kodoCompatibility": {"cleanupEnabled": True}}}, CLEANUP),
    ({"queue": {"kodoCompatibility": {"enabled": True, "cleanupEnabled": True}}}, CLEANUP),
    ({"queue": {"kodoCompatibility": KODO}}, PINNED),
    ({"queue": {"kodoCompatibility": KODO, "image": "rustqueue:1"}}, PINNED),
    ({"queue": {"kodoCompatibility": KODO, "image": DIGEST + "0"}}, PINNED),
    ({"queue": {"kodoCompatibility": KODO, "image": DIGEST, "publishAckMode": "nsq_relaxed"}}, DURABLE),
    ({"queue": {"brokerConfig": {"queue": {"max_defer": "7d"}}}}, UNKNOWN % ("queue.max_defer", " Did you mean queue.max_defer_ms?")),
    ({"queue": {"brokerConfig": {"node_gap_bytes": "1Gi"}}}, UNKNOWN % ("node_gap_bytes", " Did you mean limits.node_gap_bytes?")),
    ({"queue": {"brokerConfig": {"queue.colour": "red"}}}, UNKNOWN % ("queue.colour", "")),
    ({"console": {"management": {"enabled": True, "users": ["operations"]}}}, NAMELESS),
    *(({"queue": {"replicas": 3, "topics": [{"name": "t", **entry}]}}, 'queue.topics "t": ' + text) for entry, text in (
        ({"channels": [{"name": "c", "maxRunningPerKey": 1}]}, 'maxRunningPerKey of Channel "c"' + HOMELESS),
        ({"uniqueSeconds": 0}, "uniqueSeconds" + HOMELESS),
        ({"schedule": "@daily Europe/Berlin"}, "schedule" + HOMELESS),
        ({"home": 5}, "home is 5, but there are at most 3 Brokers"),
        ({"home": 1, "schedule": "0 0 7 * * *"},
         'schedule needs five fields (minute, hour, day of the month, month, day of the week), which a time zone may follow, but is "0 0 7 * * *"'),
        ({"home": 1, "channels": [{"name": "c", "rate": "fast"}]}, 'rate of Channel "c" must be a rate such as 10/s, 500/m or 100/h, but is "fast"'))),
    ({"queue": {"kodoCompatibility": KODO, "topics": [{"name": "t", "home": 1}]}}, 'queue.topics "t": home cannot be used with queue.kodoCompatibility.enabled'),
    ({"queue": {"replicas": 2, "minBrokers": 3}}, "queue.replicas is 2, which is below queue.minBrokers: lower that from 3 too"),
    ({"queue": {"replicas": 4, "maxBrokers": 3}}, "queue.replicas is 4, which is above queue.maxBrokers: raise that from 3 too"),
    ({"queue": {"replicas": 4, "kodoCompatibility": KODO}}, "queue.replicas is 4, but queue.kodoCompatibility.enabled requires 3"),
    ({"queue": {"externalAccess": {"enabled": True}}}, "queue.externalAccess.enabled requires queue.externalAccess.sourceRanges or queue.requireCredentials"),
    *(({"queue": {"proxyService": {"type": kind}}}, "queue.proxyService.type=%s requires queue.proxyService.sourceRanges or queue.requireCredentials" % kind)
      for kind in ("LoadBalancer", "NodePort")),
    ({"queue": {"proxyService": {"type": "NodePort", "sourceRanges": ["203.0.113.0/24"]}, "networkPolicy": {"enabled": False}}},
     "queue.proxyService.type=NodePort requires queue.networkPolicy.enabled, which enforces its source ranges, or queue.requireCredentials"),
    ({"queue": {"externalAccess": OUTSIDE, "kodoCompatibility": KODO}}, "queue.externalAccess.enabled cannot be used with queue.kodoCompatibility.enabled"),
    ({"queue": {"httpConsumers": True, "followOwners": False}},
     "queue.httpConsumers requires queue.followOwners, because busy workers do not create their Channel on a new Broker"),
    ({"queue": {"httpConsumers": True, "kodoCompatibility": KODO}}, "queue.httpConsumers cannot be used with queue.kodoCompatibility.enabled"),
    ({"queue": {"httpConsumers": True, "brokerConfig": {"queue.http_consumers": False}}},
     "queue.httpConsumers is true, but queue.brokerConfig turns queue.http_consumers off; remove that key"),
    ({"queue": {"externalAccess": OUTSIDE, "followOwners": False}},
     "queue.externalAccess.enabled requires queue.followOwners, because a new Broker takes publishes before its address exists"),
    ({"queue": {"externalAccess": OUTSIDE, "networkPolicy": {"enabled": False}}}, BYPASSED),
    ({"queue": {"externalAccess": {**OUTSIDE, "externalTrafficPolicy": "Cluster"}}}, BYPASSED),
    ({"queue": {"externalAccess": {**OUTSIDE, "hostTemplate": "queue.example"}}},
     "queue.externalAccess.hostTemplate requires {ordinal}, because each Broker has its own load balancer"),
    ({"queue": {"usersSecretName": "users", "auth": {"addresses": ["auth:80"]}}}, "queue.usersSecretName cannot be used with queue.auth.addresses"),
    ({"queue": {"usersSecretName": "users", "kodoCompatibility": KODO}},
     "queue.usersSecretName cannot be used with queue.kodoCompatibility.enabled, because a Gateway does not support AUTH"),
    ({"queue": {"clientTlsSecretName": "tls", "proxyTlsSecretName": "tls"}},
     "queue.proxyTlsSecretName requires another Secret in queue.clientTlsSecretName, because the proxy must not have the Brokers' key"),
    ({"queue": {"clientTls": {"required": True}}}, "queue.clientTls.required requires queue.clientTlsSecretName"),
    ({"queue": {"requireCredentials": True, "auth": {"addresses": ["auth:80"]}}}, "queue.requireCredentials requires queue.clientTlsSecretName"),
    ({"queue": {**SWITCH, "clientTls": {"clientAuth": "require"}}}, "queue.requireCredentials requires queue.usersSecretName, queue.auth.addresses or queue.clientTls.clientAuth=require-verify"),
    ({"queue": {**VERIFIED, "websocket": {"enabled": True}}},
     "queue.requireCredentials with queue.websocket.enabled requires queue.usersSecretName or queue.auth.addresses, because a live feed has no client certificate"),
    ({"queue": {**VERIFIED, "networkPolicy": {"enabled": False}}, "console": {"management": {"enabled": True}}},
     "queue.requireCredentials with console.management.enabled requires queue.networkPolicy.enabled, because the Console has no login"),
    ({"queue": {**VERIFIED, "networkPolicy": {"enabled": False}}, "console": {"management": {"deadLetters": True}}},
     "queue.requireCredentials with console.management.deadLetters requires queue.networkPolicy.enabled, because the Console has no login"),
    ({"console": {"management": {"deadLetters": True, "users": ["support"]}}},
     "console.management.users requires console.management.userHeader, the header in which a proxy names them"),
    ({"queue": {**VERIFIED, "kodoCompatibility": KODO}}, "queue.requireCredentials cannot be used with queue.kodoCompatibility.enabled, because a Gateway has no TLS"),
    *(({"queue": {"clientTlsSecretName": "tls", "clientTls": {"clientAuth": policy}, "kodoCompatibility": KODO}},
       "queue.clientTls.clientAuth=%s cannot be used with queue.kodoCompatibility.enabled, because a Gateway has no TLS" % policy) for policy in ("require", "require-verify")),
    ({"queue": {"clientTls": {"clientAuth": "require-verify"}}}, "queue.clientTls.clientAuth=require-verify requires queue.clientTlsSecretName"),
    ({"queue": {"clientTls": {"required": True}, "kodoCompatibility": KODO}},
     "queue.clientTls.required cannot be used with queue.kodoCompatibility.enabled, because a Gateway has no TLS"),
]
SCHEMA: list[tuple[chart.Object, str]] = [
    ({"queue": {"storagSize": "1Gi"}}, "at '/queue': additional properties 'storagSize' not allowed"),
    ({"queue": {"replicas": 0}}, "at '/queue/replicas': minimum: got 0, want 1"),
    ({"queue": {"minBrokers": 0}}, "at '/queue/minBrokers': minimum: got 0, want 1"),
    ({"queue": {"publishAckMode": "fast"}}, "at '/queue/publishAckMode': value must be one of 'durable', 'write_ack', 'nsq_relaxed'"),
    ({"queue": {"proxyNodeSelector": {"pool": True}}}, "at '/queue/proxyNodeSelector/pool': got boolean, want string"),
    ({"queue": {"topics": [{"name": "a", "max_backlog_bytes": "1Gi"}]}}, "at '/queue/topics/0': additional properties 'max_backlog_bytes' not allowed"),
    ({"queue": {"topics": ["a", {"name": "b", "overflow": "drop"}]}}, "at '/queue/topics/1/overflow': value must be one of 'refuse', 'drop_oldest'"),
    ({"queue": {"topics": [{"name": "a", "channels": [{"maxDeliveries": 1}]}]}}, "at '/queue/topics/0/channels/0': missing property 'name'"),
    ({"queue": {"name": "My_Queue"}}, "at '/queue/name': 'My_Queue' does not match pattern"),
    ({"operator": {"image": {"tag": 1.1}}}, "at '/operator/image/tag': got number, want string"),
    ({"operator": None}, "at '': missing property 'operator'"),
    ({"console": {"management": {"unlockSeconds": 59}}}, "at '/console/management/unlockSeconds': minimum: got 59, want 60"),
    ({"console": {"management": {"users": ["one,two"]}}}, "at '/console/management/users/0': 'one,two' does not match pattern"),
    # One that says nothing would be as if nobody was named.
    ({"console": {"management": {"hosts": ["https://ops.example"]}}}, "at '/console/management/hosts/0': 'https://ops.example' does not match pattern"),
    ({"console": {"management": {"users": [" "]}}}, "at '/console/management/users/0': ' ' does not match pattern"),
    ({"imagePullSecrets": ["my-registry"]}, "at '/imagePullSecrets/0': got string, want object"),
]
# A values file, and the same as other editors save it.
FILE = "queue:\n  storageSize: 200Gi   # größer\n  rollout:\n    retryNonce: 2026-12-22\n"
SAVED = {"with the line ends of Windows": FILE.replace("\n", "\r\n").encode(), "with a byte-order mark": FILE.encode("utf-8-sig"), "without a last line end": FILE.rstrip("\n").encode()}


def said(values: chart.Object, *arguments: str) -> str:
    try:
        chart.render(values, *arguments)
    except chart.Refused as refused:
        return str(refused)
    return ""


def two_spellings() -> Iterator[tuple[str, str | None]]:
    """A values file has a dotted key of the Broker, and --set changes it."""
    values = {"queue": {"brokerConfig": {"queue.max_defer_ms": 86400000}}}
    nested, dotted = "queue.brokerConfig.queue.max_defer_ms=", "queue.brokerConfig.queue\\.max_defer_ms="
    for value in ("7d", "0", "null"):
        found = said(values, "--set", nested + value)
        named = "sets queue.max_defer_ms twice" in found and dotted in found
        yield "refused: a second spelling with the value " + value, None if named else found or "it was rendered"
    yield "two spellings may agree", said(values, "--set-string", nested + "86400000") or None
    changed = chart.render(values, "--set", dotted + "7d")
    yield "the advised --set changes a dotted key", None if "queue.max_defer_ms: 7d" in changed else "the key is unchanged"


def cases() -> Iterator[tuple[str, str | None]]:
    yield from two_spellings()
    limited = {"name": "c", "rate": "600 / Min", "ratePerKey": "2/s", "maxRunning": 1}
    for schedule in ("30 2 * * MON-FRI", " 30 2 * * *  Europe/Berlin", "@daily"):
        topics = [{"name": "t", "home": 3, "schedule": schedule, "channels": [limited, "plain"]}]
        yield "limits and the schedule %s are accepted" % schedule, said({"queue": {"replicas": 3, "topics": topics}}) or None
    yield "an unknown key can be removed", said({"queue": {"brokerConfig": {"queue": {"max_defer": "7d"}}}}, "--set", "queue.brokerConfig.queue.max_defer=null") or None
    for values, wanted in TEMPLATES:
        found = said(values)
        yield "refused: %s" % values, None if found.splitlines()[:1] and found.splitlines()[0].endswith("): " + wanted) else found or "it was rendered"
        yield "not without a queue: %s" % values, said({**values, "queue": {"create": False, **values.get("queue", {})}}) or None
    for values, wanted in SCHEMA:
        found = said(values)
        yield "refused: %s" % values, None if wanted in found else found or "it was rendered"
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder) / "values.yaml"
        path.write_text(FILE)
        plain = chart.render({}, "--values", str(path))
        yield "a values file", None if "storageSize: 200Gi" in plain and "retryNonce: \"2026-12-22\"" in plain else plain
        for how, content in SAVED.items():
            path.write_bytes(content)
            yield "a values file " + how, said({}, "--values", str(path)) or (None if chart.render({}, "--values", str(path)) == plain else "it means something else")
        path.write_text(FILE.replace("  ", "\t"))
        found = said({}, "--values", str(path))
        yield "a values file with tabs is refused with the line", None if "line 2: found character that cannot start any token" in found else found or "it was rendered"
