{{- if .Values.crds.upgradeJob.enabled }}
{{- $name := printf "%s-crds" (include "rustqueue.fullname" . | trunc 58 | trimSuffix "-") }}
{{- $wide := printf "%s-crds" (include "rustqueue.wide" .) }}
{{- $hook := `
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "%s"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded` }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "rustqueue.labels" . | nindent 4 }}
  annotations: {{- printf $hook "-1" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $wide }}
  labels: {{- include "rustqueue.labels" . | nindent 4 }}
  annotations: {{- printf $hook "-1" }}
rules:
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [rustqueues.rustqueue.io, rustqueuetopics.rustqueue.io, rustqueuechannels.rustqueue.io]
    verbs: [get, patch]
  # Names do not limit what is not there yet.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $wide }}
  labels: {{- include "rustqueue.labels" . | nindent 4 }}
  annotations: {{- printf $hook "-1" }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $wide }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{- include "rustqueue.labels" . | nindent 4 }}
  annotations: {{- printf $hook "0" }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels: {{- include "rustqueue.labels" . | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      restartPolicy: Never
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with merge (dict) (default dict .Values.operator.nodeSelector) (default dict .Values.nodeSelector) }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext: {{- include "rustqueue.podSecurity" . | nindent 8 }}
      containers:
        - name: crds
          image: {{ include "rustqueue.operatorImage" . | quote }}
          imagePullPolicy: {{ .Values.operator.image.pullPolicy }}
          args: [crd, apply]
          {{- with .Values.operator.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext: {{- include "rustqueue.containerSecurity" . | nindent 12 }}
{{- end }}
