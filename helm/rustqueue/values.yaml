# Takes the place of the chart's name in the names of its objects.
nameOverride: ""
# Takes the place of RELEASE-NAME there.
fullnameOverride: ""
# Secrets for a private registry, for every Pod, such as [{name: my-registry}].
imagePullSecrets: []
# Fixed runs every Pod as user 65532; Platform leaves user and group to the cluster, as OpenShift wants it.
podSecurity: Fixed
# Labels of the Nodes for every Pod but the Brokers, such as {kubernetes.io/arch: amd64} for an image with one processor type.
nodeSelector: {}

operator:
  # One leads; another takes over within 30 s.
  replicas: 2
  image:
    # Empty means rustqueue-operator, in the registry of queue.image if that is named REGISTRY/rustqueue.
    repository: ""
    # Empty means the version of the chart.
    tag: ""
    # Always, IfNotPresent or Never.
    pullPolicy: IfNotPresent
  # Level of its log: rustqueue_operator=LEVEL with error, warn, info or debug.
  log: rustqueue_operator=info
  resources:
    # CPU and memory that a replica asks for.
    requests: {cpu: 100m, memory: 128Mi}
    # What it may use at most.
    limits: {cpu: "1", memory: 512Mi}
  # Labels of the Nodes that it may run on.
  nodeSelector: {}
  # Taints that it tolerates.
  tolerations: []
  # Priority class of its Pods.
  priorityClassName: ""
  podDisruptionBudget:
    # Of several replicas evictions leave one running.
    enabled: true

rbac:
  # Lets the operator read Nodes, storage classes and the definitions of its objects, which belong to the whole cluster.
  # Without it queue.minBrokers and queue.maxBrokers have to be equal.
  clusterRead: true

crds:
  upgradeJob:
    # Helm installs the definitions in crds/ once and never upgrades them. true lets a Job do so before each upgrade, with rights of its own.
    enabled: false

# The cluster. `kubectl explain rustqueue.spec` says more about each field.
queue:
  # false installs the operator alone.
  create: true
  # Producers connect to NAME-proxy:4150, consumers look up at NAME-discovery:4161. Alerts and monitors are for this one as well.
  name: rustqueue
  # Image of Brokers, discovery and proxy. Empty means rustqueue with the version of the chart.
  image: ""
  # Always, IfNotPresent or Never.
  imagePullPolicy: IfNotPresent

  # One label, key=value, of the Nodes that get a Broker.
  eligibleNodeSelector: rustqueue.io/eligible=true
  # Brokers that there are at least; between the two bounds there is one for each of those Nodes.
  minBrokers: 1
  # Brokers that there are at most.
  maxBrokers: 500
  # Whether evictions leave all Brokers but one alone: Always, Never, or Auto, from two Brokers on.
  brokerDisruptionBudget: Auto
  brokerScheduling:
    # No two Brokers share a value of this Node label.
    topologyKey: kubernetes.io/hostname
    # Priority class of Broker Pods.
    priorityClassName: ""
    # Taints that they tolerate.
    tolerations: []
  brokerResources:
    # CPU that a Broker asks for.
    cpuRequest: 100m
    # Memory that it asks for. This suits a trial; for production see values-production.yaml.
    memoryRequest: 256Mi
    # CPU that it may use at most; empty means no limit.
    cpuLimit: ""
    # Memory that it may use at most; empty means no limit.
    memoryLimit: ""
  # Labels, annotations, nodeSelector, tolerations, topologySpreadConstraints, priorityClassName, resources and env of the Pods of
  # broker, discovery, proxy, gateway and probe, such as {proxy: {tolerations: [{operator: Exists}]}}.
  podTemplate: {}

  # Storage class of the volumes. Empty means the default class of the cluster. It cannot change later.
  storageClassName: ""
  # Size of each Broker's volume. It can grow where the storage class allows it, and never shrink.
  storageSize: 100Gi
  # Level of the data format that Brokers write. Once raised it stays, and older Brokers cannot read it. Set 3 in a new
  # installation: it needs far fewer IOPS, and gives back the space behind delayed messages.
  storageFeatureLevel: 1
  # With so little space left on its volume a Broker refuses publishes. Empty means a tenth of storageSize, at most 10 GiB.
  minFreeBytes: ""
  # At this use of its volume, too.
  diskHighWatermarkPercent: 85
  # Below this use it takes them again.
  diskLowWatermarkPercent: 75
  # When the disk stays full, the oldest messages are dropped, read or not.
  protectiveEvictionEnabled: false
  # How long it must have been full for that.
  diskPressureGraceSeconds: 60
  # How long a Broker that started waits before it checks and cleans its disk.
  maintenanceStartupDelaySeconds: 30

  # What OK to a publish means: durable, on disk; write_ack, given to the kernel; nsq_relaxed, taken.
  publishAckMode: durable
  # Without durable: a sync after so many messages,
  relaxedSyncMessages: 2500
  # after so many bytes,
  relaxedSyncBytes: 8388608
  # and after this time.
  relaxedSyncIntervalMs: 10
  # The longest message.
  maxMessageBytes: 20971520
  # How far back a new Channel begins.
  bootstrapRetentionSeconds: 90
  # A Channel whose consumers are away misses nothing on a new Broker, and a Topic's TTL and pause follow it there (docs/owners.md).
  # Changing it restarts the Brokers. The Kodo profile ignores it.
  followOwners: true
  # Topics and Channels with their limits (docs/operations/topics.md). The first use restarts the Brokers, and later changes do not.
  #   - {name: orders, maxBacklogBytes: 10GiB, keepFinishedSeconds: 24h, channels: [{name: billing, maxDeliveries: 5}, audit]}
  #   - {name: "logs.*", maxBacklogBytes: 1GiB, overflow: drop_oldest}
  topics: []
  # Topics of one Broker.
  maxTopics: 10000
  # How many of them may store at the same time.
  maxPublishWorkers: 1024
  # How long a Topic without publishes keeps its files open.
  publishWorkerIdleSeconds: 60
  # Memory of a Broker for message metadata.
  messageIndexCacheBytes: 67108864
  # Bytes of messages that one Broker may have with its consumers; at least twice the next value.
  nodeDeliveryInflightBytes: 536870912
  # The same for one consumer; at least maxMessageBytes.
  connectionDeliveryInflightBytes: 33554432

  # Pods that answer consumers' lookups.
  discoveryReplicas: 2
  # Labels of the Nodes that get a proxy; empty means all.
  proxyNodeSelector: {}
  # After this time the proxy ends a producer's connection, so that producers spread again; 0 never does.
  proxyTcpMaxConnectionAgeSeconds: 300
  proxyService:
    # For producers outside the cluster: NodePort and LoadBalancer make a further Service, NAME-external, with the NSQ port only.
    type: ClusterIP
    # Of that Service, such as those of a load balancer.
    annotations: {}
    # Networks that may connect, such as 203.0.113.0/24; empty means all.
    sourceRanges: []
  networkPolicy:
    # Where the cluster enforces network policies, its Pods may connect and nobody else.
    enabled: true
    # Who else may, as a NetworkPolicy names them: ipBlock, podSelector, namespaceSelector.
    extraFrom: []
  # IP families of the Services: SingleStack, PreferDualStack or RequireDualStack; empty leaves it to the cluster.
  ipFamilyPolicy: ""
  # IPv4 and IPv6, the preferred one first; empty leaves it to the cluster.
  ipFamilies: []

  # Nobody can publish, consume or change anything without credentials (docs/security.md). It needs clientTlsSecretName, and
  # auth.addresses or clientTls.clientAuth: require-verify. Changing it restarts the Brokers.
  requireCredentials: false
  # A Secret of yours with admin-token, registry-token and console-token, instead of one that the operator makes.
  # With requireCredentials it also needs publish-token.
  registrySecretName: ""
  # A Secret with tls.crt and tls.key: Brokers offer TLS on the NSQ port.
  clientTlsSecretName: ""
  clientTls:
    # What they want of client certificates: none, request, require or require-verify, with ca.crt in that Secret.
    clientAuth: none
    # Refuses NSQ clients that do not use TLS. Without it they can skip clientAuth. requireCredentials implies it.
    required: false
  auth:
    # HTTP addresses of the server that clients' AUTH is checked with; empty means no AUTH.
    addresses: []
    # For its answer.
    timeoutMs: 5000

  websocket:
    # A live feed for web pages on every Broker, /v1/ws/topics/TOPIC.
    enabled: false
    # Feeds of one Broker.
    maxConnections: 1024
    # Feeds of one Topic on one Broker.
    maxConnectionsPerTopic: 256
    # Memory for frames on their way to readers.
    frameInflightBytes: 134217728
    # Origins of the pages that may read, such as https://console.example.
    allowedOrigins: []

  # Metrics for each Topic and Channel.
  detailedQueueMetrics: false
  # How many of those a Broker gives at most.
  maxDetailedMetricSeries: 1000

  # The profile for Kodo clients. Read docs/operations/kodo.md before you enable or disable it.
  kodoCompatibility:
    # Starts three Gateways and advertises them to publishers. It overrides the number of Brokers, their requests and their limits.
    enabled: false
    # Change it after you restarted every Kodo publisher, once KodoGatewaysAdvertised is True.
    producerRestartNonce: ""
    # How long the Gateways are advertised before a Broker is restarted: at least two of Kodo's nsq.refresh_at intervals plus 30.
    cutoverGraceSeconds: 630
    # Labels of the Kodo Pods, which alone may connect to NSQ ports. Empty means app.kubernetes.io/name: kodo.
    allowedPodSelector: {}
    # Labels of the namespaces of those Pods. Empty means the namespace of the release.
    allowedNamespaceSelector: {}
    # CPU request of each Broker under the profile, at least 1.
    brokerCpuRequest: "1"
    # Memory request of each Broker under the profile, at least 2Gi.
    brokerMemoryRequest: 2Gi
    # With enabled: false, confirms that every Kodo workload is stopped and the Gateways may be removed.
    decommissionConfirmed: false
    # Must be false: Kodo's automatic Channel cleanup is not supported.
    cleanupEnabled: false

  # How Brokers are replaced. What is left at its default stays as the command line sets it.
  rollout:
    # No further Broker is replaced.
    paused: false
    # Stops after the first Broker until approvedRevision names the new revision.
    requireCanaryApproval: false
    # The revision in status.currentOperation that may go on to all Brokers.
    approvedRevision: ""
    # For a whole rollout over all Brokers.
    timeoutSeconds: 600
    # How long a Broker waits for in-flight messages before it is replaced and they are redelivered; 0 means no limit.
    quiesceTimeoutSeconds: 60
    # Is used instead of image while it is set.
    rollbackToImage: ""
    # Change it to try a failed rollout again.
    retryNonce: ""
    # Change it to restart all Brokers, one after another.
    restartNonce: ""
    # Lets the operator restart the only Broker, while clients wait.
    allowLoneBrokerRestart: false
    # What of a mounted Secret replaces the Brokers when it changes: its ResourceVersion, or only the Content of the keys they use.
    secretRevision: ResourceVersion

# A page that shows what the cluster does. There is no Ingress for it: whoever sees it sees the names of all Topics.
console:
  # false leaves it out.
  enabled: true
  # Empty means that of the queue, ...
  image: ""
  # ... and this one as well.
  imagePullPolicy: ""
  # Seconds between two looks at the Brokers, 1 to 5.
  pollIntervalSeconds: 2
  # Seconds after which all Topics are counted again.
  catalogRefreshIntervalSeconds: 30
  # How much its charts show.
  historyMinutes: 15
  # Where a proxy shows it, such as /queue.
  basePath: ""
  # The only NetworkPolicy peers that may connect, such as your login proxy: [{podSelector: {matchLabels: {app: oauth2-proxy}}}].
  # Empty means every Pod of the cluster and queue.networkPolicy.extraFrom, but no Pod with management and queue.requireCredentials.
  allowedFrom: []
  # Changes of Topics and Channels: create, pause, empty, delete and more.
  management:
    # Lets people make them there. Brokers are restarted for it, a lone one only with queue.rollout.allowLoneBrokerRestart.
    # From then on a Broker that starts waits for the Console.
    enabled: false
    # Seconds after which an unlocked page is locked again, 60 to 1800.
    unlockSeconds: 1800
    # Seconds for which a deleted name takes no messages, so that clients that still use it do not make it anew; 60 to 86400.
    tombstoneSeconds: 600
    # A header in which a proxy names who asks, such as X-Forwarded-User. The proxy has to drop it where others send it.
    userHeader: ""
    # Names in it that may make changes; empty means all.
    users: []
    # Names under which an Ingress or a proxy shows it, such as ops.example. IP addresses, localhost and its Service need no entry.
    hosts: []
  resources:
    # CPU and memory that it asks for.
    requests: {cpu: 50m, memory: 96Mi}
    # What it may use at most.
    limits: {cpu: 500m, memory: 256Mi}
  # Labels of the Nodes that it may run on.
  nodeSelector: {}
  # Taints that it tolerates.
  tolerations: []
  # Priority class of its Pod.
  priorityClassName: ""

# For the Prometheus operator and Grafana.
monitoring:
  serviceMonitor:
    # Lets Prometheus scrape every program.
    enabled: false
    # Time between two scrapes.
    interval: 30s
    # For one scrape; empty means that of Prometheus.
    scrapeTimeout: ""
    # Labels that your Prometheus selects monitors by, such as {release: prometheus}.
    labels: {}
    # Relabelings of every scrape.
    relabelings: []
  prometheusRule:
    # Alerts.
    enabled: false
    # Labels that your Prometheus selects rules by.
    labels: {}
  dashboards:
    # A ConfigMap that Grafana's sidecar picks up.
    enabled: false
    # Where it looks for them; empty means the namespace of the release.
    namespace: ""
    # Labels that it looks for.
    labels: {grafana_dashboard: "1"}
