# A soak test of the cluster (docs/operations/checklist.md): kubectl apply -n NAMESPACE -f k8s/ledger.yaml
apiVersion: batch/v1
kind: Job
metadata: {name: ledger}
spec:
  template:
    spec:
      restartPolicy: OnFailure
      terminationGracePeriodSeconds: 150
      containers:
        - name: ledger
          image: REGISTRY/rustqueue:VERSION      # the value of queue.image
          command: [rustqueue-ledger]
          args: [--lookup=rustqueue-discovery:4161, --publish=rustqueue-proxy:4150, --duration=8h, --state=/state/run]
          volumeMounts: [{name: state, mountPath: /state}]
      volumes: [{name: state, emptyDir: {}}]
