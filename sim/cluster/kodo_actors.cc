#include "sim/cluster/kodo_actors.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

#include "core/base/host_port.h"

namespace rq::sim::cluster {

// --- the publisher

KodoPublisher::KodoPublisher(Stage& stage, io::Host& host, KodoClient::Settings settings)
    : stage_(stage),
      name_(settings.client_id),
      bursts_(stage, host.random.split("bursts"), name_),
      client_(host, std::move(settings)) {
  stage.availability.add_client_id(name_);
}

void KodoPublisher::settle(Now now) {
  client_.run(now.mono);
  if (client_.has_nodes()) {
    for (Bursts::Publish& publish : bursts_.take_due(now.mono)) {
      // A consumer can receive a message before its result is known, so every attempt that it may take is counted now.
      for (std::size_t i = 0; i < client_.nodes().size(); ++i) {
        for (const std::string& body : publish.bodies) stage_.account.sent(publish.topic, body);
      }
      client_.publish(++next_id_, std::move(publish.command));
      outstanding_[next_id_] = {std::move(publish.bodies), client_.nodes().size()};
    }
    client_.run(now.mono);
  }
  for (const KodoClient::Result& result : client_.take_results()) account(result, now.mono);
}

Instant KodoPublisher::next_deadline() const {
  return std::min(client_.next_deadline(), client_.has_nodes() ? bursts_.next_deadline() : Instant::never());
}

void KodoPublisher::account(const KodoClient::Result& result, Instant now) {
  using Failure = GoProducer::Failure;
  const Outstanding publish = std::move(outstanding_.extract(result.id).mapped());
  const auto may_be_stored = [&](const KodoClient::Attempt& attempt) {
    const GoProducer::Result& got = attempt.result;
    // CK1 holds unless the Gateway itself failed.
    if (got.failure == Failure::closed) return stage_.availability.any_proxy_troubled(got.sent_at + -kSecond, now);
    return got.failure != Failure::unsent && !proves_not_stored(got.error);
  };
  const auto possible = static_cast<std::size_t>(std::ranges::count_if(result.attempts, may_be_stored));
  for (const std::string& body : publish.bodies) {
    if (result.error.empty()) stage_.account.acknowledged(body, now);
    for (std::size_t i = possible; i < publish.attempts_max; ++i) stage_.account.refused(body);
  }
  stage_.availability.on_result({name_, std::nullopt, result.attempts.front().result.sent_at, result.error, possible == 0,
                                 stage_.account.topic_of(publish.bodies.front())},
                                now);
  if (on_result) on_result(result);
}

// --- the monitor

bool add_channel_stats(const HttpReply& reply, std::string_view topic, std::string_view channel, ChannelSums& sums) {
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(reply.body, error);
  if (reply.status != 200 || error) return false;
  for (const boost::json::value& its_topic : document.at("topics").as_array()) {
    if (its_topic.at("topic_name").as_string() != topic) continue;
    for (const boost::json::value& its_channel : its_topic.at("channels").as_array()) {
      if (its_channel.at("channel_name").as_string() != channel) continue;
      for (const char* field : {"depth", "memory_depth", "backend_depth", "message_count", "in_flight_count", "deferred_count",
                                "requeue_count", "timeout_count", "client_count"})
        sums[field] += its_channel.at(field).as_int64();
    }
  }
  return true;
}

void KodoMonitor::settle(Now now) {
  if (request_ == nullptr && now.mono >= poll_at_) {
    poll_at_ = now.mono + kPeriodNs;
    step_ = Step::nodes;
    request_ = std::make_unique<KodoRequest>(host_, lookupd_, "GET", "/nodes", now.mono);
  }
  const std::optional<HttpReply> reply = request_ != nullptr ? request_->run(now.mono) : std::nullopt;
  if (!reply) return;
  request_.reset();
  on_reply(*reply, now.mono);
}

void KodoMonitor::on_reply(const HttpReply& reply, Instant now) {
  switch (step_) {
    case Step::nodes:
      nodes_.clear();
      for (const KodoNode& node : read_kodo_nodes(reply).value_or(std::vector<KodoNode>{}))
        nodes_.push_back(join_host_port(node.host, static_cast<std::uint16_t>(node.http_port)));
      answered_ = 0;
      sums_.clear();
      if (!nodes_.empty()) ask_next_node(now);
      return;
    case Step::stats:
      if (!add_channel_stats(reply, topic_name(0), channel_name(0), sums_)) return;
      if (++answered_ < nodes_.size()) return ask_next_node(now);
      judge();
      step_ = Step::deletion;
      request_ = std::make_unique<KodoRequest>(host_, lookupd_, "POST",
                                               "/channel/delete?topic=" + topic_name(0) + "&channel=" + channel_name(0), now);
      return;
    case Step::deletion:
      if (reply.status == 200 || reply.body.find("CHANNEL_NOT_FOUND") != std::string::npos)
        stage_.fail("CK3: Kodo would go on to delete a Channel on every node");
      return;
  }
}

void KodoMonitor::ask_next_node(Instant now) {
  step_ = Step::stats;
  const std::string target = "/stats?format=json&include_clients=false&topic=" + topic_name(0) + "&channel=" + channel_name(0);
  request_ = std::make_unique<KodoRequest>(host_, nodes_[answered_], "GET", target, now);
}

void KodoMonitor::judge() {
  ++complete_polls_;
  for (const char* counter : {"message_count", "requeue_count", "timeout_count"}) {
    if (nodes_ == previous_nodes_ && sums_[counter] < previous_[counter])
      stage_.fail(fmt::format("CK2: Kodo saw {} fall from {} to {}", counter, previous_[counter], sums_[counter]));
  }
  previous_ = sums_;
  previous_nodes_ = nodes_;
}

}  // namespace rq::sim::cluster
