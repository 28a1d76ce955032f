{{- if .Values.queue.create }}
{{- $queue := .Values.queue }}
{{- $test := default dict .Values.test }}
# `helm test` runs this Pod. It publishes through the proxy, and reads the messages back from the Brokers that discovery names.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $queue.name }}-test
  labels:
    # The NetworkPolicies of the Kodo profile admit the first two.
    app.kubernetes.io/name: rustqueue
    app.kubernetes.io/instance: {{ $queue.name }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 240
  automountServiceAccountToken: false
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with merge (dict) (default dict .Values.operator.nodeSelector) (default dict .Values.nodeSelector) }}
  nodeSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.operator.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext: {{- include "rustqueue.podSecurity" . | nindent 4 }}
  containers:
    - name: test
      image: {{ default (printf "rustqueue:%s" .Chart.AppVersion) $queue.image | quote }}
      imagePullPolicy: {{ default "IfNotPresent" $queue.imagePullPolicy }}
      command: [rustqueue-ledger, --rate=1, --duration=3s, --grace=60s]
      args:
        - --publish={{ $queue.name }}-proxy:4150
        - --lookup={{ $queue.name }}-discovery:4161
        {{- range $test.args }}
        - {{ quote . }}
        {{- end }}
      resources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {cpu: 500m, memory: 128Mi}
      securityContext: {{- include "rustqueue.containerSecurity" . | nindent 8 }}
  {{- with $test.secretName }}
      volumeMounts: [{name: secret, mountPath: /secret, readOnly: true}]
  volumes: [{name: secret, secret: {secretName: {{ quote . }}}}]
  {{- end }}
{{- end }}
