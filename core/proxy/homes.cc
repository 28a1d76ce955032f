#include "core/proxy/homes.h"

#include "core/base/check.h"

namespace rq::proxy {

std::uint64_t Homes::of(std::string_view topic) const {
  const auto at = topics_.find(topic);
  return at == topics_.end() ? 0 : at->second.home;
}

void Homes::note(std::string_view topic, std::uint64_t home, Instant now) {
  RQ_CHECK(home != 0);
  auto at = topics_.lower_bound(topic);
  if (at == topics_.end() || at->first != topic) {
    // Any Topic can make room, at the price of one hop. Its neighbour is at hand.
    if (topics_.size() == kTopicsMax) topics_.erase(at == topics_.end() ? topics_.begin() : at);
    at = topics_.emplace(topic, Guess{}).first;
  }
  at->second = {.home = home, .ask_at = now + kAskNs};
  RQ_CHECK(topics_.size() <= kTopicsMax);  // I4
}

void Homes::on_stored(std::string_view topic, std::uint64_t node_id) {
  const auto at = topics_.find(topic);
  if (at != topics_.end() && at->second.home != node_id) topics_.erase(at);
}

Homes::Guess& Homes::known(std::string_view topic) {
  const auto at = topics_.find(topic);
  RQ_CHECK(at != topics_.end());
  return at->second;
}

bool Homes::take_recheck(std::string_view topic) { return ++known(topic).publishes % kRecheckEvery == 0; }

bool Homes::take_request(std::string_view topic, Instant now) {
  Guess& guess = known(topic);
  if (now < guess.ask_at) return false;
  guess.ask_at = now + kAskNs;
  return true;
}

}  // namespace rq::proxy
