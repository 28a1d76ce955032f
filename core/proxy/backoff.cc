#include "core/proxy/backoff.h"

#include <fmt/format.h>

#include <algorithm>
#include <climits>

#include "core/base/host_port.h"

namespace rq::proxy {

void Backoff::fail(const wire::Producer& broker, std::string_view cause, Instant now) {
  std::erase_if(pauses_, [&](const Pause& pause) { return now - pause.until > kForgetNs; });
  auto at = std::find_if(pauses_.begin(), pauses_.end(), [&](const Pause& pause) { return pause.broker == broker; });
  if (at == pauses_.end()) at = pauses_.insert(at, Pause{broker, 0, now});
  if (now < at->until) return;
  at->length_ns = std::clamp(2 * at->length_ns, kFirstNs, kLongestNs);
  at->until = now + at->length_ns;
  at->cause = cause;
  ++failures_;
  const std::uint16_t port = std::string_view(protocol_) == "tcp" ? broker.tcp_port : broker.http_port;
  host_.log.log(io::Level::warn, "broker_avoided",
                fmt::format("node_id={} protocol={} address={} for_ms={} cause=\"{}\"", broker.node_id, protocol_,
                            join_host_port(broker.address, port), at->length_ns / kMillisecond, cause));
}

void Backoff::succeed(const wire::Producer& broker) {
  std::erase_if(pauses_, [&](const Pause& pause) { return pause.broker == broker; });
}

bool Backoff::avoided(const wire::Producer& broker, Instant now) const {
  return std::any_of(pauses_.begin(), pauses_.end(),
                     [&](const Pause& pause) { return now < pause.until && pause.broker == broker; });
}

bool Backoff::may_hang(const wire::Producer& broker) const {
  return health_.state_of(broker) > Health::State::slow && health_.avoids(broker);
}

std::optional<wire::AvoidedBroker> Backoff::report(const wire::Producer& broker, Instant now) const {
  const auto pause = std::ranges::find(pauses_, broker, &Pause::broker);
  if (pause == pauses_.end() || now >= pause->until) return std::nullopt;
  wire::AvoidedBroker out;
  out.reason = "refused";
  out.detail = pause->cause;
  out.seconds_left = static_cast<std::uint64_t>((pause->until - now + kSecond - 1) / kSecond);
  return out;
}

// The lowest is the best. A slow Broker comes before one that has just refused, and that before one that may hang.
int Backoff::rank_of(const wire::Producer& broker, Instant now) const {
  const Health::State state = health_.state_of(broker);
  const int sickness = static_cast<int>(state), paused = avoided(broker, now) ? 1 : 0;
  return state <= Health::State::slow ? 2 * paused + sickness : 2 * sickness + paused;
}

std::vector<wire::Producer> Backoff::candidates(std::span<const wire::Producer> brokers, std::span<const wire::Producer> tried,
                                                Instant now) const {
  std::vector<wire::Producer> best;
  best.reserve(brokers.size());
  int best_rank = INT_MAX;
  for (const wire::Producer& broker : brokers) {
    if (std::find(tried.begin(), tried.end(), broker) != tried.end()) continue;
    const int rank = rank_of(broker, now);
    if (rank < best_rank) best.clear();
    best_rank = std::min(best_rank, rank);
    if (rank == best_rank) best.push_back(broker);
  }
  return best;
}

}  // namespace rq::proxy
