"""Each switch of the chart, and everything that it changes. All else is as in objects.yaml."""
from dataclasses import dataclass, field

import yaml

from tests.helm.chart import CHART, Object
from tests.helm.difference import GONE

OPERATOR = "try-rustqueue-operator"
DEPLOYMENT = "Deployment/%s" % OPERATOR
POD = DEPLOYMENT + ".spec.template.spec"
CONTAINER = POD + ".containers[0]"
OPERATOR_POLICY = "NetworkPolicy/%s" % OPERATOR
OWN_PODS = {"podSelector": {"matchLabels": {"app.kubernetes.io/name": "rustqueue", "app.kubernetes.io/instance": "rustqueue"}}}
SHOP = {"namespaceSelector": {"matchLabels": {"team": "shop"}}}
SPEC = "RustQueue/rustqueue.spec"
CONSOLE = tuple(kind + "/rustqueue-console" for kind in ("NetworkPolicy", "ServiceAccount", "Role", "RoleBinding", "Service", "Deployment"))
CONSOLE_POD = CONSOLE[-1] + ".spec.template.spec"
CONSOLE_CONTAINER = CONSOLE_POD + ".containers[0]"


def console_env(**values: str) -> list[Object]:
    named = {"RUSTQUEUE_NAME": "rustqueue", "RUSTQUEUE_CONSOLE_TOKEN_FILE": "/run/secrets/rustqueue/console-token", "RUSTQUEUE_CONSOLE_POLL_SECONDS": "2",
             "RUSTQUEUE_CONSOLE_CATALOG_REFRESH_SECONDS": "30", "RUSTQUEUE_CONSOLE_HISTORY_MINUTES": "15",
             "RUSTQUEUE_CONSOLE_MANAGEMENT_ENABLED": "false", "RUSTQUEUE_CONSOLE_MANAGEMENT_UNLOCK_SECONDS": "1800", "RUSTQUEUE_CONSOLE_TOMBSTONE_SECONDS": "600", **values}
    own = [{"name": name, "valueFrom": {"fieldRef": {"fieldPath": "metadata." + path}}} for name, path in (("POD_NAMESPACE", "namespace"), ("POD_NAME", "name"))]
    return [*own, *({"name": name, "value": value} for name, value in named.items())]


@dataclass(frozen=True)
class Switch:
    name: str
    values: Object
    changes: Object = field(default_factory=dict)
    # Objects that it adds. They stand in objects.yaml, too.
    more: tuple[str, ...] = ()


WIDE = "/prod-try-rustqueue-"
CRDS = (*(kind + "/try-rustqueue-crds" for kind in ("ServiceAccount", "Job")), *(kind + WIDE + "crds" for kind in ("ClusterRole", "ClusterRoleBinding")))
MONITORS = tuple("ServiceMonitor/try-rustqueue-" + of for of in ("runtime", "kodo-gateway", "operator"))
ALERTS, DASHBOARD = "PrometheusRule/try-rustqueue", "ConfigMap/try-rustqueue-dashboard"
OPTIONAL = {*CRDS, *MONITORS, ALERTS, DASHBOARD}
ALL_OPTIONAL = {"crds": {"upgradeJob": {"enabled": True}}, "monitoring": {part: {"enabled": True} for part in ("serviceMonitor", "prometheusRule", "dashboards")}}


# What the Console has from there.
SHARED = {"image": CONSOLE_CONTAINER + ".image", "imagePullPolicy": CONSOLE_CONTAINER + ".imagePullPolicy", "registrySecretName": CONSOLE_POD + ".volumes[0].secret.secretName"}


def queue(name: str, values: Object, **fields: object) -> Switch:
    """A value below `queue` that changes these fields of the object, `a__b` being b in a."""
    changes = {"%s.%s" % (SPEC, at.replace("__", ".")): value for at, value in fields.items()}
    return Switch(name, {"queue": values}, {**changes, **{SHARED[at]: value for at, value in fields.items() if at in SHARED}})


TOLERATION = {"key": "dedicated", "operator": "Exists", "effect": "NoSchedule"}
PEER = {"namespaceSelector": {"matchExpressions": [{"key": "team", "operator": "In", "values": ["a", "b"]}]}, "podSelector": {"matchLabels": {"app": "x"}}}
ORDERS = {"name": "orders", "maxBacklogBytes": 10 << 30, "overflow": "drop_oldest", "keepFinishedSeconds": "24h", "ttlSeconds": 0, "maxDeferSeconds": "30d", "home": 1, "uniqueSeconds": "1h", "channels": [{"name": "billing", "maxDeliveries": 0}]}
PULLS_BY_VARIABLE = {"broker": {"env": [{"name": "RUSTQUEUE_QUEUE_HTTP_CONSUMERS", "value": "true"}]}}
ZONES = {"topologyKey": "topology.kubernetes.io/zone", "whenUnsatisfiable": "ScheduleAnyway"}
AFFINITY = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "preference": {"matchExpressions": [{"key": "pool", "operator": "Exists"}]}}]}}
ADDITIONS = {"affinity": AFFINITY, "env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "s", "key": "a"}}}],
             "volumes": [{"name": "scratch", "emptyDir": {}}], "volumeMounts": [{"name": "scratch", "mountPath": "/scratch"}]}
OUTSIDE = {"enabled": True, "hostTemplate": "b{ordinal}.example", "annotations": {"a": "b"}, "sourceRanges": ["203.0.113.0/24"]}
SECRETS = [{"name": "my-registry"}]
RELABELING = {"action": "labeldrop", "regex": "endpoint"}

READS = ["get", "list", "watch"]
NO_POD = {CONSOLE[0] + ".spec.ingress": GONE}
# Without this label, the operator's policy for an older installation does not open the Console.
OWN_PEERS = {CONSOLE[-1] + ".spec.template.metadata.labels.rustqueue.io/peers-of": GONE}
MANAGED = {**NO_POD, **OWN_PEERS, SPEC + ".consoleManagementEnabled": True, "Role/rustqueue-console.rules": [
    {"apiGroups": ["rustqueue.io"], "resources": ["rustqueues"], "resourceNames": ["rustqueue"], "verbs": ["get"]},
    {"apiGroups": [""], "resources": ["pods", "persistentvolumeclaims", "events"], "verbs": READS},
    {"apiGroups": ["rustqueue.io"], "resources": ["rustqueuetopics", "rustqueuechannels"], "verbs": [*READS, "create", "update", "patch", "delete"]},
    {"apiGroups": [""], "resources": ["events"], "verbs": ["create", "patch"]},
]}
AMD64 = {"kubernetes.io/arch": "amd64"}
SECURED = {"requireCredentials": True, "clientTlsSecretName": "tls", "auth": {"addresses": ["auth:80"]}}
WITH_USERS = {"requireCredentials": True, "clientTlsSecretName": "tls", "proxyTlsSecretName": "proxy-tls", "usersSecretName": "users"}
LETTERS = {**NO_POD, **OWN_PEERS, SPEC + ".consoleDeadLetters": True, CONSOLE_CONTAINER + ".env": console_env(RUSTQUEUE_CONSOLE_DEAD_LETTERS="true")}

SWITCHES = [
    Switch("OP-100: one operator has no disruption budget", {"operator": {"replicas": 1}}, {DEPLOYMENT + ".spec.replicas": 1, "PodDisruptionBudget/" + OPERATOR: GONE}),
    Switch("the budget can be left out", {"operator": {"podDisruptionBudget": {"enabled": False}}}, {"PodDisruptionBudget/" + OPERATOR: GONE}),
    Switch("an image of one's own", {"operator": {"image": {"repository": "registry.example/op", "tag": "1.10", "pullPolicy": "Always"}}},
           {CONTAINER + ".image": "registry.example/op:1.10", CONTAINER + ".imagePullPolicy": "Always"}),
    Switch("the log level", {"operator": {"log": "debug"}}, {CONTAINER + ".env[2].value": "debug"}),
    Switch("resources", {"operator": {"resources": {"limits": {"cpu": None}}}}, {CONTAINER + ".resources.limits.cpu": GONE}),
    Switch("where the operator runs", {"operator": {"nodeSelector": {"pool": "system"}, "tolerations": [TOLERATION], "priorityClassName": "system-cluster-critical"}},
           {POD + ".nodeSelector": {"pool": "system"}, POD + ".tolerations": [TOLERATION], POD + ".priorityClassName": "system-cluster-critical"}),
    Switch("a private registry is for every Pod", {"imagePullSecrets": SECRETS}, {POD + ".imagePullSecrets": SECRETS, SPEC + ".imagePullSecrets": SECRETS, CONSOLE_POD + ".imagePullSecrets": SECRETS}),
    Switch("without rights in the whole cluster", {"rbac": {"clusterRead": False}, "queue": {"minBrokers": 3, "maxBrokers": 3}},
           {"ClusterRole" + WIDE + "operator-cluster-read": GONE, "ClusterRoleBinding" + WIDE + "operator-cluster-read": GONE, SPEC + ".minBrokers": 3, SPEC + ".maxBrokers": 3,
            CONTAINER + ".env": [{"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}, {"name": "WATCH_NAMESPACE", "value": "prod"},
                                 {"name": "RUST_LOG", "value": "rustqueue_operator=info"}, {"name": "RUSTQUEUE_OPERATOR_CLUSTER_READ", "value": "false"}]}),
    Switch("users and groups are the platform's", {"podSecurity": "Platform"},
           {SPEC + ".podSecurity": "Platform", **dict.fromkeys((pod + ".securityContext." + who for pod in (POD, CONSOLE_POD) for who in ("runAsUser", "runAsGroup")), GONE)}),
    Switch("the operator alone", {"queue": {"create": False}}, dict.fromkeys(("RustQueue/rustqueue", *CONSOLE), GONE)),
    Switch("definitions are upgraded by a Job", {"crds": {"upgradeJob": {"enabled": True}}}, more=CRDS),
    Switch("monitors", {"monitoring": {"serviceMonitor": {"enabled": True}}}, more=MONITORS),
    Switch("monitors that a Prometheus selects", {"monitoring": {"serviceMonitor": {"enabled": True, "interval": "1m", "scrapeTimeout": "5s", "labels": {"release": "p"}, "relabelings": [RELABELING]}}},
           {at: value for monitor in MONITORS for at, value in {
               monitor + ".metadata.labels.release": "p", monitor + ".spec.endpoints[0].interval": "1m", monitor + ".spec.endpoints[0].scrapeTimeout": "5s",
               monitor + ".spec.endpoints[0].relabelings": [RELABELING]}.items()}, more=MONITORS),
    Switch("alerts", {"monitoring": {"prometheusRule": {"enabled": True, "labels": {"release": "p"}}}}, {ALERTS + ".metadata.labels.release": "p"}, more=(ALERTS,)),
    Switch("a dashboard", {"monitoring": {"dashboards": {"enabled": True, "namespace": "grafana", "labels": {"folder": "queues"}}}},
           {DASHBOARD + ".metadata.namespace": "grafana", DASHBOARD + ".metadata.labels.folder": "queues"}, more=(DASHBOARD,)),
    Switch("no Console, and nobody who changes anything", {"console": {"enabled": False, "management": {"enabled": True}}}, dict.fromkeys(CONSOLE, GONE)),
    Switch("OP-100: the Console changes Topics and Channels", {"console": {"management": {"enabled": True}}},
           {**MANAGED, CONSOLE_CONTAINER + ".env[7].value": "true"}),
    Switch("failed jobs need no rights in Kubernetes", {"console": {"management": {"deadLetters": True}}}, LETTERS),
    Switch("their errors", {"console": {"management": {"deadLetters": True, "deadLetterErrors": True}}}, {**LETTERS, SPEC + ".consoleDeadLetterErrors": True}),
    Switch("errors alone open nothing", {"console": {"management": {"deadLetterErrors": True}}}, {}),
    Switch("no Console, and no routes for it", {"console": {"enabled": False, "management": {"deadLetters": True}}}, dict.fromkeys(CONSOLE, GONE)),
    Switch("who may do so, and for how long", {"console": {"management": {"unlockSeconds": 60, "tombstoneSeconds": 86400, "userHeader": "X-Forwarded-User", "users": ["operations", "on call"]}}},
           {CONSOLE_CONTAINER + ".env": console_env(RUSTQUEUE_CONSOLE_MANAGEMENT_UNLOCK_SECONDS="60", RUSTQUEUE_CONSOLE_TOMBSTONE_SECONDS="86400",
                                                    RUSTQUEUE_CONSOLE_USER_HEADER="X-Forwarded-User", RUSTQUEUE_CONSOLE_MANAGEMENT_USERS="operations,on call")}),
    Switch("under which names", {"console": {"management": {"hosts": ["ops.example", "queue"]}}},
           {CONSOLE_CONTAINER + ".env": console_env(RUSTQUEUE_CONSOLE_MANAGEMENT_HOSTS="ops.example,queue")}),
    Switch("management without a value is off", {"console": {"management": None}}, {CONSOLE_CONTAINER + ".env": console_env()[:-3]}),
    Switch("--reuse-values of an older chart, and management", {"console": {"management": {"enabled": True, "unlockSeconds": None, "tombstoneSeconds": None, "userHeader": None, "users": None, "hosts": None}}},
           {**MANAGED, CONSOLE_CONTAINER + ".env": console_env(RUSTQUEUE_CONSOLE_MANAGEMENT_ENABLED="true")[:-2]}),
    Switch("a Console of one's own making", {"console": {"image": "registry.example/console:2", "imagePullPolicy": "Always", "pollIntervalSeconds": 5, "historyMinutes": 60, "basePath": "/queue",
                                                          "resources": {"requests": {"cpu": "1"}}}},
           {CONSOLE_CONTAINER + ".image": "registry.example/console:2", CONSOLE_CONTAINER + ".imagePullPolicy": "Always",
            CONSOLE_CONTAINER + ".env": console_env(RUSTQUEUE_CONSOLE_POLL_SECONDS="5", RUSTQUEUE_CONSOLE_HISTORY_MINUTES="60", RUSTQUEUE_CONSOLE_BASE_PATH="/queue"),
            CONSOLE_CONTAINER + ".resources.requests.cpu": "1"}),
    Switch("where the Console runs", {"console": {"nodeSelector": {"pool": "system"}, "tolerations": [TOLERATION], "priorityClassName": "high"}},
           {CONSOLE_POD + ".nodeSelector": {"pool": "system"}, CONSOLE_POD + ".tolerations": [TOLERATION], CONSOLE_POD + ".priorityClassName": "high"}),
    Switch("another chart depends on this one", {"global": {"imageRegistry": "x"}, "enabled": True}),

    Switch("keys of the Broker in every form",
           {"queue": {"brokerConfig": {"queue": {"max_defer_ms": "7d", "max_ack_gap": None}, "queue.max_defer_ms": "7d",
                                       "limits.node_gap_bytes": 10737418240, "limits.max_channel_consumers": 0,
                                       "metrics": {"statsd_memory": False, "statsd_prefix": "", "latency_quantiles": [0.5, 0.99]}}}},
           {SPEC + ".brokerConfig": {"queue.max_defer_ms": "7d", "limits.node_gap_bytes": "10737418240",
                                     "limits.max_channel_consumers": "0", "metrics.statsd_memory": "false",
                                     "metrics.statsd_prefix": "", "metrics.latency_quantiles": "0.5,0.99"}}),
    Switch("values-production.yaml", yaml.safe_load((CHART / "values-production.yaml").read_text()),
           {SPEC + ".minBrokers": 3, SPEC + ".rollout.timeoutSeconds": 3600, SPEC + ".podTemplate": dict.fromkeys(("broker", "discovery"), {"topologySpreadConstraints": [ZONES]}),
            SPEC + ".brokerResources.cpuRequest": "1", SPEC + ".brokerResources.memoryRequest": "2Gi", SPEC + ".brokerResources.memoryLimit": "2Gi"}),
    queue("image and size", {"image": "registry.example/queue@sha256:" + 64 * "a", "storageSize": "200Gi", "storageClassName": "fast", "minBrokers": 3},
          image="registry.example/queue@sha256:" + 64 * "a", storageSize="200Gi", storageClassName="fast", minBrokers=3),
    Switch("the operator's image lies beside the Broker's", {"queue": {"image": "registry.example/rustqueue:1.2"}, "operator": {"image": {"tag": "1.2"}}},
           {SPEC + ".image": "registry.example/rustqueue:1.2", SHARED["image"]: "registry.example/rustqueue:1.2",
            CONTAINER + ".image": "registry.example/rustqueue-operator:1.2"}),
    queue("a small volume keeps a tenth free", {"storageSize": "8Gi"}, storageSize="8Gi", minFreeBytes=858993459),
    queue("in any unit", {"storageSize": "1.5G", "minFreeBytes": None}, storageSize="1.5G", minFreeBytes=150000000),
    queue("as a fraction of a large unit", {"storageSize": ".05T"}, storageSize=".05T", minFreeBytes=5_000_000_000),
    queue("unless another reserve is given", {"storageSize": "8Gi", "minFreeBytes": 0}, storageSize="8Gi", minFreeBytes=0),
    queue("a large volume keeps 10 GiB free", {"storageSize": "2Ti"}, storageSize="2Ti"),
    queue("no limit for in-flight messages", {"rollout": {"quiesceTimeoutSeconds": 0}}, rollout__quiesceTimeoutSeconds=GONE),
    # OP-99: large numbers have no exponent, however they were written
    queue("integers stay integers", {"nodeDeliveryInflightBytes": 4294967295, "minFreeBytes": 100000000000, "maxMessageBytes": 1e8},
          nodeDeliveryInflightBytes=4294967295, minFreeBytes=100000000000, maxMessageBytes=100000000),
    queue("numbers where the object has text", {"brokerResources": {"cpuRequest": 2, "cpuLimit": 2.5, "memoryLimit": 2147483648}, "rollout": {"retryNonce": 1000000, "restartNonce": "a"}},
          brokerResources__cpuRequest="2", brokerResources__cpuLimit="2.5", brokerResources__memoryLimit="2147483648", rollout__retryNonce="1000000", rollout__restartNonce="a"),
    queue("what is as the definition has it is left to the command line",
          {"rollout": {"paused": False, "timeoutSeconds": 600, "retryNonce": "", "rollbackToImage": ""}, "brokerDisruptionBudget": "Auto", "auth": {"addresses": []}, "podTemplate": {"broker": {}}}),
    queue("values that are there without a value", {"storageClassName": None, "rollout": None, "websocket": {"allowedOrigins": None}, "registrySecretName": None}, websocket__allowedOrigins=GONE,
          rollout__quiesceTimeoutSeconds=GONE),
    queue("a rollout", {"rollout": {"paused": True, "timeoutSeconds": 601, "approvedRevision": "f00", "rollbackToImage": "rustqueue:0"}},
          rollout__paused=True, rollout__timeoutSeconds=601, rollout__approvedRevision="f00", rollout__rollbackToImage="rustqueue:0"),
    queue("Secrets", {"registrySecretName": "tokens", "clientTlsSecretName": "tls", "clientTls": {"clientAuth": "require-verify"}, "auth": {"addresses": ["http://auth:8080"], "timeoutMs": 100}},
          registrySecretName="tokens", clientTlsSecretName="tls", clientTls={"clientAuth": "require-verify"}, auth={"addresses": ["http://auth:8080"], "timeoutMs": 100}),
    queue("users with TLS are credentials", WITH_USERS, **WITH_USERS),
    queue("TLS is required", {"clientTlsSecretName": "tls", "clientTls": {"required": True}}, clientTlsSecretName="tls", clientTls={"required": True}),
    queue("credentials are required, and a Console that only reads stays open", SECURED, **SECURED),
    Switch("a managing Console admits the peers that are listed for it", {"console": {"management": {"enabled": True}, "allowedFrom": [PEER, PEER, PEER]}},
           {**{path: value for path, value in MANAGED.items() if path not in NO_POD}, CONSOLE_CONTAINER + ".env[7].value": "true",
            CONSOLE[0] + ".spec.ingress[0].from": [PEER, PEER, PEER]}),
    queue("credentials let the proxy's Service do without ranges", {**SECURED, "proxyService": {"type": "LoadBalancer"}}, **SECURED, proxyService={"type": "LoadBalancer"}),
    Switch("one processor type for every Pod", {"nodeSelector": AMD64, "console": {"nodeSelector": {"pool": "system"}}, "crds": {"upgradeJob": {"enabled": True}},
                                                "queue": {"podTemplate": {"proxy": {"labels": {"a": "b"}, "nodeSelector": {"pool": "apps"}}}}},
           {POD + ".nodeSelector": AMD64, CONSOLE_POD + ".nodeSelector": {**AMD64, "pool": "system"}, CRDS[1] + ".spec.template.spec.nodeSelector": AMD64,
            SPEC + ".podTemplate": {**dict.fromkeys(("discovery", "gateway", "probe"), {"nodeSelector": AMD64}),
                                    "proxy": {"labels": {"a": "b"}, "nodeSelector": {**AMD64, "pool": "apps"}}}}, more=CRDS),
    queue("where Brokers run", {"brokerScheduling": {"priorityClassName": "high", "tolerations": [TOLERATION]}, "proxyNodeSelector": {"pool": "apps"}},
          brokerScheduling__priorityClassName="high", brokerScheduling__tolerations=[TOLERATION], proxyNodeSelector__pool="apps"),
    queue("a template for Pods", {"podTemplate": {"probe": {"tolerations": [TOLERATION]}, "proxy": {"labels": {"a": "b"}, "resources": {"requests": {"cpu": 0.5, "memory": "1Gi"}}}}},
          podTemplate={"probe": {"tolerations": [TOLERATION]}, "proxy": {"labels": {"a": "b"}, "resources": {"requests": {"cpu": "0.5", "memory": "1Gi"}}}}),
    queue("what platform teams add", {"podTemplate": {"broker": ADDITIONS}, "volumeAnnotations": {"a": "b"}}, podTemplate={"broker": ADDITIONS}, volumeAnnotations={"a": "b"}),
    Switch("and to the operator and the Console", {"operator": {"affinity": AFFINITY, "topologySpreadConstraints": [{**ZONES, "maxSkew": 1}], "podAnnotations": {"a": "b"}},
                                                   "console": {"affinity": AFFINITY, "podAnnotations": {"a": "b"}}},
           {POD + ".affinity.podAntiAffinity": GONE, POD + ".affinity.nodeAffinity": AFFINITY["nodeAffinity"], DEPLOYMENT + ".spec.template.metadata.annotations.a": "b",
            POD + ".topologySpreadConstraints": [{**ZONES, "maxSkew": 1, "labelSelector": {"matchLabels": {"app.kubernetes.io/instance": "try", "app.kubernetes.io/component": "operator"}}}],
            CONSOLE_POD + ".affinity": AFFINITY, CONSOLE[-1] + ".spec.template.metadata.annotations": {"a": "b"}}),
    queue("consumers outside the cluster", {"externalAccess": OUTSIDE}, externalAccess=OUTSIDE),
    queue("a fixed count", {"replicas": 3, "minBrokers": 2}, minBrokers=3, maxBrokers=3),
    queue("a pinned node port", {"externalAccess": {"lookupNodePort": 30162}}, externalAccess={"lookupNodePort": 30162}),
    queue("classes of load balancers", {"externalAccess": {"loadBalancerClass": "a.example/b"}, "proxyService": {"loadBalancerClass": "c"}},
          externalAccess={"loadBalancerClass": "a.example/b"}, proxyService={"loadBalancerClass": "c"}),
    queue("Brokers that do not follow other owners", {"followOwners": False}, followOwners=False),
    queue("a feature level", {"storageFeatureLevel": 1}, storageFeatureLevel=1),
    queue("no HTTP consumers", {"httpConsumers": False}, brokerConfig={"queue.http_consumers": "false"}),
    queue("the old default yields to the Broker's key", {"httpConsumers": False, "brokerConfig": {"queue.http_consumers": True}}, brokerConfig={"queue.http_consumers": "true"}),
    queue("and to its variable", {"httpConsumers": False, "podTemplate": PULLS_BY_VARIABLE}, podTemplate=PULLS_BY_VARIABLE),
    queue("HTTP consumers", {"httpConsumers": True, "proxyPreferSameNode": False}, brokerConfig={"queue.http_consumers": "true"}),
    queue("the proxy of the same Node", {"proxyPreferSameNode": True}, proxyPreferSameNode=True),
    queue("declared Topics", {"topics": [ORDERS, "events", {"name": "logs.*", "maxBacklogBytes": "1 GB", "channels": ["archive"]}]},
          topics=[ORDERS, {"name": "events"}, {"name": "logs.*", "maxBacklogBytes": "1 GB", "channels": [{"name": "archive"}]}]),
    queue("no declared Topics", {"topics": None}),
    queue("both IP families", {"ipFamilyPolicy": "PreferDualStack", "ipFamilies": ["IPv6", "IPv4"]}, ipFamilyPolicy="PreferDualStack", ipFamilies=["IPv6", "IPv4"]),
    queue("producers outside the cluster", {"proxyService": {"type": "LoadBalancer", "annotations": {"a": "b"}, "sourceRanges": ["203.0.113.0/24"]}},
          proxyService={"type": "LoadBalancer", "annotations": {"a": "b"}, "sourceRanges": ["203.0.113.0/24"]}),
    Switch("network policies", {"queue": {"networkPolicy": {"extraFrom": [PEER]}}},
           {SPEC + ".networkPolicy": {"extraFrom": [PEER]}, **{policy + ".spec.ingress[0].from": [{"podSelector": {}}, PEER] for policy in (CONSOLE[0], OPERATOR_POLICY)}}),
    Switch("allowed peers replace the namespace", {"queue": {"networkPolicy": {"allowedFrom": [SHOP], "extraFrom": [PEER]}}},
           {SPEC + ".networkPolicy": {"allowedFrom": [SHOP], "extraFrom": [PEER]},
            **{policy + ".spec.ingress[0].from": [OWN_PODS, SHOP, PEER] for policy in (CONSOLE[0], OPERATOR_POLICY)}}),
    Switch("no network policies", {"queue": {"networkPolicy": {"enabled": False}}}, {SPEC + ".networkPolicy": {"enabled": False}, CONSOLE[0]: GONE, OPERATOR_POLICY: GONE}),
    Switch("the Console's peers replace all others", {"console": {"allowedFrom": [PEER, PEER, PEER]}}, {**OWN_PEERS, CONSOLE[0] + ".spec.ingress[0].from": [PEER, PEER, PEER]}),
    Switch("--reuse-values of a chart without these values", {"console": {"allowedFrom": None}, "queue": {"networkPolicy": None, "kodoCompatibility": None}}),
    queue("a selector for Kodo replaces the default one", {"kodoCompatibility": {"allowedPodSelector": {"app": "k"}, "allowedNamespaceSelector": {"team": "k"}}},
          kodoCompatibility={"allowedPodSelector": {"app": "k"}, "allowedNamespaceSelector": {"team": "k"}}),
    queue("a decommission lifts the forced values", {"kodoCompatibility": {"enabled": False, "decommissionConfirmed": True}}, kodoCompatibility={"decommissionConfirmed": True}),
    queue("the live feed", {"websocket": {"enabled": True, "allowedOrigins": ["https://console.example"]}}, websocket__enabled=True, websocket__allowedOrigins=["https://console.example"]),
    queue("the Kodo profile fixes what it needs", {"imagePullPolicy": "Never", "minBrokers": 1, "brokerResources": {"memoryLimit": "4Gi"},
                                                   "kodoCompatibility": {"enabled": True, "producerRestartNonce": 7, "brokerMemoryRequest": "3Gi", "cutoverGraceSeconds": 630}},
          imagePullPolicy="Never", minBrokers=3, maxBrokers=3, storageFeatureLevel=2, connectionDeliveryInflightBytes=134217728, bootstrapRetentionSeconds=180, maxMessageBytes=104857600,
          brokerResources__cpuRequest="1", brokerResources__memoryRequest="3Gi", brokerResources__memoryLimit="4Gi", kodoCompatibility={"enabled": True, "producerRestartNonce": "7"}),
]
