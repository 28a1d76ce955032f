// The messages that a Channel would not get if it were created now: redriven copies, and those that are cancelled for it. An
// ordinary Channel has finished them, and whoever has no state asks here. This is a view for one step of a turn.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/queue/node/shared.h"
#include "core/storage/format/cancelled_set.h"

namespace rq::queue {

class Withheld {
 public:
  Withheld(const Topic& topic, std::string_view channel);  // The empty name stands for any first Channel.

  // As in storage::PositionSet.
  std::optional<Position> next_set(Position from) const;
  Position next_clear(Position from) const;
  std::uint64_t count_between(Position after, Position last) const;

 private:
  const storage::PositionSet* redriven_;
  std::array<const storage::CancelledSet*, 2> cancelled_;
};

}  // namespace rq::queue
