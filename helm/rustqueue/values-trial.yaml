# For a trial on one small Node, as in kind, minikube or OrbStack (docs/operations/kubernetes.md). Use it alone, and never in production.
operator:
  replicas: 1
queue:
  # Every Node has this label, so you need not label one.
  eligibleNodeSelector: kubernetes.io/os=linux
  maxBrokers: 1
  # A trial from before 0.17.0 would otherwise stop serving the client libraries.
  httpConsumers: true
  # These clusters provide a directory on the Node's own disk, which may be almost full whatever size the claim asks for.
  storageSize: 2Gi
  minFreeBytes: 256MiB
  diskHighWatermarkPercent: 100
  diskLowWatermarkPercent: 99
  rollout:
    # A new image or setting restarts the only Broker at once.
    allowLoneBrokerRestart: true
