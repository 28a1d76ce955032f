#include "core/queue/node/pauses_elsewhere.h"

#include <algorithm>
#include <iterator>

namespace rq::queue {
namespace {

enum class ListedPause : std::uint8_t { paused, delivers, unknown };

ListedPause listed_pause(const OwnersAnswer& answer, const std::string& topic, const std::string& channel) {
  const auto listed = std::ranges::lower_bound(answer.topics, topic, {}, &ListedTopic::name);
  if (listed == answer.topics.end() || listed->name != topic) return ListedPause::unknown;
  if (channel.empty()) {
    if (listed->settings.paused.value_or(false)) return ListedPause::paused;
    return listed->pause_pending ? ListedPause::unknown : ListedPause::delivers;
  }
  const auto is_in = [&](const std::vector<std::string>& names) { return std::ranges::binary_search(names, channel); };
  if (is_in(listed->paused_channels)) return ListedPause::paused;
  return is_in(listed->channels) && !is_in(listed->pause_pending_channels) ? ListedPause::delivers : ListedPause::unknown;
}

}  // namespace

bool PausesElsewhere::has(std::string_view topic, std::string_view channel) const {
  const auto found = paused_.find(topic);
  return found != paused_.end() && found->second.contains(channel);
}

PausesElsewhere::Change PausesElsewhere::take(const OwnersAnswer& answer) {
  std::size_t ended = 0;
  if (!newest_ || answer.dated >= *newest_) {
    newest_ = answer.dated;
    const bool lack_ends = answer.complete || names_ > kNamesMax;
    for (auto at = paused_.begin(); at != paused_.end();) {
      ended += std::erase_if(at->second, [&](const std::string& channel) {
        const ListedPause said = listed_pause(answer, at->first, channel);
        return said == ListedPause::delivers || (said == ListedPause::unknown && lack_ends);
      });
      at = at->second.empty() ? paused_.erase(at) : std::next(at);
    }
    names_ -= ended;
  }
  const std::size_t before = names_;
  for (const ListedTopic& topic : answer.topics) {
    const bool paused = topic.settings.paused.value_or(false);
    if (!paused && topic.paused_channels.empty()) continue;
    Names& names = paused_[topic.name];
    names_ -= names.size();
    if (paused) names.emplace();
    names.insert(topic.paused_channels.begin(), topic.paused_channels.end());
    names_ += names.size();
  }
  return {.began = names_ > before, .ended = ended > 0};
}

}  // namespace rq::queue
