// Channels that found none left of what all Topics share (message slots, reads, a turn's allowance), in the order in which they
// did. What comes back is offered to them first, one after the other: whoever gave it back stands behind them.
//
//  I1 While somebody waits nobody takes, except the one whose turn it is.
//  I2 A Channel waits at most once, and not after its turn has come.
#pragma once

#include "core/queue/node/work_list.h"

namespace rq::queue {

class ChannelLane;

class LaneTurns {
 public:
  using Link = WorkList<ChannelLane>::Link;

  bool empty() const { return waiting_.empty(); }
  bool may_take(const ChannelLane& lane) const { return waiting_.empty() || &lane == served_; }
  void wait(Link& link) { waiting_.add(link); }
  ChannelLane& serve_next() { return *(served_ = &waiting_.pop()); }  // It is that Channel's turn until served().
  void served() { served_ = nullptr; }
  void forget(const ChannelLane& lane) {
    if (served_ == &lane) served();
  }

 private:
  WorkList<ChannelLane> waiting_;
  ChannelLane* served_ = nullptr;
};

}  // namespace rq::queue
