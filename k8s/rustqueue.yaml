# A new cluster without Helm, with the settings of the chart. `kubectl explain rustqueue.spec` lists all fields.
apiVersion: rustqueue.io/v1alpha1
kind: RustQueue
metadata: {name: rustqueue}
spec:
  image: REGISTRY/rustqueue:VERSION
  rollout: {quiesceTimeoutSeconds: 60}
