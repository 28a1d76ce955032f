#include "core/console/observation.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

#include "core/base/json_reader.h"
#include "core/console/pick.h"
#include "core/console/tree.h"
#include "core/wire/tables.h"

namespace rq::console {
namespace {

using kube::Json;
using Kind = Member::Kind;
using Need = JsonObject::Need;

constexpr Member kHead[] = {
    {"", "schema_version", Kind::number, true},
    {"", "collected_at_ms", Kind::number, true},
    {"", "registry_revision"},
    {"node", "id", Kind::number, true},
    {"node", "address", Kind::text, true},
    {"node", "version", Kind::text, true},
    {"node", "data_format", Kind::number, true},
    {"node", "compatibility", Kind::object},
    {"readiness", "process_ready", Kind::flag, true},
    {"readiness", "storage_healthy", Kind::flag, true},
    {"readiness", "disk_ready", Kind::flag, true},
    {"readiness", "publish_ready", Kind::flag, true},
    {"readiness", "consume_ready", Kind::flag, true},
    {"readiness", "draining", Kind::flag, true},
    {"readiness", "management_fences_ready", Kind::flag},
    {"readiness", "delivery_frozen", Kind::flag},
    {"disk", "total_bytes", Kind::number, true},
    {"disk", "available_bytes", Kind::number, true},
    {"disk", "used_percent", Kind::number, true},
    {"disk", "pressure", Kind::flag, true},
    {"disk", "high_watermark_percent", Kind::number, true},
    {"disk", "low_watermark_percent", Kind::number, true},
    {"disk", "min_free_bytes", Kind::number, true},
    {"disk", "protective_eviction_enabled", Kind::flag, true},
    {"runtime", "tcp_connections", Kind::number, true},
    {"runtime", "publish_inflight_bytes", Kind::number, true},
    {"runtime", "disk_pressure", Kind::number, true},
    {"runtime", "publish_messages", Kind::number, true},
    {"runtime", "publish_bytes", Kind::number, true},
    {"runtime", "publish_throttled_requests", Kind::number, true},
    {"runtime", "publish_throttled_bytes", Kind::number, true},
    {"runtime", "delivered_messages", Kind::number, true},
    {"runtime", "fetch_requests", Kind::number, true},
    {"runtime", "fetch_empty", Kind::number, true},
    {"runtime", "fetch_batches", Kind::number, true},
    {"runtime", "fetch_messages", Kind::number, true},
    {"runtime", "fetch_bytes", Kind::number, true},
    {"runtime", "finished_messages", Kind::number, true},
    {"runtime", "requeued_messages", Kind::number, true},
    {"runtime", "timed_out_messages"},
    {"runtime", "dead_letter_messages", Kind::number, true},
    {"runtime", "retention_expired_messages", Kind::number, true},
    {"runtime", "protocol_errors", Kind::number, true},
    {"runtime", "auth_failures", Kind::number, true},
    {"runtime", "storage_errors", Kind::number, true},
    {"runtime", "disk_total_bytes", Kind::number, true},
    {"runtime", "disk_available_bytes", Kind::number, true},
    {"runtime", "disk_used_percent", Kind::number, true},
    {"runtime", "protective_evictions", Kind::number, true},
    {"runtime", "protective_evicted_messages", Kind::number, true},
    {"delivery_budget", "in_flight_bytes"},
    {"delivery_budget", "in_flight_messages"},
    {"delivery_budget", "waiters"},
    {"delivery_budget", "waits_total"},
    {"limits", "max_message_bytes", Kind::number, true},
    {"limits", "message_index_cache_bytes"},
    {"limits", "max_connections", Kind::number, true},
};

constexpr Member kStorage[] = {{"", "segment_count", Kind::number, true}, {"", "segment_bytes", Kind::number, true}};

constexpr Member kQueue[] = {
    {"publish_group_commit", "commits", Kind::number, true},
    {"publish_group_commit", "requests", Kind::number, true},
    {"publish_group_commit", "max_batch_requests"},
    {"publish_group_commit", "active_workers"},
    {"publish_group_commit", "retired_workers"},
    {"publish_group_commit", "rejected_workers"},
    {"channel_group_commit", "commits"},
    {"channel_group_commit", "requests"},
    {"channel_group_commit", "max_batch_requests"},
    {"channel_group_commit", "active_workers"},
    {"channel_group_commit", "retired_workers"},
    {"channel_group_commit", "rejected_workers"},
    {"latency", "fsync", Kind::histogram},
    {"latency", "group_commit_wait", Kind::histogram},
    {"latency", "publish_topic_lock_wait", Kind::histogram},
    {"latency", "publish_topic_lock_hold", Kind::histogram},
    {"latency", "publish_ack", Kind::histogram},
    {"latency", "delivery_topic_lock_wait", Kind::histogram},
    {"latency", "delivery_topic_lock_hold", Kind::histogram},
    {"latency", "channel_fsync", Kind::histogram},
    {"latency", "channel_group_commit_wait", Kind::histogram},
    {"latency", "channel_ack", Kind::histogram},
    {"latency", "payload_read", Kind::histogram},
    {"latency", "scrub", Kind::histogram},
    {"latency", "gc", Kind::histogram},
    {"delivery_budget", "in_flight_bytes"},
    {"delivery_budget", "in_flight_messages"},
    {"delivery_budget", "waiters"},
    {"delivery_budget", "waits_total"},
    {"aggregate", "topic_count"},
    {"aggregate", "message_count"},
    {"aggregate", "segment_count"},
    {"aggregate", "segment_bytes"},
    {"aggregate", "unsynced_messages"},
    {"aggregate", "unsynced_bytes"},
    {"aggregate", "sync_lag_ms"},
    {"aggregate", "channel_count"},
    {"aggregate", "channel_depth"},
    {"aggregate", "channel_in_flight"},
    {"aggregate", "channel_deferred"},
    {"aggregate", "channel_ack_gap"},
    {"", "ttl_discarded_messages"},
};

// Everything but the Topics becomes a tree.
class Queue final : public JsonTarget {
 public:
  Queue(std::vector<TopicCounts>& topics, Json& rest) : topics_(json_target(topics)), rest_(rest) {}
  bool with_topics() const { return with_topics_; }
  const char* on_object_begin() override { return rest_.on_object_begin(); }
  const char* on_key(std::string_view key, JsonTarget*& target) override {
    if (key != "topics") return rest_.on_key(key, target);
    if (std::exchange(with_topics_, true)) return "repeated key topics";
    target = topics_.get();
    return nullptr;
  }

 private:
  std::unique_ptr<JsonTarget> topics_;
  Tree rest_;
  bool with_topics_ = false;
};

}  // namespace

std::expected<Head, std::string> read_head(ConstBuf json) {
  if (json.size() > kHeadBytesMax) return std::unexpected<std::string>("longer than 256 KiB");
  boost::system::error_code error;
  const Json document = boost::json::parse({reinterpret_cast<const char*>(json.data()), json.size()}, error);
  if (error) return std::unexpected<std::string>("not a JSON document");
  auto members = pick(document, kHead);
  if (!members) return std::unexpected(members.error());
  auto health = wire::read_health(json);
  if (!health) return std::unexpected<std::string>("its readiness cannot be read");
  Head head;
  head.health = std::move(*health);
  head.revision = count_at(*members, {"registry_revision"});
  head.version = kube::text_at(*members, {"node", "version"});
  if (const Json* backlog = kube::find(document, {"backlog"}); backlog != nullptr && backlog->is_object())
    head.backlog = {count_at(*backlog, {"stored_messages"}), count_at(*backlog, {"waiting"}), count_at(*backlog, {"in_flight"}),
                    count_at(*backlog, {"deferred"})};
  head.members = std::move(*members);
  return head;
}

std::expected<Catalog, std::string> read_catalog(ConstBuf json) {
  if (json.size() > kCatalogBytesMax) return std::unexpected<std::string>("longer than 32 MiB");
  Catalog catalog;
  Json storage, rest;
  Tree storage_tree(storage);
  Queue queue(catalog.topics, rest);
  JsonObject document;
  document.add("collected_at_ms", catalog.collected_at_ms);
  document.add("registry_revision", catalog.revision, Need::optional);
  document.add("storage", storage_tree);
  document.add("queue", queue);
  if (const JsonDefect defect = read_json(json, document)) return std::unexpected(*defect);
  if (!queue.with_topics()) return std::unexpected<std::string>("missing key queue.topics");
  auto picked = pick(storage, kStorage);
  if (!picked) return std::unexpected("storage: " + picked.error());
  catalog.storage = std::move(*picked);
  picked = pick(rest, kQueue);
  if (!picked) return std::unexpected("queue: " + picked.error());
  catalog.queue = std::move(*picked);
  wire::sort_by_name(catalog.topics);
  return catalog;
}

}  // namespace rq::console
