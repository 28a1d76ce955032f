// Rehearses a power loss: recovers a copy of the disk without its unsynced writes, and looks there for all that the ledger was
// promised. So a wrong order of writes needs no crash at the right moment. The Broker and its world notice nothing.
//
//  I1 The synced state changes only with a sync. A copy from just before one thus stands for every moment since the last.
//  I2 Clients can get all that a recovery has read, so it must leave the logs as a power loss would.
#pragma once

#include <cstdint>

#include "io/sim/machine_disk.h"
#include "sim/broker/broker_life.h"

namespace rq::sim {

class Rehearsals {
 public:
  Rehearsals(Stage& stage, BrokerLife& life, const MachineDisk& disk) : stage_(stage), life_(life), disk_(disk) {}
  Rehearsals(const Rehearsals&) = delete;

  void before_call(const MachineDisk::TracedCall& call);
  std::uint64_t count() const { return count_; }

 private:
  void check_opened_logs();

  Stage& stage_;
  BrokerLife& life_;
  const MachineDisk& disk_;
  std::uint64_t answers_ = 0, start_ = 0, event_ = 0;  // at the last one
  std::uint64_t opened_ = 0;                           // the last start whose logs were checked
  std::uint64_t count_ = 0;
};

}  // namespace rq::sim
