#include "sim/operator/kodo_publisher.h"

#include <algorithm>

#include "sim/cluster/steady_producer.h"

namespace rq::sim::ops {

KodoPublisher::KodoPublisher(io::Host& host, Site& site, const std::string& name)
    : site_(site),
      draws_(host.random.split("publisher")),
      client_(host, {.client_id = name, .lookupd = "q-discovery:4161", .map_ports = true}) {
  client_.on_failover = [this](std::uint64_t id, const cluster::KodoClient::Attempt& failed) {
    site_.count("Kodo failovers");
    account(publishes_.at(id), failed);
    return command_for(publishes_.at(id));
  };
}

void KodoPublisher::burst(std::int64_t publishes) {
  burst_ = publishes;
  next_at_ = {};
}

std::string KodoPublisher::command_for(Publish& publish) {
  const std::int64_t defer_ms = draws_.chance(128) ? 10 : 0;
  publish.attempt = site_.ledger().sent("topic0", 1, defer_ms * kMillisecond, now_);
  const std::string body = site_.ledger().bodies(publish.attempt).front();
  return defer_ms > 0 ? dpub_command("topic0", defer_ms, body) : pub_command("topic0", body);
}

void KodoPublisher::account(const Publish& publish, const cluster::KodoClient::Attempt& attempt) {
  using Failure = cluster::GoProducer::Failure;
  const cluster::GoProducer::Result& got = attempt.result;
  const bool refused =
      got.failure == Failure::unsent || (got.failure == Failure::error_frame && cluster::proves_not_stored(got.error));
  const ledger::Answer failure = refused ? ledger::Answer::refused : ledger::Answer::ambiguous;
  site_.ledger().answered(publish.attempt, got.failure == Failure::none ? ledger::Answer::ok : failure, now_);
  on_attempt(attempt.node, publish.began);
}

void KodoPublisher::settle(Now now) {
  now_ = now;
  client_.run(now.mono);
  if (!stopped_ && client_.has_nodes() && now.mono >= next_at_) {
    const std::uint64_t id = ++next_id_;
    client_.publish(id, command_for(publishes_[id] = {now.mono}));
    client_.run(now.mono);
    burst_ = std::max<std::int64_t>(burst_ - 1, 0);
    next_at_ = now.mono + static_cast<std::int64_t>(1 + draws_.below(burst_ > 0 ? 40 : 10'000)) * kMillisecond;
  }
  for (const cluster::KodoClient::Result& result : client_.take_results()) {
    const std::string& node = result.attempts.back().node;
    const std::string broker = node.starts_with("q-kodo-publish.") ? "" : node.substr(0, node.find('.'));
    if (!result.error.empty()) site_.on_publish_error({"Kodo", false, result.error, publishes_.at(result.id).began, broker});
    account(publishes_.extract(result.id).mapped(), result.attempts.back());
    site_.count(result.error.empty() ? "Kodo publishes" : "Kodo publish errors");
  }
}

Instant KodoPublisher::next_deadline() const {
  return std::min(client_.next_deadline(), !stopped_ && client_.has_nodes() ? next_at_ : Instant::never());
}

}  // namespace rq::sim::ops
