{{- if .Values.queue.create }}
{{- include "rustqueue.refusals" . }}
apiVersion: rustqueue.io/v1alpha1
kind: RustQueue
metadata:
  name: {{ .Values.queue.name }}
  labels: {{- include "rustqueue.labels" . | nindent 4 }}
  {{- $annotations := dict }}
  {{- with include "rustqueue.losses" . }}
    {{- $_ := set $annotations "rustqueue.io/confirm-turn-off" . }}
  {{- end }}
  {{- with include "rustqueue.lastUpgrade" . }}
    {{- $_ := set $annotations "rustqueue.io/last-upgrade" . }}
  {{- end }}
  {{- if and (kindIs "invalid" .Values.queue.proxyPreferSameNode) (include "rustqueue.knowsSameNode" .) (include "rustqueue.pullsByDefault" .) }}
    {{- $_ := set $annotations "rustqueue.io/prefer-same-node" "IfPulling" }}
  {{- end }}
  {{- with $annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec: {{- include "rustqueue.spec" . | nindent 2 }}
{{- end }}
