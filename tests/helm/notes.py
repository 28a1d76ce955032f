"""What is said after an installation. Helm prints it only with a cluster at hand, so a copy of the chart writes it into a manifest."""
import pathlib, re, shutil, tempfile
from typing import Iterator

import yaml

from tests.helm import chart

SAID = 'notes: {{ include (print $.Template.BasePath "/NOTES.txt") . | toJson }}\n'
CONSOLE = "kubectl port-forward -n prod service/rustqueue-console 4180"
UNLOCK = "unlock it with prod/rustqueue. "
READS = "It changes nothing. console.management.deadLetters"
LONE = "A single Broker is not restarted"
OPEN, DELETE = "WARNING: without queue.requireCredentials=true", "- delete Topics through the Console"
TOKEN = "NOTE: HTTP producers must send the publish-token of the Secret "
NO_POD, NO_POLICIES = "It admits no Pod until console.allowedFrom lists one", {"networkPolicy": {"enabled": False}}
TLS = {"clientTlsSecretName": "tls"}
VERIFIED = {**TLS, "clientTls": {"clientAuth": "require-verify"}}
CLEAR, HTTPS = "NOTE: these stay in clear text", "speaks NSQ, https://rustqueue-proxy.prod.svc:4152 HTTPS.\n"
LEVEL, PULLING = "queue.storageFeatureLevel=3 restarts", "HTTP workers use the proxy"
NAMESPACE, LISTING, PROMETHEUS = "admits only namespace prod ", "{networkPolicy: {extraFrom: [{namespaceSelector:", "List the namespace of Prometheus"


def values_of(name: str) -> chart.Object:
    values: chart.Object = yaml.safe_load((chart.CHART / name).read_text())
    return values


# Values, what the notes say then, and what they do not.
CASES: list[tuple[str, chart.Object, list[str], list[str]]] = [
    ("how to begin", {}, ["kubectl label node NODE rustqueue.io/eligible=true\n", "kubectl wait -n prod --for=condition=Ready --timeout=5m rustqueue/rustqueue\n",
                          "rustqueue-proxy.prod.svc:4150", "http://rustqueue-proxy.prod.svc:4151", "http://rustqueue-discovery.prod.svc:4161",
                          "/v1/ws/topics/<topic> with subprotocol rustqueue.live.v1", "keeps the PVCs", LONE, CONSOLE, READS, "-f helm/rustqueue/crds"],
     [UNLOCK, "WARNING", "Producers outside", "ext-lookup", CLEAR, HTTPS]),
    ("the defaults", {}, [NAMESPACE, LISTING, PULLING, "helm test -n prod try --logs "], [LEVEL, PROMETHEUS, "test.args"]),
    ("a low level", {"queue": {"storageFeatureLevel": 1}}, [LEVEL, "ask for storage feature level 1."], []),
    ("no pulling", {"queue": {"httpConsumers": False}}, [], ["HTTP workers"]),
    ("ServiceMonitors", {"monitoring": {"serviceMonitor": {"enabled": True}}}, [LISTING, PROMETHEUS], []),
    ("listed clients", {"queue": {"networkPolicy": {"allowedFrom": [{"podSelector": {}}]}}}, ["only the clients in queue.networkPolicy.allowedFrom", LISTING], [NAMESPACE]),
    ("no NetworkPolicies", {"queue": {"networkPolicy": {"enabled": False}}}, [], ["NOTE"]),
    ("every way in", {"queue": {**VERIFIED, "requireCredentials": True, "usersSecretName": "users", "websocket": {"enabled": True}, "proxyService": {"type": "NodePort"},
                                "externalAccess": {"enabled": True, "sourceRanges": ["203.0.113.0/24"]}}, "console": {"management": {"enabled": True}}}, [], ["WARNING"]),
    ("a fixed count needs no Nodes to be counted", {"rbac": {"clusterRead": False}, "queue": {"replicas": 2}}, [], ["WARNING", LONE]),
    ("a trial", values_of("values-trial.yaml"), ["minute:\n  kubectl wait", PULLING], [LEVEL, "kubectl label", LONE]),
    ("the operator alone", {"queue": {"create": False}}, ["is in namespace prod"], ["Broker", "Console"]),
    ("without a Console", {"console": {"enabled": False}}, [], ["Console"]),
    ("a Console that changes things", {"console": {"management": {"enabled": True}}}, [CONSOLE, UNLOCK, "console.management.hosts"], [READS]),
    ("a Broker that may be restarted", {"queue": {"rollout": {"allowLoneBrokerRestart": True}}}, [], [LONE]),
    ("several Brokers", {"queue": {"minBrokers": 2}}, [], [LONE]),
    ("no rights to count Nodes", {"rbac": {"clusterRead": False}}, ["WARNING: without rbac.clusterRead"], []),
    ("no need to count them", {"rbac": {"clusterRead": False}, "queue": {"minBrokers": 2, "maxBrokers": 2}}, [], ["WARNING"]),
    ("producers outside the cluster", {"queue": {"proxyService": {"type": "NodePort", "sourceRanges": ["203.0.113.0/24"]}}},
     ["\nProducers outside the cluster: kubectl get -n prod service/rustqueue-external # for proxyService.sourceRanges\n"], []),
    ("consumers outside the cluster", {"queue": {"externalAccess": {"enabled": True, "sourceRanges": ["203.0.113.0/24"]}}},
     ["\nConsumers outside the cluster: kubectl get -n prod service/rustqueue-ext-lookup\n", "keeps the source address"], []),
    ("the Kodo profile", {"queue": {"imagePullPolicy": "Never", "kodoCompatibility": {"enabled": True}}},
     ["--for=condition=KodoGatewaysAdvertised", "helm upgrade try CHART -n prod --reset-then-reuse-values", "--set-string queue.kodoCompatibility.producerRestartNonce="], ["WARNING"]),
    ("the Kodo profile without NetworkPolicies", {"queue": {"imagePullPolicy": "Never", "kodoCompatibility": {"enabled": True}, "networkPolicy": {"enabled": False}}},
     ["WARNING: without queue.networkPolicy.enabled"], []),
    ("a login proxy that every Pod can bypass", {"console": {"management": {"enabled": True, "userHeader": "X-User"}}, "queue": NO_POLICIES},
     ["every Pod can send X-User to the Console"], ["It admits"]),
    ("a login proxy that is not listed yet", {"console": {"management": {"enabled": True, "userHeader": "X-User"}}}, [NO_POD], ["X-User"]),
    ("a login proxy that is the only peer", {"console": {"management": {"enabled": True, "userHeader": "X-User"}, "allowedFrom": [{"podSelector": {"matchLabels": {"app": "login"}}}]}},
     ["It admits only console.allowedFrom"], ["X-User", DELETE]),
    ("TLS alone", {"queue": TLS}, [OPEN, "- publish over HTTP\n  - publish and consume over NSQ without credentials\n"], [DELETE]),
    ("Brokers with a certificate", {"queue": TLS}, [CLEAR, "port 4151; queue.proxyTlsSecretName gives them HTTPS"], [HTTPS]),
    ("a proxy with a certificate", {"queue": {**TLS, "proxyTlsSecretName": "proxy", "usersSecretName": "users", "requireCredentials": True}},
     [HTTPS, CLEAR, "port 4151\n", "peeked bodies", "- live feeds, lookups, statistics and metrics"], ["WARNING"]),
    ("Kodo has no HTTPS", {"queue": {**TLS, "proxyTlsSecretName": "proxy", "imagePullPolicy": "Never", "kodoCompatibility": {"enabled": True}}}, [CLEAR], ["4152"]),
    ("certificates leave only the live feeds open", {"queue": {**VERIFIED, "websocket": {"enabled": True}}}, [OPEN, "can\n  - read live feeds"], []),
    ("certificates alone", {"queue": VERIFIED}, [TOKEN + "rustqueue-auth.", "let queue.requireCredentials generate it", "test.args"], ["WARNING"]),
    ("certificates that nobody verifies", {"queue": {**TLS, "clientTls": {"clientAuth": "require"}}}, [TOKEN, "can\n  - publish and consume over NSQ"], []),
    ("certificates and users", {"queue": {**VERIFIED, "usersSecretName": "users"}}, ["must send a user's token, or the publish-token"], ["WARNING"]),
    ("AUTH alone", {"queue": {"auth": {"addresses": ["auth:80"]}, "websocket": {"enabled": True}, "registrySecretName": "mine"}},
     [OPEN, "- send its AUTH secret in clear text", TOKEN + "mine."], ["- read live feeds", "- publish over HTTP", "generate it"]),
    ("users alone", {"queue": {**TLS, "usersSecretName": "users"}}, ["can\n  - send its AUTH secret in clear text"], ["- publish"]),
    ("users who must use TLS", {"queue": {**TLS, "usersSecretName": "users", "clientTls": {"required": True}}}, [], [OPEN]),
    ("management alone", {"console": {"management": {"enabled": True}}}, [OPEN, NO_POD], [DELETE]),
    ("management without NetworkPolicies", {"console": {"management": {"enabled": True}}, "queue": NO_POLICIES}, [OPEN, DELETE], [NO_POD]),
    ("failed jobs without NetworkPolicies", {"console": {"management": {"deadLetters": True}}, "queue": NO_POLICIES},
     [UNLOCK, OPEN, "- discard failed jobs through the Console"], [READS, DELETE]),
    ("failed jobs with credentials", {"queue": {**VERIFIED, "requireCredentials": True}, "console": {"management": {"deadLetters": True}}},
     ["It admits no Pod"], ["WARNING"]),
    ("credentials are required", {"queue": {**VERIFIED, "requireCredentials": True}, "console": {"management": {"enabled": True, "userHeader": "X-User"}}},
     ["needs test.secretName and test.args", "It admits no Pod"], ["WARNING"]),
    ("a Job for the definitions", {"crds": {"upgradeJob": {"enabled": True}}}, [], ["Before an upgrade"]),
]


def cases() -> Iterator[tuple[str, str | None]]:
    with tempfile.TemporaryDirectory() as folder:
        copy = pathlib.Path(folder) / "rustqueue"
        shutil.copytree(chart.CHART, copy)
        (copy / "templates" / "said.yaml").write_text(SAID)
        for name, values, there, absent in CASES:
            notes = yaml.safe_load(chart.render(values, "--show-only", "templates/said.yaml", of=copy))["notes"]
            wrong = ["not there: " + text for text in there if text not in notes] + ["there: " + text for text in absent if text in notes]
            lines = re.split(r"\n\n(?:WARNING|NOTE):", notes)[0].splitlines()
            if len(lines) > 24 or max(map(len, lines)) > 120:
                wrong.append("before their warnings, they exceed a screen of 24 lines and 120 columns")
            yield "notes: " + name, "; ".join(wrong) or None
