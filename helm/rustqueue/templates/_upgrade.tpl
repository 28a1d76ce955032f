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

{{- /* The values that protect a queue with this spec, each followed by a blank. */ -}}
{{- define "rustqueue.protections" -}}
{{- if .requireCredentials }}queue.requireCredentials {{ end -}}
{{- if .clientTlsSecretName }}queue.clientTlsSecretName {{ end -}}
{{- if or .requireCredentials (.clientTls).required }}queue.clientTls.required {{ end -}}
{{- if eq (toString (.clientTls).clientAuth) "require-verify" }}queue.clientTls.clientAuth {{ end -}}
{{- if .usersSecretName }}queue.usersSecretName {{ end -}}
{{- if (.auth).addresses }}queue.auth.addresses {{ end -}}
{{- end -}}

{{- /* For the notes. Leaving a value out is also the way to turn it off on purpose, so this refuses nothing. */ -}}
{{- define "rustqueue.turnedOff" -}}
{{- if and .Release.IsUpgrade .Values.queue.create (.Capabilities.APIVersions.Has "rustqueue.io/v1alpha1/RustQueue") -}}
  {{- $live := default dict (lookup "rustqueue.io/v1alpha1" "RustQueue" .Release.Namespace .Values.queue.name).spec -}}
  {{- $lost := include "rustqueue.protections" $live | splitList " " -}}
  {{- range include "rustqueue.protections" .Values.queue | splitList " " -}}
    {{- $lost = without $lost . -}}
  {{- end -}}
  {{- if $lost -}}
WARNING: this upgrade turns off {{ join ", " $lost }}.
If you did not mean that, undo it now, and then upgrade with --reset-then-reuse-values:
  helm rollback {{ .Release.Name }} {{ sub .Release.Revision 1 }} -n {{ .Release.Namespace }}

{{ end -}}
{{- end -}}
{{- end -}}
