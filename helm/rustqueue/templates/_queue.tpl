{{- /*
What a value of the chart puts into the object, as {"is": ...}; nothing where it says no more than the definition does.
  value   of the chart
  schema  of the field, from the definition in crds/, which has the defaults
  copied  true: a default is written down as well
Numbers pass through JSON, which writes those that are valid here without an exponent, and become text where the field is text.
*/ -}}
{{- define "rustqueue.field" -}}
{{- $schema := .schema -}}
{{- $value := .value -}}
{{- $copied := .copied -}}
{{- if and (kindIs "map" $value) $schema.properties -}}
  {{- $fields := dict -}}
  {{- range $name, $of := $schema.properties -}}
    {{- if hasKey $value $name -}}
      {{- with include "rustqueue.field" (dict "value" (get $value $name) "schema" $of "copied" $copied) -}}
        {{- $_ := set $fields $name (fromJson .).is -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- if $fields -}}
    {{- dict "is" $fields | toJson -}}
  {{- end -}}
{{- else if and $schema.nullable (empty $value) -}}
{{- else if or $copied (ne (toJson $value) (toJson $schema.default)) -}}
  {{- $text := or (eq (default "" $schema.type) "string") (index $schema "x-kubernetes-int-or-string") -}}
  {{- if and $text (not (kindIs "string" $value)) -}}
    {{- $value = toJson $value -}}
  {{- else if and (kindIs "map" $value) $schema.additionalProperties -}}
    {{- $entries := dict -}}
    {{- range $name, $entry := $value -}}
      {{- $_ := set $entries $name (fromJson (include "rustqueue.field" (dict "value" $entry "schema" $schema.additionalProperties "copied" true))).is -}}
    {{- end -}}
    {{- $value = $entries -}}
  {{- end -}}
  {{- dict "is" $value | toJson -}}
{{- end -}}
{{- end -}}

{{- /* A tenth of a volume of this size in bytes, at most 10 GiB. A size that is not understood is left for the operator to refuse. */ -}}
{{- define "rustqueue.minFreeBytes" -}}
{{- $units := dict "" 1 "k" 1e3 "K" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $size := trim (toString .) -}}
{{- $number := regexFind "^([0-9]+[.]?[0-9]*|[.][0-9]+)" $size -}}
{{- $unit := trimPrefix $number $size -}}
{{- if and $number (hasKey $units $unit) -}}
  {{- minf 10737418240 (divf (mulf $number (get $units $unit)) 10) | int64 -}}
{{- else -}}
  10737418240
{{- end -}}
{{- end -}}

{{- /* Declared Topics or Channels as objects. As in a topics file, a name alone is an entry without settings. */ -}}
{{- define "rustqueue.entries" -}}
{{- $entries := list -}}
{{- range $entry := . -}}
  {{- if kindIs "string" $entry -}}
    {{- $entry = dict "name" $entry -}}
  {{- else if $entry.channels -}}
    {{- $entry = set (deepCopy $entry) "channels" (include "rustqueue.entries" $entry.channels | fromJsonArray) -}}
  {{- end -}}
  {{- $entries = append $entries $entry -}}
{{- end -}}
{{- toJson $entries -}}
{{- end -}}

{{- /*
Adds the keys of .from to .into by their dotted names, because --set makes a map of each dot. Helm keeps both spellings of a key
and does not say which came last, so they must agree. .seen has the values so far, as the Broker would get them.
*/ -}}
{{- define "rustqueue.dotted" -}}
{{- range $name, $value := .from -}}
  {{- $key := print $.prefix $name -}}
  {{- if kindIs "map" $value -}}
    {{- include "rustqueue.dotted" (dict "from" $value "prefix" (print $key ".") "into" $.into "seen" $.seen) -}}
  {{- else -}}
    {{- $text := kindIs "string" $value | ternary $value (toJson $value) -}}
    {{- if kindIs "slice" $value -}}
      {{- $text = join "," $value -}}
    {{- end -}}
    {{- if and (hasKey $.seen $key) (ne (get $.seen $key) $text) -}}
      {{- $conflict := printf "queue.brokerConfig sets %s twice: to %q as a nested key, and to %q as a dotted key." $key (get $.seen $key) $text -}}
      {{- fail (printf "%s Use one spelling. To change the dotted key, use --set 'queue.brokerConfig.%s=VALUE'" $conflict (replace "." "\\." $key)) -}}
    {{- end -}}
    {{- $_ := set $.seen $key $text -}}
    {{- if not (kindIs "invalid" $value) -}}
      {{- $_ := set $.into $key $text -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- /* Puts the schema of spec into .specSchema. The definition is large, so it is parsed only once. */ -}}
{{- define "rustqueue.readSchema" -}}
{{- if not .specSchema -}}
  {{- $definition := .Files.Get "crds/rustqueue.io_rustqueues.yaml" | fromYaml -}}
  {{- $_ := set . "specSchema" (index $definition.spec.versions 0).schema.openAPIV3Schema.properties.spec -}}
{{- end -}}
{{- end -}}

{{- /* The values of the object: those below queue, what holds for every Pod, what the Console needs, and what the Kodo profile fixes. */ -}}
{{- define "rustqueue.values" -}}
{{- $queue := .Values.queue -}}
{{- $managed := eq "true" (include "rustqueue.managed" .) -}}
{{- $own := dict "consoleManagementEnabled" $managed "image" (default (printf "rustqueue:%s" .Chart.AppVersion) $queue.image) "imagePullSecrets" .Values.imagePullSecrets "podSecurity" .Values.podSecurity "storageClassName" (default "" $queue.storageClassName) -}}
{{- if include "rustqueue.deadLetters" . -}}
  {{- $own = merge $own (dict "consoleDeadLetters" true "consoleDeadLetterErrors" (default false .Values.console.management.deadLetterErrors)) -}}
{{- end -}}
{{- $kodo := default dict $queue.kodoCompatibility -}}
{{- if and $queue.replicas (not $kodo.enabled) -}}
  {{- $own = merge $own (dict "minBrokers" $queue.replicas "maxBrokers" $queue.replicas) -}}
{{- end -}}
{{- if $kodo.enabled -}}
  {{- $requests := dict "memoryRequest" (default "2Gi" $kodo.brokerMemoryRequest) "cpuRequest" (default "1" $kodo.brokerCpuRequest) -}}
  {{- $own = merge $own (dict
    "minBrokers" 3
    "maxBrokers" 3
    "storageFeatureLevel" (max 2 $queue.storageFeatureLevel)
    "nodeDeliveryInflightBytes" 536870912
    "connectionDeliveryInflightBytes" 134217728
    "bootstrapRetentionSeconds" 180
    "maxMessageBytes" 104857600
    "brokerResources" (merge $requests $queue.brokerResources)) -}}
{{- end -}}
{{- /* Helm would merge a default selector into the user's, so the default is the definition's, and an empty one is left out. */ -}}
{{- $all := merge $own (deepCopy $queue) -}}
{{- if not $kodo.allowedPodSelector -}}
  {{- $_ := set $all "kodoCompatibility" (omit $kodo "allowedPodSelector") -}}
{{- end -}}
{{- if or (kindIs "invalid" $queue.minFreeBytes) (eq (toString $queue.minFreeBytes) "") -}}
  {{- $_ := set $all "minFreeBytes" (include "rustqueue.minFreeBytes" $queue.storageSize | int64) -}}
{{- end -}}
{{- include "rustqueue.readSchema" . -}}
{{- include "rustqueue.numbers" (dict "path" "queue" "value" $all "schema" .specSchema) -}}
{{- with .Values.nodeSelector -}}
  {{- $pods := default dict $all.podTemplate -}}
  {{- range $component := list "discovery" "proxy" "gateway" "probe" -}}
    {{- $pod := default dict (get $pods $component) -}}
    {{- $_ := set $pods $component (set $pod "nodeSelector" (merge (default dict $pod.nodeSelector) $.Values.nodeSelector)) -}}
  {{- end -}}
  {{- $_ := set $all "podTemplate" $pods -}}
{{- end -}}
{{- /* The operator admits its own Pods by their usual name, so a renamed one has to be listed. */ -}}
{{- if and ($queue.networkPolicy).allowedFrom (ne (include "rustqueue.name" .) "rustqueue") -}}
  {{- $operator := dict "podSelector" (dict "matchLabels" (include "rustqueue.operatorSelector" . | fromYaml)) -}}
  {{- $_ := set $all.networkPolicy "allowedFrom" (append $queue.networkPolicy.allowedFrom $operator) -}}
{{- end -}}
{{- $_ := set $all "topics" (include "rustqueue.entries" $queue.topics | fromJsonArray) -}}
{{- $_ := set $all "brokerConfig" dict -}}
{{- include "rustqueue.dotted" (dict "from" $queue.brokerConfig "prefix" "" "into" $all.brokerConfig "seen" dict) -}}
{{- if kindIs "invalid" $all.storageFeatureLevel -}}
  {{- $_ := unset $all "storageFeatureLevel" -}}
{{- end -}}
{{- if $queue.httpConsumers -}}
  {{- if ne (get $all.brokerConfig "queue.http_consumers" | default "true") "true" -}}
    {{- fail "queue.httpConsumers is true, but queue.brokerConfig turns queue.http_consumers off; remove that key" -}}
  {{- end -}}
  {{- $_ := set $all.brokerConfig "queue.http_consumers" "true" -}}
{{- else if kindIs "bool" $queue.httpConsumers -}}
  {{- /* The stored values of a Helm release from 0.16.0 can have the false of its values.yaml, which must not contradict the key or its variable. */ -}}
  {{- $variable := contains "\"RUSTQUEUE_QUEUE_HTTP_CONSUMERS\"" (toJson (($queue.podTemplate).broker).env) -}}
  {{- if not (or $variable (hasKey $all.brokerConfig "queue.http_consumers")) -}}
    {{- $_ := set $all.brokerConfig "queue.http_consumers" "false" -}}
  {{- end -}}
{{- end -}}
{{- if kindIs "invalid" $queue.proxyPreferSameNode -}}
  {{- $_ := set $all "proxyPreferSameNode" (and (not (empty (include "rustqueue.knowsSameNode" .))) (default false $queue.httpConsumers)) -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}

{{- /* The -0 admits the versions of cloud providers, such as v1.34.1-gke.100. */ -}}
{{- define "rustqueue.knowsSameNode" -}}
{{- if semverCompare ">=1.34.0-0" .Capabilities.KubeVersion.Version }}true{{ end -}}
{{- end -}}

{{- /* Not empty if the values leave pulling to the operator's default. */ -}}
{{- define "rustqueue.pullsByDefault" -}}
{{- $values := include "rustqueue.values" . | fromJson -}}
{{- if and $values.followOwners (not ($values.kodoCompatibility).enabled) (not (hasKey $values.brokerConfig "queue.http_consumers")) }}true{{ end -}}
{{- end -}}

{{- define "rustqueue.spec" -}}
{{- include "rustqueue.readSchema" . -}}
{{- $fields := .specSchema.properties -}}
{{- $values := include "rustqueue.values" . | fromJson -}}
{{- /* What the command line sets as well, or an older definition does not know, is written only where it says something. */ -}}
{{- $sparse := list "auth" "brokerConfig" "brokerDisruptionBudget" "clientTls" "consoleDeadLetterErrors" "consoleDeadLetters" "consoleManagementEnabled" "externalAccess" "imagePullSecrets" "ipFamilies" "ipFamilyPolicy" "kodoCompatibility" "networkPolicy" "podSecurity" "podTemplate" "proxyPreferSameNode" "proxyService" "requireCredentials" "rollout" "topics" "volumeAnnotations" -}}
{{- /* Were rollout to go when its last value does, Helm would take with it what the command line has set there. */ -}}
{{- $spec := dict "rollout" dict -}}
{{- range $name, $schema := omit $fields "maintenance" -}}
  {{- if hasKey $values $name -}}
    {{- with include "rustqueue.field" (dict "value" (get $values $name) "schema" $schema "copied" (not (has $name $sparse))) -}}
      {{- $_ := set $spec $name (fromJson .).is -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toYaml $spec -}}
{{- end -}}

{{- /* The operator would stop all its work at such a key, after Helm has reported success. */ -}}
{{- define "rustqueue.keyRefusals" -}}
{{- $known := without (.Files.Lines "broker-keys.txt") "" | rest -}}
{{- range $key := keys (include "rustqueue.values" . | fromJson).brokerConfig | sortAlpha -}}
  {{- if not (has $key $known) -}}
    {{- $similar := list -}}
    {{- range $known -}}
      {{- if contains (print "." (splitList "." $key | last)) . -}}
        {{- $similar = append $similar . -}}
      {{- end -}}
    {{- end -}}
    {{- $hint := empty $similar | ternary "" (printf " Did you mean %s?" (join " or " $similar)) -}}
    {{- fail (printf "queue.brokerConfig has the unknown key %q.%s To remove a key, use --reset-then-reuse-values and set it to null" $key $hint) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "rustqueue.countRefusals" -}}
{{- $queue := .Values.queue -}}
{{- with int $queue.replicas -}}
  {{- if ($queue.kodoCompatibility).enabled -}}
    {{- if ne . 3 -}}
      {{- fail (printf "queue.replicas is %d, but queue.kodoCompatibility.enabled requires 3" .) -}}
    {{- end -}}
  {{- else if lt . (int $queue.minBrokers) -}}
    {{- fail (printf "queue.replicas is %d, which is below queue.minBrokers: lower that from %d too" . (int $queue.minBrokers)) -}}
  {{- else if and $queue.maxBrokers (gt . (int $queue.maxBrokers)) -}}
    {{- fail (printf "queue.replicas is %d, which is above queue.maxBrokers: raise that from %d too" . (int $queue.maxBrokers)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- /* What is refused before anything is installed; everything else the definition and the operator judge. */ -}}
{{- define "rustqueue.refusals" -}}
{{- $kodo := default dict .Values.queue.kodoCompatibility -}}
{{- if $kodo.cleanupEnabled -}}
  {{- fail "queue.kodoCompatibility.cleanupEnabled is disabled until cluster-wide atomic deletion is available" -}}
{{- end -}}
{{- include "rustqueue.quantities" (dict "path" "queue" "value" (pick .Values.queue "storageSize" "brokerResources")) -}}
{{- range $name, $pod := .Values.queue.podTemplate -}}
  {{- include "rustqueue.quantities" (dict "path" (printf "queue.podTemplate.%s.resources" $name) "value" (default dict $pod).resources) -}}
{{- end -}}
{{- include "rustqueue.resetRefusals" . -}}
{{- include "rustqueue.countRefusals" . -}}
{{- include "rustqueue.keyRefusals" . -}}
{{- include "rustqueue.topicRefusals" . -}}
{{- include "rustqueue.accessRefusals" . -}}
{{- include "rustqueue.crdRefusals" . -}}
{{- if $kodo.enabled -}}
  {{- include "rustqueue.quantities" (dict "path" "queue.kodoCompatibility" "value" (pick $kodo "brokerCpuRequest" "brokerMemoryRequest")) -}}
  {{- if not (or (eq .Values.queue.imagePullPolicy "Never") (regexMatch "@sha256:[0-9a-f]{64}$" .Values.queue.image)) -}}
    {{- fail "queue.kodoCompatibility.enabled requires queue.image pinned by @sha256, or queue.imagePullPolicy=Never for a preloaded local image" -}}
  {{- end -}}
  {{- if ne .Values.queue.publishAckMode "durable" -}}
    {{- fail "queue.kodoCompatibility.enabled requires queue.publishAckMode=durable" -}}
  {{- end -}}
{{- end -}}
{{- if and (include "rustqueue.consoleChanges" .) .Values.console.management.users (not .Values.console.management.userHeader) -}}
  {{- fail "console.management.users requires console.management.userHeader, the header in which a proxy names them" -}}
{{- end -}}
{{- end -}}
