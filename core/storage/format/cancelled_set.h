// A set of cancelled messages, each with its position and its id. Messages whose positions and ids both follow each other are
// stored as one run, and the runs lie in blocks of positions, so that an insertion moves a few KiB at most.
//
//  I1 The runs of a block ascend and do not overlap. No run crosses the end of its block, and no block is empty.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/storage/format/types.h"

namespace rq::storage {

struct CancelledRun {
  Range positions;
  MessageId first_id = 0;

  MessageId id_at(Position position) const { return first_id + (position - positions.first); }
  bool operator==(const CancelledRun&) const = default;
};

class CancelledSet {
 public:
  static constexpr Position kBlockPositions = 1'024;
  // Memory, with the allocator's overhead and the spare capacity of arrays.
  static constexpr std::uint64_t kRunBytes = 32, kBlockBytes = 96;

  bool empty() const { return blocks_.empty(); }
  std::uint64_t size() const { return size_; }  // in messages
  std::uint64_t run_count() const { return run_count_; }
  std::uint64_t memory_bytes() const { return run_count_ * kRunBytes + blocks_.size() * kBlockBytes; }

  std::optional<CancelledRun> run_from(Position from) const;  // the first run that reaches `from`, without what lies before
  bool contains(Position position) const;

  void insert(Position position, MessageId id);  // A position that it has already keeps its id.
  void erase(Range positions);

  template <class F>
  void for_each_run(Position from, F&& f) const {
    for (auto block = blocks_.lower_bound(from / kBlockPositions); block != blocks_.end(); ++block)
      for (const Run& run : block->second)
        if (block->first * kBlockPositions + run.last >= from) f(expand(block->first, run, from));
  }
  void check_invariants() const;

 private:
  struct Run {
    MessageId first_id;
    std::uint32_t first, last;  // within the block
  };
  static CancelledRun expand(std::uint64_t block, const Run& run, Position from);

  std::map<std::uint64_t, std::vector<Run>> blocks_;  // by position / kBlockPositions
  std::uint64_t size_ = 0, run_count_ = 0;
};

struct ChannelCancellations {
  CancelledSet cancelled;
  CancelledSet too_late;  // The Channel had finished these before they were cancelled, for it or for all.
};
using Cancellations = std::map<std::string, ChannelCancellations, std::less<>>;  // by Channel; the empty name stands for all

}  // namespace rq::storage
