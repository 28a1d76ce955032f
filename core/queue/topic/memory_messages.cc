#include "core/queue/topic/memory_messages.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/ephemeral_room.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

std::unique_ptr<storage::MessageLog> MemoryMessages::make_log() {
  auto log = std::make_unique<storage::MemoryLog>(shared_.ephemeral);
  log_ = log.get();
  opening_ = shared_.keep_for_channels;
  return log;
}

void MemoryMessages::forget_log() {
  rank(0);
  log_ = nullptr;
}

void MemoryMessages::append(const Publish& request, MessageId first_id, Now now) {
  for (const auto& [name, lane] : topic_.lanes()) let_go_of_finished(*lane);
  const std::int64_t timestamp = log_->stamp(now);
  MessageMeta meta;
  meta.timestamp_ns = timestamp;
  meta.available_at_ms = request.delay_ms == 0 ? now.wall.ms() : timestamp / kMillisecond + request.delay_ms;
  const Instant due = request.delay_ms == 0 ? Instant::never() : now.mono + request.delay_ms * kMillisecond;
  std::vector<Taker> takers;
  for (const auto& [name, lane] : topic_.lanes())
    takers.push_back({lane.get(), ephemeral_room(shared_, *lane, request, log_->next_position(), now)});
  meta.id = first_id;
  for (const Slice& body : request.bodies) {
    if (append_one(body, meta, due, takers) && request.delay_ms > 0)
      topic_.note_deferred({log_->written(), log_->written()}, now);
    ++meta.id;
  }
  if (log_->bytes() > ranked_bytes_) rank(log_->bytes());
}

bool MemoryMessages::append_one(const Slice& body, const MessageMeta& meta, Instant due, std::span<Taker> takers) {
  const std::uint64_t limit = shared_.options.ephemeral_queue_messages;
  const bool waits = opening_ && opening_held_.size() < limit;
  const auto holders = static_cast<std::uint32_t>(std::ranges::count_if(takers, &Taker::room) + (waits ? 1 : 0));
  const bool kept = (holders > 0 || (takers.empty() && log_->stored_messages() < limit)) && make_room(body, takers);
  const Position position = log_->next_position();
  if (kept) {
    log_->append(body, meta, due, holders);
    if (waits) opening_held_.push_back(position);
  } else {
    log_->skip();
  }
  std::uint64_t missed = !kept && takers.empty() ? 1 : 0;
  for (Taker& taker : takers) {
    if (kept && taker.room > 0) {
      --taker.room;
    } else {
      taker.lane->channel().drop(position, position);
      ++missed;
    }
  }
  RQ_SOMETIMES(missed > 0, "ephemeral: the newest message is dropped");
  shared_.metrics.ephemeral_dropped_messages += missed;
  return kept;
}

// --- the node's budget

bool MemoryMessages::make_room(const Slice& body, std::span<const Taker> takers) {
  const std::uint64_t cost = storage::MemoryLog::cost(body);
  if (cost > shared_.ephemeral.limit_bytes) return false;
  while (!log_->has_room(body)) {
    MemoryMessages* other = largest();
    if (other != nullptr && other->log_->bytes() > log_->bytes() + cost) {
      other->shed(other->log_->newest());
      continue;
    }
    // This Topic holds most. A Channel that is past the oldest message must not lose new ones to a slower Channel.
    const Position oldest = log_->next_present(1);
    const auto is_ahead = [oldest](const Taker& taker) { return taker.room > 0 && taker.lane->channel().is_finished(oldest); };
    if (std::ranges::none_of(takers, is_ahead)) return false;
    shed(oldest);
  }
  return true;
}

MemoryMessages* MemoryMessages::largest() const {
  while (!shared_.ephemeral_topics.empty()) {
    MemoryMessages* top = shared_.ephemeral_topics.rbegin()->second;
    if (top->log_->bytes() >= top->ranked_bytes_) return top;
    top->rank(top->log_->bytes());
  }
  return nullptr;
}

void MemoryMessages::rank(std::uint64_t bytes) {
  shared_.ephemeral_topics.erase({std::exchange(ranked_bytes_, bytes), topic_.id()});
  if (bytes > 0) shared_.ephemeral_topics[{bytes, topic_.id()}] = this;
}

// A consumer that has the message in flight gets its RDY back, as after an empty.
void MemoryMessages::shed(Position position) {
  const MessageId id = log_->remove(position);
  const auto held = std::equal_range(opening_held_.begin(), opening_held_.end(), position);
  opening_held_.erase(held.first, held.second);
  if (topic_.lanes().empty()) ++shared_.metrics.ephemeral_dropped_messages;
  for (const auto& [name, lane] : topic_.lanes()) {
    const Channel::Released delivery{lane->channel().holder(id), id};
    std::optional<storage::WalCommand> none;
    if (!lane->channel().finish_position(position, id, none)) continue;
    lane->channel().note_discard(position, none);
    topic_.dispatcher.take_back({&delivery, 1});
    ++shared_.metrics.ephemeral_dropped_messages;
    lane->mark();
  }
}

// --- Channels

// The first Channel gets what the Topic has kept for it, and so does every Channel while the Topic is opening.
void MemoryMessages::hold_for(ChannelLane& lane) {
  if (!in_use()) return;
  lane.channel().report_finished();
  const bool first = topic_.manifest->unrouted_from.has_value();
  if (!first && !opening_) return;
  RQ_SOMETIMES(opening_ && !first && !opening_held_.empty(), "ephemeral: a later Channel of an opening Topic");
  Position expected = topic_.retention.channel_start(true, {}) + 1;
  const auto take = [&](Position position) {
    log_->hold(position);
    if (position > expected) lane.channel().drop(expected, position - 1);
    expected = position + 1;
  };
  if (first) {
    log_->for_each(take);
  } else {
    for (const Position position : opening_held_) take(position);
  }
  if (expected < log_->next_position()) lane.channel().drop(expected, log_->written());
  topic_.manifest.apply_in_memory({.routed = true});
}

void MemoryMessages::let_go(ChannelLane& lane, Position through) {
  if (!in_use()) return;
  let_go_of_finished(lane);
  log_->for_each([&](Position position) {
    if (position <= through && !lane.channel().is_finished(position)) log_->release(position);
  });
}

void MemoryMessages::let_go_of_finished(ChannelLane& lane) {
  if (!in_use()) return;
  for (const Position position : lane.channel().take_finished()) log_->release(position);
}

void MemoryMessages::drop_unheld(Position through) {
  if (in_use()) log_->drop_unheld(through);
}

void MemoryMessages::want_open() {
  if (!opening_) return;
  open_wanted_ = true;
  topic_.mark();
}

void MemoryMessages::end_opening() {
  for (const Position position : opening_held_) topic_.lanes().empty() ? log_->let_stay(position) : log_->release(position);
  opening_held_ = {};
  opening_ = open_wanted_ = false;
}

}  // namespace rq::queue
