#include "core/wire/oldest_wait.h"

#include <algorithm>

namespace rq::wire {

OldestWait::OldestWait(const ChannelCounts& channel) {
  if (channel.waiting() > 0) seconds_ = channel.waiting_seconds;
}

OldestWait::OldestWait(const MergedChannel& channel) {
  for (const ChannelCounts* share : channel.shares) add(OldestWait(*share));
}

OldestWait::OldestWait(const MergedTopic& topic) {
  for (const TopicCounts* share : topic.shares) add(of_unrouted(*share));
  for (const MergedChannel& channel : topic.channels) seconds_ = std::max(seconds_, OldestWait(channel).seconds_);
}

OldestWait OldestWait::of_unrouted(const TopicCounts& topic) {
  OldestWait out;
  out.since_ms_ = topic.oldest_unrouted_ms;
  return out;
}

void OldestWait::add(const OldestWait& other) {
  if (other.seconds_) seconds_ = std::max(*other.seconds_, seconds_.value_or(0));
  if (other.since_ms_) since_ms_ = std::min(*other.since_ms_, since_ms_.value_or(UINT64_MAX));
}

std::optional<std::uint64_t> OldestWait::since_ms(std::int64_t now_ms) const {
  if (!seconds_) return since_ms_;
  const auto now = static_cast<std::uint64_t>(std::max<std::int64_t>(0, now_ms));
  return std::min(now - std::min(now / 1'000, *seconds_) * 1'000, since_ms_.value_or(UINT64_MAX));
}

}  // namespace rq::wire
