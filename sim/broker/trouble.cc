#include "sim/broker/trouble.h"

#include <algorithm>
#include <utility>

#include "io/sim/recorder.h"
#include "sim/broker/manager.h"

namespace rq::sim {
namespace {
std::uint32_t rate(std::int64_t value) { return static_cast<std::uint32_t>(value); }
}  // namespace

void Trouble::every(const char* name, std::int64_t mean_ms, std::function<void(Random&)> action) {
  if (mean_ms == 0) return;
  streams_.push_back(std::make_unique<Random>(draws_.split(name)));
  again(streams_.back().get(), mean_ms, [this, name, action = std::move(action)](Random& draws) {
    stage_.world.recorder().fault(std::string("the plan acts: ") + name);
    action(draws);
  });
}

void Trouble::again(Random* stream, std::int64_t mean_ms, std::function<void(Random&)> action) {
  const auto pause_us = static_cast<std::int64_t>(stream->below(static_cast<std::uint64_t>(mean_ms) * 2'000 + 1));
  stage_.world.at(pause_us * kMicrosecond, [this, stream, mean_ms, action = std::move(action)]() mutable {
    if (stage_.calm) return;
    action(*stream);
    again(stream, mean_ms, std::move(action));
  });
}

void Trouble::set_rates() {
  const Swarm& swarm = stage_.swarm;
  DiskFaults& disk = disk_.faults;
  disk.sync_fail = rate(swarm.sync_fail);
  disk.no_space = rate(swarm.no_space);
  disk.write_io_error = rate(swarm.write_error);
  disk.read_io_error = rate(swarm.read_error);
  disk.no_handles = rate(swarm.no_handles);
  disk.stall = rate(swarm.stall);
  disk.latency_ns_max = std::max(disk.latency_ns_min, swarm.disk_us * kMicrosecond);
  NetFaults& net = stage_.world.net();
  net.reset = rate(swarm.reset);
  net.half_open = rate(swarm.half_open);
  net.refuse = rate(swarm.refuse);
  net.no_handles = rate(swarm.no_handles);
  net.latency_ns_max = std::max(net.latency_ns_min, swarm.net_us * kMicrosecond);
}

void Trouble::crashes(BrokerLife& life) {
  every("kill", stage_.swarm.kill_ms, [&life](Random&) { life.crash(false); });
  every("power", stage_.swarm.power_loss_ms, [&life](Random&) { life.crash(true); });
  every("stop", stage_.swarm.stop_ms, [&life](Random&) { life.request_stop(); });
}

// The new level takes effect at the next start, which may follow a clean stop or a crash.
void Trouble::raise_level(BrokerLife& life) {
  if (stage_.swarm.journal == 0 || stage_.swarm.raise_ms == 0) return;
  stage_.world.at(std::min(stage_.swarm.raise_ms, stage_.swarm.safety_ms - 1) * kMillisecond, [this, &life] {
    life.process().config.storage.feature_level = stage_.swarm.journal_level();
    const std::uint64_t how = draws_.split("raise").below(3);
    how == 0 ? life.request_stop() : life.crash(how == 1);
  });
}

// The stored files then have other sizes than the configuration says, as after an operator's edit.
void Trouble::retunes(BrokerLife& life) {
  every("retune", stage_.swarm.retune_ms, [this, &life](Random& draws) {
    const broker::Config planned = stage_.swarm.config();
    broker::Config next = life.process().config;
    const auto around = [&](std::uint64_t value, std::uint64_t least) { return std::max(least, (value << draws.below(4)) / 4); };
    next.storage.max_segment_bytes = around(planned.storage.max_segment_bytes, planned.limits.max_body_bytes + 64);
    next.storage.journal_bytes = around(planned.storage.journal_bytes, 65'536);
    next.storage.entry_cache_bytes = around(planned.storage.entry_cache_bytes, 1);
    next.storage.message_index_cache_bytes = around(planned.storage.message_index_cache_bytes, 65'536);
    next.limits.node_delivery_inflight_messages = around(planned.limits.node_delivery_inflight_messages, 1);
    next.queue.max_ack_gap = around(planned.queue.max_ack_gap, 1);
    RQ_CHECK(!broker::validate(next));
    life.process().config = next;
    const std::uint64_t how = draws.below(3);
    how == 0 ? life.request_stop() : life.crash(how == 1);
  });
}

void Trouble::ambushes(BrokerLife& life) {
  if (stage_.swarm.ambush == 0) return;
  streams_.push_back(std::make_unique<Random>(draws_.split("ambush")));
  stage_.exposed = [this, &life, draws = streams_.back().get()](Stage::Moment moment) {
    if (stage_.calm || !life.serving() || !draws->chance(rate(stage_.swarm.ambush))) return;
    if (moment == Stage::Moment::batch) return lie_in_wait(life, *draws, life.broker().engine().metrics().appends, 0);
    if (moment == Stage::Moment::confirmation) return life.crash(true, 100);
    const std::uint64_t how = draws->below(3);
    how == 0 ? life.request_stop() : life.crash(how == 1);
  };
}

// Until bytes of a publish are on their way to the disk; a kill leaves any part of them in the file.
void Trouble::lie_in_wait(BrokerLife& life, Random& draws, std::uint64_t appends, int looks) {
  constexpr int kLooksMax = 500;
  if (stage_.calm || !life.serving() || looks > kLooksMax) return;
  const std::int64_t short_us = std::max<std::int64_t>(20, stage_.swarm.disk_us / 8);
  const bool arriving = life.broker().publish_bytes_in_flight() > 0;
  if (arriving && life.broker().engine().metrics().appends > appends) {
    const auto moment = static_cast<std::int64_t>(draws.below(static_cast<std::uint64_t>(short_us))) * kMicrosecond;
    const bool power = draws.below(4) == 0;
    return stage_.world.at(moment, [&life, power] { life.crash(power, 100); });  // and goes on at once: more batches come
  }
  const std::int64_t pause_us = arriving ? short_us : std::max(short_us, stage_.swarm.net_us / 16);
  stage_.world.at(pause_us * kMicrosecond,
                  [this, &life, &draws, appends, looks] { lie_in_wait(life, draws, appends, looks + 1); });
}

void Trouble::clocks(BrokerLife& life) {
  every("clock", stage_.swarm.clock_step_ms, [this, &life](Random& draws) {
    const std::int64_t step = (static_cast<std::int64_t>(draws.below(20'000)) - 10'000) * kMillisecond;
    life.process().process().wall_offset_ns += step;
    stage_.ledger.wall_stepped(step);
  });
}

void Trouble::policies(Policies& policies) {
  every("policy", stage_.swarm.policy_gap_ms, [this, &policies](Random& draws) { policies.change(draws, stage_.now()); });
}

void Trouble::pressure(Watch& watch) {
  every("pressure", stage_.swarm.pressure_ms, [this, &watch](Random& draws) {
    watch.volume_is_full();
    disk_.claims_full = true;
    if (draws.below(2) == 0) neighbour_comes();
    const auto spell = static_cast<std::int64_t>(draws.below(8'000)) * kMillisecond;
    stage_.world.at(spell, [this] {
      disk_.claims_full = false;
      if (!stage_.calm) neighbour_leaves();
    });
  });
}

void Trouble::neighbour_comes() {
  if (std::exchange(crowded_, true)) return;
  fill_up(++neighbours_);
}

void Trouble::neighbour_leaves() {
  crowded_ = false;
  disk_.make_room();
}

void Trouble::fill_up(std::uint64_t neighbour) {
  constexpr std::uint64_t kPauseUs = 100'000;
  if (!crowded_ || neighbour != neighbours_) return;
  disk_.fill_up();
  if (!stage_.calm) stage_.ledger.held_up(stage_.world.now() + kPauseUs * kMicrosecond);  // The reserve may be incomplete.
  const auto pause = static_cast<std::int64_t>(neighbour_draws_.below(kPauseUs)) * kMicrosecond;
  stage_.world.at(pause, [this, neighbour] { fill_up(neighbour); });
}

void Trouble::storage(BrokerLife& life) {
  every("rot", stage_.swarm.rot_ms, [&life](Random& draws) { life.rot().flip(draws); });
  // Crashes where a script is between two steps: in a checkpoint's rename, a collection, an opening.
  if (stage_.swarm.crash_step == 0) return;
  streams_.push_back(std::make_unique<Random>(draws_.split("step")));
  disk_.on_step = [this, &life, draws = streams_.back().get()] {
    if (stage_.calm || !draws->chance(rate(stage_.swarm.crash_step))) return;
    const bool power = draws->below(2) == 0;
    stage_.world.at(0, [&life, power] { life.crash(power); });
  };
}

void Trouble::network(Cast& cast) {
  every("partition", stage_.swarm.partition_ms, [&cast](Random& draws) { cast.partition(draws); });
}

void Trouble::tokens() {
  if (stage_.swarm.manage_gap_ms > 0) every("token", stage_.swarm.token_ms, [this](Random& draws) { change_token(draws); });
}

// Another token, or for a moment none at all.
void Trouble::change_token(Random& draws) {
  const bool empty = draws.chance(300);
  if (empty) disk_.put(Manager::kTokenFile, "\n");
  const auto moment = static_cast<std::int64_t>(empty ? draws.below(2'000) : 0) * kMillisecond;
  stage_.world.at(moment, [this] { put_token("console-secret-" + std::to_string(++tokens_)); });
}

void Trouble::put_token(std::string token) {
  stage_.token = std::move(token);
  stage_.token_since = stage_.world.now();
  disk_.put(Manager::kTokenFile, stage_.token + "\n");
}

void Trouble::heal(BrokerLife& life) {
  disk_.on_step = nullptr;
  disk_.claims_full = false;
  neighbour_leaves();
  life.publishing_ends();
  life.process().process().bulk_wait_ns = 0;
  if (stage_.swarm.manage_gap_ms > 0) put_token(stage_.token);
  life.rot().mend_all();
  const std::int64_t disk_max = disk_.faults.latency_ns_max;
  disk_.faults = DiskFaults{};
  disk_.faults.latency_ns_max = disk_max;
  NetFaults& net = stage_.world.net();
  const std::int64_t net_max = net.latency_ns_max;
  net = NetFaults{};
  net.latency_ns_max = net_max;
  stage_.world.heal();
  chaos_.calm();
}

}  // namespace rq::sim
