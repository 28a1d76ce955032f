// Which dead messages may move although the budget for moves is used up: those whose copies free about as much as they take.
// Without this, one refused message would keep a whole finished log.
//
//  I1 Only whole segments count, and only if nothing but dead messages keeps them, in any Channel.
//  I2 A Topic gets no further such move until it has given back what it no longer needs. So it borrows about one segment.
//  I3 One Topic at a time has the turn. It lasts until that segment is freed, or until the Topic cannot proceed.
//  I4 A turn begins only if all dead messages of the segment fit, because a part of them would take space and free none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/queue/topic/topic.h"
#include "core/queue/topic/topic_table.h"

namespace rq::queue {

class FreeingMoves {
 public:
  // A turn ends if the Topic copies nothing for so long, or if its segment stays so long beyond the bootstrap window.
  static constexpr std::int64_t kStallNs = 5 * kSecond, kCollectionNs = 30 * kSecond;

  FreeingMoves(const Shared& shared, const TopicTable& topics) : shared_(shared), topics_(topics) {}

  // The position through which the Channel's dead messages may move, or 0. It is empty while an index is being read, and must
  // then be asked again for the same Channel, unless the move ends.
  std::optional<Position> through(ChannelLane& lane, Now now);
  // `copied_through` is the answer of through() if the move has stored its copies, and otherwise 0.
  void end_move(TopicId topic, Position copied_through, Now now);

 private:
  struct Turn {
    TopicId topic = TopicId::none;
    Position through = 0;  // the end of the segment
    Instant copied_at{};
  };
  // The sum of the sizes of the dead messages in a Topic's oldest segment, taken Channel by Channel.
  struct Measure {
    Position through = 0;
    std::uint64_t segment_bytes = 0;
    std::uint64_t mean_bytes_max = 0;  // With larger bodies, the copies would take more than they free.
    std::string channel{};
    Position from = 0;
    std::size_t steps = 0;  // in this Channel
    std::uint64_t messages = 0, body_bytes = 0, copy_bytes = 0;
    bool fits = true;
  };

  bool turn_lasts(Now now) const;
  static std::optional<Measure> begin_measure(const Topic& topic);
  bool measure_channel(ChannelLane& lane);  // false while an index is being read

  const Shared& shared_;
  const TopicTable& topics_;
  Turn turn_;
  std::optional<Measure> measure_;
};

}  // namespace rq::queue
