{{- if and .Values.queue.create .Values.console.enabled }}
{{- $queue := .Values.queue.name }}
{{- $name := printf "%s-console" $queue }}
{{- include "rustqueue.quantities" (dict "path" "console.resources" "value" .Values.console.resources) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "rustqueue.consoleLabels" . | nindent 4 }}
---
# It only reads, unless people may change Topics and Channels through it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- include "rustqueue.consoleLabels" . | nindent 4 }}
rules:
  - apiGroups: [rustqueue.io]
    resources: [rustqueues]
    resourceNames: [{{ $queue }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims, events]
    verbs: [get, list, watch]
  {{- if include "rustqueue.managed" . }}
  - apiGroups: [rustqueue.io]
    resources: [rustqueuetopics, rustqueuechannels]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "rustqueue.consoleLabels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "rustqueue.consoleLabels" . | nindent 4 }}
spec:
  selector: {{- include "rustqueue.consoleSelector" . | nindent 4 }}
  ports:
    - {name: http, port: 4180, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "rustqueue.consoleLabels" . | nindent 4 }}
spec:
  replicas: 1
  # The old Pod stays until the new one is ready, so an image that does not start replaces nothing. The new Console manages
  # Topics and Channels only after the old Pod has ended.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {{- include "rustqueue.consoleSelector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "rustqueue.consoleLabels" . | nindent 8 }}
        {{- if not (or .Values.console.allowedFrom (include "rustqueue.consoleChanges" .)) }}
        rustqueue.io/peers-of: {{ quote .Values.queue.name }}
        {{- end }}
      {{- with .Values.console.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with merge (dict) (default dict .Values.console.nodeSelector) (default dict .Values.nodeSelector) }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.console.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.console.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.console.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      securityContext: {{- include "rustqueue.podSecurity" . | nindent 8 }}
      containers:
        - name: console
          image: {{ default (include "rustqueue.values" . | fromJson).image .Values.console.image | quote }}
          imagePullPolicy: {{ default .Values.queue.imagePullPolicy .Values.console.imagePullPolicy }}
          command: [rustqueue-console]
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: RUSTQUEUE_NAME
              value: {{ $queue | quote }}
            - name: RUSTQUEUE_CONSOLE_TOKEN_FILE
              value: /run/secrets/rustqueue/console-token
            - name: RUSTQUEUE_CONSOLE_POLL_SECONDS
              value: {{ include "rustqueue.consoleNumber" (list "pollIntervalSeconds" .Values.console.pollIntervalSeconds 1 5) }}
            - name: RUSTQUEUE_CONSOLE_CATALOG_REFRESH_SECONDS
              value: {{ include "rustqueue.consoleNumber" (list "catalogRefreshIntervalSeconds" .Values.console.catalogRefreshIntervalSeconds 1 300) }}
            - name: RUSTQUEUE_CONSOLE_HISTORY_MINUTES
              value: {{ include "rustqueue.consoleNumber" (list "historyMinutes" .Values.console.historyMinutes 1 60) }}
            {{- /* Values that are reused from an older chart may lack some. */}}
            {{- with .Values.console.management }}
            - name: RUSTQUEUE_CONSOLE_MANAGEMENT_ENABLED
              value: {{ default false .enabled | quote }}
            {{- with .unlockSeconds }}
            - name: RUSTQUEUE_CONSOLE_MANAGEMENT_UNLOCK_SECONDS
              value: {{ include "rustqueue.consoleNumber" (list "management.unlockSeconds" . 60 1800) }}
            {{- end }}
            {{- with .tombstoneSeconds }}
            - name: RUSTQUEUE_CONSOLE_TOMBSTONE_SECONDS
              value: {{ include "rustqueue.consoleNumber" (list "management.tombstoneSeconds" . 60 86400) }}
            {{- end }}
            {{- with .userHeader }}
            - name: RUSTQUEUE_CONSOLE_USER_HEADER
              value: {{ quote . }}
            {{- end }}
            {{- with .users }}
            - name: RUSTQUEUE_CONSOLE_MANAGEMENT_USERS
              value: {{ join "," . | quote }}
            {{- end }}
            {{- with .hosts }}
            - name: RUSTQUEUE_CONSOLE_MANAGEMENT_HOSTS
              value: {{ join "," . | quote }}
            {{- end }}
            {{- if .deadLetters }}
            - name: RUSTQUEUE_CONSOLE_DEAD_LETTERS
              value: "true"
            {{- end }}
            {{- end }}
            {{- with .Values.console.basePath }}
            - name: RUSTQUEUE_CONSOLE_BASE_PATH
              value: {{ quote . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 4180}
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            failureThreshold: 5
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            failureThreshold: 3
          {{- with .Values.console.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext: {{- include "rustqueue.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: token, mountPath: /run/secrets/rustqueue, readOnly: true}
      volumes:
        # The operator makes this Secret; until then the Pod waits.
        - name: token
          secret:
            secretName: {{ default (printf "%s-auth" $queue) .Values.queue.registrySecretName }}
            items: [{key: console-token, path: console-token}]
{{- end }}
