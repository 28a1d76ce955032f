#include "core/queue/channel/deferred_scan.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace rq::queue {
namespace {

// A smaller change of the offset between the clocks is jitter. It can delay a run by as much.
constexpr std::int64_t kClockJitterNs = kMillisecond;
constexpr std::size_t kCapacityKept = 256;

bool higher(const storage::Range& a, const storage::Range& b) { return a.first > b.first; }

std::int64_t saturated_difference(std::int64_t a, std::int64_t b) {
  std::int64_t difference = 0;
  if (!__builtin_sub_overflow(a, b, &difference)) return difference;
  return b < 0 ? std::numeric_limits<std::int64_t>::max() : std::numeric_limits<std::int64_t>::min();
}

template <class Vector>
void shrink_if_sparse(Vector& vector) {
  if (vector.capacity() > kCapacityKept && vector.size() < vector.capacity() / 4) vector.shrink_to_fit();
}

}  // namespace

Instant instant_of(const MessageView::Due& due, Now now) {
  if (due.reached(now)) return now.mono;
  std::int64_t left = 0;
  const bool too_far = __builtin_sub_overflow(due.wall.ns, now.wall.ns, &left);
  return std::min(due.mono, too_far ? Instant::never() : now.mono + left);
}

bool DeferredScan::Later::operator()(const Run& a, const Run& b) const {
  const auto key = [this](const Run& run) {
    return std::pair(std::min(run.due.mono.ns, saturated_difference(run.due.wall.ns, wall_offset_ns)), run.positions.first);
  };
  return key(a) > key(b);
}

void DeferredScan::add(Position position, const Due& due) {
  lowest_ = std::min(lowest_, position);
  if (open_ && position == open_->positions.last + 1 && position - open_->positions.first < run_max_) {
    open_->positions.last = position;
    open_->due = {std::min(open_->due.wall, due.wall), std::min(open_->due.mono, due.mono)};
    return;
  }
  close_open_run();
  open_ = Run{{position, position}, due};
}

void DeferredScan::close_open_run() {
  if (!open_) return;
  waiting_.push_back(*open_);
  std::push_heap(waiting_.begin(), waiting_.end(), later_);
  open_.reset();
}

void DeferredScan::follow_wall_clock(Now now) {
  const std::int64_t offset_ns = saturated_difference(now.wall.ns, now.mono.ns);
  const std::int64_t moved_ns = saturated_difference(offset_ns, later_.wall_offset_ns);
  if (-kClockJitterNs <= moved_ns && moved_ns <= kClockJitterNs) return;
  later_ = Later{offset_ns};
  std::make_heap(waiting_.begin(), waiting_.end(), later_);
}

std::optional<Position> DeferredScan::ripe(Now now) {
  follow_wall_clock(now);
  const auto ripen = [this](const Run& run) {
    ripe_.push_back(run.positions);
    ripe_positions_ += run.positions.last - run.positions.first + 1;
    std::push_heap(ripe_.begin(), ripe_.end(), higher);
  };
  if (open_ && open_->due.reached(now)) ripen(*std::exchange(open_, std::nullopt));
  while (!waiting_.empty() && waiting_.front().due.reached(now)) {
    ripen(waiting_.front());
    std::pop_heap(waiting_.begin(), waiting_.end(), later_);
    waiting_.pop_back();
  }
  return lowest_ripe();
}

void DeferredScan::take_ripe() {
  storage::Range& run = ripe_.front();
  --ripe_positions_;
  if (run.first < run.last) {
    ++run.first;  // runs are disjoint, so it is still the lowest
    return;
  }
  std::pop_heap(ripe_.begin(), ripe_.end(), higher);
  ripe_.pop_back();
  give_memory_back();
}

void DeferredScan::erase_through(Position through) {
  if (through < lowest_) return;
  close_open_run();
  std::erase_if(waiting_, [through](const Run& run) { return run.positions.last <= through; });
  std::erase_if(ripe_, [through](const storage::Range& run) { return run.last <= through; });
  lowest_ = ~Position{0};
  const auto cut = [this, through](storage::Range& run) {
    run.first = std::max(run.first, through + 1);
    lowest_ = std::min(lowest_, run.first);
  };
  for (Run& run : waiting_) cut(run.positions);
  ripe_positions_ = 0;
  for (storage::Range& run : ripe_) {
    cut(run);
    ripe_positions_ += run.last - run.first + 1;
  }
  std::make_heap(waiting_.begin(), waiting_.end(), later_);
  std::make_heap(ripe_.begin(), ripe_.end(), higher);
  give_memory_back();
}

void DeferredScan::give_memory_back() {
  shrink_if_sparse(waiting_);
  shrink_if_sparse(ripe_);
}

Instant DeferredScan::next_deadline(Now now) const {
  Instant at = Instant::never();
  if (open_) at = instant_of(open_->due, now);
  if (!waiting_.empty()) at = std::min(at, instant_of(waiting_.front().due, now));
  return at > now.mono ? at : Instant::never();
}

std::vector<storage::Range> DeferredScan::remembered() const {
  std::vector<storage::Range> runs = ripe_;
  for (const Run& run : waiting_) runs.push_back(run.positions);
  if (open_) runs.push_back(open_->positions);
  std::sort(runs.rbegin(), runs.rend(), higher);
  return runs;
}

void DeferredScan::digest(Hasher& hasher) const {
  for (const storage::Range& run : remembered()) {
    hasher.add(run.first);
    hasher.add(run.last);
  }
}

}  // namespace rq::queue
