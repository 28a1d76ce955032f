#include "core/broker/http/native_json.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

#include "core/base/hex.h"
#include "core/broker/http/http_publish.h"
#include "core/broker/stats/queue_totals.h"
#include "core/broker/stats/stats_walk.h"
#include "core/storage/format/level_limit.h"
#include "core/wire/tables.h"

namespace rq::broker {
namespace {

wire::Capabilities binary_capabilities() {
  return {.version = RQ_VERSION,
          .format = storage::kDataFormat,
          .least_reader = storage::kFeatureLevelMin,
          .most_reader = storage::feature_level_max(),
          .most_writer = storage::feature_level_max(),
          .message_bytes = kMessageBytesCeiling,
          .batch_bytes = kBatchBytesCeiling,
          .live_feed = true,
          .kodo_gateway = true,
          .users_file = true,
          .time_zones = true};
}

wire::BrokerCapabilities capabilities_of(const storage::BrokerImage& identity) {
  return {binary_capabilities(),
          {storage::kDataFormat, identity.active_writer_level, identity.minimum_reader_level, identity.generation}};
}

// A new directory has the revision 1, and every start raises it.
bool has_new_data(const queue::Engine& engine) {
  return engine.identity().registry_revision == 2 && engine.recovered_topics() == 0;
}

wire::RegistryHead head_of(const NodeView& node, std::uint64_t revision, bool consume_ready, bool drained) {
  return {.format = storage::kDataFormat,
          .revision = revision,
          .node_id = node.config.node.id,
          .ready = consume_ready,
          .publish_ready = publish_ready(node),
          .consume_ready = consume_ready,
          .start_id = hex16(node.engine.start_id()),
          .stalled = node.vitals.stalled_seconds.has_value(),
          .new_data = has_new_data(node.engine),
          .drained = drained,
          .shares = node.engine.takes_part_in_moves()};
}

class Registry final : public StatsWalk {
 public:
  Registry(const NodeView& node, std::uint64_t revision, std::vector<queue::TopicStats> topics)
      : StatsWalk(topics_only(std::move(topics))), node_(node), revision_(revision), tail_(node.engine.tail()) {}

 private:
  void begin() override {
    const Config& config = node_.config;
    const QueueTotals sums = totals_of(view_.topics);
    const bool drained = !node_.gates.accepting() && !sums.any();
    registry_ = {.head = head_of(node_, revision_, head_consume_ready(node_) && !drained, drained),
                 .broadcast_address = config.node.broadcast_address,
                 .tcp_port = static_cast<std::uint16_t>(config.network.advertised_tcp_port),
                 .http_port = static_cast<std::uint16_t>(config.network.advertised_http_port),
                 .stored_messages = sums.messages - (node_.gates.accepting() ? 0 : sums.replay_only),
                 .depth = sums.depth,
                 .in_flight = sums.in_flight,
                 .tail = hex16(tail_),
                 .topics = {},
                 .compatibility = capabilities_of(node_.engine.identity())};
    wire::open_list(json_, registry_, "topics");
  }
  void begin_topic(const queue::TopicStats& topic) override {
    topic_ = {
        topic.name,         topic.paused && !topic.pause_pending, {}, topic.message_count, topic.policy, topic.policy_pending,
        topic.pause_pending};
    if (topic.share.home != 0) topic_.shares = {topic.share};
    wire::open_list(json_, topic_, "channels");
  }
  void begin_channel(const queue::TopicStats&, const queue::ChannelStats& channel) override {
    json_.value(channel.name);
    if (channel.pause_pending) topic_.pause_pending_channels.push_back(channel.name);
    if (channel.paused && !channel.pause_pending) topic_.paused_channels.push_back(channel.name);
  }
  void end_topic(const queue::TopicStats&) override { wire::close_list(json_, topic_, "channels"); }
  void end() override { wire::close_list(json_, registry_, "topics"); }

  const NodeView node_;
  const std::uint64_t revision_;
  const storage::MessageId tail_;
  wire::Registry registry_;    // without its Topics
  wire::RegistryTopic topic_;  // the one that is being written, without its Channels
  JsonWriter json_{text_};
};

}  // namespace

void put_capabilities(JsonWriter& json, const storage::BrokerImage& identity) {
  wire::put_value(json, capabilities_of(identity));
}

bool publish_ready(const NodeView& node) {
  return node.gates.accepting() && node.engine.fault() == nullptr && node.engine.fences_ready() && !node.gates.disk_pressure;
}

bool head_consume_ready(const NodeView& node) {
  return node.gates.delivering() && node.engine.fault() == nullptr && node.engine.fences_ready();
}

std::string binary_capabilities_json() { return wire::json_of(binary_capabilities()); }

std::string capabilities_json(const NodeView& node, bool previous_token_in_use) {
  wire::BrokerCapabilities capabilities = capabilities_of(node.engine.identity());
  capabilities.process = {previous_token_in_use, node.config.file_crc32c};
  capabilities.process->topics_crc32c = node.topics_crc32c;
  capabilities.process->topics_error = node.topics_error;
  capabilities.process->users_crc32c = node.access.users_crc32c;
  capabilities.process->admits_nobody = node.access.refused_in_a_row > 0 && !node.access.clients_at_fault;
  capabilities.process->certificate_lacks = node.access.certificate_lacks;
  return wire::json_of(capabilities);
}

std::string registry_head_json(const NodeView& node, std::uint64_t revision, bool drained) {
  return wire::json_of(head_of(node, revision, head_consume_ready(node), drained));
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
