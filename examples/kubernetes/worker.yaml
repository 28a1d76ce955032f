# A worker for the Channel orders/billing, and a KEDA ScaledObject that sizes it by its backlog. docs/operations/monitoring.md explains both.
# Change the two images, the function's URL, the address of Prometheus, and the names of the namespace, Topic and Channel.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
  namespace: prod
spec:
  # It has no `replicas`, so that applying it again does not undo the scaling.
  selector:
    matchLabels: {app: billing}
  template:
    metadata:
      labels: {app: billing}
    spec:
      # Longer than --timeout, so that the jobs of a Pod that is scaled away can end.
      terminationGracePeriodSeconds: 90
      automountServiceAccountToken: false
      # As a sidecar, the function starts before `consume` and stops after it.
      initContainers:
        - name: function
          image: registry.example/billing:1
          restartPolicy: Always
          startupProbe:
            tcpSocket: {port: 8080}
            periodSeconds: 1
            failureThreshold: 120
      containers:
        - name: consume
          image: registry.example/rustqueue:VERSION
          command: [/usr/local/bin/rustqueuectl]
          args:
            - consume
            - orders
            - billing
            - --lookup=rustqueue-discovery:4161
            - --post=http://127.0.0.1:8080/bill
            - --parallel=8
            - --timeout=60s
          resources:
            requests: {cpu: 50m, memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: billing
  namespace: prod
spec:
  scaleTargetRef: {name: billing}
  minReplicaCount: 1
  # If the Channel has a rate or max_running, allow only the Pods that it can keep busy.
  maxReplicaCount: 10
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring:9090
        # The messages that wait or are in flight, on all Brokers. More workers would not help with deferred ones.
        query: >-
          sum(rustqueue_channel_depth{namespace="prod",service="rustqueue-brokers",topic="orders",channel="billing"}
          - rustqueue_channel_deferred)
        # One Pod for every 100 of them.
        threshold: "100"
        # A missing series is an error, which keeps the number of Pods. It must not pass for an empty Channel.
        ignoreNullValues: "false"
