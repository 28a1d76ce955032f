// How much one turn delivers. Frames leave only when a turn ends, and FINs and barriers are seen only between turns: short turns
// keep consumers and the disk busy beside the loop, and frames in the processor's cache until they are sent.
//
//  I1 A batch may begin while anything is left, so every turn can deliver one.
//  I2 What is published in a turn adds what its deliveries will cost: publishers cannot crowd consumers out.
#pragma once

#include <algorithm>
#include <cstdint>

namespace rq::queue {

class TurnAllowance {
 public:
  static constexpr std::uint64_t kBytes = 128 << 10;
  static constexpr std::uint64_t kMessageBytes = 512;       // a message costs about as much as copying so many
  static constexpr std::uint64_t kBatchBytesMin = 8 << 10;  // for its system calls

  bool left() const { return spent_ < kBytes + earned_; }
  void delivered(std::uint64_t messages, std::uint64_t bytes) { spent_ += cost(messages, bytes); }
  void published(std::uint64_t messages, std::uint64_t bytes, std::uint64_t channels) {
    earned_ += channels * cost(messages, bytes);
  }
  void use_up() { spent_ += kBytes + earned_; }
  void end_turn() { spent_ = earned_ = 0; }

 private:
  static std::uint64_t cost(std::uint64_t messages, std::uint64_t bytes) {
    return messages == 0 ? 0 : std::max(bytes + messages * kMessageBytes, kBatchBytesMin);
  }
  std::uint64_t spent_ = 0, earned_ = 0;
};

}  // namespace rq::queue
