{{- /* Takes a spec, or the values of the queue. Not empty if clients must show a certificate. */ -}}
{{- define "rustqueue.requiresCertificates" -}}
{{- if hasPrefix "require" (toString (.clientTls).clientAuth) }}true{{ end -}}
{{- end -}}

{{- /* Takes the same. The value that refuses NSQ clients without TLS; empty if there is none. */ -}}
{{- define "rustqueue.requiresTls" -}}
{{- if .requireCredentials -}}queue.requireCredentials
{{- else if include "rustqueue.requiresCertificates" . -}}queue.clientTls.clientAuth={{ .clientTls.clientAuth }}
{{- else if (.clientTls).required -}}queue.clientTls.required
{{- end -}}
{{- end -}}

{{- /* Settings that could not keep their promise. The operator refuses the same, but Helm would already have reported success. */ -}}
{{- define "rustqueue.accessRefusals" -}}
{{- $queue := .Values.queue -}}
{{- with $setting := include "rustqueue.requiresTls" $queue -}}
  {{- if ($queue.kodoCompatibility).enabled -}}
    {{- fail (printf "%s cannot be used with queue.kodoCompatibility.enabled, because a Gateway has no TLS" $setting) -}}
  {{- end -}}
  {{- if not $queue.clientTlsSecretName -}}
    {{- fail (printf "%s requires queue.clientTlsSecretName" $setting) -}}
  {{- end -}}
{{- end -}}
{{- if ($queue.externalAccess).enabled -}}
  {{- $external := $queue.externalAccess -}}
  {{- if ($queue.kodoCompatibility).enabled -}}
    {{- fail "queue.externalAccess.enabled cannot be used with queue.kodoCompatibility.enabled" -}}
  {{- end -}}
  {{- if not $queue.followOwners -}}
    {{- fail "queue.externalAccess.enabled requires queue.followOwners, because a new Broker takes publishes before its address exists" -}}
  {{- end -}}
  {{- if not (or $external.sourceRanges $queue.requireCredentials) -}}
    {{- fail "queue.externalAccess.enabled requires queue.externalAccess.sourceRanges or queue.requireCredentials" -}}
  {{- end -}}
  {{- if and $external.sourceRanges (or (eq (toString ($queue.networkPolicy).enabled) "false") (eq (toString $external.externalTrafficPolicy) "Cluster")) -}}
    {{- fail "queue.externalAccess.sourceRanges requires queue.networkPolicy.enabled and externalTrafficPolicy=Local, because node ports bypass the ranges of a Service" -}}
  {{- end -}}
  {{- if and $external.hostTemplate (ne (toString $external.type) "NodePort") (not (contains "{ordinal}" $external.hostTemplate)) -}}
    {{- fail "queue.externalAccess.hostTemplate requires {ordinal}, because each Broker has its own load balancer" -}}
  {{- end -}}
{{- end -}}
{{- $service := default dict $queue.proxyService -}}
{{- if and (ne (default "ClusterIP" $service.type) "ClusterIP") (not $queue.requireCredentials) -}}
  {{- if not $service.sourceRanges -}}
    {{- fail (printf "queue.proxyService.type=%s requires queue.proxyService.sourceRanges or queue.requireCredentials" $service.type) -}}
  {{- else if and (eq $service.type "NodePort") (eq (toString ($queue.networkPolicy).enabled) "false") -}}
    {{- fail "queue.proxyService.type=NodePort requires queue.networkPolicy.enabled, which enforces its source ranges, or queue.requireCredentials" -}}
  {{- end -}}
{{- end -}}
{{- if $queue.httpConsumers -}}
  {{- if ($queue.kodoCompatibility).enabled -}}
    {{- fail "queue.httpConsumers cannot be used with queue.kodoCompatibility.enabled" -}}
  {{- end -}}
  {{- if not $queue.followOwners -}}
    {{- fail "queue.httpConsumers requires queue.followOwners, because busy workers do not create their Channel on a new Broker" -}}
  {{- end -}}
{{- end -}}
{{- if and $queue.usersSecretName ($queue.auth).addresses -}}
  {{- fail "queue.usersSecretName cannot be used with queue.auth.addresses" -}}
{{- end -}}
{{- if and $queue.usersSecretName ($queue.kodoCompatibility).enabled -}}
  {{- fail "queue.usersSecretName cannot be used with queue.kodoCompatibility.enabled, because a Gateway does not support AUTH" -}}
{{- end -}}
{{- if and $queue.proxyTlsSecretName (or (not $queue.clientTlsSecretName) (eq (toString $queue.proxyTlsSecretName) (toString $queue.clientTlsSecretName))) -}}
  {{- fail "queue.proxyTlsSecretName requires another Secret in queue.clientTlsSecretName, because the proxy must not have the Brokers' key" -}}
{{- end -}}
{{- if $queue.requireCredentials -}}
  {{- if not (or $queue.usersSecretName ($queue.auth).addresses (eq (toString ($queue.clientTls).clientAuth) "require-verify")) -}}
    {{- fail "queue.requireCredentials requires queue.usersSecretName, queue.auth.addresses or queue.clientTls.clientAuth=require-verify" -}}
  {{- end -}}
  {{- if and ($queue.websocket).enabled (not (or $queue.usersSecretName ($queue.auth).addresses)) -}}
    {{- fail "queue.requireCredentials with queue.websocket.enabled requires queue.usersSecretName or queue.auth.addresses, because a live feed has no client certificate" -}}
  {{- end -}}
  {{- if and (include "rustqueue.consoleChanges" .) (eq (toString ($queue.networkPolicy).enabled) "false") -}}
    {{- fail (printf "queue.requireCredentials with %s requires queue.networkPolicy.enabled, because the Console has no login" (include "rustqueue.consoleChanges" .)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- /* For the notes: what stays open although TLS, AUTH or Console management is on. */ -}}
{{- define "rustqueue.openWays" -}}
{{- $queue := .Values.queue -}}
{{- $managed := include "rustqueue.consoleChanges" . -}}
{{- $auth := or $queue.usersSecretName ($queue.auth).addresses -}}
{{- $verifies := eq (toString ($queue.clientTls).clientAuth) "require-verify" -}}
{{- $certificates := include "rustqueue.requiresCertificates" $queue -}}
{{- $kodo := ($queue.kodoCompatibility).enabled -}}
{{- $console := and $managed (eq (toString ($queue.networkPolicy).enabled) "false") -}}
{{- $ways := list -}}
{{- if not $kodo -}}
  {{- if not (or $auth $certificates) -}}
    {{- $ways = append $ways "publish over HTTP" -}}
  {{- end -}}
  {{- if not (or $auth $verifies) -}}
    {{- $ways = append $ways "publish and consume over NSQ without credentials" -}}
  {{- else if not (include "rustqueue.requiresTls" $queue) -}}
    {{- $ways = append $ways "send its AUTH secret in clear text" -}}
  {{- end -}}
{{- end -}}
{{- if and ($queue.websocket).enabled (not $auth) -}}
  {{- $ways = append $ways "read live feeds" -}}
{{- end -}}
{{- if $console -}}
  {{- $ways = append $ways (printf "%s through the Console, which has no login; queue.networkPolicy.enabled closes it" (include "rustqueue.managed" . | empty | ternary "discard failed jobs" "delete Topics")) -}}
{{- end -}}
{{- if and (not $queue.requireCredentials) (or $queue.clientTlsSecretName $auth $managed) $ways }}

WARNING: {{ if not $kodo }}without queue.requireCredentials=true (docs/operations/security.md), {{ end }}every Pod that reaches the queue can
{{- range $ways }}
  - {{ . }}
{{- end }}
{{- end }}
{{- end -}}

{{- /* For the notes: what admits HTTP producers where the operator does not generate their token. */ -}}
{{- define "rustqueue.closedHttp" -}}
{{- $queue := .Values.queue -}}
{{- if and (or ($queue.auth).addresses (include "rustqueue.requiresCertificates" $queue)) (not $queue.requireCredentials) }}

NOTE: HTTP producers must send {{ if $queue.usersSecretName }}a user's token, or {{ end }}the publish-token of the Secret {{ default (printf "%s-auth" $queue.name) $queue.registrySecretName }}.
Add that key if it is missing{{ if not $queue.registrySecretName }}, or let queue.requireCredentials generate it{{ end }} (docs/operations/security.md).
{{- end }}
{{- end -}}

{{- /* Not empty if the operator gives the proxy its HTTPS port. */ -}}
{{- define "rustqueue.https" -}}
{{- if and .Values.queue.proxyTlsSecretName (not (.Values.queue.kodoCompatibility).enabled) }}true{{ end -}}
{{- end -}}

{{- /* For the notes: what TLS does not cover. */ -}}
{{- define "rustqueue.clearText" -}}
{{- if .Values.queue.clientTlsSecretName }}

NOTE: these stay in clear text (docs/operations/security.md):
  - applications that use port 4151
{{- if not (or .Values.queue.proxyTlsSecretName (.Values.queue.kodoCompatibility).enabled) }}; queue.proxyTlsSecretName gives them HTTPS on port 4152{{ end }}
  - HTTP from the operator, discovery, the Console and rustqueuectl without --tls-ca, including tokens, error texts and peeked bodies
  - live feeds, lookups, statistics and metrics
{{- end }}
{{- end -}}
