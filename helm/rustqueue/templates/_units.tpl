{{- /*
A size or a duration as a number in the unit of its name. It takes the units of core/base/quantities.cc.
  path    such as queue.minFreeBytes
  value   a number, which values.schema.json has checked, or a text
  bounds  minimum, and perhaps maximum
*/ -}}
{{- define "rustqueue.number" -}}
{{- if kindIs "string" .value -}}
  {{- $unit := regexFind "(Bytes|Ms|Seconds|Minutes)$" .path -}}
  {{- $one := get (dict "Bytes" 1 "Ms" 1e6 "Seconds" 1e9 "Minutes" 6e10) $unit -}}
  {{- $word := ternary "milliseconds" (lower $unit) (eq $unit "Ms") -}}
  {{- $size := eq $unit "Bytes" -}}
  {{- $units := ternary
    (dict "b|bytes?" 1 "kb?" 1e3 "mb?" 1e6 "gb?" 1e9 "tb?" 1e12 "kib?" 1024 "mib?" 1048576 "gib?" 1073741824 "tib?" 1099511627776)
    (dict "ns" 1 "us|µs" 1e3 "ms|msec|milliseconds?" 1e6 "s|secs?|seconds?" 1e9 "m|mins?|minutes?" 6e10 "h|hrs?|hours?" 36e11 "d|days?" 864e11 "w|weeks?" 6048e11)
    $size -}}
  {{- $text := trim .value | lower | replace "_" "" -}}
  {{- $terms := regexFindAll "([0-9]{1,19}([.][0-9]*)?|[.][0-9]+) *[a-zµ]* *" $text (ternary 1 -1 $size) -}}
  {{- $valid := and $terms (eq (join "" $terms) $text) -}}
  {{- $sum := 0.0 -}}
  {{- range $term := $terms -}}
    {{- $digits := regexFind "[0-9.]+" $term -}}
    {{- $factor := ternary $one 0 (eq $digits $text) -}}
    {{- range $names, $each := $units -}}
      {{- if regexMatch (printf "^[0-9.]+ *(%s) *$" $names) $term -}}{{- $factor = $each -}}{{- end -}}
    {{- end -}}
    {{- $valid = and $valid $factor -}}
    {{- $sum = addf $sum (mulf $digits $factor) -}}
  {{- end -}}
  {{- $exact := divf $sum $one -}}
  {{- $number := floor $exact -}}
  {{- $roundable := and $size (ge $number 1.0) (regexMatch "[0-9. ][kmgt]" $text) -}}
  {{- if not (and $valid (or $roundable (eq $number $exact))) -}}
    {{- fail (printf "%s: expected whole %s or %s, found %q" .path $word (ternary "a size such as 64MiB" "a duration such as 5m" $size) .value) -}}
  {{- end -}}
  {{- /* The programs warn of this, which a template cannot do. */ -}}
  {{- if and (not $size) (regexMatch "^[0-9._ ]+M([0-9. ]|$)" .value) -}}
    {{- fail (printf "%s: %q is ambiguous; write m for minutes, or d for days" .path .value) -}}
  {{- end -}}
  {{- $most := default 9007199254740991 .bounds.maximum -}}
  {{- if lt $number (float64 .bounds.minimum) -}}
    {{- fail (printf "%s: %q is less than the minimum of %d %s" .path .value (int64 .bounds.minimum) $word) -}}
  {{- else if gt $number (float64 $most) -}}
    {{- fail (printf "%s: %q is more than the maximum of %d %s" .path .value (int64 $most) $word) -}}
  {{- end -}}
  {{- int64 $number -}}
{{- else -}}
  {{- int64 .value -}}
{{- end -}}
{{- end -}}

{{- /* Replaces each text in the map .value by its number, where .schema has an integer. */ -}}
{{- define "rustqueue.numbers" -}}
{{- range $name, $schema := .schema.properties -}}
  {{- $value := index $.value $name -}}
  {{- $path := printf "%s.%s" $.path $name -}}
  {{- if kindIs "map" $value -}}
    {{- include "rustqueue.numbers" (dict "path" $path "value" $value "schema" $schema) -}}
  {{- else if and (kindIs "string" $value) (eq (default "" $schema.type) "integer") -}}
    {{- $_ := set $.value $name (include "rustqueue.number" (dict "path" $path "value" $value "bounds" $schema) | int64) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- /* A duration of the Console, from the list of its name, value, minimum and maximum. */ -}}
{{- define "rustqueue.consoleNumber" -}}
{{- include "rustqueue.number" (dict "path" (print "console." (index . 0)) "value" (index . 1) "bounds" (dict "minimum" (index . 2) "maximum" (index . 3))) | quote -}}
{{- end -}}

{{- /* Refuses .value, or a text in its maps, unless it is a quantity. Kubernetes reads these itself, and knows no GiB. */ -}}
{{- define "rustqueue.quantities" -}}
{{- if kindIs "map" .value -}}
  {{- range $name, $value := .value -}}
    {{- include "rustqueue.quantities" (dict "path" (printf "%s.%s" $.path $name) "value" $value) -}}
  {{- end -}}
{{- else if kindIs "string" .value -}}
  {{- if not (regexMatch "^([+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?)?$" (trim .value)) -}}
    {{- fail (printf "%s: expected a Kubernetes quantity such as %s, found %q" .path (ternary "500m or 2" "10Gi or 10G" (contains "cpu" (lower .path))) .value) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
