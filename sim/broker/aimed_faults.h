// Faults that fire when the Broker hits a probe. A random time seldom falls into a rare state, and a probe marks exactly those.
//
// Each seed aims at some of the probes. The n-th hit of one fires with a chance of 1 in n, so a probe that is hit all the time
// takes hardly more of the seed's shots than one that is hit once.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "core/base/probe.h"
#include "sim/broker/broker_life.h"

namespace rq::sim {

class AimedFaults final : private ProbeWatcher {
 public:
  AimedFaults(Stage& stage, BrokerLife& life, SimDisk& disk);
  AimedFaults(const AimedFaults&) = delete;
  ~AimedFaults() { current = nullptr; }

 private:
  void on_hit(const char* probe) override;
  void fire();
  void fail_calls(std::uint32_t DiskFaults::*rate, std::int64_t usual);
  std::int64_t within_calls(std::int64_t disk_calls);

  Stage& stage_;
  BrokerLife& life_;
  SimDisk& disk_;
  const Random targets_;
  Random draws_;
  std::map<std::string_view, std::uint64_t> hits_;
  std::int64_t shots_left_;
  Instant next_shot_{};
};

}  // namespace rq::sim
