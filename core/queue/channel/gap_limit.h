// How far a Channel may run ahead of its unfinished messages. The gaps that they leave between finished ranges take room in the
// Channel's checkpoint and in the node's memory. When either is used up, first deliveries pause (R23).
//
//  I1 Only a first delivery raises the checkpoint's bound: a REQ or a timeout leaves it unchanged, and a FIN replaces a message
//     with at most one range, which is smaller. So redelivery never has to pause.
//  I2 A pause ends. Messages inside gaps have headroom above the limit for messages ahead, since finishing them usually closes
//     gaps, and the oldest unfinished message is always admitted.
//  I3 A Channel within its free share does not pause because others have used up the node's budget.
//  I4 When the budget is short, the largest holders pause first. A smaller one goes on until it holds a share of what is left
//     below a ceiling, an eighth above the budget. No Channel counts for more than the budget, so one alone never takes that.
//  I5 What small holders take by I4 is borrowed. It does not make the budget short, so it never pauses a larger holder.
//  I6 A checkpoint is written beside the last one, and no FIN is stored without it. So a Channel also pauses before its next one
//     outgrows the volume, unless that one is small.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "core/storage/format/checkpoint.h"

namespace rq::queue {

// The node's budget as it is, or as a forecast expects it.
struct GapUse {
  std::uint64_t bytes_max = 0, bytes_used = 0;
  std::uint64_t largest_bytes = 0;  // at least half of what the largest holder has

  void replace(std::uint64_t before, std::uint64_t after);  // the bytes of one Channel
};

// limits.node_gap_bytes and the volume's room for checkpoints, shared by all Channels.
struct GapBudget {
  std::uint64_t bytes_max = 0;
  std::uint64_t bytes_used = 0;
  std::array<std::uint32_t, 64> holders{};  // by the highest bit of their bytes
  std::uint64_t bytes_borrowed = 0;         // of those used (I5)
  std::uint64_t volume_room = UINT64_MAX;   // for one more file, by the latest reading and the checkpoints since
  std::uint64_t unstored_bytes = 0;         // So much will the next checkpoints add to the stored ones.

  GapUse use() const;
};

// What a Channel holds above its floor.
struct GapLoad {
  std::uint64_t in_flight = 0;      // their memory is bounded by the node's message slots
  std::uint64_t returned = 0;       // delivered before, and waiting to be delivered again
  std::uint64_t ranges = 0;         // of finished or dropped positions
  std::uint64_t deferred_runs = 0;  // they are not part of a checkpoint
  std::uint64_t highest = 0;        // the last position that the checkpoint can name after the next deliveries
};

class GapLimit {
 public:
  // After a rollback, a released Broker adds up to its default window of messages to what it finds.
  static constexpr std::uint64_t kRollbackBytes = 65'536 * storage::kCheckpointMessageBytes;
  // For the messages and ranges of one checkpoint.
  static constexpr std::uint64_t kCheckpointBytes = storage::kCheckpointFileBytesMax - storage::kCheckpointFixedBytes -
                                                    storage::kListedPositionsMax * storage::kCheckpointPositionBytes -
                                                    kRollbackBytes;
  // Memory, with the allocator's overhead and the spare capacity of arrays.
  static constexpr std::uint64_t kReturnedBytes = 288;
  static constexpr std::uint64_t kRangeBytes = 32;
  static constexpr std::uint64_t kDeferredRunBytes = 40;
  static constexpr std::uint64_t kFreeShareParts = 256;              // I3
  static constexpr std::uint64_t kSmallCheckpointBytes = 256 << 10;  // I6

  enum class Place : std::uint8_t {
    oldest,  // right above the floor
    inside,  // below a position that was delivered or finished
    ahead,
  };

  static std::uint64_t memory_bytes(const GapLoad& load);
  // How near a Channel with this load is to a pause, from 0 to 100. The budget includes the load. Messages in flight are left
  // out.
  static std::uint64_t percent_used(const GapLoad& load, std::uint64_t checkpoint_bytes, const GapUse& node);

  // Without a budget only the checkpoint limits the Channel.
  GapLimit(std::uint64_t checkpoint_bytes, GapBudget* budget) : checkpoint_bytes_(checkpoint_bytes), budget_(budget) {}
  ~GapLimit() { charge({}); }
  GapLimit(const GapLimit&) = delete;
  GapLimit& operator=(const GapLimit&) = delete;

  // How many messages at that place may be delivered for the first time now.
  std::uint64_t room(const GapLoad& load, Place place) const;
  // True if the node's budget or the volume pauses the Channel. That can end without any event of this Channel.
  bool over_budget(const GapLoad& load, Place place) const;
  bool outgrows_volume(const GapLoad& load, Place place) const;
  // Replaces this Channel's part of the budget.
  void charge(const GapLoad& load);
  // The Channel's files hold this load. One without files never says so, and the volume does not limit it.
  void on_stored(const GapLoad& load);

 private:
  void charge_memory(std::uint64_t bytes);

  std::uint64_t checkpoint_bytes_;
  GapBudget* budget_;
  std::uint64_t charged_bytes_ = 0, borrowed_bytes_ = 0, unstored_bytes_ = 0;
  std::optional<std::uint64_t> stored_bytes_;
};

}  // namespace rq::queue
