#include "core/queue/channel/key_lines.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace rq::queue {

void KeyLines::set_slots(std::uint64_t slots) {
  RQ_CHECK(slots > 0);
  if (std::exchange(slots_, slots) == slots) return;
  for (Line& line : by_first_) settle(line);
}

KeyLines::Line& KeyLines::line_of(Key key) {
  RQ_CHECK(key != 0);
  Line& line = lines_[key];
  line.key = key;
  return line;
}

void KeyLines::settle(Line& line) {
  const auto replace = [](std::uint64_t& total, std::uint64_t& part, std::uint64_t value) {
    total = total - std::exchange(part, value) + value;
  };
  replace(waiting_, line.waiting, line.positions.size());
  replace(startable_, line.startable, std::min(line.waiting, slots_ - std::min(slots_, line.held)));
  replace(ranges_, line.ranges, line.positions.range_count());
  if (const Position first = line.waiting > 0 ? line.positions.front().first : 0; first != line.first) {
    if (line.first != 0) by_first_.erase(by_first_.iterator_to(line));
    line.first = first;
    if (first != 0) by_first_.insert(by_first_.end(), line);
  }
  if (line.startable > 0 && !line.turn.is_linked()) turns_.push_back(line);
  if (line.startable == 0 && line.turn.is_linked()) turns_.erase(turns_.iterator_to(line));
  if (line.held == 0 && line.waiting == 0) return void(lines_.erase(Key{line.key}));
  // A line that has shrunk still has its capacity, which nobody is charged for. A copy has none to spare.
  line.ranges_peak = std::max(line.ranges_peak, line.ranges);
  if (line.ranges_peak <= 2 * line.ranges + 2) return;
  line.positions = storage::PositionSet(line.positions);
  line.ranges_peak = line.ranges;
}

// --- waiting jobs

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
  RQ_CHECK(line.startable > 0 && line.first == job.position);
  turns_.erase(turns_.iterator_to(line));
  line.positions.erase_through(job.position);
  ++line.held;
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

// --- slots

void KeyLines::hold(Key key) {
  Line& line = line_of(key);
  ++line.held;
  settle(line);
}

void KeyLines::free_through(std::uint64_t number) {
  for (; !finishing_.empty() && finishing_.front().number <= number; finishing_.pop_front()) {
    Line& line = lines_.at(finishing_.front().key);
    RQ_CHECK(line.held > 0);
    --line.held;
    settle(line);
  }
}

// --- audit

void KeyLines::add_waiting_to(storage::PositionSet& positions) const {
  for (const Line& line : by_first_) line.positions.for_each_range([&](const storage::Range& range) { positions.insert(range); });
}

void KeyLines::digest(Hasher& hasher) const {
  for (const auto& [key, line] : lines_)
    for (const std::uint64_t value : {std::uint64_t{key}, line.held, line.waiting, line.first}) hasher.add(value);
  for (const Line& line : turns_) hasher.add(line.key);
}

void KeyLines::check_invariants(std::map<Key, std::uint64_t> unfinished) const {
  for (const Finish& finish : finishing_) ++unfinished[finish.key];
  std::uint64_t waiting = 0, startable = 0;
  for (const auto& [key, line] : lines_) {
    RQ_CHECK(line.held == unfinished[key] && line.held + line.waiting > 0 && line.waiting == line.positions.size());
    RQ_CHECK(line.turn.is_linked() == (line.waiting > 0 && line.held < slots_));
    RQ_CHECK(line.by_first.is_linked() == (line.waiting > 0));
    waiting += line.waiting;
    startable += line.startable;
  }
  RQ_CHECK(unfinished.size() == lines_.size() && waiting == waiting_ && startable == startable_);
}

}  // namespace rq::queue
