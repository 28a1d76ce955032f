{{- /* The paths in .value that .schema lacks, each followed by a blank. */ -}}
{{- define "rustqueue.pruned" -}}
{{- if and (kindIs "map" .value) .schema.properties -}}
  {{- range $name, $value := .value -}}
    {{- $path := printf "%s.%s" $.path $name -}}
    {{- with get $.schema.properties $name -}}
      {{- include "rustqueue.pruned" (dict "value" $value "schema" . "path" $path) -}}
    {{- else -}}
      {{- printf "%s " $path -}}
    {{- end -}}
  {{- end -}}
{{- else if and (kindIs "slice" .value) .schema.items -}}
  {{- range .value -}}
    {{- include "rustqueue.pruned" (dict "value" . "schema" $.schema.items "path" (printf "%s[]" $.path)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- /* The API server drops a field that its CRD lacks. Helm 3 never sends it again, not even after the CRD is upgraded. */ -}}
{{- define "rustqueue.crdRefusals" -}}
{{- if and .Values.rbac.clusterRead (not (and .Release.IsUpgrade .Values.crds.upgradeJob.enabled)) -}}
  {{- range ((lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "rustqueues.rustqueue.io").spec).versions -}}
    {{- $spec := include "rustqueue.spec" $ | fromYaml -}}
    {{- with include "rustqueue.pruned" (dict "value" $spec "schema" .schema.openAPIV3Schema.properties.spec "path" "spec") -}}
      {{- $fields := trim . | splitList " " | uniq | join ", " -}}
      {{- fail (printf "setting %s requires the CRDs of this chart: kubectl apply --server-side --force-conflicts -f helm/rustqueue/crds" $fields) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
