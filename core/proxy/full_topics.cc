#include "core/proxy/full_topics.h"

#include <algorithm>

namespace rq::proxy {

void FullTopics::note(std::string_view topic, const wire::Producer& broker, Instant now) {
  if (now >= sweep_at_) {
    std::erase_if(topics_, [now](const auto& entry) { return entry.second.back().until <= now; });
    sweep_at_ = now + kAvoidNs;
  }
  auto at = topics_.find(topic);
  if (at == topics_.end() && topics_.size() >= kTopicsMax) return;
  if (at == topics_.end()) at = topics_.emplace(topic, std::vector<Refusal>{}).first;
  std::erase_if(at->second, [&](const Refusal& each) { return each.until <= now || each.broker == broker; });
  last_until_ = now + kAvoidNs;
  at->second.push_back({broker, last_until_});
}

bool FullTopics::is_full(std::string_view topic, const wire::Producer& broker, Instant now) const {
  const auto at = topics_.find(topic);
  return at != topics_.end() &&
         std::ranges::any_of(at->second, [&](const Refusal& each) { return now < each.until && each.broker == broker; });
}

}  // namespace rq::proxy
