#include "core/queue/topic/backlog_meter.h"

#include <algorithm>
#include <utility>

#include "core/queue/topic/topic.h"

namespace rq::queue {

BacklogMeter::BacklogMeter(Shared& shared, Topic& topic)
    : shared_(shared), topic_(topic), metered_(topic), counts_gaps_(shared.options.feature_level < storage::kJournalLevel) {}

// --- parts

void BacklogMeter::put(storage::Range positions, std::uint64_t bytes, bool stale) {
  if (positions.first > positions.last) return;
  parts_.emplace(positions.last, Part{positions.first, bytes});
  total_ += bytes;
  if (stale && stale_.insert(positions.last).second) stale_bytes_ += bytes;
}

BacklogMeter::Part BacklogMeter::take(Position last) {
  const Part part = parts_.extract(last).mapped();
  total_ -= part.bytes;
  if (stale_.erase(last) > 0) stale_bytes_ -= part.bytes;
  return part;
}

void BacklogMeter::split_behind(Position position) {
  const auto found = parts_.upper_bound(position);
  if (found == parts_.end() || found->second.first > position) return;
  const Position last = found->first;
  const Part whole = take(last);
  put({whole.first, position}, whole.bytes, true);
  put({position + 1, last}, whole.bytes, true);
}

// --- changes

void BacklogMeter::on_appended(storage::Range positions, std::uint64_t bytes) {
  auto part = parts_.extract(positions.first - 1);
  if (!part) return put(positions, bytes, false);
  if (auto stale = stale_.extract(part.key())) {  // The nodes are used again, so a publish allocates nothing.
    stale.value() = positions.last;
    stale_.insert(stale_.end(), std::move(stale));
    stale_bytes_ += bytes;
  }
  part.key() = positions.last;
  part.mapped().bytes += bytes;
  total_ += bytes;
  parts_.insert(parts_.end(), std::move(part));
}

void BacklogMeter::on_changed(storage::Range positions) {
  for (auto at = parts_.lower_bound(positions.first); at != parts_.end() && at->second.first <= positions.last; ++at)
    if (stale_.insert(at->first).second) stale_bytes_ += at->second.bytes;
}

void BacklogMeter::follow_holders() {
  Holders holders{.unrouted_from = topic_.manifest->unrouted_from.value_or(0),
                  .provisional_start = topic_.provisional.lowest_fitted_start()};
  for (const auto& [name, lane] : topic_.lanes()) {
    if (lane->ephemeral()) continue;
    ++holders.lanes;
    holders.newest_lane = std::max(holders.newest_lane, lane->serial());
  }
  if (std::exchange(holders_, holders) == holders) return;
  while (!parts_.empty()) take(parts_.begin()->first);
  const Position first = topic_.retention.backlog_from();
  put({first, topic_.disk()->written()}, topic_.disk()->segment_bytes_from(first), true);
}

// --- counting

std::uint64_t BacklogMeter::at_most() {
  follow_holders();
  return total_;
}

bool BacklogMeter::count() {
  follow_holders();
  on_changed({0, topic_.retention.next_backlog_run(1).first - 1});  // A floor may have risen without a command.
  while (!stale_.empty())
    if (runs_ >= kRunsPerTurn || !count_part(*stale_.begin())) return false;
  waits_ = 0;
  return true;
}

bool BacklogMeter::end_turn() {
  if (std::exchange(runs_, 0) < kRunsPerTurn) return false;
  ++waits_;
  return true;
}

bool BacklogMeter::count_part(Position last) {
  shared_.metered.add(metered_);
  Part rest = take(last), fresh;
  Position fresh_last = 0;
  for (;; ++runs_) {
    storage::Range run = topic_.retention.next_backlog_run(counts_gaps_ ? 1 : rest.first);
    run = {std::max(run.first, rest.first), counts_gaps_ ? last : std::min(run.last, last)};
    const std::optional<std::uint64_t> bytes = run.first <= last ? bytes_of(run) : std::nullopt;
    if (!bytes || fresh_last == 0 || run.first >= fresh.first + kPartPositions) {
      if (fresh_last > 0) put({fresh.first, fresh_last}, fresh.bytes, false);
      fresh = {run.first, 0};
    }
    if (!bytes || (fresh.first == run.first && runs_ >= kRunsPerTurn)) {
      put({run.first, last}, rest.bytes, true);
      return run.first > last;
    }
    fresh.bytes += *bytes;
    fresh_last = run.last;
    rest = {run.last + 1, rest.bytes - std::min(rest.bytes, *bytes)};
  }
}

std::optional<std::uint64_t> BacklogMeter::bytes_of(storage::Range positions) {
  const std::optional<std::uint64_t> end = bytes_before(positions.last + 1, ends_[1]);
  const std::optional<std::uint64_t> begin = end ? bytes_before(positions.first, ends_[0]) : std::nullopt;
  return begin && end ? std::optional(*end - std::min(*end, *begin)) : std::nullopt;
}

std::optional<std::uint64_t> BacklogMeter::bytes_before(Position position, Offset& known) {
  storage::TopicLog& log = *topic_.disk();
  if (known.position == position && known.replacements == log.replacements()) return known.bytes;
  const std::optional<std::uint64_t> bytes = log.bytes_before(position);
  if (bytes) known = {position, log.replacements(), *bytes};
  if (!bytes && std::exchange(awaited_, position) != position) ++waits_;
  return bytes;
}

// The part in which the cut lies is halved until it is one message.
std::optional<Position> BacklogMeter::cut_for(std::uint64_t bytes) {
  while (count()) {
    if (total_ <= bytes) return 0;
    auto at = parts_.begin();
    for (std::uint64_t left = total_ - at->second.bytes; left > bytes; left -= at->second.bytes) ++at;
    if (at->second.first == at->first) return at->first;
    split_behind(at->second.first + (at->first - at->second.first) / 2);
  }
  return std::nullopt;
}

std::optional<std::uint64_t> BacklogMeter::with_all_behind(Position after) {
  follow_holders();
  split_behind(after);
  std::optional<std::uint64_t> bytes = count() ? bytes_of({after + 1, topic_.disk()->written()}) : std::nullopt;
  for (auto at = parts_.begin(); bytes && at != parts_.end() && at->first <= after; ++at) *bytes += at->second.bytes;
  return bytes;
}

bool BacklogMeter::find_start(std::uint64_t bytes, Position& too_early, Position& late_enough) {
  while (too_early + 1 < late_enough) {
    const Position middle = too_early + (late_enough - too_early) / 2;
    const std::optional<std::uint64_t> backlog = with_all_behind(middle);
    if (!backlog) return false;
    (*backlog > std::max(bytes, total_) ? too_early : late_enough) = middle;
  }
  return true;
}

}  // namespace rq::queue
