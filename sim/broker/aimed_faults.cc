#include "sim/broker/aimed_faults.h"

namespace rq::sim {
namespace {
constexpr std::uint64_t kBackWithinMs = 100;  // A longer absence would take a large part of a short run.
}  // namespace

AimedFaults::AimedFaults(Stage& stage, BrokerLife& life, SimDisk& disk)
    : stage_(stage),
      life_(life),
      disk_(disk),
      targets_(stage.world.random("targets")),
      draws_(stage.world.random("aim")),
      shots_left_(stage.swarm.aimed) {
  current = this;
}

// This runs inside the Broker's turn, so the fault is an event of its own.
void AimedFaults::on_hit(const char* probe) {
  constexpr std::uint32_t kTargetsOf1024 = 256;
  if (stage_.calm || shots_left_ == 0 || !targets_.split(probe).chance(kTargetsOf1024)) return;
  if (draws_.below(++hits_[probe]) != 0 || stage_.world.now() < next_shot_) return;
  --shots_left_;
  next_shot_ = stage_.world.now() + stage_.swarm.safety_ms * kMillisecond / (4 * stage_.swarm.aimed);
  stage_.world.note(probe);
  stage_.world.at(within_calls(draws_.chance(512) ? 1 : 8), [this] { fire(); });
}

std::int64_t AimedFaults::within_calls(std::int64_t disk_calls) {
  return static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(disk_calls * stage_.swarm.disk_us + 1))) *
         kMicrosecond;
}

void AimedFaults::fire() {
  if (stage_.calm) return;
  switch (draws_.below(6)) {
    case 0:
      return life_.crash(false, kBackWithinMs);
    case 1:
      return life_.request_stop();
    case 2:
      return fail_calls(&DiskFaults::sync_fail, stage_.swarm.sync_fail);
    case 3:
      return fail_calls(&DiskFaults::write_io_error, stage_.swarm.write_error);
    default:
      return life_.crash(true, kBackWithinMs);
  }
}

// The page cache hides a failure that the Broker has ignored, so the power often goes soon afterwards.
void AimedFaults::fail_calls(std::uint32_t DiskFaults::*rate, std::int64_t usual) {
  disk_.faults.*rate = 512;
  stage_.world.at(within_calls(4), [this, rate, usual] {
    if (!stage_.calm) disk_.faults.*rate = static_cast<std::uint32_t>(usual);
  });
  if (draws_.chance(256)) return;
  stage_.world.at(within_calls(40), [this] {
    if (!stage_.calm) life_.crash(true, kBackWithinMs);
  });
}

}  // namespace rq::sim
