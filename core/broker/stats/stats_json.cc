// /stats as nsqd prints it in JSON. core/wire/nsq_stats.cc has the keys.
#include "core/base/json_writer.h"
#include "core/broker/node/latency_text.h"
#include "core/broker/stats/stats_walk.h"
#include "core/http/url_secrets.h"
#include "core/wire/tables.h"

namespace rq::broker {
namespace {

class StatsJson final : public StatsWalk {
 public:
  explicit StatsJson(StatsView view) : StatsWalk(std::move(view)) {}

 private:
  void begin() override {
    wire::open_list(json_, wire::NsqStats{view_.version, std::string(view_.health), view_.start_time_unix}, "topics");
  }
  void begin_topic(const queue::TopicStats& topic) override {
    topic_row_ = {.name = topic.name,
                  .depth = topic.unrouted_depth,
                  .message_count = topic.published_count,
                  .message_bytes = topic.published_bytes,
                  .paused = topic.paused};
    wire::open_list(json_, topic_row_, "channels");
  }
  void begin_channel(const queue::TopicStats& topic, const queue::ChannelStats& channel) override {
    static_cast<wire::ChannelCounts&>(channel_row_) = channel;
    channel_row_.waiting_depth = waiting_depth(topic, channel);
    channel_row_.deferred_count -= channel.held_deferred;
    channel_row_.message_count = routed_count(topic, channel);
    channel_row_.client_count = channel.consumers.size();
    channel_row_.outcomes = channel.outcomes;
    wire::open_list(json_, channel_row_, "clients");
  }
  void consumer(const ClientRow& row) override { put_client(row); }
  void end_channel(const queue::ChannelStats& channel) override {
    close_row(channel_row_, "clients", view_.quantiles, channel.latency);
  }
  void end_topic(const queue::TopicStats& topic) override {
    close_row(topic_row_, "channels", topic_quantiles(view_, topic), topic.latency);
  }
  void end_topics() override {
    json_.end_array();
    if (view_.query.include_mem) {
      json_.key("memory").begin_object();
      for (const std::string_view key : kMemoryKeys) json_.key(key).value(0);
      json_.end_object();
    }
    json_.key("producers").begin_array();
  }
  void producer(const ClientRow& row) override { put_client(row); }
  void end() override { json_.end_array().end_object(); }

  void put_client(const ClientRow& row) {
    const std::string& wanted = view_.query.topic;
    if (row.auth_identity_url.empty() && (wanted.empty() || row.pub_counts.empty()))
      return wire::put_value<wire::StatsClient>(json_, row);
    wire::StatsClient shown = row;
    shown.auth_identity_url = http::without_secrets(row.auth_identity_url);
    if (!wanted.empty()) std::erase_if(shown.pub_counts, [&](const wire::PubCount& each) { return each.topic != wanted; });
    wire::put_value(json_, shown);
  }

  // Writes what follows the row's list.
  void close_row(const auto& row, std::string_view list, std::span<const std::uint64_t> quantiles,
                 const queue::LatencyFigures& latency) {
    wire::put_between(json_.end_array(), row, list, wire::kLatencyKey);
    put_latency(quantiles, latency);
    wire::put_between(json_, row, wire::kLatencyKey, {});
    json_.end_object();
  }

  // nsqadmin stops working on a Topic or Channel without this object.
  void put_latency(std::span<const std::uint64_t> quantiles, const queue::LatencyFigures& figures) {
    json_.key(wire::kLatencyKey).begin_object().key("count").value(figures.count).key("percentiles");
    if (quantiles.empty()) {
      json_.null();
    } else {
      json_.begin_array();
      text_ += latency_json_elements(quantiles, figures);
      json_.end_array();
    }
    json_.end_object();
  }

  JsonWriter json_{text_};
  // The rows that are being written, without their lists.
  wire::StatsTopic topic_row_;
  wire::StatsChannel channel_row_;
};

}  // namespace

std::unique_ptr<http::Rendering> stats_json(StatsView view) { return std::make_unique<StatsJson>(std::move(view)); }

}  // namespace rq::broker
