# A new cluster without Helm, with the settings of the chart and its values-new.yaml. `kubectl explain rustqueue.spec` lists all fields.
apiVersion: rustqueue.io/v1alpha1
kind: RustQueue
metadata: {name: rustqueue}
spec:
  image: REGISTRY/rustqueue:VERSION
  storageClassName: ""  # the default StorageClass
  storageFeatureLevel: 3
  followOwners: true
  brokerConfig:
    queue.unsynced_finishes: "64"
  rollout: {quiesceTimeoutSeconds: 60}
