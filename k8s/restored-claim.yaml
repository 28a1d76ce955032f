# The PVC of one Broker from its snapshot. Read docs/operations/backup.md first.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-rustqueue-0
  namespace: prod
  labels:
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: rustqueue
    app.kubernetes.io/managed-by: rustqueue-operator
    app.kubernetes.io/component: broker
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 100Gi}}
  dataSource: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: rustqueue-0-backup}
