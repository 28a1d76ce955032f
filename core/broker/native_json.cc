#include "core/broker/native_json.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

#include "core/base/hex.h"
#include "core/broker/http_publish.h"
#include "core/broker/queue_totals.h"
#include "core/broker/stats_walk.h"

namespace rq::broker {
namespace {

void put_binary(JsonWriter& json) {
  json.begin_object().key("binary_version").value(RQ_VERSION).key("data_format").value(storage::kDataFormat);
  json.key("minimum_reader_feature_level").value(storage::kFeatureLevelMin);
  json.key("maximum_reader_feature_level").value(storage::kFeatureLevelMax);
  json.key("maximum_writer_feature_level").value(kWriterLevelMax).key("maximum_message_bytes").value(kMessageBytesCeiling);
  json.key("maximum_batch_bytes").value(kBatchBytesCeiling).key("websocket_ttl_live_v1").value(true);
  json.key("kodo_gateway_v1").value(true);
  json.end_object();
}

void put_binary_and_storage(JsonWriter& json, const storage::BrokerImage& identity) {
  json.key("binary");
  put_binary(json);
  json.key("storage").begin_object().key("data_format").value(storage::kDataFormat);
  json.key("active_writer_feature_level").value(identity.active_writer_level);
  json.key("minimum_reader_feature_level").value(identity.minimum_reader_level);
  json.key("generation").value(identity.generation).end_object();
}

void put_head(JsonWriter& json, const NodeView& node, std::uint64_t revision, bool consume_ready) {
  json.key("format").value(storage::kDataFormat).key("revision").value(revision);
  json.key("start_id").value(hex16(node.engine.start_id()));
  json.key("node_id").value(node.config.node.id).key("ready").value(consume_ready);
  json.key("publish_ready").value(publish_ready(node)).key("consume_ready").value(consume_ready);
}

class Registry final : public StatsWalk {
 public:
  Registry(const NodeView& node, std::uint64_t revision, std::vector<queue::TopicStats> topics)
      : StatsWalk(topics_only(std::move(topics))), node_(node), revision_(revision), tail_(node.engine.tail()) {}

 private:
  void begin() override {
    const Config& config = node_.config;
    const QueueTotals sums = totals_of(view_.topics);
    json_.begin_object();
    put_head(json_, node_, revision_, head_consume_ready(node_) && (node_.gates.accepting() || sums.any()));
    json_.key("broadcast_address").value(config.node.broadcast_address).key("tcp_port").value(config.network.advertised_tcp_port);
    json_.key("http_port").value(config.network.advertised_http_port).key("stored_messages").value(sums.messages);
    json_.key("depth").value(sums.depth).key("in_flight").value(sums.in_flight).key("tail").value(hex16(tail_));
    json_.key("channel_pauses").value(true).key("topics").begin_array();
  }
  void begin_topic(const queue::TopicStats& topic) override {
    json_.begin_object().key("name").value(topic.name).key("paused").value(topic.paused && !topic.pause_pending);
    json_.key("channels").begin_array();
  }
  void begin_channel(const queue::TopicStats&, const queue::ChannelStats& channel) override { json_.value(channel.name); }
  void end_topic(const queue::TopicStats& topic) override {
    json_.end_array().key("stored_messages").value(topic.message_count);
    topic.policy.put(json_, DeliveryPolicy::NoTtl::omitted);
    if (topic.policy_pending) json_.key("policy_pending").value(true);
    if (topic.pause_pending) json_.key("pause_pending").value(true);
    put_channels("paused_channels", topic, [](const queue::ChannelStats& one) { return one.paused && !one.pause_pending; });
    put_channels("pause_pending_channels", topic, [](const queue::ChannelStats& one) { return one.pause_pending; });
    json_.end_object();
  }
  void put_channels(std::string_view key, const queue::TopicStats& topic, bool (*wanted)(const queue::ChannelStats&)) {
    if (std::ranges::none_of(topic.channels, wanted)) return;
    json_.key(key).begin_array();
    for (const queue::ChannelStats& channel : topic.channels)
      if (wanted(channel)) json_.value(channel.name);
    json_.end_array();
  }
  void end() override {
    json_.end_array().key("compatibility");
    put_capabilities(json_, node_.engine.identity());
    json_.end_object();
  }

  const NodeView node_;
  const std::uint64_t revision_;
  const storage::MessageId tail_;
  JsonWriter json_{text_};
};

}  // namespace

void put_capabilities(JsonWriter& json, const storage::BrokerImage& identity) {
  json.begin_object();
  put_binary_and_storage(json, identity);
  json.end_object();
}

bool publish_ready(const NodeView& node) {
  return node.gates.accepting() && node.engine.fault() == nullptr && node.engine.fences_ready() && !node.gates.disk_pressure;
}

bool head_consume_ready(const NodeView& node) {
  return node.gates.delivering() && node.engine.fault() == nullptr && node.engine.fences_ready();
}

std::string binary_capabilities_json() {
  std::string out;
  JsonWriter json(out);
  put_binary(json);
  return out;
}

std::string capabilities_json(const NodeView& node, bool previous_token_in_use) {
  std::string out;
  JsonWriter json(out);
  json.begin_object();
  put_binary_and_storage(json, node.engine.identity());
  json.key("process").begin_object().key("previous_registry_token_in_use").value(previous_token_in_use);
  if (node.config.file_crc32c) json.key("config_crc32c").value(std::uint64_t{*node.config.file_crc32c});
  json.end_object().end_object();
  return out;
}

std::string registry_head_json(const NodeView& node) {
  std::string out;
  JsonWriter json(out);
  json.begin_object();
  put_head(json, node, node.engine.registry_revision(), head_consume_ready(node));
  json.end_object();
  return out;
}

std::unique_ptr<http::Rendering> registry_json(const NodeView& node, std::uint64_t revision,
                                               std::vector<queue::TopicStats> topics) {
  return std::make_unique<Registry>(node, revision, std::move(topics));
}

std::string managed_json(const queue::ManagedDone& done) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("revision").value(done.revision).key("changed").value(done.changed).end_object();
  return out;
}

http::Response native_outcome(const queue::Outcome& outcome) {
  using queue::Code;
  switch (outcome.code) {
    case Code::bad_topic_name:
      return http::error_response(400, "E_BAD_TOPIC", outcome.detail);
    case Code::bad_channel_name:
      return http::error_response(400, "E_BAD_CHANNEL", outcome.detail);
    case Code::topic_not_found:
      return http::error_response(404, "E_BAD_TOPIC", outcome.detail);
    case Code::channel_not_found:
      return http::error_response(404, "E_BAD_CHANNEL", outcome.detail);
    case Code::batch_too_large:
      return http::error_response(400, "E_BAD_BODY", outcome.detail);
    default:
      return outcome_response(outcome);
  }
}

}  // namespace rq::broker
