{{- include "rustqueue.quantities" (dict "path" "operator.resources" "value" .Values.operator.resources) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "rustqueue.operator" . }}
  labels:
    {{- include "rustqueue.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
spec:
  replicas: {{ .Values.operator.replicas }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 1}
  selector:
    matchLabels: {{- include "rustqueue.operatorSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "rustqueue.labels" . | nindent 8 }}
        app.kubernetes.io/component: operator
        rustqueue.io/peers-of: {{ quote .Values.queue.name }}
      {{- $scraped := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" "prometheus.io/path" "/metrics" }}
      annotations: {{- merge (dict) (default dict .Values.operator.podAnnotations) $scraped | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "rustqueue.operator" . }}
      terminationGracePeriodSeconds: 30
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- with merge (dict) (default dict .Values.operator.nodeSelector) (default dict .Values.nodeSelector) }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- $own := dict "labelSelector" (dict "matchLabels" (include "rustqueue.operatorSelector" $ | fromYaml)) }}
        {{- range . }}
        - {{ merge (dict) . $own | toJson }}
        {{- end }}
      {{- end }}
      {{- with .Values.operator.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "rustqueue.operatorSelector" . | nindent 20 }}
      {{- end }}
      securityContext: {{- include "rustqueue.podSecurity" . | nindent 8 }}
      containers:
        - name: operator
          image: {{ include "rustqueue.operatorImage" . | quote }}
          imagePullPolicy: {{ .Values.operator.image.pullPolicy }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: WATCH_NAMESPACE
              value: {{ .Release.Namespace | quote }}
            - name: RUST_LOG
              value: {{ .Values.operator.log | quote }}
            {{- if not .Values.rbac.clusterRead }}
            - name: RUSTQUEUE_OPERATOR_CLUSTER_READ
              value: "false"
            {{- end }}
          ports:
            - {name: metrics, containerPort: 8080}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            failureThreshold: 6
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 10
            failureThreshold: 6
          {{- with .Values.operator.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext: {{- include "rustqueue.containerSecurity" . | nindent 12 }}
