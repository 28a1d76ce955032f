#include "core/queue/topic/ephemeral_readers.h"

#include <algorithm>

#include "core/queue/topic/topic.h"

namespace rq::queue {

bool EphemeralReaders::consuming() const {
  if (!shared_.options.ephemeral_channels_consume || !topic_.manifest->unrouted_from) return false;
  if (!topic_.live() || topic_.disk() == nullptr || topic_.name().ends_with(shared_.options.dead_letters.suffix)) return false;
  const declared::Entry* entry = topic_.declared.entry();
  return topic_.durable_lanes() == 0 && topic_.provisional.empty() && (entry == nullptr || entry->channels.empty());
}

Position EphemeralReaders::passable_through(Now now) const {
  if (topic_.paused() || topic_.retention.may_lack_channels(now)) return 0;
  const Position durable = topic_.log()->durable_position();
  if (!shared_.window.extends()) return durable;
  // The next answer of discovery may name a Channel, which is owed the bootstrap window.
  return std::min(durable, topic_.disk()->first_not_older(shared_.window.for_new_channel(now)) - 1);
}

void EphemeralReaders::pump(Now now) {
  if (!consuming() || topic_.removes_prefix() || topic_.operations.running()) return;
  const Position boundary = *topic_.manifest->unrouted_from;
  Position unread = finished_.next_clear(boundary);
  ChannelLane* oldest = nullptr;
  for (const auto& [name, lane] : topic_.lanes()) {
    if (lane->watches) continue;
    if (oldest == nullptr || lane->channel().barrier() < oldest->channel().barrier()) oldest = lane.get();
    if (lane->channel().barrier() < unread) unread = lane->channel().next_unfinished(unread);
  }
  if (oldest != nullptr && oldest->channel().barrier() >= unread) hand_on(*oldest, unread);
  if (unread == boundary) return;
  const Position through = std::min(unread - 1, passable_through(now));
  topic_.manifest.pass_lazily(through);
  finished_.erase_through(through);
}

void EphemeralReaders::hand_on(ChannelLane& heir, Position boundary) {
  Channel& channel = heir.channel();
  const Position joined = channel.barrier();
  const std::uint64_t before = channel.depth_to(*topic_.log(), topic_.log()->written());
  storage::PositionSet skipped = finished_;
  topic_.redriven.positions().for_each_range([&](const storage::Range& range) { skipped.insert(range); });
  topic_.cancelled.add_positions(channel.name(), boundary - 1, skipped);
  channel.reach_back(boundary - 1, skipped);
  heir.inherited = {joined, std::max(before, channel.depth_to(*topic_.log(), topic_.log()->written())) - before};
  heir.mark();
}

void EphemeralReaders::on_leaving(const ChannelLane& lane) {
  if (lane.watches || !consuming()) return;
  const Channel& channel = lane.channel();
  const Position from = std::max(*topic_.manifest->unrouted_from, channel.barrier() + 1), last = topic_.log()->written();
  for (Position first = channel.next_finished(from); first <= last;) {
    const Position end = channel.next_unfinished(first);
    finished_.insert(storage::Range{first, end - 1});
    first = channel.next_finished(end);
  }
  topic_.mark();
}

void EphemeralReaders::save(Now now) {
  pump(now);
  if (!topic_.manifest.has_unsaved_boundary() || shared_.frozen || !topic_.work.may_start(Work::drop)) return;
  storage::Script& script = topic_.work.new_script(Work::drop);
  topic_.manifest.write(script);
  script.start();
}

void EphemeralReaders::add_stats(TopicStats& stats) const {
  stats.ephemeral_channels_consume = consuming() && topic_.ephemeral_channels() > 0;
  if (stats.ephemeral_channels_consume && shared_.keep_for_channels && !topic_.retention.channels_confirmed)
    stats.kept_for_lookupd_channel = topic_.retention.missing_channel;
}

}  // namespace rq::queue
