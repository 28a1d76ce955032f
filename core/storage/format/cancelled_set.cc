#include "core/storage/format/cancelled_set.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"

namespace rq::storage {

CancelledRun CancelledSet::expand(std::uint64_t block, const Run& run, Position from) {
  const Position base = block * kBlockPositions, first = std::max(base + run.first, from);
  return {{first, base + run.last}, run.first_id + (first - base - run.first)};
}

std::optional<CancelledRun> CancelledSet::run_from(Position from) const {
  for (auto block = blocks_.lower_bound(from / kBlockPositions); block != blocks_.end(); ++block) {
    const Position base = block->first * kBlockPositions;
    const auto run = std::ranges::lower_bound(block->second, from - std::min(from, base), {}, &Run::last);
    if (run != block->second.end()) return expand(block->first, *run, from);
  }
  return std::nullopt;
}

bool CancelledSet::contains(Position position) const {
  const std::optional<CancelledRun> run = run_from(position);
  return run && run->positions.first == position;
}

void CancelledSet::insert(Position position, MessageId id) {
  std::vector<Run>& runs = blocks_[position / kBlockPositions];
  const auto offset = static_cast<std::uint32_t>(position % kBlockPositions);
  const Run added{id, offset, offset};
  const auto next = std::ranges::lower_bound(runs, offset, {}, &Run::last);
  if (next != runs.end() && next->first <= offset) return;
  ++size_;
  const auto joins = [](const Run& left, const Run& right) {
    return left.last + 1 == right.first && left.first_id + (right.first - left.first) == right.first_id;
  };
  const bool joins_previous = next != runs.begin() && joins(*std::prev(next), added);
  const bool joins_next = next != runs.end() && joins(added, *next);
  if (joins_previous && joins_next) {
    std::prev(next)->last = next->last;
    runs.erase(next);
    --run_count_;
    if (runs.capacity() > 2 * runs.size() + 2) runs.shrink_to_fit();
  } else if (joins_previous) {
    std::prev(next)->last = offset;
  } else if (joins_next) {
    *next = {id, offset, next->last};
  } else {
    runs.insert(next, added);
    ++run_count_;
  }
}

void CancelledSet::erase(Range positions) {
  if (positions.first > positions.last) return;
  auto block = blocks_.lower_bound(positions.first / kBlockPositions);
  while (block != blocks_.end() && block->first <= positions.last / kBlockPositions) {
    const Position base = block->first * kBlockPositions;
    const auto first = static_cast<std::uint32_t>(std::max(positions.first, base) - base);
    const auto last = static_cast<std::uint32_t>(std::min(positions.last - base, kBlockPositions - 1));
    std::vector<Run>& runs = block->second;
    const auto begin = std::ranges::lower_bound(runs, first, {}, &Run::last);
    const auto end = std::ranges::upper_bound(runs, last, {}, &Run::first);
    std::vector<Run> remains;
    for (auto run = begin; run != end; ++run) {
      size_ -= std::min(run->last, last) - std::max(run->first, first) + 1;
      if (run->first < first) remains.push_back({run->first_id, run->first, first - 1});
      if (run->last > last) remains.push_back({run->first_id + (last + 1 - run->first), last + 1, run->last});
    }
    run_count_ -= runs.size();
    runs.insert(runs.erase(begin, end), remains.begin(), remains.end());
    run_count_ += runs.size();
    if (runs.capacity() > 2 * runs.size() + 2) runs.shrink_to_fit();
    block = runs.empty() ? blocks_.erase(block) : std::next(block);
  }
}

void CancelledSet::check_invariants() const {
  std::uint64_t messages = 0, count = 0;
  for (const auto& [block, runs] : blocks_) {
    RQ_CHECK(!runs.empty() && runs.back().last < kBlockPositions);
    for (std::size_t i = 0; i < runs.size(); ++i) {
      RQ_CHECK(runs[i].first <= runs[i].last && (i == 0 || runs[i - 1].last < runs[i].first));
      messages += runs[i].last - runs[i].first + 1;
    }
    count += runs.size();
  }
  RQ_CHECK(messages == size_ && count == run_count_);
}

}  // namespace rq::storage
