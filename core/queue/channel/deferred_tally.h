// How many of a Topic's messages that were published with a delay are not due yet, without a look at any of them. Positions are
// cut into blocks, and the deferred messages of a block are kept in groups by due time.
//
//  I1 A block has at most kGroupsMax groups, whatever it holds; a block without deferred messages costs nothing.
//  I2 The count is exact while a block has at most kGroupsMax / 2 different due times. Beyond that, neighbouring times share a
//     group of at most a 64th of the block's deferred messages, and a group that is partly due is interpolated.
//  I3 A group that forget_due() found due stays so, also when the wall clock is set back.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/base/time.h"
#include "core/queue/channel/view.h"

namespace rq::queue {

class DeferredTally {
 public:
  static constexpr std::uint64_t kBlockPositions = 65'536;
  static constexpr std::size_t kGroupsMax = 256;

  // Messages with one due time, none of which is here yet.
  void add(storage::Range positions, const MessageView::Due& due, Now now);
  void forget_due(Now now);
  bool empty() const { return blocks_.empty(); }
  std::size_t blocks() const { return blocks_.size(); }

  struct Count {
    std::uint64_t messages = 0;
    // A group has messages on both sides of `after`, so these positions, at most a block, are left to the caller.
    std::optional<storage::Range> uncounted;
  };
  Count count_after(Position after, Now now) const;
  // The same without the messages of `finished`, which are all among these.
  Count count_after(Position after, const DeferredTally& finished, Now now) const;

  // Stored before this process started, and not added yet; empty when first > last.
  storage::Range unread{1, 0};
  bool is_unread(Position position) const { return unread.first <= position && position <= unread.last; }

 private:
  struct Group {
    MessageView::Due earliest, latest;
    storage::Range positions;  // the lowest and the highest
    std::uint64_t messages = 0;
    void absorb(const Group& other);
    std::uint64_t not_due(Now now) const;
  };
  using Block = std::vector<Group>;
  static void drop_due(Block& block, Now now);
  static void compact(Block& block, Now now);

  std::map<std::uint64_t, Block> blocks_;  // by position / kBlockPositions
};

}  // namespace rq::queue
