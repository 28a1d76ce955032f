#include "core/migration/channel_marks.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::migration {

ChannelMarks::ChannelMarks(Job& job, const SourceTopic& topic) : job_(job), topic_(topic), channels_(topic.channels.size()) {
  for (std::size_t i = 0; i < channels_.size(); ++i) {
    channels_[i].image.name = topic.channels[i].name;
    channels_[i].image.paused = topic.channels[i].paused;
  }
}

void ChannelMarks::add(const SourceMessage& message) {
  ++position_;
  for (const SourceMessage::Copy& copy : message.copies) {
    if (copy.queue != kTopicQueue) {
      hold(channels_[copy.queue]);
      keep_attempts(channels_[copy.queue], copy.attempts);
    } else {
      for (Marks& channel : channels_) hold(channel);
    }
  }
}

void ChannelMarks::hold(Marks& channel) {
  skip_to(channel, position_);
  channel.last = position_;
}

// Above the bounds it only counts, so that the refusal has the figures and costs no memory.
void ChannelMarks::skip_to(Marks& channel, storage::Position position) {
  if (position <= channel.last + 1) return;
  storage::ChannelImage& image = channel.image;
  if (channel.last == 0) {
    image.barrier = image.ack_floor = image.message_count_origin = position - 1;
    return;
  }
  ++channel.ranges;
  ++job_.tally.ranges;
  if (channel.ranges <= job_.options.bounds.channel_ranges && job_.tally.ranges <= job_.options.bounds.ranges)
    image.acknowledged.insert(storage::Range{channel.last + 1, position - 1});
}

// A message gets at least one more delivery before it becomes a dead letter.
void ChannelMarks::keep_attempts(Marks& channel, std::uint16_t attempts) {
  if (const std::uint64_t limit = job_.options.max_delivery_attempts; limit > 0)
    attempts = static_cast<std::uint16_t>(std::min<std::uint64_t>(attempts, std::max<std::uint64_t>(limit, 2) - 2));
  if (attempts == 0) return;
  if (job_.tally.attempts_kept == job_.options.bounds.attempts) {
    ++job_.tally.attempts_dropped;
    return;
  }
  ++job_.tally.attempts_kept;
  channel.image.attempts.emplace_hint(channel.image.attempts.end(), position_, attempts);
}

bool ChannelMarks::finish() {
  for (Marks& channel : channels_) skip_to(channel, position_ + 1);
  const Bounds& bounds = job_.options.bounds;
  const auto most = std::ranges::max_element(channels_, {}, &Marks::ranges);
  if (most == channels_.end() || (most->ranges <= bounds.channel_ranges && job_.tally.ranges <= bounds.ranges)) return true;
  job_.refusal = fmt::format(
      "the backlog is too scattered. Channel {} of Topic {} would have {} ranges of finished messages, and all Channels so "
      "far {}, but the limits are {} and {}. Let consumers drain nsqd first",
      most->image.name, topic_.name, most->ranges, job_.tally.ranges, bounds.channel_ranges, bounds.ranges);
  return false;
}

}  // namespace rq::migration
