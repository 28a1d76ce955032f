// What a rewind works out: the position of its time, the Channel's state afterwards, and the figures of its answer.
// operations_rewind.cc writes that state.
//
//  I1 It never goes below what has expired or was collected, or may have holes.
//  I2 Older unfinished messages stay unfinished, and no counter falls.
//  I3 A message in the range starts again, without attempts or the delay of a requeue. A cancelled one stays finished.
#pragma once

#include <optional>

#include "core/queue/node/shared.h"
#include "core/storage/format/image.h"

namespace rq::queue {

struct Rewind {
  RewindRequest request;
  std::optional<Position> after{};  // Every message behind this position becomes unfinished.
  storage::ChannelImage image{};
  wire::Rewound result{};
  bool weighed = false;
  Position too_early = 0, late_enough = 0;  // the bounds of the search for a start that fits the size limit

  // Sets `after` and the times of the result. False while a metadata page is being read, whose arrival marks the Topic.
  bool locate(const Shared& shared, Topic& topic, Now now);
  // Likewise sets what the result says about the size limit, once `after` is known.
  bool weigh(Topic& topic);
  Outcome refusal() const;
  Outcome gap_refusal(const Topic& topic, const Channel& channel) const;  // if its checkpoint could not hold the gaps
  // Sets the figures of the result. A Channel that does not exist yet has `lane` null, and starts behind `start`.
  void count(Topic& topic, std::string_view name, const ChannelLane* lane, Position start);
  void set_image(Topic& topic, const Channel& channel);
};

}  // namespace rq::queue
