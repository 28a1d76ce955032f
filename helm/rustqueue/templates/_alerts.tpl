{{- /* The alerts, for this release and its queue alone. `or vector(...)` stands for a metric that is not there at all. */ -}}
{{- define "rustqueue.alerts" -}}
{{- $in := printf `namespace="%s",service` .Release.Namespace -}}
{{- $queue := .Values.queue.name -}}
{{- $operator := printf `{%s="%s"}` $in (include "rustqueue.operator" .) -}}
{{- $ofQueue := printf `%s="%s",queue="%s"` $in (include "rustqueue.operator" .) $queue -}}
{{- $brokers := printf `{%s="%s-brokers"}` $in $queue -}}
{{- $discovery := printf `{%s="%s-discovery"}` $in $queue -}}
{{- $proxy := printf `{%s="%s-proxy"}` $in $queue -}}
{{- $gateways := printf `{%s="%s-kodo-publish"}` $in $queue -}}
{{- $publishers := printf `{%s=~"%s-proxy|%s-kodo-publish"}` $in $queue $queue -}}
{{- $pod := "{{ $labels.pod }}" -}}
{{- $broker := "{{ $labels.broker }}" -}}
{{- $topic := "{{ $labels.topic }}" -}}
{{- $channel := "{{ $labels.topic }}/{{ $labels.channel }}" -}}
- alert: RustQueueOperatorHasNoLeader
  expr: (sum(rustqueue_operator_leader{{ $operator }}) or vector(0)) < 1
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: No RustQueue operator leads
    description: Queues go on as they are, but nothing is repaired, scaled or rolled out. See whether the operator's Pods run.
- alert: RustQueueBrokerMetricsMissing
  expr: absent(rustqueue_disk_pressure{{ $brokers }})
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: No Broker of {{ $queue }} gives metrics
    description: Either no Broker runs, or Prometheus cannot reach them. Other alerts about Brokers are silent meanwhile.
- alert: RustQueueBrokerDown
  expr: up{{ $brokers }} == 0
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} is down"
    description: Its messages are not delivered until it is back. The other Brokers continue. Check its Pod, its Node and its log.
{{- /* The range bridges a change of the operator's leader, which may have run on the same Node. */}}
- alert: RustQueueBrokerUnavailable
  expr: max by (namespace, pod) (label_replace(max by (namespace, broker) (last_over_time(rustqueue_operator_broker_down{ {{- $ofQueue -}} }[90s])), "pod", "$1", "broker", "(.*)")) == 1
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} does not answer the operator"
    description: Its messages are not delivered until it is back. The condition Degraded of {{ $queue }} gives the cause, such as a lost Node.
- alert: RustQueueBrokerDeliversNothing
  expr: rustqueue_consume_ready{{ $brokers }} == 0
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} runs, but delivers no messages"
    description: It is frozen, or waits for the Console. rustqueuectl doctor gives the cause.
- alert: RustQueueBrokerRestarted
  expr: changes(rustqueue_start_time_seconds{{ $brokers }}[15m]) > 0
  labels: {severity: warning}
  annotations:
    summary: "{{ $pod }} restarted in its Pod"
    description: It crashed, was killed or exited after a storage fault. Read its previous log with kubectl logs --previous.
- alert: RustQueueBrokerStalled
  expr: rustqueue_storage_stalled{{ $brokers }} == 1
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: "The disk of {{ $pod }} hangs"
    description: Its messages wait, and the proxy uses the other Brokers. Check its volume and the kernel log of its Node. A restart does not help.
- alert: RustQueueBrokerSlow
  expr: rustqueue_storage_recent_sync_seconds{{ $brokers }} > 0.02 and rustqueue_storage_recent_sync_seconds{{ $brokers }} > 5 * scalar(min(rustqueue_storage_recent_sync_seconds{{ $brokers }} > 0 unless rustqueue_storage_recent_sync_age_seconds{{ $brokers }} > 120))
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: "The disk of {{ $pod }} is much slower than that of another Broker"
    description: Its producers and consumers wait longer. Check the limits and burst credits of its volume.
- alert: RustQueueBrokerReturnedEmpty
  expr: rustqueue_returned_empty{{ $brokers }} == 1
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} has started again without its data"
    description: Any messages that it held are missing. Unless you have replaced its volume, check the mount.
- alert: RustQueueTimestampsAhead
  expr: rustqueue_timestamps_ahead_seconds{{ $brokers }} > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: "Messages on {{ $pod }} have timestamps in the future"
    description: Until that time they do not age, expire or leave the disk. Check the clock of its Node. rustqueuectl doctor names the Topic.
- alert: RustQueueRolloutFailed
  expr: max by (queue) (rustqueue_operator_queue_phase{ {{- $ofQueue }},phase="RolloutFailed"}) == 1
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: The rollout of {{ $queue }} has failed
    description: No further Broker is replaced. rustqueuectl rollout status gives the cause. Then retry or roll back.
- alert: RustQueueNotReady
  expr: max by (queue) (rustqueue_operator_queue_ready{ {{- $ofQueue -}} }) == 0 unless on (queue) rustqueue_operator_queue_phase{ {{- $ofQueue }},phase=~"Rolling|RolloutPaused|RolloutAwaitingApproval|RolloutFailed|Maintenance|Draining"}
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: "{{ $queue }} has not matched its spec for 15 minutes"
    description: A Broker may be pending, or the operator may be blocked. rustqueuectl status gives the cause.
- alert: RustQueueStalled
  expr: max by (queue, reason) (rustqueue_operator_queue_stalled{ {{- $ofQueue -}} }) == 1 and on (queue) rustqueue_operator_queue_phase{ {{- $ofQueue }},phase=~"Rolling|RolloutPaused|RolloutAwaitingApproval|Maintenance|Draining"}
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: "A drain or a rollout of {{ $queue }} needs a person: {{ "{{ $labels.reason }}" }}"
    description: Delayed messages, dead letters or a Channel without consumers may hold a Broker, or a leaving one is open or lacks a Node. The condition Stalled in rustqueuectl status names the ways out.
- alert: RustQueueBacklogAge
  expr: rustqueue_oldest_waiting_age_seconds{{ $brokers }} > 1800
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: "A message has waited on {{ $pod }} for more than 30 minutes"
    description: Consumers are absent, paused or too slow, or the Channel's rate or maxRunning holds them back. rustqueuectl doctor names the Channel and the cause.
- alert: RustQueueMessagesTimeOut
  expr: increase(rustqueue_timed_out_messages_total{{ $brokers }}[5m]) > 0
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: "Messages on {{ $pod }} keep timing out"
    description: A consumer hangs, keeps dying or needs a longer timeout, and its messages may become dead letters. rustqueuectl doctor names the Channel.
- alert: RustQueueKeyBlocked
  expr: rustqueue_channel_blocked_keys{{ $brokers }} > 0
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: "A failing job blocks its key in Channel {{ $channel }} on {{ $pod }}"
    description: The later jobs of that key wait until it succeeds or is skipped. rustqueuectl keys blocked shows the job and its error.
- alert: RustQueueDeadLetters
  expr: increase(rustqueue_dead_letter_messages_total{{ $brokers }}[15m]) > 0
  labels: {severity: warning}
  annotations:
    summary: "Messages on {{ $pod }} became dead letters"
    description: rustqueuectl doctor names the Channel. Fix its consumer, then run rustqueuectl dead-letters redrive.
- alert: RustQueueBrokerDiskPressure
  expr: rustqueue_disk_pressure{{ $brokers }} == 1
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} refuses publishes for want of disk space"
    description: Let consumers catch up, delete Channels that nobody reads, or set a larger queue.storageSize.
- alert: RustQueueChannelHoldsDisk
  expr: rustqueue_channel_retained_bytes{{ $brokers }} > ignoring (topic, channel) group_left () rustqueue_disk_total_bytes{{ $brokers }} / 4
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: "Channel {{ $channel }} holds more than a quarter of the disk of {{ $pod }}"
    description: Everything from its oldest unfinished message on stays on disk. If rustqueue_channel_delayed_retained_bytes is about as large, set queue.storageFeatureLevel to 3, which compacts the log, or shorten its delays. If rustqueue_channel_limited is 1, raise its rate or maxRunning. Otherwise add consumers, or delete the Channel if nobody reads it.
- alert: RustQueueTopicNearLimit
  expr: rustqueue_topic_limit_used_bytes{{ $brokers }} >= 0.8 * rustqueue_topic_limit_bytes{{ $brokers }}
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: "Topic {{ $topic }} uses 80 % of its size limit on {{ $pod }}"
    description: At the limit it refuses publishes or drops its oldest messages. Find its slowest Channel with rustqueuectl topics, or raise maxBacklogBytes.
- alert: RustQueueUniqueIdsFilling
  expr: increase(rustqueue_unrecorded_requests_total{{ $brokers }}[15m]) > 0 or increase(rustqueue_unique_ids_refused_total{{ $brokers }}[15m]) > 0
  labels: {severity: warning}
  annotations:
    summary: "{{ $pod }} is short of memory for unique IDs"
    description: A retried publish can be stored twice, and at the limit new unique IDs are refused. Let the workers catch up, shorten uniqueSeconds, or raise limits.node_unique_bytes.
- alert: RustQueueTopicDropsMessages
  expr: increase(rustqueue_topic_limit_dropped_messages_total{{ $brokers }}[5m]) > 0
  labels: {severity: warning}
  annotations:
    summary: "Topic {{ $topic }} drops unfinished messages on {{ $pod }}"
    description: It is at its size limit, and its overflow is drop_oldest. Find its slowest Channel with rustqueuectl topics, or raise maxBacklogBytes.
- alert: RustQueueTopicsFileInvalid
  expr: rustqueue_topics_file_invalid{{ $brokers }} == 1
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} ignores its topics file"
    description: The last valid file stays in force, but the Broker would not start again. The condition TopicsApplied gives the cause.
- alert: RustQueueTopicsNotCreated
  expr: rustqueue_declared_topics_not_created{{ $brokers }} > 0
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} cannot create a declared Topic"
    description: It refuses the clients of that Topic. Raise queue.maxTopics or delete Topics, unless rustqueuectl doctor names a lost manifest.
- alert: RustQueueHomeUnavailable
  expr: max by (namespace, home) (rustqueue_is_home{{ $brokers }}) == 0
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: "Broker {{ "{{ $labels.home }}" }} is the home of a Topic, and is not running"
    description: Its Topics take no publishes. Start that Broker, or change home in queue.topics. rustqueuectl doctor names a Topic.
- alert: RustQueueUsersFileInvalid
  expr: rustqueue_users_file_invalid{{ $brokers }} == 1
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} ignores its users file"
    description: The last valid file stays in force, so nothing is revoked, and the Broker would not start again. The condition UsersApplied gives the cause.
- alert: RustQueueBrokerAdmitsNobody
  expr: rustqueue_admits_nobody{{ $brokers }} == 1
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} turns every new client away"
    description: rustqueuectl doctor gives the cause, such as a certificate, the auth servers, or a client that leaks connections.
- alert: RustQueueProxyAdmitsNobody
  expr: rustqueue_proxy_admits_nobody{{ $publishers }} == 1
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} turns every new producer away"
    description: rustqueuectl doctor gives the cause, such as a certificate, the Brokers' CA, or a client that leaks connections.
- alert: RustQueueClientsRefused
  expr: (rustqueue_refuses_some_clients{{ $brokers }} or rustqueue_proxy_refuses_some_clients{{ $proxy }}) == 1
  for: 6m
  labels: {severity: warning}
  annotations:
    summary: "{{ $pod }} keeps turning some clients away"
    description: A service may have a revoked secret, lack a grant or hit a limit. rustqueuectl doctor names the cause.
{{- $expiry := printf "(rustqueue_tls_certificate_expiry_timestamp_seconds%s or rustqueue_proxy_tls_certificate_expiry_timestamp_seconds%s)" $brokers $proxy }}
{{- $lifetime := printf "(rustqueue_tls_certificate_lifetime_seconds%s or rustqueue_proxy_tls_certificate_lifetime_seconds%s)" $brokers $proxy }}
- alert: RustQueueCertificateExpiresSoon
  expr: {{ $expiry }} - time() > 0 < 14 * 86400 unless {{ $expiry }} - time() > {{ $lifetime }} / 4
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: "The certificate of {{ $pod }} expires soon"
    description: Renew it in the Secret of queue.clientTlsSecretName or queue.proxyTlsSecretName.
- alert: RustQueueCertificateExpired
  expr: {{ $expiry }} - time() <= 0
  labels: {severity: critical}
  annotations:
    summary: "The certificate of {{ $pod }} has expired"
    description: Clients that verify it cannot connect. Renew it in the Secret of queue.clientTlsSecretName or queue.proxyTlsSecretName.
- alert: RustQueueCertificateLacksName
  expr: rustqueue_tls_certificate_lacks_name{{ $brokers }} == 1 and on () count(rustqueue_proxy_tls_certificate_expiry_timestamp_seconds{{ $proxy }}) > 0
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: "The certificate of {{ $pod }} is not valid for its address"
    description: The proxy cannot send it the publishes of producers with TLS. It needs the name *.{{ $queue }}-brokers.{{ .Release.Namespace }}.svc.
- alert: RustQueueHistoryShortened
  expr: rustqueue_history_shortened_topics{{ $brokers }} > 0
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: "{{ $pod }} deletes history within an hour"
    description: Its topics file has changed or is missing. rustqueuectl doctor names the Topics. If that is a mistake, restore keepFinishedSeconds.
- alert: RustQueueHistoryReleased
  expr: increase(rustqueue_history_released_bytes_total{{ $brokers }}[1h]) > 0
  labels: {severity: warning}
  annotations:
    summary: "{{ $pod }} has deleted history"
    description: Its volume is short of space, so a rewind reaches less than is declared. rustqueuectl doctor names the Topics.
- alert: RustQueueOwnersDiffer
  expr: max(rustqueue_discovery_topics_owners_differ{{ $discovery }}) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: The owners of a Topic of {{ $queue }} have different settings
    description: Its TTL or its pause holds on only some Brokers. rustqueuectl doctor names the Topic and the command that fixes it.
- alert: RustQueueBootstrapExtensionEnded
  expr: rustqueue_bootstrap_extension_ended{{ $brokers }} == 1
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} no longer keeps messages for Channels that it cannot learn of"
    description: Discovery has not covered every Broker for an hour, or the disk is too full to wait. A Channel whose consumers are away can miss messages. Bring back the missing Broker or discovery.
- alert: RustQueueChannelGapsFilling
  expr: rustqueue_channel_gap_percent{{ $brokers }} >= 50
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: "Channel {{ $channel }} on {{ $pod }} uses half of its limit on gaps"
    description: At the limit it delivers no new messages. rustqueuectl doctor says whether delays, requeues or keys are the cause.
- alert: RustQueueChannelBlocked
  expr: rustqueue_channel_blocked{{ $brokers }} == 1
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: "Channel {{ $channel }} on {{ $pod }} delivers no new messages"
    description: Too many older messages are unfinished. Redelivery goes on. rustqueuectl doctor names the cause.
- alert: RustQueueStorageErrors
  expr: increase(rustqueue_storage_errors_total{{ $brokers }}[5m]) > 0 or max by (namespace, pod) (label_replace(rustqueue_operator_broker_failed{ {{- $ofQueue -}} }, "pod", "$1", "broker", "(.*)")) == 1
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} met a storage failure, or refused to start"
    description: The last line of kubectl logs --previous names the file and the error.
- alert: RustQueueProtectiveEviction
  expr: increase(rustqueue_protective_evicted_messages_total{{ $brokers }}[5m]) > 0
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} dropped messages that were not finished"
    description: Its disk stayed full and queue.protectiveEvictionEnabled is on.
- alert: RustQueuePublishThrottling
  expr: rate(rustqueue_publish_throttled_requests_total{{ $brokers }}[5m]) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: "{{ $pod }} refuses publishes for want of room"
    description: More is published at a time than it has memory or disk for. More Brokers share the load.
- alert: RustQueueAmbiguousPublish
  expr: increase(rustqueue_proxy_producer_ambiguous_failures_total{{ $publishers }}[5m]) > 0
  labels: {severity: critical}
  annotations:
    summary: "{{ $pod }} lost the answer to a publish"
    description: The message may or may not be stored. Producers that publish it again may store it twice.
- alert: RustQueueDiscoverySourceUnavailable
  expr: (min(rustqueue_discovery_source_ready{{ $discovery }}) or vector(0)) == 0
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: Discovery of {{ $queue }} does not know its Brokers
    description: It reaches none of them. Consumers that are connected go on, new ones find nothing.
- alert: RustQueueDiscoverySourceStale
  expr: max(rustqueue_discovery_source_stale{{ $discovery }}) == 1
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: Discovery of {{ $queue }} gets no EndpointSlices from the API server
    description: It serves the Brokers that it finds in DNS or already knows, and may miss a new or moved one.
- alert: RustQueueDiscoveryLookupIncomplete
  expr: min(rustqueue_discovery_source_ready{{ $discovery }}) == 1 and ((min(rustqueue_discovery_lookup_ready{{ $discovery }}) or vector(0)) == 0 or max(rustqueue_discovery_unreachable_brokers{{ $discovery }}) > 0)
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: Discovery of {{ $queue }} does not reach every Broker
    description: Lookups may leave out Brokers that have messages. Its log names them in broker_poll_failed.
- alert: RustQueueBrokerWithoutExternalAddress
  expr: max by (broker) (rustqueue_discovery_external_address_missing{{ $discovery }}) == 1
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: "Consumers outside the cluster cannot find {{ $broker }}"
    description: Their messages wait on that Broker. The condition ExternalAccessReady of {{ $queue }} says what is missing.
- alert: RustQueueExternalAccessNotReady
  expr: min by (queue) (rustqueue_operator_queue_external_ready{ {{- $ofQueue -}} }) == 0
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: External access to {{ $queue }} is not as its spec says
    description: A Service was refused or has no load balancer. The condition ExternalAccessReady names it.
- alert: RustQueueVolumeNotRead
  expr: max by (queue) (rustqueue_operator_queue_unread_volume{ {{- $ofQueue -}} }) == 1
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A retained volume of {{ $queue }} may hold messages that no Broker delivers
    description: The condition OrphanedPVCs names it. Raise queue.replicas or maxBrokers, or mark the PVC if it is empty.
- alert: RustQueueProxyDown
  expr: up{{ $proxy }} == 0
  for: 2m
  labels: {severity: warning}
  annotations:
    summary: "{{ $pod }} is down"
    description: Producers use the other proxies, and RustQueueProxyHasNoPublishBackend fires if none is left. Check its Pod, its Node and its log.
- alert: RustQueueProxyHasNoPublishBackend
  expr: (min(rustqueue_proxy_publish_backends{{ $proxy }}) or vector(0)) < 1
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: A proxy of {{ $queue }} has no Broker to publish to, or no proxy is up
    description: Publishes fail. Check that the proxies run, and that Brokers are ready and have disk space.
- alert: RustQueueProxyAvoidsBroker
  expr: max by (broker) (rustqueue_proxy_broker_avoided{ {{- $in }}="{{ $queue }}-proxy",reason!~"refused|stalled"}) == 1
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: "A proxy avoids {{ $broker }}"
    description: That Broker is slow or silent, or the way to it is. rustqueuectl doctor names the proxies and the reason.
- alert: RustQueueProxyWithoutDiscovery
  expr: max(rustqueue_proxy_discovery_stale{{ $proxy }}) == 1
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: "A proxy of {{ $queue }} gets no list from discovery"
    description: It keeps the Brokers that it knows, and misses new or moved ones. Do not restart it until discovery is back.
{{- if (default dict .Values.queue.kodoCompatibility).enabled }}
- alert: RustQueueKodoGatewayMetricsMissing
  expr: (count(rustqueue_proxy_kodo_gateway{{ $gateways }} == 1) or vector(0)) < 3
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: Fewer than three Kodo Gateways of {{ $queue }} give metrics
    description: See whether their Pods run.
- alert: RustQueueKodoGatewayBelowStartupQuorum
  expr: min(rustqueue_proxy_publish_backends{{ $gateways }}) < 2
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: A Kodo Gateway of {{ $queue }} has fewer than two Brokers
    description: It would not start again like this. See which Brokers are not ready.
- alert: RustQueueKodoStatsInventoryIncomplete
  expr: (min(rustqueue_proxy_broker_backends{{ $gateways }}) or vector(-1)) != 3
  for: 1m
  labels: {severity: critical}
  annotations:
    summary: Kodo Gateways of {{ $queue }} do not see three Brokers
    description: The depths that they report are not whole.
{{- end }}
- alert: RustQueueFsyncP99High
  expr: histogram_quantile(0.99, sum by (namespace, service, pod, le) (rate(rustqueue_storage_fsync_duration_seconds_bucket{{ $brokers }}[5m]))) > 1
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: "The disk of {{ $pod }} takes more than a second to store"
    description: Every durable publish waits for it.
{{- end -}}
