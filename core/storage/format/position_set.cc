#include "core/storage/format/position_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"

namespace rq::storage {
namespace {

std::uint64_t length(const Range& range) { return range.last - range.first + 1; }

template <class Vector>
auto iterator_at(Vector& vector, std::size_t index) {
  return vector.begin() + static_cast<std::ptrdiff_t>(index);
}

}  // namespace

PositionSet::PositionSet(std::initializer_list<Position> positions) {
  for (const Position position : positions) insert(position);
}

// The first range that ends at or after `position`.
std::optional<PositionSet::Place> PositionSet::first_reaching(Position position) const {
  if (empty() || position > highest()) return std::nullopt;
  const auto chunk =
      std::partition_point(chunks_.begin(), chunks_.end(), [position](const Chunk& each) { return each.back().last < position; });
  const auto range =
      std::partition_point(chunk->begin(), chunk->end(), [position](const Range& each) { return each.last < position; });
  return Place{static_cast<std::size_t>(chunk - chunks_.begin()), static_cast<std::size_t>(range - chunk->begin())};
}

std::optional<Position> PositionSet::next_set(Position from) const {
  const std::optional<Place> place = first_reaching(from);
  if (!place) return std::nullopt;
  return std::max(from, chunks_[place->chunk][place->index].first);
}

Position PositionSet::next_clear(Position from) const {
  const std::optional<Place> place = first_reaching(from);
  if (!place) return from;
  const Range& range = chunks_[place->chunk][place->index];
  return range.first <= from ? range.last + 1 : from;
}

void PositionSet::insert(Range range) {
  range.first = std::max<Position>(range.first, 1);
  if (range.first > range.last) return;
  const std::optional<Place> place = first_reaching(range.first - 1);
  if (!place) return append(range);
  Range& joined = chunks_[place->chunk][place->index];
  if (joined.first - 1 > range.last) return insert_before(*place, range);
  const std::uint64_t ranges_before = range_count_;
  size_ -= length(joined);
  joined.first = std::min(joined.first, range.first);
  joined.last = absorb_after(*place, std::max(joined.last, range.last));
  size_ += length(joined);
  if (range_count_ == ranges_before) return;
  join_if_small(place->chunk + 1);
  join_if_small(place->chunk);
  if (place->chunk > 0) join_if_small(place->chunk - 1);
}

void PositionSet::append(Range range) {
  if (chunks_.empty() || chunks_.back().size() == kChunkRanges) chunks_.emplace_back();
  chunks_.back().push_back(range);
  size_ += length(range);
  ++range_count_;
}

void PositionSet::insert_before(Place place, Range range) {
  constexpr std::size_t kHalf = kChunkRanges / 2;
  if (chunks_[place.chunk].size() == kChunkRanges) {
    Chunk upper(iterator_at(chunks_[place.chunk], kHalf), chunks_[place.chunk].end());
    chunks_[place.chunk].resize(kHalf);
    chunks_.insert(iterator_at(chunks_, place.chunk + 1), std::move(upper));
    if (place.index >= kHalf) place = {place.chunk + 1, place.index - kHalf};
  }
  chunks_[place.chunk].insert(iterator_at(chunks_[place.chunk], place.index), range);
  size_ += length(range);
  ++range_count_;
}

// Removes the ranges after `place` that overlap or touch the positions up to `last`. Returns the end of their union. The range at
// `place` does not move.
Position PositionSet::absorb_after(Place place, Position last) {
  for (std::size_t number = place.chunk, from = place.index + 1; number < chunks_.size(); from = 0) {
    Chunk& chunk = chunks_[number];
    auto end = iterator_at(chunk, from);
    for (; end != chunk.end() && end->first - 1 <= last; ++end) {
      last = std::max(last, end->last);
      size_ -= length(*end);
      --range_count_;
    }
    const bool stopped = end != chunk.end();
    chunk.erase(iterator_at(chunk, from), end);
    if (stopped) break;
    if (chunk.empty()) {
      chunks_.erase(iterator_at(chunks_, number));
    } else {
      ++number;
    }
  }
  return last;
}

// Restores I2 for `chunk` and the one after it.
void PositionSet::join_if_small(std::size_t chunk) {
  if (chunk + 1 >= chunks_.size() || chunks_[chunk].size() + chunks_[chunk + 1].size() > kChunkRanges / 2) return;
  chunks_[chunk].insert(chunks_[chunk].end(), chunks_[chunk + 1].begin(), chunks_[chunk + 1].end());
  chunks_.erase(iterator_at(chunks_, chunk + 1));
}

void PositionSet::erase_through(Position through) {
  if (empty() || through < front().first) return;
  const Place kept = through < highest() ? *first_reaching(through + 1) : Place{chunks_.size() - 1, chunks_.back().size()};
  for (std::size_t number = 0; number <= kept.chunk; ++number) {
    const std::size_t count = number < kept.chunk ? chunks_[number].size() : kept.index;
    for (std::size_t index = 0; index < count; ++index) size_ -= length(chunks_[number][index]);
    range_count_ -= count;
  }
  chunks_.erase(chunks_.begin(), iterator_at(chunks_, kept.chunk));
  Chunk& chunk = chunks_.front();
  chunk.erase(chunk.begin(), iterator_at(chunk, kept.index));
  if (!chunk.empty() && chunk.front().first <= through) {
    size_ -= through - chunk.front().first + 1;
    chunk.front().first = through + 1;
  }
  join_if_small(0);
}

std::vector<Range> PositionSet::ranges() const {
  std::vector<Range> all;
  all.reserve(range_count_);
  for (const Chunk& chunk : chunks_) all.insert(all.end(), chunk.begin(), chunk.end());
  return all;
}

void PositionSet::check_invariants() const {
  std::uint64_t positions = 0, count = 0;
  Position before = 0;
  for_each_range([&](const Range& range) {
    RQ_CHECK(range.first > 0 && range.first <= range.last && (count == 0 || range.first - 1 > before));
    before = range.last;
    positions += length(range);
    ++count;
  });
  RQ_CHECK(positions == size_ && count == range_count_);
  for (std::size_t number = 0; number < chunks_.size(); ++number) {
    RQ_CHECK(chunks_[number].size() <= kChunkRanges && (!chunks_[number].empty() || chunks_.size() == 1));
    RQ_CHECK(number == 0 || chunks_[number - 1].size() + chunks_[number].size() > kChunkRanges / 2);
  }
}

}  // namespace rq::storage
