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

{{- /* Takes the root and a revision, and is not empty if that revision has failed or never ended. */ -}}
{{- define "rustqueue.hasFailed" -}}
{{- $release := (first .).Release -}}
{{- $record := lookup "v1" "Secret" $release.Namespace (printf "sh.helm.release.v1.%s.v%d" $release.Name (int64 (last .))) -}}
{{- if not (has (dig "metadata" "labels" "status" "deployed" $record) (list "deployed" "superseded")) }}true{{ end -}}
{{- end -}}

{{- /* What this upgrade turns off and the revision that still had it, as JSON; empty if it turns nothing off. An upgrade that fails
prints no notes, so an annotation passes this on to the next one. After any other failure that revision is 0, for unknown, because
the failed one may or may not have reached the RustQueue. */ -}}
{{- define "rustqueue.losses" -}}
{{- if and .Release.IsUpgrade .Values.queue.create (.Capabilities.APIVersions.Has "rustqueue.io/v1alpha1/RustQueue") -}}
  {{- $live := lookup "rustqueue.io/v1alpha1" "RustQueue" .Release.Namespace .Values.queue.name -}}
  {{- $lost := include "rustqueue.protections" (default dict $live.spec) | splitList " " -}}
  {{- $back := sub .Release.Revision 1 -}}
  {{- $earlier := dig "metadata" "annotations" "rustqueue.io/turned-off" "{}" $live | fromJson -}}
  {{- if and (or (compact $lost) $earlier.values) (include "rustqueue.hasFailed" (list . $back)) -}}
    {{- $back = 0 -}}
    {{- if and $earlier.values (include "rustqueue.hasFailed" (list . $earlier.revision)) -}}
      {{- $lost = concat $earlier.values $lost | uniq -}}
      {{- $back = $earlier.back -}}
    {{- end -}}
  {{- end -}}
  {{- range include "rustqueue.protections" .Values.queue | splitList " " -}}
    {{- $lost = without $lost . -}}
  {{- end -}}
  {{- if $lost }}{{ dict "values" $lost "revision" .Release.Revision "back" $back | toJson }}{{ end -}}
{{- end -}}
{{- end -}}

{{- /* For the notes. Leaving a value out is also the way to turn it off on purpose, so this refuses nothing. */ -}}
{{- define "rustqueue.turnedOff" -}}
{{- with include "rustqueue.losses" . | default "{}" | fromJson -}}
WARNING: this upgrade turns off {{ join ", " .values }}.
If you did not mean that, undo it now, and then upgrade with --reset-then-reuse-values:
  helm rollback {{ $.Release.Name }} {{ int64 .back | default "REVISION" }} -n {{ $.Release.Namespace }}
{{- if not .back }}
An earlier attempt has failed, so use the last REVISION that had those values. This shows the values of a revision:
  helm get values {{ $.Release.Name }} -n {{ $.Release.Namespace }} --revision {{ sub $.Release.Revision 1 }}
{{- end }}

{{ end -}}
{{- end -}}
