# For three Nodes or more.
queue:
  # The least that queue.replicas may be. Without that value, every labelled Node gets a Broker.
  minBrokers: 3
  brokerResources:
    cpuRequest: "1"
    # As much as a Broker may come to need, so that the kernel never ends it for the sake of others.
    memoryRequest: 2Gi
    memoryLimit: 2Gi
  # The scheduler prefers different zones, and still places a Pod where there is only one.
  podTemplate:
    broker:
      topologySpreadConstraints:
        - {topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}
    discovery:
      topologySpreadConstraints:
        - {topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}
  rollout:
    # Enough for a rollout over some dozens of Brokers.
    timeoutSeconds: 3600
