{{- if ne (toString (.Values.queue.networkPolicy).enabled) "false" }}
# In a namespace that denies by default, Prometheus could otherwise not read the operator's metrics.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "rustqueue.operator" . }}
  labels:
    {{- include "rustqueue.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
spec:
  podSelector:
    matchLabels:
      {{- /* Without the name, the policy would also isolate another chart's operator in the same release. */}}
      app.kubernetes.io/name: {{ include "rustqueue.name" . }}
      {{- include "rustqueue.operatorSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from: {{- include "rustqueue.peers" . | nindent 8 }}
      ports: [{protocol: TCP, port: 8080}]
{{- end }}
