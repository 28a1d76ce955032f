// Chains of faults. The first one leaves bytes that are readable but not on the disk, the Broker recovers, and the power fails
// before later syncs can hide what the recovery has missed. Independent faults seldom meet like that.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "io/sim/machine_disk.h"
#include "sim/broker/broker_life.h"

namespace rq::sim {

class FaultChains {
 public:
  FaultChains(Stage& stage, BrokerLife& life, SimDisk& disk)
      : stage_(stage), life_(life), disk_(disk), draws_(stage.world.random("chains")) {}
  FaultChains(const FaultChains&) = delete;

  void begin();  // It replaces a chain that still waits for its first fault.
  void before_call(const MachineDisk::TracedCall& call);
  std::uint64_t completed() const { return completed_; }

 private:
  enum class Step : std::uint8_t { idle, armed, struck, recovered };
  void strike();
  void cut_power(std::uint64_t chain);

  Stage& stage_;
  BrokerLife& life_;
  SimDisk& disk_;
  Random draws_;
  Step step_ = Step::idle;
  std::string_view target_;  // A barrier fails, and any other call is followed by a kill.
  std::string path_part_;    // Only calls for such files count.
  std::uint64_t calls_left_ = 0, ends_at_strike_ = 0, power_losses_at_strike_ = 0;
  std::uint64_t begun_ = 0, completed_ = 0;
};

}  // namespace rq::sim
