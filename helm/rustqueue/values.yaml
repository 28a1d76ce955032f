# A value whose name ends in Bytes, Ms, Seconds or Minutes takes units, such as 1GiB or 5m. storageSize, CPU and memory are
# Kubernetes quantities, such as 10Gi.

# Replaces the chart's name in the names of its objects.
nameOverride: ""
# Replaces the whole prefix of those names, which is RELEASE-rustqueue by default.
fullnameOverride: ""
# Secrets for a private registry, for every Pod, such as [{name: my-registry}].
imagePullSecrets: []
# Fixed runs every Pod as user 65532. Platform lets the cluster assign the user and group, as OpenShift requires.
podSecurity: Fixed
# Node labels for all Pods but the Brokers. k8s/images/build builds for one processor type, so set kubernetes.io/arch here on a
# mixed cluster, or use the images for both (docs/install.md).
nodeSelector: {}

operator:
  # Number of operator Pods. One is the leader, and another takes over within 30 s if it fails.
  replicas: 2
  image:
    # Empty means rustqueue-operator, in the registry of queue.image if that is named REGISTRY/rustqueue.
    repository: ""
    # Empty means the version of the chart.
    tag: ""
    # Always, IfNotPresent or Never.
    pullPolicy: IfNotPresent
  # The log level, as rustqueue_operator=LEVEL with error, warn, info or debug.
  log: rustqueue_operator=info
  resources:
    # CPU and memory requests of each operator Pod.
    requests: {cpu: 100m, memory: 128Mi}
    # CPU and memory limits of each operator Pod.
    limits: {cpu: "1", memory: 512Mi}
  # Labels of the Nodes that it may run on.
  nodeSelector: {}
  # Taints that it tolerates.
  tolerations: []
  # Its affinity. Empty means that its Pods prefer different Nodes.
  affinity: {}
  # How its Pods are spread over zones. The chart fills in labelSelector.
  topologySpreadConstraints: []
  # Further annotations of its Pods.
  podAnnotations: {}
  # Priority class of its Pods.
  priorityClassName: ""
  podDisruptionBudget:
    # With several replicas, a PodDisruptionBudget keeps one of them running during Node drains.
    enabled: true

rbac:
  # Lets the operator read Nodes, PersistentVolumes, StorageClasses and its CRDs. With false, the chart needs no cluster-scoped
  # permission. You must then set queue.replicas, or equal queue.minBrokers and queue.maxBrokers. The operator checks only the PVC
  # before it deletes a Pod, and the chart cannot notice that an outdated CRD drops a value.
  clusterRead: true

crds:
  upgradeJob:
    # Helm installs the CRDs once and never upgrades them. With true, a Job with its own permissions applies them before each
    # upgrade.
    enabled: false

# The cluster. `kubectl explain rustqueue.spec` says more about each field.
queue:
  # false installs the operator alone.
  create: true
  # The name of the RustQueue, which the alerts and monitors also use. Producers connect to NAME-proxy:4150, and consumers look up
  # Brokers at NAME-discovery:4161.
  name: rustqueue
  # The image of the Brokers, discovery and the proxy. Empty means rustqueue with the version of the chart. Give each build a new
  # tag, because the operator compares only the name.
  image: ""
  # Always, IfNotPresent or Never.
  imagePullPolicy: IfNotPresent

  # One label, key=value, of the Nodes that may run a Broker.
  eligibleNodeSelector: rustqueue.io/eligible=true
  # The number of Brokers. It must lie within the next two values, and replaces both. Without it, each labelled Node gets a Broker,
  # so the loss of a Node also starts a scale-down.
  replicas: null
  # The minimum number of Brokers.
  minBrokers: 1
  # The maximum number of Brokers.
  maxBrokers: 500
  # Whether a PodDisruptionBudget limits evictions to one Broker at a time: Always, Never, or Auto for two or more Brokers.
  brokerDisruptionBudget: Auto
  brokerScheduling:
    # No two Brokers share a value of this Node label.
    topologyKey: kubernetes.io/hostname
    # Priority class of Broker Pods.
    priorityClassName: ""
    # Taints that they tolerate.
    tolerations: []
  brokerResources:
    # CPU request of each Broker.
    cpuRequest: 100m
    # Memory request of each Broker. The default suits a trial. For production, see values-production.yaml.
    memoryRequest: 256Mi
    # CPU limit of each Broker. Empty means no limit.
    cpuLimit: ""
    # Memory limit of each Broker. Empty means no limit.
    memoryLimit: ""
  # Labels, annotations, nodeSelector, affinity, tolerations, topologySpreadConstraints, priorityClassName, resources, env, volumes
  # and volumeMounts of the Pods of broker, discovery, proxy, gateway and probe, such as {proxy: {tolerations: [{operator: Exists}]}}.
  # The Brokers take eligibleNodeSelector instead of a nodeSelector.
  podTemplate: {}

  # Storage class of the volumes. Empty means the default class of the cluster. It cannot change later.
  storageClassName: ""
  # Size of each Broker's volume. It can grow where the storage class allows it, and never shrink.
  storageSize: 100Gi
  # Annotations that the operator patches onto the Brokers' PVCs, for example for a backup tool. A change restarts nothing.
  volumeAnnotations: {}
  # The data's feature level (docs/operations/upgrade.md). It cannot be lowered, and a Broker that doesn't know it refuses the data.
  # With null, a new installation gets the highest level, and existing data keeps its own.
  storageFeatureLevel: null
  # A Broker refuses publishes when no more than this is free on its volume. Empty means a tenth of storageSize, at most 10 GiB,
  # so resizing a volume below 100Gi restarts the Brokers.
  minFreeBytes: ""
  # A Broker also refuses publishes when its volume is this full.
  diskHighWatermarkPercent: 85
  # It accepts publishes again when usage falls below this.
  diskLowWatermarkPercent: 75
  # Deletes the oldest messages under lasting disk pressure, even unfinished ones.
  protectiveEvictionEnabled: false
  # How long disk pressure must last before those messages are deleted.
  diskPressureGraceSeconds: 60
  # How long a Broker waits after its start before it scrubs and collects garbage.
  maintenanceStartupDelaySeconds: 30

  # When a publish gets its OK. durable waits for the fsync. write_ack and nsq_relaxed reply after the write, so a power failure
  # can lose messages (docs/architecture/share-nothing-v7.md).
  publishAckMode: durable
  # In those two modes, the Broker syncs after this many messages.
  relaxedSyncMessages: 2500
  # It also syncs after this many bytes.
  relaxedSyncBytes: 8388608
  # It syncs after this time at the latest.
  relaxedSyncIntervalMs: 10
  # The maximum size of a message, up to 100 MiB.
  maxMessageBytes: 20971520
  # A new Channel receives the messages that were published within this time before it was created.
  bootstrapRetentionSeconds: 90
  # A Channel whose consumers are away misses nothing on a new Broker, and a Topic's TTL and pause follow it there (docs/reference/cluster.md).
  # Changing it restarts the Brokers. The Kodo profile ignores it.
  followOwners: true
  # Workers may receive messages over HTTP, on the port that takes publishes (docs/reference/http-api.md). It needs followOwners.
  # null turns it on where that is possible, but an upgrade never does.
  # Changing it restarts the Brokers. The Kodo profile refuses it.
  httpConsumers: null
  # Topics and Channels with their limits (docs/operations/topics.md). Applications can also declare theirs in ConfigMaps.
  #   - {name: orders, maxBacklogBytes: 10GiB, keepFinishedSeconds: 24h, channels: [{name: billing, maxDeliveries: 5}, audit]}
  #   - {name: webhooks, home: 1, channels: [{name: send, rate: 600/m, maxRunning: 50}]}
  #   - {name: accounts, home: 1, channels: [{name: sync, maxRunningPerKey: 1}]}
  #   - {name: payments, home: 1, uniqueSeconds: 24h, channels: [ledger]}
  #   - {name: nightly, home: 1, schedule: "30 2 * * * Europe/Berlin", channels: [report]}
  #   - {name: "logs.*", maxBacklogBytes: 1GiB, overflow: drop_oldest}
  topics: []
  # Further keys of the Broker (docs/reference/configuration.md), such as {limits: {node_gap_bytes: 1GiB}}.
  # A change restarts the Brokers. To remove a key, set it to null with --reset-then-reuse-values.
  # You may nest a key or write it with dots, as in queue.max_defer_ms. The chart refuses an unknown key, and one that you give
  # in both forms with different values. These keys belong to the operator, which refuses them here:
  #   - node.*, security.*, websocket.*, and all listeners, ports and paths
  #   - keys that have their own value in this file: set maxTopics, for example, and not queue.max_topics
  #   - the size limits that the operator derives from maxMessageBytes
  #   - limits.disconnect_on_retriable_publish_error, which is always false
  brokerConfig: {}
  # The maximum number of Topics on each Broker.
  maxTopics: 10000
  # The maximum number of Topics that a Broker writes to at the same time.
  maxPublishWorkers: 1024
  # How long a Topic without publishes keeps its publish slot.
  publishWorkerIdleSeconds: 60
  # Memory of a Broker for message metadata.
  messageIndexCacheBytes: 67108864
  # A Broker's memory for messages that are not yet written to the consumers' sockets. It must be at least twice the next value.
  nodeDeliveryInflightBytes: 536870912
  # The same limit for one consumer. It must be at least maxMessageBytes. From feature level 2, the operator raises this value to
  # at least 100 MiB, and the previous one to at least twice this one.
  connectionDeliveryInflightBytes: 33554432

  # Number of discovery Pods, which serve the consumers' lookups.
  discoveryReplicas: 2
  # Labels of the Nodes that get a proxy. Empty means all.
  proxyNodeSelector: {}
  # Clients use the proxy on their own Node if it is ready, so that the loss of another Node does not stall them. null turns it on
  # where workers may pull, on Kubernetes 1.34 or later. A change restarts nothing. The Kodo profile ignores it.
  proxyPreferSameNode: null
  # After this time the proxy moves a producer's connection to another Broker, to balance the load. It closes a connection that it
  # can only tunnel, such as one with TLS. 0 turns this off.
  proxyTcpMaxConnectionAgeSeconds: 300
  proxyService:
    # NodePort and LoadBalancer create the Service NAME-external, which offers the NSQ port to producers outside the cluster.
    # They need sourceRanges or requireCredentials.
    type: ClusterIP
    # Annotations of that Service, for example to configure a load balancer.
    annotations: {}
    # Networks that may connect, such as 203.0.113.0/24. Empty means all. With NodePort, they need networkPolicy.enabled.
    sourceRanges: []
    # The controller that makes the load balancer. Empty means the default one. An existing load balancer cannot change it.
    loadBalancerClass: ""
  # Consumers outside the cluster (docs/operations/external-access.md). A change restarts no Broker.
  externalAccess:
    # Creates the Service NAME-ext-N for each Broker, and NAME-ext-lookup. It needs followOwners, and sourceRanges or
    # requireCredentials.
    enabled: false
    # LoadBalancer or NodePort.
    type: LoadBalancer
    # The host of each Broker, such as "broker-{ordinal}.queue.example". Empty means the address of its load balancer or Node.
    hostTemplate: ""
    # Annotations of the Brokers' Services. {ordinal} in a value is replaced.
    annotations: {}
    # Annotations of NAME-ext-lookup.
    lookupAnnotations: {}
    # The node port of NAME-ext-lookup, so that firewalls and consumers can name it. 0 lets Kubernetes choose one.
    lookupNodePort: 0
    # Networks that may connect, such as 203.0.113.0/24. They need networkPolicy.enabled and externalTrafficPolicy: Local.
    sourceRanges: []
    # Local or Cluster. Local keeps a consumer's address, and only a Node that has the Pod takes its connections.
    externalTrafficPolicy: Local
    # The controller that makes the load balancers. Empty means the default one. An existing load balancer cannot change it.
    loadBalancerClass: ""
  networkPolicy:
    # Creates NetworkPolicies for the queue and the operator. They admit only the peers in the next two values.
    enabled: true
    # The peers to admit, such as [{namespaceSelector: {matchLabels: {team: shop}}}]. The installation's own Pods stay admitted.
    # Empty means the queue's namespace, unless the RustQueue has the condition OpenToAllNamespaces.
    allowedFrom: []
    # Further peers to admit, such as Prometheus or another namespace, each with ipBlock, podSelector or namespaceSelector.
    extraFrom: []
  # IP families of the Services: SingleStack, PreferDualStack or RequireDualStack. Empty leaves it to the cluster.
  ipFamilyPolicy: ""
  # IPv4 and IPv6, the preferred one first. Empty leaves it to the cluster.
  ipFamilies: []

  # Nobody can publish, consume or change anything without credentials (docs/operations/security.md). It needs clientTlsSecretName, and
  # usersSecretName, auth.addresses or clientTls.clientAuth: require-verify. Changing it restarts the Brokers.
  requireCredentials: false
  # Confirms one change that turns off TLS or credentials, removes Topics or peers, or takes an upgrade back. Helm's error, or the
  # status of the RustQueue, gives the number. It is valid for that change only, so you need not remove it afterwards.
  confirmTurnOff: 0
  # A Secret of yours with admin-token, registry-token and console-token, instead of one that the operator makes.
  # With requireCredentials it also needs publish-token. With auth.addresses or required client certificates, HTTP producers
  # need that token too, unless they are users.
  registrySecretName: ""
  # The name of a Secret with tls.crt and tls.key. With it, Brokers offer TLS on the NSQ and HTTP ports.
  clientTlsSecretName: ""
  # A Secret with the proxy's own tls.crt and tls.key. With it, the proxy serves HTTPS on port 4152, and can move producers that
  # use TLS to another Broker. It trusts the Brokers by an optional ca.crt there and by the system's store, or by a bundle as in
  # values-cert-manager.yaml.
  proxyTlsSecretName: ""
  # A Secret with the users file in users.toml (docs/operations/security.md). Editing it restarts nothing. It excludes auth.addresses.
  usersSecretName: ""
  clientTls:
    # The policy for client certificates: none, request, require or require-verify. The last needs ca.crt in that Secret.
    clientAuth: none
    # Refuses NSQ clients that do not use TLS. requireCredentials implies it, and so do require and require-verify.
    required: false
  auth:
    # HTTP addresses of the servers that check the clients' AUTH secrets. Empty turns AUTH off.
    addresses: []
    # How long a Broker waits for an auth server.
    timeoutMs: 5000

  websocket:
    # A live feed for web pages on every Broker, /v1/ws/topics/TOPIC.
    enabled: false
    # The maximum number of live feeds on each Broker.
    maxConnections: 1024
    # The maximum number of live feeds for one Topic on each Broker.
    maxConnectionsPerTopic: 256
    # Memory for frames on their way to readers.
    frameInflightBytes: 134217728
    # Origins of the pages that may read, such as https://console.example.
    allowedOrigins: []

  # Exports metrics for each Topic and Channel.
  detailedQueueMetrics: false
  # The maximum number of those series on each Broker.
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

  # How Brokers are replaced. A value that you leave at its default does not overwrite what rustqueuectl has set.
  rollout:
    # Stops a rollout before the next Broker.
    paused: false
    # Stops after the first Broker until approvedRevision names the new revision.
    requireCanaryApproval: false
    # Set this to the revision in status.currentOperation to accept the canary and update the remaining Brokers.
    approvedRevision: ""
    # A rollout fails if it has not replaced all Brokers within this time.
    timeoutSeconds: 600
    # How long a Broker waits for in-flight messages before it is replaced anyway; 0 means no limit.
    # Otherwise a Topic's home waits at most 5 s, because that Topic's publishes wait with it.
    quiesceTimeoutSeconds: 60
    # While this is set, it replaces queue.image.
    rollbackToImage: ""
    # Change it to try a failed rollout again.
    retryNonce: ""
    # Change it to restart all Brokers, one after another.
    restartNonce: ""
    # Lets the operator restart the only Broker of a cluster, which causes an outage.
    allowLoneBrokerRestart: false
    # With ResourceVersion, any change of a mounted Secret restarts the Brokers. With Content, only a change of the keys that they
    # use does.
    secretRevision: ResourceVersion

# The web Console. The chart creates no Ingress for it, because it has no login and shows the names of all Topics.
console:
  # Installs the Console.
  enabled: true
  # Empty means queue.image.
  image: ""
  # Empty means queue.imagePullPolicy.
  imagePullPolicy: ""
  # The interval between polls of the Brokers, 1 to 5.
  pollIntervalSeconds: 2
  # The interval between full refreshes of the Topic statistics, up to 300.
  catalogRefreshIntervalSeconds: 30
  # The time range of the charts, 1 to 60.
  historyMinutes: 15
  # The URL path under which a reverse proxy serves the Console, such as /queue.
  basePath: ""
  # The only NetworkPolicy peers that may connect, such as your login proxy: [{podSelector: {matchLabels: {app: oauth2-proxy}}}].
  # If this is empty, the Console admits the same peers as the queue: see queue.networkPolicy.
  # With a switch of management, an empty list admits no Pod. kubectl port-forward still works.
  allowedFrom: []
  # What people may change through the Console. Each switch restarts the Brokers, a lone one only with
  # queue.rollout.allowLoneBrokerRestart.
  management:
    # Lets them create, pause, empty and delete Topics and Channels. From then on, a starting Broker waits for the Console.
    enabled: false
    # Lets them list, retry and discard failed jobs. It works with or without `enabled`.
    deadLetters: false
    # With deadLetters, an unlocked page shows each job's error, which can quote its body.
    deadLetterErrors: false
    # Seconds after which an unlocked page is locked again, 60 to 1800.
    unlockSeconds: 1800
    # For how long clients cannot recreate a deleted Topic or Channel, 60 to 86400.
    tombstoneSeconds: 600
    # The header in which your login proxy names the user, such as X-Forwarded-User. The proxy must remove it from incoming
    # requests.
    userHeader: ""
    # The users who may make changes. Empty means everyone.
    users: []
    # The Console's host names behind an Ingress or a proxy, such as ops.example. IP addresses, localhost and its Service need no
    # entry.
    hosts: []
  resources:
    # CPU and memory requests of the Console.
    requests: {cpu: 50m, memory: 96Mi}
    # CPU and memory limits of the Console.
    limits: {cpu: 500m, memory: 256Mi}
  # Labels of the Nodes that it may run on.
  nodeSelector: {}
  # Taints that it tolerates.
  tolerations: []
  # Its affinity.
  affinity: {}
  # Annotations of its Pod.
  podAnnotations: {}
  # Priority class of its Pod.
  priorityClassName: ""

# `helm test` publishes a few messages with rustqueue-ledger, and reads them back. Its Pod runs where the operator may run.
test:
  # A Secret with the credentials of a client, which the Pod mounts at /secret.
  secretName: ""
  # Further arguments, such as [--tls-ca=/secret/ca.crt, --auth-secret-file=/secret/auth] for a cluster with TLS and AUTH.
  args: []

# For the Prometheus operator and Grafana.
monitoring:
  serviceMonitor:
    # Creates ServiceMonitors for all programs but the Console.
    enabled: false
    # Time between two scrapes.
    interval: 30s
    # The timeout of a scrape. Empty means the default of Prometheus.
    scrapeTimeout: ""
    # Labels that your Prometheus selects monitors by, such as {release: prometheus}.
    labels: {}
    # Relabelings of every scrape.
    relabelings: []
  prometheusRule:
    # Installs the alert rules (docs/reference/alerts.md).
    enabled: false
    # Labels that your Prometheus selects rules by.
    labels: {}
  dashboards:
    # Installs the Grafana dashboard as a ConfigMap for Grafana's sidecar.
    enabled: false
    # The namespace of that ConfigMap. Empty means the namespace of the release.
    namespace: ""
    # The labels by which the sidecar selects dashboards.
    labels: {grafana_dashboard: "1"}
