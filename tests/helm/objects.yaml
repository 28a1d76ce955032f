# Every object that the chart can make, without further values. run.py --fix writes it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: prod-try-rustqueue-crds
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: '-1'
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
rules:
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  resourceNames:
  - rustqueues.rustqueue.io
  - rustqueuetopics.rustqueue.io
  - rustqueuechannels.rustqueue.io
  verbs:
  - get
  - patch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: prod-try-rustqueue-operator-cluster-read
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
rules:
- apiGroups:
  - ''
  resources:
  - nodes
  - persistentvolumes
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - storage.k8s.io
  resources:
  - storageclasses
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: prod-try-rustqueue-crds
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: '-1'
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: prod-try-rustqueue-crds
subjects:
- kind: ServiceAccount
  name: try-rustqueue-crds
  namespace: prod
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: prod-try-rustqueue-operator-cluster-read
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: prod-try-rustqueue-operator-cluster-read
subjects:
- kind: ServiceAccount
  name: try-rustqueue-operator
  namespace: prod
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: try-rustqueue-dashboard
  namespace: prod
  labels:
    app.kubernetes.io/instance: try
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/version: 0.18.0
    grafana_dashboard: '1'
    helm.sh/chart: rustqueue-0.18.0
data: (dashboards/rustqueue.json)
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: rustqueue-console
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: rustqueue
    app.kubernetes.io/component: console
    app.kubernetes.io/managed-by: Helm
spec:
  replicas: 1
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: rustqueue
      app.kubernetes.io/instance: rustqueue
      app.kubernetes.io/component: console
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rustqueue
        app.kubernetes.io/instance: rustqueue
        app.kubernetes.io/component: console
        app.kubernetes.io/managed-by: Helm
        rustqueue.io/peers-of: rustqueue
    spec:
      serviceAccountName: rustqueue-console
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: console
        image: rustqueue:0.18.0
        imagePullPolicy: IfNotPresent
        command:
        - rustqueue-console
        env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: RUSTQUEUE_NAME
          value: rustqueue
        - name: RUSTQUEUE_CONSOLE_TOKEN_FILE
          value: /run/secrets/rustqueue/console-token
        - name: RUSTQUEUE_CONSOLE_POLL_SECONDS
          value: '2'
        - name: RUSTQUEUE_CONSOLE_CATALOG_REFRESH_SECONDS
          value: '30'
        - name: RUSTQUEUE_CONSOLE_HISTORY_MINUTES
          value: '15'
        - name: RUSTQUEUE_CONSOLE_MANAGEMENT_ENABLED
          value: 'false'
        - name: RUSTQUEUE_CONSOLE_MANAGEMENT_UNLOCK_SECONDS
          value: '1800'
        - name: RUSTQUEUE_CONSOLE_TOMBSTONE_SECONDS
          value: '600'
        ports:
        - name: http
          containerPort: 4180
        readinessProbe:
          httpGet:
            path: /readyz
            port: http
          periodSeconds: 2
          failureThreshold: 5
        livenessProbe:
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 10
          failureThreshold: 3
        resources:
          limits:
            cpu: 500m
            memory: 256Mi
          requests:
            cpu: 50m
            memory: 96Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
        - name: token
          mountPath: /run/secrets/rustqueue
          readOnly: true
      volumes:
      - name: token
        secret:
          secretName: rustqueue-auth
          items:
          - key: console-token
            path: console-token
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: try-rustqueue-operator
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
    app.kubernetes.io/component: operator
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/instance: try
      app.kubernetes.io/component: operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rustqueue
        app.kubernetes.io/instance: try
        app.kubernetes.io/version: 0.18.0
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: rustqueue-0.18.0
        app.kubernetes.io/component: operator
        rustqueue.io/peers-of: rustqueue
      annotations:
        prometheus.io/path: /metrics
        prometheus.io/port: '8080'
        prometheus.io/scrape: 'true'
    spec:
      serviceAccountName: try-rustqueue-operator
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/instance: try
                  app.kubernetes.io/component: operator
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: operator
        image: rustqueue-operator:0.18.0
        imagePullPolicy: IfNotPresent
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: WATCH_NAMESPACE
          value: prod
        - name: RUST_LOG
          value: rustqueue_operator=info
        ports:
        - name: metrics
          containerPort: 8080
        readinessProbe:
          httpGet:
            path: /readyz
            port: metrics
          periodSeconds: 5
          failureThreshold: 6
        livenessProbe:
          httpGet:
            path: /healthz
            port: metrics
          periodSeconds: 10
          failureThreshold: 6
        resources:
          limits:
            cpu: '1'
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
---
apiVersion: batch/v1
kind: Job
metadata:
  name: try-rustqueue-crds
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: '0'
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rustqueue
        app.kubernetes.io/instance: try
        app.kubernetes.io/version: 0.18.0
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: rustqueue-0.18.0
    spec:
      serviceAccountName: try-rustqueue-crds
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: crds
        image: rustqueue-operator:0.18.0
        imagePullPolicy: IfNotPresent
        args:
        - crd
        - apply
        resources:
          limits:
            cpu: '1'
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rustqueue-console
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: rustqueue
    app.kubernetes.io/component: console
    app.kubernetes.io/managed-by: Helm
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: rustqueue
      app.kubernetes.io/instance: rustqueue
      app.kubernetes.io/component: console
  policyTypes:
  - Ingress
  ingress:
  - from:
    - podSelector: {}
    ports:
    - protocol: TCP
      port: 4180
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: try-rustqueue-operator
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
    app.kubernetes.io/component: operator
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: rustqueue
      app.kubernetes.io/instance: try
      app.kubernetes.io/component: operator
  policyTypes:
  - Ingress
  ingress:
  - from:
    - podSelector: {}
    ports:
    - protocol: TCP
      port: 8080
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: try-rustqueue-operator
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
spec:
  minAvailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/instance: try
      app.kubernetes.io/component: operator
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: try-rustqueue
  labels:
    app.kubernetes.io/instance: try
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/version: 0.18.0
    helm.sh/chart: rustqueue-0.18.0
spec:
  groups:
  - name: rustqueue.production
    rules:
    - alert: RustQueueOperatorHasNoLeader
      expr: (sum(rustqueue_operator_leader{namespace="prod",service="try-rustqueue-operator"}) or vector(0)) < 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: No RustQueue operator leads
        description: Queues go on as they are, but nothing is repaired, scaled or rolled out. See whether the operator's Pods run.
    - alert: RustQueueBrokerMetricsMissing
      expr: absent(rustqueue_disk_pressure{namespace="prod",service="rustqueue-brokers"})
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: No Broker of rustqueue gives metrics
        description: Either no Broker runs, or Prometheus cannot reach them. Other alerts about Brokers are silent meanwhile.
    - alert: RustQueueBrokerDown
      expr: up{namespace="prod",service="rustqueue-brokers"} == 0
      for: 2m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} is down'
        description: Its messages are not delivered until it is back. The other Brokers continue. Check its Pod, its Node and its log.
    - alert: RustQueueBrokerUnavailable
      expr: max by (namespace, pod) (label_replace(max by (namespace, broker) (last_over_time(rustqueue_operator_broker_down{namespace="prod",service="try-rustqueue-operator",queue="rustqueue"}[90s])),
        "pod", "$1", "broker", "(.*)")) == 1
      for: 2m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} does not answer the operator'
        description: Its messages are not delivered until it is back. The condition Degraded of rustqueue gives the cause, such as a lost Node.
    - alert: RustQueueBrokerDeliversNothing
      expr: rustqueue_consume_ready{namespace="prod",service="rustqueue-brokers"} == 0
      for: 5m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} runs, but delivers no messages'
        description: It is frozen, or waits for the Console. rustqueuectl doctor gives the cause.
    - alert: RustQueueBrokerRestarted
      expr: changes(rustqueue_start_time_seconds{namespace="prod",service="rustqueue-brokers"}[15m]) > 0
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.pod }} restarted in its Pod'
        description: It crashed, was killed or exited after a storage fault. Read its previous log with kubectl logs --previous.
    - alert: RustQueueBrokerStalled
      expr: rustqueue_storage_stalled{namespace="prod",service="rustqueue-brokers"} == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: The disk of {{ $labels.pod }} hangs
        description: Its messages wait, and the proxy uses the other Brokers. Check its volume and the kernel log of its Node. A restart does not help.
    - alert: RustQueueBrokerSlow
      expr: rustqueue_storage_recent_sync_seconds{namespace="prod",service="rustqueue-brokers"} > 0.02 and rustqueue_storage_recent_sync_seconds{namespace="prod",service="rustqueue-brokers"}
        > 5 * scalar(min(rustqueue_storage_recent_sync_seconds{namespace="prod",service="rustqueue-brokers"} > 0 unless rustqueue_storage_recent_sync_age_seconds{namespace="prod",service="rustqueue-brokers"}
        > 120))
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: The disk of {{ $labels.pod }} is much slower than that of another Broker
        description: Its producers and consumers wait longer. Check the limits and burst credits of its volume.
    - alert: RustQueueBrokerReturnedEmpty
      expr: rustqueue_returned_empty{namespace="prod",service="rustqueue-brokers"} == 1
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} has started again without its data'
        description: Any messages that it held are missing. Unless you have replaced its volume, check the mount.
    - alert: RustQueueTimestampsAhead
      expr: rustqueue_timestamps_ahead_seconds{namespace="prod",service="rustqueue-brokers"} > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: Messages on {{ $labels.pod }} have timestamps in the future
        description: Until that time they do not age, expire or leave the disk. Check the clock of its Node. rustqueuectl doctor names the Topic.
    - alert: RustQueueRolloutFailed
      expr: max by (queue) (rustqueue_operator_queue_phase{namespace="prod",service="try-rustqueue-operator",queue="rustqueue",phase="RolloutFailed"}) == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: The rollout of rustqueue has failed
        description: No further Broker is replaced. rustqueuectl rollout status gives the cause. Then retry or roll back.
    - alert: RustQueueNotReady
      expr: max by (queue) (rustqueue_operator_queue_ready{namespace="prod",service="try-rustqueue-operator",queue="rustqueue"}) == 0 unless on (queue) rustqueue_operator_queue_phase{namespace="prod",service="try-rustqueue-operator",queue="rustqueue",phase=~"Rolling|RolloutPaused|RolloutAwaitingApproval|RolloutFailed|Maintenance|Draining"}
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: rustqueue has not matched its spec for 15 minutes
        description: A Broker may be pending, or the operator may be blocked. rustqueuectl status gives the cause.
    - alert: RustQueueStalled
      expr: max by (queue, reason) (rustqueue_operator_queue_stalled{namespace="prod",service="try-rustqueue-operator",queue="rustqueue"}) == 1 and on (queue) rustqueue_operator_queue_phase{namespace="prod",service="try-rustqueue-operator",queue="rustqueue",phase=~"Rolling|RolloutPaused|RolloutAwaitingApproval|Maintenance|Draining"}
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: 'A drain or a rollout of rustqueue needs a person: {{ $labels.reason }}'
        description: Delayed messages, dead letters or a Channel without consumers may hold a Broker, or a leaving one is open or lacks a Node. The condition Stalled
          in rustqueuectl status names the ways out.
    - alert: RustQueueBacklogAge
      expr: rustqueue_oldest_waiting_age_seconds{namespace="prod",service="rustqueue-brokers"} > 1800
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: A message has waited on {{ $labels.pod }} for more than 30 minutes
        description: Consumers are absent, paused or too slow, or the Channel's rate or maxRunning holds them back. rustqueuectl doctor names the Channel and the
          cause.
    - alert: RustQueueMessagesTimeOut
      expr: increase(rustqueue_timed_out_messages_total{namespace="prod",service="rustqueue-brokers"}[5m]) > 0
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: Messages on {{ $labels.pod }} keep timing out
        description: A consumer hangs, keeps dying or needs a longer timeout, and its messages may become dead letters. rustqueuectl doctor names the Channel.
    - alert: RustQueueKeyBlocked
      expr: rustqueue_channel_blocked_keys{namespace="prod",service="rustqueue-brokers"} > 0
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: A failing job blocks its key in Channel {{ $labels.topic }}/{{ $labels.channel }} on {{ $labels.pod }}
        description: The later jobs of that key wait until it succeeds or is skipped. rustqueuectl keys blocked shows the job and its error.
    - alert: RustQueueDeadLetters
      expr: increase(rustqueue_dead_letter_messages_total{namespace="prod",service="rustqueue-brokers"}[15m]) > 0
      labels:
        severity: warning
      annotations:
        summary: Messages on {{ $labels.pod }} became dead letters
        description: rustqueuectl doctor names the Channel. Fix its consumer, then run rustqueuectl dead-letters redrive.
    - alert: RustQueueBrokerDiskPressure
      expr: rustqueue_disk_pressure{namespace="prod",service="rustqueue-brokers"} == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} refuses publishes for want of disk space'
        description: Let consumers catch up, delete Channels that nobody reads, or set a larger queue.storageSize.
    - alert: RustQueueChannelHoldsDisk
      expr: rustqueue_channel_retained_bytes{namespace="prod",service="rustqueue-brokers"} > ignoring (topic, channel) group_left () rustqueue_disk_total_bytes{namespace="prod",service="rustqueue-brokers"}
        / 4
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: Channel {{ $labels.topic }}/{{ $labels.channel }} holds more than a quarter of the disk of {{ $labels.pod }}
        description: Everything from its oldest unfinished message on stays on disk. If rustqueue_channel_delayed_retained_bytes is about as large, set queue.storageFeatureLevel
          to 3, which compacts the log, or shorten its delays. If rustqueue_channel_limited is 1, raise its rate or maxRunning. Otherwise add consumers, or delete
          the Channel if nobody reads it.
    - alert: RustQueueTopicNearLimit
      expr: rustqueue_topic_limit_used_bytes{namespace="prod",service="rustqueue-brokers"} >= 0.8 * rustqueue_topic_limit_bytes{namespace="prod",service="rustqueue-brokers"}
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: Topic {{ $labels.topic }} uses 80 % of its size limit on {{ $labels.pod }}
        description: At the limit it refuses publishes or drops its oldest messages. Find its slowest Channel with rustqueuectl topics, or raise maxBacklogBytes.
    - alert: RustQueueUniqueIdsFilling
      expr: increase(rustqueue_unrecorded_requests_total{namespace="prod",service="rustqueue-brokers"}[15m]) > 0 or increase(rustqueue_unique_ids_refused_total{namespace="prod",service="rustqueue-brokers"}[15m])
        > 0
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.pod }} is short of memory for unique IDs'
        description: A retried publish can be stored twice, and at the limit new unique IDs are refused. Let the workers catch up, shorten uniqueSeconds, or raise
          limits.node_unique_bytes.
    - alert: RustQueueTopicDropsMessages
      expr: increase(rustqueue_topic_limit_dropped_messages_total{namespace="prod",service="rustqueue-brokers"}[5m]) > 0
      labels:
        severity: warning
      annotations:
        summary: Topic {{ $labels.topic }} drops unfinished messages on {{ $labels.pod }}
        description: It is at its size limit, and its overflow is drop_oldest. Find its slowest Channel with rustqueuectl topics, or raise maxBacklogBytes.
    - alert: RustQueueTopicsFileInvalid
      expr: rustqueue_topics_file_invalid{namespace="prod",service="rustqueue-brokers"} == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} ignores its topics file'
        description: The last valid file stays in force, but the Broker would not start again. The condition TopicsApplied gives the cause.
    - alert: RustQueueTopicsNotCreated
      expr: rustqueue_declared_topics_not_created{namespace="prod",service="rustqueue-brokers"} > 0
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} cannot create a declared Topic'
        description: It refuses the clients of that Topic. Raise queue.maxTopics or delete Topics, unless rustqueuectl doctor names a lost manifest.
    - alert: RustQueueHomeUnavailable
      expr: max by (namespace, home) (rustqueue_is_home{namespace="prod",service="rustqueue-brokers"}) == 0
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: Broker {{ $labels.home }} is the home of a Topic, and is not running
        description: Its Topics take no publishes. Start that Broker, or change home in queue.topics. rustqueuectl doctor names a Topic.
    - alert: RustQueueUsersFileInvalid
      expr: rustqueue_users_file_invalid{namespace="prod",service="rustqueue-brokers"} == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} ignores its users file'
        description: The last valid file stays in force, so nothing is revoked, and the Broker would not start again. The condition UsersApplied gives the cause.
    - alert: RustQueueBrokerAdmitsNobody
      expr: rustqueue_admits_nobody{namespace="prod",service="rustqueue-brokers"} == 1
      for: 2m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} turns every new client away'
        description: rustqueuectl doctor gives the cause, such as a certificate, the auth servers, or a client that leaks connections.
    - alert: RustQueueProxyAdmitsNobody
      expr: rustqueue_proxy_admits_nobody{namespace="prod",service=~"rustqueue-proxy|rustqueue-kodo-publish"} == 1
      for: 2m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} turns every new producer away'
        description: rustqueuectl doctor gives the cause, such as a certificate, the Brokers' CA, or a client that leaks connections.
    - alert: RustQueueClientsRefused
      expr: (rustqueue_refuses_some_clients{namespace="prod",service="rustqueue-brokers"} or rustqueue_proxy_refuses_some_clients{namespace="prod",service="rustqueue-proxy"})
        == 1
      for: 6m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.pod }} keeps turning some clients away'
        description: A service may have a revoked secret, lack a grant or hit a limit. rustqueuectl doctor names the cause.
    - alert: RustQueueCertificateExpiresSoon
      expr: (rustqueue_tls_certificate_expiry_timestamp_seconds{namespace="prod",service="rustqueue-brokers"} or rustqueue_proxy_tls_certificate_expiry_timestamp_seconds{namespace="prod",service="rustqueue-proxy"})
        - time() > 0 < 14 * 86400 unless (rustqueue_tls_certificate_expiry_timestamp_seconds{namespace="prod",service="rustqueue-brokers"} or rustqueue_proxy_tls_certificate_expiry_timestamp_seconds{namespace="prod",service="rustqueue-proxy"})
        - time() > (rustqueue_tls_certificate_lifetime_seconds{namespace="prod",service="rustqueue-brokers"} or rustqueue_proxy_tls_certificate_lifetime_seconds{namespace="prod",service="rustqueue-proxy"})
        / 4
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: The certificate of {{ $labels.pod }} expires soon
        description: Renew it in the Secret of queue.clientTlsSecretName or queue.proxyTlsSecretName.
    - alert: RustQueueCertificateExpired
      expr: (rustqueue_tls_certificate_expiry_timestamp_seconds{namespace="prod",service="rustqueue-brokers"} or rustqueue_proxy_tls_certificate_expiry_timestamp_seconds{namespace="prod",service="rustqueue-proxy"})
        - time() <= 0
      labels:
        severity: critical
      annotations:
        summary: The certificate of {{ $labels.pod }} has expired
        description: Clients that verify it cannot connect. Renew it in the Secret of queue.clientTlsSecretName or queue.proxyTlsSecretName.
    - alert: RustQueueCertificateLacksName
      expr: rustqueue_tls_certificate_lacks_name{namespace="prod",service="rustqueue-brokers"} == 1 and on () count(rustqueue_proxy_tls_certificate_expiry_timestamp_seconds{namespace="prod",service="rustqueue-proxy"})
        > 0
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: The certificate of {{ $labels.pod }} is not valid for its address
        description: The proxy cannot send it the publishes of producers with TLS. It needs the name *.rustqueue-brokers.prod.svc.
    - alert: RustQueueHistoryShortened
      expr: rustqueue_history_shortened_topics{namespace="prod",service="rustqueue-brokers"} > 0
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.pod }} deletes history within an hour'
        description: Its topics file has changed or is missing. rustqueuectl doctor names the Topics. If that is a mistake, restore keepFinishedSeconds.
    - alert: RustQueueHistoryReleased
      expr: increase(rustqueue_history_released_bytes_total{namespace="prod",service="rustqueue-brokers"}[1h]) > 0
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.pod }} has deleted history'
        description: Its volume is short of space, so a rewind reaches less than is declared. rustqueuectl doctor names the Topics.
    - alert: RustQueueOwnersDiffer
      expr: max(rustqueue_discovery_topics_owners_differ{namespace="prod",service="rustqueue-discovery"}) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: The owners of a Topic of rustqueue have different settings
        description: Its TTL or its pause holds on only some Brokers. rustqueuectl doctor names the Topic and the command that fixes it.
    - alert: RustQueueBootstrapExtensionEnded
      expr: rustqueue_bootstrap_extension_ended{namespace="prod",service="rustqueue-brokers"} == 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} no longer keeps messages for Channels that it cannot learn of'
        description: Discovery has not covered every Broker for an hour, or the disk is too full to wait. A Channel whose consumers are away can miss messages. Bring
          back the missing Broker or discovery.
    - alert: RustQueueChannelGapsFilling
      expr: rustqueue_channel_gap_percent{namespace="prod",service="rustqueue-brokers"} >= 50
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: Channel {{ $labels.topic }}/{{ $labels.channel }} on {{ $labels.pod }} uses half of its limit on gaps
        description: At the limit it delivers no new messages. rustqueuectl doctor says whether delays, requeues or keys are the cause.
    - alert: RustQueueChannelBlocked
      expr: rustqueue_channel_blocked{namespace="prod",service="rustqueue-brokers"} == 1
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: Channel {{ $labels.topic }}/{{ $labels.channel }} on {{ $labels.pod }} delivers no new messages
        description: Too many older messages are unfinished. Redelivery goes on. rustqueuectl doctor names the cause.
    - alert: RustQueueStorageErrors
      expr: increase(rustqueue_storage_errors_total{namespace="prod",service="rustqueue-brokers"}[5m]) > 0 or max by (namespace, pod) (label_replace(rustqueue_operator_broker_failed{namespace="prod",service="try-rustqueue-operator",queue="rustqueue"},
        "pod", "$1", "broker", "(.*)")) == 1
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} met a storage failure, or refused to start'
        description: The last line of kubectl logs --previous names the file and the error.
    - alert: RustQueueProtectiveEviction
      expr: increase(rustqueue_protective_evicted_messages_total{namespace="prod",service="rustqueue-brokers"}[5m]) > 0
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} dropped messages that were not finished'
        description: Its disk stayed full and queue.protectiveEvictionEnabled is on.
    - alert: RustQueuePublishThrottling
      expr: rate(rustqueue_publish_throttled_requests_total{namespace="prod",service="rustqueue-brokers"}[5m]) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.pod }} refuses publishes for want of room'
        description: More is published at a time than it has memory or disk for. More Brokers share the load.
    - alert: RustQueueAmbiguousPublish
      expr: increase(rustqueue_proxy_producer_ambiguous_failures_total{namespace="prod",service=~"rustqueue-proxy|rustqueue-kodo-publish"}[5m]) > 0
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.pod }} lost the answer to a publish'
        description: The message may or may not be stored. Producers that publish it again may store it twice.
    - alert: RustQueueDiscoverySourceUnavailable
      expr: (min(rustqueue_discovery_source_ready{namespace="prod",service="rustqueue-discovery"}) or vector(0)) == 0
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: Discovery of rustqueue does not know its Brokers
        description: It reaches none of them. Consumers that are connected go on, new ones find nothing.
    - alert: RustQueueDiscoverySourceStale
      expr: max(rustqueue_discovery_source_stale{namespace="prod",service="rustqueue-discovery"}) == 1
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: Discovery of rustqueue gets no EndpointSlices from the API server
        description: It serves the Brokers that it finds in DNS or already knows, and may miss a new or moved one.
    - alert: RustQueueDiscoveryLookupIncomplete
      expr: min(rustqueue_discovery_source_ready{namespace="prod",service="rustqueue-discovery"}) == 1 and ((min(rustqueue_discovery_lookup_ready{namespace="prod",service="rustqueue-discovery"})
        or vector(0)) == 0 or max(rustqueue_discovery_unreachable_brokers{namespace="prod",service="rustqueue-discovery"}) > 0)
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: Discovery of rustqueue does not reach every Broker
        description: Lookups may leave out Brokers that have messages. Its log names them in broker_poll_failed.
    - alert: RustQueueBrokerWithoutExternalAddress
      expr: max by (broker) (rustqueue_discovery_external_address_missing{namespace="prod",service="rustqueue-discovery"}) == 1
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: Consumers outside the cluster cannot find {{ $labels.broker }}
        description: Their messages wait on that Broker. The condition ExternalAccessReady of rustqueue says what is missing.
    - alert: RustQueueExternalAccessNotReady
      expr: min by (queue) (rustqueue_operator_queue_external_ready{namespace="prod",service="try-rustqueue-operator",queue="rustqueue"}) == 0
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: External access to rustqueue is not as its spec says
        description: A Service was refused or has no load balancer. The condition ExternalAccessReady names it.
    - alert: RustQueueVolumeNotRead
      expr: max by (queue) (rustqueue_operator_queue_unread_volume{namespace="prod",service="try-rustqueue-operator",queue="rustqueue"}) == 1
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: A retained volume of rustqueue may hold messages that no Broker delivers
        description: The condition OrphanedPVCs names it. Raise queue.replicas or maxBrokers, or mark the PVC if it is empty.
    - alert: RustQueueProxyDown
      expr: up{namespace="prod",service="rustqueue-proxy"} == 0
      for: 2m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.pod }} is down'
        description: Producers use the other proxies, and RustQueueProxyHasNoPublishBackend fires if none is left. Check its Pod, its Node and its log.
    - alert: RustQueueProxyHasNoPublishBackend
      expr: (min(rustqueue_proxy_publish_backends{namespace="prod",service="rustqueue-proxy"}) or vector(0)) < 1
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: A proxy of rustqueue has no Broker to publish to, or no proxy is up
        description: Publishes fail. Check that the proxies run, and that Brokers are ready and have disk space.
    - alert: RustQueueProxyAvoidsBroker
      expr: max by (broker) (rustqueue_proxy_broker_avoided{namespace="prod",service="rustqueue-proxy",reason!~"refused|stalled"}) == 1
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: A proxy avoids {{ $labels.broker }}
        description: That Broker is slow or silent, or the way to it is. rustqueuectl doctor names the proxies and the reason.
    - alert: RustQueueProxyWithoutDiscovery
      expr: max(rustqueue_proxy_discovery_stale{namespace="prod",service="rustqueue-proxy"}) == 1
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: A proxy of rustqueue gets no list from discovery
        description: It keeps the Brokers that it knows, and misses new or moved ones. Do not restart it until discovery is back.
    - alert: RustQueueFsyncP99High
      expr: histogram_quantile(0.99, sum by (namespace, service, pod, le) (rate(rustqueue_storage_fsync_duration_seconds_bucket{namespace="prod",service="rustqueue-brokers"}[5m])))
        > 1
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: The disk of {{ $labels.pod }} takes more than a second to store
        description: Every durable publish waits for it.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rustqueue-console
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: rustqueue
    app.kubernetes.io/component: console
    app.kubernetes.io/managed-by: Helm
rules:
- apiGroups:
  - rustqueue.io
  resources:
  - rustqueues
  resourceNames:
  - rustqueue
  verbs:
  - get
- apiGroups:
  - ''
  resources:
  - pods
  - persistentvolumeclaims
  - events
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: try-rustqueue-operator
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
rules:
- apiGroups:
  - rustqueue.io
  resources:
  - rustqueues
  - rustqueues/status
  - rustqueues/finalizers
  verbs:
  - get
  - list
  - watch
  - patch
  - update
- apiGroups:
  - ''
  resources:
  - persistentvolumeclaims
  verbs:
  - get
  - list
  - watch
  - patch
  - update
- apiGroups:
  - ''
  resources:
  - serviceaccounts
  - secrets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
- apiGroups:
  - apps
  resources:
  - deployments
  - daemonsets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - roles
  - rolebindings
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
- apiGroups:
  - ''
  resources:
  - services
  - configmaps
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
  - delete
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
  - delete
- apiGroups:
  - apps
  resources:
  - statefulsets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
  - delete
- apiGroups:
  - networking.k8s.io
  resources:
  - networkpolicies
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
  - delete
- apiGroups:
  - ''
  resources:
  - pods
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - ''
  resources:
  - events
  verbs:
  - list
  - create
  - patch
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rustqueue-console
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: rustqueue
    app.kubernetes.io/component: console
    app.kubernetes.io/managed-by: Helm
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rustqueue-console
subjects:
- kind: ServiceAccount
  name: rustqueue-console
  namespace: prod
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: try-rustqueue-operator
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: try-rustqueue-operator
subjects:
- kind: ServiceAccount
  name: try-rustqueue-operator
  namespace: prod
---
apiVersion: rustqueue.io/v1alpha1
kind: RustQueue
metadata:
  name: rustqueue
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
spec:
  bootstrapRetentionSeconds: 90
  brokerResources:
    cpuRequest: 100m
    memoryRequest: 256Mi
  brokerScheduling:
    tolerations: []
    topologyKey: kubernetes.io/hostname
  connectionDeliveryInflightBytes: 33554432
  detailedQueueMetrics: false
  discoveryReplicas: 2
  diskHighWatermarkPercent: 85
  diskLowWatermarkPercent: 75
  diskPressureGraceSeconds: 60
  eligibleNodeSelector: rustqueue.io/eligible=true
  followOwners: true
  image: rustqueue:0.18.0
  imagePullPolicy: IfNotPresent
  maintenanceStartupDelaySeconds: 30
  maxBrokers: 500
  maxDetailedMetricSeries: 1000
  maxMessageBytes: 20971520
  maxPublishWorkers: 1024
  maxTopics: 10000
  messageIndexCacheBytes: 67108864
  minBrokers: 1
  minFreeBytes: 10737418240
  nodeDeliveryInflightBytes: 536870912
  protectiveEvictionEnabled: false
  proxyNodeSelector: {}
  proxyTcpMaxConnectionAgeSeconds: 300
  publishAckMode: durable
  publishWorkerIdleSeconds: 60
  relaxedSyncBytes: 8388608
  relaxedSyncIntervalMs: 10
  relaxedSyncMessages: 2500
  rollout:
    quiesceTimeoutSeconds: 60
  storageClassName: ''
  storageSize: 100Gi
  websocket:
    allowedOrigins: []
    enabled: false
    frameInflightBytes: 134217728
    maxConnections: 1024
    maxConnectionsPerTopic: 256
---
apiVersion: v1
kind: Service
metadata:
  name: rustqueue-console
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: rustqueue
    app.kubernetes.io/component: console
    app.kubernetes.io/managed-by: Helm
spec:
  selector:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: rustqueue
    app.kubernetes.io/component: console
  ports:
  - name: http
    port: 4180
    targetPort: http
---
apiVersion: v1
kind: Service
metadata:
  name: try-rustqueue-operator
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
    app.kubernetes.io/component: operator
spec:
  selector:
    app.kubernetes.io/instance: try
    app.kubernetes.io/component: operator
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: rustqueue-console
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: rustqueue
    app.kubernetes.io/component: console
    app.kubernetes.io/managed-by: Helm
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: try-rustqueue-crds
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: '-1'
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: try-rustqueue-operator
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: try
    app.kubernetes.io/version: 0.18.0
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: rustqueue-0.18.0
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: try-rustqueue-kodo-gateway
  labels:
    app.kubernetes.io/instance: try
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/version: 0.18.0
    helm.sh/chart: rustqueue-0.18.0
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: kodo-gateway
      app.kubernetes.io/instance: rustqueue
      rustqueue.io/metrics: 'true'
  endpoints:
  - port: metrics
    path: /metrics
    interval: 30s
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: try-rustqueue-operator
  labels:
    app.kubernetes.io/instance: try
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/version: 0.18.0
    helm.sh/chart: rustqueue-0.18.0
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/instance: try
  endpoints:
  - port: metrics
    path: /metrics
    interval: 30s
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: try-rustqueue-runtime
  labels:
    app.kubernetes.io/instance: try
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/version: 0.18.0
    helm.sh/chart: rustqueue-0.18.0
spec:
  selector:
    matchExpressions:
    - key: app.kubernetes.io/component
      operator: In
      values:
      - broker
      - discovery
      - proxy
    matchLabels:
      app.kubernetes.io/instance: rustqueue
  endpoints:
  - port: http
    path: /metrics
    interval: 30s
