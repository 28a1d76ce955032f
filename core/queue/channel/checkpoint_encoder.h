// Turns the state of a Channel at one moment into the bytes of its checkpoint, without holding up the event loop. A small
// checkpoint is done when the constructor returns. A large one is copied in slices, one slice a turn, and encoded by a worker,
// while the Channel goes on.
//
//  I1 The bytes describe the Channel as it was when the encoder was constructed.
//  I2 The Channel outlives the encoder, and an encoder that is not done() is destroyed only with its process.
#pragma once

#include <cstdint>
#include <string>

#include "core/io/ports.h"
#include "core/queue/channel/channel.h"
#include "core/storage/format/checkpoint.h"

namespace rq::queue {

class CheckpointEncoder {
 public:
  static constexpr std::size_t kSliceMessages = 8'192;          // copied in one turn
  static constexpr std::uint64_t kInlineBytesMax = 1ull << 20;  // by the bound of the file; encoded without a worker

  // By the bound of its ranges and returned messages. Writing it takes longer than the fsyncs around it.
  static bool is_large(const GapLoad& load) {
    return load.returned * storage::kCheckpointMessageBytes + load.ranges * storage::kCheckpointRangeBytes > kInlineBytesMax;
  }

  // `when_done` runs at depth 0 of a later turn, unless the encoder is done at once.
  CheckpointEncoder(io::Host& host, Channel& channel, void* self, void (*when_done)(void*));
  CheckpointEncoder(const CheckpointEncoder&) = delete;
  CheckpointEncoder& operator=(const CheckpointEncoder&) = delete;

  bool done() const { return step_ == Step::done; }
  bool packs() const { return !snapshot_.packed.empty(); }
  std::string take_file() { return std::move(file_); }

 private:
  enum class Step : std::uint8_t { copying, encoding, done };
  void copy_slice();
  void on_op(io::Op& op);
  static void encode(void* self) noexcept;

  io::Host& host_;
  Channel& channel_;
  void* self_;
  void (*when_done_)(void*);
  const bool as_if_large_;  // in simulation: a small Channel takes the path of a large one
  io::Op op_;
  Step step_ = Step::copying;
  storage::ChannelSnapshot snapshot_;
  std::string file_;
};

}  // namespace rq::queue
