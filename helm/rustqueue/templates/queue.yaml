{{- if .Values.queue.create }}
{{- include "rustqueue.refusals" . }}
apiVersion: rustqueue.io/v1alpha1
kind: RustQueue
metadata:
  name: {{ .Values.queue.name }}
  labels: {{- include "rustqueue.labels" . | nindent 4 }}
  {{- with include "rustqueue.losses" . }}
  annotations:
    rustqueue.io/confirm-turn-off: {{ quote . }}
  {{- end }}
spec: {{- include "rustqueue.spec" . | nindent 2 }}
{{- end }}
