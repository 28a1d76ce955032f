apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rustqueues.rustqueue.io
spec:
  group: rustqueue.io
  scope: Namespaced
  names:
    kind: RustQueue
    listKind: RustQueueList
    plural: rustqueues
    singular: rustqueue
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Phase
          type: string
          jsonPath: ".status.phase"
          description: What the operator does or waits for.
        - name: Desired
          type: integer
          jsonPath: ".status.desiredBrokers"
          description: Brokers that there should be.
        - name: Ready
          type: integer
          jsonPath: ".status.readyBrokers"
          description: Brokers that are ready.
        - name: Age
          type: date
          jsonPath: ".metadata.creationTimestamp"
          description: Since when it exists.
        - name: Message
          type: string
          jsonPath: ".status.message"
          description: "The phase for people, with what to do about it."
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: "A RustQueue cluster: Brokers with a volume each, discovery for consumers and a proxy for producers."
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: What the cluster should be. Only image is required.
              properties:
                image:
                  type: string
                  description: "Image of Brokers, discovery and proxy."
                  minLength: 1
                imagePullPolicy:
                  type: string
                  description: "Always, IfNotPresent or Never."
                  default: IfNotPresent
                imagePullSecrets:
                  type: array
                  description: "Secrets for a private registry, for every Pod."
                  default: []
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Name of a Secret in the namespace.
                        minLength: 1
                    required:
                      - name
                minBrokers:
                  type: integer
                  format: int32
                  description: Brokers that there are at least. Between the two bounds there is one for each eligible Node.
                  minimum: 1
                  default: 1
                maxBrokers:
                  type: integer
                  format: int32
                  description: Brokers that there are at most.
                  minimum: 1
                  default: 500
                eligibleNodeSelector:
                  type: string
                  description: "One label, key=value, of the Nodes that get a Broker."
                  default: "rustqueue.io/eligible=true"
                storageClassName:
                  type: string
                  description: "Storage class of the Brokers' volumes; empty means the default class of the cluster. It cannot change later."
                  default: ""
                storageSize:
                  type: string
                  description: "Size of each Broker's volume. It can grow where the storage class allows it, and never shrink."
                  default: "100Gi"
                volumeAnnotations:
                  type: object
                  description: "Annotations that are patched onto the Brokers' PVCs once these exist. A change restarts nothing."
                  default: {}
                  additionalProperties:
                    type: string
                storageFeatureLevel:
                  type: integer
                  format: int32
                  description: "Level of the data format that Brokers write. Once raised it stays: older Brokers cannot read it. Without it, a new installation gets the highest level, and existing data keeps its own."
                  minimum: 1
                messageIndexCacheBytes:
                  type: integer
                  format: int64
                  description: Memory of a Broker for message metadata.
                  minimum: 1
                  default: 67108864
                maintenanceStartupDelaySeconds:
                  type: integer
                  format: int64
                  description: How long a Broker that started waits before it checks and cleans its disk.
                  minimum: 0
                  maximum: 3600
                  default: 30
                nodeDeliveryInflightBytes:
                  type: integer
                  format: int64
                  description: "Message bytes that a Broker has not yet written to its consumers; at least twice connectionDeliveryInflightBytes."
                  minimum: 1
                  maximum: 4294967295
                  default: 536870912
                connectionDeliveryInflightBytes:
                  type: integer
                  format: int64
                  description: "The same for one consumer; at least maxMessageBytes."
                  minimum: 1
                  maximum: 4294967295
                  default: 33554432
                minFreeBytes:
                  type: integer
                  format: int64
                  description: With so little space left on its volume a Broker refuses publishes.
                  minimum: 0
                  default: 10737418240
                diskHighWatermarkPercent:
                  type: integer
                  format: int32
                  description: At this use of its volume a Broker refuses publishes.
                  minimum: 1
                  maximum: 100
                  default: 85
                diskLowWatermarkPercent:
                  type: integer
                  format: int32
                  description: Below this use it takes them again.
                  minimum: 0
                  maximum: 99
                  default: 75
                protectiveEvictionEnabled:
                  type: boolean
                  description: "Under lasting disk pressure the oldest messages are dropped, read or not."
                  default: false
                diskPressureGraceSeconds:
                  type: integer
                  format: int64
                  description: How long the pressure must last for that.
                  minimum: 0
                  default: 60
                bootstrapRetentionSeconds:
                  type: integer
                  format: int64
                  description: How far back a new Channel begins.
                  minimum: 1
                  default: 90
                followOwners:
                  type: boolean
                  description: Brokers learn from discovery which Channels and settings the other owners of their Topics have.
                  default: true
                topics:
                  type: array
                  description: "Topics and Channels with their limits. A change restarts nothing, except for the first use in a queue from before 0.18.0. The condition TopicsApplied says when a change is in force."
                  default: []
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: "The Topic's name, or a prefix that ends in *. The exact name wins, and then the longest prefix. Only entries of different files merge."
                        minLength: 1
                      maxBacklogBytes:
                        x-kubernetes-int-or-string: true
                        description: "The most bytes that the Topic's unfinished messages may have on each Broker, such as 10GiB. It is at least 8MiB. Without it there is no limit."
                      overflow:
                        type: string
                        description: "What happens at that limit: refuse (the default) refuses publishes, and drop_oldest discards the oldest messages."
                        enum:
                          - refuse
                          - drop_oldest
                      keepFinishedSeconds:
                        x-kubernetes-int-or-string: true
                        description: "How long after their publish finished messages are kept for a rewind, such as 86400 or 24h."
                      ttlSeconds:
                        x-kubernetes-int-or-string: true
                        description: "Messages are discarded at this age, finished or not. 0 declares that the Topic has no TTL. A prefix cannot have it."
                      maxDeferSeconds:
                        x-kubernetes-int-or-string: true
                        description: "The longest delay of a publish, such as 30d. It can also raise the limit for the retries of HTTP workers. Without it the Broker's limit applies, as it always does to a REQ."
                      maxLeaseSeconds:
                        x-kubernetes-int-or-string: true
                        description: "How long an HTTP worker may hold a job, such as 4h. Without it the Broker's limit applies, as it always does to NSQ consumers."
                      home:
                        type: integer
                        format: int32
                        description: "The node ID of the only Broker that accepts the Topic's publishes, such as 1. Publishes wait while that Broker is away. A schedule, unique IDs and a Channel's limits need it."
                        minimum: 1
                        maximum: 65535
                      uniqueSeconds:
                        x-kubernetes-int-or-string: true
                        description: "Lets publishes name their jobs with unique IDs. An ID is taken until its job is finished, and for at least this long after the publish, such as 0 or 24h. The Topic needs a home."
                      schedule:
                        type: string
                        description: "A cron expression such as @daily or 30 2 * * MON-FRI, in UTC unless a time zone such as Europe/Berlin follows it. The home publishes one message for each tick, with the tick's time as its body. A prefix cannot have it."
                      channels:
                        type: array
                        description: The Channels that every Broker creates with the Topic.
                        maxItems: 1024
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              description: "The Channel's name."
                              minLength: 1
                            maxDeliveries:
                              type: integer
                              format: int32
                              description: "How often a message is delivered before it becomes a dead letter. 0 means no limit. Without it the Broker's limit applies, whose default spares jobs that keep their key's order."
                              minimum: 0
                              maximum: 65534
                            rate:
                              type: string
                              description: "The maximum rate of deliveries to all the Channel's workers together, including retries, such as 10/s, 500/m or 100/h. The Topic needs a home."
                            maxRunning:
                              type: integer
                              format: int32
                              description: "The most jobs that all the Channel's workers may hold at a time. The Topic needs a home."
                              minimum: 1
                              maximum: 65534
                            maxRunningPerKey:
                              type: integer
                              format: int32
                              description: "The most jobs with the same key that may be started and unfinished. With 1, they run in order. The Topic needs a home."
                              minimum: 1
                              maximum: 65534
                            ratePerKey:
                              type: string
                              description: "The maximum rate of deliveries with the same key, including retries, such as 2/s or 100/m. The Topic needs a home."
                          required:
                            - name
                    required:
                      - name
                brokerConfig:
                  type: object
                  description: "Further keys of the Broker's configuration, such as queue.max_defer_ms: 7d. Put true and false in quotes, and separate the items of a list with commas. A change replaces the Brokers one after another."
                  default: {}
                  additionalProperties:
                    x-kubernetes-int-or-string: true
                maxMessageBytes:
                  type: integer
                  format: int64
                  description: The longest message.
                  minimum: 1
                  maximum: 104857600
                  default: 20971520
                maxTopics:
                  type: integer
                  format: int64
                  description: Topics of one Broker.
                  minimum: 1
                  default: 10000
                maxPublishWorkers:
                  type: integer
                  format: int64
                  description: Topics of one Broker that may store at the same time.
                  minimum: 1
                  default: 1024
                publishWorkerIdleSeconds:
                  type: integer
                  format: int64
                  description: How long a Topic without publishes keeps its publish slot.
                  minimum: 1
                  default: 60
                publishAckMode:
                  type: string
                  description: "When a publish gets its OK: after the fsync with durable, and after the write with write_ack and nsq_relaxed."
                  enum:
                    - durable
                    - write_ack
                    - nsq_relaxed
                  default: durable
                relaxedSyncMessages:
                  type: integer
                  format: int64
                  description: "Without durable: a sync after so many messages."
                  minimum: 1
                  default: 2500
                relaxedSyncBytes:
                  type: integer
                  format: int64
                  description: "Without durable: a sync after so many bytes."
                  minimum: 4096
                  default: 8388608
                relaxedSyncIntervalMs:
                  type: integer
                  format: int64
                  description: "Without durable: a sync after this time."
                  minimum: 1
                  default: 10
                detailedQueueMetrics:
                  type: boolean
                  description: Metrics for each Topic and Channel.
                  default: false
                maxDetailedMetricSeries:
                  type: integer
                  format: int64
                  description: How many of those a Broker gives at most.
                  minimum: 1
                  default: 1000
                registrySecretName:
                  type: string
                  description: "A Secret of yours with admin-token, registry-token and console-token, instead of one that the operator makes."
                  nullable: true
                consoleManagementEnabled:
                  type: boolean
                  description: Lets the Console change Topics and Channels.
                  default: false
                consoleDeadLetters:
                  type: boolean
                  description: "Lets the Console list, retry and discard dead letters."
                  default: false
                consoleDeadLetterErrors:
                  type: boolean
                  description: "With consoleDeadLetters, lets the Console show their errors, which can quote a body."
                  default: false
                clientTlsSecretName:
                  type: string
                  description: "A Secret with tls.crt and tls.key: Brokers offer TLS on the NSQ and HTTP ports."
                  nullable: true
                clientTls:
                  type: object
                  description: TLS of the NSQ port beyond that.
                  default: {}
                  properties:
                    clientAuth:
                      type: string
                      description: What Brokers want of client certificates. All but none need ca.crt in the Secret of clientTlsSecretName.
                      enum:
                        - none
                        - request
                        - require
                        - require-verify
                      default: none
                    required:
                      type: boolean
                      description: Refuses NSQ clients that do not use TLS. clientAuth require and require-verify imply it.
                      default: false
                proxyTlsSecretName:
                  type: string
                  description: "A Secret with the proxy's own tls.crt and tls.key. With it, the proxy serves HTTPS on port 4152, and can move producers that use TLS. It trusts the Brokers by an optional ca.crt there, and by the system's store."
                  nullable: true
                usersSecretName:
                  type: string
                  description: "A Secret with the users file in users.toml. The first use replaces the Brokers one after another, and later edits restart nothing."
                  nullable: true
                auth:
                  type: object
                  description: Who decides which Topics a client may use.
                  default: {}
                  properties:
                    addresses:
                      type: array
                      description: "HTTP addresses of the server that clients' AUTH is checked with; empty means no AUTH."
                      default: []
                      items:
                        type: string
                    timeoutMs:
                      type: integer
                      format: int64
                      description: For its answer.
                      minimum: 1
                      maximum: 60000
                      default: 5000
                requireCredentials:
                  type: boolean
                  description: "Nobody can publish, consume or change anything without credentials: NSQ clients must use TLS, and HTTP producers a token. It needs clientTlsSecretName, and usersSecretName, auth.addresses or clientAuth require-verify."
                  default: false
                proxyNodeSelector:
                  type: object
                  description: "Labels of the Nodes that get a proxy; empty means all."
                  default: {}
                  additionalProperties:
                    type: string
                proxyPreferSameNode:
                  type: boolean
                  description: "Clients use the proxy on their own Node if it is ready, so that the loss of another Node does not stall them. It needs Kubernetes 1.34. The Kodo profile ignores it."
                  default: false
                proxyTcpMaxConnectionAgeSeconds:
                  type: integer
                  format: int64
                  description: "After this time the proxy moves a producer to another Broker, or closes a tunnel. 0 turns that off."
                  minimum: 0
                  default: 300
                proxyService:
                  type: object
                  description: How producers outside the cluster reach the proxy.
                  default: {}
                  properties:
                    type:
                      type: string
                      description: "NodePort and LoadBalancer make a further Service, NAME-external, for producers outside the cluster. It has the NSQ port only, and needs sourceRanges or requireCredentials."
                      enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                      default: ClusterIP
                    annotations:
                      type: object
                      description: "Annotations of that Service, such as those of a load balancer; with ClusterIP of NAME-proxy."
                      default: {}
                      additionalProperties:
                        type: string
                    sourceRanges:
                      type: array
                      description: "Networks that may connect from outside, such as 203.0.113.0/24; empty means all. With networks only Nodes that have a proxy take connections."
                      default: []
                      items:
                        type: string
                        pattern: "^[0-9A-Fa-f.:]+/[0-9]{1,3}$"
                    loadBalancerClass:
                      type: string
                      description: "The controller that makes the load balancer; empty means the default one. Kubernetes refuses to change it on an existing load balancer."
                      default: ""
                externalAccess:
                  type: object
                  description: How consumers outside the cluster reach the Brokers. A change restarts no Broker.
                  default: {}
                  properties:
                    enabled:
                      type: boolean
                      description: "Makes a Service NAME-ext-N for each Broker, and NAME-ext-lookup. It needs followOwners, and sourceRanges or requireCredentials."
                      default: false
                    type:
                      type: string
                      description: "The type of these Services. A NodePort advertises the Broker's current Node."
                      enum:
                        - LoadBalancer
                        - NodePort
                      default: LoadBalancer
                    hostTemplate:
                      type: string
                      description: "The host of each Broker, in which {ordinal} and {node} are replaced. Empty means the address of its load balancer or Node."
                      maxLength: 200
                      pattern: "^([-A-Za-z0-9.]|\\{ordinal\\}|\\{node\\})*$"
                      default: ""
                    annotations:
                      type: object
                      description: "Annotations of the Brokers' Services. {ordinal} in a value is replaced."
                      default: {}
                      additionalProperties:
                        type: string
                    lookupAnnotations:
                      type: object
                      description: Annotations of the Service NAME-ext-lookup.
                      default: {}
                      additionalProperties:
                        type: string
                    lookupNodePort:
                      type: integer
                      format: int32
                      description: "The node port of NAME-ext-lookup; 0 lets Kubernetes choose one."
                      minimum: 0
                      maximum: 65535
                      default: 0
                    sourceRanges:
                      type: array
                      description: "Networks that may connect, such as 203.0.113.0/24. They need networkPolicy.enabled and externalTrafficPolicy Local."
                      default: []
                      items:
                        type: string
                        pattern: "^[0-9A-Fa-f.:]+/[0-9]{1,3}$"
                    externalTrafficPolicy:
                      type: string
                      description: "Local keeps a consumer's address, and only a Node that has the Pod takes its connections."
                      enum:
                        - Local
                        - Cluster
                      default: Local
                    loadBalancerClass:
                      type: string
                      description: "The controller that makes the load balancers; empty means the default one. Kubernetes refuses to change it on an existing load balancer."
                      default: ""
                networkPolicy:
                  type: object
                  description: "Who may connect, where the cluster enforces network policies."
                  default: {}
                  properties:
                    enabled:
                      type: boolean
                      description: Lets only allowedFrom and extraFrom connect. false removes these policies.
                      default: true
                    allowedFrom:
                      type: array
                      description: "Who may connect. Empty means the queue's namespace, unless it has the condition OpenToAllNamespaces. The queue's own Pods and the operator always may."
                      default: []
                      items:
                        type: object
                        properties:
                          ipBlock:
                            type: object
                            description: "Addresses, in or outside the cluster. Stands alone."
                            properties:
                              cidr:
                                type: string
                                description: "The network, such as 203.0.113.0/24."
                                pattern: "^[0-9A-Fa-f.:]+/[0-9]{1,3}$"
                              except:
                                type: array
                                description: Networks in it that are left out.
                                items:
                                  type: string
                                  pattern: "^[0-9A-Fa-f.:]+/[0-9]{1,3}$"
                            required:
                              - cidr
                          podSelector:
                            type: object
                            description: "Pods of this namespace, or of those that namespaceSelector names."
                            properties:
                              matchLabels:
                                type: object
                                description: Labels with their values.
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                type: array
                                description: Further conditions on labels.
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                      description: The label.
                                      minLength: 1
                                    operator:
                                      type: string
                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      description: Values of the label.
                                      items:
                                        type: string
                                  required:
                                    - key
                                    - operator
                          namespaceSelector:
                            type: object
                            description: "Namespaces; alone it means all their Pods."
                            properties:
                              matchLabels:
                                type: object
                                description: Labels with their values.
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                type: array
                                description: Further conditions on labels.
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                      description: The label.
                                      minLength: 1
                                    operator:
                                      type: string
                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      description: Values of the label.
                                      items:
                                        type: string
                                  required:
                                    - key
                                    - operator
                    extraFrom:
                      type: array
                      description: "Who else may connect, to Brokers, discovery and proxy."
                      default: []
                      items:
                        type: object
                        properties:
                          ipBlock:
                            type: object
                            description: "Addresses, in or outside the cluster. Stands alone."
                            properties:
                              cidr:
                                type: string
                                description: "The network, such as 203.0.113.0/24."
                                pattern: "^[0-9A-Fa-f.:]+/[0-9]{1,3}$"
                              except:
                                type: array
                                description: Networks in it that are left out.
                                items:
                                  type: string
                                  pattern: "^[0-9A-Fa-f.:]+/[0-9]{1,3}$"
                            required:
                              - cidr
                          podSelector:
                            type: object
                            description: "Pods of this namespace, or of those that namespaceSelector names."
                            properties:
                              matchLabels:
                                type: object
                                description: Labels with their values.
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                type: array
                                description: Further conditions on labels.
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                      description: The label.
                                      minLength: 1
                                    operator:
                                      type: string
                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      description: Values of the label.
                                      items:
                                        type: string
                                  required:
                                    - key
                                    - operator
                          namespaceSelector:
                            type: object
                            description: "Namespaces; alone it means all their Pods."
                            properties:
                              matchLabels:
                                type: object
                                description: Labels with their values.
                                additionalProperties:
                                  type: string
                              matchExpressions:
                                type: array
                                description: Further conditions on labels.
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                      description: The label.
                                      minLength: 1
                                    operator:
                                      type: string
                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      type: array
                                      description: Values of the label.
                                      items:
                                        type: string
                                  required:
                                    - key
                                    - operator
                discoveryReplicas:
                  type: integer
                  format: int32
                  description: "Pods that answer consumers' lookups."
                  minimum: 2
                  default: 2
                ipFamilyPolicy:
                  type: string
                  description: "IP families of the Services: SingleStack, PreferDualStack or RequireDualStack; empty leaves it to the cluster."
                  enum:
                    - ""
                    - SingleStack
                    - PreferDualStack
                    - RequireDualStack
                  default: ""
                ipFamilies:
                  type: array
                  description: "IPv4 and IPv6, the preferred one first; empty leaves it to the cluster."
                  maxItems: 2
                  default: []
                  items:
                    type: string
                    pattern: "^IPv[46]$"
                brokerDisruptionBudget:
                  type: string
                  description: "Whether evictions leave all Brokers but one alone. Auto does so from two Brokers on, so that a lone one does not block the drain of its Node."
                  enum:
                    - Auto
                    - Always
                    - Never
                  default: Auto
                websocket:
                  type: object
                  description: The live feed over WebSocket.
                  default: {}
                  properties:
                    enabled:
                      type: boolean
                      description: Offers /v1/ws/topics/TOPIC on every Broker.
                      default: false
                    maxConnections:
                      type: integer
                      format: int64
                      description: Live feeds of one Broker.
                      minimum: 1
                      default: 1024
                    maxConnectionsPerTopic:
                      type: integer
                      format: int64
                      description: "Live feeds of one Topic on one Broker; at most maxConnections."
                      minimum: 1
                      default: 256
                    frameInflightBytes:
                      type: integer
                      format: int64
                      description: "Memory for frames on their way to readers; at least maxMessageBytes + 24."
                      minimum: 25
                      maximum: 4294967295
                      default: 134217728
                    allowedOrigins:
                      type: array
                      description: "Origins of web pages that may read feeds and /lookup, such as https://console.example."
                      default: []
                      items:
                        type: string
                        pattern: "^https?://[^/?#,\\s]+$"
                kodoCompatibility:
                  type: object
                  description: The profile for Kodo clients.
                  default: {}
                  properties:
                    enabled:
                      type: boolean
                      description: Starts three Kodo Gateways and advertises them to publishers instead of the Brokers.
                      default: false
                    decommissionConfirmed:
                      type: boolean
                      description: Lets the operator remove live Gateways once they were switched off.
                      default: false
                    producerRestartNonce:
                      type: string
                      description: Change it after all Kodo producers were restarted behind the Gateways.
                      default: ""
                    cleanupEnabled:
                      type: boolean
                      description: "Must be false: Kodo's automatic Channel cleanup is not supported."
                      enum:
                        - false
                      default: false
                    cutoverGraceSeconds:
                      type: integer
                      format: int64
                      description: How long the Gateways must have been advertised before a Broker is touched.
                      minimum: 630
                      maximum: 86400
                      default: 630
                    allowedPodSelector:
                      type: object
                      description: Labels of the Pods that may publish through the Gateways.
                      default:
                        app.kubernetes.io/name: kodo
                      additionalProperties:
                        type: string
                    allowedNamespaceSelector:
                      type: object
                      description: "Labels of the namespaces that these Pods are in; empty means this one."
                      default: {}
                      additionalProperties:
                        type: string
                maintenance:
                  type: object
                  description: Takes one Broker out of service for as long as this stands here.
                  nullable: true
                  properties:
                    broker:
                      type: string
                      description: "The Pod to be drained, such as queue-1."
                      minLength: 1
                    enabled:
                      type: boolean
                      description: false takes it back into service.
                      default: true
                  required:
                    - broker
                rollout:
                  type: object
                  description: How Brokers are replaced when their image or configuration changes.
                  default: {}
                  properties:
                    paused:
                      type: boolean
                      description: "No further Broker is replaced; one that is drained already still is."
                      default: false
                    requireCanaryApproval:
                      type: boolean
                      description: Stops after the first replaced Broker until approvedRevision names the new revision.
                      default: false
                    approvedRevision:
                      type: string
                      description: The revision in status.currentOperation that may go on to all Brokers.
                      nullable: true
                    timeoutSeconds:
                      type: integer
                      format: int64
                      description: "For a whole rollout, over all Brokers; after it the rollout has failed."
                      minimum: 1
                      maximum: 86400
                      default: 600
                    quiesceTimeoutSeconds:
                      type: integer
                      format: int64
                      description: "How long a Broker waits for in-flight messages before it is replaced anyway; 0 means no limit."
                      minimum: 0
                      maximum: 86400
                      default: 0
                    rollbackToImage:
                      type: string
                      description: Is used instead of spec.image while it is set.
                      nullable: true
                    retryNonce:
                      type: string
                      description: Change it to try a failed or blocked rollout again. Restarts no Broker by itself.
                      default: ""
                    restartNonce:
                      type: string
                      description: "Change it to restart all Brokers, one after another."
                      default: ""
                    allowLoneBrokerRestart:
                      type: boolean
                      description: "With one Broker: it may be stopped and started for a new image or configuration. Clients wait meanwhile."
                      default: false
                    secretRevision:
                      type: string
                      description: "What of a mounted Secret replaces the Brokers when it changes: its ResourceVersion, or only the Content of the keys they use."
                      enum:
                        - ResourceVersion
                        - Content
                      default: ResourceVersion
                brokerScheduling:
                  type: object
                  description: Where Brokers run.
                  default: {}
                  properties:
                    topologyKey:
                      type: string
                      description: No two Brokers share a value of this Node label.
                      minLength: 1
                      default: kubernetes.io/hostname
                    priorityClassName:
                      type: string
                      description: Priority class of Broker Pods.
                      nullable: true
                    tolerations:
                      type: array
                      description: Taints that Broker Pods tolerate.
                      default: []
                      items:
                        type: object
                        properties:
                          key:
                            type: string
                            description: "Taint key; empty with operator Exists means every taint."
                            nullable: true
                          operator:
                            type: string
                            description: Exists or Equal.
                            nullable: true
                          value:
                            type: string
                            description: "Taint value, with operator Equal."
                            nullable: true
                          effect:
                            type: string
                            description: "NoSchedule, PreferNoSchedule or NoExecute; empty means all."
                            nullable: true
                          tolerationSeconds:
                            type: integer
                            format: int64
                            description: "With NoExecute: how long the Pod stays on a Node that got the taint."
                            nullable: true
                brokerResources:
                  type: object
                  description: CPU and memory of a Broker.
                  default: {}
                  properties:
                    cpuRequest:
                      type: string
                      description: CPU that a Broker asks for.
                      minLength: 1
                      default: "100m"
                    memoryRequest:
                      type: string
                      description: Memory that a Broker asks for. 2Gi and as much as limit suits production.
                      minLength: 1
                      default: "256Mi"
                    cpuLimit:
                      type: string
                      description: "CPU that a Broker may use; absent means no limit."
                      nullable: true
                    memoryLimit:
                      type: string
                      description: "Memory that a Broker may use; absent means no limit."
                      nullable: true
                podSecurity:
                  type: string
                  description: "Fixed runs all Pods as user and group 65532. Platform leaves user and groups to the cluster, as OpenShift wants it. A change replaces the Brokers."
                  enum:
                    - Fixed
                    - Platform
                  default: Fixed
                podTemplate:
                  type: object
                  description: Further settings of the Pods of each component.
                  default: {}
                  properties:
                    broker:
                      type: object
                      description: Broker Pods. Any value here replaces them one after another.
                      properties:
                        labels:
                          type: object
                          description: Further labels of these Pods.
                          additionalProperties:
                            type: string
                        annotations:
                          type: object
                          description: Further annotations of these Pods.
                          additionalProperties:
                            type: string
                        nodeSelector:
                          type: object
                          description: Labels of the Nodes that these Pods may run on. Brokers take eligibleNodeSelector instead.
                          additionalProperties:
                            type: string
                        tolerations:
                          type: array
                          description: Taints that these Pods tolerate.
                          items:
                            type: object
                            properties:
                              key:
                                type: string
                                description: "Taint key; empty with operator Exists means every taint."
                                nullable: true
                              operator:
                                type: string
                                description: Exists or Equal.
                                nullable: true
                              value:
                                type: string
                                description: "Taint value, with operator Equal."
                                nullable: true
                              effect:
                                type: string
                                description: "NoSchedule, PreferNoSchedule or NoExecute; empty means all."
                                nullable: true
                              tolerationSeconds:
                                type: integer
                                format: int64
                                description: "With NoExecute: how long the Pod stays on a Node that got the taint."
                                nullable: true
                        topologySpreadConstraints:
                          type: array
                          description: "How these Pods are spread over zones; the operator fills in which Pods are meant."
                          items:
                            type: object
                            properties:
                              maxSkew:
                                type: integer
                                format: int32
                                description: How far two zones may differ in Pods.
                                minimum: 1
                                default: 1
                              topologyKey:
                                type: string
                                description: Node label that names the zone.
                                minLength: 1
                              whenUnsatisfiable:
                                type: string
                                description: DoNotSchedule or ScheduleAnyway.
                                default: DoNotSchedule
                            required:
                              - topologyKey
                        priorityClassName:
                          type: string
                          description: Priority class of these Pods.
                        resources:
                          type: object
                          description: Instead of the requests and limits that these Pods have otherwise.
                          properties:
                            requests:
                              type: object
                              description: "What the scheduler sets aside, such as cpu: 100m."
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                            limits:
                              type: object
                              description: What the container may use at most.
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                        env:
                          type: array
                          description: Further environment variables of the container.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Name of the environment variable.
                                minLength: 1
                              value:
                                type: string
                                description: Its value.
                                default: ""
                              valueFrom:
                                type: object
                                description: Where its value comes from instead.
                                properties:
                                  secretKeyRef:
                                    type: object
                                    description: A key of a Secret.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  configMapKeyRef:
                                    type: object
                                    description: A key of a ConfigMap.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  fieldRef:
                                    type: object
                                    description: A field of the Pod.
                                    properties:
                                      fieldPath:
                                        type: string
                                        description: Such as spec.nodeName.
                                        minLength: 1
                                    required:
                                      - fieldPath
                                  resourceFieldRef:
                                    type: object
                                    description: A request or limit of the container.
                                    properties:
                                      resource:
                                        type: string
                                        description: Such as limits.memory.
                                        minLength: 1
                                      divisor:
                                        x-kubernetes-int-or-string: true
                                        description: "Its unit, such as 1Mi."
                                    required:
                                      - resource
                            required:
                              - name
                        affinity:
                          type: object
                          description: Is added to the affinity that these Pods have otherwise.
                          properties:
                            nodeAffinity:
                              type: object
                              description: To Nodes.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: object
                                  description: What must hold. Brokers take eligibleNodeSelector instead.
                                  properties:
                                    nodeSelectorTerms:
                                      type: array
                                      description: A Node must meet one of these.
                                      minItems: 1
                                      items:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                  required:
                                    - nodeSelectorTerms
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      preference:
                                        type: object
                                        description: Which Nodes.
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                    required:
                                      - weight
                                      - preference
                            podAffinity:
                              type: object
                              description: To other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                            podAntiAffinity:
                              type: object
                              description: Away from other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                        volumes:
                          type: array
                          description: Further volumes of these Pods.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Its name in volumeMounts.
                                maxLength: 63
                                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                              secret:
                                type: object
                                description: A Secret.
                                properties:
                                  secretName:
                                    type: string
                                    description: Name of the Secret.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - secretName
                              configMap:
                                type: object
                                description: A ConfigMap.
                                properties:
                                  name:
                                    type: string
                                    description: Name of the ConfigMap.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - name
                              emptyDir:
                                type: object
                                description: A directory that goes with the Pod.
                                properties:
                                  medium:
                                    type: string
                                    description: "Memory, or empty for the Node's disk."
                                  sizeLimit:
                                    x-kubernetes-int-or-string: true
                                    description: Its size at most.
                              persistentVolumeClaim:
                                type: object
                                description: A PVC that all these Pods share.
                                properties:
                                  claimName:
                                    type: string
                                    description: Name of the PVC.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                required:
                                  - claimName
                              csi:
                                type: object
                                description: An inline volume of a CSI driver.
                                properties:
                                  driver:
                                    type: string
                                    description: Name of the driver.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                  volumeAttributes:
                                    type: object
                                    description: Settings for the driver.
                                    additionalProperties:
                                      type: string
                                required:
                                  - driver
                            required:
                              - name
                        volumeMounts:
                          type: array
                          description: Where the container has them.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: An entry of volumes.
                                minLength: 1
                              mountPath:
                                type: string
                                description: Where the container sees it.
                                pattern: "^/"
                              subPath:
                                type: string
                                description: Mounts only this part of it.
                              readOnly:
                                type: boolean
                                description: Forbids writing.
                            required:
                              - name
                              - mountPath
                    discovery:
                      type: object
                      description: Discovery Pods.
                      properties:
                        labels:
                          type: object
                          description: Further labels of these Pods.
                          additionalProperties:
                            type: string
                        annotations:
                          type: object
                          description: Further annotations of these Pods.
                          additionalProperties:
                            type: string
                        nodeSelector:
                          type: object
                          description: Labels of the Nodes that these Pods may run on. Brokers take eligibleNodeSelector instead.
                          additionalProperties:
                            type: string
                        tolerations:
                          type: array
                          description: Taints that these Pods tolerate.
                          items:
                            type: object
                            properties:
                              key:
                                type: string
                                description: "Taint key; empty with operator Exists means every taint."
                                nullable: true
                              operator:
                                type: string
                                description: Exists or Equal.
                                nullable: true
                              value:
                                type: string
                                description: "Taint value, with operator Equal."
                                nullable: true
                              effect:
                                type: string
                                description: "NoSchedule, PreferNoSchedule or NoExecute; empty means all."
                                nullable: true
                              tolerationSeconds:
                                type: integer
                                format: int64
                                description: "With NoExecute: how long the Pod stays on a Node that got the taint."
                                nullable: true
                        topologySpreadConstraints:
                          type: array
                          description: "How these Pods are spread over zones; the operator fills in which Pods are meant."
                          items:
                            type: object
                            properties:
                              maxSkew:
                                type: integer
                                format: int32
                                description: How far two zones may differ in Pods.
                                minimum: 1
                                default: 1
                              topologyKey:
                                type: string
                                description: Node label that names the zone.
                                minLength: 1
                              whenUnsatisfiable:
                                type: string
                                description: DoNotSchedule or ScheduleAnyway.
                                default: DoNotSchedule
                            required:
                              - topologyKey
                        priorityClassName:
                          type: string
                          description: Priority class of these Pods.
                        resources:
                          type: object
                          description: Instead of the requests and limits that these Pods have otherwise.
                          properties:
                            requests:
                              type: object
                              description: "What the scheduler sets aside, such as cpu: 100m."
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                            limits:
                              type: object
                              description: What the container may use at most.
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                        env:
                          type: array
                          description: Further environment variables of the container.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Name of the environment variable.
                                minLength: 1
                              value:
                                type: string
                                description: Its value.
                                default: ""
                              valueFrom:
                                type: object
                                description: Where its value comes from instead.
                                properties:
                                  secretKeyRef:
                                    type: object
                                    description: A key of a Secret.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  configMapKeyRef:
                                    type: object
                                    description: A key of a ConfigMap.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  fieldRef:
                                    type: object
                                    description: A field of the Pod.
                                    properties:
                                      fieldPath:
                                        type: string
                                        description: Such as spec.nodeName.
                                        minLength: 1
                                    required:
                                      - fieldPath
                                  resourceFieldRef:
                                    type: object
                                    description: A request or limit of the container.
                                    properties:
                                      resource:
                                        type: string
                                        description: Such as limits.memory.
                                        minLength: 1
                                      divisor:
                                        x-kubernetes-int-or-string: true
                                        description: "Its unit, such as 1Mi."
                                    required:
                                      - resource
                            required:
                              - name
                        affinity:
                          type: object
                          description: Is added to the affinity that these Pods have otherwise.
                          properties:
                            nodeAffinity:
                              type: object
                              description: To Nodes.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: object
                                  description: What must hold. Brokers take eligibleNodeSelector instead.
                                  properties:
                                    nodeSelectorTerms:
                                      type: array
                                      description: A Node must meet one of these.
                                      minItems: 1
                                      items:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                  required:
                                    - nodeSelectorTerms
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      preference:
                                        type: object
                                        description: Which Nodes.
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                    required:
                                      - weight
                                      - preference
                            podAffinity:
                              type: object
                              description: To other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                            podAntiAffinity:
                              type: object
                              description: Away from other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                        volumes:
                          type: array
                          description: Further volumes of these Pods.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Its name in volumeMounts.
                                maxLength: 63
                                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                              secret:
                                type: object
                                description: A Secret.
                                properties:
                                  secretName:
                                    type: string
                                    description: Name of the Secret.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - secretName
                              configMap:
                                type: object
                                description: A ConfigMap.
                                properties:
                                  name:
                                    type: string
                                    description: Name of the ConfigMap.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - name
                              emptyDir:
                                type: object
                                description: A directory that goes with the Pod.
                                properties:
                                  medium:
                                    type: string
                                    description: "Memory, or empty for the Node's disk."
                                  sizeLimit:
                                    x-kubernetes-int-or-string: true
                                    description: Its size at most.
                              persistentVolumeClaim:
                                type: object
                                description: A PVC that all these Pods share.
                                properties:
                                  claimName:
                                    type: string
                                    description: Name of the PVC.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                required:
                                  - claimName
                              csi:
                                type: object
                                description: An inline volume of a CSI driver.
                                properties:
                                  driver:
                                    type: string
                                    description: Name of the driver.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                  volumeAttributes:
                                    type: object
                                    description: Settings for the driver.
                                    additionalProperties:
                                      type: string
                                required:
                                  - driver
                            required:
                              - name
                        volumeMounts:
                          type: array
                          description: Where the container has them.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: An entry of volumes.
                                minLength: 1
                              mountPath:
                                type: string
                                description: Where the container sees it.
                                pattern: "^/"
                              subPath:
                                type: string
                                description: Mounts only this part of it.
                              readOnly:
                                type: boolean
                                description: Forbids writing.
                            required:
                              - name
                              - mountPath
                    proxy:
                      type: object
                      description: Proxy Pods.
                      properties:
                        labels:
                          type: object
                          description: Further labels of these Pods.
                          additionalProperties:
                            type: string
                        annotations:
                          type: object
                          description: Further annotations of these Pods.
                          additionalProperties:
                            type: string
                        nodeSelector:
                          type: object
                          description: Labels of the Nodes that these Pods may run on. Brokers take eligibleNodeSelector instead.
                          additionalProperties:
                            type: string
                        tolerations:
                          type: array
                          description: Taints that these Pods tolerate.
                          items:
                            type: object
                            properties:
                              key:
                                type: string
                                description: "Taint key; empty with operator Exists means every taint."
                                nullable: true
                              operator:
                                type: string
                                description: Exists or Equal.
                                nullable: true
                              value:
                                type: string
                                description: "Taint value, with operator Equal."
                                nullable: true
                              effect:
                                type: string
                                description: "NoSchedule, PreferNoSchedule or NoExecute; empty means all."
                                nullable: true
                              tolerationSeconds:
                                type: integer
                                format: int64
                                description: "With NoExecute: how long the Pod stays on a Node that got the taint."
                                nullable: true
                        topologySpreadConstraints:
                          type: array
                          description: "How these Pods are spread over zones; the operator fills in which Pods are meant."
                          items:
                            type: object
                            properties:
                              maxSkew:
                                type: integer
                                format: int32
                                description: How far two zones may differ in Pods.
                                minimum: 1
                                default: 1
                              topologyKey:
                                type: string
                                description: Node label that names the zone.
                                minLength: 1
                              whenUnsatisfiable:
                                type: string
                                description: DoNotSchedule or ScheduleAnyway.
                                default: DoNotSchedule
                            required:
                              - topologyKey
                        priorityClassName:
                          type: string
                          description: Priority class of these Pods.
                        resources:
                          type: object
                          description: Instead of the requests and limits that these Pods have otherwise.
                          properties:
                            requests:
                              type: object
                              description: "What the scheduler sets aside, such as cpu: 100m."
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                            limits:
                              type: object
                              description: What the container may use at most.
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                        env:
                          type: array
                          description: Further environment variables of the container.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Name of the environment variable.
                                minLength: 1
                              value:
                                type: string
                                description: Its value.
                                default: ""
                              valueFrom:
                                type: object
                                description: Where its value comes from instead.
                                properties:
                                  secretKeyRef:
                                    type: object
                                    description: A key of a Secret.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  configMapKeyRef:
                                    type: object
                                    description: A key of a ConfigMap.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  fieldRef:
                                    type: object
                                    description: A field of the Pod.
                                    properties:
                                      fieldPath:
                                        type: string
                                        description: Such as spec.nodeName.
                                        minLength: 1
                                    required:
                                      - fieldPath
                                  resourceFieldRef:
                                    type: object
                                    description: A request or limit of the container.
                                    properties:
                                      resource:
                                        type: string
                                        description: Such as limits.memory.
                                        minLength: 1
                                      divisor:
                                        x-kubernetes-int-or-string: true
                                        description: "Its unit, such as 1Mi."
                                    required:
                                      - resource
                            required:
                              - name
                        affinity:
                          type: object
                          description: Is added to the affinity that these Pods have otherwise.
                          properties:
                            nodeAffinity:
                              type: object
                              description: To Nodes.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: object
                                  description: What must hold. Brokers take eligibleNodeSelector instead.
                                  properties:
                                    nodeSelectorTerms:
                                      type: array
                                      description: A Node must meet one of these.
                                      minItems: 1
                                      items:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                  required:
                                    - nodeSelectorTerms
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      preference:
                                        type: object
                                        description: Which Nodes.
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                    required:
                                      - weight
                                      - preference
                            podAffinity:
                              type: object
                              description: To other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                            podAntiAffinity:
                              type: object
                              description: Away from other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                        volumes:
                          type: array
                          description: Further volumes of these Pods.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Its name in volumeMounts.
                                maxLength: 63
                                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                              secret:
                                type: object
                                description: A Secret.
                                properties:
                                  secretName:
                                    type: string
                                    description: Name of the Secret.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - secretName
                              configMap:
                                type: object
                                description: A ConfigMap.
                                properties:
                                  name:
                                    type: string
                                    description: Name of the ConfigMap.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - name
                              emptyDir:
                                type: object
                                description: A directory that goes with the Pod.
                                properties:
                                  medium:
                                    type: string
                                    description: "Memory, or empty for the Node's disk."
                                  sizeLimit:
                                    x-kubernetes-int-or-string: true
                                    description: Its size at most.
                              persistentVolumeClaim:
                                type: object
                                description: A PVC that all these Pods share.
                                properties:
                                  claimName:
                                    type: string
                                    description: Name of the PVC.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                required:
                                  - claimName
                              csi:
                                type: object
                                description: An inline volume of a CSI driver.
                                properties:
                                  driver:
                                    type: string
                                    description: Name of the driver.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                  volumeAttributes:
                                    type: object
                                    description: Settings for the driver.
                                    additionalProperties:
                                      type: string
                                required:
                                  - driver
                            required:
                              - name
                        volumeMounts:
                          type: array
                          description: Where the container has them.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: An entry of volumes.
                                minLength: 1
                              mountPath:
                                type: string
                                description: Where the container sees it.
                                pattern: "^/"
                              subPath:
                                type: string
                                description: Mounts only this part of it.
                              readOnly:
                                type: boolean
                                description: Forbids writing.
                            required:
                              - name
                              - mountPath
                    gateway:
                      type: object
                      description: Kodo Gateway Pods.
                      properties:
                        labels:
                          type: object
                          description: Further labels of these Pods.
                          additionalProperties:
                            type: string
                        annotations:
                          type: object
                          description: Further annotations of these Pods.
                          additionalProperties:
                            type: string
                        nodeSelector:
                          type: object
                          description: Labels of the Nodes that these Pods may run on. Brokers take eligibleNodeSelector instead.
                          additionalProperties:
                            type: string
                        tolerations:
                          type: array
                          description: Taints that these Pods tolerate.
                          items:
                            type: object
                            properties:
                              key:
                                type: string
                                description: "Taint key; empty with operator Exists means every taint."
                                nullable: true
                              operator:
                                type: string
                                description: Exists or Equal.
                                nullable: true
                              value:
                                type: string
                                description: "Taint value, with operator Equal."
                                nullable: true
                              effect:
                                type: string
                                description: "NoSchedule, PreferNoSchedule or NoExecute; empty means all."
                                nullable: true
                              tolerationSeconds:
                                type: integer
                                format: int64
                                description: "With NoExecute: how long the Pod stays on a Node that got the taint."
                                nullable: true
                        topologySpreadConstraints:
                          type: array
                          description: "How these Pods are spread over zones; the operator fills in which Pods are meant."
                          items:
                            type: object
                            properties:
                              maxSkew:
                                type: integer
                                format: int32
                                description: How far two zones may differ in Pods.
                                minimum: 1
                                default: 1
                              topologyKey:
                                type: string
                                description: Node label that names the zone.
                                minLength: 1
                              whenUnsatisfiable:
                                type: string
                                description: DoNotSchedule or ScheduleAnyway.
                                default: DoNotSchedule
                            required:
                              - topologyKey
                        priorityClassName:
                          type: string
                          description: Priority class of these Pods.
                        resources:
                          type: object
                          description: Instead of the requests and limits that these Pods have otherwise.
                          properties:
                            requests:
                              type: object
                              description: "What the scheduler sets aside, such as cpu: 100m."
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                            limits:
                              type: object
                              description: What the container may use at most.
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                        env:
                          type: array
                          description: Further environment variables of the container.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Name of the environment variable.
                                minLength: 1
                              value:
                                type: string
                                description: Its value.
                                default: ""
                              valueFrom:
                                type: object
                                description: Where its value comes from instead.
                                properties:
                                  secretKeyRef:
                                    type: object
                                    description: A key of a Secret.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  configMapKeyRef:
                                    type: object
                                    description: A key of a ConfigMap.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  fieldRef:
                                    type: object
                                    description: A field of the Pod.
                                    properties:
                                      fieldPath:
                                        type: string
                                        description: Such as spec.nodeName.
                                        minLength: 1
                                    required:
                                      - fieldPath
                                  resourceFieldRef:
                                    type: object
                                    description: A request or limit of the container.
                                    properties:
                                      resource:
                                        type: string
                                        description: Such as limits.memory.
                                        minLength: 1
                                      divisor:
                                        x-kubernetes-int-or-string: true
                                        description: "Its unit, such as 1Mi."
                                    required:
                                      - resource
                            required:
                              - name
                        affinity:
                          type: object
                          description: Is added to the affinity that these Pods have otherwise.
                          properties:
                            nodeAffinity:
                              type: object
                              description: To Nodes.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: object
                                  description: What must hold. Brokers take eligibleNodeSelector instead.
                                  properties:
                                    nodeSelectorTerms:
                                      type: array
                                      description: A Node must meet one of these.
                                      minItems: 1
                                      items:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                  required:
                                    - nodeSelectorTerms
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      preference:
                                        type: object
                                        description: Which Nodes.
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                    required:
                                      - weight
                                      - preference
                            podAffinity:
                              type: object
                              description: To other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                            podAntiAffinity:
                              type: object
                              description: Away from other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                        volumes:
                          type: array
                          description: Further volumes of these Pods.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Its name in volumeMounts.
                                maxLength: 63
                                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                              secret:
                                type: object
                                description: A Secret.
                                properties:
                                  secretName:
                                    type: string
                                    description: Name of the Secret.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - secretName
                              configMap:
                                type: object
                                description: A ConfigMap.
                                properties:
                                  name:
                                    type: string
                                    description: Name of the ConfigMap.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - name
                              emptyDir:
                                type: object
                                description: A directory that goes with the Pod.
                                properties:
                                  medium:
                                    type: string
                                    description: "Memory, or empty for the Node's disk."
                                  sizeLimit:
                                    x-kubernetes-int-or-string: true
                                    description: Its size at most.
                              persistentVolumeClaim:
                                type: object
                                description: A PVC that all these Pods share.
                                properties:
                                  claimName:
                                    type: string
                                    description: Name of the PVC.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                required:
                                  - claimName
                              csi:
                                type: object
                                description: An inline volume of a CSI driver.
                                properties:
                                  driver:
                                    type: string
                                    description: Name of the driver.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                  volumeAttributes:
                                    type: object
                                    description: Settings for the driver.
                                    additionalProperties:
                                      type: string
                                required:
                                  - driver
                            required:
                              - name
                        volumeMounts:
                          type: array
                          description: Where the container has them.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: An entry of volumes.
                                minLength: 1
                              mountPath:
                                type: string
                                description: Where the container sees it.
                                pattern: "^/"
                              subPath:
                                type: string
                                description: Mounts only this part of it.
                              readOnly:
                                type: boolean
                                description: Forbids writing.
                            required:
                              - name
                              - mountPath
                    probe:
                      type: object
                      description: The Pod that asks a new image what it can do before any Broker gets it.
                      properties:
                        labels:
                          type: object
                          description: Further labels of these Pods.
                          additionalProperties:
                            type: string
                        annotations:
                          type: object
                          description: Further annotations of these Pods.
                          additionalProperties:
                            type: string
                        nodeSelector:
                          type: object
                          description: Labels of the Nodes that these Pods may run on. Brokers take eligibleNodeSelector instead.
                          additionalProperties:
                            type: string
                        tolerations:
                          type: array
                          description: Taints that these Pods tolerate.
                          items:
                            type: object
                            properties:
                              key:
                                type: string
                                description: "Taint key; empty with operator Exists means every taint."
                                nullable: true
                              operator:
                                type: string
                                description: Exists or Equal.
                                nullable: true
                              value:
                                type: string
                                description: "Taint value, with operator Equal."
                                nullable: true
                              effect:
                                type: string
                                description: "NoSchedule, PreferNoSchedule or NoExecute; empty means all."
                                nullable: true
                              tolerationSeconds:
                                type: integer
                                format: int64
                                description: "With NoExecute: how long the Pod stays on a Node that got the taint."
                                nullable: true
                        topologySpreadConstraints:
                          type: array
                          description: "How these Pods are spread over zones; the operator fills in which Pods are meant."
                          items:
                            type: object
                            properties:
                              maxSkew:
                                type: integer
                                format: int32
                                description: How far two zones may differ in Pods.
                                minimum: 1
                                default: 1
                              topologyKey:
                                type: string
                                description: Node label that names the zone.
                                minLength: 1
                              whenUnsatisfiable:
                                type: string
                                description: DoNotSchedule or ScheduleAnyway.
                                default: DoNotSchedule
                            required:
                              - topologyKey
                        priorityClassName:
                          type: string
                          description: Priority class of these Pods.
                        resources:
                          type: object
                          description: Instead of the requests and limits that these Pods have otherwise.
                          properties:
                            requests:
                              type: object
                              description: "What the scheduler sets aside, such as cpu: 100m."
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                            limits:
                              type: object
                              description: What the container may use at most.
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                        env:
                          type: array
                          description: Further environment variables of the container.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Name of the environment variable.
                                minLength: 1
                              value:
                                type: string
                                description: Its value.
                                default: ""
                              valueFrom:
                                type: object
                                description: Where its value comes from instead.
                                properties:
                                  secretKeyRef:
                                    type: object
                                    description: A key of a Secret.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  configMapKeyRef:
                                    type: object
                                    description: A key of a ConfigMap.
                                    properties:
                                      name:
                                        type: string
                                        description: Name of the object.
                                        minLength: 1
                                      key:
                                        type: string
                                        description: Its key.
                                        minLength: 1
                                      optional:
                                        type: boolean
                                        description: The Pod also starts without it.
                                    required:
                                      - name
                                      - key
                                  fieldRef:
                                    type: object
                                    description: A field of the Pod.
                                    properties:
                                      fieldPath:
                                        type: string
                                        description: Such as spec.nodeName.
                                        minLength: 1
                                    required:
                                      - fieldPath
                                  resourceFieldRef:
                                    type: object
                                    description: A request or limit of the container.
                                    properties:
                                      resource:
                                        type: string
                                        description: Such as limits.memory.
                                        minLength: 1
                                      divisor:
                                        x-kubernetes-int-or-string: true
                                        description: "Its unit, such as 1Mi."
                                    required:
                                      - resource
                            required:
                              - name
                        affinity:
                          type: object
                          description: Is added to the affinity that these Pods have otherwise.
                          properties:
                            nodeAffinity:
                              type: object
                              description: To Nodes.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: object
                                  description: What must hold. Brokers take eligibleNodeSelector instead.
                                  properties:
                                    nodeSelectorTerms:
                                      type: array
                                      description: A Node must meet one of these.
                                      minItems: 1
                                      items:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                  required:
                                    - nodeSelectorTerms
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      preference:
                                        type: object
                                        description: Which Nodes.
                                        properties:
                                          matchExpressions:
                                            type: array
                                            description: Conditions that a Node must all meet.
                                            minItems: 1
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: How it is compared with values.
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                    - Gt
                                                    - Lt
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                        required:
                                          - matchExpressions
                                    required:
                                      - weight
                                      - preference
                            podAffinity:
                              type: object
                              description: To other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                            podAntiAffinity:
                              type: object
                              description: Away from other Pods.
                              properties:
                                requiredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What must hold.
                                  items:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        description: Which Pods.
                                        properties:
                                          matchLabels:
                                            type: object
                                            description: Labels with their values.
                                            additionalProperties:
                                              type: string
                                          matchExpressions:
                                            type: array
                                            description: Further conditions on labels.
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                  description: The label.
                                                  minLength: 1
                                                operator:
                                                  type: string
                                                  description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  type: array
                                                  description: Values of the label.
                                                  items:
                                                    type: string
                                              required:
                                                - key
                                                - operator
                                      namespaces:
                                        type: array
                                        description: "Their namespaces; empty means this one."
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                        description: Node label that names the place.
                                        minLength: 1
                                    required:
                                      - topologyKey
                                preferredDuringSchedulingIgnoredDuringExecution:
                                  type: array
                                  description: What should hold.
                                  items:
                                    type: object
                                    properties:
                                      weight:
                                        type: integer
                                        format: int32
                                        description: How much it counts.
                                        minimum: 1
                                        maximum: 100
                                      podAffinityTerm:
                                        type: object
                                        description: "Which Pods, and where."
                                        properties:
                                          labelSelector:
                                            type: object
                                            description: Which Pods.
                                            properties:
                                              matchLabels:
                                                type: object
                                                description: Labels with their values.
                                                additionalProperties:
                                                  type: string
                                              matchExpressions:
                                                type: array
                                                description: Further conditions on labels.
                                                items:
                                                  type: object
                                                  properties:
                                                    key:
                                                      type: string
                                                      description: The label.
                                                      minLength: 1
                                                    operator:
                                                      type: string
                                                      description: "In and NotIn compare its value with values; Exists and DoesNotExist take none."
                                                      enum:
                                                        - In
                                                        - NotIn
                                                        - Exists
                                                        - DoesNotExist
                                                    values:
                                                      type: array
                                                      description: Values of the label.
                                                      items:
                                                        type: string
                                                  required:
                                                    - key
                                                    - operator
                                          namespaces:
                                            type: array
                                            description: "Their namespaces; empty means this one."
                                            items:
                                              type: string
                                          topologyKey:
                                            type: string
                                            description: Node label that names the place.
                                            minLength: 1
                                        required:
                                          - topologyKey
                                    required:
                                      - weight
                                      - podAffinityTerm
                        volumes:
                          type: array
                          description: Further volumes of these Pods.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: Its name in volumeMounts.
                                maxLength: 63
                                pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                              secret:
                                type: object
                                description: A Secret.
                                properties:
                                  secretName:
                                    type: string
                                    description: Name of the Secret.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - secretName
                              configMap:
                                type: object
                                description: A ConfigMap.
                                properties:
                                  name:
                                    type: string
                                    description: Name of the ConfigMap.
                                    minLength: 1
                                  items:
                                    type: array
                                    description: "The keys to mount; empty means all."
                                    items:
                                      type: object
                                      properties:
                                        key:
                                          type: string
                                          description: The key.
                                          minLength: 1
                                        path:
                                          type: string
                                          description: Name of its file.
                                          minLength: 1
                                      required:
                                        - key
                                        - path
                                  defaultMode:
                                    type: integer
                                    format: int32
                                    description: Mode of the files.
                                  optional:
                                    type: boolean
                                    description: The Pod also starts without it.
                                required:
                                  - name
                              emptyDir:
                                type: object
                                description: A directory that goes with the Pod.
                                properties:
                                  medium:
                                    type: string
                                    description: "Memory, or empty for the Node's disk."
                                  sizeLimit:
                                    x-kubernetes-int-or-string: true
                                    description: Its size at most.
                              persistentVolumeClaim:
                                type: object
                                description: A PVC that all these Pods share.
                                properties:
                                  claimName:
                                    type: string
                                    description: Name of the PVC.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                required:
                                  - claimName
                              csi:
                                type: object
                                description: An inline volume of a CSI driver.
                                properties:
                                  driver:
                                    type: string
                                    description: Name of the driver.
                                    minLength: 1
                                  readOnly:
                                    type: boolean
                                    description: Forbids writing.
                                  volumeAttributes:
                                    type: object
                                    description: Settings for the driver.
                                    additionalProperties:
                                      type: string
                                required:
                                  - driver
                            required:
                              - name
                        volumeMounts:
                          type: array
                          description: Where the container has them.
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                description: An entry of volumes.
                                minLength: 1
                              mountPath:
                                type: string
                                description: Where the container sees it.
                                pattern: "^/"
                              subPath:
                                type: string
                                description: Mounts only this part of it.
                              readOnly:
                                type: boolean
                                description: Forbids writing.
                            required:
                              - name
                              - mountPath
              required:
                - image
            status:
              type: object
              description: What it is.
              nullable: true
              default:
                observedGeneration: -1
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: "The generation that the operator last worked on; -1 before it has looked."
                  nullable: true
                desiredBrokers:
                  type: integer
                  format: int32
                  description: Brokers that there should be.
                  default: 0
                readyBrokers:
                  type: integer
                  format: int32
                  description: Brokers that are ready.
                  default: 0
                phase:
                  type: string
                  description: What the operator does or waits for.
                  default: ""
                message:
                  type: string
                  description: "The same for people, with what to do about it."
                  default: ""
                activeStorageFeatureLevel:
                  type: integer
                  format: int32
                  description: Highest level of the data format that a Broker writes.
                  default: 1
                conditions:
                  type: array
                  description: The state in single questions.
                  default: []
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        description: What it is about.
                      status:
                        type: string
                        description: "True, False or Unknown."
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                        description: "Why, in one word."
                      message:
                        type: string
                        description: "Why, for people."
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When status or reason last changed.
                      observedGeneration:
                        type: integer
                        format: int64
                        description: The generation that it was written for.
                        nullable: true
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                currentOperation:
                  type: object
                  description: "The latest rollout, scaling or maintenance."
                  nullable: true
                  properties:
                    id:
                      type: string
                      description: "Names this operation; another target or revision makes another one."
                    kind:
                      type: string
                      description: "Rollout, Rollback, ScaleUp, ScaleDown or Maintenance."
                    phase:
                      type: string
                      description: How far it is.
                    target:
                      type: string
                      description: "The image, the number of Brokers or the Broker that it is about."
                    revision:
                      type: string
                      description: The revision that Brokers get.
                    message:
                      type: string
                      description: What it waits for.
                    startedAt:
                      type: string
                      description: Since when its time counts.
                    updatedAt:
                      type: string
                      description: When it last changed.
                    completedAt:
                      type: string
                      description: When it ended.
                      nullable: true
                    previousImage:
                      type: string
                      description: What Brokers ran before.
                      nullable: true
                    currentBroker:
                      type: string
                      description: "The Broker that is being drained, replaced or maintained, or the first one that is being added."
                      nullable: true
                  required:
                    - id
                    - kind
                    - phase
                    - target
                    - revision
                    - message
                    - startedAt
                    - updatedAt
                operationHistory:
                  type: array
                  description: "The operations before it, the oldest first."
                  maxItems: 20
                  default: []
                  items:
                    type: object
                    properties:
                      id:
                        type: string
                        description: "Names this operation; another target or revision makes another one."
                      kind:
                        type: string
                        description: "Rollout, Rollback, ScaleUp, ScaleDown or Maintenance."
                      phase:
                        type: string
                        description: How far it is.
                      target:
                        type: string
                        description: "The image, the number of Brokers or the Broker that it is about."
                      revision:
                        type: string
                        description: The revision that Brokers get.
                      message:
                        type: string
                        description: What it waits for.
                      startedAt:
                        type: string
                        description: Since when its time counts.
                      updatedAt:
                        type: string
                        description: When it last changed.
                      completedAt:
                        type: string
                        description: When it ended.
                        nullable: true
                      previousImage:
                        type: string
                        description: What Brokers ran before.
                        nullable: true
                      currentBroker:
                        type: string
                        description: "The Broker that is being drained, replaced or maintained, or the first one that is being added."
                        nullable: true
                    required:
                      - id
                      - kind
                      - phase
                      - target
                      - revision
                      - message
                      - startedAt
                      - updatedAt
                orphanedPvcs:
                  type: array
                  description: Claims of Brokers that scaling took away. They keep their messages until you delete them.
                  default: []
                  items:
                    type: string
                desiredStorageSize:
                  type: string
                  description: Size that the volumes should have.
                  default: ""
                kodoProducerRestartBaselineNonce:
                  type: string
                  description: The nonce when the Gateways were first advertised.
                  nullable: true
