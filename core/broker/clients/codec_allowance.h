// How much compression the event loop does by itself in one turn, for all connections together. The rest goes to workers.
// A hand-over costs more than a small piece does, but every other client waits for what the loop computes.
// The costs are estimates and not measurements, so the same input always leads to the same choice.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/io/turn.h"

namespace rq::broker {

class CodecAllowance {
 public:
  static constexpr std::size_t kTurnNs = 256 * 1024;

  explicit CodecAllowance(const io::Turn& turn) : turn_(turn) {}

  std::size_t left_ns() const { return spent_in_ == turn_.turns() ? left_ns_ : kTurnNs; }
  void spend(std::size_t ns) {
    left_ns_ = left_ns() - std::min(left_ns(), ns);
    spent_in_ = turn_.turns();
  }

 private:
  const io::Turn& turn_;
  std::uint64_t spent_in_ = 0;
  std::size_t left_ns_ = kTurnNs;
};

}  // namespace rq::broker
