{{- /*
Refuses the entries of queue.topics that can't work, as far as a template can tell, so that a pipeline stops before the deploy.
The operator checks the rest.
*/ -}}
{{- define "rustqueue.topicRefusals" -}}
{{- $queue := .Values.queue -}}
{{- $brokers := default (default 500 $queue.maxBrokers) $queue.replicas | int -}}
{{- range $topic := include "rustqueue.entries" $queue.topics | fromJsonArray -}}
  {{- $place := printf "queue.topics %q" $topic.name -}}
  {{- $needsHome := list -}}
  {{- with $topic.schedule -}}
    {{- $needsHome = append $needsHome "schedule" -}}
    {{- /* One more word is a time zone, which begins with a letter. */ -}}
    {{- if not (regexMatch "^\\s*(@\\S+|\\S+(\\s+\\S+){4})(\\s+[A-Za-z]\\S*)?\\s*$" .) -}}
      {{- fail (printf "%s: schedule needs five fields (minute, hour, day of the month, month, day of the week), which a time zone may follow, but is %q" $place .) -}}
    {{- end -}}
  {{- end -}}
  {{- if not (kindIs "invalid" $topic.uniqueSeconds) -}}
    {{- $needsHome = append $needsHome "uniqueSeconds" -}}
  {{- end -}}
  {{- range $channel := $topic.channels -}}
    {{- range $key := list "rate" "ratePerKey" "maxRunning" "maxRunningPerKey" -}}
      {{- $limit := index $channel $key -}}
      {{- if not (kindIs "invalid" $limit) -}}
        {{- $needsHome = append $needsHome (printf "%s of Channel %q" $key $channel.name) -}}
        {{- $rate := "^\\s*0*([1-9][0-9]{0,5}|1000000)\\s*/\\s*(m|(?i:s|sec|second|min|minute|h|hour))\\s*$" -}}
        {{- if and (hasPrefix "rate" $key) (not (regexMatch $rate (toString $limit))) -}}
          {{- fail (printf "%s: %s of Channel %q must be a rate such as 10/s, 500/m or 100/h, but is %q" $place $key $channel.name (toString $limit)) -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- if not $topic.home -}}
    {{- with $needsHome -}}
      {{- fail (printf "%s: %s needs a home for the Topic, such as home: 1" $place (first .)) -}}
    {{- end -}}
  {{- else if ($queue.kodoCompatibility).enabled -}}
    {{- fail (printf "%s: home cannot be used with queue.kodoCompatibility.enabled" $place) -}}
  {{- else if gt (int $topic.home) $brokers -}}
    {{- fail (printf "%s: home is %d, but there are at most %d Brokers" $place (int $topic.home) $brokers) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
