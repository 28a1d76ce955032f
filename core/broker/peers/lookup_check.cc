#include "core/broker/peers/lookup_check.h"

#include <algorithm>

namespace rq::broker {

void LookupCheck::settle(Now now, queue::Engine& engine, std::span<const std::unique_ptr<LookupPeer>> peers) {
  for (const auto& query : queries_) {
    if (peers.empty()) query->end();
    query->settle(now);
  }
  if (!std::ranges::all_of(queries_, &LookupQuery::over)) return;
  if (!queries_.empty()) take_answers(engine);
  const auto can_answer = [](const auto& peer) { return peer->registered() && !peer->http_address().empty(); };
  connected_ = std::ranges::any_of(peers, can_answer);
  if (!connected_ || (topic_.empty() && !begin_pass(now, engine))) return;
  topic_ = engine.next_unconfirmed_topic(topic_);
  if (topic_.empty()) return;
  for (const auto& peer : peers)
    if (can_answer(peer)) queries_.emplace_back(std::make_unique<LookupQuery>(host_, peer->http_address(), topic_))->settle(now);
}

bool LookupCheck::begin_pass(Now now, const queue::Engine& engine) {
  if (now.mono < look_at_) return false;
  look_at_ = now.mono + kLookNs;
  if (revision_ == engine.registry_revision() && now.mono < retry_at_) return false;
  revision_ = engine.registry_revision();
  retry_at_ = now.mono + kRetryNs;
  return true;
}

void LookupCheck::take_answers(queue::Engine& engine) {
  const auto exists = [&](const std::string& channel) { return engine.has_channel(topic_, channel); };
  const auto confirms = [&](const auto& query) { return query->answered() && std::ranges::all_of(query->channels(), exists); };
  if (std::ranges::all_of(queries_, confirms)) engine.confirm_channels(topic_);
  std::string_view missing;
  for (const auto& query : queries_)
    if (const auto found = std::ranges::find_if_not(query->channels(), exists); found != query->channels().end())
      missing = *found;
  engine.note_missing_channel(topic_, missing);
  // After a failure the pass ends, or a server that cannot answer would cause a warning for each Topic.
  if (!std::ranges::all_of(queries_, &LookupQuery::answered)) topic_.clear();
  queries_.clear();
}

void LookupCheck::expire(Now now) {
  for (const auto& query : queries_) query->expire(now);
}

Instant LookupCheck::next_deadline() const {
  Instant earliest = connected_ && queries_.empty() ? look_at_ : Instant::never();
  for (const auto& query : queries_) earliest = std::min(earliest, query->next_deadline());
  return earliest;
}

}  // namespace rq::broker
