#include "core/queue/channel/key_lines.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/rate.h"

namespace rq::queue {
namespace {

template <class List, class Line>
void keep_listed(List& list, Line& line, bool is_listed, bool wanted) {
  if (wanted && !is_listed) list.push_back(line);
  if (!wanted && is_listed) list.erase(list.iterator_to(line));
}

// A line is in the order unless `place` is `nowhere`.
template <class Order, class Line, class Place>
void move_in(Order& order, Line& line, Place& place, Place wanted, Place nowhere) {
  if (wanted == place) return;
  if (place != nowhere) order.erase(order.iterator_to(line));
  place = wanted;
  if (wanted != nowhere) order.insert(order.end(), line);
}

}  // namespace

KeyLines::KeyLines(KeyLimits limits, KeyBudget* budget) : limits_(limits), budget_(budget) {
  constexpr std::size_t kNodeAndArraysBytes = 56 + 32 + 32;
  static_assert(sizeof(Line) + kNodeAndArraysBytes <= kLineBytes + kRangeBytes);
  RQ_CHECK(limits.any());
  if (budget_ != nullptr) ++budget_->channels;
}

KeyLines::~KeyLines() {
  if (budget_ == nullptr) return;
  budget_->bytes_used -= charged_bytes_;
  --budget_->channels;
}

void KeyLines::set_limits(KeyLimits limits) {
  RQ_CHECK(limits.any());
  if (std::exchange(limits_, limits) == limits) return;
  for (auto at = lines_.begin(); at != lines_.end();) settle(at++->second);
}

KeyLines::Line& KeyLines::line_of(Key key) {
  RQ_CHECK(key != 0);
  Line& line = lines_[key];
  line.key = key;
  return line;
}

// --- what follows from a line's state

// If the unsent starts use up the slack, only their hand-over can open the key.
Instant KeyLines::paces_until(const Line& line) const {
  const std::int64_t interval_ns = limits_.interval_ns;
  if (interval_ns == 0) return kLongAgo;
  if (line.started.unsent > Rate::kSlackNs / interval_ns) return Instant::never();
  return line.paced + interval_ns * (line.started.unsent + 1);
}

Instant KeyLines::opens_at(const Line& line) const {
  return std::max({line.paused_until, line.backs_off_until, paces_until(line)});
}

std::uint64_t KeyLines::starts_left(const Line& line) const {
  if (now_ < opens_at(line)) return 0;
  if (limits_.interval_ns == 0) return UINT64_MAX;
  const std::int64_t late_ns = std::min(now_ - (line.paced + limits_.interval_ns), Rate::kSlackNs);
  return static_cast<std::uint64_t>(late_ns / limits_.interval_ns) + 1 - line.started.unsent;
}

void KeyLines::count(Line& line) {
  const std::uint64_t waiting = line.positions.size(), parked = line.parked ? line.parked->size() : 0, left = starts_left(line);
  const std::uint64_t slots =
      limits_.slots == 0 ? waiting : limits_.slots - std::min<std::uint64_t>(limits_.slots, line.started.held);
  const Counts counts{.waiting = waiting + parked,
                      .startable = std::min(left, parked + std::min(waiting, slots)),
                      .paced = now_ < line.paced + limits_.interval_ns ? waiting + parked : 0,
                      .ranges = line.positions.range_count() + (line.parked ? line.parked->range_count() + 2 : 0)};
  for (const auto member : {&Counts::waiting, &Counts::startable, &Counts::paced, &Counts::ranges})
    totals_.*member += counts.*member - line.counts.*member;
  line.counts = counts;
  keep_listed(turns_, line, line.turn.is_linked(), left > 0 && std::min(waiting, slots) > 0);
  keep_listed(retries_, line, line.retry.is_linked(), left > 0 && parked > 0);
}

void KeyLines::settle(Line& line) {
  count(line);
  move_in(by_first_, line, line.first, line.positions.empty() ? 0 : line.positions.front().first, Position{0});
  const bool has_jobs = line.started.held > 0 || line.counts.waiting > 0;
  Instant changes_at = opens_at(line);
  // After its slack, a key's pace is that of a key which has never started.
  if (!has_jobs && limits_.interval_ns > 0) changes_at = std::max(changes_at, paces_until(line) + Rate::kSlackNs);
  move_in(by_wake_, line, line.wakes_at, now_ < changes_at ? changes_at : Instant::never(), Instant::never());
  // A line that has shrunk still has its capacity, which nobody is charged for. A copy has none to spare.
  line.ranges_peak = std::max(line.ranges_peak, line.counts.ranges);
  if (!has_jobs && changes_at <= now_) {
    lines_.erase(Key{line.key});
  } else if (line.ranges_peak > 2 * line.counts.ranges + 2) {
    line.positions = storage::PositionSet(line.positions);
    line.ranges_peak = line.counts.ranges;
  }
  charge();
}

void KeyLines::charge() {
  if (budget_ != nullptr) budget_->bytes_used += memory_bytes() - std::exchange(charged_bytes_, memory_bytes());
}

// --- waiting and parked jobs

bool KeyLines::may_grow() const { return budget_ == nullptr || lines_.empty() || budget_->has_room(memory_bytes(), has_turn()); }

void KeyLines::join(Job job) {
  Line& line = line_of(job.key);
  line.positions.insert(job.position);
  settle(line);
}

std::optional<KeyLines::Job> KeyLines::first_turn() const {
  return turns_.empty() ? std::nullopt : std::optional(Job{turns_.front().key, turns_.front().first});
}

std::optional<KeyLines::Job> KeyLines::oldest() const {
  return by_first_.empty() ? std::nullopt : std::optional(Job{by_first_.begin()->key, by_first_.begin()->first});
}

void KeyLines::start(Job job) {
  Line& line = lines_.at(job.key);
  RQ_CHECK(line.turn.is_linked() && line.first == job.position);
  turns_.erase(turns_.iterator_to(line));
  line.positions.erase_through(job.position);
  ++line.started.held;
  ++line.started.unsent;
  settle(line);
}

void KeyLines::erase_through(Key key, Position through) {
  Line& line = lines_.at(key);
  line.positions.erase_through(through);
  settle(line);
}

void KeyLines::erase_through(Position through) {
  while (!by_first_.empty() && by_first_.begin()->first <= through) erase_through(by_first_.begin()->key, through);
}

void KeyLines::park(Job job) {
  Line& line = lines_.at(job.key);
  if (!line.parked) line.parked = std::make_unique<storage::PositionSet>();
  line.parked->insert(job.position);
  settle(line);
}

std::optional<KeyLines::Job> KeyLines::first_retry() const {
  return retries_.empty() ? std::nullopt : std::optional(Job{retries_.front().key, retries_.front().parked->front().first});
}

void KeyLines::unpark(Job job) {
  Line& line = lines_.at(job.key);
  RQ_CHECK(line.retry.is_linked() && line.parked->front().first == job.position);
  retries_.erase(retries_.iterator_to(line));
  line.parked->erase_through(job.position);
  if (line.parked->empty()) line.parked.reset();
  settle(line);
}

// --- slots and the rate

bool KeyLines::has_free_slot(Key key) const {
  const auto line = lines_.find(key);
  return limits_.slots == 0 || line == lines_.end() || line->second.started.held < limits_.slots;
}

bool KeyLines::may_restart(Key key) const { return starts_left(lines_.at(key)) > 0; }

void KeyLines::restart(Key key) {
  Line& line = lines_.at(key);
  ++line.started.unsent;
  settle(line);
}

void KeyLines::sent(Key key, Instant now) {
  Line& line = lines_.at(key);
  now_ = std::max(now_, now);
  if (limits_.interval_ns > 0) line.paced = std::clamp(line.paced + limits_.interval_ns, now + -Rate::kSlackNs, now);
  RQ_CHECK(line.started.unsent-- > 0);
  settle(line);
}

void KeyLines::take_back(Key key) {
  Line& line = lines_.at(key);
  RQ_CHECK(line.started.unsent-- > 0);
  settle(line);
}

void KeyLines::hold(Key key) {
  Line& line = line_of(key);
  ++line.started.held;
  settle(line);
}

void KeyLines::release(Key key) {
  Line& line = lines_.at(key);
  RQ_CHECK(line.started.held-- > 0);
  settle(line);
}

// --- pauses, and time

void KeyLines::pause_until(Key key, Instant until) {
  Line& line = line_of(key);
  line.paused_until = std::max(line.paused_until, until);
  settle(line);
}

void KeyLines::pause_for(Key key, std::int64_t ns) { new_pauses_.emplace_back(key, ns); }

void KeyLines::back_off_until(Key key, Instant until) {
  Line& line = lines_.at(key);
  line.backs_off_until = std::max(line.backs_off_until, until);
  settle(line);
}

void KeyLines::end_back_off(Key key) {
  Line& line = lines_.at(key);
  line.backs_off_until = kLongAgo;
  settle(line);
}

std::vector<KeyPause> KeyLines::pauses() const {
  RQ_CHECK(new_pauses_.empty());
  std::vector<KeyPause> pauses;
  for (const auto& [key, line] : lines_)
    if (now_ < paused_until(key)) pauses.push_back({key, paused_until(key)});
  return pauses;
}

void KeyLines::wake(Instant now) {
  now_ = std::max(now_, now);
  if (!new_pauses_.empty())
    for (const auto& [key, ns] : std::exchange(new_pauses_, {})) pause_until(key, now + ns);
  for (std::size_t left = kWakeSlice; left > 0 && !by_wake_.empty() && by_wake_.begin()->wakes_at <= now_; --left)
    settle(*by_wake_.begin());
}

Instant KeyLines::next_deadline() const {
  if (!new_pauses_.empty()) return Instant{};
  return by_wake_.empty() ? Instant::never() : by_wake_.begin()->wakes_at;
}

// --- audit

void KeyLines::add_waiting_to(storage::PositionSet& positions) const {
  const auto add = [&](const storage::Range& range) { positions.insert(range); };
  for (const auto& [key, line] : lines_) {
    line.positions.for_each_range(add);
    if (line.parked) line.parked->for_each_range(add);
  }
}

void KeyLines::digest(Hasher& hasher) const {
  for (const auto& [key, line] : lines_)
    for (const std::uint64_t value :
         {key, std::uint64_t{line.started.held}, line.counts.waiting, line.first, static_cast<std::uint64_t>(line.wakes_at.ns)})
      hasher.add(value);
  for (const Line& line : turns_) hasher.add(line.key);
}

void KeyLines::check_invariants(std::map<Key, Started> started) const {
  std::uint64_t waiting = 0, startable = 0;
  for (const auto& [key, line] : lines_) {
    RQ_CHECK(line.started == started[key]);
    RQ_CHECK(line.started.held + line.counts.waiting > 0 || line.by_wake.is_linked());  // I4
    const bool is_open = opens_at(line) <= now_, may_start = !line.positions.empty() && has_free_slot(key);
    RQ_CHECK(line.turn.is_linked() == (is_open && may_start) || line.wakes_at <= now_);  // I1
    RQ_CHECK(line.retry.is_linked() == (is_open && line.parked) || line.wakes_at <= now_);
    RQ_CHECK(line.by_first.is_linked() != line.positions.empty());
    waiting += line.counts.waiting;
    startable += line.counts.startable;
  }
  RQ_CHECK(started.size() == lines_.size() && waiting == totals_.waiting && startable == totals_.startable);
}

}  // namespace rq::queue
