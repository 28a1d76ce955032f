# The operator in the namespace that it watches: kubectl apply -n NAMESPACE -f k8s/operator.yaml
# The definitions in k8s/crds come first. The image holds rustqueue-operator; the RustQueue object names that of the Brokers.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: rustqueue-operator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rustqueue-operator
rules:
  - apiGroups: [rustqueue.io]
    resources: [rustqueues, rustqueues/status, rustqueues/finalizers]
    verbs: [get, list, watch, patch, update]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, patch, update]
  - apiGroups: [""]
    resources: [serviceaccounts, secrets]
    verbs: [get, list, watch, create, patch, update]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, patch, update]
  - apiGroups: [apps]
    resources: [deployments, daemonsets]
    verbs: [get, list, watch, create, patch, update]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [get, list, watch, create, patch, update]
  - apiGroups: [""]
    resources: [services, configmaps]
    verbs: [get, list, watch, create, patch, update, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, update, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, update, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, update, delete]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [list, create, patch]
  # Held so that discovery can be given the same.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rustqueue-operator
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: rustqueue-operator}
subjects:
  - {kind: ServiceAccount, name: rustqueue-operator}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: rustqueue-operator
  labels: {app.kubernetes.io/name: rustqueue-operator}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: rustqueue-operator}
  template:
    metadata:
      labels: {app.kubernetes.io/name: rustqueue-operator}
    spec:
      serviceAccountName: rustqueue-operator
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: operator
          image: rustqueue-operator:0.18.0
          command: [rustqueue-operator]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          ports:
            - {name: http, containerPort: 8080}
          readinessProbe: {httpGet: {path: /readyz, port: http}}
          livenessProbe: {httpGet: {path: /healthz, port: http}}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
---
# What belongs to the whole cluster is only read.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: rustqueue-operator
rules:
  - apiGroups: [""]
    resources: [nodes, persistentvolumes]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get, list, watch]
