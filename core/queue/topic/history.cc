#include "core/queue/topic/history.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/utc.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

void History::restore(const storage::AppliedHistory& saved) {
  if (saved.seconds > applied_.seconds) applied_ = saved;
  review();
}

void History::review() {
  const declared::Entry* entry = topic_.declared.entry();
  const std::uint64_t wanted = entry != nullptr ? entry->keep_finished_seconds : 0;
  const std::int64_t now_ms = shared_.host.clock.wall().ms();
  const storage::AppliedHistory before = applied_;
  if (now_ms >= applied_.until_ms) applied_ = {applied_.declared_seconds, applied_.declared_seconds};
  if (wanted >= applied_.seconds) {
    applied_ = {wanted, wanted};
  } else if (wanted < std::exchange(applied_.declared_seconds, wanted) || applied_.until_ms > now_ms + 2 * kGraceMs) {
    applied_.until_ms = now_ms + kGraceMs;  // The second case is a clock that was set back.
    shared_.host.log.log(io::Level::warn, "history_shortened",
                         fmt::format("topic={} from_seconds={} to_seconds={} effective_at={}", topic_.name(), applied_.seconds,
                                     wanted, rfc3339_seconds(applied_.until_ms / 1'000)));
  }
  if (applied_ != before) shared_.histories_changed = true;
}

std::optional<std::uint64_t> History::released_through_ms() const {
  if (released_ms_ == 0) return std::nullopt;
  const std::int64_t age_ms = std::max<std::int64_t>(shared_.host.clock.wall().ms() - released_ms_, 0);
  if (static_cast<std::uint64_t>(age_ms / 1'000) >= applied_.seconds) return std::nullopt;
  return static_cast<std::uint64_t>(released_ms_);
}

Position History::first(Now now) const {
  if (applied_.seconds == 0) return ~Position{0};
  const auto seconds = static_cast<std::int64_t>(std::min<std::uint64_t>(applied_.seconds, 1ull << 33));
  const WallTime cutoff{std::max<std::int64_t>(now.wall.ns, 0) - seconds * kSecond};
  return std::max(topic_.disk()->first_not_older(cutoff), given_up_through_ + 1);
}

std::uint64_t History::replay_only_count(Now now) const {
  const storage::TopicLog* log = topic_.disk();
  if (applied_.seconds == 0 || log == nullptr) return 0;
  const Position expired = topic_.manifest->expired_through;
  const std::uint64_t stored = log->stored_after(expired);
  const Position needed = topic_.retention.needed_from(now);
  return needed > log->written() ? stored : stored - std::min(stored, log->stored_after(std::max(expired, needed - 1)));
}

}  // namespace rq::queue
