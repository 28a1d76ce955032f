#include "core/proxy/backoff.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/host_port.h"

namespace rq::proxy {

void Backoff::fail(const wire::Producer& broker, std::string_view cause, Instant now) {
  std::erase_if(pauses_, [&](const Pause& pause) { return now - pause.until > kForgetNs; });
  auto at = std::find_if(pauses_.begin(), pauses_.end(), [&](const Pause& pause) { return pause.broker == broker; });
  if (at == pauses_.end()) at = pauses_.insert(at, Pause{broker, 0, now});
  if (now < at->until) return;
  at->length_ns = std::clamp(2 * at->length_ns, kFirstNs, kLongestNs);
  at->until = now + at->length_ns;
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

std::vector<wire::Producer> Backoff::candidates(std::span<const wire::Producer> brokers, std::span<const wire::Producer> tried,
                                                Instant now) const {
  std::vector<wire::Producer> healthy, others;
  for (const wire::Producer& broker : brokers) {
    if (std::find(tried.begin(), tried.end(), broker) != tried.end()) continue;
    (avoided(broker, now) ? others : healthy).push_back(broker);
  }
  return healthy.empty() ? others : healthy;
}

}  // namespace rq::proxy
