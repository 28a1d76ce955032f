// A set of positions, stored as ranges. Memory and time depend on the number of ranges, not on their length. The ranges lie in
// sorted chunks, so that a change in the middle of a large set moves a few KiB and a small set is one array.
//
//  I1 Ranges ascend and do not touch each other. Position 0 is never a member.
//  I2 A chunk has at most kChunkRanges ranges, and two neighbouring chunks together have more than half of that.
//  I3 Only the single chunk of an empty set is empty. It is kept, so that a set that fills and drains allocates nothing.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <vector>

#include "core/storage/format/types.h"

namespace rq::storage {

class PositionSet {
 public:
  static constexpr std::size_t kChunkRanges = 256;

  PositionSet() = default;
  PositionSet(std::initializer_list<Position> positions);

  bool empty() const { return range_count_ == 0; }
  std::uint64_t size() const { return size_; }  // in positions
  std::uint64_t range_count() const { return range_count_; }
  Range front() const { return chunks_.front().front(); }  // of a set that is not empty
  Position highest() const { return empty() ? 0 : chunks_.back().back().last; }

  bool contains(Position position) const { return next_set(position) == position; }
  // The smallest position >= from that is in the set.
  std::optional<Position> next_set(Position from) const;
  // The smallest position >= from that is not in the set.
  Position next_clear(Position from) const;

  void insert(Position position) { insert(Range{position, position}); }
  void insert(Range range);
  // Removes every position <= through.
  void erase_through(Position through);

  // Ascending.
  template <class F>
  void for_each_range(F&& f) const {
    for (const Chunk& chunk : chunks_)
      for (const Range& range : chunk) f(range);
  }
  std::vector<Range> ranges() const;

  bool operator==(const PositionSet& other) const { return ranges() == other.ranges(); }
  void check_invariants() const;

 private:
  using Chunk = std::vector<Range>;
  struct Place {
    std::size_t chunk = 0, index = 0;
  };

  std::optional<Place> first_reaching(Position position) const;
  void append(Range range);
  void insert_before(Place place, Range range);
  Position absorb_after(Place place, Position last);
  void join_if_small(std::size_t chunk);

  std::vector<Chunk> chunks_;
  std::uint64_t size_ = 0;
  std::uint64_t range_count_ = 0;
};

}  // namespace rq::storage
