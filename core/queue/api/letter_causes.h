// Why the messages of a dead-letter Topic were moved there.
#pragma once

#include <cstdint>

#include "core/queue/channel/dead_letter_rules.h"
#include "core/storage/format/types.h"

namespace rq::queue {

inline constexpr const char* kLetterCauses[] = {"", "attempts", "age", "moved", "rejected"};  // in the order of DeadLetterCause

struct LetterCause {
  DeadLetterCause cause = DeadLetterCause::none;
  std::uint16_t deliveries = 0;  // by the Channel that it has left
  bool operator==(const LetterCause&) const = default;
};

}  // namespace rq::queue
