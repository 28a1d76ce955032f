#include "core/queue/topic/memory_messages.h"

#include "core/base/probe.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

std::unique_ptr<storage::MessageLog> MemoryMessages::make_log() {
  auto log = std::make_unique<storage::MemoryLog>(shared_.ephemeral);
  log_ = log.get();
  opening_ = shared_.keep_for_channels;
  return log;
}

// What is at a consumer does not count, as in nsqd: its queue has given it away.
bool MemoryMessages::has_queue_room(const ChannelLane& lane) const {
  const std::uint64_t depth = lane.channel().depth_to(*log_, log_->written());
  return depth < shared_.options.ephemeral_queue_messages + lane.channel().in_flight_count();
}

void MemoryMessages::append(const Publish& request, MessageId first_id, Now now) {
  const Topic::Lanes& lanes = topic_.lanes();
  const std::int64_t timestamp = log_->stamp(now);
  MessageMeta meta;
  meta.timestamp_ns = timestamp;
  meta.available_at_ms = request.delay_ms == 0 ? now.wall.ms() : timestamp / kMillisecond + request.delay_ms;
  const Instant due = request.delay_ms == 0 ? Instant::never() : now.mono + request.delay_ms * kMillisecond;
  std::vector<ChannelLane*> without;
  for (std::size_t i = 0; i < request.bodies.size(); ++i) {
    const Slice& body = request.bodies[i];
    const bool room = log_->has_room(body);
    meta.id = first_id + i;
    without.clear();
    for (const auto& [name, lane] : lanes)
      if (!room || !has_queue_room(*lane)) without.push_back(lane.get());
    const bool waits = opening_ && room && opening_held_.size() < shared_.options.ephemeral_queue_messages;
    const auto holders = static_cast<std::uint32_t>(lanes.size() - without.size() + (waits ? 1 : 0));
    const bool kept =
        holders > 0 || (lanes.empty() && room && log_->stored_messages() < shared_.options.ephemeral_queue_messages);
    const Position position = log_->next_position();
    if (waits) opening_held_.push_back(position);
    if (kept) {
      log_->append(body, meta, due, holders);
      if (request.delay_ms > 0) topic_.note_deferred({position, position}, now);
    } else {
      log_->skip();
    }
    for (ChannelLane* lane : without) lane->channel().drop(position, position);
    RQ_SOMETIMES(!without.empty() || !kept, "ephemeral: the newest message is dropped");
  }
}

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
