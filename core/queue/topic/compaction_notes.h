// What compaction remembers about the sealed segments of one Topic.
#pragma once

#include <cstdint>
#include <map>

#include "core/storage/format/types.h"

namespace rq::queue {

struct CompactionNotes {
  struct Measured {
    std::uint64_t live_max = 0;    // The segment can halve only with at most so many live messages.
    std::uint64_t gain_bytes = 0;  // It is 0 if the segment had more of them.
  };
  std::map<storage::LogIndex, Measured> measured;  // by base
  storage::LogIndex hurried_through = 0;           // A short volume has asked for the segments up to this base.

  std::uint64_t gain_bytes(storage::LogIndex base) const {
    const auto found = measured.find(base);
    return found == measured.end() ? 0 : found->second.gain_bytes;
  }
};

}  // namespace rq::queue
