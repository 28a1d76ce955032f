{{- /*
Helm drops values in three ways: an upgrade resets those that it is not given, --set replaces a whole list, and --reuse-values and
--reset-then-reuse-values skip a revision that failed. A chart cannot read earlier values, so it compares with the live RustQueue.
*/ -}}

{{- /* Puts that RustQueue into .live, and the record of the upgrade that wrote it into .failed if that upgrade failed. */ -}}
{{- define "rustqueue.readLive" -}}
{{- if not (hasKey . "live") -}}
  {{- $_ := set . "live" dict -}}
  {{- if and .Release.IsUpgrade (.Capabilities.APIVersions.Has "rustqueue.io/v1alpha1/RustQueue") -}}
    {{- $_ := set . "live" (lookup "rustqueue.io/v1alpha1" "RustQueue" .Release.Namespace .Values.queue.name) -}}
  {{- end -}}
  {{- $record := dig "metadata" "annotations" "rustqueue.io/last-upgrade" "{}" .live | fromJson -}}
  {{- with $record.revision -}}
    {{- $name := printf "sh.helm.release.v1.%s.v%d" $.Release.Name (int64 .) -}}
    {{- $stored := or (lookup "v1" "Secret" $.Release.Namespace $name) (lookup "v1" "ConfigMap" $.Release.Namespace $name) -}}
    {{- if has (dig "metadata" "labels" "status" "" $stored) (list "failed" "pending-upgrade") -}}
      {{- $_ := set $ "failed" $record -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "rustqueue.howToKeep" -}}
{{- $get := printf "`helm get values %s -n %s --revision %d -o yaml >current.yaml`" .Release.Name .Release.Namespace (sub .Release.Revision 1) -}}
{{- if .failed -}}
Revision {{ int64 .failed.revision }} failed after it had changed the queue, and Helm reuses only the values of a successful revision. To keep them, run {{ $get }} and add -f current.yaml
{{- else -}}
Add --reset-then-reuse-values to keep your earlier values. If you already have, either --set has replaced a whole list, or the last revision failed: run {{ $get }}, make your change in that file, and pass it with -f instead
{{- end -}}
{{- end -}}

{{- define "rustqueue.resetRefusals" -}}
{{- include "rustqueue.readLive" . -}}
{{- $image := dig "spec" "image" "" .live -}}
{{- if and (not .Values.queue.image) (contains "/" $image) -}}
  {{- fail (printf "the queue runs %s, but this upgrade has no queue.image, so it seems to reset your values. %s" $image (include "rustqueue.howToKeep" .)) -}}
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
{{- if .topics }}queue.topics {{ end -}}
{{- end -}}

{{- /* Adds a hash of each value below .value to .into, by its dotted path. A list counts as one value. */ -}}
{{- define "rustqueue.hashes" -}}
{{- if kindIs "map" .value -}}
  {{- range $name, $value := .value -}}
    {{- include "rustqueue.hashes" (dict "value" $value "path" (printf "%s.%s" $.path $name) "into" $.into) -}}
  {{- end -}}
{{- else -}}
  {{- $_ := set .into .path (toJson .value | sha256sum | trunc 8) -}}
{{- end -}}
{{- end -}}

{{- /* Puts the new spec into .wanted, and the fields in which it differs from the live one into .changes, each with the hashes of
both values. A default counts as no value, whose hash is empty. */ -}}
{{- define "rustqueue.readChanges" -}}
{{- include "rustqueue.readLive" . -}}
{{- if and .live (not (hasKey . "changes")) -}}
  {{- $_ := set . "wanted" (include "rustqueue.spec" . | fromYaml) -}}
  {{- $from := dict -}}
  {{- $to := dict -}}
  {{- range list (dict "spec" .live.spec "into" $from) (dict "spec" .wanted "into" $to) -}}
    {{- $stated := include "rustqueue.field" (dict "value" .spec "schema" $.specSchema "copied" false) | default "{}" | fromJson -}}
    {{- include "rustqueue.hashes" (dict "value" (default dict $stated.is) "path" "spec" "into" .into) -}}
  {{- end -}}
  {{- $_ := set . "changes" dict -}}
  {{- range keys $from $to -}}
    {{- if ne (get $from .) (get $to .) -}}
      {{- $_ := set $.changes . (dict "from" (get $from .) "to" (get $to .)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- /* For an annotation: what the fields that this upgrade changes were in the last successful revision. If it fails, the next one
can tell that it takes them back. */ -}}
{{- define "rustqueue.lastUpgrade" -}}
{{- include "rustqueue.readChanges" . -}}
{{- $before := deepCopy (default dict (.failed).before) -}}
{{- range $path, $change := .changes -}}
  {{- if not (hasKey $before $path) -}}
    {{- $_ := set $before $path $change.from -}}
  {{- end -}}
{{- end -}}
{{- if $before }}{{ dict "revision" .Release.Revision "before" $before | toJson }}{{ end -}}
{{- end -}}

{{- /* The version in the tag of an image, such as 0.18.0. Empty if it has none. */ -}}
{{- define "rustqueue.versionOf" -}}
{{- regexFind ":v?(0|[1-9][0-9]{0,8})([.](0|[1-9][0-9]{0,8})){2}([-_][^/]*|@.*)?$" (toString .) | regexFind "[0-9]+[.][0-9]+[.][0-9]+" -}}
{{- end -}}

{{- /* As a JSON list: what this upgrade does that a user who has lost values would not expect. */ -}}
{{- define "rustqueue.surprises" -}}
{{- $live := .live.spec -}}
{{- $wanted := .wanted -}}
{{- $found := list -}}
{{- $back := list -}}
{{- range $path, $hash := (.failed).before -}}
  {{- if and (hasKey $.changes $path) (eq (get $.changes $path).to $hash) -}}
    {{- $back = append $back $path -}}
  {{- end -}}
{{- end -}}
{{- with $back -}}
  {{- $found = append $found (printf "takes back the last change of %s" (join ", " .)) -}}
{{- end -}}
{{- $was := include "rustqueue.versionOf" $live.image -}}
{{- $version := include "rustqueue.versionOf" $wanted.image -}}
{{- if and $was $version (semverCompare (print "<" $was) $version) -}}
  {{- $found = append $found (printf "lowers queue.image from %s to %s" $was $version) -}}
{{- end -}}
{{- $unstated := and (eq (int $wanted.minBrokers) 1) (eq (int $wanted.maxBrokers) (int .specSchema.properties.maxBrokers.default)) -}}
{{- if and $unstated (gt (int $live.minBrokers) 1) (not ($live.kodoCompatibility).enabled) -}}
  {{- $found = append $found (printf "lowers the minimum of %d Brokers to 1, because it has no queue.replicas" (int $live.minBrokers)) -}}
{{- end -}}
{{- /* An empty list of Topics or of allowed peers is a protection that goes. */ -}}
{{- $topics := list -}}
{{- range $live.topics }}{{ $topics = append $topics .name }}{{ end -}}
{{- range $wanted.topics }}{{ $topics = without $topics .name }}{{ end -}}
{{- if and $topics $wanted.topics -}}
  {{- $found = append $found (printf "removes %s from queue.topics" (join ", " $topics)) -}}
{{- end -}}
{{- $policy := default dict $wanted.networkPolicy -}}
{{- $admitted := concat (default list $policy.allowedFrom) (default list $policy.extraFrom) -}}
{{- if not (or (eq (toString $policy.enabled) "false") (has (dict "namespaceSelector" dict) $admitted)) -}}
  {{- range $name := empty $policy.allowedFrom | ternary (list "extraFrom") (list "allowedFrom" "extraFrom") -}}
    {{- $peers := default list (get (default dict $live.networkPolicy) $name) -}}
    {{- range $admitted }}{{ $peers = without $peers . }}{{ end -}}
    {{- with $peers -}}
      {{- $found = append $found (printf "removes %s from queue.networkPolicy.%s" (toJson .) $name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $found -}}
{{- end -}}

{{- /* Fails if this upgrade loses something without a confirmation, and otherwise gives the confirmation for the operator.
That names the generation which the RustQueue is about to get, so one that Helm carries along confirms nothing later. It is then left
out, or it would overwrite an annotation that somebody has set with kubectl. */ -}}
{{- define "rustqueue.losses" -}}
{{- include "rustqueue.readChanges" . -}}
{{- $lost := include "rustqueue.protections" (default dict .live.spec) | splitList " " -}}
{{- range include "rustqueue.protections" .Values.queue | splitList " " -}}
  {{- $lost = without $lost . -}}
{{- end -}}
{{- $losses := empty $lost | ternary list (list (printf "turns off %s" (join ", " $lost))) -}}
{{- /* Flux passes all values every time, so what they lack was removed on purpose. */ -}}
{{- if and .live (not (dig "metadata" "labels" "helm.toolkit.fluxcd.io/name" "" .live)) -}}
  {{- $losses = concat $losses (include "rustqueue.surprises" . | fromJsonArray) -}}
{{- end -}}
{{- $generation := int64 (.live.metadata).generation -}}
{{- $confirmed := int64 .Values.queue.confirmTurnOff -}}
{{- if and $losses (ne $confirmed (add1 $generation)) -}}
  {{- fail (printf "this upgrade %s. %s. If you mean it, add --set queue.confirmTurnOff=%d" (join ", and " $losses) (include "rustqueue.howToKeep" .) (add1 $generation)) -}}
{{- end -}}
{{- if and $confirmed (ge $confirmed $generation) }}{{ $confirmed }}{{ end -}}
{{- end -}}
