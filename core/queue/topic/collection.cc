#include "core/queue/topic/collection.h"

#include <algorithm>

#include "core/queue/topic/topic.h"

namespace rq::queue {
namespace {

// A sidecar can be larger than its segment. One that does not fit would take the whole reserve, and then wait for ever.
bool sidecar_fits(const storage::TopicLog& log, const storage::SpaceReserve& reserve) {
  return log.active_sidecar_bytes() <=
         std::max(storage::SpaceReserve::kForOpening, (reserve.free() / 8 + reserve.held() / 8) * 7);
}

}  // namespace

void Collection::start(Now now) {
  topic_.forget_due(now);
  topic_.due_sample.forget_until([&](Position position) {
    const auto has_it = [&](const auto& each) { return each.second->channel().is_fresh(position); };
    return std::ranges::any_of(topic_.lanes(), has_it) ||
           (topic_.disk() != nullptr && topic_.retention.next_backlog_run(position).first == position);
  });
  if (topic_.work.may_start(Work::collection)) remove_below(topic_.retention.collectable_below(now), now);
}

void Collection::hurry_through(Position through) {
  urgent_through_ = std::max(urgent_through_, through);
  topic_.mark();
}

void Collection::pump(Now now) {
  if (urgent_through_ == 0 || !topic_.work.may_start(Work::collection)) return;
  const storage::TopicLog& disk = *topic_.disk();
  const storage::SegmentInfo& oldest = disk.sealed().empty() ? disk.active() : disk.sealed().front();
  if (oldest.message_count == 0 || oldest.last_position > urgent_through_) return;
  remove_below(std::min(topic_.retention.collectable_below(now), urgent_through_ + 1), now);
}

void Collection::remove_below(Position retain, Now now) {
  storage::TopicLog& disk = *topic_.disk();
  const std::size_t count = disk.collectable(retain);
  if (count == 0) {
    if (disk.active_collectable(retain) && topic_.publisher.prepare_rotation() && sidecar_fits(disk, shared_.reserve))
      topic_.publisher.rotate();  // a later tick collects it
    return;
  }
  since_ = now.mono;
  storage::Script& script = topic_.work.new_script(Work::collection);
  topic_.manifest.write(script);  // positions survive the removal (R41)
  for (std::size_t i = 0; i < count; ++i) leaving_bytes_ += disk.file_bytes(disk.sealed()[i]);
  for (const auto& [name, lane] : topic_.lanes())
    if (lane->ephemeral())
      shared_.metrics.ephemeral_dropped_messages +=
          lane->channel().unfinished_through(disk, disk.sealed()[count - 1].last_position);
  disk.collect(count, script);
  topic_.redriven.forget_through(disk.earliest_position() - 1);
  for (const auto& [name, lane] : topic_.lanes()) {
    lane->channel().drop_absent(disk);
    lane->channel().forget_discards_through(disk.earliest_position() - 1);
    topic_.dispatcher.mark(*lane);
  }
  script.start();
}

void Collection::on_written() {
  leaving_bytes_ = 0;
  shared_.metrics.gc_us.add_us(microseconds_between(since_, shared_.host.clock.now()));
}

}  // namespace rq::queue
