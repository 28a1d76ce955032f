// Protective evictions, as the disk sees them. One needs a volume that the run has made look full, and it excuses the loss of
// only those messages that its Topic's oldest segment holds when its record is stored.
#pragma once

#include <cstdint>
#include <optional>

#include "io/sim/machine_disk.h"
#include "sim/broker/actor.h"

namespace rq::sim {

class Evictions {
 public:
  Evictions(Stage& stage, const MachineDisk& disk) : stage_(stage), disk_(disk) {}
  Evictions(const Evictions&) = delete;

  void before_call(const MachineDisk::TracedCall& call);
  std::uint64_t count() const { return count_; }

 private:
  Stage& stage_;
  const MachineDisk& disk_;
  std::optional<Instant> full_at_;
  std::uint64_t count_ = 0;
};

}  // namespace rq::sim
