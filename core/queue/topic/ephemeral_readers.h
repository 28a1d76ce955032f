// With queue.ephemeral_channels_consume, the ephemeral Channels of a Topic without a durable one consume its unrouted messages.
// A reader is such a Channel, unless it only watches, as a live feed and `rustqueuectl tail` do.
//
//  I1 The unrouted boundary passes only durable messages that some reader has finished, or had no room for at their publish.
//  I2 Joining and leaving drop nothing. If no reader reaches back to the boundary, the oldest one inherits what lies between.
//  I3 The boundary stands still while a durable Channel that does not exist here yet may need the messages.
//  I4 The boundary is saved later, and before any segment goes. A crash can therefore repeat messages, and loses none.
#pragma once

#include "core/queue/node/shared.h"
#include "core/storage/format/position_set.h"

namespace rq::queue {

class EphemeralReaders {
 public:
  EphemeralReaders(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void pump(Now now);
  void on_leaving(const ChannelLane& lane);
  void save(Now now);  // Writes the boundary if it has moved.
  void add_stats(TopicStats& stats) const;

 private:
  bool consuming() const;
  Position passable_through(Now now) const;
  void hand_on(ChannelLane& heir, Position boundary);

  Shared& shared_;
  Topic& topic_;
  storage::PositionSet finished_;  // by readers that have left; only what the boundary has yet to pass
};

}  // namespace rq::queue
