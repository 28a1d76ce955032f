{{- $fullname := include "rustqueue.fullname" . }}
{{- $queue := .Values.queue.name }}
{{- with .Values.monitoring.serviceMonitor }}
{{- if .enabled }}
{{- $runtime := dict "matchLabels" (dict "app.kubernetes.io/instance" $queue) "matchExpressions" (list (dict "key" "app.kubernetes.io/component" "operator" "In" "values" (list "broker" "discovery" "proxy"))) }}
{{- $gateway := dict "matchLabels" (dict "app.kubernetes.io/instance" $queue "app.kubernetes.io/component" "kodo-gateway" "rustqueue.io/metrics" "true") }}
{{- $operator := dict "matchLabels" (include "rustqueue.operatorSelector" $ | fromYaml) }}
{{- $monitor := . }}
{{- range list (list "runtime" "http" $runtime) (list "kodo-gateway" "metrics" $gateway) (list "operator" "metrics" $operator) }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $fullname }}-{{ index . 0 }}
  labels: {{- merge (include "rustqueue.labels" $ | fromYaml) $monitor.labels | toYaml | nindent 4 }}
spec:
  selector: {{- index . 2 | toYaml | nindent 4 }}
  endpoints:
    - port: {{ index . 1 }}
      path: /metrics
      interval: {{ $monitor.interval }}
      {{- with $monitor.scrapeTimeout }}
      scrapeTimeout: {{ . }}
      {{- end }}
      {{- with $monitor.relabelings }}
      relabelings: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.monitoring.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $fullname }}
  labels: {{- merge (include "rustqueue.labels" . | fromYaml) .Values.monitoring.prometheusRule.labels | toYaml | nindent 4 }}
spec:
  groups:
    - name: rustqueue.production
      rules: {{- include "rustqueue.alerts" . | nindent 8 }}
{{- end }}
{{- with .Values.monitoring.dashboards }}
{{- if .enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $fullname }}-dashboard
  namespace: {{ default $.Release.Namespace .namespace }}
  labels: {{- merge (include "rustqueue.labels" $ | fromYaml) .labels | toYaml | nindent 4 }}
data:
  {{- /* Grafana stops saving all dashboards of a provider when two of them share a uid, or a title within a folder. */}}
  {{- $release := printf "%s/%s" $.Release.Namespace $.Release.Name }}
  {{- $uid := printf `"uid": "rustqueue-%s"` (sha256sum $release | trunc 12) }}
  {{- $title := printf `"title": "RustQueue (%s)"` $release }}
  {{ $fullname }}.json: {{ $.Files.Get "dashboards/rustqueue.json" | replace `"uid": "rustqueue"` $uid | replace `"title": "RustQueue"` $title | toJson }}
{{- end }}
{{- end }}
