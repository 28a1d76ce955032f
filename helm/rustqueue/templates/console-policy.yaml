{{- $policies := default dict .Values.queue.networkPolicy }}
{{- if and .Values.queue.create .Values.console.enabled (ne (toString $policies.enabled) "false") }}
# NetworkPolicies only add up, so no other policy selects the Console unless its Pod has the label rustqueue.io/peers-of.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Values.queue.name }}-console
  labels: {{- include "rustqueue.consoleLabels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "rustqueue.consoleSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  {{- /* It has no login, so one that can change something admits nobody by default. */}}
  {{- if or .Values.console.allowedFrom (not (include "rustqueue.consoleChanges" .)) }}
  ingress:
    - from: {{- default (include "rustqueue.peers" . | fromYamlArray) .Values.console.allowedFrom | toYaml | nindent 8 }}
      ports: [{protocol: TCP, port: 4180}]
  {{- end }}
{{- end }}
