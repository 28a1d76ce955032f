#include "core/queue/topic/backlog.h"

#include <algorithm>

#include "core/nsq/names.h"

namespace rq::queue {

std::expected<Backlog, Outcome> Backlog::find(const Shared& shared, const TopicTable& topics, std::string_view topic,
                                              std::string_view channel, Now now) {
  if (const Code code = shared.access.check(topic, channel, now.wall); code != Code::ok)
    return std::unexpected(Outcome{code, {}});
  Topic* found = topics.live(topic);
  if (found == nullptr) return std::unexpected(Outcome{Code::topic_not_found, {}});
  Topic& owner = *found;
  if (channel.empty()) return Backlog(owner, nullptr, owner.manifest->unrouted_from.value_or(owner.log()->next_position()) - 1);
  if (const std::optional<Position> start = owner.provisional.start_of(channel)) return of_provisional(owner, *start, channel);
  ChannelLane* lane = owner.lane(channel);
  if (lane != nullptr && lane->rewinding) return std::unexpected(Outcome{Code::busy, "the Channel is being rewound"});
  if (lane == nullptr || lane->removing) return std::unexpected(Outcome{Code::channel_not_found, {}});
  return of_lane(*lane);
}

std::expected<Backlog, Outcome> Backlog::find_letters(const Shared& shared, const TopicTable& topics, std::string_view topic,
                                                      std::string_view via, Now now) {
  std::expected<Backlog, Outcome> letters = find(shared, topics, topic, via, now);
  if (!letters) return letters;
  const Topic& owner = letters->topic();
  if (!via.empty() || owner.manifest->unrouted_from) return letters;
  std::string names;
  for (const auto& [name, lane] : owner.lanes())
    if (!lane->ephemeral()) names.append(names.empty() ? "" : ", ").append(name);
  return std::unexpected(Outcome{Code::via_required, "the letters of " + owner.name() + " are held by its Channels: " + names});
}

// "a.b" with "c" and "a" with "b.c" share one dead-letter Topic, and a letter does not say where it came from.
Outcome Backlog::letter_ambiguity(const Shared& shared, const TopicTable& topics, std::string_view topic,
                                  std::string_view channel) {
  const std::string& suffix = shared.options.dead_letters.suffix;
  const std::string target = dead_letter_target(topic, channel, suffix);
  for (std::size_t dot = target.find('.'); dot != std::string::npos; dot = target.find('.', dot + 1)) {
    if (dot + suffix.size() + 1 >= target.size()) break;
    const std::string other_channel = target.substr(dot + 1, target.size() - suffix.size() - dot - 1);
    for (const std::string& other_topic : {target.substr(0, dot), target.substr(0, dot).append(nsq::kEphemeralSuffix)}) {
      Topic* found = topics.find(other_topic);
      if (found == nullptr) continue;
      if (found->lane(other_channel) == nullptr && !found->provisional.contains(other_channel)) continue;
      if (other_topic != topic || other_channel != channel)
        return {Code::ambiguous_name, target + " also holds the letters of Topic " + other_topic + ", Channel " + other_channel};
    }
  }
  return {};
}

Outcome Backlog::check_letter_owner(const Shared& shared, const TopicTable& topics, std::string_view topic,
                                    std::string_view channel, Now now) {
  const std::expected<Backlog, Outcome> owner = find(shared, topics, topic, channel, now);
  return owner ? letter_ambiguity(shared, topics, topic, channel) : owner.error();
}

Backlog Backlog::of_provisional(Topic& topic, Position start, std::string_view channel) {
  Backlog backlog(topic, nullptr, topic.retention.view_floor(start));
  backlog.provisional_ = true;
  backlog.withheld_.emplace(topic, channel);
  return backlog;
}

Position Backlog::next(Position from) const {
  Position position = log().next_present(std::max(from, floor_ + 1));
  while (withheld_ && position <= log().deliverable() && withheld_->next_set(position) == position)
    position = log().next_present(withheld_->next_clear(position));
  while (lane_ != nullptr && position <= log().deliverable() && lane_->channel().is_finished(position))
    position = log().next_present(lane_->channel().next_unfinished(position));
  return position;
}

std::uint64_t Backlog::count_through(Position last) const {
  last = std::min(last, log().deliverable());
  if (lane_ != nullptr) return lane_->channel().unfinished_through(log(), last);
  if (last <= floor_) return 0;
  return log().stored_after(floor_) - log().stored_after(last) - (withheld_ ? withheld_->count_between(floor_, last) : 0);
}

}  // namespace rq::queue
