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
#pragma once

#include <array>
#include <cstdint>

#include "core/storage/format/checkpoint.h"

namespace rq::queue {

// The node's budget as it is, or as a forecast expects it.
struct GapUse {
  std::uint64_t bytes_max = 0, bytes_used = 0;
  std::uint64_t largest_bytes = 0;  // at least half of what the largest holder has

  void replace(std::uint64_t before, std::uint64_t after);  // the bytes of one Channel
};

// limits.node_gap_bytes, shared by all Channels.
struct GapBudget {
  std::uint64_t bytes_max = 0;
  std::uint64_t bytes_used = 0;
  std::array<std::uint32_t, 64> holders{};  // by the highest bit of their bytes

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
  static constexpr std::uint64_t kFreeShareParts = 256;  // I3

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
  // True if the node's budget pauses the Channel. That can end without any event of this Channel.
  bool over_budget(const GapLoad& load, Place place) const;
  // Replaces this Channel's part of the budget.
  void charge(const GapLoad& load);

 private:
  std::uint64_t checkpoint_bytes_;
  GapBudget* budget_;
  std::uint64_t charged_bytes_ = 0;
};

}  // namespace rq::queue
