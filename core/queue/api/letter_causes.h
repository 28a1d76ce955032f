// Why the messages of a dead-letter Topic were moved there.
//
// A stored message has no place for that, so it is kept in memory: a restart forgets it, and so do more than kRunsMax changes
// of the cause. Letters that follow each other with the same cause take one entry, so this reaches further
// back in a flood of letters than their saved origins do (jobs/letter_origins.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/queue/channel/dead_letter_rules.h"
#include "core/storage/format/types.h"

namespace rq::queue {

inline constexpr const char* kLetterCauses[] = {"", "attempts", "age", "moved", "rejected"};  // in the order of DeadLetterCause

struct LetterCause {
  DeadLetterCause cause = DeadLetterCause::none;
  std::uint16_t deliveries = 0;  // by the Channel that it has left
  bool operator==(const LetterCause&) const = default;
};

class LetterCauses {
 public:
  static constexpr std::size_t kRunsMax = 1'024;

  // Positions rise from call to call.
  void add(storage::Position position, LetterCause cause) {
    if (cause.cause == DeadLetterCause::none) return;
    if (!runs_.empty() && runs_.back().last + 1 == position && runs_.back().cause == cause) {
      runs_.back().last = position;
      return;
    }
    if (runs_.size() == kRunsMax) runs_.erase(runs_.begin());
    runs_.push_back({position, position, cause});
  }

  std::optional<LetterCause> at(storage::Position position) const {
    const auto run = std::ranges::lower_bound(runs_, position, {}, &Run::last);
    return run != runs_.end() && run->first <= position ? std::optional(run->cause) : std::nullopt;
  }

 private:
  struct Run {
    storage::Position first, last;
    LetterCause cause;
  };
  std::vector<Run> runs_;
};

}  // namespace rq::queue
