#include "core/queue/jobs/deferred_count.h"

#include <algorithm>
#include <utility>

namespace rq::queue {

bool DeferredCount::advance(Topic& topic, Now now, std::size_t& looks, std::size_t looks_max) {
  if (topic.deferred.unread.first < read_to_) stored_.clear();
  const bool read = read_stored(topic, now, looks, looks_max);
  read_to_ = topic.deferred.unread.first;
  if (!read) return false;
  if (!std::exchange(begun_, true)) begin(topic, now, looks);
  for (; next_sum_ < sums_.size(); ++next_sum_)
    if (!look_at_rest(sums_[next_sum_], topic, now, looks, looks_max)) return false;
  return true;
}

DeferredCount::Figures DeferredCount::of(std::string_view channel) const {
  const auto row = rows_.find(channel);
  if (row == rows_.end()) return {};
  return {sums_[row->second.deferred].messages, sums_[row->second.held].messages};
}

bool DeferredCount::read_stored(Topic& topic, Now now, std::size_t& looks, std::size_t looks_max) {
  storage::Range& unread = topic.deferred.unread;
  if (unread.first > unread.last) return true;
  storage::MessageLog& log = *topic.log();
  if (stored_.empty()) {
    stored_ = log.maybe_delayed(now.wall.ms());
    std::reverse(stored_.begin(), stored_.end());
  }
  for (; !stored_.empty(); stored_.pop_back()) {
    const Position last = std::min(stored_.back().last, unread.last);
    for (unread.first = std::max(unread.first, stored_.back().first); unread.first <= last; ++unread.first, ++looks) {
      if (looks >= looks_max) return false;
      MessageMeta meta;
      const Lookup lookup = log.find(unread.first, meta);
      if (lookup == Lookup::loading) return false;
      if (lookup == Lookup::absent) {
        unread.first = std::max(unread.first, std::min(log.next_present(unread.first) - 1, last));
        continue;
      }
      const MessageView::Due due = log.due(meta);
      if (due.wall.ns > meta.timestamp_ns) topic.due_sample.add(unread.first, due.wall);
      if (!due.reached(now)) {
        topic.deferred.add({unread.first, unread.first}, due, now);
        topic.delays.on_read(unread.first, due.wall, now);
        for (const auto& [name, lane] : topic.lanes())
          if (!lane->in_memory() && unread.first > lane->channel().ack_floor() && lane->channel().is_finished(unread.first))
            lane->finished_early.add({unread.first, unread.first}, due, now);
      }
    }
  }
  unread = {1, 0};
  return true;
}

void DeferredCount::begin(Topic& topic, Now now, std::size_t& looks) {
  const DeferredTally& tally = topic.deferred;
  topic.forget_due(now);
  if (tally.empty()) return;
  sums_.emplace_back();                    // 0, for what nobody holds back
  std::map<Position, std::size_t> shared;  // by the position after which they count
  const auto sum_after = [&](const ChannelLane* lane, Position after) {
    if (lane != nullptr && lane->in_memory()) {
      sums_.push_back({lane->channel().name(), 0, {after + 1, topic.log()->written()}});
      return sums_.size() - 1;
    }
    if (lane != nullptr && !lane->finished_early.empty()) {
      const DeferredTally::Count count = tally.count_after(after, lane->finished_early, now);
      const storage::Range rest = count.uncounted.value_or(storage::Range{1, 0});
      sums_.push_back({lane->channel().name(), count.messages, {rest.first, std::min(rest.last, topic.log()->written())}});
      looks += tally.blocks();
      return sums_.size() - 1;
    }
    const auto [at, is_new] = shared.emplace(after, sums_.size());
    if (is_new) {
      const DeferredTally::Count count = tally.count_after(after, now);
      sums_.push_back({{}, count.messages, count.uncounted.value_or(storage::Range{1, 0})});
      looks += tally.blocks();
    }
    return at->second;
  };
  for (const auto& [name, lane] : topic.lanes()) {
    const Position floor = lane->channel().ack_floor();
    Row& row = rows_[name];
    row.deferred = sum_after(lane.get(), floor);
    if (topic.paused()) row.held = sum_after(lane.get(), std::max(floor, topic.routed_through()));
  }
  for (const auto& [name, entry] : topic.provisional.entries()) {
    const Position floor = topic.retention.view_floor(entry.start);
    Row& row = rows_[name];
    const auto own_sum_after = [&, &channel = name](Position after) {
      if (!topic.cancelled.any_behind(channel, after)) return sum_after(nullptr, after);
      sums_.push_back({channel, 0, {after + 1, topic.log()->written()}, true});
      return sums_.size() - 1;
    };
    row.deferred = own_sum_after(floor);
    if (topic.paused() && !topic.manifest->unrouted_from) row.held = own_sum_after(std::max(floor, topic.routed_through()));
  }
}

bool DeferredCount::look_at_rest(Sum& sum, Topic& topic, Now now, std::size_t& looks, std::size_t looks_max) {
  const ChannelLane* lane = sum.channel.empty() ? nullptr : topic.lane(sum.channel);
  if (lane == nullptr && !sum.channel.empty() && !sum.provisional) return true;  // it was deleted meanwhile
  storage::MessageLog& log = *topic.log();
  for (Position& position = sum.rest.first;; ++position, ++looks) {
    if (lane != nullptr) position = lane->channel().next_unfinished(position);
    if (position > sum.rest.last) return true;
    if (looks >= looks_max) return false;
    if (lane != nullptr && !lane->channel().is_fresh(position)) continue;
    if (sum.provisional && topic.cancelled.contains(sum.channel, position)) continue;
    MessageMeta meta;
    const Lookup lookup = log.find(position, meta);
    if (lookup == Lookup::loading) return false;
    if (lookup == Lookup::found && !log.due(meta).reached(now)) ++sum.messages;
  }
}

}  // namespace rq::queue
