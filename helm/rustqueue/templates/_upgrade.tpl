{{- /* An upgrade with only a --set resets all other values, the credentials and Topics among them. A chart cannot read the earlier
values, but it can see that the image would lose its registry. */ -}}
{{- define "rustqueue.resetRefusals" -}}
{{- if and .Release.IsUpgrade (not .Values.queue.image) (.Capabilities.APIVersions.Has "rustqueue.io/v1alpha1/RustQueue") -}}
  {{- $image := default "" ((lookup "rustqueue.io/v1alpha1" "RustQueue" .Release.Namespace .Values.queue.name).spec).image -}}
  {{- if contains "/" $image -}}
    {{- fail (printf "the queue runs %s, but this upgrade has no queue.image, so it seems to reset your values. Add --reset-then-reuse-values, or pass all your values again" $image) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- /* The values that protect a queue with this spec, each followed by a blank. The operator has the same list in protections.cc. */ -}}
{{- define "rustqueue.protections" -}}
{{- if .requireCredentials }}queue.requireCredentials {{ end -}}
{{- if .clientTlsSecretName }}queue.clientTlsSecretName {{ end -}}
{{- if include "rustqueue.requiresTls" . }}queue.clientTls.required {{ end -}}
{{- if eq (toString (.clientTls).clientAuth) "require-verify" }}queue.clientTls.clientAuth {{ end -}}
{{- if .usersSecretName }}queue.usersSecretName {{ end -}}
{{- if (.auth).addresses }}queue.auth.addresses {{ end -}}
{{- if and (.networkPolicy).allowedFrom (ne (toString (.networkPolicy).enabled) "false") }}queue.networkPolicy.allowedFrom {{ end -}}
{{- end -}}

{{- /* Fails if this upgrade turns a protection off without a confirmation, and otherwise gives the confirmation for the operator.
That names the generation which the RustQueue is about to get, so one that Helm carries along confirms nothing later. It is then left
out, or it would overwrite an annotation that somebody has set with kubectl. */ -}}
{{- define "rustqueue.losses" -}}
{{- $live := dict -}}
{{- if and .Release.IsUpgrade (.Capabilities.APIVersions.Has "rustqueue.io/v1alpha1/RustQueue") -}}
  {{- $live = lookup "rustqueue.io/v1alpha1" "RustQueue" .Release.Namespace .Values.queue.name -}}
{{- end -}}
{{- $lost := include "rustqueue.protections" (default dict $live.spec) | splitList " " -}}
{{- range include "rustqueue.protections" .Values.queue | splitList " " -}}
  {{- $lost = without $lost . -}}
{{- end -}}
{{- $generation := int64 ($live.metadata).generation -}}
{{- $confirmed := int64 .Values.queue.confirmTurnOff -}}
{{- if and $lost (ne $confirmed (add1 $generation)) -}}
  {{- fail (printf "this upgrade turns off %s. To keep your earlier values, add --reset-then-reuse-values, or pass them all again. If you mean it, add --set queue.confirmTurnOff=%d" (join ", " $lost) (add1 $generation)) -}}
{{- end -}}
{{- if and $confirmed (ge $confirmed $generation) }}{{ $confirmed }}{{ end -}}
{{- end -}}
