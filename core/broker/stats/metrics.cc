#include "core/broker/stats/metrics.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/access/metrics.h"
#include "core/broker/node/disk_guard.h"
#include "core/broker/stats/metrics_backlog.h"
#include "core/broker/stats/metrics_declared.h"
#include "core/broker/stats/metrics_series.h"
#include "core/broker/stats/queue_totals.h"

namespace rq::broker {
namespace {

void put_histograms(MetricsText& out, const queue::EngineMetrics& engine) {
  static const Histogram kNever;  // there is no Topic lock to wait for or to hold
  const struct {
    const char* name;
    const char* help;
    const Histogram& values;
  } histograms[] = {
      {"rustqueue_storage_fsync_duration_seconds", "Duration of an fsync of published messages.", engine.barrier_us},
      {"rustqueue_group_commit_wait_duration_seconds", "Time that a publish waits for its group commit.", engine.publish_wait_us},
      {"rustqueue_publish_topic_lock_wait_duration_seconds", "The Broker has no Topic locks.", kNever},
      {"rustqueue_publish_topic_lock_hold_duration_seconds", "The Broker has no Topic locks.", kNever},
      {"rustqueue_publish_ack_duration_seconds", "Time that a publish spends in the Broker until it is acknowledged.",
       engine.publish_ack_us},
      {"rustqueue_delivery_topic_lock_wait_duration_seconds", "The Broker has no Topic locks.", kNever},
      {"rustqueue_delivery_topic_lock_hold_duration_seconds", "The Broker has no Topic locks.", kNever},
      {"rustqueue_channel_fsync_duration_seconds", "Duration of an fsync of FIN and REQ commands.", engine.channel_barrier_us},
      {"rustqueue_channel_group_commit_wait_duration_seconds", "Time that a FIN or REQ waits for its group commit.",
       engine.channel_wait_us},
      {"rustqueue_channel_ack_duration_seconds", "Time from receiving a FIN or REQ until it is durable.", engine.channel_ack_us},
      {"rustqueue_payload_read_duration_seconds", "Time to read message bodies from the cache or the disk.",
       engine.payload_read_us},
      {"rustqueue_storage_scrub_duration_seconds", "Duration of a scrub.", engine.scrub_us},
      {"rustqueue_storage_gc_duration_seconds", "Duration of a garbage collection or an eviction.", engine.gc_us},
      {"rustqueue_journal_wait_duration_seconds", "Time that one file's commit waited for its group to become durable.",
       engine.journal.wait_us},
  };
  for (const auto& each : histograms) out.histogram(each.name, each.help, each.values);
}

void put_runtime(MetricsText& out, const MetricsInput& input) {
  const BrokerCounters& n = input.counters;
  const queue::EngineMetrics& engine = input.engine;
  out.gauge("rustqueue_start_time_seconds", "Unix time at which the process started.",
            static_cast<std::uint64_t>(std::max<std::int64_t>(0, input.start_time_unix)));
  out.gauge("rustqueue_tcp_connections", "Open NSQ connections.", input.tcp_connections);
  out.gauge("rustqueue_http_connections", "Open HTTP connections.", input.http_connections);
  out.counter("rustqueue_http_requests_total", "HTTP requests received.", n.http_requests_total);
  out.gauge("rustqueue_http_leases", "Messages that HTTP workers hold.", input.http_leases);
  out.gauge("rustqueue_http_waiting_requests",
            "HTTP requests that wait for a message. A proxy sends one for all its workers on a Channel.",
            input.http_waiting_requests);
  out.counter("rustqueue_http_receives_total", "Receives that returned at least one message.", n.http_receives);
  out.counter("rustqueue_http_received_messages_total",
              "Messages sent to HTTP workers. Divide by the receives for the average size of a batch.", n.http_received_messages);
  out.counter("rustqueue_http_stale_receipts_total", "Receipts refused with `E_LEASE_OVER`. Their jobs may run again.",
              n.http_stale_receipts);
  out.gauge("rustqueue_websocket_connections", "Open live feeds.", input.websocket_connections);
  out.counter("rustqueue_websocket_messages_total", "Messages sent to live feeds.", n.websocket_messages);
  out.counter("rustqueue_websocket_bytes_total", "Body bytes sent to live feeds.", n.websocket_bytes);
  out.counter("rustqueue_websocket_auth_failures_total", "Live feeds refused or closed by AUTH.", n.websocket_auth_failures);
  out.counter("rustqueue_websocket_capacity_rejections_total", "Live feeds refused or closed by a limit.",
              n.websocket_capacity_rejections);
  out.counter("rustqueue_websocket_slow_disconnects_total", "Live feeds closed because the reader was slow or silent.",
              n.websocket_slow_disconnects);
  out.counter("rustqueue_websocket_non_ttl_rejections_total", "Live feeds refused because the Topic has no TTL.",
              n.websocket_non_ttl_rejections);
  out.counter("rustqueue_publish_messages_total", "Messages that were acknowledged to producers.", n.publish_messages);
  out.counter("rustqueue_publish_bytes_total", "Body bytes of acknowledged messages.", n.publish_bytes);
  out.gauge("rustqueue_publish_inflight_bytes", "Memory reserved for publishes, out of `limits.node_publish_inflight_bytes`.",
            input.publish_bytes_in_flight);
  out.counter("rustqueue_publish_throttled_requests_total", "Publishes refused because of disk pressure or the memory budget.",
              n.publish_throttled_requests);
  out.counter("rustqueue_publish_throttled_bytes_total", "Bytes that the refused publishes would have reserved.",
              n.publish_throttled_bytes);
  out.counter("rustqueue_dropped_trace_contexts_total",
              "Messages that were stored without their `traceparent`, because it was invalid or could not be stored.",
              n.dropped_trace_contexts);
  out.counter("rustqueue_delivered_messages_total",
              "Messages delivered to NSQ consumers and HTTP workers, including redeliveries.", n.delivered_messages);
  out.counter("rustqueue_consumer_fetch_requests_total", "Times that the Broker looked for messages for a ready consumer.",
              engine.fetch_requests);
  out.counter("rustqueue_consumer_fetch_empty_total", "Fetches that found no message.", engine.fetch_empty);
  out.counter("rustqueue_consumer_fetch_batches_total", "Fetches that found at least one message.", engine.fetch_batches);
  out.counter("rustqueue_consumer_fetch_messages_total", "Messages that fetches found.", engine.fetch_messages);
  out.counter("rustqueue_consumer_fetch_bytes_total", "Body bytes of the messages that fetches found.", engine.fetch_bytes);
  out.counter("rustqueue_finished_messages_total",
              "Finishes that became durable, from HTTP workers and from NSQ consumers that were still connected.",
              engine.finished_messages);
  out.counter("rustqueue_timed_out_messages_total",
              "Deliveries whose message timeout expired, or whose consumer died or disconnected from a durable Channel.",
              engine.timed_out_messages);
  out.counter("rustqueue_cancelled_messages_total", "Messages that a cancellation has finished, once for each Channel.",
              engine.cancelled_messages);
  out.counter("rustqueue_cancels_refused_total",
              "Cancellations that were refused near a limit on gaps or on remembered cancellations.", engine.cancels_refused);
  out.gauge("rustqueue_cancellation_bytes", "Memory for the cancellations of stored messages.", engine.cancellation_bytes);
  put_unique_metrics(out, engine);
  out.counter("rustqueue_requeued_messages_total",
              "Requeues that became durable, from HTTP workers and from NSQ consumers that were still connected.",
              engine.requeued_messages);
  out.counter("rustqueue_dead_letter_messages_total", "Messages moved to a dead-letter Topic.", engine.dead_letter_messages);
  out.counter("rustqueue_dead_letter_refusals_total",
              "Refused attempts to move messages to a dead-letter Topic. A Channel tries again every second.",
              engine.dead_letter_refusals);
  out.counter("rustqueue_delays_beyond_ttl_total", "Messages that were published with a delay beyond their Topic's TTL.",
              engine.delays_beyond_ttl);
  out.counter("rustqueue_delays_refused_total", "Delayed publishes that were refused near the limit on gaps.",
              engine.delays_refused);
  out.counter("rustqueue_history_released_bytes_total", "Bytes of replay windows that were deleted for lack of space.",
              engine.history_released_bytes);
  out.counter("rustqueue_bootstrap_released_bytes_total", "Bytes of the bootstrap window that were deleted for lack of space.",
              engine.window_released_bytes);
  out.counter("rustqueue_ephemeral_dropped_messages_total",
              "Messages that an ephemeral queue had no room for, once for each Channel.", engine.ephemeral_dropped_messages);
  out.counter("rustqueue_redriven_messages_total", "Dead letters moved back to their Channel.", engine.redriven_messages);
  out.counter("rustqueue_revived_messages_total", "Refused dead letters that a redrive offered again in place.",
              engine.revived_messages);
  out.counter("rustqueue_retention_expired_messages_total",
              "Messages moved to a dead-letter Topic because of `queue.message_retention_seconds`.",
              engine.retention_expired_messages);
  out.counter("rustqueue_protocol_errors_total", "NSQ connections closed because of a client's protocol error.",
              n.protocol_errors);
  out.counter("rustqueue_auth_failures_total", "Failed AUTH attempts on NSQ connections and live feeds.", n.auth_failures);
  out.counter("rustqueue_storage_errors_total", "Requests that failed because of a storage fault.", n.storage_errors);
  out.gauge("rustqueue_disk_total_bytes", "Size of the file system that holds the data directory.", input.disk.total);
  out.gauge("rustqueue_disk_available_bytes", "Free space on the data directory's file system.", input.disk.available);
  out.gauge("rustqueue_disk_used_percent",
            "Used share of the data directory's file system, which the watermarks are compared with.", used_percent(input.disk));
  out.gauge("rustqueue_disk_pressure", "1 while the Broker refuses publishes for lack of disk space.",
            input.disk_pressure ? 1 : 0);
  out.counter("rustqueue_tls_handshake_failures_total", "Failed TLS handshakes of NSQ and HTTPS clients.",
              n.tls_handshake_failures);
  access::put_metrics(out,
                      {{"rustqueue_admits_nobody", "1 while every new NSQ client is refused."},
                       {"rustqueue_refuses_some_clients",
                        "1 while some clients cannot connect, publish or subscribe, and the fault may be their own."},
                       {"rustqueue_refused_connections_total",
                        "Attempts of NSQ clients to connect that were refused, for any cause but a drain."},
                       {"rustqueue_tls_certificate_expiry_timestamp_seconds",
                        "Unix time of the earliest expiry in the certificate chain. Present only with TLS."},
                       {"rustqueue_tls_certificate_lifetime_seconds",
                        "For how long the certificate that expires first was issued. Present only with TLS."}},
                      input.access);
  out.gauge("rustqueue_tls_certificate_lacks_name", "1 while the certificate is not valid for `node.broadcast_address`.",
            input.access.certificate_lacks.empty() ? 0 : 1);
  out.gauge("rustqueue_users_file_invalid", "1 while the users file is ignored because it is missing or invalid.",
            input.access.users_error.empty() ? 0 : 1);
  out.gauge("rustqueue_consume_ready", "0 while the Broker delivers nothing, for example because it is frozen.",
            input.consume_ready ? 1 : 0);
  out.gauge("rustqueue_declared_topics_not_created", "Topics of the topics file that the Broker cannot create.",
            engine.declared_over_limit + engine.declared_lost);
  out.family("rustqueue_is_home", "gauge",
             "One series for each `home` in the topics file. It is 1 on that Broker, and 0 on the others.");
  for (const wire::Home& home : engine.homes)
    out.sample("rustqueue_is_home", "home=\"" + std::to_string(home.node_id) + "\"", home.here ? "1" : "0");
  out.counter("rustqueue_protective_evictions_total", "Segments that protective eviction deleted.", engine.protective_evictions);
  out.counter("rustqueue_protective_evicted_messages_total", "Messages that protective eviction deleted.",
              engine.protective_evicted_messages);
}

void put_vitals(MetricsText& out, const wire::Vitals& vitals) {
  out.gauge("rustqueue_storage_stalled", "1 while the Broker is stalled.", vitals.stalled_seconds ? 1 : 0);
  out.gauge("rustqueue_storage_wait_seconds", "For how long the disk has made no progress.", vitals.disk_wait_seconds);
  out.seconds("rustqueue_storage_recent_sync_seconds",
              "The median duration of the last 15 samples. A sample is the median of the small syncs of one second, each "
              "weighted by its duration. The value is 0 with fewer than 8 samples, or with none for 10 minutes.",
              vitals.recent_sync_us);
  out.gauge("rustqueue_storage_recent_sync_age_seconds",
            "The age of the eighth newest sample of the sync time. It grows while the Broker is idle.", vitals.sync_age_seconds);
  out.gauge("rustqueue_returned_empty", "1 for an hour after a start without the data that discovery knew.",
            vitals.returned_empty ? 1 : 0);
  out.gauge("rustqueue_timestamps_ahead_seconds", "How far the newest timestamp is in the future, if that is more than a minute.",
            vitals.ahead_seconds);
  out.seconds("rustqueue_event_loop_cpu_seconds_total",
              "The CPU time of the event loop, which all clients share. Its rate shows how busy the loop is, and cannot exceed "
              "1. From 0.8 on, set `network.io_threads` if cores are free, or add a Broker.",
              vitals.loop_cpu_us, "counter");
}

void put_level_3(MetricsText& out, const queue::EngineMetrics& engine) {
  const storage::JournalMetrics& journal = engine.journal;
  out.gauge("rustqueue_journal_size_bytes", "Size of the journal's ring.", journal.size_bytes);
  out.gauge("rustqueue_journal_used_bytes",
            "The part of the journal that a start after a crash would replay. About half is normal under load.",
            journal.used_bytes);
  out.gauge("rustqueue_journal_unsynced_files", "Files whose newest bytes are durable only in the journal.",
            journal.unsynced_files);
  out.counter("rustqueue_journal_groups_total", "Groups written to the journal, each with one fsync.", journal.groups);
  out.counter("rustqueue_journal_written_bytes_total", "Bytes written to the journal.", journal.written_bytes);
  out.counter("rustqueue_journal_background_syncs_total", "Files synced in the background.", journal.file_syncs);
  out.counter("rustqueue_journal_bypassed_commits_total",
              "Commits that synced a Topic's or Channel's own file instead of the journal. If this grows with small messages, "
              "check the journal's size and the descriptor limit.",
              journal.own_file_syncs);
  out.counter("rustqueue_compactions_total", "Segments that compaction rewrote or removed.", engine.compactions);
  out.counter("rustqueue_compactions_abandoned_total", "Rewrites that were begun and given up, for example for lack of space.",
              engine.compactions_abandoned);
  out.counter("rustqueue_compaction_reclaimed_bytes_total", "Disk space that compaction freed.",
              engine.compaction_reclaimed_bytes);
  out.counter("rustqueue_compaction_rewritten_bytes_total", "Bytes that compaction wrote.", engine.compaction_rewritten_bytes);
}

void put_aggregates(MetricsText& out, const MetricsInput& input) {
  const queue::EngineMetrics& engine = input.engine;
  const QueueTotals sums = totals_of(input.topics);
  out.counter("rustqueue_publish_group_commits_total", "Group commits of publishes.", engine.publish_commits);
  out.counter("rustqueue_publish_group_requests_total", "Publish requests in group commits.", engine.publish_requests);
  out.gauge("rustqueue_publish_group_max_requests", "Largest number of requests in one group commit since startup.",
            engine.publish_group_max);
  out.gauge("rustqueue_publish_workers", "Topics that hold one of the `queue.max_publish_workers` slots.",
            engine.publish_workers);
  out.counter("rustqueue_publish_workers_retired_total", "Slots that idle Topics gave up.", engine.publish_workers_retired);
  out.counter("rustqueue_publish_workers_rejected_total", "Publishes refused because no slot was free.",
              engine.publish_workers_rejected);
  out.counter("rustqueue_channel_group_commits_total", "Group commits of FIN and REQ commands.", engine.channel_commits);
  out.counter("rustqueue_channel_group_requests_total", "FIN and REQ commands in group commits.", engine.channel_requests);
  out.gauge("rustqueue_channel_group_max_requests", "Largest number of commands in one group commit since startup.",
            engine.channel_group_max);
  out.gauge("rustqueue_channel_commit_workers", "Channels have no commit workers.", 0);
  out.counter("rustqueue_channel_commit_workers_retired_total", "Channels have no commit workers.", 0);
  out.counter("rustqueue_channel_commit_workers_rejected_total", "Channels have no commit workers.", 0);
  out.gauge("rustqueue_topics", "Number of Topics.", sums.topics);
  out.gauge("rustqueue_channels", "Number of Channels.", sums.channels);
  out.gauge("rustqueue_provisional_channels", "Number of provisional Channels.", sums.provisional_channels);
  out.gauge("rustqueue_bootstrap_extension_ended",
            "1 while discovery gives no complete response and the Broker no longer keeps messages for unknown Channels.",
            input.extension_ended ? 1 : 0);
  out.gauge("rustqueue_topic_messages_total", "Messages stored in all Topics, including finished ones that are not yet deleted.",
            sums.messages);
  out.counter("rustqueue_ttl_discarded_messages_total", "Messages that TTL Topics discarded.", engine.ttl_discarded_messages);
  out.gauge("rustqueue_publish_unsynced_messages",
            "Messages that are written but not synced. In the relaxed modes, a power failure would lose them.",
            sums.unsynced_messages);
  out.gauge("rustqueue_publish_unsynced_bytes", "Size of the unsynced messages.", sums.unsynced_bytes);
  out.seconds("rustqueue_publish_sync_lag_seconds", "Age of the oldest unsynced message.", sums.sync_lag_ms * 1'000);
  out.gauge("rustqueue_channel_depth_total", "Unfinished messages of all Channels: waiting, in flight and deferred.", sums.depth);
  out.gauge("rustqueue_channel_in_flight_total", "Messages that consumers have received and not yet finished.", sums.in_flight);
  out.gauge("rustqueue_channel_deferred_total", "Messages whose DPUB or REQ delay has not ended.", sums.deferred);
  out.gauge("rustqueue_channel_ack_gap_total", "Finished messages that are newer than their Channel's oldest unfinished message.",
            sums.ack_gap);
  out.gauge("rustqueue_delivery_inflight_bytes", "Memory reserved for deliveries, out of `limits.node_delivery_inflight_bytes`.",
            engine.delivery_bytes);
  out.gauge("rustqueue_delivery_inflight_messages", "In-flight slots in use, out of `limits.node_delivery_inflight_messages`.",
            engine.in_flight_messages);
  out.gauge("rustqueue_delivery_budget_waiters", "Deliveries that are waiting for delivery memory.", engine.delivery_waiters);
  out.counter("rustqueue_delivery_budget_waits_total", "Deliveries that had to wait for delivery memory.", engine.delivery_waits);
}

class Metrics final : public http::Rendering {
 public:
  explicit Metrics(MetricsInput input) : input_(std::move(input)) {}

 private:
  bool step() override {
    if (series_) return series_->step(out_);
    put_histograms(out_, input_.engine);
    put_runtime(out_, input_);
    put_vitals(out_, input_.vitals);
    put_level_3(out_, input_.engine);
    put_aggregates(out_, input_);
    put_backlog_metrics(out_, input_.topics, input_.disk.total);
    put_declared_metrics(out_, input_.topics, input_.topics_file_invalid, input_.topics_file_doubtful);
    put_schedule_metrics(out_, input_.schedules);
    series_.emplace(out_, input_.topics, input_.detailed ? input_.max_detailed_series : 0);
    return true;
  }

  const MetricsInput input_;
  MetricsText out_{text_};
  std::optional<DetailedSeries> series_;
};

}  // namespace

std::unique_ptr<http::Rendering> metrics_text(MetricsInput input) { return std::make_unique<Metrics>(std::move(input)); }

}  // namespace rq::broker
