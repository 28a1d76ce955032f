# For a new installation: helm install ... -f values-new.yaml. These are not the defaults, because they would change existing clusters.
queue:
  # This level needs far fewer IOPS, and frees the space behind delayed messages. It cannot be lowered again.
  storageFeatureLevel: 3
  brokerConfig:
    queue:
      # A consumer need not wait for the fsync of its FINs. A crash can repeat 64 more messages for each consumer, and loses none.
      unsynced_finishes: 64
