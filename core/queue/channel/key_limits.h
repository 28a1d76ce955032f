// What a Channel allows each key, and the memory that all Channels' lines of keys share.
#pragma once

#include <cstdint>

#include "core/base/time.h"
#include "core/storage/format/types.h"

namespace rq::queue {

struct KeyLimits {
  std::uint64_t slots = 0;       // max_running_per_key; 0 means no limit
  std::int64_t interval_ns = 0;  // between two starts at rate_per_key; likewise

  bool any() const { return slots > 0 || interval_ns > 0; }
  bool keeps_order() const { return slots == 1; }
  bool operator==(const KeyLimits&) const = default;
};

struct KeyPause {
  storage::KeyHash key = 0;
  Instant until;
};

// A quarter is divided among the Channels, so none stops because others have read ahead. Beyond that share, longer lines only add
// fairness while some key has a turn, so such a Channel leaves the third quarter to those whose keys are all blocked.
struct KeyBudget {
  std::uint64_t bytes_max = 0, bytes_used = 0;
  std::uint64_t channels = 0;

  bool has_room(std::uint64_t own_bytes, bool has_turn) const {
    const std::uint64_t quarter = bytes_max / 4;
    return own_bytes < quarter / channels || bytes_used < quarter * (has_turn ? 2 : 3);
  }
};

}  // namespace rq::queue
