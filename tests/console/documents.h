// What a Broker says of itself, as a test wants it.
#pragma once

#include <fmt/format.h>

#include <optional>
#include <string>
#include <vector>

namespace rq::console {

struct ToldChannel {
  std::string name = "c";
  std::uint64_t depth = 0, in_flight = 0, deferred = 0, finished = 0;
  bool paused = false;
  std::string more{};  // further members, each with a comma in front
};
struct ToldTopic {
  std::string name = "t";
  std::uint64_t stored = 0, published = 0;
  bool paused = false;
  std::vector<ToldChannel> channels{};
};
struct Told {
  std::uint64_t node_id = 1, revision = 1, at_ms = 1'000'000;
  std::string version = "1.0.0";
  std::uint64_t published = 0, finished = 0, dead_letters = 0;
  std::optional<std::uint64_t> waiting{};  // the head's own total
  bool pressure = false, healthy = true;
  std::vector<ToldTopic> topics{};
};

inline std::string head_members(const Told& told) {
  const std::string disk = fmt::format(
      R"("disk":{{"total_bytes":1000,"available_bytes":250,"used_percent":75,"pressure":{},"high_watermark_percent":90,)"
      R"("low_watermark_percent":80,"min_free_bytes":1,"protective_eviction_enabled":false}})",
      told.pressure);
  const std::string readiness = fmt::format(
      R"("readiness":{{"process_ready":true,"storage_healthy":{},"disk_ready":true,"publish_ready":true,"consume_ready":true,)"
      R"("draining":false,"management_fences_ready":true}})",
      told.healthy);
  std::string runtime = fmt::format(
      R"("publish_messages":{},"finished_messages":{},"publish_bytes":0,"delivered_messages":0,"requeued_messages":0)",
      told.published, told.finished);
  runtime += fmt::format(R"(,"dead_letter_messages":{})", told.dead_letters);
  for (const char* zero :
       {"tcp_connections", "publish_inflight_bytes", "disk_pressure", "publish_throttled_requests", "publish_throttled_bytes",
        "fetch_requests", "fetch_empty", "fetch_batches", "fetch_messages", "fetch_bytes", "retention_expired_messages",
        "protocol_errors", "auth_failures", "storage_errors", "disk_total_bytes", "disk_available_bytes", "disk_used_percent",
        "protective_evictions", "protective_evicted_messages"})
    runtime += fmt::format(R"(,"{}":0)", zero);
  return fmt::format(
      R"("schema_version":1,"registry_revision":{},"collected_at_ms":{},"node":{{"id":{},"address":"b","version":"{}",)"
      R"("data_format":7,"compatibility":{{"binary":{{}},"storage":{{}}}},"body":"a message"}},{},{},"runtime":{{{}}},)"
      R"("limits":{{"max_message_bytes":1,"max_connections":1}})",
      told.revision, told.at_ms, told.node_id, told.version, disk, readiness, runtime);
}

inline std::string head_json(const Told& told) {
  const std::string backlog = told.waiting ? fmt::format(R"(,"backlog":{{"waiting":{}}})", *told.waiting) : "";
  return "{" + head_members(told) + backlog + "}";
}

inline std::string catalog_json(const Told& told) {
  std::string topics;
  for (const ToldTopic& topic : told.topics) {
    std::string channels;
    for (const ToldChannel& channel : topic.channels) {
      channels += fmt::format(
          R"({}{{"name":"{}","depth":{},"in_flight_count":{},"deferred_count":{},"paused":{},"ack_cursor":{},"ack_gap":0{}}})",
          channels.empty() ? "" : ",", channel.name, channel.depth, channel.in_flight, channel.deferred, channel.paused,
          channel.finished, channel.more);
    }
    topics +=
        fmt::format(R"({}{{"name":"{}","paused":{},"message_count":{},"published_count":{},"segment_count":1,"segment_bytes":10,)"
                    R"("unrouted_depth":{},"channels":[{}]}})",
                    topics.empty() ? "" : ",", topic.name, topic.paused, topic.stored, topic.published,
                    channels.empty() ? topic.stored : 0, channels);
  }
  return fmt::format(
      R"({{{},"storage":{{"segment_count":1,"segment_bytes":10}},"queue":{{"publish_group_commit":{{"commits":0,"requests":0}},)"
      R"("topics":[{}]}}}})",
      head_members(told), topics);
}

}  // namespace rq::console
