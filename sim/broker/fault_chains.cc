#include "sim/broker/fault_chains.h"

#include <iterator>

#include "core/base/hex.h"
#include "core/base/probe.h"

namespace rq::sim {
namespace {
constexpr std::uint64_t kChainDownMs = 20;
}  // namespace

void FaultChains::begin() {
  static constexpr std::string_view kTargets[] = {"barrier", "barrier",  "barrier", "append",
                                                  "rewrite", "truncate", "rename",  "unlink"};
  if (step_ == Step::recovered || (step_ == Step::struck && stage_.broker_ends > ends_at_strike_)) return;
  step_ = Step::armed;
  ++begun_;
  target_ = kTargets[draws_.below(std::size(kTargets))];
  calls_left_ = target_ == "barrier" ? draws_.below(4) : 0;
  path_part_.clear();
  if (stage_.swarm.has_letters() && draws_.chance(400)) {  // between the copies of a batch and its finishes
    target_ = "append";
    path_part_ = to_hex(life_.process().config.queue.dead_letter_suffix) + "/segments/";
  }
}

// This runs inside a call of the disk, so each crash is an event of its own.
void FaultChains::before_call(const MachineDisk::TracedCall& call) {
  if (step_ == Step::idle || stage_.calm || !life_.serving()) return;
  const auto cut = [this, chain = begun_] { cut_power(chain); };
  if (step_ == Step::armed && call.name == target_ && call.path.find(path_part_) != call.path.npos && calls_left_-- == 0) {
    strike();
  } else if (step_ == Step::struck && stage_.broker_ends > ends_at_strike_) {
    step_ = Step::recovered;
    calls_left_ = draws_.below(std::uint64_t{2} << draws_.below(5));
    stage_.world.at(kSecond, cut);
  } else if (step_ == Step::recovered && call.name == "barrier" && calls_left_-- == 0) {
    stage_.world.at(0, cut);
  }
}

void FaultChains::strike() {
  step_ = Step::struck;
  ends_at_strike_ = stage_.broker_ends;
  power_losses_at_strike_ = life_.ends().power_losses;
  if (target_ != "barrier") return stage_.world.at(0, [this] { life_.crash(false, kChainDownMs); });
  disk_.faults.sync_fail = 1'024;
  stage_.world.at(0, [this] {
    if (!stage_.calm) disk_.faults.sync_fail = static_cast<std::uint32_t>(stage_.swarm.sync_fail);
  });
}

void FaultChains::cut_power(std::uint64_t chain) {
  if (stage_.calm || chain != begun_ || step_ != Step::recovered) return;
  step_ = Step::idle;
  if (!life_.running() || life_.ends().power_losses > power_losses_at_strike_) return;
  RQ_SOMETIMES(target_ == "barrier", "chain: a failed fsync, its recovery and a power loss");
  RQ_SOMETIMES(target_ != "barrier", "chain: a kill, a start and a power loss");
  ++completed_;
  life_.crash(true, kChainDownMs);
}

}  // namespace rq::sim
