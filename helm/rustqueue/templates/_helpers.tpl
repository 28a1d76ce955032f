{{- define "rustqueue.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "rustqueue.fullname" -}}
{{- default (printf "%s-%s" .Release.Name (include "rustqueue.name" .)) .Values.fullnameOverride | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- /* Its Service may have 63 letters. */ -}}
{{- define "rustqueue.operator" -}}
{{- printf "%s-operator" (include "rustqueue.fullname" . | trunc 54 | trimSuffix "-") -}}
{{- end -}}

{{- /* Objects of the whole cluster, where releases in other namespaces may have the same name. */ -}}
{{- define "rustqueue.wide" -}}
{{- printf "%s-%s" .Release.Namespace (include "rustqueue.fullname" .) -}}
{{- end -}}

{{- define "rustqueue.operatorImage" -}}
{{- $beside := regexFind "^.*/rustqueue[:@]" (printf "%s:" .Values.queue.image) | trimSuffix ":" | trimSuffix "@" | default "rustqueue" -}}
{{- printf "%s:%s" (default (printf "%s-operator" $beside) .Values.operator.image.repository) (default .Chart.AppVersion .Values.operator.image.tag) -}}
{{- end -}}

{{- define "rustqueue.labels" -}}
app.kubernetes.io/name: {{ include "rustqueue.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{- /* What the operator's Pods are found by. */ -}}
{{- define "rustqueue.operatorSelector" -}}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: operator
{{- end -}}

{{- define "rustqueue.consoleSelector" -}}
app.kubernetes.io/name: rustqueue
app.kubernetes.io/instance: {{ .Values.queue.name }}
app.kubernetes.io/component: console
{{- end -}}

{{- /* Whom the chart's NetworkPolicies admit, as the operator's do: the namespace or the allowed peers, and the extra ones. If the queue
is older than 0.17.0, the operator's policy NAME-all-namespaces admits more to the Pods that have the label rustqueue.io/peers-of. */ -}}
{{- define "rustqueue.peers" -}}
{{- $policies := default dict .Values.queue.networkPolicy -}}
{{- $peers := list (dict "podSelector" dict) -}}
{{- with $policies.allowedFrom -}}
  {{- $own := dict "app.kubernetes.io/name" "rustqueue" "app.kubernetes.io/instance" $.Values.queue.name -}}
  {{- $peers = prepend . (dict "podSelector" (dict "matchLabels" $own)) -}}
{{- end -}}
{{- concat $peers (default list $policies.extraFrom) | toYaml -}}
{{- end -}}

{{- /* "true" when people may change Topics and Channels through the Console. */ -}}
{{- define "rustqueue.managed" -}}
{{- if and .Values.queue.create .Values.console.enabled (default dict .Values.console.management).enabled -}}true{{- end -}}
{{- end -}}

{{- /* "true" when people may retry and discard failed jobs through the Console. */ -}}
{{- define "rustqueue.deadLetters" -}}
{{- if and .Values.queue.create .Values.console.enabled (default dict .Values.console.management).deadLetters -}}true{{- end -}}
{{- end -}}

{{- /* The name of a value that lets people change something through the Console, which has no login. Empty if there is none. */ -}}
{{- define "rustqueue.consoleChanges" -}}
{{- if include "rustqueue.managed" . -}}console.management.enabled
{{- else if include "rustqueue.deadLetters" . -}}console.management.deadLetters
{{- end -}}
{{- end -}}

{{- define "rustqueue.consoleLabels" -}}
{{ include "rustqueue.consoleSelector" . }}
app.kubernetes.io/managed-by: Helm
{{- end -}}

{{- /* Security of the Pods of the chart, and of their containers. */ -}}
{{- define "rustqueue.podSecurity" -}}
runAsNonRoot: true
{{- if ne .Values.podSecurity "Platform" }}
runAsUser: 65532
runAsGroup: 65532
{{- end }}
seccompProfile: {type: RuntimeDefault}
{{- end -}}

{{- define "rustqueue.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end -}}

{{- /* For the notes: what a low feature level costs. */ -}}
{{- define "rustqueue.lowLevel" -}}
{{- with (include "rustqueue.values" . | fromJson).storageFeatureLevel }}
{{- if lt (int .) 3 }}

NOTE: these values ask for storage feature level {{ . }}. Below level 3, each busy Topic and Channel needs its own
fsyncs, which use up a cloud volume's IOPS, and a delayed message keeps later messages on disk. Raising the level with
queue.storageFeatureLevel=3 restarts the Brokers, and cannot be undone.
{{- end }}
{{- end }}
{{- end -}}

{{- /* For the notes. A NetworkPolicy drops a connection in silence, so nothing else tells a client why it is locked out. */ -}}
{{- define "rustqueue.admitted" -}}
{{- $policies := default dict .Values.queue.networkPolicy -}}
{{- if ne (toString $policies.enabled) "false" }}
{{ if $policies.allowedFrom }}
NOTE: only the clients in queue.networkPolicy.allowedFrom and extraFrom can connect. Others time out until you list them:
{{- else }}
NOTE: the queue admits only namespace {{ .Release.Namespace }} and queue.networkPolicy.extraFrom{{ if .Release.IsUpgrade }}, unless it has the condition OpenToAllNamespaces{{ end }}.
Other clients time out until you list them:
{{- end }}
  queue: {networkPolicy: {extraFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: NAMESPACE}}}]}}
{{- if .Values.monitoring.serviceMonitor.enabled }}
List the namespace of Prometheus too, or it cannot scrape the ServiceMonitors' targets.
{{- end }}
{{- end }}
{{- end -}}
