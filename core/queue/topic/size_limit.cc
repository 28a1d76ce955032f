#include "core/queue/topic/size_limit.h"

#include <algorithm>

#include "core/queue/topic/backlog.h"
#include "core/queue/topic/prefix_removal.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

std::uint64_t SizeLimit::limit() const {
  const declared::Entry* entry = topic_.declared.entry();
  return entry != nullptr && topic_.disk() != nullptr ? entry->max_backlog_bytes : 0;
}

bool SizeLimit::drops() const {
  return topic_.declared.entry()->overflow == declared::Overflow::drop_oldest ||
         io::planted(shared_.host, "drop_instead_of_refusing");
}

std::uint64_t SizeLimit::used_bytes() const { return bytes_from(topic_.retention.backlog_from()); }

std::uint64_t SizeLimit::active_bytes() const {
  return topic_.disk()->segment_bytes() - topic_.disk()->sealed_bytes_between(0, topic_.disk()->next_position());
}

std::uint64_t SizeLimit::bytes_from(Position position) const {
  const storage::TopicLog& log = *topic_.disk();
  return position > log.written() ? 0 : log.sealed_bytes_between(position, log.next_position()) + active_bytes();
}

bool SizeLimit::needs_rotation(std::uint64_t encoded) const {
  return limit() > 0 && topic_.disk()->active_messages() > 0 && active_bytes() + encoded > limit() / kSegmentsPerLimit;
}

bool SizeLimit::refuse_publish() {
  if (limit() == 0 || drops() || used_bytes() < limit() || io::planted(shared_.host, "ignore_the_size_limit")) return false;
  ++refused_publishes_;
  return true;
}

void SizeLimit::pump(Now now) {
  if (limit() == 0 || !drops() || !topic_.work.may_start(Work::drop)) return;
  if (const Position through = choose_drop(); through > 0) drop(through, now);
}

Position SizeLimit::choose_drop() const {
  const Position oldest = topic_.retention.backlog_from();
  if (bytes_from(oldest) <= limit()) return 0;
  const std::vector<storage::SegmentInfo>& sealed = topic_.disk()->sealed();
  const auto end = sealed.end() - (topic_.disk()->active_messages() == 0 && !sealed.empty() ? 1 : 0);  // I2
  Position through = 0;
  for (auto at = std::ranges::lower_bound(sealed, oldest, {}, &storage::SegmentInfo::last_position); at < end; ++at) {
    through = at->last_position;
    if (bytes_from(through + 1) <= limit()) break;
  }
  return through;
}

void SizeLimit::drop(Position through, Now now) {
  // A message counts once, so the count is that of the Channel which loses most.
  const storage::TopicLog& log = *topic_.disk();
  const Position unrouted = topic_.manifest->unrouted_from.value_or(through + 1) - 1;
  std::uint64_t lost = unrouted < through ? log.stored_after(unrouted) - log.stored_after(through) : 0;
  for (const auto& [name, lane] : topic_.lanes())
    if (!lane->ephemeral()) lost = std::max(lost, lane->channel().unfinished_through(log, through));
  if (!topic_.provisional.empty())
    lost = std::max(lost, Backlog::of_provisional(topic_, topic_.provisional.lowest_start()).count_through(through));
  dropped_messages_ += lost;
  dropped_through_ = through;
  PrefixRemoval(topic_, through).release(now);
  topic_.collection.give_up_through(through);
  log_drops(now);
  if (unrouted >= through) return;
  storage::Script& script = topic_.work.new_script(Work::drop);
  topic_.manifest.apply_and_write(script, {.removed_through = through});
  script.start();
}

void SizeLimit::log_drops(Now now) {
  if (dropped_messages_ == logged_messages_ || now.mono < log_at_) return;
  log_at_ = now.mono + kLogEveryNs;
  shared_.host.log.log(io::Level::warn, "topic_overflow",
                       "topic=" + topic_.name() + " dropped=" + std::to_string(dropped_messages_ - logged_messages_) +
                           " through_position=" + std::to_string(dropped_through_));
  logged_messages_ = dropped_messages_;
}

}  // namespace rq::queue
