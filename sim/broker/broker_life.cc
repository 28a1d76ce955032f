#include "sim/broker/broker_life.h"

#include <algorithm>

namespace rq::sim {

// A stop writes this file last, and a start removes it. A crash in between ends no lease.
static bool has_saved_leases(SimDisk& disk) { return disk.exists("data/http-workers.leases"); }

BrokerLife::BrokerLife(Stage& stage, SimDisk& disk)
    : stage_(stage),
      disk_(disk),
      process_(stage.world, "broker", disk, stage.swarm.config()),
      rot_(disk),
      draws_(stage.world.random("faults")) {
  process_.on_end = [this](const io::End& end) { on_end(end); };
  process_.on_serving = [this] {
    const Swarm& swarm = stage_.swarm;
    const bool may_be_full = swarm.pressure_ms + swarm.crowded + swarm.evicts > 0;  // A stop then saves no leases.
    if (!may_be_full && disk_troubles() == troubles_at_stop_) stage_.ledger.leases_restored(stage_.now());
  };
  process_.process().bulk_wait_ns = stage.swarm.bulk_ms * kMillisecond;
}

std::uint64_t BrokerLife::injected() const {
  const FaultCounts& counts = stage_.world.counts();
  return counts.sync_failures + counts.no_space + counts.io_errors + std::min(counts.full, full_max_);
}

std::uint64_t BrokerLife::disk_troubles() const {
  const FaultCounts& counts = stage_.world.counts();
  return counts.sync_failures + counts.no_space + counts.io_errors + counts.full + counts.no_handles + rot_.flipped();
}

void BrokerLife::publishing_ends() { full_max_ = stage_.world.counts().full; }

void BrokerLife::boot() {
  if (process_.running()) return;
  injected_at_boot_ = injected();
  handles_at_boot_ = stage_.world.counts().no_handles;
  stalls_at_boot_ = stage_.world.counts().stalls;
  process_.boot();
}

void BrokerLife::gone() {
  const FaultCounts& counts = stage_.world.counts();
  if (injected() > injected_at_boot_ || counts.no_handles > handles_at_boot_ || counts.stalls > stalls_at_boot_ ||
      rot_.flipped() > 0)
    stage_.ledger.held_up(stage_.world.now());
  stage_.quiesced_at = Instant::never();
  ++stage_.broker_ends;
}

void BrokerLife::on_end(const io::End& end) {
  const bool clean = end.status == 0, served = process_.served();
  gone();
  if (served && !clean && !has_saved_leases(disk_)) ++stage_.broker_crashes;
  ++(clean ? ends_.clean_exits : ends_.failed_exits);
  stage_.ledger.broker_stopped(clean && served ? ledger::Stop::clean : ledger::Stop::crash, stage_.now(), served);
  stage_.world.note(end.reason);
  // Out of file handles is no storage fault, but a start may give up on it.
  const bool out_of_handles = !served && stage_.world.counts().no_handles > handles_at_boot_;
  const bool rot = !clean && rot_.mend(end.reason);
  const bool no_token = !served && stage_.swarm.token_ms > 0 && end.reason.starts_with("token file");
  if (!clean && injected() == injected_at_boot_ && !out_of_handles && !rot && !no_token)
    stage_.fail("BR1: the Broker ended without a fault: " + end.reason);
  if (clean && !stopping_) stage_.fail("BR1: the Broker ended although nobody asked it to");
  stopping_ = false;
  if (!holding_) restart_later();
}

void BrokerLife::restart_later(std::uint64_t within_ms) {
  within_ms = std::min(within_ms, static_cast<std::uint64_t>(std::max<std::int64_t>(stage_.swarm.down_ms, 1)));
  stage_.world.at(static_cast<std::int64_t>(draws_.below(stage_.calm ? 50 : within_ms)) * kMillisecond, [this] {
    if (!holding_) boot();
  });
}

void BrokerLife::crash(bool power, std::uint64_t within_ms) {
  if (!process_.running()) return;
  kill(power);
  restart_later(within_ms);
}

void BrokerLife::kill(bool power) {
  const bool served = process_.served();
  if (!served) ++ends_.while_opening;
  if (served && !has_saved_leases(disk_)) ++stage_.broker_crashes;
  process_.kill();
  gone();
  stopping_ = false;
  stage_.ledger.broker_stopped(power ? ledger::Stop::power_loss : ledger::Stop::crash, stage_.now(), served);
  if (power) disk_.power_loss();
  ++(power ? ends_.power_losses : ends_.kills);
}

void BrokerLife::request_stop() {
  if (!process_.running()) return;
  if (!stopping_) troubles_at_stop_ = disk_troubles();
  stopping_ = true;
  process_.request_stop();
}

}  // namespace rq::sim
