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
      {"rustqueue_storage_fsync_duration_seconds", "Making one publish group durable.", engine.barrier_us},
      {"rustqueue_group_commit_wait_duration_seconds", "Publish request waiting for its group.", engine.publish_wait_us},
      {"rustqueue_publish_topic_lock_wait_duration_seconds", "Publish groups waiting for their Topic: never.", kNever},
      {"rustqueue_publish_topic_lock_hold_duration_seconds", "Publish groups keeping others from their Topic: never.", kNever},
      {"rustqueue_publish_ack_duration_seconds", "Whole publish inside the Broker.", engine.publish_ack_us},
      {"rustqueue_delivery_topic_lock_wait_duration_seconds", "Deliveries waiting for their Topic: never.", kNever},
      {"rustqueue_delivery_topic_lock_hold_duration_seconds", "Deliveries keeping others from their Topic: never.", kNever},
      {"rustqueue_channel_fsync_duration_seconds", "Making a FIN/REQ group durable.", engine.channel_barrier_us},
      {"rustqueue_channel_group_commit_wait_duration_seconds", "FIN or REQ waiting for its group.", engine.channel_wait_us},
      {"rustqueue_channel_ack_duration_seconds", "Whole FIN or REQ.", engine.channel_ack_us},
      {"rustqueue_payload_read_duration_seconds", "Payload from cache or disk.", engine.payload_read_us},
      {"rustqueue_storage_scrub_duration_seconds", "One scrub run.", engine.scrub_us},
      {"rustqueue_storage_gc_duration_seconds", "Collection and eviction.", engine.gc_us},
      {"rustqueue_journal_wait_duration_seconds", "One file's commit waiting for the journal.", engine.journal.wait_us},
  };
  for (const auto& each : histograms) out.histogram(each.name, each.help, each.values);
}

void put_runtime(MetricsText& out, const MetricsInput& input) {
  const BrokerCounters& n = input.counters;
  const queue::EngineMetrics& engine = input.engine;
  out.gauge("rustqueue_start_time_seconds", "When this process started, in Unix time.",
            static_cast<std::uint64_t>(std::max<std::int64_t>(0, input.start_time_unix)));
  out.gauge("rustqueue_tcp_connections", "Open NSQ sessions.", input.tcp_connections);
  out.gauge("rustqueue_http_connections", "Open HTTP connections.", input.http_connections);
  out.counter("rustqueue_http_requests_total", "HTTP requests.", n.http_requests_total);
  out.gauge("rustqueue_http_leases", "Messages that HTTP consumers hold.", input.http_leases);
  out.gauge("rustqueue_http_waiting_requests", "HTTP requests that wait for a message.", input.http_waiting_requests);
  out.counter("rustqueue_http_receives_total", "Receives that returned at least one message.", n.http_receives);
  out.counter("rustqueue_http_received_messages_total", "Messages sent to HTTP consumers.", n.http_received_messages);
  out.counter("rustqueue_http_stale_receipts_total", "Receipts refused with E_LEASE_OVER.", n.http_stale_receipts);
  out.gauge("rustqueue_websocket_connections", "Open live feeds.", input.websocket_connections);
  out.counter("rustqueue_websocket_messages_total", "Messages written to live feeds.", n.websocket_messages);
  out.counter("rustqueue_websocket_bytes_total", "Bodies written to live feeds.", n.websocket_bytes);
  out.counter("rustqueue_websocket_auth_failures_total", "Live feeds refused or ended by AUTH.", n.websocket_auth_failures);
  out.counter("rustqueue_websocket_capacity_rejections_total", "Live feeds refused or ended by a limit.",
              n.websocket_capacity_rejections);
  out.counter("rustqueue_websocket_slow_disconnects_total", "Live feeds ended because the peer was slow or silent.",
              n.websocket_slow_disconnects);
  out.counter("rustqueue_websocket_non_ttl_rejections_total", "Live feeds refused for a RELIABLE Topic.",
              n.websocket_non_ttl_rejections);
  out.counter("rustqueue_publish_messages_total", "Acknowledged messages.", n.publish_messages);
  out.counter("rustqueue_publish_bytes_total", "Bodies of acknowledged messages.", n.publish_bytes);
  out.gauge("rustqueue_publish_inflight_bytes", "Reserved publish bytes.", input.publish_bytes_in_flight);
  out.counter("rustqueue_publish_throttled_requests_total", "Publishes refused for want of room.", n.publish_throttled_requests);
  out.counter("rustqueue_publish_throttled_bytes_total", "Bytes that these would have reserved.", n.publish_throttled_bytes);
  out.counter("rustqueue_delivered_messages_total", "NSQ message frames written.", n.delivered_messages);
  out.counter("rustqueue_consumer_fetch_requests_total", "Looks for messages for a ready consumer.", engine.fetch_requests);
  out.counter("rustqueue_consumer_fetch_empty_total", "Those that found none.", engine.fetch_empty);
  out.counter("rustqueue_consumer_fetch_batches_total", "Those that found some.", engine.fetch_batches);
  out.counter("rustqueue_consumer_fetch_messages_total", "Messages fetched.", engine.fetch_messages);
  out.counter("rustqueue_consumer_fetch_bytes_total", "Bodies fetched.", engine.fetch_bytes);
  out.counter("rustqueue_finished_messages_total", "Durable FIN.", engine.finished_messages);
  out.counter("rustqueue_timed_out_messages_total",
              "Deliveries whose message timeout ran out, or whose consumer left a durable Channel.", engine.timed_out_messages);
  out.counter("rustqueue_cancelled_messages_total", "Messages that a cancel has finished, once for each Channel.",
              engine.cancelled_messages);
  out.counter("rustqueue_cancels_refused_total", "Cancels refused near a limit on gaps or on remembered cancellations.",
              engine.cancels_refused);
  out.gauge("rustqueue_cancellation_bytes", "Memory for the cancellations of stored messages.", engine.cancellation_bytes);
  out.counter("rustqueue_requeued_messages_total", "Durable REQ.", engine.requeued_messages);
  out.counter("rustqueue_dead_letter_messages_total", "Messages moved to dead letters.", engine.dead_letter_messages);
  out.counter("rustqueue_dead_letter_refusals_total", "Moves to dead letters that were refused, retries included.",
              engine.dead_letter_refusals);
  out.counter("rustqueue_delays_beyond_ttl_total", "Messages that were published with a delay beyond their Topic's TTL.",
              engine.delays_beyond_ttl);
  out.counter("rustqueue_delays_refused_total", "Delayed publishes refused near the limit on gaps.", engine.delays_refused);
  out.counter("rustqueue_history_released_bytes_total", "History given up for lack of space.", engine.history_released_bytes);
  out.counter("rustqueue_bootstrap_released_bytes_total", "Bootstrap window given up for lack of space.",
              engine.window_released_bytes);
  out.counter("rustqueue_ephemeral_dropped_messages_total", "Messages that an ephemeral queue had no room for.",
              engine.ephemeral_dropped_messages);
  out.counter("rustqueue_redriven_messages_total", "Dead letters moved back to their Channel.", engine.redriven_messages);
  out.counter("rustqueue_revived_messages_total", "Refused dead letters that a redrive offered again in place.",
              engine.revived_messages);
  out.counter("rustqueue_retention_expired_messages_total", "Messages moved for their age.", engine.retention_expired_messages);
  out.counter("rustqueue_protocol_errors_total", "Fatal protocol errors of clients.", n.protocol_errors);
  out.counter("rustqueue_auth_failures_total", "AUTH refused, on NSQ connections and live feeds.", n.auth_failures);
  out.counter("rustqueue_storage_errors_total", "Storage failures seen by clients.", n.storage_errors);
  out.gauge("rustqueue_disk_total_bytes", "Size of the volume.", input.disk.total);
  out.gauge("rustqueue_disk_available_bytes", "Free on the volume.", input.disk.available);
  out.gauge("rustqueue_disk_used_percent", "In use on the volume.", used_percent(input.disk));
  out.gauge("rustqueue_disk_pressure", "1 while publishes wait for space.", input.disk_pressure ? 1 : 0);
  out.counter("rustqueue_tls_handshake_failures_total", "Failed TLS handshakes of clients.", n.tls_handshake_failures);
  access::put_metrics(out,
                      {"rustqueue_admits_nobody", "rustqueue_refuses_some_clients", "rustqueue_refused_connections_total",
                       "rustqueue_tls_certificate_expiry_timestamp_seconds", "rustqueue_tls_certificate_lifetime_seconds"},
                      input.access);
  out.gauge("rustqueue_tls_certificate_lacks_name", "1 while the TLS certificate is not valid for the broadcast address.",
            input.access.certificate_lacks.empty() ? 0 : 1);
  out.gauge("rustqueue_users_file_invalid", "1 while the users file is ignored because it is missing or invalid.",
            input.access.users_error.empty() ? 0 : 1);
  out.gauge("rustqueue_consume_ready", "0 while the Broker delivers nothing, for example because it is frozen.",
            input.consume_ready ? 1 : 0);
  out.gauge("rustqueue_declared_topics_not_created", "Topics of the topics file that the Broker cannot create.",
            engine.declared_over_limit + engine.declared_lost);
  out.family("rustqueue_is_home", "gauge", "For each home in the topics file, 1 if this Broker is it.");
  for (const wire::Home& home : engine.homes)
    out.sample("rustqueue_is_home", "home=\"" + std::to_string(home.node_id) + "\"", home.here ? "1" : "0");
  out.counter("rustqueue_protective_evictions_total", "Segments given up for space.", engine.protective_evictions);
  out.counter("rustqueue_protective_evicted_messages_total", "Messages in them.", engine.protective_evicted_messages);
}

void put_vitals(MetricsText& out, const wire::Vitals& vitals) {
  out.gauge("rustqueue_storage_stalled", "1 from 3 s without progress of the disk until 10 s after.",
            vitals.stalled_seconds ? 1 : 0);
  out.gauge("rustqueue_storage_wait_seconds", "For how long the disk has made no progress.", vitals.disk_wait_seconds);
  out.seconds("rustqueue_storage_recent_sync_seconds", "Median of the latest small syncs; 0 if there were too few.",
              vitals.recent_sync_us);
  out.gauge("rustqueue_storage_recent_sync_age_seconds", "How far the latest eight samples of that median go back.",
            vitals.sync_age_seconds);
  out.gauge("rustqueue_returned_empty", "1 for an hour after a start without the data that discovery knew.",
            vitals.returned_empty ? 1 : 0);
  out.gauge("rustqueue_timestamps_ahead_seconds", "How far the newest timestamp is in the future, from a minute on.",
            vitals.ahead_seconds);
  out.seconds("rustqueue_event_loop_cpu_seconds_total", "CPU time of the event loop; a rate of 1 is its limit.",
              vitals.loop_cpu_us, "counter");
}

void put_level_3(MetricsText& out, const queue::EngineMetrics& engine) {
  const storage::JournalMetrics& journal = engine.journal;
  out.gauge("rustqueue_journal_size_bytes", "Size of the journal's ring; 0 below feature level 3.", journal.size_bytes);
  out.gauge("rustqueue_journal_used_bytes", "What a start after a crash would replay.", journal.used_bytes);
  out.gauge("rustqueue_journal_unsynced_files", "Files whose newest bytes are durable only in the journal.",
            journal.unsynced_files);
  out.counter("rustqueue_journal_groups_total", "Group commits of the journal.", journal.groups);
  out.counter("rustqueue_journal_written_bytes_total", "Bytes of these groups.", journal.written_bytes);
  out.counter("rustqueue_journal_background_syncs_total", "Files synced in the background.", journal.file_syncs);
  out.counter("rustqueue_journal_bypassed_commits_total", "Commits of a file that synced the file itself.",
              journal.own_file_syncs);
  out.counter("rustqueue_compactions_total", "Segments rewritten or removed by compaction.", engine.compactions);
  out.counter("rustqueue_compactions_abandoned_total", "Rewrites that were begun and given up.", engine.compactions_abandoned);
  out.counter("rustqueue_compaction_reclaimed_bytes_total", "Disk space that compaction gave back.",
              engine.compaction_reclaimed_bytes);
  out.counter("rustqueue_compaction_rewritten_bytes_total", "Size of the files that it wrote.",
              engine.compaction_rewritten_bytes);
}

void put_aggregates(MetricsText& out, const MetricsInput& input) {
  const queue::EngineMetrics& engine = input.engine;
  const QueueTotals sums = totals_of(input.topics);
  out.counter("rustqueue_publish_group_commits_total", "Publish groups.", engine.publish_commits);
  out.counter("rustqueue_publish_group_requests_total", "Requests in them.", engine.publish_requests);
  out.gauge("rustqueue_publish_group_max_requests", "The largest so far.", engine.publish_group_max);
  out.gauge("rustqueue_publish_workers", "Topics that hold a publish slot.", engine.publish_workers);
  out.counter("rustqueue_publish_workers_retired_total", "Slots given up when idle.", engine.publish_workers_retired);
  out.counter("rustqueue_publish_workers_rejected_total", "Publishes without a slot.", engine.publish_workers_rejected);
  out.counter("rustqueue_channel_group_commits_total", "FIN/REQ groups.", engine.channel_commits);
  out.counter("rustqueue_channel_group_requests_total", "Commands in them.", engine.channel_requests);
  out.gauge("rustqueue_channel_group_max_requests", "The largest so far.", engine.channel_group_max);
  out.gauge("rustqueue_channel_commit_workers", "Always 0: commands need no slot.", 0);
  out.counter("rustqueue_channel_commit_workers_retired_total", "Always 0.", 0);
  out.counter("rustqueue_channel_commit_workers_rejected_total", "Always 0.", 0);
  out.gauge("rustqueue_topics", "Topics.", sums.topics);
  out.gauge("rustqueue_channels", "Channels.", sums.channels);
  out.gauge("rustqueue_provisional_channels", "Channels that only other Brokers have durably.", sums.provisional_channels);
  out.gauge("rustqueue_bootstrap_extension_ended", "1 while messages are not kept for Channels that discovery cannot report.",
            input.extension_ended ? 1 : 0);
  out.gauge("rustqueue_topic_messages_total", "Stored messages.", sums.messages);
  out.counter("rustqueue_ttl_discarded_messages_total", "Messages discarded at their TTL.", engine.ttl_discarded_messages);
  out.gauge("rustqueue_publish_unsynced_messages", "Messages a power loss could take.", sums.unsynced_messages);
  out.gauge("rustqueue_publish_unsynced_bytes", "Their bytes.", sums.unsynced_bytes);
  out.seconds("rustqueue_publish_sync_lag_seconds", "Age of the oldest of them.", sums.sync_lag_ms * 1'000);
  out.gauge("rustqueue_channel_depth_total", "Outstanding messages of all Channels.", sums.depth);
  out.gauge("rustqueue_channel_in_flight_total", "In flight.", sums.in_flight);
  out.gauge("rustqueue_channel_deferred_total", "Deferred.", sums.deferred);
  out.gauge("rustqueue_channel_ack_gap_total", "Finished above the oldest unfinished one.", sums.ack_gap);
  out.gauge("rustqueue_delivery_inflight_bytes", "Delivery budget in use.", engine.delivery_bytes);
  out.gauge("rustqueue_delivery_inflight_messages", "Message slots in use.", engine.in_flight_messages);
  out.gauge("rustqueue_delivery_budget_waiters", "Batches waiting for the budget.", engine.delivery_waiters);
  out.counter("rustqueue_delivery_budget_waits_total", "Batches that ever waited.", engine.delivery_waits);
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
