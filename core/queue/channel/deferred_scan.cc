#include "core/queue/channel/deferred_scan.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <utility>

#include "core/base/check.h"

namespace rq::queue {
namespace {

// A smaller change of the offset between the clocks is jitter. It can delay a run by as much.
constexpr std::int64_t kClockJitterNs = kMillisecond;
constexpr std::size_t kRestsMax = 16;

std::int64_t saturated_difference(std::int64_t a, std::int64_t b) {
  std::int64_t difference = 0;
  if (!__builtin_sub_overflow(a, b, &difference)) return difference;
  return b < 0 ? std::numeric_limits<std::int64_t>::max() : std::numeric_limits<std::int64_t>::min();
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

void DeferredScan::Positions::erase_through(Position through) {
  if (through < first) return;
  bits = through >= last() ? 0 : bits >> (through + 1 - first);
  if (bits == 0) return;
  first = through + 1 + static_cast<Position>(std::countr_zero(bits));
  bits >>= std::countr_zero(bits);
}

DeferredScan::DeferredScan(std::uint64_t run_max) : run_max_(run_max) { RQ_CHECK(run_max <= 64); }

void DeferredScan::add(Position position, const Due& due) {
  lowest_ = std::min(lowest_, position);
  if (open_) return extend(*open_, position, due);
  open_ = Run{{position}, due};
}

// If the position does not fit, the run goes into the heap, and a new one takes its place.
void DeferredScan::extend(Run& run, Position position, const Due& due) {
  Positions& positions = run.positions;
  RQ_CHECK(position > positions.last());
  const bool unbroken = position == positions.first + positions.count();
  const bool same_block = position / kBlockPositions == positions.last() / kBlockPositions;
  if (position - positions.first >= run_max_ || !(unbroken || same_block)) return wait(std::exchange(run, Run{{position}, due}));
  positions.bits |= std::uint64_t{1} << (position - positions.first);
  run.due = {std::min(run.due.wall, due.wall), std::min(run.due.mono, due.mono)};
}

void DeferredScan::wait(const Run& run) {
  waiting_.push_back(run);
  std::swap(waiting_.begin()[ordered_], waiting_.back());
  std::push_heap(waiting_.begin(), waiting_.begin() + ++ordered_, later_);
}

void DeferredScan::follow_wall_clock(Now now) {
  const std::int64_t offset_ns = saturated_difference(now.wall.ns, now.mono.ns);
  const std::int64_t moved_ns = saturated_difference(offset_ns, later_.wall_offset_ns);
  if (-kClockJitterNs <= moved_ns && moved_ns <= kClockJitterNs) return;
  later_ = Later{offset_ns};
  ordered_ = 0;
}

std::size_t DeferredScan::ripen(Now now, std::size_t most) {
  follow_wall_clock(now);
  const auto ripens = [&](const Run& run) {
    if (!run.due.reached(now)) return false;
    ripe_.push_back(run.positions);
    ripe_positions_ += run.positions.count();
    std::push_heap(ripe_.begin(), ripe_.end(), std::greater());
    return true;
  };
  if (open_ && ripens(*open_)) open_.reset();
  for (auto rest = rests_.begin(); rest != rests_.end();) rest = ripens(rest->run) ? rests_.erase(rest) : std::next(rest);
  for (std::size_t steps = 0; steps < most; ++steps) {
    if (ordered_ > 0 && ripens(waiting_.front())) {
      std::pop_heap(waiting_.begin(), waiting_.begin() + ordered_, later_);
      waiting_.begin()[--ordered_] = waiting_.back();
      waiting_.pop_back();
    } else if (ordered_ < std::ssize(waiting_)) {
      std::push_heap(waiting_.begin(), waiting_.begin() + ++ordered_, later_);
    } else {
      return steps;
    }
  }
  return most;
}

void DeferredScan::take_ripe() {
  const Position taken = ripe_.front().first;
  --ripe_positions_;
  ripe_.front().erase_through(taken);
  if (ripe_.front().bits != 0) return;  // It is still the lowest (I2).
  std::pop_heap(ripe_.begin(), ripe_.end(), std::greater());
  ripe_.pop_back();
  if (rests_.empty() || rests_.back().ripe_last != taken) return;
  wait(rests_.back().run);
  rests_.pop_back();
}

void DeferredScan::put_back(const Due& due) {
  const Positions& ripe = ripe_.front();
  if (!rests_.empty() && rests_.back().ripe_last == ripe.last()) {
    extend(rests_.back().run, ripe.first, due);
  } else if (rests_.size() < kRestsMax) {
    rests_.push_back({{{ripe.first}, due}, ripe.last()});
  } else {
    wait(std::exchange(rests_.back(), {{{ripe.first}, due}, ripe.last()}).run);
  }
  take_ripe();
}

void DeferredScan::erase_through(Position through) {
  if (through < lowest_) return;
  if (open_) wait(*std::exchange(open_, std::nullopt));
  for (const Rest& rest : std::exchange(rests_, {})) wait(rest.run);
  const auto gone = [through](const Positions& run) { return run.last() <= through; };
  waiting_.erase(std::remove_if(waiting_.begin(), waiting_.end(), [&](const Run& run) { return gone(run.positions); }),
                 waiting_.end());
  ripe_.erase(std::remove_if(ripe_.begin(), ripe_.end(), gone), ripe_.end());
  lowest_ = ~Position{0};
  const auto cut = [this, through](Positions& run) {
    run.erase_through(through);
    lowest_ = std::min(lowest_, run.first);
  };
  for (Run& run : waiting_) cut(run.positions);
  ripe_positions_ = 0;
  for (Positions& run : ripe_) {
    cut(run);
    ripe_positions_ += run.count();
  }
  std::make_heap(waiting_.begin(), waiting_.end(), later_);
  ordered_ = std::ssize(waiting_);
  std::make_heap(ripe_.begin(), ripe_.end(), std::greater());
}

Instant DeferredScan::next_deadline(Now now) const {
  Instant at = Instant::never();
  if (open_) at = instant_of(open_->due, now);
  for (const Rest& rest : rests_) at = std::min(at, instant_of(rest.run.due, now));
  if (!waiting_.empty()) at = std::min(at, instant_of(waiting_.front().due, now));
  return at > now.mono ? at : Instant::never();
}

std::vector<storage::Range> DeferredScan::remembered() const {
  std::vector<Positions> runs(ripe_.begin(), ripe_.end());
  for (const Run& run : waiting_) runs.push_back(run.positions);
  for (const Rest& rest : rests_) runs.push_back(rest.run.positions);
  if (open_) runs.push_back(open_->positions);
  std::sort(runs.rbegin(), runs.rend(), std::greater());
  std::vector<storage::Range> ranges;
  for (Positions run : runs) {
    RQ_CHECK(ranges.empty() || ranges.back().last < run.first);  // I2
    for (; run.bits != 0; run.erase_through(ranges.back().last))
      ranges.push_back({run.first, run.first + static_cast<Position>(std::countr_one(run.bits)) - 1});
  }
  return ranges;
}

void DeferredScan::digest(Hasher& hasher) const {
  for (const storage::Range& run : remembered()) {
    hasher.add(run.first);
    hasher.add(run.last);
  }
}

}  // namespace rq::queue
