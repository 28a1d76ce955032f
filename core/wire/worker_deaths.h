// Tells HTTP workers that keep dying from workers that have died together, by the lost workers of all owners of a Channel.
//
//  I1 A loss is a death of its own only if it must have come after the previous one. Either its job was received after that
//     worker had missed a renewal, or its worker was first seen after that one was last heard.
//  I2 A series is over once its next two deaths have not come.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/wire/topic_stats.h"

namespace rq::wire {

class WorkerDeaths {
 public:
  void add(const ChannelCounts& share) { lost_.insert(lost_.end(), share.lost_workers.begin(), share.lost_workers.end()); }

  struct Series {
    std::vector<LostWorker> deaths;  // the oldest first
    std::uint64_t seconds = 0;       // since the first one's lease expired
  };
  std::optional<Series> crash_loop(std::uint64_t grace_seconds) const;

 private:
  std::vector<LostWorker> lost_;
};

}  // namespace rq::wire
