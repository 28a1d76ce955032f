#include "core/queue/collection.h"

#include <algorithm>

#include "core/queue/dead_letters.h"
#include "core/queue/topic.h"

namespace rq::queue {

Position Collection::bootstrap_start(Now now) const { return topic_.disk()->first_not_older(shared_.window.for_collection(now)); }

Position Collection::lowest_read() const {
  const Position lowest = std::min(topic_.disk()->lowest_loading(), topic_.dispatcher.lowest_fetched());
  return std::min(lowest, shared_.lowest_read(topic_.owner()).value_or(lowest));
}

Position Collection::kept_from(Now now) const {
  const declared::Entry* entry = topic_.declared.entry();
  const bool keeps = entry != nullptr && entry->keep_finished_seconds > 0 && now.mono < shared_.history_ends_at &&
                     !io::planted(shared_.host, "collect_the_history");
  if (!keeps) return bootstrap_start(now);
  const WallTime cutoff{std::max<std::int64_t>(now.wall.ns, 0) -
                        static_cast<std::int64_t>(entry->keep_finished_seconds) * kSecond};
  return std::min(bootstrap_start(now), std::max(topic_.disk()->first_not_older(cutoff), given_up_through_ + 1));
}

Position Collection::removable_below(Now now) const { return retain_from(bootstrap_start(now)); }

Position Collection::retain_from(Position kept) const {
  Position retain = std::max({kept, topic_.manifest->expired_through + 1, topic_.limit.dropped_through() + 1});
  retain = std::min(retain, topic_.manifest->unrouted_from.value_or(retain));
  for (const auto& [name, lane] : topic_.lanes()) {
    if (!lane->ephemeral() && !io::planted(shared_.host, "collect_past_a_channel"))
      retain = std::min(retain, lane->durable_floor() + 1);
    if (const std::optional<Position> held = lane->channel().lowest_in_flight()) retain = std::min(retain, *held);
  }
  if (!io::planted(shared_.host, "collect_past_a_provisional_channel"))
    retain = std::min(retain, topic_.provisional_floor(topic_.provisional.lowest_start()) + 1);
  return std::min({retain, shared_.dead_letters->lowest_intent(topic_.owner()), lowest_read()});
}

void Collection::start(Now now) {
  topic_.deferred.forget_due(now);
  if (topic_.work.may_start(Work::collection)) remove_below(needed_from(now), now);
}

void Collection::give_up_through(Position through) {
  given_up_through_ = std::max(given_up_through_, through);
  topic_.mark();
}

void Collection::pump(Now now) {
  if (given_up_through_ == 0 || !topic_.work.may_start(Work::collection)) return;
  if (topic_.disk()->earliest_position() > given_up_through_) return;
  remove_below(std::min(needed_from(now), given_up_through_ + 1), now);
}

void Collection::remove_below(Position retain, Now now) {
  storage::TopicLog& disk = *topic_.disk();
  const std::size_t count = disk.collectable(retain);
  if (count == 0) {
    if (disk.active_collectable(retain) && topic_.publisher.all_durable()) topic_.publisher.rotate();  // a later tick collects it
    return;
  }
  since_ = now.mono;
  storage::Script& script = topic_.work.new_script(Work::collection);
  topic_.manifest.write(script);  // positions survive the removal (R41)
  disk.collect(count, script);
  topic_.redriven.forget_through(disk.earliest_position() - 1);
  for (const auto& [name, lane] : topic_.lanes()) {
    lane->channel().drop_absent(disk);
    topic_.dispatcher.mark(*lane);
  }
  script.start();
}

void Collection::on_written() { shared_.metrics.gc_us.add_us(microseconds_between(since_, shared_.host.clock.now())); }

}  // namespace rq::queue
