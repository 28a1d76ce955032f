#include "core/proxy/pull/watch_budget.h"

#include <algorithm>

#include "core/base/check.h"

namespace rq::proxy {

void WatchBudget::set_brokers(std::span<const std::string> addresses) {
  listed_ = std::max<std::uint64_t>(1, addresses.size());
  std::erase_if(brokers_, [&](const auto& entry) {
    const Broker& broker = entry.second;
    const bool unused = broker.watches == 0 && broker.urgent.empty() && broker.turns.empty();
    return unused && !std::ranges::binary_search(addresses, entry.first);
  });
}

// --- watches

bool WatchBudget::take_watch(const std::string& address, Instant now) {
  Broker& broker = brokers_[address];
  std::uint64_t most = std::max<std::uint64_t>(1, watches_max_ / listed_);
  if (broker.accepted) most = std::min(most, *broker.accepted + static_cast<std::uint64_t>((now - broker.refused_at) / kSecond));
  if (watches_ >= watches_max_ || broker.watches >= most) return false;
  ++broker.watches;
  ++watches_;
  return true;
}

void WatchBudget::end_watch(const std::string& address) {
  Broker& broker = brokers_.at(address);
  RQ_CHECK(broker.watches > 0);
  --broker.watches;
  --watches_;
}

// Watches that are about to be refused still count here. Each of their refusals lowers the number again.
void WatchBudget::on_watch_refused(const std::string& address, Instant now) {
  Broker& broker = brokers_.at(address);
  broker.accepted = broker.watches;
  broker.refused_at = now;
}

// --- polls

void WatchBudget::add_poll(const std::string& address, const Poll& poll) {
  Broker& broker = brokers_[address];
  const bool added = (poll.urgent ? broker.urgent : broker.turns).waiting.emplace(poll.due, poll.line).second;
  RQ_CHECK(added);
  ++waiting_polls_;
  turns_ += poll.urgent ? 0 : 1;
}

void WatchBudget::end_poll(const std::string& address, const Poll& poll) {
  Broker& broker = brokers_.at(address);
  Polls& polls = poll.urgent ? broker.urgent : broker.turns;
  std::uint64_t& count = polls.waiting.erase({poll.due, poll.line}) > 0 ? waiting_polls_ : polls.in_flight;
  RQ_CHECK(count > 0);
  --count;
  turns_ -= poll.urgent ? 0 : 1;
}

// Each Broker has a share, so that those that hang cannot hold up the polls of the others.
bool WatchBudget::has_urgent_poll(const Broker& broker) const {
  const std::uint64_t most = std::clamp(kPollsInFlightMax / listed_, kTurnsInFlightMax, kUrgentInFlightMax);
  return !broker.urgent.waiting.empty() && broker.urgent.in_flight < most;
}

Instant WatchBudget::turn_at(const Broker& broker) {
  if (broker.turns.waiting.empty() || broker.turns.in_flight >= kTurnsInFlightMax) return Instant::never();
  const Instant due = broker.turns.waiting.begin()->first;
  return std::clamp(broker.next_turn_at, due, due + (kRoundNsMax - kRoundNsMin));
}

std::optional<std::pair<std::string, std::uint64_t>> WatchBudget::next_poll(Instant now) {
  if (waiting_polls_ == 0) return std::nullopt;
  for (auto& [address, broker] : brokers_) {
    const bool urgent = has_urgent_poll(broker);
    if (!urgent && turn_at(broker) > now) continue;
    // A timer that fires a little late must not stretch the round, so the gap counts from when the turn should have begun.
    if (!urgent) broker.next_turn_at = std::clamp(broker.next_turn_at, now + -kTurnGapNs, now) + kTurnGapNs;
    Polls& polls = urgent ? broker.urgent : broker.turns;
    ++polls.in_flight;
    --waiting_polls_;
    return std::pair(address, polls.waiting.extract(polls.waiting.begin()).value().second);
  }
  return std::nullopt;
}

Instant WatchBudget::next_deadline() const {
  Instant earliest = Instant::never();
  if (waiting_polls_ == 0) return earliest;
  for (const auto& [address, broker] : brokers_)
    earliest = std::min(earliest, has_urgent_poll(broker) ? Instant{} : turn_at(broker));
  return earliest;
}

}  // namespace rq::proxy
