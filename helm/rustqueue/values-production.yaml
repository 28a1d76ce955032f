# For three Nodes or more. In a new installation, add it after values-new.yaml.
queue:
  # Where a node pool or an autoscaler sets the Brokers' label, set maxBrokers to the same number. Otherwise every spare Node gets a Broker.
  minBrokers: 3
  brokerResources:
    cpuRequest: "1"
    # As much as a Broker may come to need, so that the kernel never ends it for the sake of others.
    memoryRequest: 2Gi
    memoryLimit: 2Gi
  rollout:
    # Enough for a rollout over some dozens of Brokers.
    timeoutSeconds: 3600
