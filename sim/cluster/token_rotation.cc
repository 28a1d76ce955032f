#include "sim/cluster/token_rotation.h"

#include <algorithm>

namespace rq::sim::cluster {

bool TokenRotation::anyone_restarted_since(Instant since) const {
  const auto restarted = [&](const auto& one) { return !one.process->running() || one.since > since; };
  // A Broker whose disk hangs at the start has yet to read its first token.
  const auto starts = [&](const Members::Broker& one) { return restarted(one) || !one.process->serving(); };
  return std::ranges::any_of(members_.brokers(), starts) || std::ranges::any_of(members_.discoveries(), restarted);
}

void TokenRotation::begin(Random& draws) {
  constexpr std::int64_t kReadNs = 5 * kSecond;  // by then every program has read its file
  const Instant now = stage_.world.now();
  if (!pending_.empty() || now - ended_ < kReadNs || anyone_restarted_since({now.ns - kReadNs})) return;
  const auto due = [&] { return now + static_cast<std::int64_t>(draws.below(kSkewMs)) * kMillisecond; };
  for (Members::Broker& broker : members_.brokers()) pending_.push_back({&broker.disk, Members::token_file(broker.name), due()});
  for (Members::Program& discovery : members_.discoveries())
    pending_.push_back({&discovery.process->process().disk(), Members::token_file(discovery.name), due()});
  ++generation_;
  began_ = now;
  deliver();
}

// A program that restarts knows only the token in its file, so nothing is promised until all files have changed.
void TokenRotation::deliver() {
  ended_ = stage_.world.now();
  const bool hurry = anyone_restarted_since(began_);
  std::erase_if(pending_, [&](const File& file) {
    if (!hurry && file.due > ended_) return false;
    file.disk->put(file.path, "token-" + std::to_string(generation_));
    return true;
  });
  if (!pending_.empty()) stage_.world.at(100 * kMillisecond, [this] { deliver(); });
}

}  // namespace rq::sim::cluster
