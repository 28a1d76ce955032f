// /stats as nsqd prints it in JSON. Keys stand in its order; keys of our own follow.
#include "core/base/json_writer.h"
#include "core/broker/node/latency_text.h"
#include "core/broker/stats/stats_walk.h"
#include "core/http/url_secrets.h"

namespace rq::broker {
namespace {

void put_leases(JsonWriter& json, const queue::ChannelStats& channel) {
  if (channel.oldest_lease_seconds) json.key("oldest_lease_seconds").value(*channel.oldest_lease_seconds);
  if (channel.last_lease_seconds) json.key("last_lease_seconds").value(*channel.last_lease_seconds);
  if (channel.expiry_rounds > 0) json.key("expiry_rounds").value(channel.expiry_rounds);
  if (channel.first_expiry_seconds > 0) json.key("first_expiry_seconds").value(channel.first_expiry_seconds);
  if (channel.last_expiry_seconds > 0) json.key("last_expiry_seconds").value(channel.last_expiry_seconds);
}

void put_client(JsonWriter& json, const ClientRow& row, const std::string& topic_filter) {
  json.begin_object();
  json.key("client_id").value(row.client_id).key("hostname").value(row.hostname).key("version").value(row.protocol);
  json.key("remote_address").value(row.remote_address).key("state").value(row.state);
  json.key("ready_count").value(row.ready_count).key("in_flight_count").value(row.in_flight_count);
  json.key("message_count").value(row.message_count).key("finish_count").value(row.finish_count);
  json.key("requeue_count").value(row.requeue_count).key("connect_ts").value(row.connect_ts);
  json.key("sample_rate").value(row.sample_rate).key("deflate").value(row.deflate).key("snappy").value(row.snappy);
  json.key("user_agent").value(row.user_agent);
  if (row.authed) json.key("authed").value(true);
  if (!row.auth_identity.empty()) json.key("auth_identity").value(row.auth_identity);
  if (!row.auth_identity_url.empty()) json.key("auth_identity_url").value(http::without_secrets(row.auth_identity_url));
  bool counts = false;
  for (const auto& [topic, count] : row.pub_counts) {
    if (!topic_filter.empty() && topic != topic_filter) continue;
    if (!counts) json.key("pub_counts").begin_array();
    counts = true;
    json.begin_object().key("topic").value(topic).key("count").value(count).end_object();
  }
  if (counts) json.end_array();
  json.key("tls").value(row.tls).key("tls_cipher_suite").value(row.tls_cipher_suite).key("tls_version").value(row.tls_version);
  json.key("tls_negotiated_protocol").value("").key("tls_negotiated_protocol_is_mutual").value(row.tls);
  if (row.progress.finished_at) json.key("last_finish_ts").value(row.progress.finished_at->ns / kSecond);
  if (row.progress.unanswered_seconds > 0) json.key("unanswered_seconds").value(row.progress.unanswered_seconds);
  if (row.rate_per_hour > 0) json.key("rate_per_hour").value(row.rate_per_hour);
  json.end_object();
}

class StatsJson final : public StatsWalk {
 public:
  explicit StatsJson(StatsView view) : StatsWalk(std::move(view)) {}

 private:
  void begin() override {
    json_.begin_object();
    json_.key("version").value(view_.version).key("health").value(view_.health).key("start_time").value(view_.start_time_unix);
    json_.key("topics").begin_array();
  }
  void begin_topic(const queue::TopicStats& topic) override {
    json_.begin_object();
    json_.key("topic_name").value(topic.name);
    json_.key("channels").begin_array();
  }
  void begin_channel(const queue::TopicStats& topic, const queue::ChannelStats& channel) override {
    const std::uint64_t depth = waiting_depth(topic, channel);
    json_.begin_object();
    json_.key("channel_name").value(channel.name).key("depth").value(depth).key("backend_depth").value(depth);
    json_.key("in_flight_count").value(channel.in_flight_count);
    json_.key("deferred_count").value(channel.deferred_count - channel.held_deferred);
    json_.key("message_count").value(routed_count(topic, channel)).key("requeue_count").value(channel.requeue_count);
    json_.key("timeout_count").value(channel.timeout_count).key("client_count").value(std::uint64_t{channel.consumers.size()});
    json_.key("clients").begin_array();
  }
  void consumer(const ClientRow& row) override { put_client(json_, row, view_.query.topic); }
  void end_channel(const queue::ChannelStats& channel) override {
    json_.end_array();
    json_.key("paused").value(channel.paused);
    if (channel.provisional) json_.key("provisional").value(true);
    put_latency(view_.quantiles, channel.latency);
    json_.key("name").value(channel.name).key("memory_depth").value(0);
    json_.key("blocked_by_ack_window").value(channel.blocked_by_ack_window);
    json_.key("timeouts_since_finish").value(channel.timeouts_since_finish);
    if (channel.requeues_since_finish > 0) json_.key("requeues_since_finish").value(channel.requeues_since_finish);
    if (channel.requeuing_seconds > 0) json_.key("requeuing_seconds").value(channel.requeuing_seconds);
    if (channel.http_clients > 0) json_.key("http_clients").value(channel.http_clients);
    if (channel.last_receive_seconds) json_.key("last_receive_seconds").value(*channel.last_receive_seconds);
    if (channel.rate_per_hour > 0) json_.key("rate_per_hour").value(channel.rate_per_hour);
    if (channel.unready_seconds) json_.key("unready_seconds").value(*channel.unready_seconds);
    if (channel.ready_seconds) json_.key("ready_seconds").value(*channel.ready_seconds);
    if (channel.last_finish_seconds) json_.key("last_finish_seconds").value(*channel.last_finish_seconds);
    if (channel.lost_consumers > 0) json_.key("lost_consumers").value(channel.lost_consumers);
    if (channel.first_lost_seconds > 0) json_.key("first_lost_seconds").value(channel.first_lost_seconds);
    if (channel.last_lost_seconds > 0) json_.key("last_lost_seconds").value(channel.last_lost_seconds);
    put_leases(json_, channel);
    const queue::Outcomes& ended = channel.outcomes;
    json_.key("outcomes").begin_object().key("finished").value(ended.finished).key("requeued").value(ended.requeued);
    json_.key("timed_out").value(ended.timed_out).key("dead_letters").value(ended.dead_letters).end_object();
    json_.end_object();
  }
  void end_topic(const queue::TopicStats& topic) override {
    json_.end_array();
    json_.key("depth").value(topic.unrouted_depth).key("backend_depth").value(topic.unrouted_depth);
    json_.key("message_count").value(topic.published_count).key("message_bytes").value(topic.published_bytes);
    json_.key("paused").value(topic.paused);
    put_latency(topic_quantiles(view_, topic), topic.latency);
    json_.key("name").value(topic.name).key("memory_depth").value(0);
    json_.end_object();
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
  void producer(const ClientRow& row) override { put_client(json_, row, view_.query.topic); }
  void end() override { json_.end_array().end_object(); }

  // nsqadmin stops working on a Topic or Channel without this object.
  void put_latency(std::span<const std::uint64_t> quantiles, const queue::LatencyFigures& figures) {
    json_.key("e2e_processing_latency").begin_object().key("count").value(figures.count).key("percentiles");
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
};

}  // namespace

std::unique_ptr<http::Rendering> stats_json(StatsView view) { return std::make_unique<StatsJson>(std::move(view)); }

}  // namespace rq::broker
