#include "sim/cluster/kodo_client.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

#include "core/base/host_port.h"

namespace rq::sim::cluster {

bool is_connection_error(std::string_view error) {
  constexpr std::string_view kPhrases[] = {"not connected", "connection reset by peer", "broken pipe", "EOF",
                                           "use of closed network connection"};
  return std::ranges::any_of(kPhrases, [&](std::string_view phrase) { return error.find(phrase) != std::string_view::npos; });
}

// --- HTTP

KodoRequest::KodoRequest(io::Host& host, const std::string& address, std::string_view method, std::string_view target,
                         Instant now)
    : link_(host), deadline_(now + 5 * kSecond) {
  link_.open(address, deadline_);
  link_.send(http_request(method, target, "", {{"Accept", "application/vnd.nsq; version=1.0"}}));
}

std::optional<HttpReply> KodoRequest::run(Instant now) {
  const std::optional<HttpReply> reply = parse_reply(link_.inbox, link_.ended());
  if (reply || now >= deadline_) link_.close();
  link_.submit();
  if (!link_.ended() || !link_.idle()) return std::nullopt;
  return reply.value_or(HttpReply{});
}

std::optional<std::vector<KodoNode>> read_kodo_nodes(const HttpReply& reply) {
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(reply.body, error);
  if (reply.status != 200 || error) return std::nullopt;
  std::vector<KodoNode> nodes;
  for (const boost::json::value& node : document.at("producers").as_array()) {
    nodes.push_back(
        {std::string(node.at("broadcast_address").as_string()), node.at("tcp_port").as_int64(), node.at("http_port").as_int64()});
  }
  return nodes;
}

// --- publishing

void KodoClient::publish(std::uint64_t id, std::string command) {
  RQ_CHECK(has_nodes());
  attempt(id, pending_[id] = {std::move(command), nodes_, {}});
}

void KodoClient::attempt(std::uint64_t id, const Pending& pending) {
  const std::string& node = pending.nodes[pending.attempts.size()];
  const std::string address = settings_.map_ports ? join_host_port(host_of(node), 4150) : node;
  producers_.try_emplace(node, host_, address, GoProducer::Settings{.client_id = settings_.client_id})
      .first->second.publish(id, pending.command);
}

void KodoClient::on_result(const std::string& node, GoProducer::Result result) {
  const std::uint64_t id = result.id;
  Pending& pending = pending_.at(id);
  std::string error = result.error;
  pending.attempts.push_back({node, std::move(result)});
  if (is_connection_error(error) && pending.attempts.size() < pending.nodes.size()) {
    if (on_failover) pending.command = on_failover(id, pending.attempts.back());
    return attempt(id, pending);
  }
  results_.push_back({id, std::move(error), std::move(pending.attempts)});
  pending_.erase(id);
}

void KodoClient::run(Instant now) {
  refresh(now);
  // A failover gives work to a producer that may have run already.
  for (bool again = true; std::exchange(again, false);) {
    for (auto& [node, producer] : producers_) {
      if (producer.idle() && std::ranges::find(nodes_, node) == nodes_.end()) producer.close();
      producer.run(now);
      for (GoProducer::Result& result : producer.take_results()) {
        on_result(node, std::move(result));
        again = true;
      }
    }
  }
}

// Kodo does not start without a node list, so the first request is repeated until it succeeds.
void KodoClient::refresh(Instant now) {
  if (request_ == nullptr && now >= refresh_at_)
    request_ = std::make_unique<KodoRequest>(host_, settings_.lookupd, "GET", "/nodes", now);
  const std::optional<HttpReply> reply = request_ != nullptr ? request_->run(now) : std::nullopt;
  if (!reply) return;
  request_.reset();
  if (const auto nodes = read_kodo_nodes(*reply); !std::exchange(loses_refresh_, false) && nodes && !nodes->empty()) {
    nodes_.clear();
    for (const KodoNode& node : *nodes) nodes_.push_back(join_host_port(node.host, static_cast<std::uint16_t>(node.tcp_port)));
  } else {
    ++failed_refreshes_;
  }
  refresh_at_ = now + (has_nodes() ? settings_.refresh_ns : kSecond);
}

Instant KodoClient::next_deadline() const {
  Instant next = request_ != nullptr ? request_->next_deadline() : refresh_at_;
  for (const auto& [node, producer] : producers_) next = std::min(next, producer.next_deadline());
  return next;
}

}  // namespace rq::sim::cluster
