#include "core/broker/http/observe_json.h"

#include "core/base/hex.h"
#include "core/base/json_writer.h"
#include "core/broker/http/native_json.h"
#include "core/broker/http/native_topics.h"
#include "core/broker/node/disk_guard.h"
#include "core/broker/stats/queue_totals.h"
#include "core/config/config_notes.h"
#include "core/storage/format/format_files.h"
#include "core/wire/tables.h"

namespace rq::broker {
namespace {

using queue::EngineMetrics;

void put_node(JsonWriter& json, const NodeView& node) {
  const Config& config = node.config;
  json.key("node").begin_object().key("id").value(config.node.id).key("address").value(config.node.broadcast_address);
  json.key("version").value(RQ_VERSION).key("data_format").value(storage::kDataFormat).key("compatibility");
  put_capabilities(json, node.engine.identity());
  json.end_object();
}

wire::Volume volume_of(const NodeView& node) {
  const Config::Storage& storage = node.config.storage;
  return {.total_bytes = node.disk.total,
          .available_bytes = node.disk.available,
          .high_watermark_percent = storage.disk_high_watermark_percent,
          .low_watermark_percent = storage.disk_low_watermark_percent,
          .min_free_bytes = storage.min_free_bytes,
          .id = storage.volume_id,
          .awaited_bytes = node.engine.reserve_awaited(),
          .starved = node.gates.disk_starved,
          .used_percent = used_percent(node.disk),
          .evicts = storage.protective_eviction_enabled};
}

void put_runtime(JsonWriter& json, const NodeView& node) {
  const BrokerCounters& n = node.counters;
  const EngineMetrics& engine = node.engine.metrics();
  const io::DiskUsage& usage = node.disk;
  const struct {
    const char* key;
    std::uint64_t value;
  } rows[] = {
      {"tcp_connections", node.tcp_connections},
      {"websocket_connections", node.websocket_connections},
      {"websocket_messages", n.websocket_messages},
      {"websocket_bytes", n.websocket_bytes},
      {"websocket_auth_failures", n.websocket_auth_failures},
      {"websocket_capacity_rejections", n.websocket_capacity_rejections},
      {"websocket_slow_disconnects", n.websocket_slow_disconnects},
      {"websocket_non_ttl_rejections", n.websocket_non_ttl_rejections},
      {"publish_messages", n.publish_messages},
      {"publish_bytes", n.publish_bytes},
      {"publish_inflight_bytes", node.publish_bytes_in_flight},
      {"publish_throttled_requests", n.publish_throttled_requests},
      {"publish_throttled_bytes", n.publish_throttled_bytes},
      {"delivered_messages", n.delivered_messages},
      {"fetch_requests", engine.fetch_requests},
      {"fetch_empty", engine.fetch_empty},
      {"fetch_batches", engine.fetch_batches},
      {"fetch_messages", engine.fetch_messages},
      {"fetch_bytes", engine.fetch_bytes},
      {"finished_messages", engine.finished_messages},
      {"requeued_messages", engine.requeued_messages},
      {"timed_out_messages", engine.timed_out_messages},
      {"dead_letter_messages", engine.dead_letter_messages},
      {"retention_expired_messages", engine.retention_expired_messages},
      {"protocol_errors", n.protocol_errors},
      {"auth_failures", n.auth_failures},
      {"storage_errors", n.storage_errors},
      {"disk_total_bytes", usage.total},
      {"disk_available_bytes", usage.available},
      {"disk_used_percent", used_percent(usage)},
      {"disk_pressure", node.gates.disk_pressure ? std::uint64_t{1} : std::uint64_t{0}},
      {"protective_evictions", engine.protective_evictions},
      {"protective_evicted_messages", engine.protective_evicted_messages},
  };
  json.key("runtime").begin_object();
  for (const auto& row : rows) json.key(row.key).value(row.value);
  json.end_object();
}

void put_delivery_budget(JsonWriter& json, const EngineMetrics& engine) {
  json.key("delivery_budget").begin_object().key("in_flight_bytes").value(engine.delivery_bytes);
  json.key("in_flight_messages").value(engine.in_flight_messages).key("waiters").value(engine.delivery_waiters);
  json.key("waits_total").value(engine.delivery_waits).end_object();
}

void put_limits(JsonWriter& json, const Config& config) {
  json.key("limits").begin_object().key("max_message_bytes").value(config.queue.max_message_bytes);
  json.key("publish_ack_mode").value(config_value_text(config, "queue.publish_ack_mode"));
  json.key("relaxed_sync_messages").value(config.queue.relaxed_sync_messages);
  json.key("relaxed_sync_bytes").value(config.queue.relaxed_sync_bytes);
  json.key("relaxed_sync_interval_ms").value(config.queue.relaxed_sync_interval_ms);
  json.key("message_index_cache_bytes").value(config.storage.message_index_cache_bytes);
  json.key("dead_letter_suffix").value(config.queue.dead_letter_suffix);
  json.key("bootstrap_retention_seconds").value(config.queue.bootstrap_retention_seconds);
  json.key("max_connections").value(config.limits.max_connections).end_object();
}

// What the Broker asks of its clients, for `rustqueuectl doctor`.
void put_access(JsonWriter& json, const Config& config, const wire::AccessState& state) {
  const Config::Security& security = config.security;
  json.key("access").begin_object().key("tls").value(security.tls.present).key("tls_required").value(security.tls.required);
  json.key("verifies_certificates").value(security.tls.effective_client_auth() == ClientAuth::require_verify);
  json.key("auth").value(security.requires_auth());
  json.key("live_feed").value(config.websocket.enabled && !security.admits_by_certificate());
  json.key("publish_token").value(security.publish_token_file || security.guards_http());
  json.key("admin_token").value(security.guards_admin());
  wire::put_fields(json, state);
  json.end_object();
}

// For `rustqueuectl doctor` too. A Broker with neither kind of lookup service never learns of the other owners' Channels.
void put_doubts(JsonWriter& json, const NodeView& node) {
  const Config& config = node.config;
  if (!node.engine.following() && config.network.nsqlookupd_tcp_addresses.empty()) json.key("follows_nobody").value(true);
  if (node.engine.following() && !config.trusts_discovery()) json.key("follows_names_only").value(true);
  const std::vector<std::string> sentences = doubts(config);
  if (sentences.empty()) return;
  json.key("configuration_doubts").begin_array();
  for (const std::string& sentence : sentences) json.value(sentence);
  json.end_array();
}

// What feature level 3 would cure. A slow disk alone stays well below this mean, which takes a queue in front of the device.
// One hang of the disk raises the mean too, so a tenth of the commits must be slow.
void add_level_3_remedies(wire::Health& health, const NodeView& node) {
  constexpr std::uint64_t kCommitsMin = 2'000, kSlowCommitUs = 15'000, kVolumeParts = 10, kFullVolumeParts = 100;
  if (node.engine.identity().journal) return;
  health.journal_without_room = node.config.storage.feature_level >= storage::kJournalLevel;
  const EngineMetrics& engine = node.engine.metrics();
  const Histogram& commits = engine.barrier_us;
  std::uint64_t quick = 0;
  for (std::size_t i = 0; Histogram::kBoundsUs[i] <= kSlowCommitUs; ++i) quick += commits.buckets[i];
  health.needs_journal =
      commits.count >= kCommitsMin && commits.sum_us / commits.count >= kSlowCommitUs && quick <= commits.count / 10 * 9;
  health.needs_compaction =
      engine.delayed_retained_bytes > node.disk.total / (node.gates.disk_pressure ? kFullVolumeParts : kVolumeParts);
}

wire::Health health_of(const NodeView& node, WallTime now) {
  const queue::Engine& engine = node.engine;
  const EngineMetrics& metrics = engine.metrics();
  wire::Health health{.collected_at_ms = static_cast<std::uint64_t>(now.ms()),
                      .process_ready = engine.state() == queue::EngineState::open,
                      .storage_healthy = engine.fault() == nullptr,
                      .disk_pressure = node.gates.disk_pressure,
                      .disk_ready = !node.gates.disk_pressure,
                      .publish_ready = publish_ready(node),
                      .consume_ready = head_consume_ready(node),
                      .draining = !node.gates.accepting(),
                      .frozen = node.gates.frozen,
                      .fences_ready = engine.fences_ready(),
                      .bootstrap_extension_ended = engine.extension_ended(),
                      .discovery_unreachable = node.discovery_unreachable,
                      .topics_crc32c = node.topics_crc32c,
                      .topics_error = std::string(node.topics_error),
                      .topics_doubt = std::string(node.topics_doubt),
                      .declared_over_limit = metrics.declared_over_limit,
                      .declared_lost = metrics.declared_lost,
                      .homes = metrics.homes,
                      .unique_percent = (metrics.unique_bytes * 200 / node.config.limits.node_unique_bytes + 1) / 2,
                      .volume = volume_of(node),
                      .tail = hex16(engine.tail()),
                      .start_id = hex16(engine.start_id()),
                      .vitals = node.vitals};
  if (metrics.evicted_at_ms > 0) health.evicted_at_ms = metrics.evicted_at_ms;
  add_level_3_remedies(health, node);
  return health;
}

void put_head(JsonWriter& json, const NodeView& node, WallTime now) {
  const wire::Health health = health_of(node, now);
  json.key("schema_version").value(1).key("registry_revision").value(node.engine.registry_revision());
  wire::put_between(json, health, {}, "node");
  put_node(json, node);
  wire::put_between(json, health, "node", "runtime");
  put_runtime(json, node);
  put_delivery_budget(json, node.engine.metrics());
  put_limits(json, node.config);
  put_access(json, node.config, node.access);
  put_doubts(json, node);
}

struct Committers {
  std::uint64_t commits, requests, largest, active, retired, rejected;
};
void put_committers(JsonWriter& json, std::string_view name, const Committers& n) {
  json.key(name).begin_object().key("commits").value(n.commits).key("requests").value(n.requests);
  json.key("max_batch_requests").value(n.largest).key("active_workers").value(n.active);
  json.key("retired_workers").value(n.retired).key("rejected_workers").value(n.rejected).end_object();
}

void put_latency(JsonWriter& json, const EngineMetrics& engine) {
  static const Histogram kNever;  // as in metrics.cc
  const struct {
    const char* key;
    const Histogram& values;
  } rows[] = {
      {"fsync", engine.barrier_us},
      {"group_commit_wait", engine.publish_wait_us},
      {"publish_topic_lock_wait", kNever},
      {"publish_topic_lock_hold", kNever},
      {"publish_ack", engine.publish_ack_us},
      {"delivery_topic_lock_wait", kNever},
      {"delivery_topic_lock_hold", kNever},
      {"channel_fsync", engine.channel_barrier_us},
      {"channel_group_commit_wait", engine.channel_wait_us},
      {"channel_ack", engine.channel_ack_us},
      {"payload_read", engine.payload_read_us},
      {"scrub", engine.scrub_us},
      {"gc", engine.gc_us},
  };
  json.key("latency").begin_object();
  for (const auto& row : rows) {
    json.key(row.key).begin_object().key("buckets").begin_array();
    for (const std::uint64_t count : row.values.buckets) json.value(count);
    json.end_array().key("count").value(row.values.count).key("sum_us").value(row.values.sum_us).end_object();
  }
  json.end_object();
}

void put_aggregate(JsonWriter& json, const QueueTotals& sums) {
  json.key("aggregate").begin_object().key("topic_count").value(sums.topics).key("message_count").value(sums.messages);
  json.key("segment_count").value(sums.segments).key("segment_bytes").value(sums.segment_bytes);
  json.key("unsynced_messages").value(sums.unsynced_messages).key("unsynced_bytes").value(sums.unsynced_bytes);
  json.key("sync_lag_ms").value(sums.sync_lag_ms).key("channel_count").value(sums.channels);
  json.key("channel_depth").value(sums.depth).key("channel_in_flight").value(sums.in_flight);
  json.key("channel_deferred").value(sums.deferred).key("channel_ack_gap").value(sums.ack_gap).end_object();
}

class Observe final : public NativeTopics {
 public:
  Observe(const NodeView& node, WallTime now, std::vector<queue::TopicStats> topics)
      : NativeTopics(std::move(topics)), node_(node), now_(now) {}

 private:
  void begin() override {
    const EngineMetrics& engine = node_.engine.metrics();
    const QueueTotals sums = totals_of(view_.topics);
    json_.begin_object();
    put_head(json_, node_, now_);
    json_.key("storage").begin_object().key("segment_count").value(sums.segments);
    json_.key("segment_bytes").value(sums.segment_bytes).end_object();
    json_.key("catalog_collected_at_ms").value(now_.ms()).key("queue").begin_object();
    put_committers(json_, "publish_group_commit",
                   {engine.publish_commits, engine.publish_requests, engine.publish_group_max, engine.publish_workers,
                    engine.publish_workers_retired, engine.publish_workers_rejected});
    put_committers(json_, "channel_group_commit",
                   {engine.channel_commits, engine.channel_requests, engine.channel_group_max, 0, 0, 0});
    put_latency(json_, engine);
    put_delivery_budget(json_, engine);
    put_aggregate(json_, sums);
    json_.key("ttl_discarded_messages").value(engine.ttl_discarded_messages).key("topics").begin_array();
  }
  void end() override { json_.end_array().end_object().end_object(); }

  const NodeView node_;
  const WallTime now_;
};

}  // namespace

std::string observe_head_json(const NodeView& node, WallTime now, const std::optional<wire::BacklogTotals>& backlog) {
  std::string out;
  JsonWriter json(out);
  json.begin_object();
  put_head(json, node, now);
  if (backlog) wire::put_value(json.key("backlog"), *backlog);
  json.end_object();
  return out;
}

std::unique_ptr<http::Rendering> observe_json(const NodeView& node, WallTime now, std::vector<queue::TopicStats> topics) {
  return std::make_unique<Observe>(node, now, std::move(topics));
}

}  // namespace rq::broker
